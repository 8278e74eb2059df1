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
from store_manager.maintenance.audit.findings import Check, Code, Finding, inspect_unchanged
from store_manager.models.consignments import (
    PURCHASE_ORDER,
    ConsignmentRow,
    ConsignmentStatus,
    StepAction,
)
from store_manager.models.intents import Scope
from store_manager.models.stocks import stock_id_of
from store_manager.money import ZERO
from store_manager.services.documents.intents import Intent
from store_manager.services.purchasing import purchases, settling

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.dao.scans import ScannedMovement, ScanPage
    from store_manager.models.consignments import Consignment, Line, Step


class ConsignmentCheck(Check[ConsignmentRow, UUID]):
    """Checks every consignment, and that a stock has moved each of its items."""

    name = "consignments"

    def pages(self) -> Iterator[ScanPage[ConsignmentRow]]:
        """Yield the ids of the consignments."""
        return scanned_rows.scan_keys(ConsignmentRow, size=consignment_rows.MAX_KEYS)

    def select_suspects(self, items: list[ConsignmentRow]) -> list[UUID]:
        """Return the consignments in which a plain read shows something wrong."""
        found = consignment_rows.find_many(row.consignment_id for row in items)
        return [key for key, one in found.items() if any(self._judge(one))]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with a consignment."""
        return inspect_unchanged(
            partial(consignment_rows.find, key, serial=True),
            lambda one: (one.head.version, one.head.settled),
            lambda one: list(self._judge(one)),
        )

    def _judge(self, consignment: Consignment) -> Iterator[Finding]:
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
            if step.row.location and (head.settled or step is not consignment.steps[-1]):
                yield from _judge_movements(step, where)
        if not head.settled:  # last, because a return may need the units that a repair above brings
            severity = self.grace.with_recovery().judge_severity(head.updated_at)
            repair = partial(_finish, head.consignment_id)
            yield Finding(Code.CONSIGNMENT_LEFT, "Its last step is not settled", where, severity, repair)


def _finish(consignment_id: UUID) -> bool:
    Intent(Scope.CONSIGNING, consignment_id, clocks.now()).write()  # for the event feed
    return settling.finish(consignment_id)


def _find_fault(consignment: Consignment, line: Line) -> str | None:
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


def _judge_movements(step: Step, where: str) -> Iterator[Finding]:
    for item in step.moving:
        delta = (
            0
            if step.row.action in (StepAction.FREIGHT, StepAction.COST)
            else -item.quantity
            if step.is_outflow
            else item.quantity
        )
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
        value = movement.moved_value if movement.amount is None else abs(movement.amount)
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


def judge_stock_movements(stock_id: UUID, movements: Iterable[ScannedMovement]) -> Iterator[Finding]:
    """Yield a finding for each of these movements, which name a consignment, that no item accounts for."""
    named: dict[UUID, list[ScannedMovement]] = {}
    for one in movements:
        if one.consignment_id:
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
