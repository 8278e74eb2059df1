"""Audits the sums of closed months: the money equals its bookings, and the stock equals its products' books."""

from __future__ import annotations

from collections import defaultdict
from datetime import date, timedelta
from functools import cached_property, partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import month_closings as closing_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.dao.scans import ScanPage
from store_manager.maintenance.audit.findings import Check, Code, Finding, Severity
from store_manager.models.journal import Figures
from store_manager.models.locations import ALL, MAIN
from store_manager.models.month_closings import MonthClosing, list_closed_months
from store_manager.services.money import journal, untaxed
from store_manager.services.reports import closed_money, closed_stock_sums
from store_manager.services.reports.closed_stock_sums import Catalogue
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from store_manager.models.month_closings import ClosedMoney
    from store_manager.services.reports.closed_stock_sums import Month


class ClosedMoneyCheck(Check[MonthClosing, "UUID"]):
    """Checks the money of every valid closing. Only a reopening repairs it, which is the owner's decision."""

    name = "closed_money"

    def pages(self) -> Iterator[ScanPage[MonthClosing]]:
        """Yield each closing."""
        closings = closing_rows.list_valid()
        for number, closing in enumerate(closings, 1):
            yield ScanPage([closing], number / len(closings))

    def select_suspects(self, items: list[MonthClosing]) -> list[UUID]:
        """Return every closing."""
        return [closing.closing_id for closing in items]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return a finding for each location whose money is wrong in a closing."""
        former = None
        for closing in closing_rows.list_valid():
            if closing.closing_id == key:
                return list(_judge(closing, former))
            former = closing
        return []


class ClosedStockSumCheck(Check["Month", "Month"]):
    """Checks the stored sums of the stock in every closed month. `StockBooksCheck` checks what they add up."""

    name = "closed_stock_sums"

    @cached_property
    def _catalogue(self) -> Catalogue:
        return Catalogue.read()

    def pages(self) -> Iterator[ScanPage[Month]]:
        """Yield each closed month."""
        months = list_closed_months(closing_rows.list_valid())
        for number, month in enumerate(months, 1):
            yield ScanPage([month], number / len(months))

    def select_suspects(self, items: list[Month]) -> list[Month]:
        """Return every month."""
        return items

    def inspect(self, key: Month) -> list[Finding]:
        """Return a finding if a month has sums, and they are wrong. Without them, the next report makes them."""
        stored = closed_stock_sums.find_stored(key, [one.location for one in shop.read().all_locations])
        if stored is None:
            return []
        if stored == closed_stock_sums.add_up(key, self._catalogue._replace(hidden_ids=stored.left_out_product_ids)):
            return []
        what = "The stored sums of the closed month differ from its products' books"
        repair = partial(valuation_rows.delete_closed_sums, *key)
        return [Finding(Code.CLOSED_STOCK_WRONG, what, f"closed_stock_sums {key[1]:%Y-%m}", repair=repair)]


def _judge(closing: MonthClosing, former: MonthClosing | None) -> Iterator[Finding]:
    booked = _sum_bookings(closing)
    for location in sorted({ALL, MAIN, *closing.set_up_days}):
        where = f"closed_money {closing.month:%Y-%m} {location}"
        rows = closing_rows.list_money(closing.closing_id, location, date.min, closing.last_day)
        before = closed_money.read_totals(former, location) if former else Figures()
        if not _add_up(before, rows):
            yield Finding(Code.CLOSED_MONEY_WRONG, "The closed days do not add up to the closing's totals", where)
        elif day := _find_differing_day(rows, booked[location]):
            what = f"{day} was closed with other bookings than it has now, and the next open day makes up for that"
            yield Finding(Code.CLOSED_MONEY_WRONG, what, where, Severity.NOTE)


def _add_up(before: Figures, rows: list[ClosedMoney]) -> bool:
    return bool(rows and closed_money.sum_rows(rows).add_all(before) == rows[-1].totals)


def _find_differing_day(rows: list[ClosedMoney], booked: dict[date, Figures]) -> date | None:
    frozen = {row.day: row.figures for row in rows}
    return min((day for day in {*frozen, *booked} if frozen.get(day, {}) != booked.get(day, {})), default=None)


def _sum_bookings(closing: MonthClosing) -> dict[str, dict[date, Figures]]:
    """Return, by location and day, the sum of the bookings of a closing's months that had arrived before it."""
    timezones = closed_money.keep_closed_days(closed_money.list_timezones())
    start = clocks.bounds_of_day(closing.first_month, timezones[ALL])[0] - timedelta(days=2)
    end = clocks.bounds_of_day(closing.last_day, timezones[ALL])[1] + timedelta(days=2)  # other zones' days, too
    sums = defaultdict[str, dict[date, Figures]](lambda: defaultdict(Figures))
    for position, figures in untaxed.add_to(journal.walk(start, end)):
        if figures.received_at and figures.received_at > closing.made_at:
            continue
        for location in (ALL, figures.location):
            day = clocks.day_of(position.at, timezones.get(location, timezones[ALL]))
            if closing.first_month <= day <= closing.last_day:
                sums[location][day].add_all(figures)
    return sums
