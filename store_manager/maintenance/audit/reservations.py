"""Audit of what the orders did to the stocks: their reservations, fulfilments and returns, and what went back.

Reservations without an order are found by the check of the stocks (`store_manager.maintenance.audit.stocks`).
"""

from __future__ import annotations

import math
import threading
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager.dao import conditional
from store_manager.dao import scans as scanned_rows
from store_manager.dao import stocks as stock_rows
from store_manager.maintenance.audit.checksums import Checksums
from store_manager.maintenance.audit.findings import Check, Code, Finding, GracePeriod
from store_manager.maintenance.audit.orders import find_missing_data, inspect_order
from store_manager.models.handovers import HandoverKind
from store_manager.models.locations import MAIN
from store_manager.models.orders import SALE_STATUSES, Order, OrderRow, OrderStatus
from store_manager.models.stocks import Action, OperationState, StockId, stock_id_of
from store_manager.services.access import callers
from store_manager.services.orders import effects, sold_units
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.dao.scans import ScannedMovement, ScanPage
    from store_manager.models.stocks import StockOperation

MAX_UNPROVEN = 100_000
"""How many fulfilments and returns are collected in memory before their movements are looked up in the ledger."""

type Unproven = dict[StockId, dict[UUID, tuple[str, int]]]
"""By stock and operation, what names it in a finding, and what it added to the units on hand."""


class Expected(NamedTuple):
    """What a settled order must have left in the stock of a product: an operation with this state and these units."""

    order: Order
    product_id: UUID
    operation_id: UUID
    state: str
    quantity: int
    location: str

    @property
    def stock_id(self) -> StockId:
        """The stock that has the operation."""
        return stock_id_of(self.product_id, self.location)

    @property
    def delta(self) -> int:
        """What the operation added to the units on hand."""
        deltas: dict[str, int] = {
            OperationState.HELD: 0,
            OperationState.FULFILLED: -self.quantity,
            OperationState.DONE: self.quantity,
        }
        return deltas[self.state]


class StockProofs:
    """Subtracts from the checksums what one stock shows of orders: first its operations, then its movements.

    A movement stands for an operation whose row is gone. The row of a fulfilment is deleted when its movement leaves
    for the ledger. The row of a return expires. A taking that was put back has left nothing.
    """

    def __init__(self, checksums: Checksums, stock_id: StockId) -> None:
        self._checksums, self._stock_id = checksums, stock_id
        self._returns: set[UUID] = set()
        self._put_back: dict[UUID, ScannedMovement] = {}
        self._next_count = math.inf

    def subtract_operation(self, row: StockOperation) -> None:
        """Subtract an operation of an order, unless it has left nothing."""
        is_write_off = row.operation_state == OperationState.DONE and not row.held
        if (
            row.order_id
            and not is_write_off
            and row.operation_state not in (OperationState.RELEASED, OperationState.VOID)
        ):
            self._checksums.subtract(row.order_id, (self._stock_id, row.operation_id, row.operation_state, row.held))
            if row.operation_state == OperationState.DONE:
                self._returns.add(row.operation_id)

    def subtract_movement(self, row: ScannedMovement, drained: int) -> None:
        """Subtract a fulfilment or a return that has no operation any more. `drained` is that of the balance.

        The movements come newest first.
        """
        if row.reason == Action.COUNT:
            self._next_count = row.version
        if row.order_id is None or row.delta is None:
            return
        if row.reason == OperationState.RELEASED and not row.reserved_delta:
            if self._put_back.setdefault(row.operation_id, row) is not row:
                self._checksums.mark_suspect(row.order_id)
        elif row.reason == OperationState.FULFILLED and (back := self._put_back.pop(row.operation_id, None)):
            if not _undoes(back, row, is_counted=self._next_count < back.version):
                self._checksums.mark_suspect(row.order_id)
        elif row.reason == OperationState.FULFILLED and row.version <= drained:
            self._checksums.subtract(
                row.order_id, (self._stock_id, row.operation_id, OperationState.FULFILLED, -row.delta)
            )
        elif row.reason == HandoverKind.RETURNED and row.operation_id not in self._returns:
            self._checksums.subtract(row.order_id, (self._stock_id, row.operation_id, OperationState.DONE, row.delta))


class ReservationCheck(Check[OrderRow, UUID]):
    """Checks the operations of the orders that differ from the stocks, which `StockCheck` has subtracted.

    When the operation of a fulfilment or return was deleted from the stock, its movement must be in the ledger. These
    lookups are collected, because each reads the whole ledger of a product.
    """

    name = "reservations"

    def __init__(self, grace: GracePeriod) -> None:
        super().__init__(grace)
        self.checksums = Checksums({OrderRow: _describe_operations})
        self._lock = threading.Lock()
        self._unproven: Unproven = {}
        self._unproven_count = 0

    def pages(self) -> Iterator[ScanPage[OrderRow]]:
        """Yield the ids of the orders that differ."""
        return self.checksums.select_resources(OrderRow)

    def select_suspects(self, items: list[OrderRow]) -> Iterator[UUID]:
        """Return the orders with an operation that seems wrong."""
        sold = scanned_rows.find_orders(row.order_id for row in items).values()
        yield from (order.head.order_id for order in sold if _has_put_back(order))
        by_stock: dict[StockId, list[Expected]] = {}
        for expected in chain.from_iterable(map(_expect, sold)):
            by_stock.setdefault(expected.stock_id, []).append(expected)
        for stock_id, of_stock in by_stock.items():
            found = scanned_rows.find_reservations(stock_id, [expected.operation_id for expected in of_stock])
            for expected in of_stock:
                if self._judge_operation(expected, found.get(expected.operation_id)):
                    yield expected.order.head.order_id

    def _judge_operation(self, expected: Expected, operation: StockOperation | None) -> Code | None:
        """Return what is wrong with an operation of a settled order, or None."""
        state, held = (None, 0) if operation is None else (operation.operation_state, operation.held)
        if (state, held) == (expected.state, expected.quantity):
            return None
        if expected.state == OperationState.HELD:
            return Code.RESERVATION_WRONG
        if state in (None, OperationState.RELEASED, OperationState.VOID):
            # The operation may have been deleted after its movement was moved to the ledger.
            self._collect_unproven(expected)
            return None
        if expected.state == OperationState.DONE:
            return Code.RETURN_WRONG
        return Code.RESERVATION_LEFT if state == OperationState.HELD else Code.FULFILMENT_WRONG

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with the operations of an order."""
        return inspect_order(key, self._judge_operations)

    def _judge_operations(self, order: Order) -> Iterator[Finding]:
        if _has_put_back(order):
            yield from _judge_put_back(order)
        for expected in _expect(order):
            operation_id = expected.operation_id
            operation = stock_rows.find_operations(expected.stock_id, [operation_id]).get(operation_id)
            code = self._judge_operation(expected, operation)
            if code is not None:
                what = "has a return" if expected.state == OperationState.DONE else f"is {order.head.status}"
                yield Finding(
                    code,
                    f"The order {what} with {expected.quantity} units, but {_describe(operation)}",
                    _name(order, expected.product_id, expected.location),
                    repair=partial(_take_once, expected) if code is Code.RESERVATION_LEFT else None,
                )

    def _collect_unproven(self, expected: Expected) -> None:
        with self._lock:
            wanted = self._unproven.setdefault(expected.stock_id, {})
            name = _name(expected.order, expected.product_id, expected.location)
            wanted[expected.operation_id] = (name, expected.delta)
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
                name,
            )
            for stock_id, wanted in unproven.items()
            for name, delta in _find_unmoved(stock_id, wanted)
        ]


def _expect(order: Order) -> Iterable[Expected]:
    """Return what an order must have left in the stock: nothing, unless it is a settled and complete sale."""
    if order.head.status not in SALE_STATUSES or not order.head.settled or any(find_missing_data(order)):
        return ()
    order_id, left = order.head.order_id, dict[UUID, Expected]()
    for move in effects.moves_of(order):
        state = {Action.RETURN: OperationState.DONE, Action.FULFIL: OperationState.FULFILLED}.get(
            move.action, OperationState.HELD
        )
        for product_id, quantity in move.units.items():
            if move.handover and state == OperationState.DONE:
                operation_id = reservations.return_id_of(order_id, product_id, move.handover.number)
            else:
                operation_id = reservations.operation_id_of(order_id, product_id)
            left[operation_id] = Expected(order, product_id, operation_id, state, quantity, move.location)
    return left.values()


def _describe_operations(order: Order) -> Iterator[object]:
    return ((one.stock_id, one.operation_id, one.state, one.quantity) for one in _expect(order))


def _take_once(expected: Expected) -> None:
    """Take the units of a fulfilled order, or release them if a movement shows that they were taken before."""
    order_id, product_id = expected.order.head.order_id, expected.product_id
    left = _find_unmoved(expected.stock_id, {expected.operation_id: ("", expected.delta)})
    end = reservations.fulfil if left else reservations.release
    end(order_id, [product_id], callers.caller_name(), expected.location)


def _find_unmoved(stock_id: StockId, wanted: dict[UUID, tuple[str, int]]) -> list[tuple[str, int]]:
    """Return the wanted fulfilments and returns that have no movement of the stock, or whose units were put back."""
    put_back = []
    for movement in _scan_movements(stock_id):
        if movement.operation_id in wanted:
            if movement.reason == OperationState.RELEASED and movement.delta:
                put_back.append(wanted.pop(movement.operation_id))
            elif (
                movement.reason in (OperationState.FULFILLED, HandoverKind.RETURNED)
                and movement.delta == wanted[movement.operation_id][1]
            ):
                del wanted[movement.operation_id]
        if not wanted:
            break
    return [*put_back, *wanted.values()]


def _scan_movements(stock_id: StockId, *, since: int = 0) -> Iterator[ScannedMovement]:
    """Yield the movements after a version, newest first; one that is being moved to the ledger comes again."""
    if stock := conditional.retry_until_response(partial(stock_rows.find, stock_id, serial=True)):
        yield from scanned_rows.scan_recent_movements(stock_id, since=max(since, stock.drained), until=stock.version)
        yield from scanned_rows.scan_ledger(stock_id, since=since, until=stock.version)


def _has_put_back(order: Order) -> bool:
    """Tell whether an order is a rejected sale that must have put back all that it took."""
    head = order.head
    return bool(
        head.status == OrderStatus.REJECTED
        and head.settled
        and order.takes_at_once
        and not any(find_missing_data(order))
    )


def _judge_put_back(order: Order) -> Iterator[Finding]:
    versions = {row.product_id: row.stock_version or 0 for row in order.lines}
    for product_id in order.stock_demand:
        operation_id = reservations.operation_id_of(order.head.order_id, product_id)
        movements = {
            one.version: one
            for one in _scan_movements(stock_id_of(product_id, order.location), since=versions[product_id])
            if one.operation_id == operation_id or one.reason == Action.COUNT
        }.values()
        taken, back, counts = (
            [one for one in movements if one.reason == r]
            for r in (OperationState.FULFILLED, OperationState.RELEASED, Action.COUNT)
        )
        if len(taken) == len(back) == 1:
            is_counted = any(taken[0].version < one.version < back[0].version for one in counts)
            if _undoes(back[0], taken[0], is_counted=is_counted):
                continue
        if taken or back:
            took, gave = (sum(one.delta or 0 for one in some) for some in (taken, back))
            yield Finding(
                Code.PUT_BACK_WRONG,
                f"The sale is REJECTED, but it took {-took} units and put {gave} back",
                _name(order, product_id, order.location),
                repair=None if back else partial(sold_units.put_back, order, [product_id]),
            )


def _undoes(back: ScannedMovement, taken: ScannedMovement, *, is_counted: bool) -> bool:
    """Tell whether a movement puts back what it should: the units of a taking, or none after a count."""
    return back.delta == (0 if is_counted else -(taken.delta or 0))


def _name(order: Order, product_id: UUID, location: str) -> str:
    return f"orders {order.head.order_id}, product {product_id}" + ("" if location == MAIN else f" at {location}")


def _describe(operation: StockOperation | None) -> str:
    return "there is no reservation" if operation is None else f"{operation.held} are {operation.operation_state}"
