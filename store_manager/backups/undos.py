"""Keeps the copy of a stock from lacking an undo that has corrected the cost of copied orders (ADR 021).

An undo writes its movement, then an intent for each order, then the order. So the intents name all such orders.
"""

from __future__ import annotations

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
        self._stock_ids: set[StockId] = set()

    def find_stale_stocks(self, copied_version: Callable[[UUID], int]) -> list[UUID]:
        """Return the stocks whose copy lacks such an undo. Call it after the orders were read."""
        found = recent_intents.read(self._copier, [REVALUING], self._since) if self._copier else ()
        corrected = {row.values["key"] for _, rows in found for row in rows} - self._order_ids
        self._order_ids |= corrected
        for order in orders.find_many(corrected).values():
            self._stock_ids |= {stock_id_of(one, order.location) for one in order.stock_demand}
        return [one for one in self._stock_ids if self._has_undo_after(one, copied_version(one))]

    def _has_undo_after(self, stock_id: StockId, version: int) -> bool:
        newest_first = balances.read_back(stocks.find(stock_id), since=self._since)
        later = takewhile(lambda one: one.sequence > version, newest_first)
        return any(Flow.COST_OF_SALES in one.flows for one in later)
