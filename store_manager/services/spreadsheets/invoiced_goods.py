"""Keeps the goods of one delivery from coming in twice, by its delivery note and by its invoice, in either order.

An invoice is booked under its seller and its number. Nothing links it to a delivery note for certain, so the store
looks at what the same products have received lately, and asks.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from datetime import datetime, time, timedelta
from decimal import Decimal
from functools import cache
from itertools import islice
from typing import TYPE_CHECKING, Any, cast

from store_manager import clocks, money
from store_manager.models.batches import ARRIVALS
from store_manager.models.consignments import ConsignmentStatus
from store_manager.models.locations import MAIN
from store_manager.models.stocks import StockPlace
from store_manager.services.batches.arrived_lines import ARRIVED_AS
from store_manager.services.shop import locations
from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.formats.invoices import PLAIN_TYPE
from store_manager.services.spreadsheets.layout.kinds import COSTS, DELIVERY
from store_manager.services.spreadsheets.options import ARRIVED, NEW, RETURNED
from store_manager.services.spreadsheets.readers.costs import DeliveryReader
from store_manager.services.spreadsheets.readers.rows import Skip
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.consignments import Consignment
    from store_manager.services.batches.arrived_lines import Receipt
    from store_manager.services.spreadsheets.formats.invoices import Invoice
    from store_manager.services.spreadsheets.options import Hints, Target
    from store_manager.services.spreadsheets.readers.rows import Row, Source
    from store_manager.services.spreadsheets.sheets import Line, Sheet

MARK = " № "
"""The part of an invoice's reference by which its movements are recognised."""

_PLAIN_SERIES = re.compile(r"\(\d+\)$")

LATELY = timedelta(days=45)
MAX_COMPARED = 5
"""How many products have their deliveries read, to tell whether a question is needed."""

MAX_SELLER, MAX_NUMBER = 36, 50


def complete_hints(invoice: Invoice, hints: Hints, target: Target) -> Hints:
    """Return the user's choices with what an invoice says itself: its supplier, its reference, and its order.

    An invoice is a delivery, unless the user has it read as a list of costs. Such a list only takes the supplier.
    Raises Fault if the user has chosen another kind, or has given a delivery a reference.
    """
    kind = DELIVERY if hints.kind is None else hints.kind
    if kind not in (DELIVERY, COSTS) or (kind == DELIVERY and hints.reference):
        raise Fault("unused_option", sentence="unused_for_invoice")
    hints = replace(hints, kind=kind, supplier=hints.supplier or invoice.seller)
    if kind == COSTS:
        return hints
    return _add_order(invoice, replace(hints, reference=_make_reference(invoice)), target)


def _make_reference(invoice: Invoice) -> str:
    """Return the reference under which an invoice is booked: `Acme № F-17 (2026)`, or `Acme № C-3 (2026/381)`."""
    # Some sellers begin their numbers again each year, or have another series for credit notes.
    series = str(invoice.day.year) if invoice.type == PLAIN_TYPE else f"{invoice.day.year}/{invoice.type[:3]}"
    seller = invoice.seller[:MAX_SELLER].strip()
    number = invoice.number[-MAX_NUMBER:].strip()
    reference = f"{seller}{MARK}{number} ({series})"
    return reference.replace(": ", " ")  # in the note of a movement, that would end the reference


def _add_order(invoice: Invoice, hints: Hints, target: Target) -> Hints:
    """Return the hints with the purchase order that the user, or else the invoice, names. The first fitting row counts.

    | Case                                            | `purchase_order` | `location`                                 |
    |-------------------------------------------------|------------------|--------------------------------------------|
    | the store has no such order                     | unchanged        | unchanged                                  |
    | the goods have arrived                          | the order's      | the order's                                |
    | the order is not open, or this is a credit note | unchanged        | the user's, or else the order's            |
    | the goods are received on the open order        | the order's      | the user's, or None if that is the order's |

    Raises Fault if the user says that the goods arrived on an unknown order, or may not receive goods on an order.
    """
    order = target.find_order(hints.purchase_order or invoice.order)
    if order is None:
        if hints.goods == ARRIVED and hints.purchase_order:
            raise Fault("unused_option", sentence="no_such_order", number=hints.purchase_order)
        return hints
    destination = order.head.destination
    if hints.goods == ARRIVED:
        return replace(hints, purchase_order=order.number, location=destination)
    if not _is_open_for(order, invoice, target) or invoice.is_credit:
        return replace(hints, location=hints.location or destination)
    if not target.may("batch_arrivals"):
        raise Fault("order_not_allowed", number=order.number)
    other_location = None if hints.location == destination else hints.location
    return replace(hints, purchase_order=order.number, location=other_location)


def _is_open_for(order: Consignment, invoice: Invoice, target: Target) -> bool:
    """Tell whether an order waits for goods. For an invoice that was received on an order, it still counts as open.

    That invoice may have completed the order, and must be read in the same way when it is sent again.
    """
    if order.head.status == ConsignmentStatus.SENT:
        return True
    return ARRIVALS in target.find_booked(_make_reference(invoice))


def require_answer(sheet: Sheet, hints: Hints, target: Target) -> None:
    """Raise Question unless it is clear that the goods of a delivery are yet to be booked, or the user has said so.

    The first fitting row counts.

    | Case                                                         | Result                        |
    |--------------------------------------------------------------|-------------------------------|
    | the user's answer, `hints.goods`, does not fit the file      | Fault `unused_option`         |
    | the user has answered, or the file is no delivery            | nothing                       |
    | the file's reference is booked, so this is a repeated import | nothing                       |
    | a credit note                                                | Question `credit_note`        |
    | any other invoice that is not a plain one                    | Question `other_invoice_type` |
    | a delivery is booked under a number that the invoice has     | Question `maybe_booked`       |
    | its products have received what may be the same goods        | Question `maybe_booked`       |
    """
    invoice = sheet.layout.invoice
    is_delivery = sheet.kind.name == DELIVERY
    answers = _list_possible_answers(invoice)
    if hints.goods:
        if not is_delivery or hints.goods not in answers:
            raise Fault("unused_option", sentence="unused_goods")
        return
    if not is_delivery:
        return
    if hints.reference and target.find_booked(hints.reference):
        return
    choices = [Choice(f"goods_{answer}", None, goods=answer) for answer in answers]
    if invoice:
        _ask_about_type_and_numbers(invoice, choices, target)
    receipt = _find_earlier_receipt(sheet, hints, target)
    if receipt:
        sentence = "goods_booked" if invoice else "invoice_booked"
        raise Question("maybe_booked", choices, sentence=sentence, name=_name_of(receipt, target))


def _list_possible_answers(invoice: Invoice | None) -> list[str]:
    """Return what the goods of an invoice or, without one, of a delivery note can be."""
    if invoice is None:
        return [NEW]
    return [RETURNED] if invoice.is_credit else [ARRIVED, NEW]


def _ask_about_type_and_numbers(invoice: Invoice, choices: list[Choice], target: Target) -> None:
    """Raise Question if an invoice is not a plain one, or a delivery is booked under one of its numbers."""
    if invoice.is_credit:
        raise Question("credit_note", choices)
    if invoice.type != PLAIN_TYPE:
        raise Question("other_invoice_type", choices, text=invoice.type)
    for number in _numbers_of(invoice):
        if target.find_booked(number):
            raise Question("maybe_booked", choices, sentence="number_booked", name=number)


def _find_earlier_receipt(sheet: Sheet, hints: Hints, target: Target) -> Receipt | None:
    """Return a booked delivery that may be the goods of this file; None if the goods seem to be new.

    One delivery that the invoice names is enough. Otherwise, at least half of the compared stocks must have a recent
    one: 1 of 2, 2 of 4, or 3 of 5.
    """
    invoice = sheet.layout.invoice
    invoiced_order = invoice.order if invoice else ""
    order = target.find_order(sheet.layout.purchase_order or invoiced_order)
    places = _list_compared_stocks(sheet, target, order.head.destination if order else None)
    search = _ReceiptSearch(invoice, order, hints, target)
    receipts_by_stock = [search.find(place) for place in places]
    latest_receipts = [receipts[0] for receipts in receipts_by_stock if receipts]
    for receipt in latest_receipts:
        if search.is_named(receipt):
            return receipt
    if latest_receipts and len(latest_receipts) >= len(places) / 2:
        return latest_receipts[0]
    return None


def _list_compared_stocks(sheet: Sheet, target: Target, destination: str | None) -> list[StockPlace]:
    """Return the stocks of the first items that a delivery adds, each once. `destination` is that of its order."""
    items = list(islice(_read_added_items(sheet), MAX_COMPARED))
    products = target.find_products([_code_of(item) for item in items])
    places = [
        StockPlace(product.product_id, destination or item.get("location", MAIN))
        for product, item in zip(products, items, strict=True)
        if product
    ]
    return list(dict.fromkeys(places))


def _read_added_items(sheet: Sheet) -> Iterator[dict[str, Any]]:
    """Yield the items of a delivery that add to a stock. An order's line has several, and any other line is one."""
    for line in sheet.lines:
        if line.refused:
            continue
        for item in line.values.get("items", [line.values]):
            if "delta" not in item or item["delta"] > 0:  # an order's item has no `delta`, and always adds
                yield item


def _code_of(values: dict[str, str]) -> dict[str, str]:
    return {name: values[name] for name in ("sku", "barcode") if name in values}


def _numbers_of(invoice: Invoice) -> list[str]:
    """Return the invoice's own number and that of its delivery note, as far as it has them."""
    return [number for number in (invoice.number, invoice.delivery) if number]


class _ReceiptSearch:
    """Finds the deliveries that may be the goods of an invoice or, without one, of a delivery note."""

    def __init__(self, invoice: Invoice | None, order: Consignment | None, hints: Hints, target: Target) -> None:
        self._invoice = invoice
        self._target = target
        self._order_number = order.number if order else None
        self._other_locations: list[str] = []
        self._invoice_numbers: set[str] = set()
        if invoice is None:
            self._recent_since = clocks.now() - LATELY
            self._searched_since = self._recent_since
            return
        if not hints.location and not order:  # its goods may then have arrived anywhere
            self._other_locations = _list_allowed_branches(target)
        self._invoice_numbers = {normalize_code(number) for number in _numbers_of(invoice)}
        self._recent_since = min(clocks.now(), datetime.combine(invoice.day, time())) - LATELY
        self._searched_since = min([self._recent_since, *_list_start_times(invoice, order, target)])

    def find(self, place: StockPlace) -> list[Receipt]:
        """Return the deliveries that the invoice names, however old they are, or else the recent ones.

        They are all of one location, and the newest comes first.
        """
        recent: list[Receipt] = []
        for location in (place.location, *self._other_locations):
            receipts = self._target.list_receipts(StockPlace(place.product_id, location), self._searched_since)
            candidates = [receipt for receipt in receipts if self._may_be_same(receipt)]
            named = [receipt for receipt in candidates if self.is_named(receipt)]
            if named:
                return named
            if not recent:
                recent = [receipt for receipt in candidates if receipt.movement.created_at >= self._recent_since]
        return recent

    def is_named(self, receipt: Receipt) -> bool:
        """Tell whether the invoice has the number of a delivery or of its order."""
        if self._invoice is None:
            return False
        is_on_same_order = receipt.order is not None and receipt.order.number == self._order_number
        return is_on_same_order or self._has_number_of(receipt)

    def _may_be_same(self, receipt: Receipt) -> bool:
        """Tell whether nothing rules out that a booked delivery has the goods of this file."""
        if self._order_number and receipt.order and receipt.order.number != self._order_number:
            return False
        was_booked_by_invoice = MARK in receipt.name
        if self._invoice is None:
            return was_booked_by_invoice
        was_booked_by_plain_invoice = was_booked_by_invoice and _PLAIN_SERIES.search(receipt.name)
        if self._invoice.type == PLAIN_TYPE and was_booked_by_plain_invoice:
            # Two plain invoices bill different goods. But one that comes again may spell its seller in another way.
            return self._has_number_of(receipt)
        return True

    def _has_number_of(self, receipt: Receipt) -> bool:
        """Tell whether the invoice has a delivery's number: `F-17` of `Acme № F-17 (2026)`, or else its whole name."""
        _seller, _, number_and_series = receipt.name.partition(MARK)
        number, _, _series = number_and_series.rpartition(" (")
        return normalize_code(number or receipt.name) in self._invoice_numbers


def _list_allowed_branches(target: Target) -> list[str]:
    """Return the open locations, other than the main one, at which the user may work."""
    branches = [branch.location for branch in target.locations if branch.location != MAIN and not branch.closed]
    return [branch for branch in branches if locations.is_allowed(branch)]


def _list_start_times(invoice: Invoice, order: Consignment | None, target: Target) -> list[datetime]:
    """Return a time just before the start of each delivery and order that an invoice names."""
    moments = [moment for number in _numbers_of(invoice) for moment in target.find_booked(number).values()]
    if order:
        moments.append(order.head.created_at)
    return [moment - clocks.USUAL_SKEW for moment in moments]


def _name_of(receipt: Receipt, target: Target) -> str:
    """Return what tells people which delivery is meant: its order, its reference, a chain's location, and its day."""
    order_number = receipt.order.number if receipt.order else ""
    location_names = {location.location: location.name for location in target.locations}
    location_name = location_names.get(receipt.location, "") if target.is_chain else ""
    day = clocks.day_of(receipt.movement.created_at, target.timezone)
    return ", ".join(part for part in (order_number, receipt.name, location_name, str(day)) if part)


@dataclass
class _Billed:
    """What all rows of an invoice bill for one stock, and the line of the first of them."""

    line: Line
    units: int = 0
    value: Decimal = Decimal(0)


class ArrivedReader(DeliveryReader):
    """An invoice for goods that have arrived. Its lines give their deliveries the invoice's costs."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        if not self.target.shows_costs:
            raise Fault("unused_option", sentence="costs_not_corrected")
        self._invoice = cast("Invoice", self.layout.invoice)
        order = self.target.find_order(self.hints.purchase_order or "")
        self._receipts_of = cache(_ReceiptSearch(self._invoice, order, self.hints, self.target).find)
        self._place_by_row: dict[int, StockPlace] = {}
        """The stock of each row, until `combine` has used it."""

    def read(self, row: Row) -> None:
        """Read a row as a delivery does. Raises Skip if its goods have not arrived, or go back."""
        super().read(row)
        if row.line.refused:
            return
        [product] = self.target.find_products([_code_of(row.values)])
        if product is None or row.values["delta"] <= 0:
            raise Skip("not_arrived")
        place = StockPlace(product.product_id, row.values.get("location", MAIN))
        if not self._receipts_of(place):
            raise Skip("not_arrived")
        row.values.pop("supplier_id", None)  # the delivery keeps its supplier
        self._place_by_row[row.number] = place

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield a line for each delivery of a product. Several rows of one product give it their average cost."""
        billed_by_place: dict[StockPlace, _Billed] = {}
        for row in rows:
            if row.line.refused:
                yield row.line
                continue
            place = self._place_by_row.pop(row.number)
            del row.values["unit_cost"]  # its four decimal places would lose cents
            billed = billed_by_place.setdefault(place, _Billed(row.line))
            billed.units += row.values["delta"]
            billed.value += cast("Decimal", row.item.amount)
        for place, billed in billed_by_place.items():
            receipts = self._choose_receipts(self._receipts_of(place), billed.units)
            sheet.add_notes(billed.line.row, self._list_notes(billed, receipts))
            yield from self._value_receipts(billed, receipts)

    def _choose_receipts(self, receipts: list[Receipt], billed_units: int) -> list[Receipt]:
        """Return the delivery with the billed units, or else the nearest in time whose sum comes closest to them.

        For 10 billed units and deliveries of 6, 9 and 5, nearest first, it returns those of 6 and 5.
        """

        def rank(receipt: Receipt) -> tuple[bool, timedelta]:
            has_other_units = receipt.units != billed_units
            return has_other_units, abs(receipt.movement.created_at.date() - self._invoice.day)

        chosen: list[Receipt] = []
        missing_units = billed_units
        for receipt in sorted(receipts, key=rank):
            brings_sum_closer = receipt.units < 2 * missing_units
            if not chosen or brings_sum_closer:
                chosen.append(receipt)
                missing_units -= receipt.units
        return chosen

    def _list_notes(self, billed: _Billed, receipts: list[Receipt]) -> list[Fault]:
        """Return the notes that name the chosen deliveries, and warn of other units or of freight that counts twice."""
        notes = [Fault("arrived_with", name=_name_of(receipt, self.target)) for receipt in receipts]
        arrived_units = sum(receipt.units for receipt in receipts)
        if arrived_units != billed.units:
            notes.append(Fault("other_units", invoiced=f"{billed.units:,}", arrived=f"{arrived_units:,}"))
        arrived_with_freight = any(receipt.item and receipt.item.freight for receipt in receipts)
        if self._invoice.spread > 0 and arrived_with_freight:
            notes.append(Fault("freight_twice"))
        return notes

    def _value_receipts(self, billed: _Billed, receipts: list[Receipt]) -> Iterator[Line]:
        """Yield a line for each delivery, which values its units at the billed cost.

        If 10 units are billed for 50.00, deliveries of 6 and 5 units get the values 30.00 and 25.00.
        """
        arrived_units = sum(receipt.units for receipt in receipts)
        arrived_value = Decimal(self.round_money(billed.value * arrived_units / billed.units))
        shares = money.share(arrived_value, [Decimal(receipt.units) for receipt in receipts], self.target.currency)
        for receipt, share in zip(receipts, shares, strict=True):
            values = billed.line.values | {"delta": receipt.units, "value": f"{share:f}"}
            if receipt.location != MAIN:
                values["location"] = receipt.location
            values[ARRIVED_AS] = str(receipt.movement.movement_id)
            yield replace(billed.line, values=values)
