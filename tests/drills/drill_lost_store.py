"""From a bare machine to two selling tablets, through a fire, and back by the printed sheet. No sale is lost.

The tablets are Chromium. They find the shop's name by Avahi, and trust only the root that they have installed.
"""

import os
import re
import shlex
import shutil
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from decimal import Decimal
from operator import itemgetter
from types import SimpleNamespace

import pytest
import requests
import urllib3
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from selenium.common import WebDriverException

from store_manager.maintenance.backups import fetching, files
from store_manager.settings import Settings
from tests.support.browser.browsers import start_chrome
from tests.support.browser.page_driver import Visitor
from tests.support.browser.till_days import sell, sell_card, take_back
from tests.support.browser.till_driver import open_counter, pay, scan
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.grown_shop import Computer, opened
from tests.support.hosting.locked_jars import fetch_jars_of
from tests.support.hosting.namespaces import HERE, Machine, shop_network
from tests.support.programs import find_program
from tests.support.servers.s3_server import ACCESS_KEY, SECRET, s3_server
from tests.support.waiting import until

NAME = "chez-lea.local"
URL, FIRST_PAGE = f"https://{NAME}:5000", f"http://{NAME}:5001/"
NUMBER = itemgetter("number")
pytestmark = [
    pytest.mark.three_machines,
    pytest.mark.timeout(1800),
    pytest.mark.skipif(os.geteuid() != 0, reason="namespaces need root"),
    pytest.mark.skipif(
        not (shutil.which("avahi-daemon") and shutil.which("certutil")),
        reason="needs Debian's avahi-daemon, libnss-mdns and libnss3-tools",
    ),
]


class Tablet(Visitor):
    def __init__(self, profile):
        super().__init__(start_chrome(profile), SimpleNamespace(address=URL))
        self._profile = profile

    def restart(self):
        """Chromium does not notice a root that another program has installed."""
        self.close()
        self.driver = start_chrome(self._profile)

    def close(self):
        self.driver.quit()


class Owner:
    """Calls the API with a new key."""

    def __init__(self, machine, name, root):
        printed = machine.type("keys", "create", name, "--role", "owner")
        assert "REPLICATION_FACTOR" not in printed
        secret = next(word for word in printed.split() if word.startswith("smk_"))
        self.options = {"headers": {"Authorization": f"Bearer {secret}"}, "verify": root, "timeout": 60}

    def send(self, method, path, body=None):
        def attempt():
            response = requests.request(method, URL + path, json=body, **self.options)
            return response.status_code not in (401, 503) and [response]

        (response,) = until(attempt, f"{method} {path}")
        assert response.ok, response.text
        return response

    def call(self, method, path, body=None):
        return self.send(method, path, body).json()

    def sign_in(self, page, name, role):
        follow(page, self.call("POST", "/keys/links", {"name": name, "role": role})["url"])
        page.see(f"You are signed in as {name}")

    def read_books(self, day, product, codes):
        stock = self.call("GET", f"/stocks/{product['product_id']}")
        paths = [f"/orders/reports/takings?day={day}"]
        paths += [f"/tills/{till}/shifts{rest}" for till in ("front", "side") for rest in ("", "/1/receipts")]
        return {
            **{path: self.call("GET", path) for path in paths},
            "stock": (stock["quantity"], stock["value"]),
            "cards": [self.call("POST", "/gift-cards/lookup", {"code": code})["balance"] for code in codes],
        }


def list_receipts(owner, till):
    return sorted(owner.call("GET", f"/tills/{till}/shifts/1/receipts")["receipts"], key=NUMBER)


def read_link(machine):
    """Return the link of the second code, once the machine's name leads to it."""
    link = re.search(rf"^{URL}/sign-in#[\w-]+$", machine.read("For a new link"), re.MULTILINE)[0]

    def find():
        with suppress(OSError):
            return socket.gethostbyname(NAME) == machine.address

    until(find, "Avahi finds the machine")
    return link


def install_root(machine, path, *tablets):
    """Do as the first page says: download the root, compare its fingerprint, and let the browsers trust it."""
    path.write_bytes(requests.get(f"{FIRST_PAGE}shop.crt", timeout=60).content)
    fingerprint = x509.load_pem_x509_certificate(path.read_bytes()).fingerprint(hashes.SHA256()).hex(":").upper()
    assert fingerprint in "".join(machine.read("fingerprint").split())
    database = f"sql:{path.parent}/.pki/nssdb"
    subprocess.run(["certutil", "-d", database, "-A", "-t", "C,,", "-n", path.stem, "-i", path], check=True)
    for tablet in tablets:
        tablet.restart()


def reach(page, path):
    def is_reached():  # the browser may still try the lost machine's address
        with suppress(WebDriverException):
            page.open(path)
            script = "fetch('/readyz', {signal: AbortSignal.timeout(5000)}).then(() => 1, () => 0).then(arguments[0])"
            return page.driver.current_url.startswith(URL) and page.driver.execute_async_script(script)

    until(is_reached, "the tablet reaches the store")


def follow(page, link):
    reach(page, link.removeprefix(URL))
    page.click("Sign in")


def enter_code(page, code):
    """Type a code into the till itself, as in an app on the home screen, which no link opens."""
    reach(page, "/counter")
    page.see("Nobody is signed in here")

    def offers_field():
        """These tablets share one address, so their ended sessions can use up its allowance of wrong keys."""
        if "The server is busy" in page.text():
            page.click("Try again")
        return page.find("input", "Code or link")

    page.wait(offers_field, "the field for the code")
    page.fill("Code or link", code)
    page.click("Continue")


def open_shop(page):
    assert page.field("Name of the shop").get_attribute("value") == "Chez Léa"
    page.fill("Country", "Canada")
    page.fill("Time zone", "UTC")
    page.fill("Taxes", "Quebec")
    page.click("Open the shop")


def choose_pin(page, pin):
    page.fill("Your PIN", pin)
    page.fill("Repeat the PIN", pin)
    for button in ("Continue", "I have written it down", "Continue"):
        page.click(button)


def set_up(machine, storage):
    """Answer the questions, and return the sheet."""
    machine.answer("The shop's name", "Chez Léa")
    machine.answer("Receipt printers", "")
    machine.answer("Where do backups go?", storage.address)
    for question, answer in (("URL", storage.endpoint), ("region", ""), ("access key", ACCESS_KEY), ("secret", SECRET)):
        machine.answer(question, answer)
    machine.read("Type the secret key from your copy")
    sheet = (machine.folder / "restore-sheet.txt").read_text()
    machine.answer("Enter skips this", re.search(r"AGE-SECRET-KEY-\w+", sheet)[0])
    assert "The sheet is deleted" in machine.read("A backup was made, encrypted")
    assert len([name for name in storage.list_names() if name.endswith(".age")]) == 1
    return sheet


def require_secrets_kept(machine, owner, sheet, download):
    key = re.search(r"AGE-SECRET-KEY-\w+", sheet)[0]
    assert subprocess.run(["grep", "-rqF", key, machine.folder], check=False).returncode == 1
    assert key not in machine.read("")
    download.write_bytes(owner.send("GET", "/backup").content)
    with fetching.fetch(str(download), Settings(), key.encode) as backup:
        assert files.read_shop(backup) is None


def require_one_more_sale(before, after, day):
    """The books are those before the loss, and the only sale in cash, which was made without the machine."""
    takings, receipts = f"/orders/reports/takings?day={day}", "/tills/front/shifts/1/receipts"
    assert [one["total"] for one in after[takings]["methods"] if one["method"] == "CASH"] == ["11.50"]
    assert [one for one in after[takings]["methods"] if one["method"] != "CASH"] == before[takings]["methods"]
    assert sorted(after[receipts]["receipts"], key=NUMBER)[:-1] == sorted(before[receipts]["receipts"], key=NUMBER)
    assert (after["stock"][0], Decimal(after["stock"][1])) == (before["stock"][0] - 1, Decimal(before["stock"][1]) - 4)
    for same in ("cards", "/tills/side/shifts", "/tills/side/shifts/1/receipts"):
        assert after[same] == before[same]


@pytest.mark.parametrize("starts_empty", [False, True], ids=["at once", "after an empty store"])
def test_a_lost_machine_comes_back_from_the_sheet(tmp_path, monkeypatch, starts_empty):
    find_program("weed", "seaweedfs")  # the shop's network has no way out, so the downloads come first
    fetch_jars_of(ROOT)
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".pki" / "nssdb").mkdir(parents=True)
    subprocess.run(["certutil", "-d", f"sql:{tmp_path}/.pki/nssdb", "-N", "--empty-password"], check=True)

    def play():
        with shop_network(tmp_path), s3_server(tmp_path / "s3", HERE) as storage, ExitStack() as stack:
            tablets = [stack.enter_context(closing(Tablet(tmp_path / name))) for name in ("front", "side", "safari")]
            lose_and_restore(tmp_path, storage, *tablets, starts_empty=starts_empty)

    with ThreadPoolExecutor(1) as thread:
        thread.submit(play).result()


def lose_and_restore(folder, storage, front, side, safari, *, starts_empty):  # noqa: PLR0915 - one story
    """`front` is the till on the home screen of a tablet, and `safari` the browser in which that tablet opens links."""
    root = folder / "shop.crt"
    with Machine(folder / "old", 20).terminal("setup") as machine:
        sheet, link = set_up(machine, storage), read_link(machine)
        front.driver.get(URL)
        front.see("ERR_CERT_AUTHORITY_INVALID")
        install_root(machine, root, front, side, safari)
        front.driver.get(f"{FIRST_PAGE}?lang=en")
        front.see("This device trusts")
        follow(front, link)
        front.fill("Your name", "Léa")
        choose_pin(front, "2580")
        open_shop(front)
        front.see("Ready to sell offline")

        owner = Owner(machine, "Books", root)
        owner.call("PATCH", "/shop", {"tills": [{"till": "front"}, {"till": "side"}]})
        tea = {"sku": "TEA", "barcode": "4006381333931", "name": "Tea", "price": "10.00", "cost": "4.00"}
        tea = owner.call("POST", "/products", tea)
        owner.call("PUT", f"/stocks/{tea['product_id']}", {"quantity": 50})
        owner.sign_in(side, "Max", "manager")
        for page, till in ((front, "front"), (side, "side")):
            page.driver.execute_script("localStorage.setItem('/till/code', arguments[0])", till)
        sell(front, tea, 2)
        codes = [sell_card(side, "40")]
        machine.type("backup")
        require_secrets_kept(machine, owner, sheet, folder / "download")

        codes.append(sell_card(front, "50"))
        sell(side, tea, 2, codes[1])
        sell(front, tea, 1, codes[0])
        sell(side, tea)
        take_back(side, list_receipts(owner, "front")[0])
        take_back(front, list_receipts(owner, "side")[2])
        day = owner.call("GET", "/orders/reports/takings")["day"]
        before = owner.read_books(day, tea, codes)
        assert (before["stock"][0], before["cards"]) == (47, ["28.50", "27.00"])
        machine.burn()
    shutil.rmtree(machine.folder)

    open_counter(front)
    scan(front, tea["barcode"])
    pay(front, "Cash", "20")
    front.see("Sale complete, saved offline", "1 sale waits")
    front.driver.get("about:blank")

    machine = Machine(folder / "new", 21)
    if starts_empty:
        with machine.terminal("setup", "--yes", "--name", "Chez Léa"):
            link = read_link(machine)
            install_root(machine, folder / "empty.crt", front)
            follow(front, link)
            front.fill("Your name", "Léa")
            choose_pin(front, "2580")
            front.see("This device as a till")
            open_counter(front)
            front.see("Another shop answers at this address", "1 sale waits")
            front.driver.get("about:blank")

    arguments = shlex.split(re.search("ARGS=(.*)", sheet)[1])[0]
    with machine.terminal("setup", *shlex.split(arguments)):
        for question, answer in re.findall(r"^   (.+):\n   (.+)$", sheet, re.MULTILINE):
            machine.answer(question, answer)
        if starts_empty:
            machine.answer("Set it aside", "y")
        link = read_link(machine)
        assert not re.search("exceeding|REPLICATION_FACTOR", machine.read("Audit: 0 wrong"))
        owner = Owner(machine, "Rescue", root)
        assert owner.read_books(day, tea, codes[:1])["cards"] == ["40.00"]
        assert [till["is_awaited"] for till in owner.call("GET", "/restore/report")["tills"]] == [True, True]
        owner.sign_in(side, "Ada", "clerk")
        open_counter(side)
        follow(safari, link)
        choose_pin(safari, "1397")
        safari.see("This device as a till")
        safari.driver.execute_script("localStorage.setItem('/till/code', 'front')")
        open_counter(safari, "#/device")
        safari.click("Make a code for the app")
        safari.see("Type it in the app")
        code = safari.driver.find_element("class name", "recovery-code").text
        safari.open("/office#/restore")
        safari.see("front Awaited", "Sales may still be missing from: front")
        enter_code(front, code)
        front.click("Léa")
        front.fill("PIN of Léa", "1397\n")
        front.see("Online Léa")
        until(lambda: all(till["uploaded_at"] for till in owner.call("GET", "/restore/report")["tills"]), "uploads")
        front.see_no("1 sale waits")
        front.open("/office")
        front.see("the transactions of the tills are not back yet")
        front.click("After a restore")
        front.click("Apply the records")
        front.see("No record is waiting", "Came back: 7.", "Did not come back: 0.")
        front.check("restore-report")
        front.open("/office#/restore", language="fr", width=390)
        front.see("Récupérés : 7.")
        front.check("restore-report-390-fr")

        require_one_more_sale(before, owner.read_books(day, tea, codes), day)
        sell(side, tea, 1, codes[1])
        assert [one["number"] for one in list_receipts(owner, "side")] == [1, 2, 3, 4, 5]
        machine.type("audit")
        assert "encrypted, verified" in machine.type("backup")
        for page in (front, side, safari):
            assert page.leave() == []


def test_a_repaired_machine_buries_no_backup_stops_for_the_restored_shop_and_can_be_resumed(tmp_path):
    old, new, third = (Computer(tmp_path / f"machine{one}", f"127.0.{180 + one}.1") for one in (1, 2, 3))
    (backups := tmp_path / "backups").mkdir()
    options = "--key", old.folder / "restore-sheet.txt", "--keep-keys", "--yes", "--no-autostart"

    def start(computer):
        shop.target = computer
        computer.start()
        shop.await_store(computer)

    def add_and_back_up(*skus):
        for sku in skus:
            shop.call("POST", "/products", {"sku": sku, "name": sku, "price": "1.00"})
        return re.search(r"(\S+\.age): ", shop.target.type("backup", CASSANDRA_HOSTS=shop.target.address))[1]

    def list_skus():
        return "".join(sorted(one["sku"] for one in shop.call("GET", "/products")["products"]))

    with opened(old) as shop:
        shop.computers += new, third
        shop.set_up("--backup-to", backups)
        shop.create_key(old)
        add_and_back_up("A")
        third.start("setup", "--restore", backups, *options[:2], "--trial", "--yes")
        shop.wait(lambda: "/sign-in#" in third.log.read_text() or third.process.poll(), "the trial shows its link")
        assert urllib3.request("GET", re.search(r"http://\S+/sign-in#", third.log.read_text())[0]).status == 200
        shop.wait(lambda: "trial of a restore, not the shop" in third.log.read_text(), "the trial says what it is")
        assert "the only copy" not in third.log.read_text()
        assert "not the shop. It runs" in third.type("status", status=3)
        assert "tills" not in third.type("restart")
        third.stop()
        shop.wait(lambda: "not the shop. It is stopped" in third.type("status", status=3), "the trial stops")
        assert list_skus() == "A"
        old.kill()
        new.type("setup", "--restore", backups, *options)
        start(new)
        shop.wait(lambda: list(backups.glob("[!.]*.generation-*.age")), "the restored shop backs up by itself")
        of_new = add_and_back_up(*"BCDEF")
        new.kill()

        start(old)  # after a power cut, it boots first
        shop.wait(lambda: "RESTORED_ELSEWHERE" in shop.list_alarms(old), "the mark raises the alarm")
        of_old = add_and_back_up("X")
        assert re.findall(r"\S+\.age", third.type("setup", "--restore", backups, *options, status=1)) == [
            of_new,
            of_old,
        ]
        start(new)
        assert old.process.wait(300) == 1
        assert "machines resume" in old.type("run", status=1)
        (old.folder / ".lab/machines/superseded").unlink()  # as if it had booted second
        assert "The store is ready" not in old.type("run", status=1)

        old.type("machines", "resume", "--yes", "--keep-keys")
        start(old)
        assert new.process.wait(300) == 1
        shop.wait(lambda: len(list(backups.glob("store_manager.generation-*"))) == 2, "the resumed shop has a mark")
        assert (list_skus(), "RESTORED_ELSEWHERE" in shop.list_alarms(old)) == ("AX", False)
        old.kill()

        assert "Audit: 0 wrong" in third.type("setup", "--restore", of_new, *options)
        start(third)
        assert list_skus() == "ABCDEF"
