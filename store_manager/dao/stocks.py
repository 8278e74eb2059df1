"""The stock partitions with the balance, operations and recent movements of each product, and the ledger.

Only `commit` changes a stock partition, by one conditional batch on the stock's version. The services decide what the
batch contains.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager.dao import chunks, conditional
from store_manager.database.statements import declare, run_batch
from store_manager.models.stocks import (
    DONE,
    DONE_TTL_S,
    FULFILLED,
    HEAD,
    LEDGER_SPAN,
    MOVEMENT,
    NO_OPERATION,
    OPERATION,
    RELEASED,
    RETURN_TTL_S,
    VOID,
    LedgerMovement,
    Stock,
    StockMovement,
    StockOperation,
)

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.database.statements import Statement

MAX_KEYS = 100
"""How many balances or operations one statement reads."""

_HEAD_KEY = f"kind = {HEAD} AND sequence = 0 AND operation_id = {NO_OPERATION}"
_OPERATION_KEY = f"product_id = ? AND kind = {OPERATION} AND sequence = 0 AND operation_id = ?"
_MOVEMENTS = f"SELECT {{columns}} FROM {{table}} WHERE product_id = ? AND kind = {MOVEMENT}"

_FIND = declare(Stock, f"SELECT {{columns}} FROM {{table}} WHERE product_id = ? AND {_HEAD_KEY}")
_FIND_MANY = declare(Stock, f"SELECT {{columns}} FROM {{table}} WHERE product_id IN ? AND {_HEAD_KEY}")
_INSERT = declare(Stock, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS")
_CHANGE = declare(
    Stock,
    "UPDATE {table} SET on_hand = ?, reserved = ?, version = ?, updated_at = ?, drained = ? "
    f"WHERE product_id = ? AND {_HEAD_KEY} IF version = ? AND drained = ?",
)

_FIND_OPERATIONS = declare(
    StockOperation,
    f"SELECT {{columns}} FROM {{table}} WHERE product_id = ? AND kind = {OPERATION} AND sequence = 0 "
    "AND operation_id IN ?",
)
_INSERT_OPERATION = declare(StockOperation, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS")
_INSERT_DONE = declare(StockOperation, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS USING TTL ?")
_CHANGE_OPERATION = declare(
    StockOperation,
    "UPDATE {table} SET operation_state = ?, held = ?, order_version = ?, changed_at = ? "
    f"WHERE {_OPERATION_KEY} IF operation_state = ?",
)
_DELETE_OPERATION = declare(StockOperation, f"DELETE FROM {{table}} WHERE {_OPERATION_KEY}")

_FIND_MOVEMENT = declare(StockMovement, f"{_MOVEMENTS} AND sequence = ?")
_LIST_MOVEMENTS = declare(StockMovement, f"{_MOVEMENTS} AND sequence > ? AND sequence < ? LIMIT ?")
_INSERT_MOVEMENT = declare(StockMovement, "INSERT INTO {table} ({columns}) VALUES ({markers})")
_DELETE_MOVEMENTS = declare(
    StockMovement, f"DELETE FROM {{table}} WHERE product_id = ? AND kind = {MOVEMENT} AND sequence <= ?"
)

_FIND_OLD_MOVEMENT = declare(
    LedgerMovement, "SELECT {columns} FROM {table} WHERE product_id = ? AND span = ? AND sequence = ?"
)
_LIST_OLD_MOVEMENTS = declare(
    LedgerMovement, "SELECT {columns} FROM {table} WHERE product_id = ? AND span = ? AND sequence < ? LIMIT ?"
)
_INSERT_OLD_MOVEMENT = declare(LedgerMovement, "INSERT INTO {table} ({columns}) VALUES ({markers})")


@dataclass(frozen=True)
class StockChange:
    """What one version of a stock changes: a movement, and the record of an operation if there is one.

    `expected_state` is the state that the operation must still have, None if it must not be recorded yet.
    """

    movement: StockMovement
    operation: StockOperation | None = None
    expected_state: str | None = None


@dataclass(frozen=True)
class LedgerCopy:
    """Movements that were copied to the ledger and can be deleted from the stock partition.

    They are those of the versions after `drained` up to `last_version`. The operations that they ended can be deleted
    too.
    """

    drained: int
    last_version: int
    ended_operation_ids: tuple[UUID, ...]


def find(product_id: UUID, *, serial: bool = False) -> Stock | None:
    """Return the balance of a product's stock, or None if it was never counted.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (product_id).
    """
    return _FIND.one(product_id, level=conditional.SERIAL if serial else None)


def find_many(product_ids: Iterable[UUID]) -> dict[UUID, Stock]:
    """Return the balances of these products by product id, without those that were never counted.

    Consistency: the read level. Idempotent. Partitions: each (product_id), `MAX_KEYS` a statement.
    """
    return {row.product_id: row for ids in chunks.split(product_ids, MAX_KEYS) for row in _FIND_MANY.all(ids)}


def find_operations(product_id: UUID, operation_ids: Iterable[UUID]) -> dict[UUID, StockOperation]:
    """Return the recorded ones of these operations, by id.

    Consistency: SERIAL. Idempotent. Partition: (product_id).
    """
    return {
        row.operation_id: row
        for ids in chunks.split(operation_ids, MAX_KEYS)
        for row in _FIND_OPERATIONS.all(product_id, ids, level=conditional.SERIAL)
    }


def find_movement(product_id: UUID, version: int) -> StockMovement | LedgerMovement | None:
    """Return the movement of a version, from the stock partition or the ledger; None if there is none.

    Consistency: SERIAL in the partition; the read level in the ledger, which never changes. Idempotent. Partitions:
    (product_id), then (product_id, span).
    """
    recent = _FIND_MOVEMENT.one(product_id, version, level=conditional.SERIAL)
    return recent or _FIND_OLD_MOVEMENT.one(product_id, version // LEDGER_SPAN, version)


def commit(before: Stock | None, after: Stock, changes: list[StockChange], copied: LedgerCopy | None = None) -> bool:
    """Replace the balance that was read by a new one and write all changes, or nothing; return whether it applied.

    It does not apply if another process has changed the stock since, or if an operation is not in its expected state.
    `copied` is deleted from the partition by the same batch; `after.drained` is then its last version. Every batch is
    also conditioned on `drained`, so that a late one that expects deleted rows can't apply.

    Consistency: LWT, one batch on the stock's version (or absence) and on the state of each operation. Safe to send
    again: a version never comes back. Partition: (product_id).
    """
    batch_id = uuid4()
    parts = [_write_head(before, after)]
    for change in changes:
        if change.operation is not None:
            parts.append(_write_operation(change.operation, change.expected_state))
        change.movement.batch_id = batch_id
        parts.append((_INSERT_MOVEMENT, change.movement.values_to_insert()))
    if copied is not None:
        parts += _delete_copied(after.product_id, copied)
    first = changes[0].movement.sequence
    return conditional.apply(lambda: run_batch(parts), lambda: _batch_of(after.product_id, first) == batch_id)


BatchPart = tuple["Statement", "list[Any]"]
"""A statement of a batch, with its values."""


def _write_head(before: Stock | None, after: Stock) -> BatchPart:
    if before is None:
        return _INSERT, after.values_to_insert()
    changed = [after.on_hand, after.reserved, after.version, after.updated_at, after.drained]
    return _CHANGE, [*changed, after.product_id, before.version, before.drained]


def _write_operation(operation: StockOperation, before: str | None) -> BatchPart:
    if before is None and operation.operation_state == DONE:
        ttl_s = DONE_TTL_S if operation.order_id is None else RETURN_TTL_S
        return _INSERT_DONE, [*operation.values_to_insert(), ttl_s]
    if before is None:
        return _INSERT_OPERATION, operation.values_to_insert()
    changed = operation.values_to_insert(["operation_state", "held", "order_version", "changed_at"])
    return _CHANGE_OPERATION, [*changed, operation.product_id, operation.operation_id, before]


def _delete_copied(product_id: UUID, copied: LedgerCopy) -> Iterator[BatchPart]:
    yield _DELETE_MOVEMENTS, [product_id, copied.last_version]
    for operation_id in copied.ended_operation_ids:
        yield _DELETE_OPERATION, [product_id, operation_id]


def _batch_of(product_id: UUID, version: int) -> UUID | None:
    movement = find_movement(product_id, version)
    return None if movement is None else movement.batch_id


def list_movements(stock: Stock, *, before: int, limit: int) -> list[StockMovement | LedgerMovement]:
    """Return up to `limit` movements of versions below `before`, newest first.

    The partition is read down to `stock.drained`, because it may contain deleted rows below; the rest is in the ledger.

    Consistency: the read level. Idempotent. Partitions: (product_id), then (product_id, span), newest first.
    """
    found: list[StockMovement | LedgerMovement] = list(
        _LIST_MOVEMENTS.all(stock.product_id, stock.drained, before, limit)
    )
    below = found[-1].sequence if found else before
    for span in range((below - 1) // LEDGER_SPAN, -1, -1):
        if len(found) >= limit or below <= 1:
            break
        found += _LIST_OLD_MOVEMENTS.all(stock.product_id, span, below, limit - len(found))
    return found


def list_undrained(stock: Stock, *, limit: int) -> list[StockMovement]:
    """Return the movements of the `limit` oldest versions in the stock partition, oldest first.

    Some may be missing if a replica is behind, or if they were deleted since `stock` was read.

    Consistency: the read level, so that the writers are not slowed down. Idempotent. Partition: (product_id).
    """
    newest_first = _LIST_MOVEMENTS.all(stock.product_id, stock.drained, stock.drained + limit + 1, limit)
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
        by_span.setdefault(span, []).append((_INSERT_OLD_MOVEMENT, copy.values_to_insert()))
    for parts in by_span.values():
        run_batch(parts)
    ended = tuple(row.operation_id for row in movements if row.reason in (RELEASED, FULFILLED, VOID))
    return LedgerCopy(stock.drained, movements[-1].sequence, ended)
