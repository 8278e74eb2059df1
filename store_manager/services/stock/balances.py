"""Stocks: count, adjust, revalue, read. Every change goes through the stock's group commit (`group_commit`).

The caller has checked the `location`. A stock that is returned names its product and location in `place`.
"""

from __future__ import annotations

from concurrent.futures import wait
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID, uuid4, uuid5

from store_manager import clocks
from store_manager.dao import claims as claim_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocks as stock_rows
from store_manager.database import context
from store_manager.errors import (
    CountBelowReserved,
    FieldError,
    OutcomeUnknown,
    ReferenceInvalid,
    RequestInvalid,
    StockFull,
    StockNotFound,
    StockShort,
    StoreError,
    field_error,
)
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.changes import CHANGED, STOCK, Change
from store_manager.models.claims import KEY, ResourceState
from store_manager.models.locations import MAIN
from store_manager.models.stocks import (
    DONE_TTL_S,
    LedgerMovement,
    MovementReason,
    Stock,
    StockMovement,
    StockOperation,
    StockPlace,
    stock_id_of,
)
from store_manager.services.access import callers
from store_manager.services.catalogue import packs
from store_manager.services.catalogue.products import PRODUCTS, is_on_sale
from store_manager.services.indexes import change_log, change_plans
from store_manager.services.requests import outcomes
from store_manager.services.requests.optimistic_locking import version_stale_error
from store_manager.services.stock.flows import SETTLING, sold_ahead_of
from store_manager.services.stock.group_commit import (
    CompletedOperation,
    GroupCommits,
    await_completion,
    build_change,
    build_head,
)
from store_manager.services.stock.operations import ANY_SHORTAGE, Action, Balance, Decision, Finds, Operation, Refusal
from store_manager.services.stock.rules import decide
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping
    from datetime import datetime

    from store_manager.models.products import Product
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

GROUP_COMMITS = GroupCommits()
"""The group commits of this process."""


MOVEMENTS_TOGETHER = 100
"""How many movements are read together when one is looked for."""

ADDING_REASONS, REMOVING_REASONS = (
    (MovementReason.FOUND, MovementReason.RECEIVED, MovementReason.RETURNED),
    (MovementReason.DAMAGED, MovementReason.LOST),
)


def find(product_id: UUID, location: str = MAIN, *, serial: bool = False) -> Stock | None:
    """Return the stock of a product, or None if it was never counted."""
    return stock_rows.find(stock_id_of(product_id, location), serial=serial)


def find_many(product_ids: Iterable[UUID], location: str = MAIN) -> dict[UUID, Stock]:
    """Return the stocks of these products by product id, without those that were never counted."""
    products_by_stock = {stock_id_of(product_id, location): product_id for product_id in product_ids}
    return {products_by_stock[key]: stock for key, stock in stock_rows.find_many(products_by_stock).items()}


def get(product_id: UUID, location: str = MAIN) -> Stock:
    """Return the stock of a product. Raises `StockNotFound` if it was never counted."""
    stock = find(product_id, location)
    if stock is None:
        raise _not_found_error(product_id, location)
    return stock


def get_shown(product_id: UUID, location: str = MAIN) -> Stock:
    """Do what `get` does, but hide the stock that an import has written for a product that it has not created.

    Nobody can change such a stock, so only the first version needs a read of the product.
    """
    stock = get(product_id, location=location)
    row = product_rows.find(product_id) if stock.version == 1 and location == MAIN else None
    if row is not None and (
        row.state == ResourceState.REFUSED or (row.state == ResourceState.DRAFT and not PRODUCTS.has_claims(row))
    ):
        raise _not_found_error(product_id, location)
    return stock


def _not_found_error(product_id: UUID, location: str) -> StockNotFound:
    detail = f"The stock of product {product_id} was never counted{_at(location)}."
    detail += f" PUT /stocks/{product_id} sets the first count."
    return StockNotFound(detail, product_id=str(product_id))


def _at(location: str) -> str:
    return "" if location == MAIN else f" at {location}"


def path_of(place: StockPlace) -> str:
    """Return where the API shows a stock."""
    return f"/stocks/{place.product_id}" + ("" if place.location == MAIN else f"?location={place.location}")


def count(
    product_id: UUID,
    quantity: int,
    version: int | None,
    key: IdempotencyKey | None = None,
    location: str = MAIN,
    *,
    allow_short: bool = False,
) -> tuple[Stock, bool]:
    """Set the units on hand if the stock still has this version; None accepts any.

    Returns the stock, and whether this was its first count. Raises `ReferenceInvalid`, `CountBelowReserved`,
    `VersionStale`; with an idempotency key also `KeyReused`.
    """
    place = StockPlace(product_id, location)
    if key is not None:
        key.recall(lambda former_id: claim_rows.find(KEY, str(former_id)) is not None)
        _bind_key(key, product_id)
    first = _find_first_outcome(place, key)
    if first is None:
        done = _change_on_hand(place, _build_operation(Action.COUNT, quantity, version, key, allow_short=allow_short))
        if done is not None:
            movement, decision = done
            return build_head(place, decision.after, movement.created_at), movement.sequence == 1
        first = _require_first_outcome(place, key)
    return get(product_id, location), first.done_version == 1


def _build_operation(
    action: Action, quantity: int, version: int | None, key: IdempotencyKey | None, *, allow_short: bool = False
) -> Operation:
    operation_id, digest = (key.resource_id, key.digest) if key else (uuid4(), None)
    max_short = ANY_SHORTAGE if allow_short else 0
    return Operation(action, operation_id, quantity, max_short=max_short, expected_version=version, digest=digest)


def _change_on_hand(place: StockPlace, operation: Operation) -> tuple[StockMovement, Decision] | None:
    """Count or adjust a stock; return the movement and its decision, None if the operation was done before."""
    require_valid(operation)
    product = product_rows.find(place.product_id)
    if product is None or not _clears_leftovers(product, place, operation):
        product = _require_on_sale(place.product_id, product)
        require_tracked(product)
    completed = _run_operation(product, place, replace(operation, made_by=callers.caller_name()))
    return None if completed.movement is None else (completed.movement, completed.decision)


def _clears_leftovers(product: Product, place: StockPlace, operation: Operation) -> bool:
    """Tell whether an operation removes or revalues units that are left of a retired or untracked product."""
    if product.state != ResourceState.RETIRED and not (is_on_sale(product) and not product.tracked):
        return False
    stock = stock_rows.find(place.stock_id)
    if stock is None or not stock.on_hand:
        return False
    return operation.quantity <= (stock.on_hand if operation.action is Action.COUNT else 0)


def require_valid(operation: Operation) -> None:
    """Raise `RequestInvalid` for a sign that contradicts the reason or a wrong unit cost, and `UpgradeUnfinished`."""
    _require_valid_cost(operation)
    if operation.quantity < 0 and operation.reason in ADDING_REASONS:
        problem = FieldError("reason", "must be CORRECTION, DAMAGED or LOST if units are removed")
        raise RequestInvalid(f"The reason {operation.reason} adds units, but `delta` is negative.", [problem])
    if operation.quantity > 0 and operation.reason in REMOVING_REASONS:
        problem = FieldError("reason", "must be CORRECTION, FOUND, RECEIVED or RETURNED if units are added")
        raise RequestInvalid(f"The reason {operation.reason} removes units, but `delta` is positive.", [problem])


def _require_valid_cost(operation: Operation) -> None:
    if operation.unit_cost is None:
        return
    if operation.unit_cost < 0:
        raise RequestInvalid("A cost can't be negative.", [FieldError("unit_cost", "must be at least 0")])
    if operation.action is not Action.REVALUE and operation.quantity <= 0:
        problem = FieldError("unit_cost", "needs a `delta` above 0")
        raise RequestInvalid("Only units that are added can have a cost.", [problem])
    upgrades.TO_1_1.require_finished("A unit cost of stock")


def _bind_key(key: IdempotencyKey, product_id: UUID) -> None:
    """Bind an idempotency key to its product. Raises `KeyReused` if it is bound to another request.

    The path of `POST /stocks` does not name the product, so another one could follow with the same key.
    """
    claim_id = uuid5(key.resource_id, key.body_digest)
    with outcomes.preparing():
        is_bound = claim_rows.acquire(KEY, str(key.resource_id), product_id, claim_id)
    if is_bound:
        return
    claim = claim_rows.find(KEY, str(key.resource_id))
    key.require_same_request(key.digest if claim is not None and claim.claim_id == claim_id else None)


def _find_first_outcome(place: StockPlace, key: IdempotencyKey | None) -> StockOperation | None:
    """Return the operation that the first call with this key has done, or None."""
    if key is None:
        return None
    first = stock_rows.find_operations(place.stock_id, [key.resource_id]).get(key.resource_id)
    if first is not None:
        key.require_same_request(first.request_digest)
        key.mark_replayed()
    return first


def _require_first_outcome(place: StockPlace, key: IdempotencyKey | None) -> StockOperation:
    """Return the operation that another call with the same key has done meanwhile."""
    first = _find_first_outcome(place, key)
    if first is None:
        raise OutcomeUnknown("The stock may have been changed.", location=path_of(place))
    return first


def adjust(
    product_id: UUID,
    values: dict[str, Any],
    version: int | None = None,
    key: IdempotencyKey | None = None,
    location: str = MAIN,
) -> StockMovement | LedgerMovement:
    """Add `delta` units to those on hand for a `reason` if the stock still has this version; return the movement.

    Added units may have a `unit_cost`. Raises `ReferenceInvalid`, `RequestInvalid`, `StockShort` if too few units are
    available, `StockFull`, `VersionStale`; with an idempotency key also `KeyReused`.
    """
    operation = _build_operation(
        Action.ADJUST, values["delta"], version, key, allow_short=bool(values.get("allow_short"))
    )
    operation = replace(operation, reason=values["reason"])
    if values.get("for_sale"):
        if operation.reason != MovementReason.FOUND:
            raise field_error("for_sale", "needs the reason FOUND")
        operation = replace(operation, finds=Finds.SOLD_AHEAD)
    return _move_once(StockPlace(product_id, location), operation, values, key)


def revalue(
    product_id: UUID,
    values: dict[str, Any],
    version: int | None = None,
    key: IdempotencyKey | None = None,
    location: str = MAIN,
) -> StockMovement | LedgerMovement:
    """Value the units on hand at a `unit_cost`; return the movement. Raises as `adjust` does, and `StockNotFound`."""
    get(product_id, location)
    return _move_once(StockPlace(product_id, location), _build_operation(Action.REVALUE, 0, version, key), values, key)


def _move_once(
    place: StockPlace, operation: Operation, values: dict[str, Any], key: IdempotencyKey | None
) -> StockMovement | LedgerMovement:
    """Do an operation unless its key was used; return the movement, with the id of the product in place of its key."""
    if key is not None:
        key.recall(lambda former_id: bool(stock_rows.find_operations(place.stock_id, [former_id])))
        operation = replace(operation, operation_id=key.resource_id, digest=key.digest)
    first = _find_first_outcome(place, key)
    if first is None:
        done = _change_on_hand(place, replace(operation, note=values.get("note"), unit_cost=values.get("unit_cost")))
        if done is not None:
            return done[0].replace(product_id=place.product_id)
        first = _require_first_outcome(place, key)
    movement = stock_rows.find_movement(place.stock_id, first.done_version)
    if movement is None:
        raise OutcomeUnknown("The stock was changed, but its movement can't be read.", location=path_of(place))
    return movement.replace(product_id=place.product_id)


class UnitsChange(NamedTuple):
    """The units on hand before and after a count or an adjustment, and how many that were sold ahead it has ended."""

    before: int
    after: int
    settled: int = 0


def change_units(product_id: UUID, operation: Operation, location: str = MAIN) -> UnitsChange:
    """Count or adjust a stock as `count` and `adjust` do, once under the operation's id, if that has a digest.

    Raises `ReferenceInvalid`, `RequestInvalid`, `CountBelowReserved`, `StockShort`, `StockFull`.
    """
    place = StockPlace(product_id, location)
    done = _change_on_hand(place, operation)
    if done is not None:
        return _units_change_of(done[1])
    since = clocks.now() - timedelta(seconds=DONE_TTL_S)
    changed = find_units_change(product_id, operation.operation_id, location, since=since)
    if changed is None:
        raise OutcomeUnknown("The stock may have been changed.", location=path_of(place))
    return changed


def _units_change_of(decision: Decision) -> UnitsChange:
    settled = -sum(one.sold_ahead.units for one in (decision, decision.already_sold) if one)
    return UnitsChange(decision.after.on_hand - decision.delta, decision.last.on_hand, settled)


class FirstCount(NamedTuple):
    """The rows of a new stock, and what the list of changes says of it."""

    head: Stock
    change: stock_rows.StockChange
    listed: Change


def build_first_count(product: Product, operation: Operation) -> FirstCount:
    """Return the rows by which a new product gets its first count at the main location, as of its creation.

    Nothing is written, and the same arguments give the same rows. The units come at the product's cost, so call it only
    once the upgrade is finished.
    """
    place, at = StockPlace(product.product_id, MAIN), product.created_at
    decision = decide(Balance(), replace(operation, made_by=product.updated_by, product=product), None)
    change = build_change(place.stock_id, decision, at, {})
    change.movement.batch_id = operation.operation_id
    listed = _describe(place, product.sku, change.movement, operation.quantity)
    return FirstCount(build_head(place, decision.after, at), change, listed)


def preview_changes(operations: list[tuple[UUID, Operation]], location: str = MAIN) -> list[UnitsChange | StoreError]:
    """Return what each of these operations on a product's stock would change now, one after the other, or its error."""
    heads = find_many((product_id for product_id, _ in operations), location)
    balances = {key: Balance.of(head) for key, head in heads.items()}
    expected: list[UnitsChange | StoreError] = []
    for product_id, operation in operations:
        decision = decide(balances.get(product_id, Balance()), operation, None)
        balances[product_id] = decision.last
        expected.append(_refusal_error(product_id, decision) if decision.refusal else _units_change_of(decision))
    return expected


def find_units_change(
    product_id: UUID, operation_id: UUID, location: str = MAIN, *, since: datetime
) -> UnitsChange | None:
    """Return what a count or an adjustment has changed; None if there was none since a time (naive UTC).

    It reads the movements since then: they stay, when the record of the operation has long expired. Raises
    `OutcomeUnknown` if it was done, but its movement can't be read.
    """
    place = StockPlace(product_id, location)
    is_recorded = bool(stock_rows.find_operations(place.stock_id, [operation_id]))
    stock = stock_rows.find(place.stock_id, serial=True)
    on_hand = stock.on_hand if stock else 0
    already_sold = 0
    for movement in read_back(stock, since=since - clocks.USUAL_SKEW):
        if movement.movement_id == operation_id:
            return UnitsChange(
                on_hand - movement.delta, on_hand + already_sold, -already_sold - sold_ahead_of(movement).units
            )
        already_sold = movement.delta if movement.reason in SETTLING else 0
        on_hand -= movement.delta
    if is_recorded:
        raise OutcomeUnknown("The stock was changed, but its movement can't be read.", location=path_of(place))
    return None


def find_last_movement(
    place: StockPlace, operation_id: UUID, *, since: datetime | None = None
) -> StockMovement | LedgerMovement | None:
    """Return the last movement that an operation has made; None if it made none since a time (naive UTC)."""
    movements = read_back(stock_rows.find(place.stock_id, serial=True), since=since)
    return next((one for one in movements if one.operation_id == operation_id and one.reason not in SETTLING), None)


def read_back(stock: Stock | None, *, since: datetime | None) -> Iterator[StockMovement | LedgerMovement]:
    """Yield the movements of a stock since a time (naive UTC), newest first, and perhaps some older ones."""
    before = stock.version + 1 if stock else 0
    while stock and (movements := stock_rows.list_movements(stock, before=before, limit=MOVEMENTS_TOGETHER)):
        yield from movements
        if since is not None and movements[-1].created_at < since:
            return
        before = movements[-1].sequence


def require_tracked(product: Product) -> None:
    """Raise `ReferenceInvalid` for a product that has no stock to count or adjust."""
    if not product.tracked:
        problem = FieldError("product_id", packs.explain_missing_stock(product))
        if product.pack_of and (base := product_rows.find(product.pack_of)):
            advice = f"Its stock is that of {base.sku}, with {product.pack_units} units for each pack."
            raise ReferenceInvalid(f"{product.sku} is a pack. {advice}", [problem])
        raise ReferenceInvalid(f"The stock of {product.sku} is not tracked.", [problem])


def _require_on_sale(product_id: UUID, product: Product | None) -> Product:
    if product is None or not is_on_sale(product):
        problem = FieldError("product_id", f"no such product, or it is retired: {product_id}")
        raise ReferenceInvalid(f"There is no product {product_id}.", [problem])
    return product


def locate(operations: Mapping[UUID, Operation], location: str) -> Mapping[UUID, Operation]:
    """Return these operations, which are keyed by product, for the stocks at a location."""
    if location == MAIN:
        return operations
    return {key: replace(operation, place=StockPlace(key, location)) for key, operation in operations.items()}


def run_together(operations: Mapping[UUID, Operation]) -> dict[UUID, CompletedOperation]:
    """Do one operation on a stock of each of these products, in parallel. Raises an unknown outcome first."""
    futures = {
        key: GROUP_COMMITS.submit(operation.place.stock_id if operation.place else stock_id_of(key), operation)
        for key, operation in operations.items()
    }
    wait(futures.values(), timeout=context.remaining_s())
    completed: dict[UUID, CompletedOperation] = {}
    errors: list[StoreError] = []
    for product_id, future in futures.items():
        try:
            completed[product_id] = await_completion(future)
        except StoreError as error:
            errors.append(error)
    if errors:
        raise next((error for error in errors if isinstance(error, OutcomeUnknown)), errors[0])
    return completed


def fence(stock: Stock) -> None:
    """Give a stock a new version if it still has this one, so that a write that is on its way fails."""
    void = Operation(
        Action.RELEASE, uuid4(), expected_version=stock.version, made_by=callers.caller_name(), place=stock.place
    )
    await_completion(GROUP_COMMITS.submit(stock.stock_id, void))


def _run_operation(product: Product, place: StockPlace, operation: Operation) -> CompletedOperation:
    """Count, adjust or revalue a stock, and list the change."""
    outcomes.locate(path_of(place))
    plan_id = _store_plan(product, place, operation)
    completed = await_completion(GROUP_COMMITS.submit(place.stock_id, replace(operation, place=place, product=product)))
    movement, on_hand = completed.movement, completed.decision.after.on_hand
    change_plans.try_to_finish(plan_id, _describe(place, product.sku, movement, on_hand) if movement else None)
    if completed.decision.refusal is not None:
        raise _refusal_error(place.product_id, completed.decision)
    return completed


def prepare_count(
    product: Product, place: StockPlace, head: Stock | None, operation: Operation
) -> change_plans.PreparedChange[UnitsChange | None] | None:
    """Prepare the count of a tracked product on sale from a plain read. Return None if `change_units` must decide."""
    operation = replace(operation, made_by=callers.caller_name(), place=place, product=product)
    commit = GROUP_COMMITS.prepare_unqueued(place, head, operation)
    if commit is None or (movement := commit.completed[0].movement) is None:
        return None
    decision = commit.completed[0].decision

    def write() -> UnitsChange | None:
        outcomes.locate(path_of(place))
        return _units_change_of(decision) if commit.write() else None

    listed = _describe(place, product.sku, movement, decision.after.on_hand)
    return change_plans.PreparedChange(_store_plan(product, place, operation), listed, write, commit.tidy_up)


def _store_plan(product: Product, place: StockPlace, operation: Operation) -> UUID | None:
    planned = change_log.describe(STOCK, place.product_id, clocks.now(), CHANGED, label=product.sku)
    return change_plans.store(planned, location=place.location, movement_id=operation.operation_id)


def find_change(place: StockPlace, movement_id: UUID, planned: Change) -> Change | None:
    """Return what the list of changes says of a planned movement, or None if the stock does not have it."""
    units = find_units_change(place.product_id, movement_id, place.location, since=planned.at)
    movement = find_last_movement(place, movement_id) if units else None
    return _describe(place, planned.label, movement, units.before + movement.delta) if units and movement else None


def _describe(place: StockPlace, sku: str, movement: StockMovement | LedgerMovement, on_hand: int) -> Change:
    """Return what the list of changes says of a movement that left this many units on hand. It names no value."""
    is_revalued = movement.reason == Action.REVALUE
    return Change(
        kind=STOCK,
        key=place.product_id,
        position=listing_rows.position_of(movement.movement_id, movement.created_at),
        action=movement.reason,
        made_by=movement.created_by,
        label=sku,
        details=f"value{_at(place.location)}"
        if is_revalued
        else f"quantity{_at(place.location)}: {on_hand - movement.delta} -> {on_hand}",
    )


def location_of(change: Change) -> str:
    """Return the location of a listed change of a stock, which only its `details` name."""
    return (change.details or "").partition(":")[0].partition(" at ")[2] or MAIN


def _refusal_error(product_id: UUID, decision: Decision) -> StoreError:
    balance = decision.after
    reserved = min(balance.reserved, balance.on_hand)
    details = {"product_id": str(product_id), "reserved": reserved, "available": balance.available}
    match decision.refusal:
        case Refusal.STALE:
            return version_stale_error(balance.version, decision.operation.expected_version)
        case Refusal.BELOW_RESERVED:
            return CountBelowReserved(f"{reserved} units are reserved for open orders.", **details)
        case Refusal.TOO_MUCH:
            return StockFull(f"A stock can have at most {MAX_QUANTITY} units.", **details)
        case Refusal.BELOW_ZERO if decision.operation.max_short == ANY_SHORTAGE:
            return StockShort(f"Only {balance.on_hand} units are on hand.", **details)
        case _:
            return StockShort(f"Only {balance.available} units are available.", **details)
