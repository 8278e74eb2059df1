"""Compares resources, such as orders, with the rows derived from them, so that the audit reads each of them once.

The resources are spread over `GROUPS` groups by their ids. Each one adds a hash of every row that it needs to the sum
of its group. Each stored row subtracts its hash from the group of the resource that it names. So a group whose sum is
zero has exactly the rows that it needs.

A sum that is not zero is no finding: the store may have sold between two scans, or a page may have been counted twice.
It only selects the resources and rows that a check reads again.
"""

from __future__ import annotations

import threading
from array import array
from collections import Counter
from dataclasses import replace
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.dao import scans as scanned_rows
from store_manager.dao.scans import ScanPage

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
    from uuid import UUID

    from store_manager.models.base import StoreModel


GROUPS = 65_536
"""A sum takes 8 bytes. The more groups there are, the fewer resources are read again beside one that differs."""


class Subtraction(NamedTuple):
    """A table, and the function that subtracts a page of its rows."""

    model: type[StoreModel]
    subtract: Callable[[list[Any]], object]
    page_size: int = scanned_rows.ROWS_PER_PAGE


class Checksums:
    """The sums of one audit for one kind of rows. `rows_of` describes, by Model, the rows that a resource needs.

    Two rows are the same if their descriptions have the same `repr`. Every resource differs until both sides are
    complete, so a check that runs alone looks at everything.
    """

    def __init__(self, rows_of: Mapping[type[StoreModel], Callable[[Any], Iterable[object]]]) -> None:
        self.has_all_rows = False
        self._rows_of = rows_of
        self._unfinished = set(rows_of)
        self._sums = array("Q", bytes(8 * GROUPS))
        self._suspected = bytearray(GROUPS)
        self._counts = Counter[Any]()
        self._lock = threading.Lock()

    def add(self, model: type[StoreModel], key: UUID, resource: object) -> None:
        """Add the rows that a settled resource needs."""
        self._change(key, sum(map(_hash, self._rows_of[model](resource))))

    def subtract(self, key: UUID | None, row: object) -> None:
        """Subtract a stored row that names this resource."""
        self._change(key, -_hash(row))

    def mark_suspect(self, key: UUID) -> None:
        """Have a resource read again, whatever its rows are."""
        self._suspected[_group_of(key)] = True

    def _change(self, key: UUID | None, amount: int) -> None:
        group = _group_of(key)
        with self._lock:
            self._sums[group] = (self._sums[group] + amount) % 2**64

    def finish_resources(self, model: type[StoreModel], count: int) -> None:
        """Note that all resources of a Model were added, and how many there are."""
        self._unfinished.discard(model)
        self._counts[model] = count

    @property
    def _is_complete(self) -> bool:
        return self.has_all_rows and not self._unfinished

    def differs(self, key: UUID | None) -> bool:
        """Tell whether a resource, or a row that names it, must be read again."""
        return not (self._is_complete and self.is_balanced(key))

    def is_balanced(self, key: UUID | None) -> bool:
        """Tell whether the rows that were subtracted so far are those that the resources added so far need."""
        group = _group_of(key)
        return not (self._sums[group] or self._suspected[group])

    def compare[RowT: StoreModel](self, model: type[RowT], tables: Sequence[Subtraction]) -> Iterator[ScanPage[RowT]]:
        """Subtract these tables, unless that is done. Then yield the ids of the resources of a Model that differ."""
        tables = () if self._unfinished or self.has_all_rows else tables
        steps = len(tables) + 1
        for step, (table, subtract, page_size) in enumerate(tables):
            for page in scanned_rows.scan_table(table, size=page_size):
                subtract(page.items)
                self._counts[table] += len(page.items)
                yield ScanPage([], (step + page.reached) / steps)
        self.has_all_rows = True
        for resources in self.select_resources(model):
            yield replace(resources, reached=(steps - 1 + resources.reached) / steps)

    def select_resources[RowT: StoreModel](self, model: type[RowT]) -> Iterator[ScanPage[RowT]]:
        """Yield the ids of the resources of a Model that differ."""
        (id_column,) = model.partition_key_names()
        return self.select(model, scanned_rows.scan_keys(model), attrgetter(id_column))

    def select[T](
        self, model: type[StoreModel], pages: Iterable[ScanPage[T]], key_of: Callable[[T], UUID | None]
    ) -> Iterator[ScanPage[T]]:
        """Yield the rows of a compared table whose resources differ. If none does, the pages are not read."""
        if self._is_complete and not any(self._sums) and not any(self._suspected):
            yield ScanPage([], 1.0, left_out=self._counts[model])
            return
        for page in pages:
            rows = [row for row in page.items if self.differs(key_of(row))]
            yield ScanPage(rows, page.reached, left_out=len(page.items) - len(rows))


def _group_of(key: UUID | None) -> int:
    return key.int % GROUPS if key else 0


def _hash(row: object) -> int:
    # The hashes of tuples are nearly linear, so two rows with swapped values could have the right sum.
    return hash(repr(row))
