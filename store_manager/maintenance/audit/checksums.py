"""Compares the orders with the rows derived from them, so that the audit reads each order once.

The orders are spread over `GROUPS` groups by their ids. Each order adds a hash of every row that it needs to the sum of
its group. Each stored row subtracts its hash from the group of the order that it names. So a group whose sum is zero
has exactly the rows that it needs.

A sum that is not zero is no finding: the store may have sold between two scans, or a page may have been counted twice.
It only selects the orders and rows that a check reads again.
"""

from __future__ import annotations

import threading
from array import array
from collections import Counter
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from store_manager.dao import scans as scanned_rows
from store_manager.dao.scans import ScanPage
from store_manager.models import OrderRow

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence
    from uuid import UUID

    from store_manager.models.base import StoreModel
    from store_manager.models.orders import Order


GROUPS = 65_536
"""A sum takes 8 bytes. The more groups there are, the fewer orders are read again beside one that differs."""


class Checksums:
    """The sums of one audit for one kind of rows. `rows_of` describes the rows that a settled order needs.

    Two rows are the same if their descriptions have the same `repr`. Every order differs until both sides are complete,
    so a check that runs alone looks at everything.
    """

    def __init__(self, rows_of: Callable[[Order], Iterable[object]]) -> None:
        self.has_all_orders = self.has_all_rows = False
        self._rows_of = rows_of
        self._sums = array("Q", bytes(8 * GROUPS))
        self._suspected = bytearray(GROUPS)
        self._counts = Counter[Any]()
        self._lock = threading.Lock()

    def add(self, order: Order) -> None:
        """Add the rows that a settled order needs."""
        self._change(order.head.order_id, sum(map(_hash, self._rows_of(order))))

    def subtract(self, order_id: UUID | None, row: object) -> None:
        """Subtract a stored row that names this order."""
        self._change(order_id, -_hash(row))

    def mark_suspect(self, order_id: UUID) -> None:
        """Have an order read again, whatever its rows are."""
        self._suspected[_group_of(order_id)] = True

    def _change(self, order_id: UUID | None, amount: int) -> None:
        group = _group_of(order_id)
        with self._lock:
            self._sums[group] = (self._sums[group] + amount) % 2**64

    def finish_orders(self, count: int) -> None:
        """Note that all orders were added, and how many there are."""
        self.has_all_orders, self._counts[OrderRow] = True, count

    def differs(self, order_id: UUID | None) -> bool:
        """Tell whether an order, or a row that names it, must be read again."""
        group = _group_of(order_id)
        return not (self.has_all_orders and self.has_all_rows) or bool(self._sums[group] or self._suspected[group])

    def compare(
        self, tables: Sequence[tuple[type[StoreModel], Callable[[Any], object]]]
    ) -> Iterator[ScanPage[OrderRow]]:
        """Pass each row of these tables to the function that subtracts it. Then yield the orders that differ."""
        steps = len(tables) + 1
        for step, (model, subtract) in enumerate(tables if self.has_all_orders else ()):
            for page in scanned_rows.scan_table(model):
                for row in page.items:
                    subtract(row)
                self._counts[model] += len(page.items)
                yield ScanPage([], (step + page.reached) / steps)
        self.has_all_rows = True
        for orders in self.select_orders():
            yield replace(orders, reached=(steps - 1 + orders.reached) / steps)

    def select_orders(self) -> Iterator[ScanPage[OrderRow]]:
        """Yield the ids of the orders that differ."""
        return self.select(OrderRow, scanned_rows.scan_keys(OrderRow), lambda row: row.order_id)

    def select[T](
        self, model: type[StoreModel], pages: Iterable[ScanPage[T]], order_id_of: Callable[[T], UUID | None]
    ) -> Iterator[ScanPage[T]]:
        """Yield the rows of a compared table whose orders differ. If no order does, the pages are not read."""
        if self.has_all_orders and self.has_all_rows and not any(self._sums) and not any(self._suspected):
            yield ScanPage([], 1.0, left_out=self._counts[model])
            return
        for page in pages:
            rows = [row for row in page.items if self.differs(order_id_of(row))]
            yield ScanPage(rows, page.reached, left_out=len(page.items) - len(rows))


def _group_of(order_id: UUID | None) -> int:
    return order_id.int % GROUPS if order_id else 0


def _hash(row: object) -> int:
    # The hashes of tuples are nearly linear, so two rows with swapped values could have the right sum.
    return hash(repr(row))
