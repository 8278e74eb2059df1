"""The suppliers' bills in the journal, from the day that the owner has chosen.

A delivery credits `goods_received`, and its bill debits that account again. So the goods count once, and what stays on
the account is not billed yet, or differs from its bill.

| Step | Debit | Credit |
|---|---|---|
| a bill | `goods_received` without tax, and `purchase_tax` | `payables` |
| its payment | `payables` | `supplier_payments` |

A credit note, a void and a payment that is taken back have the opposite sides.
"""

from __future__ import annotations

from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import bills as bill_rows
from store_manager.dao import suppliers as supplier_rows
from store_manager.models.bills import BillAction, Section
from store_manager.models.locations import ALL
from store_manager.models.orders import number_of
from store_manager.services.purchasing import bills
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from datetime import date, datetime
    from decimal import Decimal

    from store_manager.models.bills import Bill, Entry
    from store_manager.services.reports.sales import DayRange

ACCOUNTS = PAYABLES, PURCHASE_TAX, SUPPLIER_PAYMENTS = ("payables", "purchase_tax", "supplier_payments")
DOCUMENTS = BILL, BILL_PAYMENT = ("bill", "bill_payment")


class Document(NamedTuple):
    """A step of a bill: what it debits to each account. A credit is negative."""

    day: date
    name: str
    debits: dict[str, Decimal]
    subject: str
    """The number and the supplier, on one line."""


def list_documents(days: DayRange, late_after: datetime | None = None) -> list[Document]:
    """Return the steps of these days, oldest first. With `late_after`, only the late ones that were made since."""
    since = shop.read().bills_exported_from
    if since is None or since > days.end:
        return []
    rows = bill_rows.list_between(bills.list_supplier_ids(), Section.BOOKED, str(max(since, days.start)), str(days.end))
    found = supplier_rows.find_many({row.supplier_id for row in rows})
    documents = [
        _describe(row, found[row.supplier_id].name, number, entry)
        for row in rows
        if days.location in (ALL, row.location)
        for number, entry in enumerate(row.entries, 1)
        if str(entry.booked_on) == row.position and (late_after is None or _is_late(entry, days, late_after))
    ]
    return sorted((one for one in documents if one.debits), key=attrgetter("day"))


def _is_late(entry: Entry, days: DayRange, late_after: datetime) -> bool:
    return entry.made_at > late_after and clocks.day_of(entry.made_at, days.timezone) > entry.booked_on


def _describe(bill: Bill, supplier: str, number: int, entry: Entry) -> Document:
    is_payment = entry.action in (BillAction.PAID, BillAction.UNPAID)
    debits = {"goods_received": bill.net, PURCHASE_TAX: bill.tax, PAYABLES: -bill.total}
    if is_payment:
        debits = {PAYABLES: bill.total, SUPPLIER_PAYMENTS: -bill.total}
    sign = -bill.sign if entry.action in (BillAction.UNPAID, BillAction.VOIDED) else bill.sign
    name = f"{BILL_PAYMENT if is_payment else BILL}/{number_of(bill.bill_id)}/{number}"
    signed = {account: amount * sign for account, amount in debits.items() if amount}
    return Document(entry.booked_on, name, signed, " ".join(f"{bill.number}, {supplier}".split()))
