"""Whatever becomes of orders, in whatever order, stock and money add up.

The services are the real ones. Orders and stocks are kept in memory, where each conditional write either applies or
does not, as in Cassandra. Before and after each write, a process may die, or sleep while others go on. What was sent to
a stock may arrive again much later.
"""

from __future__ import annotations

import random
from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from store_manager.dao import conditional, products
from store_manager.dao import orders as order_rows
from store_manager.errors import StoreError
from store_manager.models.claims import ACTIVE
from store_manager.models.orders import CONFIRMED, OPEN_STATUSES, Order, OrderRow
from store_manager.models.products import Product
from store_manager.models.stocks import HELD
from store_manager.services.common import clocks, parallel
from store_manager.services.indexes import changes, order_listings, sales_sums, tallies
from store_manager.services.money import books
from store_manager.services.money import shop as shop_settings
from store_manager.services.orders import handovers, lifecycle, recovery
from store_manager.services.orders import items as order_items
from store_manager.services.orders.handovers import ReturnedItem
from store_manager.services.orders.intents import Intent
from store_manager.services.orders.placing import Item
from store_manager.services.stock import reservations, rules
from store_manager.services.stock.rules import Balance, Operation, Reservation
from store_manager.services.stock.writers import CompletedOperation

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping

STEPS = 12
MAX_SLEEPING = 2
ON_HAND = 12


class CrashError(Exception):
    """The process dies here."""


class Shop:
    """Two orders of three products, and the fate of the processes that work on them."""

    def __init__(self, seed: int) -> None:
        self.dice = random.Random(seed)
        self.products = [UUID(int=number) for number in range(1, 4)]
        self.orders: dict[UUID, Order] = {}
        self.balances = dict.fromkeys(self.products, Balance(on_hand=ON_HAND))
        self.reservations: dict[UUID, dict[UUID, Reservation]] = {product_id: {} for product_id in self.products}
        self.sent: list[tuple[UUID, Operation]] = []
        self.writes_left: int | None = None
        self.sleeping = MAX_SLEEPING  # until the orders are placed

    # The database

    def write(self) -> None:
        """Let the process die, or others go on; always, every open order holds what it has yet to hand over."""
        for order in self.orders.values():
            if order.head.status in OPEN_STATUSES:
                for product_id, units in order.remaining.items():
                    assert self.held(order, product_id) >= units
        if self.writes_left is not None:
            self.writes_left -= 1
            if self.writes_left < 0:
                raise CrashError
        if self.sleeping < MAX_SLEEPING and self.dice.random() < 0.1:
            writes_left, self.sleeping = self.writes_left, self.sleeping + 1
            self.act()
            self.writes_left, self.sleeping = writes_left, self.sleeping - 1

    def held(self, order: Order, product_id: UUID) -> int:
        operation_id = reservations.operation_id_of(order.head.order_id, product_id)
        reservation = self.reservations[product_id].get(operation_id)
        return reservation.held if reservation is not None and reservation.state == HELD else 0

    def on_version(self, write: Callable[..., Any]) -> Callable[..., Any]:
        """Return a write of an order that applies only to the version that was read."""

        def run(order: Order, *args: Any, **options: Any) -> Any:
            self.write()
            present = self.orders[order.head.order_id].head
            if present.version != order.head.version:
                return None
            written = write(order, *args, **options)
            if not isinstance(written, Order):
                now = {"settled": True} if write is order_settle else {"version": present.version + 1}
                written = Order((OrderRow(**vars(present) | now), *self.orders[present.order_id].lines[1:]))
            self.orders[present.order_id] = written
            self.write()
            return written

        return run

    def change_stocks(self, operations: Mapping[UUID, Operation]) -> dict[UUID, CompletedOperation]:
        completed = {}
        for product_id, operation in operations.items():
            self.sent.append((product_id, operation))
            self.write()
            completed[product_id] = self.change_stock(product_id, operation)
            self.write()
        return completed

    def change_stock(self, product_id: UUID, operation: Operation) -> CompletedOperation:
        known = self.reservations[product_id]
        [decision] = rules.decide_all(self.balances[product_id], [operation], known)
        self.balances[product_id] = decision.after
        assert 0 <= decision.after.reserved <= decision.after.on_hand
        if decision.state is not None:
            known[operation.operation_id] = Reservation(decision.held, decision.state, operation.order_version)
        return CompletedOperation(decision, None)

    def find_products(self, product_ids: Iterator[UUID]) -> dict[UUID, Product]:
        prices = {product_id: Decimal(self.dice.randint(0, 3)) for product_id in product_ids}
        return {key: Product(product_id=key, price=price, state=ACTIVE) for key, price in prices.items()}

    # What people do

    def place(self) -> None:
        """Place a confirmed order."""
        head = OrderRow(order_id=UUID(int=100 + len(self.orders)), line=0, status=CONFIRMED, version=2, settled=True)
        head.product_id, head.quantity, head.unit_price = self.products[0], 3, Decimal(2)
        head.total = head.order_total = Decimal(6)
        head.currency = "CAD"
        head.updated_at = head.created_at = clocks.now()
        assert reservations.reserve(head.order_id, {head.product_id: 3}) == []
        self.orders[head.order_id] = Order((head,))

    def act(self) -> None:
        """Do something with an order in a process that may die, or let something arrive that was sent long ago."""
        order_id = self.dice.choice(list(self.orders))
        chosen = self.dice.sample(self.products, self.dice.randint(1, 3))
        units = {product_id: self.dice.randint(1, 4) for product_id in chosen}
        items = [Item(product_id, quantity) for product_id, quantity in units.items()]
        ordered = self.dice.choice([line.product_id for line in self.orders[order_id].lines])
        returned = ReturnedItem(ordered, self.dice.randint(1, 2), self.dice.random() < 0.7)
        refund = self.dice.choice([None, Decimal(1)])
        acts: list[Callable[[], object]] = [
            *[lambda: lifecycle.pay(order_id, None, None)] * 3,
            *[lambda: order_items.change(order_id, items)] * 4,
            *[lambda: handovers.hand_over(order_id, [Item(ordered, 1)])] * 4,
            *[lambda: handovers.return_items(order_id, [returned], refund=refund)] * 4,
            lambda: lifecycle.fulfil(order_id),
            lambda: lifecycle.cancel(order_id),
            lambda: recovery.finish_change(order_id),
            lambda: self.change_stock(*self.dice.choice(self.sent)),
        ]
        self.writes_left = self.dice.choice([None, self.dice.randint(0, 12)])
        with suppress(CrashError, StoreError):
            self.dice.choice(acts)()
        self.writes_left = None

    # What must be right in the end

    def check(self) -> None:
        for product_id, balance in self.balances.items():
            on_hand, reserved = ON_HAND, 0
            for order in self.orders.values():
                taken = sum(line.handed_over for line in order.present_lines if line.row.product_id == product_id)
                back = sum(transfer.restocked.get(product_id, 0) for transfer in order.returns)
                on_hand -= taken - back
                if order.head.status in OPEN_STATUSES:
                    reserved += order.demand.get(product_id, 0) - taken
            assert (balance.on_hand, balance.reserved) == (on_hand, reserved)
        for order in self.orders.values():
            check_money(order)


def check_money(order: Order) -> None:
    """What was sold is what the lines say, less what came back."""
    assert order.head.settled
    assert order.head.order_total == sum(line.total for line in order.lines)
    for line in order.present_lines:
        assert 0 <= line.returned <= line.handed_over <= line.row.quantity
        assert 0 <= line.refunded <= line.returned * line.row.unit_price
    sold = tallies.tally_order(order, order.head.created_at)
    [[_, units, amount, _]] = sold[tallies.Dimension.TIME].values() or [[0, 0, 0, None]]
    assert units == sum(line.row.quantity - line.returned for line in order.present_lines)
    assert tallies.to_money(amount) == order.head.order_total - order.refunded
    by_product = sold[tallies.Dimension.PRODUCT].values()
    assert (units, amount) == (sum(one[1] for one in by_product), sum(one[2] for one in by_product))


order_settle = order_rows.settle


@pytest.fixture(scope="module", autouse=True)
def _quick() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as planted:
        planted.setattr(conditional, "apply", lambda *_: True)
        planted.setattr(parallel, "run", lambda *parts: tuple(part() for part in parts))
        planted.setattr(parallel, "run_in_background", lambda _: None)
        planted.setattr(Intent, "write", lambda *_, **__: None)
        for name in ("add_to_status", "remove_from_statuses"):
            planted.setattr(order_listings, name, lambda *_, **__: None)
        planted.setattr(sales_sums, "note_change", lambda _: None)
        planted.setattr(books, "record", lambda _: None)
        planted.setattr(shop_settings, "current", lambda **_: shop_settings.Shop())
        planted.setattr(changes, "add", lambda *_: None)
        planted.setattr(order_items, "POLITENESS", timedelta(-1))
        planted.setattr(order_items, "time", SimpleNamespace(sleep=lambda _: None))
        yield


@given(st.integers())
def test_stock_and_money_add_up_whatever_is_changed_handed_over_returned_and_cancelled(seed: int) -> None:
    shop = Shop(seed)
    with pytest.MonkeyPatch.context() as planted:
        for name in ("change_status", "add_transfer", "change_lines", "fence", "settle"):
            planted.setattr(order_rows, name, shop.on_version(getattr(order_rows, name)))
        planted.setattr(order_rows, "find", lambda order_id, **_: shop.orders[order_id])
        planted.setattr(products, "find_many", shop.find_products)
        planted.setattr(reservations, "_run_operations", shop.change_stocks)
        for _ in range(2):
            shop.place()
        shop.sleeping = 0
        for _ in range(STEPS):
            shop.act()
        shop.sleeping = MAX_SLEEPING
        for order_id in shop.orders:
            assert recovery.finish_change(order_id)
        for product_id, operation in shop.dice.sample(shop.sent, len(shop.sent)):
            shop.change_stock(product_id, operation)
        shop.check()
