"""Invoices and credit notes: issue, cancel, read, list. Each is a numbered copy of one booking, and books nothing.

Invariant: a booking has at most one invoice that stands, a series has no gap, and an invoice never changes. A wrong one
is cancelled by a copy of the opposite kind. The documents of a booking take turns, and each has a slot of its own.

1. A conditional write pins the slot to a series. Every later request continues there, also in the next month. So does
   every other document of the order until that one is issued: only within a series can two of them exclude each other.
2. One conditional batch inserts the invoice under the next number, and the row that marks its slot.

A crash before step 2 has used no number, so nothing needs recovery. A restored store does not know which numbers were
issued after its backup. So it begins a new series, and issues nothing under the pins from before.
"""

from __future__ import annotations

import re
from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple
from uuid import uuid4
from zoneinfo import ZoneInfo

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import invoices as invoice_rows
from store_manager.dao import users as user_rows
from store_manager.errors import Conflict, Contended, InvoiceExists, NotFound, OrderStateConflict, field_error
from store_manager.models.claims import ResourceState
from store_manager.models.handovers import HandoverKind
from store_manager.models.intents import Scope
from store_manager.models.invoices import (
    CREDIT_NOTE,
    EDITION,
    INVOICE,
    NO_BOOKING,
    QUOTE,
    SECOND_EDITION,
    Invoice,
    InvoicePin,
)
from store_manager.models.order_money import EntryKind
from store_manager.models.orders import OrderStatus
from store_manager.models.parties import Party
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.documents.intents import Intent
from store_manager.services.money import accounts, bookings, receipts
from store_manager.services.orders import baskets, invoice_contents, lifecycle, money_taken, refusals
from store_manager.services.orders.invoice_contents import ChosenDetails
from store_manager.services.requests import outcomes, paging
from store_manager.services.shop import locations, shop
from store_manager.services.system import restores, upgrades

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date, datetime, tzinfo
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.services.shop.values import Shop

_NUMBER = re.compile(r"(\d{4}-\d\d(?:-R\d{10})?)-(\d{1,9})", re.ASCII)
_CURSOR = re.compile(r"\d{6}(R\d{10})?/\d{1,9}")
_PORTION = 50


def issue(
    order_id: UUID, timezone: tzinfo, entry: int | None = None, details: ChosenDetails | None = None
) -> tuple[Invoice, bool]:
    """Return the invoice of a sale or the credit note of a refund, and whether this call has issued it.

    Raises `OrderNotFound`, `NotFound` for an unknown entry, `OrderStateConflict`, `InvoiceDetailsMissing`,
    `InvoiceExists` if it has other details, `OperationNotAllowed` and `UpgradeUnfinished`.
    """
    upgrades.TO_1_2.require_finished("An invoice")
    edition = _choose_edition()
    order = lifecycle.get(order_id, serial=True)
    was_sold = OrderStatus.PAID in order.head.reached or order.head.status == OrderStatus.FULFILLED
    if entry is None and not was_sold:
        locations.require_allowed(order.location)
        raise refusals.step_error(order, refusals.Step.INVOICE)
    booking = receipts.choose_booking(order, entry)
    locations.require_allowed(order.location, booking.figures.location)
    details = (details or ChosenDetails()).cleaned()
    latest = _find_latest(order_id, serial=True)
    invoice = latest.get(booking.entries[0].number)
    is_new = False
    if invoice is None or invoice.is_cancellation:
        draft = _draft(order, booking, details, latest, timezone, edition)
        revision = invoice.revision + 1 if invoice else None
        invoice, is_new = _number(draft.replace(revision=revision), timezone)
    if details.list_differences(invoice):
        raise InvoiceExists(f"{invoice.number} was already issued to {invoice.buyer.name}, with other details.")
    return invoice, is_new


def cancel(number: str, timezone: tzinfo) -> tuple[Invoice, bool]:
    """Return the document that cancels an invoice or a credit note, and whether this call has issued it.

    Raises `NotFound`, `OperationNotAllowed`, `Conflict` and `UpgradeUnfinished`.
    """
    upgrades.TO_1_3.require_finished("The cancellation of an invoice")
    wrong = get(number)
    if wrong.is_cancellation:
        raise Conflict(f"{wrong.number} is itself a cancellation. Issue the document again instead.")
    if done := find_cancellation(wrong, serial=True):
        return done, False
    draft = wrong.replace(
        kind=CREDIT_NOTE if wrong.kind == INVOICE else INVOICE,
        revision=(wrong.revision or 0) + 1,
        edition=_choose_edition() if wrong.edition else None,  # the first edition lacks columns of the later ones
        corrects=wrong.number,
        corrects_issued_on=wrong.issued_on,
        due_on=None,
        iban=None,
        note=None,
    )
    _require_in_turn(draft)
    return _number(draft, timezone)


def _choose_edition() -> int | None:
    """Return the latest edition that every running server can show. None is the first."""
    if upgrades.TO_1_5.is_finished_by_now():
        return EDITION
    return SECOND_EDITION if upgrades.TO_1_3.is_finished() else None


def _require_in_turn(draft: Invoice) -> None:
    """Raise `Conflict` if a draft would leave a credit note that corrects a cancelled invoice."""
    others = standing(draft.order_id, serial=True).values()
    if draft.is_cancellation:
        if notes := [one.number for one in others if one.corrects == draft.corrects]:
            raise Conflict(f"First cancel the credit notes of invoice {draft.corrects}: {', '.join(notes)}.")
    elif draft.corrects not in (one.number for one in others):
        raise OrderStateConflict(f"Invoice {draft.corrects} has just been cancelled: first issue it again.")


def _draft(
    order: Order,
    booking: bookings.Booking,
    details: ChosenDetails,
    latest: dict[int, Invoice],
    timezone: tzinfo,
    edition: int | None,
) -> Invoice:
    """Return the invoice of a sale or the credit note of a refund, without what `_number` adds.

    `latest` has the last document of each of the order's bookings. A credit note has the details of its invoice.
    """
    _require_invoiceable(order, booking)
    is_sale = booking.kind == bookings.SALE
    corrected = None if is_sale else _find_corrected(order, latest)
    if corrected:
        details = _take_over_details(corrected, details)
    settings = shop.read()
    booked_on = _day_at(booking.figures.location, booking.position.at, timezone)
    contents = invoice_contents.describe(order, booking.items, settings)
    settlement = _read_settlement(order, booking)
    draft = Invoice(
        **contents,
        buyer=details.buyer or _find_customer(order),
        buyer_order_number=details.buyer_order_number,
        exemption_kind=details.exemption_kind,
        booking=NO_BOOKING,
        kind=INVOICE if is_sale else CREDIT_NOTE,
        order_id=order.head.order_id,
        order_number=order.number,
        entry=booking.entries[0].number,
        location=booking.figures.location,
        booked_on=booked_on,
        on_account=settlement.on_account,
        note=settings.invoice_note,
    )
    if corrected:
        draft = draft.replace(corrects=corrected.number, corrects_issued_on=corrected.issued_on)
    if is_sale and settlement.on_account:
        draft = draft.replace(due_on=accounts.find_due_day(order, booked_on))
    if edition == EDITION:
        draft = draft.replace(order_reference=order.head.reference)
    if edition is None:
        draft = _as_first_edition(draft)
    else:
        draft = _as_later_edition(draft.replace(edition=edition), order, settlement, settings, timezone)
    invoice_contents.require_complete(draft)
    return draft


def _require_invoiceable(order: Order, booking: bookings.Booking) -> None:
    """Raise `OrderStateConflict` for a sale of another program, and for a booking without goods."""
    if order.terms.imported_number and booking.kind == bookings.SALE:
        raise OrderStateConflict(f"Order {order.number} was sold in another program, which issues its invoice.")
    if not any(item.quantity or item.amount for item in booking.items):
        raise OrderStateConflict("Only a fully paid sale has an invoice, and only a refund of goods a credit note.")


def _take_over_details(corrected: Invoice, chosen: ChosenDetails) -> ChosenDetails:
    """Return the details of the invoice that a credit note corrects. Raises `RequestInvalid` if others are chosen."""
    differences = chosen.list_differences(corrected)
    if differences:
        raise field_error(differences[0], f"must be left out: a credit note has that of invoice {corrected.number}")
    return ChosenDetails.of(corrected)


class _Settlement(NamedTuple):
    """How a sale was paid, or a refund paid back."""

    amount: Decimal
    """The money that changed hands, and what was booked on the customer's account."""
    on_account: Decimal
    """What the customer still owes for a sale, or what a refund takes off the debt."""
    paid_at: datetime
    """When the last of a sale's debts was settled. Without any, it is the time of the booking."""


def _read_settlement(order: Order, booking: bookings.Booking) -> _Settlement:
    """Return how a booking stands now.

    A sale of 100 took 30 in cash and charged 70, of which the customer has since paid 20. Its `amount` is 100, and
    50 are `on_account`.
    """
    if booking.kind == bookings.SALE:
        in_money, charged = money_taken.split_sale(order)
        debts = accounts.list_items(order) if charged else []
    else:
        in_money, charged = money_taken.split_refund(order, booking.entries[0].version)
        debts = []
    # Only payments lower what is due: a refund has its own credit note, and a write-off is not the buyer's business.
    on_account = max(charged - sum(debt.paid for debt in debts), ZERO)
    paid_at = max((debt.settled_at for debt in debts if debt.settled_at), default=booking.position.at)
    return _Settlement(in_money + charged, on_account, paid_at)


def _as_first_edition(draft: Invoice) -> Invoice:
    """Return a draft as a server of version 1.2.0 can show it. Raises `UpgradeUnfinished` if it has newer details."""
    if draft.buyer.province or draft.buyer_order_number or draft.exemption_kind:
        raise upgrades.unfinished_error("A province, an order number or a kind of exemption on an invoice")
    return draft.replace(on_account=min(draft.on_account, draft.total))


def _as_later_edition(
    draft: Invoice, order: Order, settlement: _Settlement, settings: Shop, timezone: tzinfo
) -> Invoice:
    """Return a draft with its letterhead, its days of delivery and payment, and what a till took beyond its total.

    It has a day of payment only if nothing is on account, and the till took neither more nor less than the total.
    """
    difference = settlement.amount - draft.total if money_taken.differs_from_total(order) else ZERO
    is_paid = not settlement.on_account and not difference
    delivered_at = _find_delivery(order)
    return draft.replace(
        **invoice_contents.describe_letterhead(draft.seller, draft.buyer, settings),
        delivered_on=_day_at(order.location, delivered_at, timezone) if delivered_at else None,
        difference=difference or None,
        paid_on=_day_at(draft.location, settlement.paid_at, timezone) if is_paid else None,
        iban=settings.iban if draft.kind == INVOICE else None,
    )


def _find_delivery(order: Order) -> datetime | None:
    """Return when the last goods of an order were handed over; None if some still wait, or it sold none."""
    if order.head.status != OrderStatus.FULFILLED or not any(row.quantity for row in order.lines):
        return None
    in_parts = [one.at for one in order.handovers if one.kind == HandoverKind.HANDED_OVER]
    return order.head.reached[OrderStatus.FULFILLED] if any(order.remaining.values()) else max(in_parts, default=None)


def _find_corrected(order: Order, latest: dict[int, Invoice]) -> Invoice | None:
    """Return the invoice that a refund corrects. A return without an order, or of an imported one, has none."""
    corrected = next((one for one in latest.values() if one.kind == INVOICE and not one.is_cancellation), None)
    if corrected is None and any(one.completes for one in order.entries) and not order.terms.imported_number:
        raise OrderStateConflict(f"A credit note corrects an invoice: first issue that of order {order.number}.")
    return corrected


def _find_customer(order: Order) -> Party:
    user = user_rows.find(order.head.user_id) if order.head.user_id else None
    return invoice_contents.party_of(user) if user and user.state == ResourceState.ACTIVE else Party()


def _day_at(location: str, moment: datetime, timezone: tzinfo) -> date:
    own = shop.current().at(location).timezone
    return clocks.day_of(moment, ZoneInfo(own) if own else timezone)


def _number(draft: Invoice, timezone: tzinfo) -> tuple[Invoice, bool]:
    """Store a draft under the next number, unless another request is first with its slot."""
    outcomes.locate(f"/invoices?order_id={draft.order_id}")
    issued_on = clocks.day_of(clocks.now(), timezone)  # one time zone, so that the dates of a series never go back
    draft = draft.replace(change_id=uuid4(), issued_on=issued_on, issued_by=callers.caller_name())
    restored_at = restores.find_time()
    series = str(draft.issued_on)[:7]
    if restored_at and series <= f"{restored_at + timedelta(days=1):%Y-%m}":  # the local month may be ahead
        series += f"-R{restored_at:%m%d%H%M%S}"
    Intent(Scope.INVOICING, draft.order_id, clocks.now()).write()
    pin = _pin(InvoicePin(order_id=draft.order_id, entry=draft.slot, restore=str(restored_at or ""), series=series))
    for _ in conditional.attempts():
        last = invoice_rows.find_last_sequence(pin.series)
        if draft.corrects:  # the insert fails if the series gets another document after this check
            _require_in_turn(draft)
        if last == 0:
            invoice_rows.add_series(pin.series)
        invoice = draft.replace(series=pin.series, sequence=last + 1)
        if invoice_rows.insert(invoice):
            return invoice, True
        if stored := invoice_rows.find_pinned(pin, serial=True):
            return stored, stored.change_id == draft.change_id
    raise Contended("Other requests kept taking the next number. No invoice was issued.")


def _pin(wanted: InvoicePin) -> InvoicePin:
    """Return the pin of a slot. A new one has the series in which another document of the order waits, if any."""
    for _ in conditional.attempts():
        pins = [one for one in invoice_rows.list_pins(wanted.order_id, serial=True) if one.restore == wanted.restore]
        if own := next((one for one in pins if one.entry == wanted.entry), None):
            return own
        waiting = (one.series for one in pins if not invoice_rows.find_pinned(one, serial=True))
        if invoice_rows.pin(new := wanted.replace(series=next(waiting, wanted.series)), len(pins)):
            return new
    raise Contended("Other requests kept issuing documents of this order. No invoice was issued.")


def quote(basket: baskets.Basket) -> Invoice:
    """Return what a basket costs today, in the form of an invoice. It writes nothing, and raises as `baskets.draft`."""
    order = baskets.quote(basket)
    items = [bookings.Item(one.row, one.row.quantity, one.payable, one.pricing.taxes) for one in order.present_lines]
    settings, buyer = shop.read(), _find_customer(order)
    return Invoice(
        **invoice_contents.describe(order, items, settings),
        **invoice_contents.describe_letterhead(invoice_contents.seller_of(settings), buyer, settings),
        edition=_choose_edition() or SECOND_EDITION,
        kind=QUOTE,
        issued_on=_day_at(order.location, clocks.now(), basket.timezone),
        buyer=buyer,
    )


def get(number: str) -> Invoice:
    """Return the invoice or credit note with a number. Raises `NotFound`, `OperationNotAllowed`."""
    parts = _NUMBER.fullmatch(number.strip().upper())
    invoice = invoice_rows.find(parts[1], int(parts[2])) if parts else None
    if invoice is None:
        raise NotFound("There is no invoice or credit note with this number.")
    if not locations.is_allowed(invoice.location):  # numbers run on, so anybody could guess them
        locations.require_allowed(lifecycle.get(invoice.order_id).location)
    return invoice


def list_of_order(order_id: UUID, *, serial: bool = False) -> list[Invoice]:
    """Return all invoices and credit notes of an order. Of those of one booking, the latest comes last."""
    found = (invoice_rows.find_pinned(pin, serial=serial) for pin in invoice_rows.list_pins(order_id, serial=serial))
    return [one for one in found if one is not None]


def find_cancellation(invoice: Invoice, *, serial: bool = False) -> Invoice | None:
    """Return the document that has cancelled this one, if any."""
    issued = list_of_order(invoice.order_id, serial=serial)
    return next((one for one in issued if one.is_cancellation and one.corrects == invoice.number), None)


def _find_latest(order_id: UUID, *, serial: bool = False) -> dict[int, Invoice]:
    return {one.entry: one for one in list_of_order(order_id, serial=serial)}


def standing(order_id: UUID, *, serial: bool = False) -> dict[int, Invoice]:
    """Return the invoice and the credit notes of an order that are not cancelled, by their `entry`."""
    return {entry: one for entry, one in _find_latest(order_id, serial=serial).items() if not one.is_cancellation}


def find_number(order_id: UUID, entry: int | None) -> str | None:
    """Return the number of the standing credit note of an entry, or by default of the sale's invoice."""
    if not (issued := standing(order_id)):
        return None
    order = lifecycle.get(order_id)
    corrected = next(
        (one.payment for one in order.entries if (one.number, one.kind) == (entry, EntryKind.CORRECTION)), entry
    )
    found = issued.get(receipts.choose_booking(order, corrected).entries[0].number)
    return found.number if found else None


def find_page(*, limit: int, cursor: str | None, order_id: UUID | None, month: str | None) -> paging.Page[Invoice]:
    """Return a page of invoices, newest first. As with orders, only a lookup finds those of other locations."""
    position = paging.decode_cursor(cursor, _CURSOR)
    name, _, sequence = (position or "~/0").partition("/")
    before, found = (name, int(sequence)), list[Invoice]()
    listed = sorted(list_of_order(order_id), key=_position_of, reverse=True) if order_id else _walk(before, month or "")
    for invoice in listed:
        is_wanted = _position_of(invoice) < before and invoice.series.startswith(month or "")
        if is_wanted and (order_id or locations.is_allowed(invoice.location)):
            if len(found) == limit:
                return paging.Page(found, paging.encode_cursor("/".join(map(str, _position_of(found[-1])))))
            found.append(invoice)
    return paging.Page(found, None)


def _position_of(invoice: Invoice) -> tuple[str, int]:
    return invoice.series.replace("-", ""), invoice.sequence


def _walk(before: tuple[str, int], month: str) -> Iterator[Invoice]:
    for series in invoice_rows.list_series():
        name = series.replace("-", "")
        if name <= before[0] and series.startswith(month):
            yield from walk_series(series, before[1] if name == before[0] else invoice_rows.AFTER_ALL)


def walk_series(series: str, before: int = invoice_rows.AFTER_ALL) -> Iterator[Invoice]:
    """Yield the invoices of a series before a sequence, the last one first."""
    while portion := invoice_rows.list_before(series, before, _PORTION):
        yield from portion
        before = portion[-1].sequence
