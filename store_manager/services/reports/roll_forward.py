"""The roll-forward: from the stock's opening value to its closing value, in total, by stock, and by movement."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING

from store_manager.database import context
from store_manager.money import ZERO
from store_manager.services.reports import holdings, stock_scans
from store_manager.services.reports.stock_books import CHANGES, StockBooks
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports
from store_manager.services.requests.page_cache import PageShare
from store_manager.services.requests.paging import Page
from store_manager.services.shop.values import SOLD_AHEAD
from store_manager.services.stock.flows import Flow

if TYPE_CHECKING:
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock, StockPlace
    from store_manager.services.reports.estimates import Estimator
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.reports.stock_books import Entry

FIGURES = ("opening", *CHANGES, "closing")
SHOWN = (*FIGURES, SOLD_AHEAD)
"""What the shortages have grown by is a part of the surpluses, and is also shown alone."""

_shared = PageShare[StockBooks]()


@dataclass
class Figures:
    """Each of `SHOWN` as an amount, and with its units of unknown value."""

    amounts: dict[str, Decimal] = field(default_factory=lambda: dict.fromkeys(SHOWN, ZERO))
    unknown_units: dict[str, int] = field(default_factory=lambda: dict.fromkeys(SHOWN, 0))
    booked_late: Decimal = ZERO
    """The part of the changes that was booked after the last day."""
    closing_sold_ahead: Decimal = ZERO
    """What the shop owes at the end for goods that it has sold ahead."""

    def add(self, figure: str, value: Decimal | None, unknown_units: int) -> None:
        """Add to one figure."""
        self.amounts[figure] += value or ZERO
        self.unknown_units[figure] += unknown_units


@dataclass(frozen=True)
class StockFigures:
    """The figures of one stock."""

    product: Product
    location: str
    figures: Figures


def sum_stocks(
    days: DayRange, product_id: UUID | None, cursor: str | None, *, by_event: bool = False
) -> tuple[Figures, str | None]:
    """Return the figures of all stocks. If the time runs out, the cursor leads to the figures of the others."""
    allowed_s, total = context.require_time(), Figures()
    until, after = holdings.read_cursor(cursor)
    books, first = _open_books(days, until, by_event=by_event), after
    with stock_scans.stopping_at_deadline(lambda: after != first):
        while True:
            lines, after = _read_stocks(books, Scope(days.location, product_id), None, after, None)
            for line in lines:
                total.booked_late += line.figures.booked_late
                total.closing_sold_ahead += line.figures.closing_sold_ahead
                for name in SHOWN:
                    total.add(name, line.figures.amounts[name], line.figures.unknown_units[name])
            if after is None or context.require_time() < allowed_s / 4:
                break
            long_reports.advance(stock_scans.estimate_share(after))
    return total, holdings.write_cursor(books.until, after)


def find_stocks(
    days: DayRange,
    product_id: UUID | None,
    figure: str | None,
    *,
    limit: int,
    cursor: str | None,
    by_event: bool = False,
) -> Page[StockFigures]:
    """Return a page of the stocks that add to this figure, or to any."""
    until, after = holdings.read_cursor(cursor)
    books, wanted = _open_books(days, until, by_event=by_event), (figure,) if figure else SHOWN
    lines, last = _read_stocks(books, Scope(days.location, product_id), wanted, after, limit)
    return Page(lines, holdings.write_cursor(books.until, last))


def _open_books(days: DayRange, until: datetime | None, *, by_event: bool) -> StockBooks:
    """Return new books for a first page. The later pages, whose cursors have a moment, share theirs."""
    if until:
        return _shared.get((days, until, by_event), partial(StockBooks, days, until, by_event=by_event))
    books = StockBooks(days, by_event=by_event)
    _shared.begin((days, books.until, by_event))
    return books


def _read_stocks(
    books: StockBooks, scope: Scope, wanted: tuple[str, ...] | None, after: str | None, limit: int | None
) -> tuple[list[StockFigures], str | None]:
    """Return the next stocks that add to one of the `wanted` figures. None wants every stock."""

    def describe(stock: Stock, estimator: Estimator) -> StockFigures | None:
        opening, entries, closing, owed = books.read(stock, estimator)
        figures = Figures(closing_sold_ahead=owed)
        figures.add("opening", opening.value, opening.unknown_units)
        figures.add("closing", closing.value, closing.unknown_units)
        for entry in entries:
            for figure in _list_figures(entry):
                figures.add(figure, entry.value, entry.unknown_units)
            if entry.value and entry.booked_at and entry.booked_at > books.end:
                figures.booked_late += entry.value
        for figure in (Flow.SURPLUSES.amount, SOLD_AHEAD):
            if not sum(entry.units for entry in entries if figure in _list_figures(entry)):
                figures.unknown_units[figure] = 0  # units that had no value when they were sold are settled
        is_wanted = wanted is None or any(figures.amounts[name] or figures.unknown_units[name] for name in wanted)
        return StockFigures(estimator.product, stock.place.location, figures) if is_wanted else None

    return stock_scans.read_lines(scope, describe, after=after, limit=limit)


def _list_figures(entry: Entry) -> tuple[str, ...]:
    return (entry.figure, SOLD_AHEAD) if entry.is_sold_ahead else (entry.figure,)


def find_entries(
    days: DayRange, place: StockPlace, figure: str | None, *, limit: int, cursor: str | None, by_event: bool = False
) -> Page[Entry]:
    """Return a page of the entries of one stock for this figure, or for all, newest first."""
    until, after = holdings.read_cursor(cursor, r"\d{1,9}")
    books, start = _open_books(days, until, by_event=by_event), int(after or 0)
    found, _ = stock_scans.read_lines(Scope(place.location, place.product_id), books.read, after=None, limit=1)
    entries = [entry for account in found for entry in account.entries if figure in (None, *_list_figures(entry))]
    rest = str(start + limit) if len(entries) > start + limit else None
    return Page(entries[start : start + limit], holdings.write_cursor(books.until, rest))
