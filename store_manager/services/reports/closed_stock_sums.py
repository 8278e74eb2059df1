"""The sums of all stocks in a closed month, so that no report adds up its products again.

Invariant: the stored sums and the books of their left-out products add up to the month's `ClosedStock`.

A closing stores them. If they are missing, as after a restore, the background job or the first report makes them.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache, partial
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import month_closings as closing_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.locations import ALL
from store_manager.models.month_closings import list_closed_months
from store_manager.models.valuations import ClosedStockSum
from store_manager.services.indexes.sales_sums import SAFE_LEVELS
from store_manager.services.reports import stock_scans, whole_stock
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports, outcomes
from store_manager.services.valuation import packing
from store_manager.services.valuation.packing import Books, BookSums
from store_manager.services.valuation.rules import LOSSES, Entry, Figure, Place
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Sequence
    from datetime import date
    from uuid import UUID

type Month = tuple[UUID, date]
"""A closed month, with its closing's id."""


class Catalogue(NamedTuple):
    """The products in any state in the order of their tokens, and those among them that no report shows."""

    product_ids: list[UUID]
    hidden_ids: Collection[UUID]

    @classmethod
    def read(cls) -> Catalogue:
        """Return the present products."""
        products = list(whole_stock.scan_products(whole_stock.STATES))
        product_ids = [product.product_id for product in products]
        return cls(product_ids, set(product_ids) - stock_scans.keep_reported(products).keys())


class MonthSums(NamedTuple):
    """The books of a month, each with its location, and the lists of `ClosedStockSum`."""

    books: list[tuple[str, Books]]
    loss_product_ids: list[UUID]
    left_out_product_ids: list[UUID]


def add_up(month: Month, catalogue: Catalogue) -> MonthSums:
    """Return the sums of a month's rows."""
    sums = BookSums()
    loss_ids: list[UUID] = []
    left_out_ids: list[UUID] = []
    read = partial(valuation_rows.find_closed, [month], column="books")
    for rows in whole_stock.read_portions(read, catalogue.product_ids, Scope(ALL)):
        for row in rows:
            if packing.may_have_entries(row.books, LOSSES):
                loss_ids.append(row.product_id)
            if row.product_id in catalogue.hidden_ids:
                left_out_ids.append(row.product_id)
            else:
                sums.add(row.books)
    return MonthSums(sums.list_books(), sorted(loss_ids), sorted(left_out_ids))


def find_stored(month: Month, locations: Sequence[str]) -> MonthSums | None:
    """Return the stored sums of a month at these locations, or None."""
    rows = valuation_rows.list_closed_sums(*month, [ALL, *locations])
    lists = next((row for row in rows if row.location == ALL), None)
    if lists is None:
        return None
    books = [(row.location, _read_books(row)) for row in rows if row is not lists]
    return MonthSums(books, lists.loss_product_ids, lists.left_out_product_ids)


def _read_books(row: ClosedStockSum) -> Books:
    entries = [
        Entry(day, Place(row.location, is_transit), Figure(figure), units, cents, is_correction)
        for day, is_transit, figure, units, cents, is_correction in row.entries
    ]
    return Books(row.has_cost, list(map(list, row.opening)), entries)


def _list_rows(month: Month, sums: MonthSums) -> Iterator[ClosedStockSum]:
    make_row = partial(ClosedStockSum, closing_id=month[0], month=month[1])
    yield make_row(
        location=ALL,
        has_cost=True,
        loss_product_ids=sums.loss_product_ids,
        left_out_product_ids=sums.left_out_product_ids,
    )
    for location, books in sums.books:
        entries = [(day, place.is_transit, figure.value, *rest) for day, place, figure, *rest in books.entries]
        opening = list(map(tuple, books.opening))
        yield make_row(location=location, has_cost=books.has_cost, opening=opening, entries=entries)


def find(months: Sequence[Month], locations: Sequence[str]) -> list[MonthSums]:
    """Return the sums of these months at these locations. It makes and stores those that are missing."""
    found = dict(parallel.read_each(partial(find_stored, locations=locations), months))
    missing = [month for month, sums in found.items() if sums is None]
    read_catalogue = cache(Catalogue.read)
    for done, month in enumerate(missing):
        with long_reports.step(done / len(missing), (done + 1) / len(missing)):
            sums = add_up(month, read_catalogue())
        if context.current().read_level in SAFE_LEVELS:
            with suppress(DatabaseUnavailable, OutcomeUnknown), outcomes.preparing():  # the next caller makes them
                valuation_rows.insert_closed_sums(_list_rows(month, sums))
        found[month] = sums._replace(books=[(location, one) for location, one in sums.books if location in locations])
    return [sums for sums in found.values() if sums]


def read_books(months: Sequence[Month], locations: Sequence[str], *, shows_all: bool = False) -> list[list[Books]]:
    """Return the books of each month at these locations: of the products that reports show now, or of all."""
    parts = []
    for month, sums in zip(months, find(months, locations), strict=True):
        added_ids = sums.left_out_product_ids if shows_all else stock_scans.find_products(sums.left_out_product_ids)
        added = valuation_rows.find_closed([month], added_ids, "books")
        unpacked = (books for row in added for books in packing.unpack_books(row.books, locations).values())
        parts.append([*(books for _, books in sums.books), *unpacked])
    return parts


def catch_up() -> None:
    """Store the sums of every closed month that lacks them."""
    find(list_closed_months(closing_rows.list_valid()), [])
