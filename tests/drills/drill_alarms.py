"""The faults of a shop of `setup` reach its owner: in Chromium, in `/health`, and by one mail each."""

import re
import socket
from contextlib import ExitStack, suppress
from pathlib import Path
from types import SimpleNamespace

import pytest
import requests
from cassandra.cluster import Cluster

from tests.support.browser.browsers import start_chrome
from tests.support.browser.page_driver import Visitor
from tests.support.browser.till_driver import open_counter, pay, scan
from tests.support.hosting.run_shops import Shop
from tests.support.servers.mail_servers import SENDER, mail_server
from tests.support.waiting import eventually

NETWORK = "127.0.173"
NODE = f"{NETWORK}.1"
TEA = {"sku": "TEA", "barcode": "4006381333931", "name": "Tea", "price": "10.00"}
pytestmark = pytest.mark.timeout(1800)


class OwnShop(Shop):
    """A shop of `setup`. It counts as running as soon as its address responds."""

    def __init__(self, folder, inbox):
        values = {name.upper(): str(value) for name, value in inbox.settings.items()}
        super().__init__(folder, NETWORK, values | {"BACKUP_INCREMENTS": "always", "RECOVERY_INTERVAL_S": "2"})
        self.disk, self.url, self.headers = folder / "disk", f"https://127.0.0.1:{self.port}", {}
        self.disk.mkdir()
        (folder / ".env").write_text(f"CASSANDRA_HOSTS={NODE}\n")
        del self.options["env"]["CASSANDRA_HOSTS"]
        self.succeed("setup", "--yes", "--no-autostart", "--address", "127.0.0.1", "--backup-to", self.disk)

    def succeed(self, *arguments):
        status, printed = self.type(*arguments)
        assert status == 0, printed
        return printed

    def back_up(self, *arguments):
        return Path(re.search(r"^(\S+): .* verified$", self.succeed("backup", *arguments), re.MULTILINE)[1])

    def get(self, path, method="GET", body=None):
        options = {
            "headers": self.headers,
            "verify": self.folder / ".lab/certificates/127.0.0.1/root.crt",
            "timeout": 60,
        }
        with suppress(requests.RequestException):
            return requests.request(method, self.url + path, json=body, **options).json()
        return {}

    def await_alarms(self, *codes):
        def read():
            health = self.get("/health")
            return [one["code"] for one in health["alarms"]] if "alarms" in health else [health.get("alarm")]

        assert eventually(lambda: read() == list(codes), 400), self.get("/health")


def take_nodes_port():
    def take():
        with suppress(OSError):
            return socket.create_server((NODE, 9042))

    return eventually(take)


def open_shop(shop, page):
    """Return the id of the tea, once the till has it."""
    secret = re.search(r"smk_\S+", shop.succeed("keys", "create", "Books", "--role", "owner"))[0]
    shop.headers["Authorization"] = f"Bearer {secret}"
    shop.await_alarms()
    shop.get("/shop", "PATCH", {"name": "Chez Léa", "preset": "quebec", "language": "fr"})
    tea = shop.get("/products", "POST", TEA)["product_id"]
    shop.get(f"/stocks/{tea}", "PUT", {"quantity": 50})
    page.open(shop.get("/keys/links", "POST", {"name": "Léa", "role": "owner"})["url"].removeprefix(shop.url))
    page.click("Sign in")
    page.wait(lambda: page.driver.get_cookie("__Host-store_session"), "the session")
    open_counter(page)
    page.driver.get("about:blank")
    return tea


def break_chain(shop):
    first = eventually(lambda: "increment" in (made := shop.back_up()).name and made, 200)
    assert "increment" in shop.back_up().name
    first.write_bytes(b"")
    assert "increment" not in shop.back_up().name
    shop.await_alarms("BACKUP_DAMAGED")


def test_each_fault_reaches_the_owner_once(tmp_path):  # noqa: PLR0915 - one story
    with mail_server() as inbox, ExitStack() as stack:
        shop = OwnShop(tmp_path / "shop", inbox)
        page = Visitor(start_chrome(more_flags=("ignore-certificate-errors",)), SimpleNamespace(address=shop.url))
        stack.callback(page.driver.quit)
        due = shop.folder / ".lab/alarms/audit-due"
        with shop.running():
            tea = open_shop(shop, page)
            cup = shop.get("/products", "POST", {"sku": "CUP", "name": "Cup", "price": "5.00"})["product_id"]
            break_chain(shop)
            assert eventually(lambda: inbox.envelopes and due.exists(), 200), "the mail, and the first audit"
            last = shop.back_up("--new-disk")
            shop.await_alarms()
            with Cluster([NODE]) as cluster:
                cluster.connect().execute(f"UPDATE store_manager.products SET price = null WHERE product_id = {cup}")

        due.write_text("2020-01-01T03:00:00")  # the shop was off at night
        unplugged = shop.disk.rename(tmp_path / "unplugged")
        shop.disk.mkdir()
        with take_nodes_port(), shop.running():
            assert eventually(lambda: len(inbox.envelopes) == 2), "a mail without a database"
        assert not shop.get("/livez")
        with take_nodes_port() as rival, shop.running() as process:
            shop.await_alarms("PORT_TAKEN")
            page.open("/office", language="fr")
            page.see("Le serveur ne peut pas démarrer", "Aujourd")
            page.check("outage")
            open_counter(page)
            scan(page, TEA["barcode"])
            pay(page, "Cash", "20")
            page.see("Sale complete, saved offline", "1 sale waits")
            rival.close()
            assert eventually(lambda: shop.get(f"/stocks/{tea}").get("quantity") == 49, 400), "the sale arrives"

            shop.await_alarms("AUDIT_FAILED", "BACKUP_DISK_MISSING")
            page.open("/office", language="fr")
            page.see("des données qui ne concordent pas", "Le disque de sauvegarde est absent")
            page.check("alarms")
            shop.disk.rmdir()  # nothing was written to the mount point
            unplugged.rename(shop.disk)
            assert "--accept" in shop.type("audit", "--repair")[1]
            shop.succeed("audit", "--repair", "--accept")
            shop.back_up("--keep", "1")
            shop.await_alarms()
            assert last.exists()

            shop.kill_node()
            with take_nodes_port():
                shop.await_alarms("PORT_TAKEN")
                page.driver.execute_script("localStorage.clear()")  # as a browser that nobody is signed in to
                page.open("/office")
                page.see("another program uses the port")
            shop.await_alarms()
        assert process.returncode == 0
        bodies = [mail.get_body(("plain",)).get_content() for mail in inbox.of(SENDER)]
        codes = [re.search(r"Pour votre technicien.*\s+(\w+)", body)[1] for body in bodies]
        assert codes == ["BACKUP_DAMAGED", "PORT_TAKEN", "BACKUP_DISK_MISSING", "AUDIT_FAILED"]
