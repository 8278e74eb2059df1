"""Audit of transfers and purchase orders: their sums, and their items against the stock's movements, both ways."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import chunks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import stocks as stock_rows
from store_manager.dao.scans import ScanPage
from store_manager.maintenance.audit.checksums import Checksums
from store_manager.maintenance.audit.findings import Check, Code, Finding, GracePeriod, inspect_unchanged
from store_manager.models.consignments import (
    PURCHASE_ORDER,
    SUPPLIER_RETURN,
    ConsignmentRow,
    ConsignmentStatus,
    StepAction,
)
from store_manager.models.intents import Scope
from store_manager.models.stocks import stock_id_of
from store_manager.money import ZERO
from store_manager.services.documents.intents import Intent
from store_manager.services.indexes import consignment_listings
from store_manager.services.purchasing import purchases, settling

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from decimal import Decimal

    from store_manager.dao.scans import ScannedMovement
    from store_manager.models.consignments import Consignment, Line, Step
    from store_manager.models.stocks import Movement


class ConsignmentCheck(Check[ConsignmentRow, UUID]):
    """Checks every consignment, and that a stock has moved each of its items. It adds them to the `listed`.

    Its `checksums` compare the items with the movements that name a consignment.
    """

    name = "consignments"

    def __init__(self, grace: GracePeriod, listed: Checksums | None = None) -> None:
        super().__init__(grace)
        self.checksums = Checksums({ConsignmentRow: _describe_items})
        self._listed = listed
        self._all_checksums = [self.checksums, listed] if listed else [self.checksums]
        self._count = 0

    def pages(self) -> Iterator[ScanPage[ConsignmentRow]]:
        """Subtract the movements if there is any consignment. Then yield the ids of the consignments."""
        for page in scanned_rows.scan_keys(ConsignmentRow, size=consignment_rows.MAX_KEYS):
            if not self.checksums.has_all_rows:
                yield from self._subtract_movements()
            self._count += len(page.items)
            yield ScanPage(page.items, (1 + page.reached) / 2)

    def _subtract_movements(self) -> Iterator[ScanPage[ConsignmentRow]]:
        for page in scanned_rows.scan_consigned():
            for one in page.items:
                described = one.product_id, one.sequence, one.operation_id, one.delta, _describe_value(_value_of(one))
                self.checksums.subtract(one.consignment_id, described)
            yield ScanPage([], page.reached / 2)
        self.checksums.has_all_rows = True

    def select_suspects(self, items: list[ConsignmentRow]) -> Iterator[UUID]:
        """Return the consignments that seem wrong. The other checks will read these again, too."""
        for key, one in consignment_rows.find_many(row.consignment_id for row in items).items():
            self.checksums.add(ConsignmentRow, key, one)
            if any(self._judge(one, has_moved=self.checksums.is_balanced(key))):
                for checksums in self._all_checksums:
                    checksums.mark_suspect(key)
                yield key
            else:
                self._add_listings(key, one)

    def _add_listings(self, key: UUID, consignment: Consignment) -> None:
        if self._listed is None:
            return
        if consignment_listings.INDEXED.can_check(consignment):
            self._listed.add(ConsignmentRow, key, consignment)
        else:
            self._listed.mark_suspect(key)

    def finish(self) -> list[Finding]:
        """Note that the checksums have all consignments."""
        for checksums in self._all_checksums:
            checksums.finish_resources(ConsignmentRow, self._count)
        return []

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with a consignment."""
        return inspect_unchanged(
            partial(consignment_rows.find, key, serial=True),
            lambda one: (one.head.version, one.head.settled),
            lambda one: list(self._judge(one)),
        )

    def _judge(self, consignment: Consignment, *, has_moved: bool = False) -> Iterator[Finding]:
        """Yield what is wrong. `has_moved` says that the checksums have found the movements of all its items."""
        head = consignment.head
        where = f"consignments {head.consignment_id}"
        for product_id, line in consignment.lines.items():
            if fault := _find_fault(consignment, line):
                yield Finding(Code.CONSIGNMENT_WRONG, fault, f"{where}, product {product_id}")
        for step in consignment.steps:
            if (
                head.kind == PURCHASE_ORDER
                and step.row.action == StepAction.ARRIVAL
                and not _has_its_cost(consignment, step)
            ):
                yield Finding(Code.CONSIGNMENT_WRONG, "Its values are not its costs", f"{where}, step {step.row.step}")
            is_done = head.settled or step is not consignment.steps[-1]
            if is_done and not has_moved:
                yield from _judge_movements(step, where)
        if not head.settled:  # last, because a return may need the units that a repair above brings
            severity = self.grace.with_recovery().judge_severity(head.updated_at)
            repair = partial(_finish, head.consignment_id)
            yield Finding(Code.CONSIGNMENT_LEFT, "Its last step is not settled", where, severity, repair)


def _finish(consignment_id: UUID) -> bool:
    Intent(Scope.CONSIGNING, consignment_id, clocks.now()).write()  # for the event feed
    return settling.finish(consignment_id)


def _find_fault(consignment: Consignment, line: Line) -> str | None:
    if consignment.head.kind == SUPPLIER_RETURN:
        returned, recalled = line.returned.units, line.recalled.units
        is_right = recalled <= returned <= line.row.quantity
        return None if is_right else f"{returned} units went back of {line.row.quantity}, and {recalled} were recalled"
    if consignment.head.kind == PURCHASE_ORDER:
        arrived, returned = line.arrived.units, line.returned.units
        return f"{returned} units went back, but {arrived} have arrived" if returned > arrived else None
    units, value = line.outstanding.units, line.outstanding.value or ZERO
    if (
        min(units, line.lost.units) < 0
        or value < 0
        or (value and not units)
        or (units and consignment.head.status == ConsignmentStatus.CLOSED)
    ):
        return f"It is {consignment.head.status}, and sent less arrived and lost is {units} units worth {value}"
    return f"{line.sent.units} units were sent of {line.row.quantity}" if line.sent.units > line.row.quantity else None


def _has_its_cost(order: Consignment, step: Step) -> bool:
    lines = [one.replace(price_per=order.lines[one.product_id].row.price_per) for one in step.items]
    expected = purchases.value_arrival(lines, step.row.freight or ZERO, order.head.currency)
    return [one.value for one in expected] == [one.value - (one.late_freight or ZERO) for one in step.items]


def _delta_of(step: Step, item: ConsignmentRow) -> int:
    if step.row.action in (StepAction.FREIGHT, StepAction.COST):
        return 0
    units: int = item.quantity or 0
    return -units if step.is_outflow else units


def _value_of(movement: Movement) -> Decimal | None:
    return movement.moved_value if movement.amount is None else abs(movement.amount)


def _describe_value(value: Decimal | None) -> tuple[int, int] | None:
    return None if value is None else abs(value).as_integer_ratio()


def _describe_items(consignment: Consignment) -> Iterator[object]:
    """Yield the movements that a consignment needs. Where only the item or its movement has a value, they differ."""
    for step in consignment.steps:
        for item in step.moving:
            stock_id = stock_id_of(item.product_id, step.row.location)
            operation_id = settling.operation_id_of(step, item)
            yield stock_id, item.stock_version, operation_id, _delta_of(step, item), _describe_value(item.value)


def _judge_movements(step: Step, where: str) -> Iterator[Finding]:
    for item in step.moving:
        delta = _delta_of(step, item)
        stock_id, item_where = (
            stock_id_of(item.product_id, step.row.location),
            f"{where}, step {item.step}, line {item.line}",
        )
        movement = stock_rows.find_movement(stock_id, item.stock_version) if item.stock_version else None
        said = f"It moved {item.quantity} units worth {item.value}"
        if movement is None or movement.operation_id != settling.operation_id_of(step, item):
            repair = None if step.is_outflow else partial(_add_arrival, step._replace(items=(item,)))
            yield Finding(
                Code.CONSIGNMENT_UNMOVED,
                f"{said}, but stock {stock_id} has no such movement",
                item_where,
                repair=repair,
            )
            continue
        value = _value_of(movement)
        is_paid_for = step.row.action == StepAction.ARRIVAL and item.unit_cost is not None and delta > 0
        has_other_value = (item.value and abs(item.value)) not in (None, value) and (value is not None or is_paid_for)
        if movement.delta != delta or has_other_value:
            text = f"{said}, but stock {stock_id} has changed by {movement.delta} units worth {value}"
            yield Finding(Code.CONSIGNMENT_MOVEMENT_WRONG, text, item_where)


def _add_arrival(step: Step) -> None:
    """Add an arrival that its stock lacks. A backup has such arrivals, because it reads the stocks first."""
    Intent(Scope.CONSIGNING, step.row.consignment_id, clocks.now()).write()  # for the event feed
    if consignment := consignment_rows.find(step.row.consignment_id, serial=True):
        consignment_rows.record_movements(consignment, settling.move_stock(step, consignment))


def judge_stock_movements(
    stock_id: UUID, movements: Iterable[ScannedMovement], checksums: Checksums | None = None
) -> Iterator[Finding]:
    """Yield a finding for each of these movements, which name a consignment, that no item accounts for.

    With the `checksums` of `ConsignmentCheck`, it reads only the consignments that differ.
    """
    named: dict[UUID, list[ScannedMovement]] = {}
    for one in movements:
        if one.consignment_id and (checksums is None or checksums.differs(one.consignment_id)):
            named.setdefault(one.consignment_id, []).append(one)
    for keys in chunks.split(named, consignment_rows.MAX_KEYS):
        found = consignment_rows.find_many(keys)
        for key, one in [(each, movement) for each in keys for movement in named[each]]:
            if not (
                _accounts_for(found.get(key), stock_id, one)
                or _accounts_for(consignment_rows.find(key, serial=True), stock_id, one)
            ):
                text = f"The stock has changed by {one.delta} units for consignment {key}, which has no such item"
                yield Finding(Code.CONSIGNMENT_MOVEMENT_WRONG, text, f"stocks {stock_id}, version {one.version}")


def _accounts_for(consignment: Consignment | None, stock_id: UUID, movement: ScannedMovement) -> bool:
    return consignment is not None and any(
        item.stock_version in (None, movement.version)
        and stock_id_of(item.product_id, step.row.location) == stock_id
        and settling.operation_id_of(step, item) == movement.operation_id
        for step in consignment.steps
        if step.row.location
        for item in step.items
    )
