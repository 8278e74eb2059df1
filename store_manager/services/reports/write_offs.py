"""The units that left a stock without a sale, and what they were worth."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.dao import products
from store_manager.models.stocks import StockPlace
from store_manager.services.common import pages
from store_manager.services.common.pages import Page
from store_manager.services.consignments import transit
from store_manager.services.reports import stock_scans
from store_manager.services.reports.estimates import Estimator, Valued, sum_valued
from store_manager.services.stock import balances, flows
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.values import Lot

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.reports.stock_scans import Scope


@dataclass(frozen=True)
class WriteOff:
    """What one stock has lost, less what has turned up or was undone. A transfer's loss counts at its source.

    `missing` is what counts did not find. `lost_incoming` was on its way here, and is no part of the `total`.
    """

    product: Product
    location: str
    total: Valued
    damaged: Valued
    lost: Valued
    missing: Valued
    corrected: Valued
    lost_in_transit: Valued
    lost_incoming: Valued


class WriteOffs:
    """The write-offs of some days."""

    def __init__(self, scope: Scope, days: DayRange) -> None:
        self._bounds, self._location = days.bounds, scope.location
        self._in_transit: dict[StockPlace, list[transit.Loss]] = defaultdict(list)
        self.incoming: dict[UUID, list[transit.Loss]] = defaultdict(list)
        for one in transit.list_losses(*self._bounds):
            if one.transfer.head.destination == scope.location and scope.product_id in (None, one.product_id):
                self.incoming[one.product_id].append(one)
            self._in_transit[StockPlace(one.product_id, one.transfer.head.source)].append(one)

    def describe(self, stock: Stock | None, product: Product) -> WriteOff | None:
        """Return what a stock has lost, or None if nothing."""
        since, before = self._bounds
        place = stock.place if stock else StockPlace(product.product_id, self._location)
        estimator, found = Estimator(product), {flow: list[Valued]() for flow in flows.LOSSES}
        movements = stock_scans.walk_back(stock) if stock and stock.updated_at >= since else ()
        for movement, parts in flows.split_since(movements, since):
            for flow in found.keys() & parts.keys() if movement.created_at < before else ():
                found[flow].append(estimator.value(parts[flow].negated(), movement.created_at))
        sums = {flow: sum_valued(some) for flow, some in found.items()}
        in_transit, incoming = (
            sum_valued(estimator.value((one.quantity, one.value), one.at) for one in lost)
            for lost in (self._in_transit.get(place, ()), self.incoming.get(place.product_id, ()))
        )
        total = sum_valued([*sums.values(), in_transit])
        _set_against_losses(sums)
        if not any(one.units or one.value for one in (*sums.values(), in_transit, incoming)):
            return None
        by_cause = {flow.value: one for flow, one in sums.items()}
        return WriteOff(product, place.location, total, lost_in_transit=in_transit, lost_incoming=incoming, **by_cause)


def find_page(scope: Scope, days: DayRange, *, limit: int, cursor: str | None) -> Page[WriteOff]:
    """Return a page of the stocks that lost units on these days."""
    position = pages.decode_cursor(cursor, stock_scans.CURSOR)
    report = WriteOffs(scope, days)
    describe, lost_incoming = report.describe, report.incoming
    lines, last = stock_scans.read_lines(scope, describe, after=position, limit=limit)
    if lost_incoming and not last:  # a location has no stock of a product that never reached it
        heads = balances.find_many(lost_incoming, scope.location)
        unstocked = products.find_many(key for key in lost_incoming if key not in heads or not heads[key].version)
        lines += filter(None, (describe(None, product) for product in unstocked.values()))
    return Page(lines, pages.encode_cursor(last) if last else None)


def _set_against_losses(sums: dict[Flow, Valued]) -> None:
    """Take the units that turned up off the losses of the same days. What is left was missing before those days."""
    turned_up = sums.pop(Flow.TURNED_UP)
    for flow in flows.MAY_TURN_UP:
        if (units := min(sums[flow].units, -turned_up.units)) > 0:
            part = Lot(-turned_up.units, turned_up.value).part(units).value
            back = Valued(-units, part, turned_up.is_estimated)
            sums[flow] = sum_valued([sums[flow], back])
            turned_up = sum_valued([turned_up, Valued(units, part and -part, back.is_estimated)])
    sums[Flow.MISSING] = sum_valued([sums[Flow.MISSING], turned_up])
