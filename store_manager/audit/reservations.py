"""Audit of what the orders did to the stocks: their reservations, fulfilments and returns.

Reservations without an order are found by the check of the stocks (`store_manager.audit.stocks`).
"""

from __future__ import annotations

import threading
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple, TypeAlias
from uuid import UUID

from store_manager.audit.checksums import Checksums
from store_manager.audit.findings import Check, Code, Finding, GracePeriod
from store_manager.audit.orders import find_missing_data, inspect_order
from store_manager.dao import conditional, scans
from store_manager.dao import stocks as stock_rows
from store_manager.models.handovers import RETURNED
from store_manager.models.orders import SALE_STATUSES, Order, OrderRow
from store_manager.models.stocks import DONE, HELD, RELEASED
from store_manager.models.stocks import FULFILLED as TAKEN
from store_manager.models.stocks import VOID as VOIDED
from store_manager.services.access import callers
from store_manager.services.orders import effects
from store_manager.services.stock import reservations
from store_manager.services.stock.rules import Action

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.dao.scans import ScannedMovement, ScanPage
    from store_manager.models.stocks import StockOperation

MAX_UNPROVEN = 100_000
"""How many fulfilments and returns are collected in memory before their movements are looked up in the ledger."""

Unproven: TypeAlias = dict[UUID, dict[UUID, tuple[UUID, int]]]
"""By product and operation, the order that took units or gave them back, and what that added to the units on hand."""


class Expected(NamedTuple):
    """What a settled order must have left in the stock of a product: an operation with this state and these units."""

    order: Order
    product_id: UUID
    operation_id: UUID
    state: str
    quantity: int

    @property
    def delta(self) -> int:
        """What the operation added to the units on hand."""
        return {HELD: 0, TAKEN: -self.quantity, DONE: self.quantity}[self.state]


class StockProofs:
    """Subtracts from the checksums what one stock shows of orders: first its operations, then its movements.

    A movement stands for an operation whose row is gone. The row of a fulfilment is deleted when its movement leaves
    for the ledger. The row of a return expires.
    """

    def __init__(self, checksums: Checksums, product_id: UUID) -> None:
        self._checksums, self._product_id = checksums, product_id
        self._returns: set[UUID] = set()

    def subtract_operation(self, row: StockOperation) -> None:
        """Subtract an operation of an order, unless it has left nothing."""
        if row.order_id and row.operation_state not in (RELEASED, VOIDED):
            self._checksums.subtract(row.order_id, (self._product_id, row.operation_id, row.operation_state, row.held))
            if row.operation_state == DONE:
                self._returns.add(row.operation_id)

    def subtract_movement(self, row: ScannedMovement, drained: int) -> None:
        """Subtract a fulfilment or a return that has no operation any more. `drained` is that of the balance."""
        if row.order_id is None or row.delta is None:
            return
        if row.reason == TAKEN and row.version <= drained:
            self._checksums.subtract(row.order_id, (self._product_id, row.operation_id, TAKEN, -row.delta))
        elif row.reason == RETURNED and row.operation_id not in self._returns:
            self._checksums.subtract(row.order_id, (self._product_id, row.operation_id, DONE, row.delta))


class ReservationCheck(Check[OrderRow, UUID]):
    """Checks the operations of the orders that differ from the stocks, which `StockCheck` has subtracted.

    When the operation of a fulfilment or return was deleted from the stock, its movement must be in the ledger. These
    lookups are collected, because each reads the whole ledger of a product.
    """

    name = "reservations"

    def __init__(self, grace: GracePeriod) -> None:
        super().__init__(grace)
        self.checksums = Checksums(_describe_operations)
        self._lock = threading.Lock()
        self._unproven: Unproven = {}
        self._unproven_count = 0

    def pages(self) -> Iterator[ScanPage[OrderRow]]:
        """Yield the ids of the orders that differ."""
        return self.checksums.select_orders()

    def select_suspects(self, items: list[OrderRow]) -> Iterator[UUID]:
        """Return the orders with an operation that seems wrong."""
        sold = scans.find_orders(row.order_id for row in items).values()
        by_product: dict[UUID, list[Expected]] = {}
        for expected in chain.from_iterable(map(_expect, sold)):
            by_product.setdefault(expected.product_id, []).append(expected)
        for product_id, of_product in by_product.items():
            found = scans.find_reservations(product_id, [expected.operation_id for expected in of_product])
            for expected in of_product:
                if self._judge_operation(expected, found.get(expected.operation_id)):
                    yield expected.order.head.order_id

    def _judge_operation(self, expected: Expected, operation: StockOperation | None) -> Code | None:
        """Return what is wrong with an operation of a settled order, or None."""
        state, held = (None, 0) if operation is None else (operation.operation_state, operation.held)
        if (state, held) == (expected.state, expected.quantity):
            return None
        if expected.state == HELD:
            return Code.RESERVATION_WRONG
        if state in (None, RELEASED, VOIDED):
            # The operation may have been deleted after its movement was moved to the ledger.
            self._collect_unproven(expected)
            return None
        if expected.state == DONE:
            return Code.RETURN_WRONG
        return Code.RESERVATION_LEFT if state == HELD else Code.FULFILMENT_WRONG

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with the operations of an order."""
        return inspect_order(key, self._judge_operations)

    def _judge_operations(self, order: Order) -> Iterator[Finding]:
        for expected in _expect(order):
            operation_id = expected.operation_id
            operation = stock_rows.find_operations(expected.product_id, [operation_id]).get(operation_id)
            code = self._judge_operation(expected, operation)
            if code is not None:
                what = "has a return" if expected.state == DONE else f"is {order.head.status}"
                yield Finding(
                    code,
                    f"The order {what} with {expected.quantity} units, but {_describe(operation)}",
                    f"orders {order.head.order_id}, product {expected.product_id}",
                    repair=partial(_take_once, expected) if code is Code.RESERVATION_LEFT else None,
                )

    def _collect_unproven(self, expected: Expected) -> None:
        with self._lock:
            wanted = self._unproven.setdefault(expected.product_id, {})
            wanted[expected.operation_id] = (expected.order.head.order_id, expected.delta)
            self._unproven_count += 1

    def check_page(self, items: list[OrderRow]) -> list[Finding]:
        """Return what is wrong on a page, and with earlier fulfilments and returns once there are many."""
        found = super().check_page(items)
        return [*found, *self.finish()] if self._unproven_count >= MAX_UNPROVEN else found

    def finish(self) -> list[Finding]:
        """Return the collected fulfilments and returns that have no movement."""
        with self._lock:
            unproven, self._unproven, self._unproven_count = self._unproven, {}, 0
        return [
            Finding(
                Code.RETURN_WRONG if delta > 0 else Code.FULFILMENT_WRONG,
                f"The order has a return with {delta} units, but no movement put them back into the stock"
                if delta > 0
                else f"The order is FULFILLED with {-delta} units, but no movement took them from the stock",
                f"orders {order_id}, product {product_id}",
            )
            for product_id, wanted in unproven.items()
            for order_id, delta in _find_unmoved(product_id, wanted)
        ]


def _expect(order: Order) -> Iterable[Expected]:
    """Return what an order must have left in the stock: nothing, unless it is a settled and complete sale."""
    if order.head.status not in SALE_STATUSES or not order.head.settled or any(find_missing_data(order)):
        return ()
    order_id, left = order.head.order_id, dict[UUID, Expected]()
    for move in effects.moves_of(order):
        state = {Action.RETURN: DONE, Action.FULFIL: TAKEN}.get(move.action, HELD)
        for product_id, quantity in move.units.items():
            if move.handover and state == DONE:
                operation_id = reservations.return_id_of(order_id, product_id, move.handover.number)
            else:
                operation_id = reservations.operation_id_of(order_id, product_id)
            left[operation_id] = Expected(order, product_id, operation_id, state, quantity)
    return left.values()


def _describe_operations(order: Order) -> Iterator[object]:
    return ((one.product_id, one.operation_id, one.state, one.quantity) for one in _expect(order))


def _take_once(expected: Expected) -> None:
    """Take the units of a fulfilled order, or release them if a movement shows that they were taken before."""
    order_id, product_id = expected.order.head.order_id, expected.product_id
    left = _find_unmoved(product_id, {expected.operation_id: (order_id, expected.delta)})
    (reservations.fulfil if left else reservations.release)(order_id, [product_id], callers.caller_name())


def _find_unmoved(product_id: UUID, wanted: dict[UUID, tuple[UUID, int]]) -> list[tuple[UUID, int]]:
    """Return the wanted fulfilments and returns that have no movement of the product's stock."""
    stock = conditional.retry_until_answered(partial(stock_rows.find, product_id, serial=True))
    if stock is None:
        return list(wanted.values())
    recent = scans.scan_recent_movements(product_id, since=stock.drained, until=stock.version)
    for movement in chain(recent, scans.scan_ledger(product_id, until=stock.version)):
        if movement.reason in (TAKEN, RETURNED) and movement.operation_id in wanted:
            _, delta = wanted[movement.operation_id]
            if movement.delta == delta:
                del wanted[movement.operation_id]
        if not wanted:
            break
    return list(wanted.values())


def _describe(operation: StockOperation | None) -> str:
    return "there is no reservation" if operation is None else f"{operation.held} are {operation.operation_state}"
