"""Keeps the copy of a stock from lacking an undo that has corrected the cost of copied orders (ADR 021).

An undo writes its movement, then an intent for each order, then the order. So the intents name all such orders.
"""

from __future__ import annotations

from collections import defaultdict
from itertools import takewhile
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.backups import recent_intents
from store_manager.dao import orders, stocks
from store_manager.models.stocks import stock_id_of
from store_manager.services.documents.intents import REVALUING
from store_manager.services.stock import balances
from store_manager.services.stock.flows import Flow

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.dao.copies import TableCopier
    from store_manager.models.stocks import StockId


class Undos:
    """The undos during one backup."""

    def __init__(self, intent_copier: TableCopier | None) -> None:
        self._copier, self._since = intent_copier, clocks.now() - clocks.USUAL_SKEW
        self._order_ids: set[UUID] = set()
        self._orders_of_stock: defaultdict[StockId, set[UUID]] = defaultdict(set)

    def find_stale(self, copied_version: Callable[[UUID], int]) -> dict[StockId, set[UUID]]:
        """Return the stocks whose copy lacks an undo, each with its corrected orders. Call it after reading orders."""
        found = recent_intents.read(self._copier, [REVALUING], self._since) if self._copier else ()
        corrected = {row.values["key"] for _, rows in found for row in rows} - self._order_ids
        self._order_ids |= corrected
        for order in orders.find_many(corrected).values():
            for product_id in order.stock_demand:
                self._orders_of_stock[stock_id_of(product_id, order.location)].add(order.head.order_id)
        return {
            key: ids for key, ids in self._orders_of_stock.items() if self._has_undo_after(key, copied_version(key))
        }

    def _has_undo_after(self, stock_id: StockId, version: int) -> bool:
        newest_first = balances.read_back(stocks.find(stock_id), since=self._since)
        later = takewhile(lambda one: one.sequence > version, newest_first)
        return any(Flow.COST_OF_SALES in one.flows for one in later)
