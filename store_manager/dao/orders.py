"""The rows of the orders. The services decide which status may follow which."""

from __future__ import annotations

from decimal import Decimal
from itertools import groupby, zip_longest
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from cassandra.query import UNSET_VALUE

from store_manager.dao import chunks, conditional
from store_manager.database.statements import declare, run_batch
from store_manager.models.exposure import changeable_columns
from store_manager.models.orders import Order, OrderRow

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import datetime

    from store_manager.models.handovers import Handover

MAX_KEYS = 20
"""How many orders one statement reads."""

LINE_COLUMNS = tuple(name for name, column in OrderRow._columns.items() if not column.static)  # noqa: SLF001 - no public way
"""The columns of a single line; the others are static and belong to the whole order."""

CHANGEABLE = changeable_columns(OrderRow)
"""What callers can change of an open order; each change writes all of it, so that there is only one statement."""

_FIND = declare(OrderRow, "SELECT {columns} FROM {table} WHERE order_id = ?")
_FIND_MANY = declare(
    OrderRow,
    "SELECT {columns} FROM {table} WHERE order_id IN ?",
    columns=OrderRow.columns_except("change_id", "request_digest", "short_lines", "step_keys"),
)
_INSERT = declare(OrderRow, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS")
_INSERT_LINE = declare(OrderRow, "INSERT INTO {table} ({columns}) VALUES ({markers})", columns=LINE_COLUMNS)
_CHANGE_STATUS = declare(
    OrderRow,
    "UPDATE {table} SET status = ?, updated_at = ?, payment_method = ?, payment_reference = ?, short_lines = ?, "
    "version = ?, change_id = ?, settled = ?, reached[?] = ?, reached_by[?] = ?, step_keys[?] = ? WHERE order_id = ? "
    "IF version = ?",
)
_CHANGE = declare(
    OrderRow,
    "UPDATE {table} SET {assignments}, version = ?, change_id = ? WHERE order_id = ? IF version = ?",
    columns=CHANGEABLE,
)
_FENCE = declare(OrderRow, "UPDATE {table} SET version = ?, change_id = ? WHERE order_id = ? IF version = ?")
_ADD_TRANSFER = declare(
    OrderRow,
    "UPDATE {table} SET transfers[?] = ?, updated_at = ?, version = ?, change_id = ?, settled = false "
    "WHERE order_id = ? IF version = ?",
)
_CHANGE_LINES = declare(
    OrderRow,
    "UPDATE {table} SET order_total = ?, updated_at = ?, version = ?, change_id = ?, settled = false "
    "WHERE order_id = ? IF version = ?",
)
_SETTLE = declare(OrderRow, "UPDATE {table} SET settled = true WHERE order_id = ? IF version = ?")


def insert(order: Order) -> bool:
    """Write a new order with all its lines; return whether the order under this id is the new one.

    Consistency: LWT, one batch, conditioned on the absence of the first line. Safe to send again. Partition:
    (order_id).
    """
    head, *others = order.lines
    parts = [
        (_INSERT, head.values_to_insert()),
        *((_INSERT_LINE, line.values_to_insert(LINE_COLUMNS)) for line in others),
    ]
    return conditional.apply(lambda: run_batch(parts), lambda: _wrote(head.order_id, head.change_id, 1))


def find(order_id: UUID, *, serial: bool = False) -> Order | None:
    """Return the order with all its lines, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (order_id).
    """
    lines = _FIND.all(order_id, level=conditional.SERIAL if serial else None)
    return Order(tuple(lines)) if lines else None


def find_many(order_ids: Iterable[UUID]) -> dict[UUID, Order]:
    """Return those of these orders that exist, by id; without what only changes need.

    Consistency: the read level. Idempotent. Partitions: each (order_id), `MAX_KEYS` a statement.
    """
    found: dict[UUID, Order] = {}
    for ids in chunks.split(order_ids, MAX_KEYS):
        for key, lines in groupby(_FIND_MANY.all(ids), key=lambda line: line.order_id):
            found[key] = Order(tuple(lines))
    return found


def change_status(
    order: Order,
    status: str,
    *,
    at: datetime,
    by: str | None = None,
    settled: bool,
    method: str | None = None,
    reference: str | None = None,
    short_lines: str | None = None,
    step_key: str = "",
) -> Order | None:
    """Move an order to a status if it still has the version that was read; return the new order, else None.

    `at` is naive UTC, `by` the name of the caller. `settled` is false if the status has yet to be applied to the stock.
    `method` and `reference` of a payment stay once they are set. `short_lines` says why the order was rejected.
    `step_key` identifies the request.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    head = order.head
    changed = {
        "status": status,
        "updated_at": at,
        "payment_method": method or head.payment_method,
        "payment_reference": reference or head.payment_reference,
        "short_lines": short_lines,
        "version": head.version + 1,
        "change_id": uuid4(),
        "settled": settled,
    }
    name = UNSET_VALUE if by is None else by
    values = (*changed.values(), status, at, status, name, status, step_key, head.order_id, head.version)
    if not conditional.apply(
        lambda: _CHANGE_STATUS.run(*values), lambda: _wrote(head.order_id, changed["change_id"], changed["version"])
    ):
        return None
    grown = {
        "reached": {**head.reached, status: at},
        "reached_by": head.reached_by if by is None else {**head.reached_by, status: by},
        "step_keys": {**head.step_keys, status: step_key},
    }
    return Order((OrderRow(**vars(head) | changed | grown), *order.lines[1:]))


def change(order: Order, values: dict[str, Any]) -> Order | None:
    """Change what callers can change of an order, if it still has the version that was read.

    Returns the new order, else None.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    head, change_id = order.head, uuid4()
    changed = {name: values.get(name, getattr(head, name)) for name in CHANGEABLE}
    if not conditional.apply(
        lambda: _CHANGE.run(*changed.values(), head.version + 1, change_id, head.order_id, head.version),
        lambda: _wrote(head.order_id, change_id, head.version + 1),
    ):
        return None
    changed |= {"version": head.version + 1, "change_id": change_id}
    return Order((OrderRow(**vars(head) | changed), *order.lines[1:]))


def fence(order: Order) -> bool:
    """Move an order's version on and change nothing else, so that a late write to this version can't be applied.

    Returns whether the order still had the version that was read.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    head, change_id = order.head, uuid4()
    return conditional.apply(
        lambda: _FENCE.run(head.version + 1, change_id, head.order_id, head.version),
        lambda: _wrote(head.order_id, change_id, head.version + 1),
    )


def add_transfer(order: Order, transfer: Handover) -> Order | None:
    """Note a transfer that makes the next version of an order, if the order still has the version that was read.

    Returns the new order, else None. It is not settled: the stock has yet to follow.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    head, change_id, text = order.head, uuid4(), transfer.encode()
    values = (transfer.number, text, transfer.at, transfer.version, change_id, head.order_id, head.version)
    if not conditional.apply(
        lambda: _ADD_TRANSFER.run(*values), lambda: _wrote(head.order_id, change_id, transfer.version)
    ):
        return None
    changed = {
        "transfers": {**head.transfers, transfer.number: text},
        "updated_at": transfer.at,
        "version": transfer.version,
        "change_id": change_id,
        "settled": False,
    }
    return Order((OrderRow(**vars(head) | changed), *order.lines[1:]))


def change_lines(order: Order, lines: Sequence[OrderRow], *, at: datetime) -> Order | None:
    """Give an order these lines if it still has the version that was read; return the new order, else None.

    There are at least as many as before. `at` is naive UTC. The new order is not settled.

    Consistency: LWT, one batch on `version`. Safe to send again. Partition: (order_id).
    """
    head = order.head
    changed = {
        "order_total": sum((line.total for line in lines), Decimal(0)),
        "updated_at": at,
        "version": head.version + 1,
        "change_id": uuid4(),
    }
    changed_lines = [line for line, before in zip_longest(lines, order.lines) if line is not before]
    parts = [
        (_CHANGE_LINES, [*changed.values(), head.order_id, head.version]),
        *((_INSERT_LINE, line.values_to_insert(LINE_COLUMNS)) for line in changed_lines),
    ]
    if not conditional.apply(
        lambda: run_batch(parts), lambda: _wrote(head.order_id, changed["change_id"], changed["version"])
    ):
        return None
    first = {name: getattr(lines[0], name) for name in LINE_COLUMNS}
    return Order((OrderRow(**vars(head) | changed | first | {"settled": False}), *lines[1:]))


def settle(order: Order) -> bool:
    """Record that the order's last change was applied to the stock. The version, which callers see, does not change.

    Returns whether the order still had the version that was read.

    Consistency: LWT on `version`. Idempotent, because only the next version resets the value. Partition: (order_id).
    """
    head = order.head
    return conditional.apply(lambda: _SETTLE.run(head.order_id, head.version), lambda: _is_settled(head.order_id))


def _is_settled(order_id: UUID) -> bool:
    order = find(order_id, serial=True)
    return order is not None and bool(order.head.settled)


def _wrote(order_id: UUID, change_id: UUID, version: int) -> bool:
    order = find(order_id, serial=True)
    return conditional.has_written(order and order.head, change_id, version)
