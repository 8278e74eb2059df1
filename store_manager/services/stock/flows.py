"""What a movement means in money: why units and value came into a stock, or left it. Pure functions.

Invariant: the parts of a movement add up to its `delta`, and their known values to its `value_delta`. Most movements
have one part, which follows from the reason. The others store their parts in `flows`. What is left is a revaluation,
which the audit accepts only with a named cause.
"""

from __future__ import annotations

from enum import StrEnum
from functools import reduce
from typing import TYPE_CHECKING, NamedTuple, Protocol, TypeAlias, TypeVar
from uuid import UUID, uuid5

from store_manager.models.stocks import Action, MovementColumns, MovementReason
from store_manager.money import ZERO
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.stocks import LedgerMovement, StockMovement

UNDO_REASON = MovementReason.CORRECTION
UNDO_NOTE = "Taken back: "
"""The reason of a movement that undoes another one, and how its note begins."""

SETTLING = (MovementReason.ALREADY_SOLD, MovementReason.SETTLED)

MovementT = TypeVar("MovementT", bound=MovementColumns)


class Flow(StrEnum):
    """Why units or value came or left. The values are stored."""

    PURCHASES = "purchases"
    SUPPLIER_RETURNS = "supplier_returns"
    TRANSFERS = "transfers"
    COST_OF_SALES = "cost_of_sales"
    DAMAGED = "damaged"
    LOST = "lost"
    MISSING = "missing"
    CORRECTED = "corrected"
    TURNED_UP = "turned_up"
    SURPLUSES = "surpluses"
    REVALUATIONS = "revaluations"
    RECOUNTED_LOSSES = "recounted_losses"
    RECOUNTED_SURPLUSES = "recounted_surpluses"

    @property
    def amount(self) -> str:
        """The name of its amount in a roll-forward."""
        if self in LOSSES:
            return "losses"
        if self in ALL_SURPLUSES:
            return "surpluses"
        return self.value


MAY_TURN_UP = (Flow.MISSING, Flow.LOST, Flow.CORRECTED)
ALL_MISSING = (*MAY_TURN_UP, Flow.TURNED_UP, Flow.RECOUNTED_LOSSES)
"""The flows that change how many units are missing."""
LOSSES = (Flow.DAMAGED, *ALL_MISSING)
ALL_SURPLUSES = (Flow.SURPLUSES, Flow.RECOUNTED_SURPLUSES)
RECOUNTED = (Flow.RECOUNTED_LOSSES, Flow.RECOUNTED_SURPLUSES)
"""What a count or a correction reverses of those just before it, with either sign. See `recounts`."""

Parts: TypeAlias = dict[Flow, Lot]
"""Units and value by flow. What leaves is negative."""


class CostAdjustment(NamedTuple):
    """What a movement adds to one flow of the earlier movement with this version."""

    version: int
    flow: str
    units: int
    value: Decimal


_SALES = (Action.FULFIL, Action.HAND_OVER, Action.RELEASE)
_WRITE_OFFS: dict[str | None, Flow] = {
    MovementReason.DAMAGED: Flow.DAMAGED,
    MovementReason.LOST: Flow.LOST,
    Action.COUNT: Flow.MISSING,
}


class Movement(Protocol):
    """The columns of a movement that decide its parts."""

    @property
    def reason(self) -> str | None: ...  # noqa: D102
    @property
    def delta(self) -> int | None: ...  # noqa: D102
    @property
    def value_delta(self) -> Decimal | None: ...  # noqa: D102
    @property
    def opening_value(self) -> Decimal | None: ...  # noqa: D102
    @property
    def correction_value(self) -> Decimal | None: ...  # noqa: D102
    @property
    def order_id(self) -> UUID | None: ...  # noqa: D102
    @property
    def consignment_id(self) -> UUID | None: ...  # noqa: D102
    @property
    def flows(self) -> Mapping[str, tuple[int, Decimal | None]] | None: ...  # noqa: D102


def undo_id_of(movement_id: UUID) -> UUID:
    """Return the id of the movement that undoes this one."""
    return uuid5(movement_id, UNDO_REASON)


def without_undone(movements: Sequence[MovementT]) -> list[MovementT]:
    """Return the movements without the pairs of a movement and its undo."""
    movement_ids = {movement.movement_id for movement in movements}
    undone_ids = {movement_id for movement_id in movement_ids if undo_id_of(movement_id) in movement_ids}
    paired_ids = undone_ids | {undo_id_of(movement_id) for movement_id in undone_ids}
    return [movement for movement in movements if movement.movement_id not in paired_ids]


def arrival_id_of(consignment_id: UUID, product_id: UUID, number: int) -> UUID:
    """Return the id of the operation by which a product comes in with the arrival of this number."""
    return uuid5(consignment_id, f"{product_id} arrival {number}")


def is_undo(movement: MovementColumns) -> bool:
    """Tell whether a movement reverses a batch's line or an arrival. An older row shows that by its flows or note."""
    if movement.is_undo is not None:
        return movement.is_undo
    if movement.consignment_id:
        return movement.reason == Action.SEND and Flow.PURCHASES in movement.flows
    return movement.reason == UNDO_REASON and (movement.note or "").startswith(UNDO_NOTE)


def is_undo_of_inflow(movement: MovementColumns) -> bool:
    """Tell whether a movement is the undo of a delivery. One by version 1.1.0 has no flows, and does not count."""
    return bool(movement.delta < 0 and movement.flows and is_undo(movement))


def sold_ahead_of(movement: MovementColumns) -> Lot:
    """Return what a movement adds to the units that were sold ahead. Before 1.4.0, only an `ALREADY_SOLD` showed it."""
    if movement.reason == MovementReason.ALREADY_SOLD and not movement.sold_ahead:
        return Lot(*movement.flows[Flow.SURPLUSES])
    return Lot(*movement.sold_ahead or ())


def sum_shortage_change(
    newest_first: Sequence[StockMovement | LedgerMovement], units: int, adjustments: Iterable[CostAdjustment]
) -> Decimal:
    """Return what cost adjustments add to the value of the `units` that are sold ahead after these movements."""
    versions = set()
    for movement in without_undone(newest_first):
        if units <= 0:
            break
        if added := sold_ahead_of(movement).units:
            units -= added
            versions.add(movement.sequence)
    return sum((one.value for one in adjustments if one.version in versions and one.flow in ALL_SURPLUSES), ZERO)


def needs_replay(movement: MovementColumns) -> bool:
    """Tell whether a movement changes what earlier units cost, so that the change must be propagated."""
    if movement.reason in SETTLING:
        return Flow.REVALUATIONS in split(movement)
    if movement.late_costs and movement.reason != Action.RECOST:  # a RECOST is the result of a replay
        return True
    return is_undo_of_inflow(movement)


def split(movement: Movement, transfer_ids: Container[UUID] = ()) -> Parts:
    """Return the parts of a movement of any version, without empty ones. Other consignments are purchase orders.

    Value that no part explains is a revaluation. A delivery of 2 units with a `value_delta` of 180.00 and an
    `opening_value` of 150.00 is a purchase of 2 units at 30.00, and a revaluation of 150.00.
    """
    parts = {Flow(name): Lot(*part) for name, part in (movement.flows or {}).items()}
    if not parts and movement.reason != Action.REVALUE:
        parts = {_find_only_flow(movement, transfer_ids): _find_moved_lot(movement)}
    explained = sum(part.value or ZERO for part in parts.values())
    revalued = (movement.value_delta or ZERO) - explained
    return add_parts(parts, {Flow.REVALUATIONS: Lot(0, revalued)})


def _find_only_flow(movement: Movement, transfer_ids: Container[UUID]) -> Flow:
    """Return the flow of a movement that has stored no parts."""
    if movement.consignment_id is None:
        return flow_of(movement.reason, movement.delta or 0, has_order=movement.order_id is not None)
    if movement.consignment_id in transfer_ids:
        return Flow.TRANSFERS
    return Flow.SUPPLIER_RETURNS if movement.reason == Action.SEND else Flow.PURCHASES


def _find_moved_lot(movement: Movement) -> Lot:
    """Return the units that came or left with their own value, without what the movement did to the other units."""
    value = movement.value_delta
    if value is not None:
        value -= (movement.opening_value or 0) + (movement.correction_value or 0)
    return Lot(movement.delta or 0, value)


def may_be_loss(movement: Movement) -> bool:
    """Tell whether a movement may add to the losses, or reverse some. An undo without `flows` does not say."""
    if movement.flows:
        return any(name in LOSSES for name in movement.flows)
    if movement.consignment_id is not None:
        return False
    return movement.reason == UNDO_REASON or flow_of(movement.reason, movement.delta or 0) in LOSSES


def flow_of(reason: str | None, delta: int, *, has_order: bool = False) -> Flow:
    """Return the flow of a movement without a consignment. Version 1.1.0 accepted every reason with either sign.

    | Reason | Units leave | Units come |
    |---|---|---|
    | FULFILLED, HANDED_OVER, RELEASED, or RETURNED with an order | cost of sales | cost of sales |
    | DAMAGED | damaged | surpluses |
    | LOST | lost | surpluses |
    | COUNTED | missing | surpluses |
    | RECEIVED | corrected | purchases |
    | any other | corrected | surpluses |
    """
    if reason in _SALES or (has_order and reason == MovementReason.RETURNED):
        return Flow.COST_OF_SALES
    if delta < 0:
        return _WRITE_OFFS.get(reason, Flow.CORRECTED)
    return Flow.PURCHASES if reason == MovementReason.RECEIVED else Flow.SURPLUSES


def add_parts(*several: Mapping[Flow, Lot]) -> Parts:
    """Return the sum of each flow, without empty ones."""
    sums: Parts = {}
    for parts in several:
        for flow, part in parts.items():
            sums[flow] = sums.get(flow, Lot()).plus(part)
    return {flow: part for flow, part in sums.items() if part.units or part.value}


def negate(parts: Parts) -> Parts:
    """Return the parts with the other sign."""
    return {flow: part.negated() for flow, part in parts.items()}


def total(parts: Parts, only: Container[Flow] = frozenset(Flow)) -> Lot:
    """Return the sum of all flows, or of some."""
    return reduce(Lot.plus, (part for flow, part in parts.items() if flow in only), Lot())


def sum_cost_adjustments(adjustments: Iterable[tuple[int, str, int, Decimal]]) -> Parts:
    """Return the sum of each flow."""
    return add_parts(*({Flow(flow): Lot(units, value)} for _, flow, units, value in adjustments))


def split_since(
    newest_first: Iterable[MovementT], since: datetime, transfer_ids: Container[UUID] = ()
) -> Iterator[tuple[MovementT, Parts]]:
    """Yield the movements from a time on (naive UTC) that may change the books, newest first, with their parts.

    An undo by version 1.1.0 does not say which flow it reverses. Only for such an undo are older movements read.
    """
    held_back: list[tuple[MovementT, Parts]] = []
    unmatched_undos: dict[UUID, Parts] = {}
    for movement in newest_first:
        is_in_period = movement.created_at >= since
        if not is_in_period and not unmatched_undos:
            break
        parts = split(movement, transfer_ids)
        if unmatched_undos:
            _match_undo(unmatched_undos, movement)
        if is_in_period and (parts or movement.sold_ahead or movement.late_costs):
            held_back.append((movement, parts))
            if is_undo(movement) and not movement.flows:
                unmatched_undos[movement.movement_id] = parts
        if not unmatched_undos:
            yield from held_back
            held_back = []
    yield from held_back


def _match_undo(unmatched_undos: dict[UUID, Parts], original: MovementColumns) -> None:
    """If one of these undos reverses this movement, remove it, and give its first part the movement's flow."""
    undo_parts = unmatched_undos.pop(undo_id_of(original.movement_id), None)
    if undo_parts:
        assumed_flow = next(iter(undo_parts))
        undo_parts[flow_of(original.reason, original.delta)] = undo_parts.pop(assumed_flow)
