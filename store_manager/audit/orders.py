"""Audit of the orders: each against its lines and its reservations.

Reservations without an order are found by the check of the stocks (`store_manager.audit.stocks`).
"""

from __future__ import annotations

import threading
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple, TypeAlias
from uuid import UUID

from store_manager.audit.findings import Check, Code, Finding, GracePeriod, inspect_unchanged
from store_manager.audit.order_money import find_wrong_money
from store_manager.dao import conditional, listings, scans
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.models.handovers import RETURNED
from store_manager.models.orders import SALE_STATUSES, STATUSES, VOID, Order
from store_manager.models.stocks import DONE, HELD, RELEASED
from store_manager.models.stocks import FULFILLED as TAKEN
from store_manager.models.stocks import VOID as VOIDED
from store_manager.services.access import callers
from store_manager.services.orders import effects, recovery
from store_manager.services.stock import reservations
from store_manager.services.stock.rules import Action

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.dao.scans import ScanPage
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


class OrderCheck(Check[Order, UUID]):
    """Checks every order.

    When the operation of a fulfilment or return was deleted from the stock, its movement must be in the ledger. These
    lookups are collected, because each reads the whole ledger of a product.
    """

    name = "orders"

    def __init__(self, grace: GracePeriod) -> None:
        super().__init__(grace)
        self._lock = threading.Lock()
        self._unproven: Unproven = {}
        self._unproven_count = 0

    def pages(self) -> Iterator[ScanPage[Order]]:
        """Yield the orders."""
        return scans.scan_orders()

    def select_suspects(self, items: list[Order]) -> Iterable[UUID]:
        """Return the orders that are not settled, or seem wrong."""
        written = [order for order in items if order.head.status != VOID]
        settled = [order for order in written if order.head.settled and not any(_find_missing_data(order))]
        correct = {order.head.order_id for order in settled if not any(find_wrong_money(order))}
        yield from (order.head.order_id for order in written if order.head.order_id not in correct)
        yield from self._select_by_reservations([order for order in settled if order.head.status in SALE_STATUSES])

    def _select_by_reservations(self, sold: list[Order]) -> Iterator[UUID]:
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
        """Return what is wrong with an order."""
        return inspect_unchanged(
            partial(order_rows.find, key, serial=True),
            lambda order: (order.head.version, order.head.settled),
            lambda order: list(self._judge(order)),
        )

    def _judge(self, order: Order) -> Iterator[Finding]:
        head = order.head
        missing = list(_find_missing_data(order))
        if head.status == VOID:
            return
        if missing:
            yield _finding(Code.ROW_INCOMPLETE, order, "; ".join(missing))
            return
        for text in find_wrong_money(order):
            yield _finding(Code.ORDER_TOTAL_WRONG, order, text)
        if not head.settled:
            yield self._judge_unsettled(order)
        elif head.status in SALE_STATUSES:
            yield from self._judge_operations(order)

    def _judge_unsettled(self, order: Order) -> Finding:
        head, grace = order.head, self.grace.with_recovery()
        return Finding(
            Code.ORDER_LEFT,
            f"The order is {head.status} since {listings.time_of(head.updated_at)}, but not settled",
            f"orders {head.order_id}",
            grace.judge_severity(head.updated_at),
            repair=lambda: recovery.finish_placing(head.order_id, pending_before=grace.start()),
        )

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

    def check_page(self, items: list[Order]) -> list[Finding]:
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
    """Return what a settled order that counts as a sale must have left in the stock."""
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


def _find_missing_data(order: Order) -> Iterator[str]:
    """Yield what an order lacks; without these columns it can't be checked further."""
    head = order.head
    columns = [name for name in ("order_total", "created_at", "updated_at") if getattr(head, name) is None]
    if columns:
        yield f"it has no {', '.join(columns)}"
    if head.status not in STATUSES:
        yield f"its status is {head.status}"
    if [line.line for line in order.lines] != list(range(len(order.lines))):
        yield f"it has only the lines {', '.join(str(line.line) for line in order.lines)}"
    if any(None in (line.product_id, line.quantity, line.unit_price, line.total) for line in order.lines):
        yield "a line has no product, quantity, price or total"


def _finding(code: Code, order: Order, text: str) -> Finding:
    return Finding(code, f"The order is not valid: {text}", f"orders {order.head.order_id}")


def _describe(operation: StockOperation | None) -> str:
    return "there is no reservation" if operation is None else f"{operation.held} are {operation.operation_state}"
