"""The stock partitions with the balance, operations and recent movements of each product, and the ledger.

Only `commit` changes a stock partition, by one conditional batch on the stock's version. The services decide what the
batch contains. Only the first version of an imported product's stock comes from `drafts`.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from itertools import batched
from typing import TYPE_CHECKING, Any, Protocol
from uuid import UUID, uuid4

from cassandra.query import UNSET_VALUE

from store_manager.dao import chunks, conditional
from store_manager.database.queries import BatchPart, param, params, prepare, run_batch
from store_manager.models.stocks import (
    DONE_TTL_S,
    HEAD,
    LEDGER_SPAN,
    MOVEMENT,
    NO_OPERATION,
    OPERATION,
    RETURN_TTL_S,
    LedgerMovement,
    OperationState,
    Stock,
    StockId,
    StockMovement,
    StockOperation,
)

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from decimal import Decimal


MAX_KEYS = 100
"""How many balances or operations one statement reads."""
_COUNTS_AT_ONCE = 10
"""A statement reads each of its versions in each of its stocks, so up to the square of this many rows."""

_HEAD_KEY = {"kind": HEAD, "sequence": 0, "operation_id": NO_OPERATION}
_HEAD = Stock.objects.filter(product_id=param(), **_HEAD_KEY)
_FIND = prepare(_HEAD)
_FIND_MANY = prepare(Stock.objects.filter(product_id__in=param("ids"), **_HEAD_KEY))
_INSERT = prepare(Stock.objects.if_not_exists().insert())
_CHANGE = prepare(
    _HEAD.iff(version=param(), drained=param()).update(
        **params("on_hand", "reserved", "version", "updated_at", "drained", "value", "counted"),
        **params("missing", "sold_ahead", "flows", "lost_at", "expiries"),
    )
)

_OPERATIONS = StockOperation.objects.filter(product_id=param(), kind=OPERATION, sequence=0)
_OPERATION = _OPERATIONS.filter(operation_id=param())
_FIND_OPERATIONS = prepare(_OPERATIONS.filter(operation_id__in=param("ids")))
_INSERT_OPERATION = prepare(StockOperation.objects.if_not_exists().insert())
_INSERT_DONE = prepare(StockOperation.objects.if_not_exists().ttl(param()).insert())
_OPERATION_STATE = ("operation_state", "held", "order_version", "changed_at", "moved_value")
_CHANGE_OPERATION = prepare(
    _OPERATION.iff(operation_state=param(), held=param(), order_version=param()).update(**params(*_OPERATION_STATE))
)
_DELETE_OPERATION = prepare(_OPERATION.delete())

_MOVEMENTS = StockMovement.objects.filter(product_id=param(), kind=MOVEMENT)
_FIND_MOVEMENT = prepare(_MOVEMENTS.filter(sequence=param()))
_FIND_MOVEMENTS = prepare(
    StockMovement.objects.filter(product_id__in=param("ids"), kind=MOVEMENT, sequence__in=param("versions"))
)
_LIST_MOVEMENTS = prepare(_MOVEMENTS.filter(sequence__gt=param("after"), sequence__lt=param("before")).limit(param()))
_INSERT_MOVEMENT = prepare(StockMovement.objects.insert())
_DELETE_MOVEMENTS = prepare(_MOVEMENTS.filter(sequence__lte=param("last")).delete())

_LEDGER = LedgerMovement.objects.filter(product_id=param(), span=param())
_FIND_OLD_MOVEMENT = prepare(_LEDGER.filter(sequence=param()))
_FIND_OLD_MOVEMENTS = prepare(
    LedgerMovement.objects.filter(product_id__in=param("ids"), span=param(), sequence__in=param("versions"))
)
_LIST_OLD_MOVEMENTS = prepare(_LEDGER.filter(sequence__lt=param("before")).limit(param()))
_INSERT_OLD_MOVEMENT = prepare(LedgerMovement.objects.insert())


class RecordedOperation(Protocol):
    """What a decision has read of an operation's row."""

    @property
    def state(self) -> str: ...  # noqa: D102
    @property
    def held(self) -> int: ...  # noqa: D102
    @property
    def order_version(self) -> int | None: ...  # noqa: D102
    @property
    def value(self) -> Decimal | None: ...  # noqa: D102


@dataclass(frozen=True)
class StockChange:
    """What one version of a stock changes: a movement, and the record of an operation if there is one.

    `expected` is what the operation's row must still say, None if it must not be recorded yet. A taking also
    makes the version before, whose movement is `reserving`. A delivery may also make the next one, `already_sold`.
    """

    movement: StockMovement
    operation: StockOperation | None = None
    expected: RecordedOperation | None = None
    reserving: StockMovement | None = None
    already_sold: StockMovement | None = None

    @property
    def movements(self) -> list[StockMovement]:
        """Its movements, oldest first."""
        return [one for one in (self.reserving, self.movement, self.already_sold) if one is not None]


@dataclass(frozen=True)
class LedgerCopy:
    """Movements that were copied to the ledger and can be deleted from the stock partition.

    They are those of the versions after `drained` up to `last_version`. The operations that they ended can be deleted
    too.
    """

    drained: int
    last_version: int
    ended_operation_ids: tuple[UUID, ...]


def find(stock_id: StockId, *, serial: bool = False) -> Stock | None:
    """Return the balance of a stock, or None if it was never counted.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (product_id).
    """
    return _FIND.one(product_id=stock_id, level=conditional.SERIAL if serial else None)


def find_many(stock_ids: Iterable[StockId]) -> dict[StockId, Stock]:
    """Return the balances of these stocks by their id, without those that were never counted.

    Consistency: the read level. Idempotent. Partitions: each (product_id), `MAX_KEYS` a statement.
    """
    return {row.stock_id: row for ids in chunks.split(stock_ids, MAX_KEYS) for row in _FIND_MANY.all(ids=ids)}


def find_operations(
    stock_id: StockId, operation_ids: Iterable[UUID], *, serial: bool = True
) -> dict[UUID, StockOperation]:
    """Return the recorded ones of these operations, by id.

    Consistency: SERIAL, or the read level when asked. Idempotent. Partition: (product_id).
    """
    return {
        row.operation_id: row
        for ids in chunks.split(operation_ids, MAX_KEYS)
        for row in _FIND_OPERATIONS.all(product_id=stock_id, ids=ids, level=conditional.SERIAL if serial else None)
    }


def find_movement(stock_id: StockId, version: int) -> StockMovement | LedgerMovement | None:
    """Return the movement of a version, from the stock partition or the ledger; None if there is none.

    Consistency: SERIAL in the partition; the read level in the ledger, which never changes. Idempotent. Partitions:
    (product_id), then (product_id, span).
    """
    recent = _FIND_MOVEMENT.one(product_id=stock_id, sequence=version, level=conditional.SERIAL)
    return recent or _FIND_OLD_MOVEMENT.one(product_id=stock_id, span=version // LEDGER_SPAN, sequence=version)


def find_last_counts(stocks: Iterable[Stock]) -> dict[StockId, StockMovement | LedgerMovement]:
    """Return the movement of each stock's last count. It is missing if it has moved to the ledger meanwhile.

    Consistency: the read level. Idempotent. Partitions: each (product_id) or (product_id, span), ten a statement.
    """
    counted = sorted((stock for stock in stocks if stock.counted), key=lambda stock: stock.counted)
    by_span = defaultdict[int | None, list[Stock]](list)
    for stock in counted:
        is_archived = stock.counted <= stock.drained
        by_span[stock.counted // LEDGER_SPAN if is_archived else None].append(stock)
    found: dict[StockId, StockMovement | LedgerMovement] = {}
    for span, of_span in by_span.items():
        for some in batched(of_span, _COUNTS_AT_ONCE, strict=False):
            wanted = {stock.stock_id: stock.counted for stock in some}
            keys: dict[str, Any] = {"ids": list(wanted), "versions": sorted(set(wanted.values()))}
            rows = _FIND_MOVEMENTS.all(**keys) if span is None else _FIND_OLD_MOVEMENTS.all(span=span, **keys)
            found |= {key: row for row in rows if row.sequence == wanted[key := StockId(row.product_id)]}
    return found


def commit(before: Stock | None, after: Stock, changes: list[StockChange], copied: LedgerCopy | None = None) -> bool:
    """Replace the balance that was read by a new one and write all changes, or nothing; return whether it applied.

    It does not apply if another process has changed the stock since, or if an operation is not in its expected state.
    `copied` is deleted from the partition by the same batch; `after.drained` is then its last version. Every batch is
    also conditioned on `drained`, so that a late one that expects deleted rows can't apply.

    Consistency: LWT, one batch on the stock's version (or absence) and on the row of each operation. Safe to send
    again: a version never comes back. Partition: (product_id).
    """
    batch_id = uuid4()
    parts = [_write_head(before, after)]
    for change in changes:
        if change.operation is not None:
            parts.append(_write_operation(change.operation, change.expected))
        for movement in change.movements:
            movement.batch_id = batch_id
            parts.append(_INSERT_MOVEMENT.part(movement))
    if copied is not None:
        parts += _delete_copied(after.stock_id, copied)
    first = changes[0].movement.sequence
    return conditional.apply(lambda: run_batch(parts), lambda: _batch_of(after.stock_id, first) == batch_id)


def _write_head(before: Stock | None, after: Stock) -> BatchPart:
    if before is None:
        return _INSERT.part(after)
    value = UNSET_VALUE if before.value is None and after.value is None else after.value  # null would be a tombstone
    counted = UNSET_VALUE if after.counted == before.counted else after.counted
    others = {
        name: UNSET_VALUE if (getattr(after, name) or None) == (getattr(before, name) or None) else getattr(after, name)
        for name in ("missing", "sold_ahead", "flows", "lost_at", "expiries")
    }
    return _CHANGE.part(
        after, if_version=before.version, if_drained=before.drained, value=value, counted=counted, **others
    )


def _write_operation(operation: StockOperation, before: RecordedOperation | None) -> BatchPart:
    if before is None and operation.operation_state == OperationState.DONE:
        is_recovered = operation.order_id is not None or operation.consignment_id is not None
        return _INSERT_DONE.part(operation, ttl=RETURN_TTL_S if is_recovered else DONE_TTL_S)
    if before is None:
        return _INSERT_OPERATION.part(operation)
    kept = {name: UNSET_VALUE for name in _OPERATION_STATE if getattr(operation, name) is None}
    if before.value is not None:
        kept.pop("moved_value", None)
    return _CHANGE_OPERATION.part(
        operation, if_operation_state=before.state, if_held=before.held, if_order_version=before.order_version, **kept
    )


def _delete_copied(stock_id: StockId, copied: LedgerCopy) -> Iterator[BatchPart]:
    yield _DELETE_MOVEMENTS.part(product_id=stock_id, last=copied.last_version)
    for operation_id in copied.ended_operation_ids:
        yield _DELETE_OPERATION.part(product_id=stock_id, operation_id=operation_id)


def _batch_of(stock_id: StockId, version: int) -> UUID | None:
    movement = find_movement(stock_id, version)
    return None if movement is None else movement.batch_id


def list_movements(stock: Stock, *, before: int, limit: int) -> list[StockMovement | LedgerMovement]:
    """Return up to `limit` movements of versions below `before`, newest first.

    The partition is read down to `stock.drained`, because it may contain deleted rows below; the rest is in the ledger.

    Consistency: the read level. Idempotent. Partitions: (product_id), then (product_id, span), newest first.
    """
    found: list[StockMovement | LedgerMovement] = list(
        _LIST_MOVEMENTS.all(product_id=stock.product_id, after=stock.drained, before=before, limit=limit)
    )
    below = found[-1].sequence if found else before
    for span in range((below - 1) // LEDGER_SPAN, -1, -1):
        if len(found) >= limit or below <= 1:
            break
        found += _LIST_OLD_MOVEMENTS.all(product_id=stock.product_id, span=span, before=below, limit=limit - len(found))
    return found


def list_unarchived(stock: Stock, *, limit: int) -> list[StockMovement]:
    """Return the movements of the `limit` oldest versions in the stock partition, oldest first.

    Some may be missing if a replica is behind, or if they were deleted since `stock` was read.

    Consistency: the read level, so that writes are not slowed down. Idempotent. Partition: (product_id).
    """
    newest_first = _LIST_MOVEMENTS.all(
        product_id=stock.product_id, after=stock.drained, before=stock.drained + limit + 1, limit=limit
    )
    return newest_first[::-1]


def copy_to_ledger(stock: Stock, movements: list[StockMovement]) -> LedgerCopy:
    """Copy movements to the ledger; return what the next batch may delete from the stock partition.

    They must be those of all versions after `stock.drained`, up to the last one.

    Consistency: the write level. Idempotent. Partition: each (product_id, span).
    """
    by_span: dict[int, list[BatchPart]] = {}
    for row in movements:
        span = row.sequence // LEDGER_SPAN
        values = {name: value for name, value in vars(row).items() if name != "kind"}
        copy = LedgerMovement(span=span, **values)
        by_span.setdefault(span, []).append(_INSERT_OLD_MOVEMENT.part(copy))
    for parts in by_span.values():
        run_batch(parts)
    ended = tuple(
        row.operation_id
        for row in movements
        if row.reason in (OperationState.RELEASED, OperationState.FULFILLED, OperationState.VOID)
    )
    return LedgerCopy(stock.drained, movements[-1].sequence, ended)
