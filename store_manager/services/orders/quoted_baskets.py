"""Gives a basket the prices of a saved quote, for at most the quote's units.

    the customer takes  unit prices  discounts         promotions
    all of the quote    the quote's  the quote's       the quote's
    a part of it        the quote's  the units' share  today's, unless the quote reduces the line
    further goods       today's      none              today's

A promotion may depend on goods that the customer leaves behind, as three for two does. So a part keeps none of them.
The quote reduces a line by a discount, or by a price below today's. A promotion would take the same off a second time.
These rules also hold when the items of the quote's order change. "Today" is then the day of the order.
Taxes are always those of the sale. The till's `basket/quoted.js` has the same rules.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import products as product_rows
from store_manager.dao import quotes as quote_rows
from store_manager.errors import FieldError, ReferenceInvalid, field_error
from store_manager.models.order_money import Discount
from store_manager.money import round_amount
from store_manager.services.orders import baskets, quote_claims
from store_manager.services.orders.promotion_lines import Asked, GivenSaving
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.order_money import Terms
    from store_manager.models.orders import Order, OrderRow
    from store_manager.models.products import Product
    from store_manager.models.quotes import QuotedLine, SavedQuote
    from store_manager.services.orders.baskets import Basket, Item, QuoteUse


class _Share(NamedTuple):
    """The units of a quote's line that an item takes. Earlier items have taken `before` of them."""

    item_number: int
    line_number: int
    line: QuotedLine
    before: int
    units: int

    def part_of(self, amount: Decimal, currency: str) -> Decimal:
        """Return its part of an amount of the whole line. The parts of all units add up to that amount."""
        each = Fraction(amount) / self.line.quantity
        return round_amount(each * (self.before + self.units), currency) - round_amount(each * self.before, currency)


def draft(basket: Basket, order_id: UUID, at: datetime) -> baskets.Draft:
    """Do as `baskets.draft`, at the prices of the basket's quote if it has one. Raises as `apply` too."""
    return baskets.draft(apply(basket, basket.quote, at) if basket.quote else basket, order_id, at)


def apply(basket: Basket, use: QuoteUse, at: datetime, *, replaced_by: UUID | None = None) -> Basket:
    """Return the basket with the prices, discounts and savings of its quote. It writes nothing.

    The quote must be open at this time (naive UTC), unless the quote `replaced_by` has withdrawn it.
    Raises `ReferenceInvalid`, `QuoteStateConflict`, `RequestInvalid` and `OperationNotAllowed`.
    """
    quote = quote_rows.find(use.quote_id, serial=True)
    if quote is None:
        raise ReferenceInvalid("The quote does not exist.", [FieldError("quote_id", f"no such quote: {use.quote_id}")])
    if replaced_by is None or quote.replaced_by != replaced_by:
        quote_claims.read_state(quote, at).require_open()
    if quote.user_id not in (None, basket.user_id):
        raise field_error("user_id", f"must be the customer of quote {quote.number}")
    if quote.prices_include_tax != shop.current().prices_include_tax:
        raise field_error("quote_id", "must be left out: the shop has changed whether its prices include taxes")
    shares = _allot(quote, basket.items, use.lines)
    found = product_rows.find_many({share.line.product_id for share in shares})
    _check_products(quote, shares, found, basket.location, use)
    items = list(basket.items)
    for share in shares:
        items[share.item_number] = replace(items[share.item_number], price=share.line.unit_price, is_quoted=True)
    reduced = [
        share.item_number
        for share in shares
        if share.line.discount
        or _is_below_price(share.line.unit_price, found.get(share.line.product_id), basket.location, at)
    ]
    return replace(
        basket,
        items=items,
        quoted_discounts=_list_discounts(quote, shares),
        promotions=_keep_savings(quote, shares, reduced, basket.promotions),
    )


def keep_savings_in_change(
    order: Order, asked: Asked, lines: Sequence[OrderRow], terms: Terms, found: Mapping[UUID, Product]
) -> Asked | None:
    """Return the request for promotions by which an order's new lines and terms keep to its quote, if it has one."""
    quote = quote_rows.find(order.head.quote_id) if order.head.quote_id else None
    if quote is None:  # a restore may have lost it
        return asked
    quoted = {(line.product_id, line.unit_price) for line in quote.lines}
    rows = [row for row in (line.as_sold for line in lines) if (row.product_id, row.unit_price) in quoted]
    discounted_in_quote = {(line.product_id, line.unit_price) for line in quote.lines if line.discount}
    discounted = {discount.line for discount in terms.discounts if discount.amount}
    reduced = [
        row.line
        for row in rows
        if (row.line in discounted and (row.product_id, row.unit_price) in discounted_in_quote)
        or _is_below_price(row.unit_price, found.get(row.product_id), order.location, order.head.created_at)
    ]
    return _keep_savings(quote, _allot_to_rows(quote, rows), reduced, asked)


def _is_below_price(price: Decimal, product: Product | None, location: str, at: datetime) -> bool:
    return product is not None and not product.open_price and price < product.at(location).price_at(at)


def _allot_to_rows(quote: SavedQuote, rows: Sequence[OrderRow]) -> list[_Share]:
    """Return what the lines of an order have of the quote. A line with exactly the quoted units comes first."""
    spare = {row.line: row.quantity for row in rows}
    shares = []
    for number, line in enumerate(quote.lines):
        fitting = [row.line for row in rows if (row.product_id, row.unit_price) == (line.product_id, line.unit_price)]
        exact = [row_number for row_number in fitting if spare[row_number] == line.quantity]
        taken = 0
        for row_number in exact + fitting:
            if units := min(spare[row_number], line.quantity - taken):
                shares.append(_Share(row_number, number, line, taken, units))
                spare[row_number] -= units
                taken += units
    return shares


def _allot(quote: SavedQuote, items: Sequence[Item], chosen: Sequence[int | None] | None) -> list[_Share]:
    """Return what the items take of the quote. Raises `RequestInvalid` if one takes too much, or none anything."""
    taken = Counter[int]()
    shares = []
    for item_number, item in enumerate(items):
        fitting = [number for number, line in enumerate(quote.lines) if _fits(item, line)]
        if chosen is None:
            candidates = [number for number in fitting if taken[number] < quote.lines[number].quantity]
        elif chosen[item_number] in (None, *fitting):
            candidates = [number for number in fitting if number == chosen[item_number]]
        else:
            raise field_error(f"quote_lines[{item_number}]", "must be a line with the product and price of its item")
        if candidates:
            left = {number: quote.lines[number].quantity - taken[number] for number in candidates}
            number = _choose_line(left, item.quantity, item_number)
            shares.append(_Share(item_number, number, quote.lines[number], taken[number], item.quantity))
            taken[number] += item.quantity
    if not shares:
        raise field_error("quote_id", f"must be left out: no item is on quote {quote.number}")
    return shares


def _fits(item: Item, line: QuotedLine) -> bool:
    return item.product_id == line.product_id and item.price in (None, line.unit_price)


def _choose_line(left: dict[int, int], units: int, item_number: int) -> int:
    """Return the first line that has exactly these units left, or else the first that has more."""
    sufficient = [number for number, spare in left.items() if spare >= units]
    if not sufficient:
        message = f"must be at most {max(left.values())}, as quoted: list further units as an item of their own"
        raise field_error(f"items[{item_number}].quantity", message)
    return min(sufficient, key=lambda number: left[number] != units)


def _check_products(
    quote: SavedQuote, shares: Sequence[_Share], found: Mapping[UUID, Product], location: str, use: QuoteUse
) -> None:
    """Refuse a price that has lost its meaning, and ask for the right to bring a lower one from another location."""
    for share in shares:
        product = found.get(share.line.product_id)
        if product and (product.unit, product.price_per or 1) != (share.line.unit, share.line.price_per):
            raise field_error(f"items[{share.item_number}]", "can't have the quote's price: its measure has changed")
    if location == quote.location:
        return
    is_cheaper_there = any(one.at(quote.location).price < one.at(location).price for one in found.values())
    not_here = {one.promotion_id for one in shop.current().promotions if location not in (one.locations or [location])}
    if is_cheaper_there or any(saving.promotion_id in not_here for saving in quote.savings):
        use.require_price_change(f"sell at the lower prices of the location {quote.location}")


def _list_discounts(quote: SavedQuote, shares: Sequence[_Share]) -> list[Discount]:
    return [
        Discount(quote.discount_reason, amount=amount, line=share.item_number, by=quote.created_by)
        for share in shares
        if (amount := share.part_of(share.line.discount, quote.currency))
    ]


def _keep_savings(
    quote: SavedQuote, shares: Sequence[_Share], reduced: Sequence[int], asked: Asked | None
) -> Asked | None:
    """Return the request for promotions in which all of a quote has its savings. `reduced` items get no others."""
    is_whole = sum(share.units for share in shares) == sum(line.quantity for line in quote.lines)
    if asked is None and not (is_whole and quote.savings):
        return None
    kept: dict[int, list[GivenSaving]] = {item_number: [] for item_number in reduced}
    for share in shares if is_whole else ():
        kept.setdefault(share.item_number, []).extend(
            GivenSaving(one.promotion_id, share.item_number, share.part_of(one.amount, quote.currency), one.name)
            for one in quote.savings
            if one.line == share.line_number
        )
    if asked is None:  # further goods get no promotion either
        return Asked(given=[saving for savings in kept.values() for saving in savings], kept=kept)
    return replace(asked, kept=kept)
