"""Tells one story through the API in two ways, and compares the books that each way leaves.

A story is a function of a `Shop` and of a flag that chooses the way. Each telling has its own product and customer, and
the same seed, so `Shop.trade` does the same in both. It needs the locations `north` and `south`.
"""

import os
from collections import Counter
from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from functools import cached_property
from random import Random
from uuid import UUID

from store_manager import clocks
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from tests.support.database import keyspaces
from tests.support.shop import shops
from tests.support.shop.purchasing import held, item, new_goods, purchase, transfer
from tests.support.shop.sale_items import pick
from tests.support.shop.stock_api import Stockroom
from tests.support.sums import assert_reports_agree
from tests.support.waiting import until

LOCATIONS = ("main", "north", "south")
NO_GRACE = timedelta(seconds=-1)
CENT = Decimal("0.01")
SEEDS = range(1, int(os.environ.get("STORY_SEEDS", "2")) + 1)
"""Each story is told with all of them. `STORY_SEEDS=50` searches longer."""


def note_moment():
    """Return a moment after every change so far, and before the next one."""
    begun = clocks.now()
    until(lambda: clocks.now() > begun)
    moment = clocks.now()
    until(lambda: clocks.now() > moment)
    return f"{moment.isoformat(timespec='milliseconds')}Z"


@contextmanager
def own_sales_sums(database):
    """For a test that travels and reads margins. Sums that were kept in its future would hide another test's sales."""
    tables = ["location_sums", "sales_sums", "large_sales_sums"]
    keyspaces.truncate(database, database.keyspace, tables)
    try:
        yield
    finally:
        keyspaces.truncate(database, database.keyspace, tables)


class Shop(Stockroom):
    """A chain with one product, which has no cost."""

    def __init__(self, app, seed=0):
        super().__init__(app)
        self.random, self.name = Random(seed), shops.new_key()
        self.product_id = new_goods(cost=None, price=Decimal(self.price), name=self.name)
        self.roundings = 0
        """How many amounts were rounded on the way. Each may leave the two tellings a cent apart."""
        self._shelves, self._sales, self._boxes = Counter(), [], []

    @cached_property
    def customer(self):
        """The id of a customer with an account. Its first use creates them."""
        user_id = str(shops.new_user().user_id)
        self.call("PUT", f"/users/{user_id}/account", limit="100000.00")
        return user_id

    def units(self, quantity, **more):
        return item(self.product_id, quantity, **more)

    def cost(self, unit_cost):
        return {"product_id": self.product_id, "unit_cost": unit_cost}

    def buy(self, quantity, unit_cost, *, arrived=None, location="main", **arrival):
        """Return a purchase order that has arrived. `arrived` units are booked, but `trade` knows only the ordered."""
        order = purchase(self, self.units(quantity, unit_cost=unit_cost), location=location).sent()
        order.post("arrivals", self.units(arrived or quantity), allow_more=True, **arrival)
        self._shelves[location] += quantity
        return order

    def count(self, quantity, location="main"):
        return self.call("PUT", f"/stocks/{self.product_id}?location={location}", quantity=quantity)

    def worth(self, location="main"):
        """Return the units on hand and their value."""
        return held(self.product_id, location)

    def batch(self, kind, **line):
        return self.call("POST", f"/batches/{kind}", lines=[{"product_id": self.product_id, **line}], status=207)

    def undo(self, batch):
        """Undo a batch of one line, and return its problem."""
        return self.call("DELETE", f"/batches/{batch['batch_id']}", status=207)["lines"][0]["problem"]

    def read_figures(self, *documents, since_days=60):
        """Return the chain's roll-forward without its zeros, once the audit agrees with the books and the documents."""
        since = clocks.now() - timedelta(days=since_days)
        figures = self.roll_forward(self.product_id, f"from={since:%F}&to={clocks.now() + timedelta(days=1):%F}")
        assert StockBooksCheck(GracePeriod(NO_GRACE)).inspect(UUID(self.product_id)) == []
        assert [finding for one in documents for finding in one.audit(NO_GRACE)] == []
        return {name: Decimal(amount) for name, amount in figures.items()}

    def read_write_offs(self, names):
        """Return these fields of each of the product's lines in the report of write-offs."""
        lines = self.get(f"/stocks/reports/write-offs?location=all&product_id={self.product_id}")["write_offs"]
        return [pick(line, names) for line in lines]

    def read_margin(self, names="cost"):
        """Return these fields of the product's line in the report of margins."""
        lines = self.get("/orders/reports/margins?location=all")["margins"]
        return next(pick(line, names) for line in lines if line["name"] == self.name)

    def trade(self, steps=6):
        """Sell, take back, break, send and receive some of what `buy` has brought. A unit stays on each shelf."""
        for _ in range(steps):
            location = self.random.choice([name for name in LOCATIONS if self._shelves[name] > 1] or [None])
            choices = [self._sell, self._sell, self._send, self._send, self._break] if location else []
            choices += [self._take_back] * bool(self._sales) + [self._receive] * 4 * bool(self._boxes)
            if choices:
                self.random.choice(choices)(location)
                self.roundings += 1

    def _take(self, location):
        quantity = self.random.randint(1, min(self._shelves[location] - 1, 4))
        self._shelves[location] -= quantity
        return quantity

    def _sell(self, location):
        self._sales.append(self.sell(self.units(self._take(location)), location=location))

    def _break(self, location):
        self.adjust(self.units(1), -self._take(location), location, reason="DAMAGED")

    def _send(self, location):
        to, quantity = self.random.choice([name for name in LOCATIONS if name != location]), self._take(location)
        self._boxes.append((transfer(self, self.units(quantity), source=location, to=to).sent(), to, quantity))

    def _receive(self, _location):
        box, to, quantity = self._boxes.pop(0)
        box.post("arrivals", self.units(quantity, already_counted=0))
        self._shelves[to] += quantity

    def _take_back(self, _location):
        location = self.random.choice(LOCATIONS)
        self.on(self._sales.pop(0), "returns", items=[self.units(1)], location=location)
        self._shelves[location] += 1

    def read_books(self, periods):
        """Return by name the units, values, margins and debt that the story has left."""
        books = {}
        for location in LOCATIONS:
            stock = self.send("GET", f"/stocks/{self.product_id}?location={location}").json
            books["units", location], books["value", location] = stock.get("quantity"), stock.get("value")
            for period in periods:
                lines = self.get(f"/orders/reports/margins?{period}&location={location}")["margins"]
                own = next((line for line in lines if line["name"] == self.name), {})
                books |= {("margins", period, location, name): own.get(name) for name in ("revenue", "cost")}
        if "customer" in vars(self):
            books["debt",] = self.get(f"/users/{self.customer}/account")["debt"]
        return {name: Decimal(figure or 0) for name, figure in books.items()}


def sum_journal(api, periods):
    """Return what the whole store has debited to each account in each period, less the credits."""
    sums = Counter()
    for period in periods:
        for line in api.get(f"/orders/reports/journal?{period}&location=all&per=day&include=stock")["lines"]:
            sums["journal", period, line["account"]] += Decimal(line["debit"] or 0) - Decimal(line["credit"] or 0)
    return sums


def compare(app, story, seed=0, periods=None):
    """Tell a story with the flag False, then True. Return the figures that differ by more than rounding, with both.

    `periods` are queries such as `from=2026-12-01&to=2026-12-31`, by default the days around today.
    """
    today = clocks.now().date()
    periods = periods or [f"from={today - timedelta(days=1)}&to={today + timedelta(days=1)}"]
    told, before = [], sum_journal(Stockroom(app), periods)
    for flag in (False, True):
        shop = Shop(app, seed)
        story(shop, flag)
        assert StockBooksCheck(GracePeriod(NO_GRACE)).inspect(UUID(shop.product_id)) == []
        after = sum_journal(shop, periods)
        told.append(shop.read_books(periods) | {name: after[name] - before[name] for name in {*before, *after}})
        before = after
    assert_reports_agree(shop, periods[-1])
    both = {name: tuple(books.get(name, 0) for books in told) for name in {*told[0], *told[1]}}
    return {name: pair for name, pair in sorted(both.items()) if abs(pair[0] - pair[1]) > shop.roundings * CENT}
