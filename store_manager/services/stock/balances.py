"""Stocks: count, adjust, read. Every change goes through the product's writer (`writers`)."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID, uuid4, uuid5

from store_manager.dao import claims as claim_rows
from store_manager.dao import listings, products, stocks
from store_manager.errors import (
    CountBelowReserved,
    FieldError,
    OutcomeUnknown,
    ReferenceInvalid,
    StockFull,
    StockNotFound,
    StockShort,
    StoreError,
)
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.changes import STOCK, Change
from store_manager.models.claims import KEY
from store_manager.models.stocks import DONE_TTL_S, LedgerMovement, Stock, StockMovement, StockOperation
from store_manager.services.access import callers
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.common import clocks, outcomes
from store_manager.services.common.versions import ABSENT, version_stale_error
from store_manager.services.indexes import changes, low_stock
from store_manager.services.stock.rules import Action, Balance, Decision, Operation, Refusal, decide
from store_manager.services.stock.writers import CompletedOperation, StockWriters, await_completion

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime

    from store_manager.database.queries import BatchPart
    from store_manager.models.products import Product
    from store_manager.services.common.idempotency_keys import IdempotencyKey

WRITERS = StockWriters()
"""The writers of this process."""


MOVEMENTS_TOGETHER = 100
"""How many movements are read together when one is looked for."""


def find(product_id: UUID) -> Stock | None:
    """Return the stock of a product, or None if it was never counted."""
    return stocks.find(product_id)


def get(product_id: UUID) -> Stock:
    """Return the stock of a product. Raises `StockNotFound` if it was never counted."""
    stock = find(product_id)
    if stock is None:
        raise StockNotFound(f"The stock of product {product_id} was never counted.", product_id=str(product_id))
    return stock


def count(
    product_id: UUID, quantity: int, version: int | None, key: IdempotencyKey | None = None
) -> tuple[Stock, bool]:
    """Set the units on hand if the stock still has this version; None accepts any.

    Returns the stock, and whether this was its first count. Raises `ReferenceInvalid`, `CountBelowReserved`,
    `VersionStale`; with an idempotency key also `KeyReused`.
    """
    if key is not None:
        key.recall(lambda former_id: claim_rows.find(KEY, str(former_id)) is not None)
        _bind_key(key, product_id)
    first = _find_first_outcome(product_id, key)
    if first is None:
        done = _change_on_hand(product_id, _build_operation(Action.COUNT, quantity, version, key))
        if done is not None:
            movement, balance = done
            return _stock_after(movement, balance), movement.sequence == 1
        first = _require_first_outcome(product_id, key)
    return get(product_id), first.done_version == 1


def _build_operation(action: Action, quantity: int, version: int | None, key: IdempotencyKey | None) -> Operation:
    operation_id, digest = (key.resource_id, key.digest) if key else (uuid4(), None)
    return Operation(action, operation_id, quantity, expected_version=version, digest=digest)


def _change_on_hand(product_id: UUID, operation: Operation) -> tuple[StockMovement, Balance] | None:
    """Count or adjust a stock; return the movement and the new balance, None if the operation was done before."""
    product = _require_on_sale(product_id)
    require_tracked(product)
    completed = _run_operation(product, replace(operation, made_by=callers.caller_name(), product=product))
    return None if completed.movement is None else (completed.movement, completed.decision.after)


def _bind_key(key: IdempotencyKey, product_id: UUID) -> None:
    """Bind an idempotency key to its product. Raises `KeyReused` if it is bound to another request.

    The path of `POST /stocks` does not name the product, so another one could follow with the same key.
    """
    claim_id = uuid5(key.resource_id, key.body_digest)
    with outcomes.nothing_follows():
        is_bound = claim_rows.acquire(KEY, str(key.resource_id), product_id, claim_id)
    if is_bound:
        return
    claim = claim_rows.find(KEY, str(key.resource_id))
    key.require_same_request(key.digest if claim is not None and claim.claim_id == claim_id else None)


def _stock_after(movement: StockMovement, balance: Balance) -> Stock:
    return Stock(
        product_id=movement.product_id,
        on_hand=balance.on_hand,
        reserved=balance.reserved,
        version=balance.version,
        updated_at=movement.created_at,
    )


def _find_first_outcome(product_id: UUID, key: IdempotencyKey | None) -> StockOperation | None:
    """Return the operation that the first call with this key has done, or None."""
    if key is None:
        return None
    first = stocks.find_operations(product_id, [key.resource_id]).get(key.resource_id)
    if first is not None:
        key.require_same_request(first.request_digest)
        key.mark_replayed()
    return first


def _require_first_outcome(product_id: UUID, key: IdempotencyKey | None) -> StockOperation:
    """Return the operation that another call with the same key has done meanwhile."""
    first = _find_first_outcome(product_id, key)
    if first is None:
        raise OutcomeUnknown("The stock may have been changed.", location=f"/stocks/{product_id}")
    return first


def adjust(
    product_id: UUID, values: dict[str, Any], version: int | None = None, key: IdempotencyKey | None = None
) -> StockMovement | LedgerMovement:
    """Add `delta` units to those on hand for a `reason` if the stock still has this version; return the movement.

    Raises `ReferenceInvalid`, `StockShort` if fewer units would be left than are reserved, `StockFull`, `VersionStale`;
    with an idempotency key also `KeyReused`.
    """
    if key is not None:
        key.recall(lambda former_id: bool(stocks.find_operations(product_id, [former_id])))
    first = _find_first_outcome(product_id, key)
    if first is None:
        operation = _build_operation(Action.ADJUST, values["delta"], version, key)
        done = _change_on_hand(product_id, replace(operation, reason=values["reason"], note=values.get("note")))
        if done is not None:
            return done[0]
        first = _require_first_outcome(product_id, key)
    movement = stocks.find_movement(product_id, first.done_version)
    if movement is None:
        raise OutcomeUnknown("The stock was changed, but its movement can't be read.", location=f"/stocks/{product_id}")
    return movement


class UnitsChange(NamedTuple):
    """The units on hand before and after a count or an adjustment."""

    before: int
    after: int


def change_units(product_id: UUID, operation: Operation) -> UnitsChange:
    """Count or adjust a stock as `count` and `adjust` do, once under the operation's id, if that has a digest.

    Raises `ReferenceInvalid`, `CountBelowReserved`, `StockShort`, `StockFull`.
    """
    done = _change_on_hand(product_id, operation)
    if done is not None:
        movement, balance = done
        return UnitsChange(balance.on_hand - movement.delta, balance.on_hand)
    changed = find_units_change(product_id, operation.operation_id, since=clocks.now() - timedelta(seconds=DONE_TTL_S))
    if changed is None:
        raise OutcomeUnknown("The stock may have been changed.", location=f"/stocks/{product_id}")
    return changed


def count_new(product: Product, operation: Operation) -> list[BatchPart]:
    """Give a product that was just created its first count, by one statement. A count by somebody else stands.

    Returns the writes that list the change and tidy the lists of low stock. The caller sends those of many products
    together; no invariant depends on them.
    """
    operation = replace(operation, expected_version=ABSENT, made_by=callers.caller_name())
    movement = await_completion(WRITERS.submit(product.product_id, operation)).movement
    if movement is None:
        return []
    change = _describe(product, movement, operation.quantity)
    return [*changes.additions_of(change), *low_stock.removals_of_first_count(product, operation.quantity)]


def preview_changes(operations: list[tuple[UUID, Operation]]) -> list[UnitsChange | StoreError]:
    """Return what each of these operations on a product's stock would change now, one after the other, or its error."""
    heads = stocks.find_many(product_id for product_id, _ in operations)
    balances = {key: Balance(head.on_hand, head.reserved, head.version) for key, head in heads.items()}
    expected: list[UnitsChange | StoreError] = []
    for product_id, operation in operations:
        decision = decide(balances.get(product_id, Balance()), operation, None)
        balances[product_id] = decision.after
        on_hand = decision.after.on_hand
        refused = decision.refusal is not None
        expected.append(
            _refusal_error(product_id, decision) if refused else UnitsChange(on_hand - decision.delta, on_hand)
        )
    return expected


def find_units_change(product_id: UUID, operation_id: UUID, *, since: datetime) -> UnitsChange | None:
    """Return what a count or an adjustment has changed; None if there was none since a time (naive UTC).

    It reads the movements since then: they stay, when the record of the operation has long expired. Raises
    `OutcomeUnknown` if it was done, but its movement can't be read.
    """
    is_recorded = bool(stocks.find_operations(product_id, [operation_id]))
    stock = stocks.find(product_id, serial=True)
    on_hand = stock.on_hand if stock else 0
    for movement in read_back(stock, since=since - clocks.USUAL_SKEW):
        if movement.movement_id == operation_id:
            return UnitsChange(on_hand - movement.delta, on_hand)
        on_hand -= movement.delta
    if is_recorded:
        raise OutcomeUnknown("The stock was changed, but its movement can't be read.", location=f"/stocks/{product_id}")
    return None


def read_back(stock: Stock | None, *, since: datetime) -> Iterator[StockMovement | LedgerMovement]:
    """Yield the movements of a stock since a time (naive UTC), newest first, and perhaps some older ones."""
    before = stock.version + 1 if stock else 0
    while stock and (movements := stocks.list_movements(stock, before=before, limit=MOVEMENTS_TOGETHER)):
        yield from movements
        if movements[-1].created_at < since:
            return
        before = movements[-1].sequence


def require_tracked(product: Product) -> None:
    """Raise `ReferenceInvalid` for a product that has no stock to count or adjust."""
    if not product.tracked:
        problem = FieldError("product_id", "has no stock, because its `tracked` is false")
        raise ReferenceInvalid(f"The stock of {product.sku} is not tracked.", [problem])


def _require_on_sale(product_id: UUID) -> Product:
    product = products.find(product_id)
    if product is None or not is_on_sale(product):
        problem = FieldError("product_id", f"no such product, or it is retired: {product_id}")
        raise ReferenceInvalid(f"There is no product {product_id}.", [problem])
    return product


def _run_operation(product: Product, operation: Operation) -> CompletedOperation:
    """Count or adjust the stock of a product, and list the change."""
    product_id = product.product_id
    try:
        completed = await_completion(WRITERS.submit(product_id, operation))
    except OutcomeUnknown as unknown:
        unknown.details["location"] = f"/stocks/{product_id}"
        raise
    if completed.decision.refusal is not None:
        raise _refusal_error(product_id, completed.decision)
    if completed.movement is not None:
        changes.add(_describe(product, completed.movement, completed.decision.after.on_hand))
    return completed


def _describe(product: Product, movement: StockMovement, on_hand: int) -> Change:
    """Return what the list of changes says of a movement that left this many units on hand."""
    return Change(
        kind=STOCK,
        key=product.product_id,
        position=listings.position_of(movement.movement_id, movement.created_at),
        action=movement.reason,
        made_by=movement.created_by,
        label=product.sku,
        details=f"quantity: {on_hand - movement.delta} -> {on_hand}",
    )


def _refusal_error(product_id: UUID, decision: Decision) -> StoreError:
    balance = decision.after
    details = {"product_id": str(product_id), "reserved": balance.reserved, "available": balance.available}
    match decision.refusal:
        case Refusal.STALE:
            return version_stale_error(balance.version, decision.operation.expected_version)
        case Refusal.BELOW_RESERVED:
            return CountBelowReserved(f"{balance.reserved} units are reserved for open orders.", **details)
        case Refusal.TOO_MUCH:
            return StockFull(f"A stock can have at most {MAX_QUANTITY} units.", **details)
        case _:
            return StockShort(f"Only {balance.available} units are available.", **details)
