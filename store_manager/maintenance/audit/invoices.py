"""Audit of the invoices: no number is missing, none is issued twice, and each has the amount of its bookings."""

from __future__ import annotations

from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.dao import invoices as invoice_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding
from store_manager.models.invoices import Invoice
from store_manager.money import ZERO
from store_manager.services.money import bookings
from store_manager.services.orders import invoices

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from decimal import Decimal
    from uuid import UUID

    from store_manager.dao.scans import ScanPage
    from store_manager.models.invoices import InvoicedSale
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
            orders = scanned_rows.find_orders({sale.order_id for one in some for sale in one.sales})
            found += [finding for one in some for finding in _judge(one, orders)]
            present |= {one.sequence for one in some}
        if missing := sorted(set(range(1, max([0, *present, *marked.values()]) + 1)) - present):
            found.append(Finding(Code.INVOICE_NUMBER_WRONG, f"It lacks the numbers {missing[:20]}", where))
        if key not in invoice_rows.list_series():
            repair = partial(invoice_rows.add_series, key)
            found.append(Finding(Code.LISTING_MISSING, "The list of invoices lacks this series", where, repair=repair))
        return found


def _judge(invoice: Invoice, orders: Mapping[UUID, Order]) -> Iterator[Finding]:
    where, booked = f"invoices {invoice.number}", ZERO
    for sale in invoice.sales:
        numbers = [mark.number for mark in invoices.list_marks(sale.order_id) if mark.slot == sale.slot]
        if numbers != [invoice.number]:
            what = f"Its booking of order {sale.order_number} has the invoices {numbers}"
            yield Finding(Code.INVOICE_NUMBER_WRONG, what, where)
        booked += _sum_booked(sale, orders.get(sale.order_id))
    added = sum(line.net for line in invoice.lines) + sum(tax.amount for tax in invoice.taxes)
    if lacking := [sale.order_number for sale in invoice.sales if sale.order_id not in orders]:
        yield Finding(Code.INVOICE_WRONG, f"It names the orders {lacking}, which do not exist", where)
    elif not invoice.total == booked == added:
        what = f"Its total is {invoice.total}, its lines and taxes make {added}, and {booked} was booked"
        yield Finding(Code.INVOICE_WRONG, what, where)


def _sum_booked(sale: InvoicedSale, order: Order | None) -> Decimal:
    found = [one for one in bookings.of_order(order) if one.entries[0].number == sale.entry] if order else []
    return sum((item.amount for booking in found for item in booking.items), ZERO)
