"""Tells the units that were bought in for a customer from those that sell off the shelf."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.stocks import MovementReason
from store_manager.services.stock import balances, shortages

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.models.stocks import Stock


def count_units(stock: Stock | None, since: datetime) -> int:
    """Return how many of the units that were ordered since a time (naive UTC) are no reason to keep a stock.

    Units for which orders wait never are, because the shortage has them already. If no unit was available in all that
    time, the shop does not stock the product, and none is: neither a reserved unit nor one that was handed over.
    """
    if stock is None or stock.available:
        return 0
    handed_over = 0
    for movement, before, _ in shortages.walk_back(stock, balances.read_back(stock, since=since)):
        if movement.created_at < since:
            break
        was_on_shelf = before.available > 0 or movement.reason == MovementReason.FOUND
        if was_on_shelf:
            return int(stock.reserved - stock.reserved_on_hand)
        if movement.order_id and movement.delta < 0:
            handed_over -= movement.delta
    return int(stock.reserved + handed_over)
