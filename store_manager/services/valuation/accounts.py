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
from store_manager.models.month_closings import next_month
from store_manager.services.shop import shop
from store_manager.services.valuation import packing, valuations
from store_manager.services.valuation.bases import Basis

if TYPE_CHECKING:
    from collections.abc import Collection, Sequence
    from datetime import date
    from uuid import UUID

    from store_manager.services.valuation.packing import Books
    from store_manager.services.valuation.rules import Costs, Entry, Figure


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
        self.closed_months: list[tuple[UUID, date]] = []
        for closing in closings:
            month = max(closing.first_month, self.first.replace(day=1))
            while month <= min(closing.month, self.last):
                self.closed_months.append((closing.closing_id, month))
                month = next_month(month)

    def read(
        self, product_ids: Collection[UUID], locations: Sequence[str], figures: Collection[Figure] = ()
    ) -> dict[UUID, dict[str, Account]]:
        """Return each product's accounts by location, without most of the empty ones. Raises `ReportNotReady`.

        If `figures` are given, a product without any entry of them counts as empty.
        """
        packed = [
            (row.product_id, row.books) for row in valuation_rows.find_closed(self.closed_months, product_ids, "books")
        ]
        if self.has_open_days:
            until = clocks.bounds_of_day(self.last, self.basis.timezone)[1]
            rows = valuations.find_books(product_ids, locations, until, self.basis, self.closing)
            if any(row.closing_id != (self.closing and self.closing.closing_id) for row in rows.values()):
                self._read_closings()  # somebody has just closed or reopened a month
                return self.read(product_ids, locations, figures)
            packed += [(product_id, row.books) for product_id, row in rows.items()]
        if figures:
            having = {product_id for product_id, text in packed if packing.may_have_entries(text, figures)}
            packed = [(product_id, text) for product_id, text in packed if product_id in having]
        parts: dict[UUID, dict[str, list[Books]]] = {product_id: defaultdict(list) for product_id in product_ids}
        wanted = set(locations)
        for product_id, text in packed:
            for location, books in packing.unpack_books(text, wanted).items():
                parts[product_id][location].append(books)
        return {key: {location: self._join(some) for location, some in found.items()} for key, found in parts.items()}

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

    def _join(self, parts: list[Books]) -> Account:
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
