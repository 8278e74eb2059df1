"""Keeps the copies of the stocks consistent with those of the purchase orders and transfers (ADR 021).

1. Each consignment is read after the movements that name it. So no stock is ahead of a consignment.
2. Each stock is read after the settled steps that took units from it, because only the stock knows their value.

The rest follows from the consignments. The audit of the restore adds missing arrivals, and settles the last steps.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.models.consignments import Consignment, ConsignmentRow
from store_manager.models.stocks import stock_id_of
from store_manager.services.purchasing import settling

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from store_manager.dao.table_copies import RowCopy


class CopiedConsignments:
    """What one backup must read again because of consignments."""

    def __init__(self, is_recent: Callable[[RowCopy], bool]) -> None:
        self._is_recent = is_recent
        self._needed_versions = Counter[UUID]()
        self._copied_operations: set[UUID] = set()
        self.stale: set[UUID] = set()
        """The consignments to read again: a copied stock has a movement of a step that their copy lacks."""

    def note_consignment(self, _key: object, rows: list[RowCopy]) -> None:
        """Take note of a consignment that was copied."""
        if not any(map(self._is_recent, rows)):
            return
        for step in Consignment(tuple(row.read_as(ConsignmentRow) for row in rows)).steps:
            for item in step.moving:
                self._copied_operations.add(settling.operation_id_of(step, item))
                if step.is_outflow and item.stock_version:
                    stock_id = stock_id_of(item.product_id, step.row.location)
                    self._needed_versions[stock_id] = max(self._needed_versions[stock_id], item.stock_version)

    def note_movements(self, movements: Iterable[dict[str, Any]]) -> None:
        """Take note of the movements that a stock has gained since it was last copied."""
        named = (one for one in movements if "consignment_id" in one)
        self.stale |= {one["consignment_id"] for one in named if one["operation_id"] not in self._copied_operations}

    def find_stale_stocks(self, copied_version: Callable[[UUID], int]) -> list[UUID]:
        """Return the stocks whose copy lacks units that a copied consignment has taken."""
        return [key for key, needed in self._needed_versions.items() if needed > copied_version(key)]
