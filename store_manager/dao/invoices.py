"""The invoices, their series, the pins that lead from an order to them, and the missing credit notes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks, conditional
from store_manager.dao import listings as listing_rows
from store_manager.dao.versioned import MAX_KEYS
from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.models.invoices import (
    ANNOUNCEMENTS,
    NO_BOOKING,
    Invoice,
    InvoicedBooking,
    InvoicePin,
    InvoiceSeries,
    Mark,
    MissingCreditNote,
)

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from uuid import UUID

AFTER_ALL = 2**31 - 1

_INVOICES = Invoice.objects.filter(series=param(), booking=NO_BOOKING)
_FIND = prepare(_INVOICES.filter(sequence=param()))
_LAST = prepare(_INVOICES.only(["sequence"]).limit(1))
_LIST = prepare(_INVOICES.filter(sequence__lt=param("before")).limit(param()))
_INSERT = prepare(Invoice.objects.if_not_exists().insert())

_FIND_BOOKING = prepare(InvoicedBooking.objects.filter(**params("series", "booking"), sequence=0))
_LIST_BOOKINGS = prepare(InvoicedBooking.objects.filter(series=param(), booking__gt=NO_BOOKING).limit(None))
_INSERT_BOOKING = prepare(InvoicedBooking.objects.if_not_exists().insert())

_LIST_PINS = prepare(InvoicePin.objects.filter(order_id=param(), entry__gt=0))
_LIST_PINS_OF_ORDERS = prepare(InvoicePin.objects.filter(order_id__in=param("keys"), entry__gt=0).limit(None))
_PIN = prepare(InvoicePin.objects.if_not_exists().insert())
_FIND_PIN = prepare(InvoicePin.objects.filter(**params("order_id", "entry"), restore=""))

_MISSING = MissingCreditNote.objects.filter(scope=listing_rows.ALL)
_LIST_MISSING = prepare(_MISSING.limit(None))
_LIST_MISSING_OF_ORDER = prepare(_MISSING.filter(order_id=param()))
_ADD_MISSING = prepare(MissingCreditNote.objects.insert())
_REMOVE_MISSING = prepare(_MISSING.filter(**params("order_id", "entry")).delete())

_LIST_SERIES = prepare(InvoiceSeries.objects.filter(scope=listing_rows.ALL))
_ADD_SERIES = prepare(InvoiceSeries.objects.insert())


def booking_of(order_id: UUID, slot: int) -> str:
    """Return the key that marks a slot of an order in a series."""
    return f"{order_id}/{slot}"


def find(series: str, sequence: int, *, serial: bool = False) -> Invoice | None:
    """Return an invoice, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (series).
    """
    return _FIND.one(series=series, sequence=sequence, level=conditional.SERIAL if serial else None)


def find_mark(pin: InvoicePin, *, serial: bool = False) -> Mark | None:
    """Return which document has a pin's slot in its series, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (series).
    """
    booking = booking_of(pin.order_id, pin.entry)
    row = _FIND_BOOKING.one(series=pin.series, booking=booking, level=conditional.SERIAL if serial else None)
    return Mark(pin.entry, pin.series, row.invoice_sequence) if row else None


def find_last_sequence(series: str) -> int:
    """Return how many invoices a series has.

    Consistency: SERIAL. Idempotent. Partition: (series).
    """
    last = _LAST.one(series=series, level=conditional.SERIAL)
    return last.sequence if last else 0


def list_before(series: str, before: int, limit: int) -> list[Invoice]:
    """Return the invoices before a sequence, the last one first.

    Consistency: the read level. Idempotent. Partition: (series).
    """
    return _LIST.all(series=series, before=before, limit=limit)


def list_bookings(series: str) -> dict[str, int]:
    """Return the sequence of each booking of a series.

    Consistency: the read level. Idempotent. Partition: (series).
    """
    return {row.booking: row.invoice_sequence for row in _LIST_BOOKINGS.all(series=series)}


def insert(invoice: Invoice) -> bool:
    """Write an invoice unless its number or one of its slots is taken in the series. Return whether it was applied.

    Consistency: LWT on the absence of all rows. Safe to send again. Partition: (series).
    """
    marks = [
        InvoicedBooking(series=invoice.series, booking=booking_of(*slot), sequence=0, invoice_sequence=invoice.sequence)
        for slot in invoice.slots
    ]

    def was_written() -> bool:
        row = find(invoice.series, invoice.sequence, serial=True)
        return row is not None and row.change_id == invoice.change_id and row.slots == invoice.slots

    return conditional.apply(lambda: run_batch([_INSERT.part(invoice), *map(_INSERT_BOOKING.part, marks)]), was_written)


def list_pins(order_id: UUID, *, serial: bool = False) -> list[InvoicePin]:
    """Return the pins of an order, by entry.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (order_id).
    """
    return _LIST_PINS.all(order_id=order_id, level=conditional.SERIAL if serial else None)


def list_pins_of_orders(order_ids: Iterable[UUID]) -> list[InvoicePin]:
    """Return the pins of these orders. Those of one order come by entry.

    Consistency: the read level. Idempotent. Partitions: each (order_id), `MAX_KEYS` a statement.
    """
    return [row for keys in chunks.split(order_ids, MAX_KEYS) for row in _LIST_PINS_OF_ORDERS.all(keys=keys)]


def pin(wanted: InvoicePin, earlier: int) -> bool:
    """Write a pin unless its order has more than `earlier` pins since the restore. False may also mean it was written.

    Consistency: LWT on the absence of the pin and its turn. Safe to send again. Partition: (order_id).
    """
    turn = wanted.replace(entry=-earlier)
    return conditional.apply(lambda: run_batch([_PIN.part(wanted), _PIN.part(turn)]), lambda: False)


def announce_change(order_id: UUID, version: int) -> None:
    """Note that this version of an order may get another customer.

    Consistency: LWT on the absence of the row. Idempotent. Partition: (order_id).
    """
    row = InvoicePin(order_id=order_id, entry=ANNOUNCEMENTS - version, restore="", series="")
    conditional.apply(lambda: _PIN.run(row), lambda: True)


def is_change_announced(order_id: UUID, version: int) -> bool:
    """Tell whether this version of an order may get another customer.

    Consistency: SERIAL. Idempotent. Partition: (order_id).
    """
    return _FIND_PIN.one(order_id=order_id, entry=ANNOUNCEMENTS - version, level=conditional.SERIAL) is not None


def list_series() -> list[str]:
    """Return the series, the newest first.

    Consistency: the read level. Idempotent. Partition: (scope).
    """
    return [row.series for row in _LIST_SERIES.all()]


def add_series(series: str) -> None:
    """List a series.

    Consistency: the write level. Idempotent. Partition: (scope).
    """
    _ADD_SERIES.run(scope=listing_rows.ALL, series=series)


def list_missing() -> list[MissingCreditNote]:
    """Return all refunds that may lack their credit note.

    Consistency: the read level. Idempotent. Partition: (scope).
    """
    return _LIST_MISSING.all()


def list_missing_of_order(order_id: UUID) -> list[MissingCreditNote]:
    """Return the refunds of an order that may lack their credit note.

    Consistency: the read level. Idempotent. Partition: (scope).
    """
    return _LIST_MISSING_OF_ORDER.all(order_id=order_id)


def add_missing(order_id: UUID, entry: int, at: datetime, *, waived_at: datetime | None = None) -> None:
    """List a refund that may lack its credit note. It replaces an earlier row, and so ends that row's waiver.

    Consistency: the write level. Idempotent. Partition: (scope).
    """
    _ADD_MISSING.run(scope=listing_rows.ALL, order_id=order_id, entry=entry, listed_at=at, waived_at=waived_at)


def remove_missing(order_id: UUID, entry: int) -> None:
    """Take a refund off the list of those that may lack their credit note.

    Consistency: the write level. Idempotent. Partition: (scope).
    """
    _REMOVE_MISSING.run(order_id=order_id, entry=entry)
