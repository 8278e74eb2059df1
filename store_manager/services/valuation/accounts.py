"""The books of stocks for some days. Closed days come from their closings, and open days from the valuations.

Invariant: the opening balances and the entries add up to the closing balances.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import month_closings as closing_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.models.month_closings import list_closed_months
from store_manager.services.shop import shop
from store_manager.services.valuation import packing, valuations
from store_manager.services.valuation.bases import Basis

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping, Sequence
    from datetime import date
    from uuid import UUID

    from store_manager.services.valuation.packing import Books
    from store_manager.services.valuation.rules import Costs, Entry, Figure
    from store_manager.services.valuation.valuations import Lookup


class Balances(NamedTuple):
    """Units and cents at the end of a day. Without `has_cost`, their value is unknown."""

    has_cost: bool
    on_hand: list[int]
    in_transit: list[int]
    sold_ahead: list[int]


class Account(NamedTuple):
    """The books of one stock. The entries are oldest first, each with whether its value is known."""

    opening: Balances
    entries: list[tuple[Entry, bool]]
    closing: Balances


class Accounts:
    """Reads the accounts from a `first` day to a `last` one. It reads the settings and the closings once."""

    def __init__(self, first: date, last: date) -> None:
        self.first = first
        self.last = last
        self.basis = Basis.of(shop.read())
        self._read_closings()

    def _read_closings(self) -> None:
        self._closings = closings = closing_rows.list_valid()
        self.closing = closings[-1] if closings else None
        self.has_open_days = self.closing is None or self.last > self.closing.last_day
        self.closed_months = list_closed_months(closings, self.first, self.last)

    def read(
        self,
        product_ids: Collection[UUID],
        locations: Sequence[str],
        figures: Collection[Figure] = (),
        lookup: Lookup = valuations.BY_KEY,
    ) -> dict[UUID, dict[str, Account]]:
        """Return each product's accounts by location, without most of the empty ones. Raises `ReportNotReady`.

        If `figures` are given, a product without any entry of them counts as empty.
        """
        of_open_days = self.read_open_books(product_ids, locations, lookup)
        if of_open_days is None:
            return self.read(product_ids, locations, figures, lookup)
        return self.complete(product_ids, locations, of_open_days, figures)

    def complete(
        self,
        product_ids: Collection[UUID],
        locations: Sequence[str],
        of_open_days: Mapping[UUID, str],
        figures: Collection[Figure] = (),
    ) -> dict[UUID, dict[str, Account]]:
        """Return the accounts of `read` for products with these packed books of the open days."""
        closed = valuation_rows.find_closed(self.closed_months, product_ids, "books")
        packed = [*((row.product_id, row.books) for row in closed), *of_open_days.items()]
        if figures:
            having = {product_id for product_id, text in packed if packing.may_have_entries(text, figures)}
            packed = [(product_id, text) for product_id, text in packed if product_id in having]
        parts: dict[UUID, dict[str, list[Books]]] = {product_id: defaultdict(list) for product_id in product_ids}
        wanted = set(locations)
        for product_id, text in packed:
            for location, books in packing.unpack_books(text, wanted).items():
                parts[product_id][location].append(books)
        return {key: {location: self.join(some) for location, some in found.items()} for key, found in parts.items()}

    def read_open_books(
        self, product_ids: Collection[UUID], locations: Sequence[str], lookup: Lookup
    ) -> dict[UUID, str] | None:
        """Return the packed books of the open days, if there are any. Raises `ReportNotReady`.

        Return None if somebody has just closed or reopened a month. The accounts then have the new closings.
        """
        if not self.has_open_days:
            return {}
        until = clocks.bounds_of_day(self.last, self.basis.timezone)[1]
        rows = valuations.find_books(product_ids, locations, until, self.basis, self.closing, lookup)
        if any(row.closing_id != (self.closing and self.closing.closing_id) for row in rows.values()):
            self._read_closings()
            return None
        return {product_id: row.books for product_id, row in rows.items()}

    def find_basis(self, location: str, day: date) -> Basis:
        """Return the present settings, but with the location's last day of set-up as the day's closing had it."""
        kept = next((one.set_up_days for one in self._closings if day <= one.last_day), {})
        days = ((code, kept.get(code, last) if code == location else last) for code, last in self.basis.set_up_days)
        return replace(self.basis, set_up_days=tuple(days))

    def find_closed_costs(self, product_id: UUID, day: date) -> Costs | None:
        """Return the costs with which a day's month was closed; None if it is open, or the product had no books yet."""
        month = day.replace(day=1)
        months = [(one.closing_id, month) for one in self._closings if one.first_month <= month <= one.month]
        rows = valuation_rows.find_closed(months, [product_id], "costs")
        return packing.unpack_costs(rows[0].costs) if rows else None

    def join(self, parts: list[Books]) -> Account:
        """Return the account of books that follow each other. It changes the first one's opening."""
        opening = parts[0].opening
        entries = []
        for books in parts:
            for entry in books.entries:
                if entry.day < self.first:
                    packing.add_to_opening(opening, *entry[1:5])
                elif entry.day <= self.last:
                    entries.append((entry, books.has_cost))
        closing = [list(balance) for balance in opening]
        for entry, _ in entries:
            packing.add_to_opening(closing, *entry[1:5])
        return Account(Balances(parts[0].has_cost, *opening), entries, Balances(parts[-1].has_cost, *closing))
