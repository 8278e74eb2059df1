"""The closings of months. A closed month never changes, and later facts show on the first open day."""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.frozen_columns import FrozenMap
from store_manager.models.text_enums import TextEnum

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

BOOK = "store"
"""The only partition."""


class ClosingAction(TextEnum):
    """What a row of `MonthClosing` records."""

    CLOSED = "CLOSED"
    REOPENED = "REOPENED"
    """Ends the newest valid closing, whose rows stay."""


def next_month(month: date) -> date:
    """Return the first day of the month after a day's."""
    return (month.replace(day=1) + timedelta(days=31)).replace(day=1)


class MonthClosing(StoreModel):
    """A closing or a reopening, numbered in their order. Serves: which days are closed, and by whom.

    Owned by LWT: a row is inserted if its number is free, and never changes. It is a closing's last write.

    Partition size: about 12 rows a year.
    """

    __table_name__ = "month_closings"
    __written_by__ = "store_manager.services.reports.month_closings"

    book = columns.Text(partition_key=True)
    number = columns.Integer(primary_key=True)
    action = columns.Text()
    closing_id = columns.UUID()
    first_month = columns.Date()
    month = columns.Date()
    """The first day of the earliest month that it has figures of, and that of the last month that it closes."""
    made_at = columns.DateTime()
    made_by = columns.Text()
    currency = columns.Text()
    timezones = FrozenMap(columns.Text(), columns.Text())
    """The time zone of each location, and that of `all`. Its months keep them."""
    set_up_days = FrozenMap(columns.Text(), columns.Date())
    """The last day of each location's set-up, as the closing has used it."""

    @property
    def last_day(self) -> date:
        """The last day that it closes."""
        return self.first_open_day - timedelta(days=1)

    @property
    def first_open_day(self) -> date:
        """The day on which later facts of its months show."""
        return next_month(self.month)


def list_closed_months(
    closings: Iterable[MonthClosing], first: date = date.min, last: date = date.max
) -> list[tuple[UUID, date]]:
    """Return the months of these closings that have any of these days, each with its closing's id."""
    months = []
    for closing in closings:
        month = max(closing.first_month, first.replace(day=1))
        while month <= min(closing.month, last):
            months.append((closing.closing_id, month))
            month = next_month(month)
    return months


class ClosedMoney(StoreModel):
    """The journal's sum of a closed day. Serves: takings, taxes and the journal of closed days, and the audit.

    Plain writes, before the `MonthClosing` that makes them valid. A row never changes afterwards.

    Partition size: 1 row of about 1 kB for each day with bookings. A first closing may have years of them.
    """

    __table_name__ = "closed_money"

    closing_id = columns.UUID(partition_key=True)
    location = columns.Text(partition_key=True)
    """A location, whose time zone gave the days, or `all` with the days of the main location."""
    day = columns.Date(primary_key=True)
    figures = FrozenMap(columns.Text(), columns.Decimal())
    corrections = FrozenMap(columns.Text(), columns.Decimal())
    """Only on a closing's first day: what was booked for earlier months after they had been closed."""
    totals = FrozenMap(columns.Text(), columns.Decimal())
    """Only on its last day: the running totals at the end. The three maps have the keys of `Figures`."""
