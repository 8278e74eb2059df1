"""Reads the counts of a stocktake by product, and adds them up by the `sum_rules`."""

from __future__ import annotations

import re
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import stocktakes as stocktake_rows
from store_manager.models.stocks import Action, MovementReason
from store_manager.models.stocktakes import NO_ID, CountedUnits
from store_manager.services.requests import paging
from store_manager.services.stock import balances, later_movements
from store_manager.services.stocktakes import sum_rules
from store_manager.services.stocktakes.sum_rules import Doubt, Sum
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import datetime

    from store_manager.models.stocks import Movement, Stock
    from store_manager.models.stocktakes import ShelfCount, Stocktake

_CURSOR = re.compile("[0-9a-f]{32}")


class ProductCount(NamedTuple):
    """All counts of one product. `units` is what a batch of counts gets, and `surplus` what that would add."""

    counts: list[ShelfCount]
    units: CountedUnits
    surplus: int
    doubts: tuple[Doubt, ...]


def find_page(stocktake: Stocktake, *, limit: int, cursor: str | None) -> paging.Page[ProductCount]:
    """Return up to `limit` counted products, in the order of their ids."""
    after = paging.decode_cursor(cursor, _CURSOR)
    rows, last_id = stocktake_rows.list_counts(
        stocktake.stocktake_id, after=UUID(after) if after else NO_ID, limit=limit
    )
    by_product = {product_id: list(own) for product_id, own in groupby(rows, key=attrgetter("product_id"))}
    stocks = balances.find_many(by_product, stocktake.location)

    def add_up(product_id: UUID) -> ProductCount:
        return _add_up(by_product[product_id], stocks.get(product_id))

    moved_ids = [key for key, stock in stocks.items() if _may_have_moved(stock, by_product[key])]
    moved = dict(parallel.read_each(add_up, moved_ids))  # only these need statements
    found = [moved.get(product_id) or add_up(product_id) for product_id in by_product]
    return paging.Page(found, cursor_after(last_id) if last_id else None)


def cursor_after(product_id: UUID) -> str:
    """Return the cursor of the products after this one."""
    return paging.encode_cursor(product_id.hex)


def _may_have_moved(stock: Stock, counts: list[ShelfCount]) -> bool:
    return later_movements.may_have_moved(stock, min(count.counted_at for count in counts))


def _add_up(counts: list[ShelfCount], stock: Stock | None) -> ProductCount:
    first_at = min(count.counted_at for count in counts)
    last_at = max(count.counted_at for count in counts)
    since_first: list[Movement] = []
    if stock and _may_have_moved(stock, counts):
        stock, since_first = later_movements.read(stock.place, first_at)
    since_last = [movement for movement in since_first if movement.created_at > last_at]
    moved_since_last = later_movements.sum_units(since_last, last_at)
    moved_since_first = moved_since_last if first_at == last_at else later_movements.sum_units(since_first, first_at)
    in_stock = (stock.on_hand - stock.units_sold_ahead if stock else 0) - moved_since_last
    counted = sum(count.quantity for count in counts)
    moved_between = moved_since_first - moved_since_last
    may_have_surplus = counted + max(moved_between, 0) > in_stock
    total: Sum = sum_rules.add_up(
        counted,
        in_stock=in_stock,
        moved_between=moved_between,
        later_arrivals=_list_arrivals(since_last, last_at) if may_have_surplus else (),
    )
    units = CountedUnits(counts[0].product_id, total.quantity, last_at)
    return ProductCount(counts, units, total.quantity - in_stock, total.doubts)


def _list_arrivals(later: Sequence[Movement], counted_at: datetime) -> list[int]:
    """Return the units of each arrival whose goods were on their way at a count, unless the arrival has said so."""
    answered_ids = {movement.operation_id for movement in later if movement.reason == MovementReason.ALREADY_COUNTED}
    units = []
    for movement in later:
        if movement.reason == Action.RECEIVE and movement.operation_id not in answered_ids:
            consignment = consignment_rows.find(movement.consignment_id)
            if consignment and consignment.steps[0].row.made_at <= counted_at:
                units.append(movement.delta)
    return units
