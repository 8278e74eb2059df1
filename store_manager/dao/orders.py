"""The rows of the orders. The services decide which status may follow which."""

from __future__ import annotations

from decimal import Decimal
from itertools import groupby, zip_longest
from typing import TYPE_CHECKING, Any

from store_manager.dao import chunks, conditional
from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, prepare
from store_manager.models.orders import Order, OrderRow

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.handovers import Handover

MAX_KEYS = 20
"""How many orders one statement reads."""

LINE_COLUMNS = tuple(name for name, column in OrderRow._columns.items() if not column.static)  # noqa: SLF001 - no public way
"""The columns of a single line; the others are static and belong to the whole order."""

ROWS = VersionedRows(OrderRow, unlisted=("change_id", "request_digest", "short_lines", "step_keys"))

_INSERT_LINE = prepare(OrderRow.objects.insert(*LINE_COLUMNS))
_CHANGE_STATUS = ROWS.prepare_change(
    *("status", "updated_at", "payment_method", "payment_reference", "short_lines", "settled"),
    maps=("reached", "reached_by", "step_keys"),
)
_FENCE = ROWS.prepare_change()
_ADD_TRANSFER = ROWS.prepare_change("updated_at", "settled", maps=("transfers",))
_CHANGE_LINES = ROWS.prepare_change("order_total", "updated_at", "settled")
_SETTLE = prepare(OrderRow.objects.filter(order_id=param()).iff(version=param()).update(settled=True))


def insert(order: Order) -> bool:
    """Write a new order with all its lines; return whether the order under this id is the new one.

    Consistency: LWT, one batch, conditioned on the absence of the first line. Safe to send again. Partition:
    (order_id).
    """
    head, *others = order.lines
    return ROWS.insert(head, [_INSERT_LINE.part(line) for line in others])


def find(order_id: UUID, *, serial: bool = False) -> Order | None:
    """Return the order with all its lines, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (order_id).
    """
    lines = ROWS.find_query.all(order_id=order_id, level=conditional.SERIAL if serial else None)
    return Order(tuple(lines)) if lines else None


def find_many(order_ids: Iterable[UUID]) -> dict[UUID, Order]:
    """Return those of these orders that exist, by id; without what only changes need.

    Consistency: the read level. Idempotent. Partitions: each (order_id), `MAX_KEYS` a statement.
    """
    found: dict[UUID, Order] = {}
    for ids in chunks.split(order_ids, MAX_KEYS):
        for key, lines in groupby(ROWS.find_many_query.all(keys=ids), key=lambda line: line.order_id):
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
        "settled": settled,
    }
    entries = {"reached": (status, at), "reached_by": (status, by), "step_keys": (status, step_key)}
    return _with_head(order, ROWS.apply(_CHANGE_STATUS, head, changed, entries=entries))


def change(order: Order, values: dict[str, Any]) -> Order | None:
    """Change what callers can change of an order, if it still has the version that was read.

    Returns the new order, else None.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    return _with_head(order, ROWS.apply(ROWS.change_query, order.head, values))


def fence(order: Order) -> bool:
    """Move an order's version on and change nothing else, so that a late write to this version can't be applied.

    Returns whether the order still had the version that was read.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    return ROWS.apply(_FENCE, order.head, {}) is not None


def add_transfer(order: Order, transfer: Handover) -> Order | None:
    """Note a transfer that makes the next version of an order, if the order still has the version that was read.

    Returns the new order, else None. It is not settled: the stock has yet to follow.

    Consistency: LWT on `version`. Safe to send again. Partition: (order_id).
    """
    changed = {"updated_at": transfer.at, "settled": False}
    entries = {"transfers": (transfer.number, transfer.encode())}
    return _with_head(order, ROWS.apply(_ADD_TRANSFER, order.head, changed, entries=entries))


def change_lines(order: Order, lines: Sequence[OrderRow], *, at: datetime) -> Order | None:
    """Give an order these lines if it still has the version that was read; return the new order, else None.

    There are at least as many as before. `at` is naive UTC. The new order is not settled.

    Consistency: LWT, one batch on `version`. Safe to send again. Partition: (order_id).
    """
    changed = {"order_total": sum((line.total for line in lines), Decimal(0)), "updated_at": at, "settled": False}
    others = [_INSERT_LINE.part(line) for line, before in zip_longest(lines, order.lines) if line is not before]
    head = ROWS.apply(_CHANGE_LINES, order.head, changed, others=others)
    if head is None:
        return None
    return Order((head.replace(**{name: getattr(lines[0], name) for name in LINE_COLUMNS}), *lines[1:]))


def settle(order: Order) -> bool:
    """Record that the order's last change was applied to the stock. The version, which callers see, does not change.

    Returns whether the order still had the version that was read.

    Consistency: LWT on `version`. Idempotent, because only the next version resets the value. Partition: (order_id).
    """
    head = order.head
    return conditional.apply(lambda: _SETTLE.run(head, if_version=head.version), lambda: _is_settled(head.order_id))


def _is_settled(order_id: UUID) -> bool:
    order = find(order_id, serial=True)
    return order is not None and bool(order.head.settled)


def _with_head(order: Order, head: OrderRow | None) -> Order | None:
    return None if head is None else Order((head, *order.lines[1:]))
