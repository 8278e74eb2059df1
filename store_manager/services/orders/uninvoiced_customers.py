"""Which customers wait for an invoice of their sales on account."""

from __future__ import annotations

from collections import defaultdict
from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import users as user_rows
from store_manager.database import context
from store_manager.errors import field_error
from store_manager.money import ZERO
from store_manager.services.money import account_listing, accounts
from store_manager.services.orders import collective_invoices

if TYPE_CHECKING:
    from datetime import date, tzinfo
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.gift_cards import CustomerAccount

MAX_DAYS = 366
"""How far back the report reaches, because it reads every sale on account of that time."""

MAX_ACCOUNTS = 50
"""One response reads the histories of at most so many."""


class Waiting(NamedTuple):
    """The sales of one customer and month that have no invoice."""

    user_id: UUID
    name: str
    month: str
    sales: int
    total: Decimal


class Report(NamedTuple):
    """Those who wait, of some accounts. With `next`, more may follow."""

    customers: list[Waiting]
    next: UUID | None


def read(first_day: date | None, timezone: tzinfo, after: UUID | None = None) -> Report:
    """Return the sales without an invoice that were charged from a day on, for the accounts that follow this card.

    By default, that day is the first of last month. Raises `RequestInvalid` for one more than `MAX_DAYS` ago.
    """
    today = clocks.day_of(clocks.now(), timezone)
    end_of_last_month = today - timedelta(days=today.day)
    first_day = first_day or end_of_last_month.replace(day=1)
    if (today - first_day).days > MAX_DAYS:
        raise field_error("from", f"must be at most {MAX_DAYS} days ago")
    allowed_s = context.require_time()
    found: list[Waiting] = []
    for examined, account in enumerate(account_listing.walk(after), 1):
        found += _list_waiting(account, first_day, timezone)
        if examined == MAX_ACCOUNTS or context.require_time() < allowed_s / 2:
            return Report(found, account.card_id)
    return Report(found, None)


def _list_waiting(account: CustomerAccount, first_day: date, timezone: tzinfo) -> list[Waiting]:
    """Return an entry for each month, the earliest first. An erased customer waits for nothing."""
    user_id = account.account_of
    start, _ = clocks.bounds_of_day(first_day, timezone)
    charges = accounts.list_items_by_order(account.card_id)
    recent = [order_id for order_id, items in charges.items() if any(item.source.at >= start for item in items)]
    totals = defaultdict(list)
    for sale in collective_invoices.select_uninvoiced(recent, user_id, charges, timezone):
        totals[f"{sale.booked_on:%Y-%m}"].append(sale.total)
    name = user_rows.find_names([user_id]).get(user_id) if totals else None
    if name is None:
        return []
    return [Waiting(user_id, name, month, len(each), sum(each, ZERO)) for month, each in sorted(totals.items())]
