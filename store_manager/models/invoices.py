"""Invoices and credit notes. All rows are inserted once, and never change."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from cassandra.cqlengine import columns
from cassandra.cqlengine.usertype import UserType

from store_manager.models.base import StoreModel
from store_manager.models.exposure import hidden, shown, staff_name
from store_manager.models.parties import Party
from store_manager.models.text_enums import TextEnum
from store_manager.money import ZERO

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import date
    from decimal import Decimal
    from uuid import UUID

INVOICE, CREDIT_NOTE, QUOTE = "INVOICE", "CREDIT_NOTE", "QUOTE"
"""The kinds. A quote is printed in the form of an invoice, but it is never stored as one."""

NO_BOOKING = ""
"""The `booking` of the invoices' own rows, which therefore sort first."""

EXEMPTION_KINDS = {"INTRA_EU": "K", "EXPORT": "G", "REVERSE_CHARGE": "AE"}
"""The exemptions that have a category of their own in EN 16931."""

EDITION = 4
"""The form of the page and the XML of new invoices. What would change that of an issued one needs a new edition."""
THIRD_EDITION = 3
"""That of version 1.5.0. It has no delivery address, and does not cite the exemption of a small French firm."""
SECOND_EDITION = 2
"""That of versions 1.3.0 and 1.4.0. It has the page of the first, and lacks the `order_reference` of the third."""

REQUEST_SLOT = 1
"""A collective invoice also takes this slot of its `change_id`, by which a repeated request finds it."""

ANNOUNCEMENTS = -1_000_000
"""Less the version of an order, this is the `entry` of an `InvoicePin` that announces a change of its customer."""

_MAX_ENTRIES = 100_000
_WRITER = "store_manager.services.orders.invoices"


class PaymentStatus(TextEnum):
    """How an invoice stands today. It is derived, and never stored."""

    UNPAID = "UNPAID"
    OVERDUE = "OVERDUE"
    PAID = "PAID"
    WRITTEN_OFF = "WRITTEN_OFF"
    REFUNDED = "REFUNDED"
    CANCELLED = "CANCELLED"


class Misfit(TextEnum):
    """Why a sale can't be on a collective invoice."""

    NOT_PAID = "NOT_PAID"
    NOT_ON_ACCOUNT = "NOT_ON_ACCOUNT"
    OTHER_MONTH = "OTHER_MONTH"
    OTHER_LOCATION = "OTHER_LOCATION"
    OTHER_TAXES = "OTHER_TAXES"
    TOO_MANY_LINES = "TOO_MANY_LINES"
    INTERRUPTED = "INTERRUPTED"


def slot_of(entry: int, revision: int | None) -> int:
    """Return what tells the documents of an order apart. For the first one of a booking, that is its entry."""
    return entry + (revision or 0) * _MAX_ENTRIES


def write_number(series: str, sequence: int) -> str:
    """Return the number by which people name a document, such as `2026-11-0007`."""
    return f"{series}-{sequence:04}"


class Mark(NamedTuple):
    """Says which document has a slot of an order. Reading it costs less than reading the document."""

    slot: int
    series: str
    sequence: int

    @property
    def number(self) -> str:
        """The number of the document."""
        return write_number(self.series, self.sequence)

    @property
    def entry(self) -> int:
        """The first entry of the sale or refund in the order."""
        return self.slot % _MAX_ENTRIES

    @property
    def revision(self) -> int:
        """How many documents the sale or refund had before this one."""
        return self.slot // _MAX_ENTRIES

    @property
    def is_cancellation(self) -> bool:
        """Whether the document only cancels the one before."""
        return bool(self.revision % 2)


class SaleOfLine(UserType):
    """The sale to which a line of a collective invoice belongs. A single invoice has columns of these names."""

    order_id = columns.UUID()
    order_number = columns.Text()
    order_reference = columns.Text()
    entry = columns.Integer()
    revision = columns.Integer()
    booked_on = columns.Date()
    delivered_on = columns.Date()


SALE_FIELDS = ("order_id", "order_number", "order_reference", "entry", "revision", "booked_on", "delivered_on")


class Destination(UserType):
    """Where the goods of a sale went, if that is not the buyer's address. `printed` has its lines after the name."""

    name = columns.Text()
    street = columns.Text()
    postcode = columns.Text()
    city = columns.Text()
    province = columns.Text()
    country = columns.Text()
    printed = columns.Text()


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
    sale = columns.UserDefinedType(SaleOfLine)
    """Null unless the invoice is collective."""
    destination = columns.UserDefinedType(Destination)
    """Only the first line of a sale has it, because the table is too wide for a further column."""


@dataclass(frozen=True)
class InvoicedSale:
    """A sale on an invoice, or the refund on a credit note."""

    order_id: UUID
    order_number: str
    order_reference: str | None
    entry: int
    revision: int | None
    booked_on: date
    delivered_on: date | None
    lines: Sequence[InvoiceLine]

    @classmethod
    def of(cls, source: Invoice | SaleOfLine, lines: Sequence[InvoiceLine]) -> InvoicedSale:
        """Return the sale that a single invoice, or a line of a collective one, names."""
        return cls(**{name: source[name] for name in SALE_FIELDS}, lines=lines)

    @property
    def slot(self) -> int:
        """The position of the document among those of the order, under which it is pinned and marked."""
        return slot_of(self.entry, self.revision)

    @property
    def destination(self) -> Destination | None:
        """Where its goods went, unless that is the buyer's address."""
        return self.lines[0].destination if self.lines else None

    @property
    def total(self) -> Decimal:
        """The amount with taxes."""
        return sum((line.net + sum((line.taxes or {}).values()) for line in self.lines), ZERO)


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
    """A numbered copy of a booking, or of several sales. Serves: read by number, the last number, `GET /invoices`.

    The lines of a collective invoice name their sales. Its columns for the order are those of the first sale.
    Partition size: 1 row for each invoice of a month, of about 600 bytes and 100 more for each line, and its marks.
    """

    __table_name__ = "invoices"
    __written_by__ = _WRITER

    series = shown(columns.Text(partition_key=True), "The month, with a mark after a restore", example="2026-11")
    booking = hidden(columns.Text(primary_key=True))
    sequence = shown(columns.Integer(primary_key=True, clustering_order="DESC"), "Its place in the series", example=7)
    change_id = hidden(columns.UUID())
    kind = shown(columns.Text(required=True), "INVOICE or CREDIT_NOTE", example=INVOICE)
    order_id = shown(columns.UUID(required=True), "The order; of several, the first")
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
    booked_on = shown(columns.Date(required=True), "The local day of the (last) sale or refund")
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
        return write_number(self.series, self.sequence)

    @property
    def is_collective(self) -> bool:
        """Whether it is an invoice of chosen sales on account, or the cancellation of one."""
        return any(line.sale is not None for line in self.lines[:1])

    @property
    def sales(self) -> list[InvoicedSale]:
        """What it is a copy of, oldest first."""
        if not self.is_collective:
            return [InvoicedSale.of(self, self.lines)]
        by_order = [list(lines) for _, lines in groupby(self.lines, attrgetter("sale.order_id"))]
        return [InvoicedSale.of(lines[0].sale, lines) for lines in by_order]

    @property
    def destination(self) -> Destination | None:
        """Where all its goods went, if that is one place and not the buyer's address."""
        first, *others = (sale.destination for sale in self.sales)
        return first if all(other == first for other in others) else None

    @property
    def destination_country(self) -> str:
        """The country to which the goods of its first sale went."""
        return str((self.sales[0].destination or self.buyer).country)

    @property
    def has_edition_4(self) -> bool:
        """Whether it has the fourth edition, or a later one."""
        return (self.edition or 0) > THIRD_EDITION

    @property
    def period(self) -> tuple[date, date]:
        """The first and the last day on which something of it was sold or handed over."""
        days = [day for sale in self.sales for day in (sale.booked_on, sale.delivered_on) if day]
        return min(days), max(days)

    @property
    def slots(self) -> list[tuple[UUID, int]]:
        """The slots that no other document can have, each after the id of its order."""
        of_sales = [(sale.order_id, sale.slot) for sale in self.sales]
        has_request = self.is_collective and not self.is_cancellation
        return [*of_sales, (self.change_id, REQUEST_SLOT)] if has_request else of_sales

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
    """Or the `change_id` of a collective invoice."""
    entry = columns.Integer(primary_key=True)
    """The slot of the document. The rows from 0 downwards are no pins: each lets only one pin be the next.

    The rows below `ANNOUNCEMENTS` announce a change of the customer, one for each version of the order.
    """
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


class MissingCreditNote(StoreModel):
    """A refund of invoiced goods that may lack its credit note. Serves: the list of those that wait for a person.

    Plain, idempotent writes. A row may outlast its cause, so readers check the order and its documents. Scope `all`.
    Partition size: 1 short row for each such refund and each waiver, which is usually none.
    """

    __table_name__ = "missing_credit_notes"

    scope = columns.Text(partition_key=True)
    order_id = columns.UUID(primary_key=True)
    entry = columns.Integer(primary_key=True)
    """The first entry of the refund in the order."""
    listed_at = columns.DateTime()
    waived_at = columns.DateTime()
    """When an owner decided to do without the credit note. Such a row stays until the sale gets another invoice."""
