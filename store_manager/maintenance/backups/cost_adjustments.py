"""Finds the stocks whose copy lacks a cost adjustment that copied orders, stocks or transfers have (ADR 021).

A replay writes an intent for each stock and order before it changes any of them. So the intents name them all.
"""

from __future__ import annotations

from collections import defaultdict
from itertools import chain, takewhile
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.maintenance.backups import recent_intents
from store_manager.models.intents import Scope
from store_manager.models.stocks import LEDGER_SPAN, StockId, stock_id_of

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.dao.table_copies import TableCopier


class RecentAdjustments:
    """The cost adjustments, including undos, that are made during one backup."""

    def __init__(self, copiers: dict[str, TableCopier]) -> None:
        self._copiers, self._since = copiers, clocks.now() - clocks.USUAL_SKEW
        self._order_ids: set[UUID] = set()
        self._orders_of_stock: defaultdict[StockId, set[UUID]] = defaultdict(set)

    def find_stale(self, copied_version: Callable[[UUID], int]) -> dict[StockId, set[UUID]]:
        """Return the stocks whose copy lacks an adjustment, with their corrected orders. Read the orders first."""
        copier = self._copiers.get("order_intents")

        def read(scope: Scope) -> set[UUID]:
            found = recent_intents.read(copier, [scope], self._since) if copier else ()
            return {row.values["key"] for _, rows in found for row in rows}

        for key in read(Scope.RECOSTING):
            self._orders_of_stock.setdefault(StockId(key), set())
        corrected = read(Scope.REVALUING) - self._order_ids
        self._order_ids |= corrected
        for order in order_rows.find_many(corrected).values():
            for product_id in order.stock_demand:
                self._orders_of_stock[stock_id_of(product_id, order.location)].add(order.head.order_id)
        return {
            key: ids
            for key, ids in self._orders_of_stock.items()
            if self._has_adjustment_after(key, copied_version(key))
        }

    def _has_adjustment_after(self, stock_id: StockId, version: int) -> bool:
        """Read by the copiers, because the tables may lack the newest columns before an upgrade."""
        rows = [row.values for row in self._copiers["stocks"].find((stock_id,))]
        spans = range(rows[0].get("drained", 0) // LEDGER_SPAN, -1, -1) if rows else ()
        ledger = (row.values for span in spans for row in self._copiers["stock_ledger"].read((stock_id, span)))
        archived = takewhile(lambda one: one["sequence"] > version and one["created_at"] >= self._since, ledger)
        later = (one for one in chain(rows, archived) if one["sequence"] > version)
        return any(one.get("late_costs") or (one.get("flows") and one["delta"] < 0) for one in later)
