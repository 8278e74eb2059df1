"""Audit of the list of expiring goods: it has each stock under every coming day of its goods."""

from __future__ import annotations

from collections import defaultdict
from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import expiries as expiry_rows
from store_manager.maintenance.audit.findings import Code, Finding
from store_manager.services.stock import expiries

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import date

    from store_manager.models.stocks import Stock


def find_unlisted(stocks: Iterable[Stock]) -> Iterator[tuple[Stock, date]]:
    """Yield each stock with each day under which it is missing. Stocks without a date cost no statement."""
    wanted: dict[tuple[str, date], list[tuple[Stock, date]]] = defaultdict(list)
    for stock in (one for one in stocks if one.expiries and one.on_hand):
        for day in {day for day, _ in expiries.on_shelf(stock) if day and day >= clocks.now().date()}:
            wanted[stock.place.location, expiry_rows.monday_of(day)].append((stock, day))
    for (location, monday), of_week in wanted.items():
        listed = expiry_rows.list_products(location, monday, monday)
        yield from ((stock, day) for stock, day in of_week if stock.place.product_id not in listed)


def check(stock: Stock) -> Iterator[Finding]:
    """Yield a finding for each day under which a stock is missing. Its row is written first, so none is in flight."""
    for _, day in find_unlisted([stock]):
        repair = partial(expiry_rows.add_to_listing, stock.place, [day])
        where = f"expiry_listing {stock.place.location}, {day}, {stock.place.product_id}"
        yield Finding(
            Code.LISTING_MISSING, "has goods that expire on this day, but is not listed", where, repair=repair
        )
