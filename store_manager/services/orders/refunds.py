"""Which units of an order come back, and what is paid back for them. These functions read and write nothing.

Nothing is priced again. Invariant: the refunds of a line never exceed what it cost, nor those of a tax that tax. Unless
a caller chose a smaller refund, they reach both exactly when the last unit is back.
"""

from __future__ import annotations

from bisect import bisect_left
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from store_manager.errors import FieldError, OrderStateConflict, ReferenceInvalid, RequestInvalid
from store_manager.models.handovers import GIVEN_UP, HANDED_OVER, RETURNED, HandoverItem
from store_manager.money import ZERO, split_refund
from store_manager.services.money import pricing

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order, OrderLine

VERBS = {HANDED_OVER: "handed over", RETURNED: "returned", GIVEN_UP: "given up"}


@dataclass(frozen=True)
class ReturnedItem:
    """Units of a product; without `restock` they are written off. `line` or `price` say which units are meant."""

    product_id: UUID
    quantity: int
    restock: bool = True
    price: Decimal | None = None
    line: int | None = None


class Units(NamedTuple):
    """The units that one line gives to an item."""

    item: ReturnedItem
    line: OrderLine
    quantity: int


def choose(order: Order, items: Sequence[ReturnedItem], kind: str, *, skip_cheapest: int | None = None) -> list[Units]:
    """Return the lines that give the units for a handover of this kind. A product may have several lines.

    The first lines are taken first. With `skip_cheapest` the cheapest are, after up to that many units were skipped.
    Raises `ReferenceInvalid` for items that are not in the order, `OrderStateConflict` if there are too few units.
    """
    lines = [line for line in order.present_lines if line.row.quantity and not line.pricing.card_id]
    if skip_cheapest is not None:
        lines.sort(key=lambda line: line.payable / line.row.quantity)
    free = {
        line.row.line: line.handed_over - line.returned
        if kind == RETURNED
        else line.row.quantity - line.handed_over - line.given_up
        for line in lines
    }
    chosen = []
    # An item that names its units comes first, so that no other item takes them.
    matches = sorted(_match(items, lines), key=lambda match: (match[0].line is None, match[0].price is None))
    for item, fitting in matches:
        available, missing = sum(free[line.row.line] for line in fitting), item.quantity
        if available < missing:
            message = f"Only {available} of product {item.product_id} can be {VERBS[kind]}."
            raise OrderStateConflict(message, order_status=order.head.status)
        to_skip = min(skip_cheapest or 0, available - missing)
        for line in fitting:
            skipped = min(to_skip, free[line.row.line])
            to_skip -= skipped
            if units := min(missing, free[line.row.line] - skipped):
                chosen.append(Units(item, line, units))
                free[line.row.line] -= units
                missing -= units
    return chosen


def _match(items: Sequence[ReturnedItem], lines: list[OrderLine]) -> list[tuple[ReturnedItem, list[OrderLine]]]:
    by_product: dict[UUID, list[OrderLine]] = {}
    for line in lines:
        by_product.setdefault(line.row.product_id, []).append(line)
    matches, unknown = [], []
    for number, item in enumerate(items):
        of_product = by_product.get(item.product_id, [])
        numbered = [line for line in of_product if item.line in (None, line.row.line)]
        fitting = [line for line in numbered if item.price in (None, line.row.unit_price)]
        matches.append((item, fitting))
        if not of_product:
            unknown.append(FieldError(f"items[{number}].product_id", f"is not in the order: {item.product_id}"))
        elif not fitting:
            name = "unit_price" if numbered else "line"
            unknown.append(FieldError(f"items[{number}].{name}", "matches no line of this product in the order"))
    if unknown:
        raise ReferenceInvalid("The order does not have these products.", unknown)
    return matches


def for_return(order: Order, items: Sequence[ReturnedItem], refund: Decimal | None) -> list[HandoverItem]:
    """Return the items of a return. A given `refund` takes the cheapest units that cover it.

    Without units, the refund is shared among all lines. Raises as `choose`, and `RequestInvalid` if it is too large.
    """
    if refund is None:
        return for_units(order, choose(order, items, RETURNED))
    if not items:
        lines = _find_refundable(order).items()
        whole = [HandoverItem(line, order.lines[line].product_id, 0, False, *left) for line, left in lines]  # noqa: FBT003
        return [item for item in _reduce(order, whole, refund) if item.refund]

    def after_skipping(units: int) -> list[HandoverItem]:
        return for_units(order, choose(order, items, RETURNED, skip_cheapest=units))

    counts = range(max(order.demand.values()))
    skipped = bisect_left(counts, refund, key=lambda units: sum((item.refund for item in after_skipping(units)), ZERO))
    return _reduce(order, after_skipping(skipped), refund)


def for_units(order: Order, chosen: Sequence[Units]) -> list[HandoverItem]:
    """Return these units with the full refund for them."""
    refundable, items = _find_refundable(order), []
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
        if amount >= left.amount:  # these are the last units, or a refund without units came before
            amount, taxes = left
        # A refund of nothing makes no entry, so its share of a tax waits for the last refund.
        taxes = {code: min(tax, left.taxes[code]) for code, tax in taxes.items() if amount}
        restock = item.restock and line.pricing.tracked
        items.append(HandoverItem(row.line, row.product_id, quantity, restock, amount, taxes))
        back[row.line] += quantity
        refundable[row.line] = _subtract(left, items[-1])
    return items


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
    """Return the items with their refunds and taxes reduced in proportion, so that they add up to `refund`."""
    most = sum((item.refund for item in items), ZERO)
    if refund > most:
        raise RequestInvalid("The refund is too large.", [FieldError("refund", f"must be at most {most}")])
    reduced = []
    for item, part in zip(items, split_refund(refund, [item.refund for item in items]), strict=True):
        scaled = pricing.scale_refund(pricing.Refund(item.refund, item.taxes), part, order.head.currency)
        reduced.append(HandoverItem(item.line, item.product_id, item.quantity, item.restock, *scaled))
    return reduced
