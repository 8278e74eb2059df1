"""A shop's only machine is lost, and no sale that was made at a till is. Two browsers, a real S3 server, real keys."""

import shutil
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
import requests

from store_manager.backups import encryption
from tests.drills import drill_unattended
from tests.support.browsers import HEADLESS_SHELL, start_chrome
from tests.support.clerks import open_counter
from tests.support.storages import s3_server
from tests.support.till_days import sell, sell_card, take_back
from tests.support.visitors import Visitor
from tests.support.waiting import until

NETWORK = "127.0.66"
NODE = {"CASSANDRA_HOSTS": f"{NETWORK}.1"}
pytestmark = pytest.mark.timeout(1800)


class Shop(drill_unattended.Shop):
    def get(self, path):
        """A restored store asks for a key, which also shows that it runs."""
        response = super().get(path)
        return response is not None and response.status_code in (200, 401)


class Owner:
    """Calls the API with a new key."""

    def __init__(self, shop, name):
        status, printed = shop.type("keys", "create", name, "--role", "owner", **NODE)
        assert status == 0, printed
        secret = next(word for word in printed.split() if word.startswith("smk_"))
        self.url, self.headers = shop.url, {"Authorization": f"Bearer {secret}"}
        until(lambda: requests.get(f"{self.url}/shop", timeout=60).status_code == 401, "the server knows the keys")

    def call(self, method, path, body=None):
        def send():
            response = requests.request(method, self.url + path, json=body, headers=self.headers, timeout=60)
            return response.status_code != 503 and [response]

        (response,) = until(send, f"{method} {path}")
        assert response.ok, response.text
        return response.json()

    def sign_in(self, page, name, role):
        link = self.call("POST", "/keys/links", {"name": name, "role": role})["url"]
        page.open(f"/sign-in#{link.partition('#')[2]}")
        page.click("Sign in")
        page.see(f"You are signed in as {name}")

    def read_books(self, day, product, codes):
        days = f"from={day}&to={day}"
        stock = self.call("GET", f"/stocks/{product['product_id']}")
        paths = [f"/orders/reports/{name}?{days}" for name in ("taxes", "sales-by-day")]
        paths += [f"/orders/reports/takings?day={day}"]
        paths += [f"/tills/{till}/shifts{rest}" for till in ("front", "side") for rest in ("", "/1/receipts")]
        return {
            **{path: self.call("GET", path) for path in paths},
            "stock": (stock["quantity"], stock["value"]),
            "cards": [self.call("POST", "/gift-cards/lookup", {"code": code})["balance"] for code in codes],
        }


def list_receipts(owner, till):
    return sorted(owner.call("GET", f"/tills/{till}/shifts/1/receipts")["receipts"], key=lambda one: one["number"])


def test_two_tills_fill_the_gap_between_the_backup_and_the_loss(tmp_path):  # noqa: PLR0915 - one story
    secret, public = encryption.create_key()
    (key := tmp_path / "shop.key").write_text(secret)
    with ExitStack() as stack:
        storage = stack.enter_context(s3_server(tmp_path / "s3"))
        environment = storage.environment | {"BACKUP_TO": storage.address, "BACKUP_PUBLIC_KEYS": public}
        environment["LAB_NETWORK"] = NETWORK
        shop = Shop(tmp_path / "old shop", environment)
        with shop.running():
            site = SimpleNamespace(address=shop.url)
            front, side = (Visitor(stack.enter_context(start_chrome(program=HEADLESS_SHELL)), site) for _ in range(2))
            owner = Owner(shop, "Setup")
            owner.call("PATCH", "/shop", {"preset": "quebec", "tills": [{"till": "front"}, {"till": "side"}]})
            tea = {"sku": "TEA", "barcode": "4006381333931", "name": "Tea", "price": "10.00", "cost": "4.00"}
            tea = owner.call("POST", "/products", tea)
            owner.call("PUT", f"/stocks/{tea['product_id']}", {"quantity": 50})
            for page, till in ((front, "front"), (side, "side")):
                owner.sign_in(page, f"Manager {till}", "manager")
                page.driver.execute_script("localStorage.setItem('/till/code', arguments[0])", till)
            sell(front, tea, 2)
            codes = [sell_card(side, "40")]

            status, printed = shop.type("backup", **NODE)
            assert status == 0, printed

            codes.append(sell_card(front, "50"))
            sell(side, tea, 2, codes[1])
            sell(front, tea, 1, codes[0])
            sell(side, tea)
            take_back(side, list_receipts(owner, "front")[0])
            take_back(front, list_receipts(owner, "side")[2])
            day = owner.call("GET", "/orders/reports/takings")["day"]
            before = owner.read_books(day, tea, codes)
            assert (before["stock"][0], before["cards"]) == (47, ["28.50", "27.00"])
        shutil.rmtree(shop.folder)

        port = shop.options["env"]["HTTP_PORT"]
        shop = Shop(tmp_path / "new shop", environment | {"HTTP_PORT": port})
        shop.url = site.address
        with shop.running("--restore", storage.address, "--key", key):
            owner = Owner(shop, "Rescue")
            assert owner.read_books(day, tea, codes[:1])["cards"] == ["40.00"]
            assert [till["is_awaited"] for till in owner.call("GET", "/restore/report")["tills"]] == [True, True]
            for page, name, role in ((side, "Ada", "clerk"), (front, "Marie", "owner")):
                owner.sign_in(page, name, role)
                open_counter(page)
            until(lambda: all(till["uploaded_at"] for till in owner.call("GET", "/restore/report")["tills"]), "uploads")
            front.open("/office")
            front.see("the bookings of the tills are not back yet")
            front.click("After a restore")
            front.click("Apply the records")
            front.see("No record is waiting", "Came back: 7. Already in the store: 3. Did not come back: 0.")
            front.check("restore-report")
            front.open("/office#/restore", language="fr", width=390)
            front.see("Récupérés : 7.")
            front.check("restore-report-390-fr")

            assert owner.read_books(day, tea, codes) == before
            sell(side, tea, 1, codes[1])
            assert [one["number"] for one in list_receipts(owner, "side")] == [1, 2, 3, 4, 5]
            status, printed = shop.type("audit", **NODE)
            assert status == 0, printed
            for page in (front, side):
                assert page.leave() == []
