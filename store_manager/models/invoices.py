"""Invoices and credit notes. All rows are inserted once, and never change."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine import columns
from cassandra.cqlengine.usertype import UserType

from store_manager.models.base import StoreModel
from store_manager.models.exposure import hidden, shown, staff_name
from store_manager.models.parties import Party
from store_manager.money import ZERO

if TYPE_CHECKING:
    from decimal import Decimal

INVOICE, CREDIT_NOTE, QUOTE = "INVOICE", "CREDIT_NOTE", "QUOTE"
"""The kinds. A quote is printed in the form of an invoice, but it is never stored as one."""

NO_BOOKING = ""
"""The `booking` of the invoices' own rows, which therefore sort first."""

EXEMPTION_KINDS = {"INTRA_EU": "K", "EXPORT": "G", "REVERSE_CHARGE": "AE"}
"""The exemptions that have a category of their own in EN 16931."""

EDITION = 3
"""The form of the page and the XML of new invoices. What would change that of an issued one needs a new edition."""
SECOND_EDITION = 2
"""That of versions 1.3.0 and 1.4.0. It has the page of the first, and lacks the `order_reference` of the third."""

_MAX_ENTRIES = 100_000
_WRITER = "store_manager.services.orders.invoices"


def slot_of(entry: int, revision: int | None) -> int:
    """Return what tells the documents of an order apart. For the first one of a booking, that is its entry."""
    return entry + (revision or 0) * _MAX_ENTRIES


class InvoiceLine(UserType):
    """Goods on an invoice. `unit_price` buys `price_per` units. It is without tax, as `discount` and `net` are."""

    sku = columns.Text()
    name = columns.Text()
    quantity = columns.BigInt()
    unit = columns.Text()
    price_per = columns.Integer()
    unit_price = columns.Decimal()
    discount = columns.Decimal()
    net = columns.Decimal()
    taxes = columns.Map(columns.Text, columns.Decimal)
    is_gift_card = columns.Boolean()
    is_service = columns.Boolean()


class InvoiceTax(UserType):
    """A tax on an invoice, with the shop's registration `number` for it."""

    code = columns.Text()
    name = columns.Text()
    name_fr = columns.Text()
    number = columns.Text()
    percent = columns.Decimal()
    base = columns.Decimal()
    amount = columns.Decimal()
    exempt = columns.Boolean()


class Invoice(StoreModel):
    """A numbered copy of a booking. Serves: read by number, the last number of a series, `GET /invoices`.

    Partition size: 2 rows for each invoice of a month, of about 600 bytes and 100 more for each line.
    """

    __table_name__ = "invoices"
    __written_by__ = _WRITER

    series = shown(columns.Text(partition_key=True), "The month, with a mark after a restore", example="2026-11")
    booking = hidden(columns.Text(primary_key=True))
    sequence = shown(columns.Integer(primary_key=True, clustering_order="DESC"), "Its place in the series", example=7)
    change_id = hidden(columns.UUID())
    kind = shown(columns.Text(required=True), "INVOICE or CREDIT_NOTE", example=INVOICE)
    order_id = shown(columns.UUID(required=True), "The order")
    order_number = shown(columns.Text(required=True), "The order's number", example="7KQ4-M2XD")
    order_reference = shown(columns.Text(), "The order's `reference`; null before version 1.5.0", example="WEB-1001")
    entry = shown(columns.Integer(required=True), "The first entry of the sale or refund in the order", example=1)
    revision = hidden(columns.Integer())
    """Counts the documents of the booking from 0, or null. Each odd one cancels the one before."""
    edition = hidden(columns.Integer())
    """Null for the form of version 1.2.0, which has none of the columns from `seller_address` to `logo_id`."""
    corrects = shown(columns.Text(), "The document that it corrects or cancels", example="2026-11-0003")
    corrects_issued_on = hidden(columns.Date())
    location = shown(columns.Text(required=True), "Where the money changed hands", example="main")
    issued_on = shown(columns.Date(required=True), "Its date, a local day")
    issued_by = staff_name(columns.Text(), "Who issued it; null if the request needed no key")
    booked_on = shown(columns.Date(required=True), "The local day of the sale or refund")
    due_on = shown(columns.Date(), "When `on_account` has to be paid; null if nothing is due")
    seller = shown(columns.UserDefinedType(Party, required=True), "The shop")
    buyer = shown(columns.UserDefinedType(Party, required=True), "The buyer, also after the customer was deleted")
    language = shown(columns.Text(required=True), "Its usual language", example="fr")
    currency = shown(columns.Text(required=True), "ISO 4217 code of the currency", example="CAD")
    total = shown(columns.Decimal(required=True), "The amount with taxes; also positive in a credit note")
    on_account = shown(
        columns.Decimal(required=True), "The part on the customer's account, less payments before the invoice"
    )
    seller_address = hidden(columns.Text())
    buyer_address = hidden(columns.Text())
    """The lines as they are printed."""
    buyer_order_number = shown(columns.Text(), "The number of the buyer's own order", example="PO-4711")
    exemption_kind = shown(columns.Text(), "INTRA_EU, EXPORT or REVERSE_CHARGE; else null", example="EXPORT")
    delivered_on = shown(
        columns.Date(), "When the last goods were handed over; null if they were not, or it is not known"
    )
    difference = hidden(columns.Decimal())
    """What an offline till took or charged beyond the `total`; negative if less. Likewise for a refund of its sale."""
    paid_on = hidden(columns.Date())
    """When the last part was paid, if exactly the `total` was."""
    iban = hidden(columns.Text())
    logo_id = hidden(columns.UUID())
    exemption = hidden(columns.Text())
    note = hidden(columns.Text())
    reductions = hidden(columns.List(columns.Text))
    """The names of the promotions, and the reasons for the discounts."""
    taxes = hidden(columns.List(columns.UserDefinedType(InvoiceTax)))
    lines = hidden(columns.List(columns.UserDefinedType(InvoiceLine)))

    @property
    def number(self) -> str:
        """The number by which people name it, such as `2026-11-0007`."""
        return f"{self.series}-{self.sequence:04}"

    @property
    def slot(self) -> int:
        """Its position among the documents of its order, under which it is pinned and marked."""
        return slot_of(self.entry, self.revision)

    @property
    def settled(self) -> Decimal:
        """The money that had changed hands when it was issued."""
        return self.total + (self.difference or ZERO) - self.on_account

    @property
    def is_cancellation(self) -> bool:
        """Whether it only cancels the document that it `corrects`."""
        return bool((self.revision or 0) % 2)


class InvoicedBooking(StoreModel):
    """Says that a booking has its invoice in this series. Serves: issue each one once, find it by its order."""

    __table_name__ = "invoices"
    __written_by__ = _WRITER

    series = columns.Text(partition_key=True)
    booking = columns.Text(primary_key=True)
    sequence = columns.Integer(primary_key=True, clustering_order="DESC")
    """Always 0, so that a second row of the booking is refused."""
    invoice_sequence = columns.Integer()


class InvoicePin(StoreModel):
    """The series in which a booking gets its invoice. Serves: continue there after a crash, the invoices of an order.

    Partition size: 2 rows for each invoice or credit note of an order, rarely more after a restore.
    """

    __table_name__ = "invoice_pins"
    __written_by__ = _WRITER

    order_id = columns.UUID(partition_key=True)
    entry = columns.Integer(primary_key=True)
    """The `slot` of the document. The rows from 0 downwards are no pins: each lets only one pin be the next."""
    restore = columns.Text(primary_key=True)
    """The time of the store's last restore, or empty. A pin from before a restore only finds, and issues nothing."""
    series = columns.Text()


class InvoiceSeries(StoreModel):
    """The series that have begun. Serves: `GET /invoices`. Plain, idempotent writes, before the first invoice.

    Partition size: 1 row for each month with invoices, and for each restore.
    """

    __table_name__ = "invoice_series"

    scope = columns.Text(partition_key=True)
    series = columns.Text(primary_key=True, clustering_order="DESC")
