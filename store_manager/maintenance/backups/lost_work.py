"""Counts the work that a store would lose by going back to an earlier time."""

from __future__ import annotations

from collections import Counter
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import invoices as invoice_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import write_times as write_time_rows
from store_manager.models import changes
from store_manager.models.invoices import NO_BOOKING, Invoice, write_number
from store_manager.services.indexes import change_log

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.orders import Order

RECORDS_KEPT_FOR = timedelta(days=3)
"""How long a till keeps its records, as `KEPT_MS` of its page says."""

CHANGES_PER_PAGE = 500

THINGS = {
    changes.PRODUCT: "products",
    changes.STOCK: "stock",
    changes.USER: "customers",
    changes.PROMOTION: "promotions",
    changes.QUOTE: "quotes",
    changes.LOCATION: "locations",
    changes.GIFT_CARD: "cards and accounts",
    changes.TILL: "drawers",
    changes.STAFF: "staff",
    changes.ACCESS_KEY: "keys and devices",
}
"""The kinds of the list of changes, without that of orders."""


def describe(since: datetime) -> Iterator[str]:
    """Yield lines that say what was done after this time (naive UTC), and what of it the tills bring back."""
    listed = list(_walk_changes(since))
    order_ids = {change.key for change in listed if change.kind == changes.ORDER}
    kept_since = max(since, clocks.now() - RECORDS_KEPT_FOR)
    at_tills = sum(_has_record(order, kept_since) for order in order_rows.find_many(order_ids).values())
    yield f"Sales and orders that are new or have changed: {len(order_ids):,}"
    yield f"  The tills bring back those of their last {RECORDS_KEPT_FOR.days} days: {at_tills:,}"
    yield f"  Lost: {len(order_ids) - at_tills:,}"

    issued = {series: list(_walk_issued(series, since)) for series in invoice_rows.list_series()}
    yield f"Invoices and credit notes that are lost, so print them first: {sum(map(len, issued.values())):,}"
    for series, sequences in sorted(issued.items()):
        if sequences:
            yield f"  {write_number(series, min(sequences))} to {write_number(series, max(sequences))}"

    counts = Counter(THINGS[change.kind] for change in listed if change.kind != changes.ORDER)
    yield f"Other changes: {counts.total():,}"
    yield from (f"  of {things}: {count:,}" for things, count in counts.most_common())
    yield "Of these, the tills bring back their own new customers, gift cards, cash movements and closings."
    yield "The rest is lost, as are changes of settings, suppliers and purchase orders. Erasures and voids stay."


def _walk_changes(since: datetime) -> Iterator[changes.Change]:
    cursor = None
    while True:
        page = change_log.find_page(limit=CHANGES_PER_PAGE, cursor=cursor, since=since)
        yield from page.items
        cursor = page.next
        if cursor is None:
            return


def _walk_issued(series: str, since: datetime) -> Iterator[int]:
    """Yield the sequences that a series got after this time. An invoice has only a date, but is written only once."""
    for sequence in range(invoice_rows.find_last_sequence(series), 0, -1):
        key = {"series": series, "booking": NO_BOOKING, "sequence": sequence}
        written_at = write_time_rows.read_write_time(Invoice, "issued_on", key)
        if written_at and written_at < since:
            return
        yield sequence


def _has_record(order: Order, kept_since: datetime) -> bool:
    """Tell whether a till has booked money of an order lately. Its record has the whole order."""
    return any(entry.till and entry.at >= kept_since for entry in order.entries)
