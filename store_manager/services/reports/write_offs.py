"""The units that left a stock without a sale, and what they were worth."""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import dataclass
from itertools import chain, takewhile
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.models.stocks import StockPlace
from store_manager.services.common import pages
from store_manager.services.common.pages import Page
from store_manager.services.consignments import transit
from store_manager.services.reports import stock_scans
from store_manager.services.reports.holdings import Valued, sum_valued
from store_manager.services.stock.balances import undo_id_of
from store_manager.services.stock.rules import Action

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.products import Product
    from store_manager.models.stocks import MovementColumns, Stock
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.reports.stock_scans import Scope

REASONS = ("DAMAGED", "LOST", Action.COUNT.value)
"""The reasons of the movements that write units off, in the order of the fields of `WriteOff`."""

_CURSOR = re.compile(stock_scans.POSITION)


@dataclass(frozen=True)
class WriteOff:
    """What one stock has lost. `missing` is what counts did not find. A transfer's loss counts at its source."""

    product: Product
    location: str
    total: Valued
    damaged: Valued
    lost: Valued
    missing: Valued
    lost_in_transit: Valued


def find_page(scope: Scope, days: DayRange, *, limit: int, cursor: str | None) -> Page[WriteOff]:
    """Return a page of the stocks that lost units on these days."""
    position = pages.decode_cursor(cursor, _CURSOR)
    since, before = clocks.bounds_of_day(days.start, days.timezone)[0], clocks.bounds_of_day(days.end, days.timezone)[1]
    lost_in_transit: dict[StockPlace, list[tuple[int, Decimal | None]]] = defaultdict(list)
    for one in transit.list_losses(since, before):
        lost_in_transit[StockPlace(one.product_id, one.transfer.head.source)].append((one.quantity, one.value))

    def describe(stock: Stock, product: Product) -> WriteOff | None:
        found = list(_list_write_offs(stock, since, before))
        parts = [[(-one.delta, one.moved_value) for one in found if one.reason == reason] for reason in REASONS]
        parts.append(lost_in_transit.get(stock.place, []))
        if not any(parts):
            return None
        sums = (sum_valued(product, some) for some in (chain(*parts), *parts))
        return WriteOff(product, stock.place.location, *sums)

    lines, last = stock_scans.read_lines(scope, describe, after=position, limit=limit)
    return Page(lines, pages.encode_cursor(last) if last else None)


def _list_write_offs(stock: Stock, since: datetime, before: datetime) -> Iterator[MovementColumns]:
    """Yield the movements that wrote units off, without those of a batch that was undone."""
    if stock.updated_at < since:
        return
    later = set[UUID]()
    for one in takewhile(lambda movement: movement.created_at >= since, stock_scans.walk_back(stock)):
        if one.delta > 0 and one.order_id is None:
            later.add(one.movement_id)
        is_write_off = one.delta < 0 and one.reason in REASONS and one.created_at < before
        if is_write_off and undo_id_of(one.movement_id) not in later:
            yield one
