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
from store_manager.models.expiries import read_expiries
from store_manager.models.stocks import Action
from store_manager.services.indexes import consignment_listings
from store_manager.services.purchasing import dated_goods
from store_manager.services.stock import consignment_moves, late_costs
from store_manager.services.stock.flows import arrival_id_of
from store_manager.services.stock.lots import share_of

if TYPE_CHECKING:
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
        has_taken_units = bool(moved) and last is not None and last.is_outflow
        settled = consignment_rows.mark_settled(consignment, moved, is_visible=has_taken_units)
        if settled:
            return settled
        consignment = consignment_rows.find(consignment.head.consignment_id, serial=True) or consignment
    raise OutcomeUnknown("The step was made, but the stock may not have followed yet.")


def move_stock(step: Step, consignment: Consignment) -> list[ConsignmentRow]:
    """Apply a step to the stock, and return its items with what their movements say. Idempotent."""
    if not step.moving:
        return []
    moved_by_product = _take_out(step, consignment) if step.is_outflow else _bring_in(step, consignment)
    items = []
    for item in step.moving:
        moved = moved_by_product[item.product_id]
        recorded = item.replace(stock_version=moved.version, moved_at=moved.at)
        if step.is_outflow:  # only the stock knows how many units have left, and at what value
            recorded = recorded.replace(quantity=moved.units, value=_value_moved(step.row, item, moved))
        items.append(recorded)
    return items


def _take_out(step: Step, consignment: Consignment) -> dict[UUID, consignment_moves.Moved]:
    """Take the requested units of a dispatch, a return or a reversal out of their stocks."""
    row = step.row
    wanted = {item.product_id: item.requested for item in step.moving}
    values = {item.product_id: item.value for item in step.moving}
    came_at = consignment.arrival_versions if row.action == StepAction.CORRECTION else {}
    move = consignment_moves.send
    if step.is_reversal:
        move = partial(consignment_moves.reverse, came_at=came_at, dated=dated_goods.find_taken_back(consignment, step))
    return move(
        row.consignment_id,
        row.step,
        wanted,
        row.location,
        values=values,
        takes_reserved=bool(row.allow_short),
        made_by=row.made_by,
        since=row.made_at,
    )


def _bring_in(step: Step, consignment: Consignment) -> dict[UUID, consignment_moves.Moved]:
    """Add the units of an arrival to their stocks, or only the value of late freight or of a corrected cost."""
    row = step.row
    action = _ACTIONS_ON_VALUE.get(row.action, Action.RECEIVE)
    adjustments = None
    if action is not Action.RECEIVE:
        order = consignment.until(row.step)
        adjustments = {item.product_id: tuple(late_costs.list_of_last_step(order, item)) for item in step.moving}
    return consignment_moves.receive(
        row.consignment_id,
        row.step,
        {item.product_id: (item.quantity, item.value) for item in step.moving},
        row.location,
        action=action,
        adjustments=adjustments,
        already_counted={item.product_id: item.already_counted or 0 for item in step.moving},
        dated={item.product_id: read_expiries(item.expiries) or None for item in step.moving},
        made_by=row.made_by,
        since=row.made_at,
    )


def _value_moved(row: ConsignmentRow, item: ConsignmentRow, moved: consignment_moves.Moved) -> Decimal | None:
    """Return what has left. If a sale came first, the credit for the fewer units that go back is unknown."""
    if moved.value is not None or item.value is None:
        return moved.value
    if row.action == StepAction.DISPATCH:
        return share_of(item.value, moved.units, item.requested)
    return item.value if moved.units == item.requested else None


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
