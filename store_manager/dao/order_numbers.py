"""The index of order numbers."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks
from store_manager.dao.indexes import IndexRow, IndexTable
from store_manager.database.queries import param, prepare
from store_manager.models.orders import OrderNumber, number_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from uuid import UUID

MAX_KEYS = 50
"""How many numbers one statement reads."""


class _NumberTable(IndexTable):
    def find_stored(self, rows: Sequence[IndexRow]) -> Iterator[IndexRow]:
        """Read many partitions a statement, because each has one row."""
        return map(self.row_from, find(row.values[0] for row in rows))


TABLE = _NumberTable(OrderNumber)
_FIND = prepare(OrderNumber.objects.filter(number__in=param("numbers")))


def row_of(order_id: UUID, number: str | None = None) -> IndexRow:
    """Return the row by which an order is found; by default under the number that follows from its id."""
    return IndexRow(TABLE, (number or number_of(order_id), order_id))


def find(numbers: Iterable[str]) -> list[OrderNumber]:
    """Return the rows of these numbers; two orders may have the same one.

    Consistency: the read level. Idempotent. Partitions: each (number), `MAX_KEYS` a statement.
    """
    return [row for some in chunks.split(numbers, MAX_KEYS) for row in _FIND.all(numbers=some)]
