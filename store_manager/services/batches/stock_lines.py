"""The lines of a batch that count or adjust a stock.

A count replaces everything before it. So neither an undo nor an older count may change a stock that was counted later.
Both read the movements first, and write only if the stock still has the version that they read.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from itertools import takewhile
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import (
    Conflict,
    Contended,
    FieldError,
    ReferenceInvalid,
    RequestInvalid,
    StoreError,
    VersionStale,
)
from store_manager.models.batches import LineOutcome
from store_manager.models.locations import MAIN
from store_manager.models.stocks import MovementReason, StockPlace
from store_manager.services.batches import waves
from store_manager.services.batches.kinds import Batch, Kind, find_products, fit_note, refuse_repeated
from store_manager.services.catalogue import products
from store_manager.services.requests.optimistic_locking import ABSENT
from store_manager.services.shop import locations
from store_manager.services.stock import balances, cost_adjustments, moving_average, shortages, undoing
from store_manager.services.stock.balances import UnitsChange
from store_manager.services.stock.flows import (
    UNDO_NOTE,
    UNDO_REASON,
    Flow,
    flow_of,
    sold_ahead_of,
    undo_id_of,
    without_undone,
)
from store_manager.services.stock.operations import ANY_SHORTAGE, Action, Operation
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import datetime

    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, MovementColumns, Stock, StockId, StockMovement
    from store_manager.services.batches.lines import Line
    from store_manager.services.indexes.change_plans import PreparedChange

OTHER_STOCKS = "other_stocks"
"""The field of a product's line that has its units at further locations."""


class StockKind(Kind):
    """Counts, or adjustments."""

    def locations_of(self, line: Line) -> list[str]:
        """Return the location of the stock."""
        return [line.location]

    def plan(self, lines: list[Line]) -> None:
        """Find the products."""
        for line, product in zip(lines, find_products(lines), strict=True):
            if product is not None:
                line.product_id, line.product = product.product_id, product
                try:
                    balances.require_tracked(product)
                except ReferenceInvalid as error:
                    line.note_error(error)
        refuse_repeated(lines, lambda line: [] if "delta" in line.given else [(line.product_id, line.location)])

    def preview(self, lines: list[Line]) -> None:
        """Compare the lines with the present balances, one after the other."""
        for line, expected in preview_units(lines):
            line.outcome = _note_units(line, expected)

    def prepare(self, batch: Batch, lines: list[Line]) -> None:
        """Prepare the counts. An adjustment may depend on an earlier line, so it goes alone."""
        prepare_counts(batch, [line for line in lines if line.product is not None and "delta" not in line.given])

    def do(self, batch: Batch, line: Line) -> str:
        """Count or adjust the stock, once under the line's id."""
        return _note_units(line, change_units(batch, line))

    def undo(self, batch: Batch, line: Line) -> str:
        """Add the units that the line removed, or remove those that it added; sales since then stay."""
        return LineOutcome.CHANGED if undo_units(batch, [line]) else LineOutcome.UNCHANGED


def _note_units(line: Line, done: UnitsChange) -> str:
    line.before, line.after = {"quantity": done.before}, {"quantity": done.after}
    return LineOutcome.UNCHANGED if done.before == done.after and not done.settled else LineOutcome.CHANGED


def preview_units(lines: list[Line]) -> list[tuple[Line, UnitsChange]]:
    """Return the lines that could be done now with their changes, and note the problem of the others."""
    by_location: dict[str, list[tuple[Line, Operation]]] = {}
    seen = _find_stocks([line for line in lines if line.given.get("counted_at")])
    for line in lines:
        try:
            operation = replace(_operation_of(line, uuid4(), seen), expected_version=None)
            by_location.setdefault(line.location, []).append((line, operation))
        except (Conflict, RequestInvalid) as error:
            line.note_error(error)
    accepted = []
    for location, possible in by_location.items():
        changes = balances.preview_changes([(line.planned_id, operation) for line, operation in possible], location)
        for (line, _), expected in zip(possible, changes, strict=True):
            if isinstance(expected, StoreError):
                line.note_error(expected)
            else:
                accepted.append((line, expected))
    return accepted


def prepare_counts(batch: Batch, lines: list[Line]) -> None:
    """Prepare the counts of these lines, on the versions that one read finds."""
    seen = _find_stocks(lines)

    def prepare(line: Line) -> None:
        place, operation = _place_of(line), _build_operation(batch, line, seen)
        if line.product and (count := balances.prepare_count(line.product, place, seen.get(place.stock_id), operation)):
            line.prepared[line.location] = count

    waves.prepare_each(lines, prepare)


def _place_of(line: Line) -> StockPlace:
    return StockPlace(line.planned_id, line.location)


def _find_stocks(lines: list[Line]) -> dict[StockId, Stock]:
    return stock_rows.find_many(_place_of(line).stock_id for line in lines)


def change_units(batch: Batch, line: Line) -> UnitsChange:
    """Count or adjust the stock of a line's product, once. An initial quantity leaves an existing stock as it is."""
    operation_id, head, key = _movement_id_of(batch, line), batch.head, line.planned_id
    # The record of an operation expires in days, and a batch may be sent again later. Its movement stays.
    if line.was_tried and (done := balances.find_units_change(key, operation_id, line.location, since=head.created_at)):
        return done
    prepared: PreparedChange[UnitsChange | None] | None = line.prepared.pop(line.location, None)
    if prepared and (done := prepared.send()):
        return done
    for _ in conditional.attempts():
        operation = _build_operation(batch, line, None)
        with suppress(VersionStale):
            changed = balances.change_units(key, operation, line.location)
            if operation.reason == MovementReason.RECEIVED and changed.settled:
                cost_adjustments.propagate_to_sold_ahead(key, line.location)
            return changed
        if "initial_quantity" in line.given:
            on_hand = balances.get(key, line.location).on_hand
            return UnitsChange(on_hand, on_hand)
    raise _contended_error()


def _movement_id_of(batch: Batch, line: Line) -> UUID:
    """Return the id of a line's movement. The line of a product may make one at each location."""
    return batch.operation_id_of(line, "" if line.location == MAIN else line.location)


def build_first_count(batch: Batch, line: Line, product: Product, units: int) -> balances.FirstCount:
    """Return the first count of a line's new product. `change_units` finds it as its own."""
    operation = Operation(
        Action.COUNT, batch.operation_id_of(line), units, note=batch.describe(), digest=batch.head.request_digest
    )
    return balances.build_first_count(product, replace(operation, happened_at=line.given.get("counted_at")))


def _build_operation(batch: Batch, line: Line, seen: dict[StockId, Stock] | None) -> Operation:
    operation = _operation_of(line, _movement_id_of(batch, line), seen)
    return replace(operation, note=line.given.get("note") or batch.describe(), digest=batch.head.request_digest)


def _operation_of(line: Line, operation_id: UUID, seen: dict[StockId, Stock] | None) -> Operation:
    max_short = ANY_SHORTAGE if line.given.get("allow_short") else 0
    return replace(_read_change(line, operation_id, seen), max_short=max_short)


def _read_change(line: Line, operation_id: UUID, seen: dict[StockId, Stock] | None) -> Operation:
    """Return what a line asks of its stock. A count of an earlier time is moved on by the movements since then."""
    given = line.given
    if "delta" in given:
        reason, unit_cost = given.get("reason"), given.get("unit_cost")
        adjustment = Operation(Action.ADJUST, operation_id, given["delta"], reason=reason, unit_cost=unit_cost)
        if unit_cost is not None and given["delta"] < 0 and reason == UNDO_REASON:
            upgrades.TO_1_3.require_finished("A return without a purchase order")  # 1.2.0 would undo it as a loss
            value = moving_average.at_unit_cost(products.get(line.planned_id), -given["delta"], unit_cost)
            return replace(adjustment, unit_cost=None, value=value, flow=Flow.SUPPLIER_RETURNS)
        balances.require_valid(adjustment)
        return adjustment
    if "initial_quantity" in given:
        return Operation(Action.COUNT, operation_id, given["initial_quantity"], expected_version=ABSENT)
    counted_at = given.get("counted_at")
    if counted_at is None:
        return Operation(Action.COUNT, operation_id, given["quantity"])
    if counted_at > clocks.now() + clocks.USUAL_SKEW:
        raise RequestInvalid("The time of the count is in the future.", [FieldError("counted_at", "is in the future")])
    stock, dated_later = _read_since(_place_of(line), counted_at, seen)
    later = without_undone([one for one in dated_later if not clock_reset_rows.is_left_behind(one.created_at)])
    moved = [one for one in _without_earlier_sales(later, counted_at) if one.reason != Action.COUNT]
    quantity = given["quantity"] + sum(one.delta - sold_ahead_of(one).units for one in moved)
    if stock is not None and quantity != stock.on_hand - stock.units_sold_ahead:
        _require_no_count([one for one in later if one.dated_at > counted_at])
    if quantity < 0:
        raise Conflict("More units have left since the count than were counted. Count this product again.")
    version = stock.version if stock else ABSENT
    return Operation(Action.COUNT, operation_id, quantity, expected_version=version, happened_at=counted_at)


def _read_since(
    place: StockPlace, since: datetime, seen: dict[StockId, Stock] | None
) -> tuple[Stock | None, list[StockMovement | LedgerMovement]]:
    """Return a stock and its later movements. `seen` is from a plain read, which is enough if it shows none."""
    long_before = since - clocks.USUAL_SKEW  # the last movement may come from a clock that is behind
    if seen is not None and ((stock := seen.get(place.stock_id)) is None or stock.updated_at <= long_before):
        return stock, []
    stock = stock_rows.find(place.stock_id, serial=True)  # otherwise the next read may miss the last movement
    return stock, [one for one in balances.read_back(stock, since=since) if one.created_at > since]


def _without_earlier_sales(movements: Sequence[MovementColumns], counted_at: datetime) -> list[MovementColumns]:
    """Leave out what a count includes already.

    These are the offline sales that were made before it and arrived after it, and the units that a rejected sale took
    before it and put back after it.
    """
    sold = {one.order_id for one in movements if one.order_id and one.reason == Action.FULFIL}
    movements = [one for one in movements if one.reason != Action.RELEASE or one.order_id in sold]
    found = order_rows.find_many(sold)
    earlier = {key for key, order in found.items() if order.terms.received_at and order.head.created_at < counted_at}
    return [one for one in movements if one.order_id not in earlier or one.reason == Action.RETURN]


def undo_units(batch: Batch, lines: list[Line], *, must_be_unused: bool = False) -> bool:
    """Undo the movements of a line, once; return False if it moved no units. `lines` has it for each location.

    Raises `Conflict` if a stock was counted later, and with `must_be_unused` if others have stocked or ordered the
    product. Raises `RequestInvalid` if its location is closed.
    """
    for line in lines[1:]:  # a refusal must come before the first change
        _plan_undo(batch, line, must_be_unused=must_be_unused)
    moved = [_undo_movement(batch, line, must_be_unused=must_be_unused) for line in lines]
    return any(moved)


def _undo_movement(batch: Batch, line: Line, *, must_be_unused: bool) -> bool:
    for _ in conditional.attempts():
        operation = _plan_undo(batch, line, must_be_unused=must_be_unused)
        if isinstance(operation, bool):
            return operation
        with suppress(VersionStale):
            undoing.book(_place_of(line), operation)
            return True
    raise _contended_error()


def _plan_undo(batch: Batch, line: Line, *, must_be_unused: bool) -> Operation | bool:
    """Return the operation that undoes a line. If none is needed, tell whether it was undone, and finish that undo."""
    operation_id = _movement_id_of(batch, line)
    undo_ids = (undo_id_of(operation_id), batch.operation_id_of(line, UNDO_REASON))  # version 0.1.0 used the second
    stock = balances.find(line.planned_id, line.location, serial=True)
    if stock is None:
        return False
    movements = list(balances.read_back(stock, since=batch.head.created_at - clocks.USUAL_SKEW))
    undo = next((one for one in movements if one.movement_id in undo_ids), None)
    cost_adjustments.propagate(stock.place, undo)
    original = None if undo else next((one for one in movements if one.movement_id == operation_id), None)
    delta = original.delta if original else 0
    if must_be_unused and (stock.on_hand != delta or any(one.order_id for one in movements)):
        raise Conflict("This product was stocked or ordered since; nothing was changed.")
    if original is None or not (delta or original.sold_ahead):
        return undo is not None
    locations.resolve(line.location)
    later = without_undone(list(takewhile(lambda one: one.movement_id != operation_id, movements)))
    _require_no_count(later)
    if original.reason == Action.COUNT:
        _require_nothing_counted_off(original, later)
    own_ids = {_movement_id_of(batch, one) for one in batch.lines if one.product_id == line.product_id}
    settled = shortages.find_settled(stock, movements, own_ids | set(map(undo_id_of, own_ids)))
    came = sum(one.delta for one in without_undone(movements) if one.movement_id in own_ids)
    if delta < 0 and stock.available + settled.units < came:
        raise Conflict("Too few units are left to undo the other lines of this product; nothing was changed.")
    if settled.units and delta > stock.available:
        upgrades.TO_1_4.require_finished("An undo that brings back a shortage")
    operation = Operation(
        Action.ADJUST,
        undo_ids[0],
        -delta,
        reason=UNDO_REASON,
        note=fit_note(f"{UNDO_NOTE}{batch.describe() or batch.head.batch_id}"),
        expected_version=stock.version,
        value=original.moved_value,
        digest=batch.head.request_digest,
        flow=Flow.SUPPLIER_RETURNS if Flow.SUPPLIER_RETURNS in original.flows else flow_of(original.reason, delta),
        is_undo=True,
        happened_at=original.happened_at,
        max_short=settled.units,
        settled=settled.sold_ahead,
        sold_ahead=sold_ahead_of(original).negated(),
    )
    if delta > 0:
        cost_adjustments.require_within_bound(stock.place.product_id, original.created_at)
    if delta <= 0 or (upgrades.TO_1_3.is_finished() and original.moved_value is not None):
        return undoing.plan_reversal(stock, operation, original)
    return undoing.plan(stock, operation)


def _require_no_count(movements: Sequence[MovementColumns]) -> None:
    for movement in movements:
        if movement.reason == Action.COUNT:
            raise Conflict(f"The stock was counted later, at {movement.dated_at:%F %T} UTC. That count stands.")


def _require_nothing_counted_off(count: MovementColumns, later: Sequence[StockMovement | LedgerMovement]) -> None:
    """Refuse to undo a count that stands in for a late offline sale or a corrected arrival, which took no units."""
    corrections = {one.operation_id for one in later if one.consignment_id}
    for one in later:
        is_late_sale = one.order_id and one.happened_at == count.dated_at
        if (
            one.reason == MovementReason.FOUND
            and not one.sold_ahead
            and (is_late_sale or one.operation_id in corrections)
        ):
            raise Conflict("An offline sale or a corrected arrival relies on this count. Count this product again.")


def _contended_error() -> Contended:
    return Contended("Other requests keep changing the stock of this product; nothing was changed.")
