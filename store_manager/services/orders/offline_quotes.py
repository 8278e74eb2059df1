"""An offline sale that names a saved quote. It is booked as it was charged: the quote only spares it flags."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.errors import OperationNotAllowed, QuoteStateConflict, ReferenceInvalid, RequestInvalid
from store_manager.models.order_money import Flag, FlagKind
from store_manager.models.orders import number_of
from store_manager.models.quotes import NUMBER_PREFIX
from store_manager.services.orders import quote_claims, quoted_baskets

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.services.orders.baskets import Basket


def apply(basket: Basket, now: datetime, flags: list[Flag]) -> Basket:
    """Return the basket with its quote, or without it and with a flag if the store would refuse the quote now.

    The seller chooses the time of the sale, so only its arrival counts. A sale that names its discounts has those of
    the quote among them.
    """
    if basket.quote is None:
        return basket
    try:
        quoted = quoted_baskets.apply(basket, basket.quote, now)
    except QuoteStateConflict, ReferenceInvalid, RequestInvalid, OperationNotAllowed:
        flags.append(_flag(basket.quote.quote_id))
        return replace(basket, quote=None)
    if basket.discounts and quoted.promise:
        return replace(quoted, promise=quoted.promise.without_discounts())
    return quoted


def compare(basket: Basket, order: Order, flags: list[Flag]) -> tuple[Order, int]:
    """Return the sale with the quote's author on the quote's discounts, which come first, and how many these are.

    This adds a flag if the store would have refused the quote's offers to further units.
    """
    if basket.promise is None:
        return order, 0
    try:
        quoted_baskets.check_savings(basket, order)
    except OperationNotAllowed:
        flags.append(_flag(order.head.quote_id))
    promised = replace(basket.promise, replaced_discounts=frozenset()).list_discounts(order.lines)
    limits = {one.line: one for one in promised}
    signed = []
    for discount in order.terms.discounts:
        limit = limits.pop(discount.line, None)
        if limit is None or discount.amount is None or discount.amount > (limit.amount or 0):
            break
        signed.append(replace(discount, by=limit.by))
    terms = replace(order.terms, discounts=(*signed, *order.terms.discounts[len(signed) :]))
    return order.replace(terms=terms.encode()), len(signed)


def claim(order: Order) -> list[Flag]:
    """Let a stored offline sale use its quote. Return a flag if another request has ended the quote just now."""
    return [] if quote_claims.try_to_claim(order) else [_flag(order.head.quote_id)]


def _flag(quote_id: UUID) -> Flag:
    return Flag(FlagKind.QUOTE, actual=NUMBER_PREFIX + number_of(quote_id))
