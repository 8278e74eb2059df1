"""Goods that were in stock during some days, and were not sold. A sold pack counts for its base product."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import stocks as stock_rows
from store_manager.models.claims import ResourceState
from store_manager.models.consignments import StepAction
from store_manager.models.locations import ALL
from store_manager.models.stocks import MovementReason, stock_id_of
from store_manager.services.catalogue.selections import Selection
from store_manager.services.reports import sales, stock_scans, top_lines, whole_stock
from store_manager.services.reports.digested_stock import choose_reader
from store_manager.services.reports.stock_accounts import Valued
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports, paging
from store_manager.services.requests.page_cache import PageShare
from store_manager.services.valuation import valuations
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.movements import History
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock, StockPlace
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.reports.top_lines import Ranking, Top
    from store_manager.services.shop.facets import Facet

_FINDS = ("COUNTED", MovementReason.CORRECTION, MovementReason.FOUND)
"""The reasons of movements that correct a stock, and bring no goods."""


@dataclass(frozen=True)
class UnsoldStock:
    """What a location has of a product that was not sold."""

    product: Product
    location: str
    on_hand: Valued

    @property
    def is_retired(self) -> bool:
        """Whether the product is no longer on sale."""
        return self.product.state == ResourceState.RETIRED


_sold = PageShare[frozenset[object]]()


def _list_sold(days: DayRange) -> frozenset[object]:
    totals = sales.sum_demand(days)
    return frozenset(key for key, sold in totals.items() if sold.orders or sold.units > 0)


def find_page(days: DayRange, selection: Selection, *, limit: int, cursor: str | None) -> paging.Page[UnsoldStock]:
    """Return a page of the stocks whose product is selected, was there on all these days, and was not sold.

    In the whole chain, a sale at any location counts, and so do the units of any and those in transit.
    Raises `ReportNotReady`.
    """
    after = paging.decode_cursor(cursor, stock_scans.CURSOR)
    if after is None:
        _sold.begin(days)
    sold = _sold.get(days, partial(_list_sold, days))

    def describe(product_ids: list[UUID], codes: list[str], /) -> Iterator[tuple[StockPlace, UnsoldStock | None]]:
        stocks = _keep_without_sale(stock_scans.list_stocks(product_ids, codes), sold)
        found = stock_scans.find_products({stock.place.product_id for stock in stocks})
        products = {key: product for key, product in found.items() if selection.matches(product)}
        return _describe(days, stocks, products, {})

    lines, last = stock_scans.read_lines(Scope(days.location), describe, after=after, limit=limit)
    return paging.Page(lines, paging.encode_cursor(last) if last else None)


def rank(days: DayRange, selection: Selection, top: Top) -> Ranking[UnsoldStock]:
    """Return the stocks of `find_page` with the highest value. Raises `ReportNotReady`."""
    return _rank(days, tuple(selection.keys.items()), top)


@long_reports.resumable
def _rank(days: DayRange, facets: tuple[tuple[Facet, frozenset[str]], ...], top: Top) -> Ranking[UnsoldStock]:
    reader, selection = choose_reader(Scope(days.location)), Selection(dict(facets))
    find_products = partial(reader.find_products_and_costs, (*whole_stock.NAMES, *selection.columns))
    with long_reports.step(0, 0.4):
        sold, (found, costs) = parallel.run(partial(_list_sold, days), find_products, pool="unsold goods")
    products = {key: product for key, product in found.items() if key.hex not in sold and selection.matches(product)}
    with long_reports.step(0.4, 1):
        portions = (_keep_without_sale(stocks, sold) for stocks in reader.walk_stocks(products, days.bounds[0]))
        lines = (line for stocks in portions for _, line in _describe(days, stocks, products, costs) if line)
        return top_lines.rank(lines, top, lambda line: {"value": line.on_hand.value})


def _keep_without_sale(stocks: list[Stock], sold: frozenset[object]) -> list[Stock]:
    return [stock for stock in stocks if stock.on_hand and stock.place.product_id.hex not in sold]


def _describe(
    days: DayRange, stocks: list[Stock], products: Mapping[UUID, Product], known_costs: Mapping[UUID, int | None]
) -> Iterator[tuple[StockPlace, UnsoldStock | None]]:
    """Yield each stock without a sale, with its line if its product is among these and was there all the time."""
    basis = Basis.of()
    product_ids = {stock.place.product_id for stock in stocks}
    valued = valuations.find([key for key in product_ids if key in products and key not in known_costs], basis)
    since = days.bounds[0]

    def describe_stock(stock: Stock) -> UnsoldStock | None:
        product_id, location = stock.place
        if product_id not in products or not _was_there(stock, days):
            return None
        value = basis.value(stock.on_hand, valued[product_id].cost if product_id in valued else known_costs[product_id])
        return UnsoldStock(products[product_id], location, Valued(stock.on_hand, value))

    moved = dict(stock_scans.describe_each([stock for stock in stocks if stock.updated_at >= since], describe_stock))
    return ((stock.place, moved[stock.place] if stock.place in moved else describe_stock(stock)) for stock in stocks)


def _was_there(stock: Stock, days: DayRange) -> bool:
    since = days.bounds[0]
    own = _look_back(stock, since)
    if own.is_kept or days.location != ALL:
        return own.is_kept
    found = stock_rows.find_many(map(partial(stock_id_of, stock.place.product_id), Scope(ALL).locations))
    others = [_look_back(one, since) for key, one in found.items() if key != stock.stock_id]
    sent_by = clocks.now() if own.opening else since  # its own units may have left and come back
    return any(one.opening for one in others) or _was_sent_before(own.arrivals, sent_by)


class _Past(NamedTuple):
    """The units that a stock had at a moment, whether some of them are left, and the consignments that came since."""

    opening: int
    is_kept: bool
    arrivals: set[UUID]


def _look_back(stock: Stock, since: datetime) -> _Past:
    """Return the past of a stock from a moment on (naive UTC). Units that are found again are not new."""
    on_hand, was_renewed, arrivals = stock.on_hand, False, set()
    for movement in History(stock).walk_back() if stock.version and stock.updated_at >= since else ():
        if movement.created_at < since:
            break
        on_hand -= movement.delta
        was_renewed |= not on_hand and movement.delta > 0 and movement.reason not in _FINDS
        if movement.consignment_id and movement.delta > 0:
            arrivals.add(movement.consignment_id)
    return _Past(on_hand, on_hand > 0 and not was_renewed, arrivals)


def _was_sent_before(consignment_ids: set[UUID], moment: datetime) -> bool:
    transfers = (one for one in consignment_rows.find_many(consignment_ids).values() if one.head.source)
    return any(
        step.row.made_at < moment for one in transfers for step in one.steps if step.row.action == StepAction.DISPATCH
    )
