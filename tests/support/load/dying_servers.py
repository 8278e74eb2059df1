"""Orders on which servers work that die, and what has become of them once a recovery has made good for it."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import orders as order_rows
from store_manager.errors import KeySpent
from store_manager.maintenance.audit import runs as audit
from store_manager.maintenance.audit.findings import Code, Finding, GracePeriod
from store_manager.models.orders import OPEN_STATUSES
from store_manager.services.orders import placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.placing import Item
from store_manager.services.recovery import recovery
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import balances
from tests.support import crashes
from tests.support.load import workers
from tests.support.shop import shops

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.database.connections import Database
    from store_manager.models.orders import Order
    from store_manager.settings import Settings

AT_ONCE = timedelta(seconds=-1)
"""The limit at which nothing counts as in flight."""


class Shop:
    """A store of two products, of which orders take two and one; processes that work on those orders die."""

    def __init__(self, settings: Settings, database: Database) -> None:
        self._settings = settings
        self.database = database
        self.mouse, self.keys = (shops.new_product(1_000).product_id for _ in range(2))
        self._user_id = shops.new_user().user_id
        self._order_ids: list[UUID] = []

    def kill_at_each_statement(self, acts: Iterator[Callable[[], object]]) -> int:
        return workers.kill_at_each_statement(self._settings, acts)

    def crash_at_each_write(self, acts: Iterator[Callable[[], object]]) -> int:
        return crashes.crash_at_each_write(self.database, acts)

    def placing(self, *product_ids: UUID) -> Callable[[], Order]:
        """What places an order that was not there before."""
        key = IdempotencyKey(uuid4(), "digest", lease=timedelta(0))
        self._order_ids.append(key.resource_id)
        items = [Item(product_id, 1) for product_id in product_ids or (self.mouse, self.keys, self.mouse)]
        return partial(placing.place, Basket(items, shops.CURRENCY, user_id=self._user_id), key)

    def place(self) -> UUID:
        self.placing()()
        return self.last

    @property
    def last(self) -> UUID:
        return self._order_ids[-1]

    def recover(self) -> Counter[str | None]:
        """Recover; nothing is wrong then, and what the orders hold is what is reserved. Return how the orders ended."""
        assert all(one.finished for one in recovery.recover(recovery.Limits(pending=AT_ONCE, unpaid=None)))
        assert [one for one in audit.run(audit.plan(GracePeriod(AT_ONCE))) if isinstance(one, Finding)] == []
        ends = Counter(self.statuses())
        assert self.balances() == [self.add_up(self.mouse), self.add_up(self.keys)]
        return ends

    def add_up(self, product_id: UUID) -> tuple[int, int]:
        """Return what is on hand of a product and reserved, as the orders tell it."""
        on_hand, reserved = 1_000, 0
        for order in self.orders():
            for line in order.present_lines:
                if line.row.product_id == product_id:
                    on_hand -= line.handed_over - line.returned
                    is_open = order.head.status in OPEN_STATUSES
                    reserved += line.row.quantity - line.handed_over if is_open else 0
        return on_hand, reserved

    def orders(self) -> list[Order]:
        return list(order_rows.find_many(self._order_ids).values())

    def remove_dead_rows(self) -> None:
        """Repair what a crash may leave for good: a row that lists an order under a status that it does not have."""
        found = [one for one in audit.run(audit.plan(GracePeriod(AT_ONCE)), repair=True) if isinstance(one, Finding)]
        assert {(one.code, one.repaired) for one in found} == {(Code.LISTING_DEAD, True)}

    def statuses(self) -> list[str | None]:
        found = [order_rows.find(order_id, serial=True) for order_id in self._order_ids]
        return [None if order is None else order.head.status for order in found]

    def balances(self) -> list[tuple[int, int]]:
        found = [balances.get(product_id) for product_id in (self.mouse, self.keys)]
        return [(stock.on_hand, stock.reserved) for stock in found]


def place_in_dying_servers(shop: Shop, let_die: Callable[[Iterator[Callable[[], object]]], int]) -> None:
    """Let servers die while they place an order: it is placed or it is not, and who asks again is told which."""
    placings = [shop.placing() for _ in range(100)]
    killed = let_die(iter(placings))
    ends = shop.recover()
    assert ends["REJECTED"] >= 4, ends  # from the order's writing on: two reservations, its listings, its confirmation
    assert ends["VOID"] >= 1  # noted, and not written
    assert set(ends) == {None, "VOID", "REJECTED", "CONFIRMED"}
    for place in placings[:killed]:  # who sends it again is told what became of it, or places it now
        with suppress(KeySpent):
            assert place().head.status == "CONFIRMED"
    again = shop.recover()
    assert again["CONFIRMED"] > ends["CONFIRMED"]
    assert (again["VOID"], again["REJECTED"]) == (ends["VOID"], ends["REJECTED"])
