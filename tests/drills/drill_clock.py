"""A shop of `setup` sells under a false clock, and is right again without a command. Its till has the true time."""

import re
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from datetime import timedelta
from decimal import Decimal
from uuid import uuid4

import pytest
import requests

from store_manager import clocks
from store_manager.maintenance.backups import dated_backups
from store_manager.utils.clock_records import ClockRecord
from tests.support.hosting import false_clocks
from tests.support.hosting.run_shops import Shop
from tests.support.waiting import eventually

NETWORK, UNITS = "127.0.73", 10_000
QUICK = {"ORDER_PENDING_LIMIT_S": "9", "REQUEST_TIMEOUT_S": "8", "RECOVERY_INTERVAL_S": "3", "HTTP_WORKERS": "1"}
DYING_SALE = """
import os
from store_manager import app, settings
from store_manager.dao import journal
from store_manager.database import connections
journal.add = lambda *_: os._exit(9)
own = settings.load()
app.create_app(own, connections.connect(own)).test_client().post("/sales", json={}, headers={}, base_url={!r})
"""
pytestmark = [
    pytest.mark.timeout(1800),
    pytest.mark.skipif(not false_clocks.LIBRARY, reason="needs Debian's libfaketime"),
]


def wait_for(condition):
    result = eventually(lambda: condition() or time.sleep(0.5), 600)
    assert result
    return result


class ClockShop(Shop):
    def __init__(self, folder):
        self.clock, self.backups = false_clocks.FalseClock(folder / "clock"), folder / "backups"
        self.backups.mkdir()
        own = {"HTTP_HOST": "127.0.0.1", "SUDO_USER": "root", "LOG_LEVEL": "WARNING", "LAB_NO_LINK": "1"}
        super().__init__(folder / "shop", NETWORK, self.clock.environment | QUICK | own)
        status, printed = self.type("setup", "--yes", "--address", "127.0.0.1", "--no-autostart")
        assert status == 0, printed
        self.options["env"] |= {"BACKUP_TO": str(self.backups)}
        self.url, self.root = f"https://127.0.0.1:{self.port}", str(next(self.folder.glob(".lab/cert*/*/root.crt")))
        self.headers, self.sold, self.longest_sale_s = {}, [], 0
        self.between_sales = threading.Lock()

    def get(self, _path):
        return self.send("GET", "/readyz")

    def send(self, method, path, body=None, **headers):
        with suppress(requests.RequestException):
            headers |= self.headers
            return requests.request(method, self.url + path, json=body, headers=headers, verify=self.root, timeout=20)

    def call(self, method, path, body=None, **headers):
        def attempt():
            response = self.send(method, path, body, **headers)
            return (
                response is not None and response.status_code < 500 and "KEY_IN_USE" not in response.text and [response]
            )

        (response,) = wait_for(attempt)
        assert response.ok, response.text
        return response.content and response.json()

    def command(self, *arguments):
        status, printed = self.type(*arguments, CASSANDRA_HOSTS=f"{NETWORK}.1")
        assert status == 0, printed
        return printed

    def open(self):
        secret = re.search(r"smk_\w+", self.command("keys", "create", "Eve", "--role", "owner"))[0]
        self.headers = {"Authorization": f"Bearer {secret}"}
        self.product = self.call("POST", "/products", {"sku": "A", "name": "Apple", "price": "10.00", "cost": "4.00"})[
            "product_id"
        ]
        self.call("POST", "/stocks", {"product_id": self.product, "quantity": UNITS})
        self.sale = {"items": [{"product_id": self.product, "quantity": 1}], "payments": [{"method": "CASH"}]}

    def sell(self):
        began_s = time.monotonic()
        self.sold.append(order := self.call("POST", "/sales", self.sale, **{"Idempotency-Key": str(uuid4())}))
        self.longest_sale_s = max(self.longest_sale_s, time.monotonic() - began_s)
        return order

    @contextmanager
    def selling(self):
        def sell_on():
            while not stopping.wait(2):
                with self.between_sales:
                    self.sell()

        stopping, till = threading.Event(), threading.Thread(target=sell_on, daemon=True)
        till.start()
        try:
            yield
            assert till.is_alive()
        finally:
            stopping.set()
        till.join()

    def jump(self, days):
        """Set the clock, and return once the store has taken that time."""
        with self.between_sales:  # a node that is years behind its server would let a sale's intent expire
            self.clock.set(days)
            time.sleep(false_clocks.CACHED_S)
        day = clocks.system_time() + timedelta(days)
        wait_for(lambda: abs(self.record.written_s - day.timestamp()) < 3600 and not self.record.set_back_from_s)
        wait_for(lambda: self.sell()["created_at"][:4] == str(day.year))

    @property
    def record(self):
        return ClockRecord.read(self.folder / ".lab/store-1/clock")

    def list_alarms(self):
        return [one["code"] for one in self.call("GET", "/health")["alarms"]]

    def rename(self, name):
        """A rename is a conditional write, with plain writes and deletions in the indexes."""
        self.call("PATCH", f"/products/{self.product}", {"name": name, "category": name})
        for query in ("search", "category"):
            assert [one["name"] for one in self.call("GET", f"/products?{query}={name}")["products"]] == [name]

    def read_takings(self, day):
        return sum(Decimal(one["total"]) for one in self.call("GET", f"/orders/reports/takings?day={day}")["methods"])

    def check_books(self):
        cursor = self.call("GET", "/events")["next"]
        order = self.sell()
        self.rename("Apple")
        assert self.call("GET", f"/catalogue?since={order['created_at']}")["products"]
        assert self.call("GET", f"/stocks/{self.product}")["quantity"] == UNITS - len(self.sold)
        days = [one["created_at"][:10] for one in self.sold]
        assert {day: self.read_takings(day) for day in set(days)} == {day: 10 * days.count(day) for day in days}
        wait_for(lambda: order["order_id"] in str(self.call("GET", f"/events?after={cursor}")))
        self.command("audit")

    def check_healed(self):
        wait_for(lambda: not self.record.repairs_due)
        self.check_books()
        wrong = {one["order_id"] for one in self.sold if one["created_at"][:4] != self.sold[0]["created_at"][:4]}
        assert {one["order_id"] for one in self.call("GET", "/sales/flagged?limit=100")["orders"]} == wrong
        assert self.list_alarms() == []
        assert self.product not in str(
            self.call("GET", f"/stocks/reports/inventory?day={clocks.now().date() - timedelta(9)}")
        )
        wait_for(lambda: abs(clocks.now() - dated_backups.time_of(self.list_backups()[0])) < timedelta(hours=1))
        wait_for(lambda: 0 < self.call("GET", "/health")["backup_age_s"] < 3600)
        print(f"{len(self.sold)} sales, {len(wrong)} flagged, longest wait {self.longest_sale_s:.0f} s")  # noqa: T201

    def list_backups(self):
        return dated_backups.select((one.name for one in self.backups.iterdir()), "store_manager")

    def work_under_wrong_clock(self):
        self.sell()
        self.rename("Pear")
        self.read_takings(self.sold[0]["created_at"][:10])
        self.command("backup")
        wait_for(lambda: self.call("GET", "/health")["events_lag_s"] < 3600)


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    shop = ClockShop(tmp_path_factory.mktemp("clock"))
    with shop.running():
        shop.open()
        shop.sell()
    return shop


@pytest.mark.parametrize("days", [366, -1826])
def test_the_clock_jumps_while_the_shop_sells(shop, days):
    with shop.running():
        with shop.selling():
            shop.jump(days)
            shop.work_under_wrong_clock()
            assert shop.list_alarms() == ["CLOCK_DOUBTFUL"]
            shop.jump(0)
        shop.check_healed()


@pytest.mark.parametrize("days", [366, -1826])
def test_the_clock_is_wrong_from_the_boot_and_right_after_a_power_cut(shop, days):
    shop.clock.set(days)
    with shop.running() as store:
        shop.work_under_wrong_clock()
        store.kill()
    wait_for(lambda: shop.get("/") is None)
    shop.clock.set(0)
    with shop.running():
        shop.check_healed()
        shop.rename("Pear")
        shop.command("backup")


def test_a_restore_takes_the_backup_that_was_made_last(shop):
    (shop.folder / ".lab/store-1").rename(shop.folder / "lost")
    with shop.running("--restore", shop.backups, "--keep-keys"):
        shop.check_books()


def test_a_shop_that_was_off_for_weeks_finishes_its_last_sale(shop):
    today = clocks.now().date()
    with shop.running() as store:
        before = shop.read_takings(today)
        options = shop.options | {"env": shop.options["env"] | {"CASSANDRA_HOSTS": f"{NETWORK}.1"}}
        script = DYING_SALE.format(shop.sale, shop.headers, shop.url)
        assert subprocess.run([sys.executable, "-c", script], check=False, **options).returncode == 9
        assert shop.read_takings(today) == before
        store.kill()
    wait_for(lambda: shop.get("/") is None)
    shop.clock.set(35)
    with shop.running():
        shop.sell()
        wait_for(lambda: not shop.record.repairs_due)
        assert (shop.read_takings(today), shop.list_alarms()) == (before + 10, [])
        shop.command("audit")
