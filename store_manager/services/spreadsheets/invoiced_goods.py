"""Keeps the goods of one delivery from coming in twice, by its delivery note and by its invoice, in either order.

An invoice is booked under its seller and its number. Nothing links it to a delivery note for certain, so the store
looks at what the same products have received lately, and asks.
"""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import datetime, time, timedelta
from decimal import Decimal
from functools import cache
from itertools import islice
from typing import TYPE_CHECKING, cast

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
from store_manager.services.system.upgrades import TO_1_3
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
    """Return the user's choices with what an invoice says itself: its reference, its supplier, and its order."""
    if hints.kind not in (None, DELIVERY, COSTS) or (hints.reference and hints.kind != COSTS):
        raise Fault("unused_option", sentence="unused_for_invoice")
    hints = replace(hints, kind=hints.kind or DELIVERY, supplier=hints.supplier or invoice.seller)
    if hints.kind == COSTS:
        return hints
    # Some sellers begin their numbers again each year, or have another series for credit notes.
    series = str(invoice.day.year) if invoice.type == PLAIN_TYPE else f"{invoice.day.year}/{invoice.type[:3]}"
    reference = f"{invoice.seller[:MAX_SELLER].strip()}{MARK}{invoice.number[-MAX_NUMBER:].strip()} ({series})"
    reference = reference.replace(": ", " ")  # in the note of a movement, that would end the reference
    hints, order = replace(hints, reference=reference), target.find_order(hints.purchase_order or invoice.order)
    if hints.goods == ARRIVED and order:
        return replace(hints, purchase_order=order.number, location=order.head.destination)
    if hints.goods == ARRIVED and hints.purchase_order:
        raise Fault("unused_option", sentence="no_such_order", number=hints.purchase_order)
    is_open = order and (order.head.status == ConsignmentStatus.SENT or ARRIVALS in target.find_booked(reference))
    if order is None:
        return hints
    if not is_open or invoice.is_credit:
        return replace(hints, location=hints.location or order.head.destination)
    if not target.may("batch_arrivals"):
        raise Fault("order_not_allowed", number=order.number)
    location = None if hints.location == order.head.destination else hints.location
    return replace(hints, purchase_order=order.number, location=location)


def require_answer(sheet: Sheet, hints: Hints, target: Target) -> None:
    """Raise Question unless it is clear that the goods of a delivery are yet to be booked, or the user has said so."""
    invoice, is_delivery = sheet.layout.invoice, sheet.kind.name == DELIVERY
    answers = [NEW] if invoice is None else [RETURNED] if invoice.is_credit else [ARRIVED, NEW]
    if hints.goods and not (is_delivery and hints.goods in answers):
        raise Fault("unused_option", sentence="unused_goods")
    if hints.goods or not is_delivery or (hints.reference and target.find_booked(hints.reference)):
        return
    choices = [Choice(f"goods_{one}", None, goods=one) for one in answers]
    if invoice and invoice.is_credit:
        raise Question("credit_note", choices)
    if invoice and invoice.type != PLAIN_TYPE:
        raise Question("other_invoice_type", choices, text=invoice.type)
    if invoice and (name := next(filter(target.find_booked, _numbers_of(invoice)), None)):
        raise Question("maybe_booked", choices, sentence="number_booked", name=name)
    order = target.find_order(sheet.layout.purchase_order or (invoice.order if invoice else ""))
    keys = _list_stock_keys(sheet, target, order.head.destination if order else None)
    search = _Search(invoice, order, hints, target)
    found = list(filter(None, map(search.find, keys)))
    named = [some for some in found if search.is_named(some[0])]
    if named or (found and 2 * len(found) >= len(keys)):
        sentence = "goods_booked" if invoice else "invoice_booked"
        raise Question("maybe_booked", choices, sentence=sentence, name=_name_of((named or found)[0][0], target))


def _list_stock_keys(sheet: Sheet, target: Target, destination: str | None) -> list[StockPlace]:
    """Return the first stocks that a delivery adds to."""
    items = (item for line in sheet.lines if not line.refused for item in line.values.get("items", [line.values]))
    added = list(islice((item for item in items if item.get("delta", 1) > 0), MAX_COMPARED))
    found = target.find_products([_code_of(item) for item in added])
    pairs = ((product, destination or item.get("location", MAIN)) for product, item in zip(found, added, strict=True))
    return list(dict.fromkeys(StockPlace(product.product_id, location) for product, location in pairs if product))


def _code_of(values: dict[str, str]) -> dict[str, str]:
    return {name: values[name] for name in ("sku", "barcode") if name in values}


def _numbers_of(invoice: Invoice) -> list[str]:
    return list(filter(None, (invoice.number, invoice.delivery)))


class _Search:
    """Finds the deliveries that may be the goods of an invoice or, without one, of a delivery note."""

    def __init__(self, invoice: Invoice | None, order: Consignment | None, hints: Hints, target: Target) -> None:
        self._invoice, self._order, self._target = invoice, order and order.number, target
        branches = [one.location for one in target.locations if one.location != MAIN and not one.closed]
        self._elsewhere = (
            list(filter(locations.is_allowed, branches)) if invoice and not (hints.location or order) else []
        )
        """An invoice that nobody has given a location may be for the goods of any."""
        self._lately = (min(clocks.now(), datetime.combine(invoice.day, time())) if invoice else clocks.now()) - LATELY
        numbers = _numbers_of(invoice) if invoice else []
        self._names = set(map(normalize_code, numbers))
        begun = [moment for number in numbers for moment in target.find_booked(number).values()]
        begun += [order.head.created_at] if invoice and order else []
        self._since = min([self._lately, *(moment - clocks.USUAL_SKEW for moment in begun)])

    def find(self, key: StockPlace) -> list[Receipt]:
        """Return the deliveries that the invoice names, however old they are, or else the recent ones."""
        recent: list[Receipt] = []
        for location in (key.location, *self._elsewhere):
            receipts = self._target.list_receipts(StockPlace(key.product_id, location), self._since)
            found = list(filter(self._may_be_same, receipts))
            if named := list(filter(self.is_named, found)):
                return named
            recent = recent or [one for one in found if one.movement.created_at >= self._lately]
        return recent

    def is_named(self, receipt: Receipt) -> bool:
        """Tell whether the invoice has the number of a delivery or of its order."""
        is_ordered = receipt.order is not None and receipt.order.number == self._order
        return self._invoice is not None and (is_ordered or self._has_number_of(receipt))

    def _may_be_same(self, receipt: Receipt) -> bool:
        if self._order and receipt.order and receipt.order.number != self._order:
            return False
        if self._invoice is None:
            return MARK in receipt.name
        # Two plain invoices bill different goods. But one that comes again may spell its seller in another way.
        are_plain = self._invoice.type == PLAIN_TYPE and MARK in receipt.name and _PLAIN_SERIES.search(receipt.name)
        return not are_plain or self._has_number_of(receipt)

    def _has_number_of(self, receipt: Receipt) -> bool:
        return normalize_code(receipt.name.partition(MARK)[2].rpartition(" (")[0] or receipt.name) in self._names


def _name_of(receipt: Receipt, target: Target) -> str:
    day = clocks.day_of(receipt.movement.created_at, target.timezone)
    name = next((one.name for one in target.locations if one.location == receipt.location and target.is_chain), "")
    return ", ".join(filter(None, (receipt.order.number if receipt.order else "", receipt.name, name, str(day))))


class ArrivedReader(DeliveryReader):
    """An invoice for goods that have arrived. Its lines give their deliveries the invoice's costs."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        if not (self.target.shows_costs and self.target.has_finished(TO_1_3)):
            raise Fault("unused_option", sentence="costs_not_corrected")
        invoice = self._invoice = cast("Invoice", self.layout.invoice)
        order = self.target.find_order(self.hints.purchase_order or "")
        self._receipts_of = cache(_Search(invoice, order, self.hints, self.target).find)
        self._stock_keys: dict[int, StockPlace] = {}
        """The stock of each row, until `combine` has used it."""

    def read(self, row: Row) -> None:
        """Read a row as a delivery does. Raises Skip if its goods have not arrived, or go back."""
        super().read(row)
        if row.line.refused:
            return
        [product] = self.target.find_products([_code_of(row.values)])
        key = product and StockPlace(product.product_id, row.values.get("location", MAIN))
        if not (key and row.values["delta"] > 0 and self._receipts_of(key)):
            raise Skip("not_arrived")
        self._stock_keys[row.number] = key

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield a line for each delivery of a product. Several rows of one product give it their average cost."""
        billed: dict[StockPlace, tuple[Line, int, Decimal]] = {}
        for row in rows:
            if row.line.refused:
                yield row.line
                continue
            line, units, value = billed.get(key := self._stock_keys.pop(row.number), (row.line, 0, Decimal(0)))
            del row.values["unit_cost"]  # its four decimal places would lose cents
            billed[key] = line, units + row.values["delta"], value + cast("Decimal", row.item.amount)
        for key, (line, units, value) in billed.items():
            receipts = self._choose(self._receipts_of(key), units)
            notes = [Fault("arrived_with", name=_name_of(one, self.target)) for one in receipts]
            if (arrived := sum(one.units for one in receipts)) != units:
                notes.append(Fault("other_units", invoiced=f"{units:,}", arrived=f"{arrived:,}"))
            if self._invoice.spread > 0 and any(one.item and one.item.freight for one in receipts):
                notes.append(Fault("freight_twice"))
            sheet.add_notes(line.row, notes)
            whole, weights = (
                Decimal(self.round_money(value * arrived / units)),
                [Decimal(one.units) for one in receipts],
            )
            for one, share in zip(receipts, money.share(whole, weights, self.target.currency), strict=True):
                values = {"delta": one.units, "value": f"{share:f}"}
                values |= {} if one.location == MAIN else {"location": one.location}
                yield replace(line, values=line.values | values | {ARRIVED_AS: str(one.movement.movement_id)})

    def _choose(self, receipts: list[Receipt], units: int) -> list[Receipt]:
        """Return the delivery with these units, or else the nearest in time that come closest to them."""
        day, chosen = self._invoice.day, list["Receipt"]()
        for one in sorted(receipts, key=lambda one: (one.units != units, abs(one.movement.created_at.date() - day))):
            if not chosen or one.units < 2 * (units - sum(each.units for each in chosen)):
                chosen.append(one)
        return chosen
