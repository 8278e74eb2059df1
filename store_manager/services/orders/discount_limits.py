"""Tells when a change of items takes a discount or an exemption beyond what it was given for.

Invariant: without the right to choose prices, no sequence of changes makes a discount larger, makes it a larger share
of the price, or leaves it on goods other than those that it was given for.

- A percent was given for certain units. Some of them may go, but none may be added.
- An amount was given for certain units together. More may be added, but none may go.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.dao import users as user_rows
from store_manager.services.shop import shop, tax_parts

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.models.order_money import Discount
    from store_manager.models.orders import Order
    from store_manager.services.orders.repricing import Agreement


def find_extended_discounts(agreed: Agreement, planned: Order) -> list[Discount]:
    """Return the discounts of a plan that go further than they did. It has kept those of its lines with units.

    The discounts of a quote follow their units by the quote's terms, so they never do.
    """
    before, after = agreed.order, planned
    kept = [one for one in agreed.discounts if one.line is None or after.lines[one.line].quantity]
    discounts = after.terms.discounts
    extended, has_grown = [], after.discount > before.discount
    for old, new in zip(kept, discounts[len(discounts) - len(kept) :], strict=True):
        had, has = _count_units(before, old.line), _count_units(after, old.line)
        takes_more = new.applied > old.applied
        if (old.amount and (had - has or takes_more)) or (old.percent and (has - had or (takes_more and has_grown))):
            extended.append(new)
    return extended


def sign(order: Order, discounts: list[Discount], by: str | None) -> Order:
    """Return the order with this name on these of its discounts."""
    signed = tuple(replace(one, by=by) if one in discounts else one for one in order.terms.discounts)
    return order.replace(terms=replace(order.terms, discounts=signed).encode())


def extends_withdrawn_exemption(before: Order, after: Order) -> bool:
    """Tell whether additional units would be free of a tax that the order's customer has to pay by now."""
    if not before.terms.exempt_from or not _count_units(after) - _count_units(before):
        return False
    settings = shop.current()
    waived = {*before.terms.exempt_from} & after.taxes.keys()
    exempt_from = {*settings.exemptions(user_rows.find(before.head.user_id))}
    to_pay = {tax.code for tax in settings.taxes} - exempt_from
    return any(tax_parts.tax_of(code) in to_pay for code in waived - exempt_from)


def _count_units(order: Order, line: int | None = None) -> Counter[tuple[int, Decimal]]:
    """Return the units of one line or of all. A line that gets another price holds other goods."""
    rows = order.lines if line is None else [order.lines[line]]
    return Counter({(row.line, row.unit_price): row.quantity for row in rows})
