"""Audit of the invoices: no number is missing, none is issued twice, and each has the amount of its bookings.

Each refund of invoiced goods has its credit note, or is listed as lacking it.
"""

from __future__ import annotations

from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.dao import invoices as invoice_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding, inspect_repeatedly
from store_manager.models.invoices import INVOICE, Invoice, MissingCreditNote
from store_manager.money import ZERO
from store_manager.services.money import bookings
from store_manager.services.orders import credit_notes, invoices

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
            found += [finding for one in some for finding in self._judge_refunds(one, orders)]
            present |= {one.sequence for one in some}
        if missing := sorted(set(range(1, max([0, *present, *marked.values()]) + 1)) - present):
            found.append(Finding(Code.INVOICE_NUMBER_WRONG, f"It lacks the numbers {missing[:20]}", where))
        if key not in invoice_rows.list_series():
            repair = partial(invoice_rows.add_series, key)
            found.append(Finding(Code.LISTING_MISSING, "The list of invoices lacks this series", where, repair=repair))
        return found

    def _judge_refunds(self, invoice: Invoice, orders: Mapping[UUID, Order]) -> Iterator[Finding]:
        """Yield the unlisted refunds without a credit note. Those of an earlier edition had to be asked for."""
        if invoice.kind != INVOICE or invoice.is_cancellation or not invoice.has_edition_4:
            return
        for sale in invoice.sales:
            if sale.order_id in orders and credit_notes.list_refunds(orders[sale.order_id]):
                yield from inspect_repeatedly(partial(self._find_unlisted, sale.order_id))

    def _find_unlisted(self, order_id: UUID) -> list[Finding]:
        order = order_rows.find(order_id, serial=True)
        if order is None or not order.head.settled:
            return []
        listed = {row.entry for row in invoice_rows.list_missing_of_order(order_id)}
        return [
            Finding(
                Code.LISTING_MISSING,
                "The refund has no credit note, and is not listed as lacking it",
                f"missing_credit_notes {order_id} {refund.entry}",
                self.grace.with_recovery().judge_severity(refund.booking.position.at),
                partial(credit_notes.list_as_missing, [refund]),
            )
            for refund in credit_notes.list_uncredited(order)
            if refund.entry not in listed
        ]


class MissingCreditNoteCheck(Check[MissingCreditNote, "UUID"]):
    """Checks that the refunds which are listed as lacking their credit note do lack it, or have a waiver."""

    name = "missing_credit_notes"

    def pages(self) -> Iterator[ScanPage[MissingCreditNote]]:
        """Yield the rows."""
        return scanned_rows.scan_table(MissingCreditNote)

    def select_suspects(self, items: list[MissingCreditNote]) -> list[UUID]:
        """Return all their orders."""
        return [row.order_id for row in items]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return the needless rows of an order."""
        rows = invoice_rows.list_missing_of_order(key)
        needed = {refund.entry for refund in credit_notes.select_missing(key, rows)}
        return [
            Finding(
                Code.LISTING_DEAD,
                "The refund lacks no credit note",
                f"missing_credit_notes {key} {row.entry}",
                self.grace.with_recovery().judge_severity(row.listed_at),
                partial(invoice_rows.remove_missing, key, row.entry),
            )
            for row in rows
            if row.entry not in needed and not row.waived_at
        ]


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
