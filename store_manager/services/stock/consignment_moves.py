"""What a purchase order or transfer does to stocks: one sends units, another receives them.

Each operation is done once, and returns the same result when it is repeated.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from itertools import takewhile
from typing import TYPE_CHECKING, NamedTuple, TypeGuard
from uuid import UUID, uuid5

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import OutcomeUnknown
from store_manager.models.orders import INTENT_TTL_S
from store_manager.models.stocks import Action, StockPlace
from store_manager.services.stock import balances, shortages
from store_manager.services.stock.flows import CostAdjustment, Flow, arrival_id_of, without_undone
from store_manager.services.stock.operations import Balance, Operation

if TYPE_CHECKING:
    from collections.abc import Mapping
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.expiries import DatedUnits
    from store_manager.models.stocks import Stock


class Moved(NamedTuple):
    """The units that left a stock or came into it, their value or None if it is unknown, and when (naive UTC).

    `version` is that of the movement.
    """

    units: int
    value: Decimal | None
    at: datetime
    version: int


def sending_id_of(consignment_id: UUID, product_id: UUID, number: int) -> UUID:
    """Return the id of the operation by which a product leaves with the step of this number."""
    return uuid5(consignment_id, f"{product_id} sent {number}")


def send(
    consignment_id: UUID,
    number: int,
    units: Mapping[UUID, int],
    location: str,
    *,
    values: Mapping[UUID, Decimal | None] | None = None,
    takes_reserved: bool = False,
    made_by: str | None = None,
    since: datetime | None = None,
) -> dict[UUID, Moved]:
    """Take the available units of each product, at most those asked for, perhaps none. Never refused.

    `values` are what the step says that they are worth. With `takes_reserved`, all units on hand may leave.
    `since`, here and below, is when the step was decided (naive UTC). A stock forgets an operation after 60 days, so
    an old step is first looked for in the movements.
    """
    operations = _build_sendings(consignment_id, number, units, values or {}, made_by, takes_reserved=takes_reserved)
    return _run_once(operations, location, since)


def _build_sendings(
    consignment_id: UUID,
    number: int,
    units: Mapping[UUID, int],
    values: Mapping[UUID, Decimal | None],
    made_by: str | None,
    *,
    takes_reserved: bool,
) -> dict[UUID, Operation]:
    return {
        product_id: Operation(
            Action.SEND,
            sending_id_of(consignment_id, product_id, number),
            quantity,
            made_by=made_by,
            consignment_id=consignment_id,
            value=values.get(product_id),
            takes_reserved=takes_reserved,
        )
        for product_id, quantity in units.items()
    }


def receive(
    consignment_id: UUID,
    number: int,
    items: Mapping[UUID, tuple[int, Decimal | None]],
    location: str,
    *,
    action: Action = Action.RECEIVE,
    adjustments: Mapping[UUID, tuple[CostAdjustment, ...]] | None = None,
    already_counted: Mapping[UUID, int] | None = None,
    dated: Mapping[UUID, list[DatedUnits] | None] | None = None,
    made_by: str | None = None,
    since: datetime | None = None,
) -> dict[UUID, Moved]:
    """Add the units of an arrival with their value, also those of a retired product. Never refused.

    Other actions add only the value, to the earlier movements that `adjustments` names. `dated` has the expiry dates.
    """
    operations = {
        product_id: Operation(
            action,
            arrival_id_of(consignment_id, product_id, number),
            quantity,
            made_by=made_by,
            consignment_id=consignment_id,
            value=value,
            late_costs=(adjustments or {}).get(product_id, ()),
            already_counted=(already_counted or {}).get(product_id, 0),
            expiries=(dated or {}).get(product_id),
        )
        for product_id, (quantity, value) in items.items()
    }
    return _run_once(operations, location, since)


def count_settled(stock: Stock, consignment_id: UUID, units: int) -> int:
    """Return the shortage that a consignment's goods have settled, if too few are available to take these back."""
    if units <= stock.available:
        return 0
    consignment = consignment_rows.find(consignment_id)
    movements = list(balances.read_back(stock, since=consignment.head.created_at if consignment else None))
    own_ids = {one.operation_id for one in movements if one.consignment_id == consignment_id}
    return shortages.count_settled(stock, movements, own_ids)


def count_written_off(stock: Stock, came_at: int | None) -> int:
    """Do what `Balance.count_written_off` does, but ignore counts that were undone or are dated before the arrival."""
    units = Balance.of(stock).count_written_off(came_at)
    if came_at is None or not units:
        return 0
    *later, arrival = takewhile(lambda one: one.sequence >= came_at, balances.read_back(stock, since=None))
    counts = (one for one in without_undone(later) if one.reason == Action.COUNT)
    is_counted = any(one.happened_at is None or one.happened_at >= arrival.created_at for one in counts)
    return units if is_counted or arrival.sequence > came_at else 0


def reverse(
    consignment_id: UUID,
    number: int,
    units: Mapping[UUID, int],
    location: str,
    *,
    values: Mapping[UUID, Decimal | None],
    came_at: Mapping[UUID, int],
    dated: Mapping[UUID, list[DatedUnits] | None],
    takes_reserved: bool = False,
    made_by: str | None = None,
    since: datetime | None = None,
) -> dict[UUID, Moved]:
    """Do what `send` does, and leave each stock's shortage as if these goods had never arrived.

    Raises `OutcomeUnknown`.
    """
    sendings = _build_sendings(consignment_id, number, units, values, made_by, takes_reserved=takes_reserved)
    operations = {
        product_id: replace(
            operation,
            is_undo=True,
            flow=Flow.PURCHASES,
            came_at=came_at.get(product_id),
            expiries=dated.get(product_id),
        )
        for product_id, operation in sendings.items()
    }
    for key, stock in balances.find_many(units, location).items():
        operations[key] = replace(operations[key], max_short=count_settled(stock, consignment_id, units[key]))
        if Balance.of(stock).count_written_off(came_at.get(key)) > count_written_off(stock, came_at.get(key)):
            operations[key] = replace(operations[key], came_at=None)
    return _run_once(operations, location, since)


def _may_be_forgotten(since: datetime | None) -> TypeGuard[datetime]:
    return since is not None and clocks.now() - since > timedelta(seconds=INTENT_TTL_S)


def _run_once(operations: Mapping[UUID, Operation], location: str, since: datetime | None) -> dict[UUID, Moved]:
    moved = {}
    if _may_be_forgotten(since):
        for product_id, operation in operations.items():
            place = StockPlace(product_id, location)
            if found := balances.find_last_movement(place, operation.operation_id, since=since - clocks.WORST_SKEW):
                value = found.moved_value if found.amount is None else abs(found.amount)
                moved[product_id] = Moved(abs(found.delta), value, found.created_at, found.sequence)
    rest = {key: operation for key, operation in operations.items() if key not in moved}
    for product_id, one in balances.run_sharing_writes(rest, location).items():
        if one.movement is not None:
            moved[product_id] = Moved(
                one.decision.held, one.decision.value, one.movement.created_at, one.movement.sequence
            )
        else:
            moved[product_id] = _read_recorded(StockPlace(product_id, location), rest[product_id].operation_id)
    return moved


def _read_recorded(place: StockPlace, operation_id: UUID) -> Moved:
    row = stock_rows.find_operations(place.stock_id, [operation_id]).get(operation_id)
    if row is None:
        raise OutcomeUnknown("The stock was changed, but the record of the change can't be read.")
    return Moved(row.held, row.moved_value, row.changed_at, row.done_version)
