"""Settles a purchase order or transfer: applies the side effects of its last step to stocks and lists, exactly once.

Settling is idempotent, so any process can finish it after a crash.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING
from uuid import uuid4

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import consignments as consignment_rows
from store_manager.errors import OutcomeUnknown
from store_manager.models.consignments import (
    Consignment,
    ConsignmentRow,
    ConsignmentStatus,
    StepAction,
)
from store_manager.money import ZERO
from store_manager.services.indexes import consignment_listings
from store_manager.services.stock import consignment_moves
from store_manager.services.stock.flows import CostAdjustment, Flow, arrival_id_of
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Action
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterator
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Step

_ACTIONS_ON_VALUE: dict[str, Action] = {StepAction.FREIGHT: Action.ADD_FREIGHT, StepAction.COST: Action.CORRECT_COST}


def settle(consignment: Consignment) -> Consignment:
    """Return the consignment once it is settled; a later version, if another call has gone on with it."""
    for _ in conditional.attempts(pause=False):  # the winner of a race has settled it
        if consignment.head.settled:
            return consignment
        last = consignment.steps[-1] if consignment.steps else None
        moved = move_stock(last, consignment) if last else []
        consignment_listings.update_lists(consignment.with_rows(moved))
        # Only the stock knows what has left it, so callers then see other numbers, and get another ETag.
        if settled := consignment_rows.mark_settled(
            consignment, moved, is_visible=bool(moved and last and last.is_outflow)
        ):
            return settled
        consignment = consignment_rows.find(consignment.head.consignment_id, serial=True) or consignment
    raise OutcomeUnknown("The step was made, but the stock may not have followed yet.")


def move_stock(step: Step, consignment: Consignment) -> list[ConsignmentRow]:
    """Apply a step to the stock, and return its items with what their movements say. Idempotent."""
    row, items = step.row, step.moving
    if not items:
        return []
    if step.is_outflow:
        wanted = {item.product_id: item.requested for item in items}
        values = {item.product_id: item.value for item in items}
        came_at = consignment.arrival_versions if row.action == StepAction.CORRECTION else {}
        move = partial(consignment_moves.reverse, came_at=came_at) if step.is_reversal else consignment_moves.send
        moved = move(
            row.consignment_id, row.step, wanted, row.location, values=values, made_by=row.made_by, since=row.made_at
        )
        items = tuple(
            one.replace(quantity=moved[one.product_id].units, value=_value_moved(row, one, moved[one.product_id]))
            for one in items
        )
    else:
        come = {item.product_id: (item.quantity, item.value) for item in items}
        action = _ACTIONS_ON_VALUE.get(row.action, Action.RECEIVE)
        is_late = action is not Action.RECEIVE and upgrades.TO_1_3.is_finished()
        order = consignment.until(row.step)
        adjustments = {one.product_id: tuple(_list_cost_adjustments(order, one)) for one in items} if is_late else None
        receive = partial(
            consignment_moves.receive, action=action, adjustments=adjustments, made_by=row.made_by, since=row.made_at
        )
        moved = receive(row.consignment_id, row.step, come, row.location)
    return [
        one.replace(stock_version=moved[one.product_id].version, moved_at=moved[one.product_id].at) for one in items
    ]


def _list_cost_adjustments(order: Consignment, item: ConsignmentRow) -> Iterator[CostAdjustment]:
    """Yield what an item of the last step adds to earlier movements. Arrivals share late freight by their units."""
    amendments = {one.corrects: one.value for one in order.steps[-1].amendments if one.product_id == item.product_id}
    freight = ZERO if amendments else item.value
    for step, earlier in order.list_items(item.product_id):
        if step.row.action == StepAction.FREIGHT:
            freight += amendments.get(earlier.step, ZERO)
        elif value := amendments.get(earlier.step):
            flow, value = (Flow.SUPPLIER_RETURNS, -value) if step.is_outflow else (Flow.PURCHASES, value)
            yield CostAdjustment(earlier.stock_version, flow.value, 0, value)
    arrivals = order.list_arrivals(item.product_id) if freight else []
    rest = Lot(sum(units for _, units in arrivals), freight)
    for arrival, units in arrivals:
        yield CostAdjustment(arrival.stock_version, Flow.PURCHASES.value, 0, rest.part(units).value or ZERO)
        rest = rest.plus(rest.part(units).negated())


def _value_moved(row: ConsignmentRow, item: ConsignmentRow, moved: consignment_moves.Moved) -> Decimal | None:
    """Return what has left. Goods that go back to their supplier keep their cost, also from a stock without a value."""
    is_whole = row.action != StepAction.DISPATCH and moved.units == item.requested
    return item.value if is_whole and moved.value is None else moved.value


def operation_id_of(step: Step, item: ConsignmentRow) -> UUID:
    """Return the id of the stock's operation for an item."""
    id_of = consignment_moves.sending_id_of if step.is_outflow else arrival_id_of
    return id_of(item.consignment_id, item.product_id, item.step)


def finish(consignment_id: UUID) -> bool:
    """Finish a consignment that a call began to write, for recovery; return false if that must be tried again.

    It is settled. Then its version moves on, or a VOID takes its place, so that a late write of the call fails.
    """
    found = consignment_rows.find(consignment_id, serial=True)
    if found is None:
        now = clocks.now()
        void = ConsignmentRow(
            consignment_id=consignment_id, step=0, line=0, status=ConsignmentStatus.VOID, created_at=now, updated_at=now
        )
        is_done = consignment_rows.insert(Consignment((void.replace(version=1, change_id=uuid4(), settled=True),)))
    else:
        is_done = found.head.status == ConsignmentStatus.VOID or consignment_rows.fence(settle(found))
    return is_done or finish(consignment_id)
