"""Which units of an order come back, and what is paid back for them. These functions read and write nothing.

Nothing is priced again. Invariant: the refunds of a line never exceed what it cost, nor those of a tax that tax. Unless
a caller chose a smaller refund, they reach both exactly when the last unit is back.
"""

from __future__ import annotations

from bisect import bisect_left
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from store_manager.errors import FieldError, OrderStateConflict, ReferenceInvalid, RequestInvalid, field_error
from store_manager.models.handovers import HandoverItem, HandoverKind
from store_manager.money import ZERO, split_refund
from store_manager.services.money import pricing
from store_manager.services.orders import money_taken

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order, OrderLine

VERBS: dict[str, str] = {
    HandoverKind.HANDED_OVER: "handed over",
    HandoverKind.RETURNED: "returned",
    HandoverKind.GIVEN_UP: "given up",
}

MAX_PIECES = 9
"""Up to this quantity, an item without a unit may mean pieces of a product that is counted in grams."""


@dataclass(frozen=True)
class ReturnedItem:
    """Units of a product; without `restock` they are written off. `line` or `price` say which units are meant."""

    product_id: UUID
    quantity: int
    restock: bool = True
    price: Decimal | None = None
    line: int | None = None
    unit: str | None = None


class Units(NamedTuple):
    """The units that one line gives to an item. If the item names a pack, `quantity` counts the packs' units."""

    item: ReturnedItem
    line: OrderLine
    quantity: int


def choose(order: Order, items: Sequence[ReturnedItem], kind: str, *, skip_cheapest: int | None = None) -> list[Units]:
    """Return the lines that give the units for a handover of this kind. A product may have several lines.

    A return may name the base product of a pack. The first lines are taken first.
    With `skip_cheapest` the cheapest are, after up to that many units were skipped.
    Raises `ReferenceInvalid` for items that are not in the order, `OrderStateConflict` if there are too few units,
    and `RequestInvalid` for a wrong unit.
    """
    lines = [line for line in order.present_lines if line.row.quantity and not line.pricing.card_id]
    if skip_cheapest is not None:
        lines.sort(key=lambda line: line.payable / line.row.quantity)
    free = {
        line.row.line: line.handed_over - line.returned
        if kind == HandoverKind.RETURNED
        else line.row.quantity - line.handed_over - line.given_up
        for line in lines
    }
    chosen = []
    # An item that names its units comes first, so that no other item takes them. Packs are opened last.
    matches = _match(items, lines, opens_packs=kind == HandoverKind.RETURNED)
    matches.sort(key=lambda match: (match.item.line is None, match.item.price is None, bool(match.packs)))
    for item, own, packs in matches:
        fitting = [(line, line.pricing.units_per_item) for line in own]
        if sum(free[line.row.line] // size for line, size in fitting) < item.quantity:
            fitting += [(line, 1) for line in packs]
        available, missing = sum(free[line.row.line] // size for line, size in fitting), item.quantity
        if available < missing:
            message = f"Only {available} of product {item.product_id} can be {VERBS[kind]}."
            raise OrderStateConflict(message, order_status=order.head.status)
        to_skip = min(skip_cheapest or 0, available - missing)
        for line, size in fitting:
            skipped = min(to_skip, free[line.row.line] // size)
            to_skip -= skipped
            if count := min(missing, free[line.row.line] // size - skipped):
                chosen.append(Units(item, line, count * size))
                free[line.row.line] -= count * size
                missing -= count
    return chosen


class _Match(NamedTuple):
    """An item with the lines that sold its product, and those that sold packs of it."""

    item: ReturnedItem
    own: list[OrderLine]
    packs: list[OrderLine]


def _match(items: Sequence[ReturnedItem], lines: list[OrderLine], *, opens_packs: bool) -> list[_Match]:
    by_product: dict[UUID, list[OrderLine]] = {}
    for line in lines:
        by_product.setdefault(line.pricing.pack_id or line.row.product_id, []).append(line)
        if line.pricing.pack_id and opens_packs:
            by_product.setdefault(line.row.product_id, []).append(line)
    matches, unknown = [], []
    for number, item in enumerate(items):
        of_product = by_product.get(item.product_id, [])
        numbered = [line for line in of_product if item.line in (None, line.row.line)]
        fitting = [line for line in numbered if item.price in (None, line.row.unit_price)]
        own = [line for line in fitting if line.pricing.pack_id in (None, item.product_id)]
        matches.append(
            _Match(item, own, [line for line in fitting if line.pricing.pack_id not in (None, item.product_id)])
        )
        if not of_product:
            unknown.append(FieldError(f"items[{number}].product_id", f"is not in the order: {item.product_id}"))
        elif not fitting:
            name = "unit_price" if numbered else "line"
            unknown.append(FieldError(f"items[{number}].{name}", "matches no line of this product in the order"))
        else:
            _check_unit(number, item, fitting)
    if unknown:
        raise ReferenceInvalid("The order does not have these products.", unknown)
    return matches


def _check_unit(number: int, item: ReturnedItem, lines: list[OrderLine]) -> None:
    """Raise `RequestInvalid` unless an item has the unit of its lines.

    Callers of version 1.0.0 could not name one. So it may be missing, unless the quantity looks like pieces: a small
    number that is less than a tenth of what was sold.
    """
    unit, sold = lines[0].pricing.unit, sum(line.row.quantity for line in lines)
    looks_like_pieces = item.quantity <= MAX_PIECES and 10 * item.quantity < sold
    if item.unit != unit and (item.unit or looks_like_pieces):
        message = f"must be {unit}: the quantity of this product counts {unit}" if unit else "must be null for pieces"
        raise field_error(f"items[{number}].unit", message)


def for_return(order: Order, items: Sequence[ReturnedItem], refund: Decimal | None) -> list[HandoverItem]:
    """Return the items of a return. A given `refund` takes the cheapest units that cover it.

    Without units, the refund is shared among all lines. Raises as `choose`, and `RequestInvalid` if it is too large.
    `refund` is the money to pay out, and the items have the amounts that `money_taken.money_for` turns into it.
    """
    if refund is None:
        return for_units(order, choose(order, items, HandoverKind.RETURNED))
    if not items:
        lines = _find_refundable(order).items()
        whole = [HandoverItem(line, order.lines[line].product_id, 0, False, *left) for line, left in lines]  # noqa: FBT003
        return [item for item in _reduce(order, whole, refund) if item.refund]

    def after_skipping(units: int) -> list[HandoverItem]:
        return for_units(order, choose(order, items, HandoverKind.RETURNED, skip_cheapest=units))

    counts = range(max(order.demand.values()))
    skipped = bisect_left(counts, refund, key=lambda units: money_for(order, after_skipping(units)))
    return _reduce(order, after_skipping(skipped), refund)


def money_for(order: Order, items: Sequence[HandoverItem]) -> Decimal:
    """Return the money that a return of these items pays out, before cash rounding."""
    return money_taken.money_for(order, sum((item.refund for item in items), ZERO))


def for_units(order: Order, chosen: Sequence[Units]) -> list[HandoverItem]:
    """Return these units with the full refund for them."""
    refundable, items = _find_refundable(order), list[HandoverItem]()
    back = {line.row.line: line.returned + line.given_up for _, line, _ in chosen}
    for item, line, quantity in chosen:
        row, left = line.row, refundable[line.row.line]
        amount, taxes = pricing.refund_units(
            line.payable,
            line.pricing.taxes,
            row.quantity,
            before=back[row.line],
            now=quantity,
            currency=order.head.currency,
            prices_include_tax=order.terms.prices_include_tax,
        )
        early, taxes_early = _find_refunded_early(order, line, items, quantity)
        amount = max(amount - early, ZERO)
        taxes = {code: max(tax - taxes_early.get(code, ZERO), ZERO) for code, tax in taxes.items()}
        if amount >= left.amount:  # these are the last units
            amount, taxes = left
        # A refund of nothing makes no entry, so its share of a tax waits for the last refund.
        taxes = {code: min(tax, left.taxes[code]) for code, tax in taxes.items() if amount}
        restock = item.restock and line.pricing.tracked
        items.append(HandoverItem(row.line, row.product_id, quantity, restock, amount, taxes))
        back[row.line] += quantity
        refundable[row.line] = _subtract(left, items[-1])
    return items


def _find_refunded_early(order: Order, line: OrderLine, planned: list[HandoverItem], quantity: int) -> pricing.Refund:
    """Return what refunds without units have already paid for the next units of a line, after the `planned` items.

    Such a refund is shared among the units that had not come back when it was made.
    """
    kept, early = line.row.quantity, pricing.Refund(ZERO, dict.fromkeys(line.pricing.taxes, ZERO))

    def share_of(units: int) -> pricing.Refund:
        currency = order.head.currency
        return pricing.refund_units(*early, kept, before=0, now=units, currency=currency, prices_include_tax=True)

    for item in (*(one for handover in order.returns for one in handover.items), *planned):
        if item.line == line.row.line:
            sign, (amount, taxes) = (-1, share_of(item.quantity)) if item.quantity else (1, (item.refund, item.taxes))
            taxes = {code: tax + sign * taxes.get(code, ZERO) for code, tax in early.taxes.items()}
            kept, early = kept - item.quantity, pricing.Refund(early.amount + sign * amount, taxes)
    return share_of(quantity)


def _find_refundable(order: Order) -> dict[int, pricing.Refund]:
    """Return what can still be paid back for each line. A gift card is paid out by its own balance instead."""
    lines = [line for line in order.present_lines if line.row.quantity and not line.pricing.card_id]
    left = {line.row.line: pricing.Refund(line.payable, line.pricing.taxes) for line in lines}
    for handover in order.returns:
        for item in handover.items:
            if item.line in left:
                left[item.line] = _subtract(left[item.line], item)
    return left


def _subtract(left: pricing.Refund, item: HandoverItem) -> pricing.Refund:
    taxes = {code: tax - item.taxes.get(code, ZERO) for code, tax in left.taxes.items()}
    return pricing.Refund(left.amount - item.refund, taxes)


def _reduce(order: Order, items: list[HandoverItem], refund: Decimal) -> list[HandoverItem]:
    """Return the items with their refunds and taxes reduced in proportion, so that they pay out `refund`."""
    most = money_for(order, items)
    if refund > most:
        raise RequestInvalid("The refund is too large.", [FieldError("refund", f"must be at most {most}")])
    refund = money_taken.scale(sum((item.refund for item in items), ZERO), refund, most, order.head.currency)
    reduced = []
    for item, part in zip(items, split_refund(refund, [item.refund for item in items]), strict=True):
        scaled = pricing.scale_refund(pricing.Refund(item.refund, item.taxes), part, order.head.currency)
        reduced.append(HandoverItem(item.line, item.product_id, item.quantity, item.restock, *scaled))
    return reduced
