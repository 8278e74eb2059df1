"""What a saved quote promises for any quantity of its goods. These functions read and write nothing.

    units                         unit price   discounts    offers
    quoted ones                   the quote's  the quote's  the quote's
    further, of a quoted product  today's      none         the quote's and today's
    of another product            today's      none         today's

All units are priced together, so they count together towards a step. "Today" is the day of the sale or the order, and
taxes are always of that day. Exactly the quoted units get the very amounts that the quote shows.

Ten chairs are quoted at 50.00. Five of them cost 225.00 with a discount of 10 %, and 230.00 with one of 40.00.
The till's `basket/quoted.js` has the same rules.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, replace
from fractions import Fraction
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.order_money import Discount, read_pricing
from store_manager.models.quotes import QuotedTerms
from store_manager.money import ZERO, round_amount
from store_manager.services.shop import former_names, savings

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import OrderRow
    from store_manager.models.quotes import QuotedLine, SavedQuote
    from store_manager.services.shop.savings import Line, Offer
    from store_manager.services.shop.values import Shop


class GivenSaving(NamedTuple):
    """What a quote or an offline till has taken off a line. Its `name` counts only if the promotion is deleted."""

    promotion_id: UUID
    line: int
    amount: Decimal
    name: str = "Promotion"


class Share(NamedTuple):
    """The `units` that a `line` of an order has of a line of its quote. Earlier lines have `before` of them."""

    line: int
    quote_line: int
    before: int
    units: int


@dataclass(frozen=True)
class Promise:
    """A quote with its offers, and the shares that the lines of an order have of it."""

    quote: SavedQuote
    offers: Sequence[Offer]
    shares: Sequence[Share] = ()
    replaced_discounts: frozenset[int] = frozenset()
    """The quote's lines whose discount a request has replaced."""

    @cached_property
    def units_by_line(self) -> Counter[int]:
        """The quoted units of each line of the order, as requests count them."""
        units = Counter[int]()
        for share in self.shares:
            units[share.line] += share.units
        return units

    @cached_property
    def product_ids(self) -> frozenset[UUID]:
        """The quoted products."""
        return frozenset(line.product_id for line in self.quote.lines)

    @property
    def is_whole(self) -> bool:
        """Whether the order has every unit of the quote."""
        return self.units_by_line.total() == sum(line.quantity for line in self.quote.lines)

    @property
    def has_offers(self) -> bool:
        """Whether some quantity saves by a promotion. That holds even if a request asks for no promotions."""
        return bool(self.offers or self.quote.savings)

    @property
    def codes(self) -> list[str]:
        """The codes of its offers."""
        return [offer.promotion.code for offer in self.offers if offer.promotion.code]

    def without_discounts(self) -> Promise:
        """Return the promise to a request that names all of its discounts."""
        return replace(self, replaced_discounts=frozenset(range(len(self.quote.lines))))

    def allot(self, lines: Sequence[OrderRow]) -> Promise:
        """Return the promise with the shares of these lines. A line with exactly the quoted units comes first."""
        rows = [line.as_sold for line in lines]
        spare = {row.line: row.quantity for row in rows}
        shares = []
        for number, quoted in enumerate(self.quote.lines):
            fitting = [row.line for row in rows if _is_like(row, quoted)]
            exact = [line for line in fitting if spare[line] == quoted.quantity]
            taken = 0
            for line in exact + fitting:
                if units := min(spare[line], quoted.quantity - taken):
                    shares.append(Share(line, number, taken, units))
                    spare[line] -= units
                    taken += units
        return replace(self, shares=shares)

    def count_left(self) -> list[int]:
        """Return the units of each line of the quote that the order does not have."""
        left = [line.quantity for line in self.quote.lines]
        for share in self.shares:
            left[share.quote_line] -= share.units
        return left

    def as_quoted(self, goods: Line, share: Share) -> Line:
        """Return the units of a share as the goods that they were when they were quoted."""
        goods = goods._replace(quantity=share.units)
        if not self.quote.line_terms:
            return goods
        terms, quoted = self.quote.line_terms[share.quote_line], self.quote.lines[share.quote_line]
        keys = savings.keys_of(terms, quoted.product_id)
        return goods._replace(keys=keys, regular_price=terms.regular_price)

    def list_savings(self) -> list[GivenSaving]:
        """Return the savings that the quote shows, on the lines of an order that has all of it."""
        return [
            GivenSaving(one.promotion_id, share.line, self._part_of(one.amount, share), one.name)
            for share in self.shares
            for one in self.quote.savings
            if one.line == share.quote_line
        ]

    def list_discounts(self, lines: Sequence[OrderRow]) -> list[Discount]:
        """Return the quote's discounts for lines that have their savings."""
        return [
            Discount(self.quote.discount_reason, amount=amount, line=share.line, by=self.quote.created_by)
            for share in self.shares
            if share.quote_line not in self.replaced_discounts
            if (amount := self._find_discount(share, lines[share.line]))
        ]

    def recognize(
        self, lines: Sequence[OrderRow], discounts: Sequence[Discount]
    ) -> tuple[Promise, list[Discount], list[Discount]]:
        """Return the promise to a priced order, those of its discounts that are not the quote's, and those that are.

        An order stores a quote's discounts like any others, so their reason, line and amount tell them apart. Until
        version 1.5.0, a line that got fewer units kept the amount for all of them.
        """
        promise = self.allot(lines)
        others = list(discounts)
        quoted, replaced = [], set()
        for share in promise.shares:
            amount = self._find_discount(share, lines[share.line])
            amounts = (amount, self.quote.lines[share.quote_line].discount)
            of_line = (one for one in others if (one.line, one.reason) == (share.line, self.quote.discount_reason))
            if own := next((one for one in of_line if one.amount in amounts), None):
                others.remove(own)
                quoted.append(own)
            elif amount:
                replaced.add(share.quote_line)
        return replace(promise, replaced_discounts=frozenset(replaced)), others, quoted

    def list_exceeded(self, lines: Sequence[OrderRow]) -> list[Offer]:
        """Return the quote's offers that reduce further units of its products, and save more than the quote shows."""
        rows = [row for row in (line.as_sold for line in lines) if row.product_id in self.product_ids]
        further = [row for row in rows if row.quantity > self.units_by_line[row.line]]

        def is_exceeded(promotion_id: UUID) -> bool:
            shown = sum(one.amount for one in self.quote.savings if one.promotion_id == promotion_id)
            return sum_saved(further, promotion_id) > 0 and sum_saved(rows, promotion_id) > shown

        return [offer for offer in self.offers if is_exceeded(offer.promotion.promotion_id)]

    def _find_discount(self, share: Share, row: OrderRow) -> Decimal:
        """Return a share's part of its line's discount. The percents in that follow what the offers leave now."""
        quote, quoted = self.quote, self.quote.lines[share.quote_line]
        saved = sum(one.amount for one in quote.savings if one.line == share.quote_line)
        left_then = Fraction(quoted.total - saved) / quoted.quantity
        left_now = Fraction(_find_left(row, quote.currency)) / row.as_sold.quantity
        rate = Fraction(quote.percent_of(share.quote_line)) / 100
        exact = Fraction(self._part_of(quoted.discount, share)) + rate * (left_now - left_then) * share.units
        return round_amount(max(exact, Fraction()), quote.currency)

    def _part_of(self, amount: Decimal, share: Share) -> Decimal:
        """Return a share's part of an amount of its line. The parts of all units add up to that amount."""
        each, currency = Fraction(amount) / self.quote.lines[share.quote_line].quantity, self.quote.currency
        return round_amount(each * (share.before + share.units), currency) - round_amount(each * share.before, currency)


def promise_of(quote: SavedQuote, settings: Shop) -> Promise:
    """Return the promise of a quote. One without terms has those promotions of the settings that it names."""
    if quote.line_terms:
        quote = with_present_names(quote, settings)
        return Promise(quote, [savings.offer_of(promotion) for promotion in quote.promotions or ()])
    named = {one.promotion_id for one in quote.savings}
    return Promise(quote, [offer for offer in settings.offers if offer.promotion.promotion_id in named])


def with_present_names(quote: SavedQuote, settings: Shop) -> SavedQuote:
    """Return a quote whose terms have today's names of their facets and groups. The result must not be stored."""
    since = former_names.list_since(settings.renamings, quote.created_at)
    if not (since and quote.line_terms):
        return quote

    def rename(terms: QuotedTerms) -> QuotedTerms:
        return QuotedTerms(**dict(terms.items()) | former_names.find_renamed(since, terms, quote.created_at))

    promotions = [former_names.follow_in(since, promotion) for promotion in quote.promotions or ()]
    return quote.replace(promotions=promotions, line_terms=list(map(rename, quote.line_terms)))


def sum_saved(lines: Sequence[OrderRow], promotion_id: UUID) -> Decimal:
    """Return what a promotion takes off these lines."""
    return sum((read_pricing(row.pricing).savings.get(str(promotion_id), ZERO) for row in lines), ZERO)


def _is_like(row: OrderRow, quoted: QuotedLine) -> bool:
    return (row.product_id, row.unit_price) == (quoted.product_id, quoted.unit_price)


def _find_left(row: OrderRow, currency: str) -> Decimal:
    """Return what the savings leave of a line."""
    pricing = read_pricing(row.pricing)
    total = round_amount(Fraction(row.unit_price) * row.quantity / pricing.price_per, currency)
    return total - sum(pricing.savings.values())
