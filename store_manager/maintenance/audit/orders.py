"""Audit of the orders: each against its own lines. This scan also tells the other checks which rows the orders need."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding, GracePeriod, inspect_unchanged
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.models.intents import Scope
from store_manager.models.orders import STATUSES, Order, OrderRow, OrderStatus
from store_manager.services.documents.intents import Intent
from store_manager.services.orders import crash_recovery

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from store_manager.dao.scans import ScanPage
    from store_manager.maintenance.audit.checksums import Checksums


class OrderCheck(Check[Order, UUID]):
    """Checks every order, and adds it to the `checksums`."""

    name = "orders"

    def __init__(self, grace: GracePeriod, checksums: Sequence[Checksums] = ()) -> None:
        super().__init__(grace)
        self._checksums, self._count = checksums, 0

    def pages(self) -> Iterator[ScanPage[Order]]:
        """Yield the orders."""
        for page in scanned_rows.scan_orders():
            self._count += len(page.items)
            yield page

    def select_suspects(self, items: list[Order]) -> Iterator[UUID]:
        """Return the orders that are not settled, or seem wrong. The other checks will read these again, too."""
        for order in (order for order in items if order.head.status != OrderStatus.VOID):
            if order.head.settled and not any(find_missing_data(order)) and not any(find_wrong_money(order)):
                for checksums in self._checksums:
                    checksums.add(OrderRow, order.head.order_id, order)
            else:
                for checksums in self._checksums:
                    checksums.mark_suspect(order.head.order_id)
                yield order.head.order_id

    def finish(self) -> list[Finding]:
        """Note that the checksums have all orders."""
        for checksums in self._checksums:
            checksums.finish_resources(OrderRow, self._count)
        return []

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with an order."""
        return inspect_order(key, self._judge)

    def _judge(self, order: Order) -> Iterator[Finding]:
        head = order.head
        missing = list(find_missing_data(order))
        if head.status == OrderStatus.VOID:
            return
        if missing:
            yield _finding(Code.ROW_INCOMPLETE, order, "; ".join(missing))
            return
        for text in find_wrong_money(order):
            yield _finding(Code.ORDER_TOTAL_WRONG, order, text)
        if not head.settled:
            yield self._judge_unsettled(order)

    def _judge_unsettled(self, order: Order) -> Finding:
        head, grace = order.head, self.grace.with_recovery()
        return Finding(
            Code.ORDER_LEFT,
            f"The order is {head.status} since {listing_rows.time_of(head.updated_at)}, but not settled",
            f"orders {head.order_id}",
            grace.judge_severity(head.updated_at),
            repair=partial(_finish, head.order_id, grace),
        )


def _finish(order_id: UUID, grace: GracePeriod) -> bool:
    Intent(Scope.PLACING, order_id, clocks.now()).write()  # for the event feed
    return crash_recovery.finish_placing(order_id, pending_before=grace.start())


def inspect_order(order_id: UUID, judge: Callable[[Order], Iterator[Finding]]) -> list[Finding]:
    """Return what `judge` finds for an order that does not change meanwhile."""
    return inspect_unchanged(
        partial(order_rows.find, order_id, serial=True),
        lambda order: (order.head.version, order.head.settled),
        lambda order: list(judge(order)),
    )


def find_missing_data(order: Order) -> Iterator[str]:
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
