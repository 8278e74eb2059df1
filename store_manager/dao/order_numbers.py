"""The numbers of orders: which orders have one, and the rows that say so."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.dao import chunks
from store_manager.database.statements import Statement, declare
from store_manager.models.orders import OrderNumber, number_of

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

MAX_KEYS = 50
"""How many numbers one statement reads."""

_FIND = declare(OrderNumber, "SELECT number, order_id FROM {table} WHERE number IN ?")
_ADD = declare(OrderNumber, "INSERT INTO {table} (number, order_id) VALUES (?, ?)")
_REMOVE = declare(OrderNumber, "DELETE FROM {table} WHERE number = ? AND order_id = ?")


def find(numbers: Iterable[str]) -> list[OrderNumber]:
    """Return the rows of these numbers; two orders may have the same one.

    Consistency: the read level. Idempotent. Partitions: each (number), `MAX_KEYS` a statement.
    """
    return [row for some in chunks.split(numbers, MAX_KEYS) for row in _FIND.all(some)]


def addition_of(order_id: UUID) -> tuple[Statement, list[Any]]:
    """Return the statement that lets an order be found by its number, for a batch."""
    return _ADD, [number_of(order_id), order_id]


def removal_of(order_id: UUID) -> tuple[Statement, list[Any]]:
    """Return the statement that undoes `addition_of`, for a batch."""
    return _REMOVE, [number_of(order_id), order_id]


def add(order_id: UUID) -> None:
    """Let an order be found by its number.

    Consistency: the write level. Idempotent. Partition: (number).
    """
    _ADD.run(number_of(order_id), order_id)


def remove(number: str, order_id: UUID) -> None:
    """Delete the row that gives an order this number.

    Consistency: the write level. Idempotent. Partition: (number).
    """
    _REMOVE.run(number, order_id)
