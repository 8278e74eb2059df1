"""Random wishes of `order_table`, while servers die. Then a backup and the tills restore the store."""

from collections import Counter
from contextlib import suppress
from datetime import timedelta
from random import Random
from uuid import uuid4

from store_manager.maintenance.backups import restoring, saving
from store_manager.services.recovery import recovery
from tests.support import crashes
from tests.support.audits import find_wrong
from tests.support.database import keyspaces
from tests.support.stateful.order_model import FEE
from tests.support.stateful.order_shop import LOCATIONS, OrderShop, open_shop
from tests.support.stateful.order_table import SITUATIONS
from tests.support.stateful.order_wishes import WISHES, arrange

SHARE_OF_CRASHES = 0.3
MAX_WRITES = 10
"""A server dies before one of these first writes of a request. Few requests have more."""

SHARE_OF_NEW_ORDERS = 0.3
MAX_RECENT_DEALS = 4
"""Other wishes are about one of the latest orders, so that these get a long history."""

NOT_RESTORED = ("version", "has_address", "waiting")
"""A restore moves the version on. No till keeps an address, and the deliveries after the backup come back later."""


def _ignore_progress(*_):
    pass


def _read(response):
    """Return the body, which a 204 lacks."""
    return response.json or {}


def recover():
    keyspaces.finish_background_work()
    assert all(one.finished for one in recovery.recover(recovery.Limits(pending=timedelta(0), unpaid=None)))


class UnluckyShop(OrderShop):
    """Its servers die in the middle of requests. Its tills keep their records, and repeat what got no response."""

    def __init__(self, *arguments, dice):
        self.dice, self.records, self.seen = dice, [], Counter()
        super().__init__(*arguments)

    def deliver(self, method, path, body, key):
        if self.dice.random() < SHARE_OF_CRASHES:
            keyspaces.finish_background_work()
            dies_before = self.dice.randint(1, MAX_WRITES)
            recovers_first = self.dice.choice((False, True))
            with crashes.running(self.database, dies_before) as server, suppress(crashes.CrashError):
                response = self.send_from_till(method, path, body, key)
            if not server.is_dead:
                return response
            self.seen["crash"] += 1
            if recovers_first:
                recover()
        response = self.send_from_till(method, path, body, key)
        if _read(response).get("code") == "IDEMPOTENCY_KEY_IN_USE":
            recover()
            response = self.send_from_till(method, path, body, key)
        if _read(response).get("code") == "IDEMPOTENCY_KEY_SPENT":  # recovery has undone the first attempt
            return self.send_from_till(method, path, body, str(uuid4()))
        return response

    def send_from_till(self, method, path, body, key):
        response = self._open(method, path, body, Idempotency_Key=key, Till_Records="true")
        self.records += _read(response).get("till_records", [])
        return response

    def take_a_cell(self):
        """Pursue a random wish about a new or a recent order, and judge what it has touched. New wishes come first."""
        recent = [deal for deal in self.deals[-MAX_RECENT_DEALS:] if FEE not in deal.units]
        if not recent or self.dice.random() < SHARE_OF_NEW_ORDERS:
            situation = self.dice.choice(SITUATIONS)
            print(f"a new order: {situation}")  # noqa: T201 - a failure shows the story
            deal = arrange(self, situation, self.dice.choice(LOCATIONS), self.dice.randrange(len(self.customers)))
        else:
            deal = self.dice.choice(recent)
        sensible = [name for name, kind in WISHES.items() if kind(self, deal).makes_sense()]
        name = self.dice.choice([name for name in sensible if not self.seen[name]] or sensible)
        print(f"{name}: {deal}")  # noqa: T201
        wish = WISHES[name](self, deal)
        wish.pursue()
        self.seen[name] += 1
        for touched in wish.touched:
            self.judge_order(touched)
        self.judge_stock(wish.deal.location)
        self.judge_bookings()

    def back_up(self, path):
        keyspaces.finish_background_work()
        saving.save(self.database, path, on_progress=_ignore_progress)
        self.delivered_at_backup, self.invoices_at_backup = Counter(self.delivered), dict(self.invoices)

    def lose_and_restore(self, path):
        """Follow the manual: restore, apply the tills' records, and enter the lost deliveries again."""
        before = self.read_orders()
        keyspaces.clear(self.database)
        assert restoring.Restore(self.database, self.settings, path).run(_ignore_progress).wrong == []
        for start in range(0, len(self.records), 50):
            self.post("/restore/uploads", {"records": self.records[start : start + 50]})
        for till in self.tills.values():
            self.post("/restore/waivers", {"till": till})
        while (report := self.post("/restore/applications"))["waiting"]:
            pass
        assert report["failed"] == 0, report
        self.seen["restored record"] += report["booked"]
        lost = self.delivered - self.delivered_at_backup
        self.delivered, self.invoices = self.delivered_at_backup, self.invoices_at_backup
        for (name, location), count in lost.items():
            self.receive(name, count, location)
        assert self.read_orders() == before

    def read_orders(self):
        return [
            {name: value for name, value in self.read(deal).items() if name not in NOT_RESTORED} for deal in self.deals
        ]

    def judge_at_rest(self):
        recover()
        self.judge_all()
        assert find_wrong() == []


def play(app, database, settings, folder, *, seed, steps):
    """Take so many cells before the backup, as many before the loss, and half as many after it. Return what came up."""
    backup = folder / "shop.backup"
    with open_shop(UnluckyShop, app, database, settings, dice=Random(seed)) as shop:
        for _ in range(steps):
            shop.take_a_cell()
        shop.back_up(backup)
        for _ in range(steps):
            shop.take_a_cell()
        shop.judge_at_rest()
        shop.lose_and_restore(backup)
        shop.judge_all()
        for _ in range(steps // 2):
            shop.take_a_cell()
        shop.judge_at_rest()
    return shop.seen
