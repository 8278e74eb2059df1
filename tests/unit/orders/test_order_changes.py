"""Whatever becomes of orders, in whatever order, stock and money add up.

The services are the real ones. Orders and stocks are kept in memory, where each conditional write either applies or
does not, as in Cassandra. Before and after each write, a process may die, or sleep while others go on. What was sent to
a stock may arrive again much later.
"""

from __future__ import annotations

from contextlib import suppress
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from store_manager import clocks
from store_manager.errors import StoreError
from store_manager.models.orders import OPEN_STATUSES, Order, OrderRow, OrderStatus
from store_manager.services.indexes import sales_totals
from store_manager.services.orders import crash_recovery, fulfilments, lifecycle
from store_manager.services.orders import items as order_items
from store_manager.services.orders.fulfilments import ReturnedItem
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.stock import reservations
from tests.support.crashes import CrashError
from tests.support.database.memory_store import ON_HAND, MemoryStore

if TYPE_CHECKING:
    from collections.abc import Callable

STEPS = 12
MAX_SLEEPING = 2


class Shop(MemoryStore):
    """Two orders of three products, and the fate of the processes that work on them."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.sleeping = MAX_SLEEPING  # until the orders are placed

    def write(self) -> None:
        """Also let other processes work while this one sleeps."""
        super().write()
        if self.sleeping < MAX_SLEEPING and self.dice.random() < 0.1:
            writes_left, self.sleeping = self.writes_left, self.sleeping + 1
            self.act()
            self.writes_left, self.sleeping = writes_left, self.sleeping - 1

    # What people do

    def place(self) -> None:
        """Place a confirmed order."""
        head = OrderRow(
            order_id=UUID(int=100 + len(self.orders)), line=0, status=OrderStatus.CONFIRMED, version=2, settled=True
        )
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
            *[lambda: lifecycle.pay(order_id, Tender())] * 3,
            *[lambda: order_items.change(order_id, items)] * 4,
            *[lambda: fulfilments.hand_over(order_id, [Item(ordered, 1)])] * 4,
            *[lambda: fulfilments.return_items(order_id, [returned], refund=refund)] * 4,
            lambda: lifecycle.fulfil(order_id),
            lambda: lifecycle.cancel(order_id),
            lambda: crash_recovery.finish_change(order_id),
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
                back = sum(handover.restocked.get(product_id, 0) for handover in order.returns)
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
    sold = sales_totals.total_order(order, order.head.created_at)
    [whole] = sold[sales_totals.Dimension.TIME].values() or [sales_totals.Sold(0, 0, 0)]
    units, amount = whole.units, whole.revenue
    assert units == sum(line.row.quantity - line.returned for line in order.present_lines)
    assert sales_totals.to_money(amount) == order.head.order_total - order.refunded
    by_product = sold[sales_totals.Dimension.PRODUCT].values()
    assert (units, amount) == (sum(one.units for one in by_product), sum(one.revenue for one in by_product))


@pytest.mark.slow
@given(st.integers())
@example(296610652)  # a handover arrives after the fulfilment
def test_stock_and_money_add_up_whatever_is_changed_handed_over_returned_and_cancelled(seed: int) -> None:
    shop = Shop(seed)
    with pytest.MonkeyPatch.context() as planted:
        shop.install(planted)
        for _ in range(2):
            shop.place()
        shop.sleeping = 0
        for _ in range(STEPS):
            shop.act()
        shop.sleeping = MAX_SLEEPING
        for order_id in shop.orders:
            assert crash_recovery.finish_change(order_id)
        for product_id, operation in shop.dice.sample(shop.sent, len(shop.sent)):
            shop.change_stock(product_id, operation)
        shop.check()
