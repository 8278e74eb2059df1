"""Audit of the invoices: no number is missing, none is issued twice, and each has the amount of its booking."""

from __future__ import annotations

from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.dao import invoices as invoice_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding
from store_manager.models.invoices import Invoice
from store_manager.services.money import bookings
from store_manager.services.orders import invoices

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage
    from store_manager.models.orders import Order


class InvoiceCheck(Check[Invoice, str]):
    """Checks every series. Its rows never change, so nothing is ever in flight."""

    name = "invoices"

    def pages(self) -> Iterator[ScanPage[Invoice]]:
        """Yield the keys of the series."""
        return scanned_rows.scan_keys(Invoice, size=1)

    def select_suspects(self, items: list[Invoice]) -> list[str]:
        """Return all series."""
        return [row.series for row in items]

    def inspect(self, key: str) -> list[Finding]:
        """Return what is wrong with a series."""
        found, where, present = list[Finding](), f"invoices {key}", set[int]()
        marked = invoice_rows.list_bookings(key)  # first, so that each of these has its invoice by now
        listed = invoices.walk_series(key)
        while some := list(islice(listed, scanned_rows.MAX_KEYS)):
            orders = scanned_rows.find_orders({one.order_id for one in some})
            found += [finding for one in some for finding in _judge(one, orders.get(one.order_id))]
            present |= {one.sequence for one in some}
        if missing := sorted(set(range(1, max([0, *present, *marked.values()]) + 1)) - present):
            found.append(Finding(Code.INVOICE_NUMBER_WRONG, f"It lacks the numbers {missing[:20]}", where))
        if key not in invoice_rows.list_series():
            repair = partial(invoice_rows.add_series, key)
            found.append(Finding(Code.LISTING_MISSING, "The list of invoices lacks this series", where, repair=repair))
        return found


def _judge(invoice: Invoice, order: Order | None) -> Iterator[Finding]:
    where = f"invoices {invoice.number}"
    numbers = [one.number for one in invoices.list_of_order(invoice.order_id) if one.slot == invoice.slot]
    if numbers != [invoice.number]:
        yield Finding(Code.INVOICE_NUMBER_WRONG, f"Its booking has the invoices {numbers}", where)
    items = [one.items for one in bookings.of_order(order) if one.entries[0].number == invoice.entry] if order else []
    booked = sum(item.amount for item in items[0]) if items else None
    added = sum(line.net for line in invoice.lines) + sum(tax.amount for tax in invoice.taxes)
    if not invoice.total == booked == added:
        what = f"Its total is {invoice.total}, its lines and taxes make {added}, and {booked} was booked"
        yield Finding(Code.INVOICE_WRONG, what, where)
