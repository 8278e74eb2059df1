"""The units that left a stock without a sale, and what they were worth.

Invariant: a stock's `lost_at` is the time of its newest loss, because one conditional batch writes both. So only the
movements of stocks with a loss since the first day are read. For days on which servers of 1.1.0 may have run, those of
all stocks that have changed are read.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import products as product_rows
from store_manager.models.stocks import StockPlace
from store_manager.services.indexes.sales_totals import EPOCH
from store_manager.services.purchasing import transit
from store_manager.services.reports import holdings, stock_scans
from store_manager.services.reports.estimates import Estimator, Valued, sum_valued
from store_manager.services.reports.initial_stock import Dates, InitialStock
from store_manager.services.reports.stock_history import StockHistory
from store_manager.services.requests.page_cache import PageShare
from store_manager.services.requests.paging import Page
from store_manager.services.stock import balances, flows
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.moving_average import Lot
from store_manager.services.system import past_upgrades

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement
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
        self._dates = Dates(days.timezone)
        self._knows_losses = not past_upgrades.TO_1_2.was_unfinished_at(max(days.bounds[0], EPOCH) - clocks.USUAL_SKEW)
        self._in_transit: dict[StockPlace, list[transit.Loss]] = defaultdict(list)
        self.incoming: dict[UUID, list[transit.Loss]] = defaultdict(list)
        for one in transit.list_losses(*self._bounds, scope.location):
            if one.transfer.head.destination == scope.location and scope.product_id in (None, one.product_id):
                self.incoming[one.product_id].append(one)
            self._in_transit[StockPlace(one.product_id, one.transfer.head.source)].append(one)

    def may_have_line(self, stock: Stock) -> bool:
        """Tell whether a stock may have lost units on these days, also in a transfer."""
        return self._may_have_loss(stock) or stock.place in self._in_transit or stock.place.product_id in self.incoming

    def _may_have_loss(self, stock: Stock) -> bool:
        set_up_ends_at = self._dates.set_up_ends.get(stock.place.location)
        may_be_revalued = stock.lost_at and set_up_ends_at and set_up_ends_at > self._bounds[0]  # with earlier losses
        latest = stock.lost_at if self._knows_losses and not may_be_revalued else stock.updated_at
        return latest is not None and latest >= self._bounds[0]

    def describe(
        self, stock: Stock | None, estimator: Estimator, known: Sequence[StockMovement | LedgerMovement] = ()
    ) -> WriteOff | None:
        """Return what a stock has lost, or None if nothing. It reads the movements, unless they are `known`."""
        product = estimator.product
        place = stock.place if stock else StockPlace(product.product_id, self._location)
        found = {flow: list[Valued]() for flow in flows.LOSSES}
        if stock and self._may_have_loss(stock):
            for flow, loss in self._list_losses(StockHistory(stock, known), estimator):
                found[flow].append(loss)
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

    def _list_losses(self, history: StockHistory, estimator: Estimator) -> Iterator[tuple[Flow, Valued]]:
        """Yield the losses of these days. If a late cost has valued units without a cost, their value is in that."""
        since, before = self._bounds
        initial = InitialStock(history, self._dates)
        recosted_versions: set[int] = set()
        for movement, booked in flows.split_since(history.walk_back(), since):
            if movement.created_at >= before:
                continue
            recosted_versions.update(version for version, _, _, value in movement.late_costs if value)
            _, parts = initial.split(movement, booked)  # the correction of a first count is no loss
            for flow in parts.keys() & flows.LOSSES:
                loss = estimator.value(parts[flow].negated(), movement.created_at)
                is_valued_later = loss.value is None and movement.sequence in recosted_versions
                yield flow, Valued(loss.units) if is_valued_later else loss


_shared = PageShare[WriteOffs]()


def find_page(scope: Scope, days: DayRange, *, limit: int, cursor: str | None) -> Page[WriteOff]:
    """Return a page of the stocks that lost units on these days."""
    began_at, position = holdings.read_cursor(cursor)
    if began_at:  # the later pages of one report share the transfers
        report = _shared.get((scope, days, began_at), partial(WriteOffs, scope, days))
    else:
        began_at = clocks.now()
        report = WriteOffs(scope, days)
    describe, lost_incoming = report.describe, report.incoming
    lines, last = stock_scans.read_lines(scope, describe, after=position, limit=limit, keep=report.may_have_line)
    if lost_incoming and not last:  # a location has no stock of a product that never reached it
        heads = balances.find_many(lost_incoming, scope.location)
        unstocked = product_rows.find_many(key for key in lost_incoming if key not in heads or not heads[key].version)
        lines += filter(None, (describe(None, Estimator(product)) for product in unstocked.values()))
    return Page(lines, holdings.write_cursor(began_at, last))


def _set_against_losses(sums: dict[Flow, Valued]) -> None:
    """Take the units that turned up off the losses of the same days. What is left was missing before those days."""
    turned_up = sum_valued([sums.pop(Flow.TURNED_UP), sums.pop(Flow.RECOUNTED_LOSSES)])
    for flow in flows.MAY_TURN_UP:
        if (units := min(sums[flow].units, -turned_up.units)) > 0:
            part = Lot(-turned_up.units, turned_up.value).part(units).value
            back = Valued(-units, part, turned_up.is_estimated)
            sums[flow] = sum_valued([sums[flow], back])
            turned_up = sum_valued([turned_up, Valued(units, part and -part, back.is_estimated)])
    sums[Flow.MISSING] = sum_valued([sums[Flow.MISSING], turned_up])
