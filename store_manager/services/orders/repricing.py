"""Prices other units of an order by that order's own terms: its promotions, its quote, its discounts and its taxes."""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import products as product_rows
from store_manager.dao import quotes as quote_rows
from store_manager.models.order_money import read_pricing
from store_manager.money import share
from store_manager.services.orders import baskets, group_prices, promotion_lines, quote_terms
from store_manager.services.orders.offerings import Offering
from store_manager.services.orders.quote_terms import GivenSaving
from store_manager.services.shop import promotions, shop

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from store_manager.models.order_money import Discount, Terms
    from store_manager.models.orders import Order, OrderRow
    from store_manager.services.orders.group_prices import GroupPrices
    from store_manager.services.orders.promotion_lines import Asked
    from store_manager.services.orders.quote_terms import Promise


@dataclass(frozen=True)
class Agreement:
    """An order with the promise of its quote, if it has one, and its `discounts` without those of the quote."""

    order: Order
    promise: Promise | None
    discounts: Sequence[Discount]
    quoted_discounts: Sequence[Discount] = ()

    def without_quoted_discounts(self) -> Agreement:
        """Return the agreement for a request that replaces all discounts."""
        promise = self.promise.without_discounts() if self.promise else None
        return Agreement(self.order, promise, self.discounts)

    def has_offers(self, asked: Asked | None) -> bool:
        """Tell whether any promotions apply: those that were `asked` for, or those of the quote."""
        return asked is not None or (self.promise is not None and self.promise.has_offers)

    def find_group_prices(self, kept_lines: Sequence[OrderRow], asked: Asked | None) -> GroupPrices:
        """Return the offers for groups that these of its lines get, and further goods."""
        if not self.has_offers(asked):
            return group_prices.NONE
        settings = promotion_lines.settings_of(self.order)
        return group_prices.of_order(self.order, kept_lines, settings, self.promise.offers if self.promise else ())


def read_agreement(order: Order) -> Agreement:
    """Return what was agreed for an order. If a restore has lost its quote, the quote's discounts are plain amounts."""
    quote = quote_rows.find(order.head.quote_id) if order.head.quote_id else None
    if quote is None:
        return Agreement(order, None, order.terms.discounts)
    promise = quote_terms.promise_of(quote, promotion_lines.settings_of(order))
    return Agreement(order, *promise.recognize(order.lines, order.terms.discounts))


def with_quantities(order: Order, quantities: Mapping[int, int], further: Order | None = None) -> Order:
    """Return what an order would be with these units, by the number of their line. Nothing is written.

    A quantity counts as `OrderRow.quantity` does. A line that is not named keeps its units.
    Its savings are computed anew, even for the same units. The lines of a `further` order follow its own.
    """
    agreement, asked = read_agreement(order), promotion_lines.asked_by(order)
    lines = [row.replace(quantity=quantities.get(row.line, row.quantity)) for row in order.lines]
    terms = replace(order.terms, discounts=tuple(agreement.discounts))
    groups = agreement.find_group_prices(lines, asked)
    if further:
        lines += [row.replace(line=len(order.lines) + row.line) for row in further.lines]
        terms = replace(terms, rates=further.terms.rates | terms.rates)
    return _price_anew(agreement, lines, terms, asked, groups)


def price(agreement: Agreement, lines: list[OrderRow], terms: Terms, asked: Asked | None, groups: GroupPrices) -> Order:
    """Return the order with these lines and terms, which lack the discounts of its quote.

    The same units with the same codes keep their reductions, whatever rule or till has given them.
    """
    order, head = agreement.order, agreement.order.head
    keeps_savings = _has_same_codes(order, asked) and _count_units(lines) == _count_units(order.lines)
    if keeps_savings and [row.quantity for row in lines] == [row.quantity for row in order.lines]:
        terms = replace(terms, discounts=(*agreement.quoted_discounts, *terms.discounts))
        return baskets.price(lines, terms, head.currency)
    return _price_anew(agreement, lines, terms, asked, groups, _share_savings(order, lines) if keeps_savings else None)


def _price_anew(
    agreement: Agreement,
    lines: list[OrderRow],
    terms: Terms,
    asked: Asked | None,
    groups: GroupPrices,
    given: Sequence[GivenSaving] | None = None,
) -> Order:
    order, head = agreement.order, agreement.order.head
    promise = agreement.promise.allot(lines) if agreement.promise else None
    if not agreement.has_offers(asked):
        lines, terms = promotion_lines.remove(lines, terms)
        return baskets.price_with_offers(lines, terms, head.currency, None, promise)
    sold = shop.follow_renamings(product_rows.find_many({line.as_sold.product_id for line in lines if line.quantity}))
    settings = promotion_lines.settings_of(order)
    running = promotion_lines.find_running(asked, settings, head.created_at, order.location, promise)
    offering = Offering(settings, sold, running, groups, promise, given, asked is not None)
    return baskets.price_with_offers(lines, terms, head.currency, offering, promise)


def _has_same_codes(order: Order, asked: Asked | None) -> bool:
    kept = promotion_lines.asked_by(order)
    if kept is None or asked is None:
        return kept is asked
    return set(kept.codes) == set(map(promotions.clean_code, asked.codes))


_Goods = tuple[UUID, Decimal, str | None]
"""A product, its price, and the `pricing` of its line. A line that a note has split off has that of its origin."""


def _goods_of(row: OrderRow) -> _Goods:
    return row.product_id, row.unit_price, row.pricing


def _count_units(lines: Sequence[OrderRow]) -> Counter[_Goods]:
    units = Counter[_Goods]()
    for row in lines:
        units[_goods_of(row)] += row.quantity
    return units


def _share_savings(order: Order, lines: Sequence[OrderRow]) -> list[GivenSaving]:
    """Return the order's savings for the same units on other lines."""
    saved: dict[tuple[_Goods, str], Decimal] = defaultdict(Decimal)
    for row in order.lines:
        for key, amount in read_pricing(row.pricing).savings.items():
            saved[_goods_of(row), key] += amount
    names = {str(one.promotion_id): one.name for one in order.terms.promotions}
    given = []
    for (goods, key), amount in saved.items():
        heirs = [row for row in lines if _goods_of(row) == goods]
        parts = share(amount, [Decimal(row.quantity) for row in heirs], order.head.currency)
        given += [GivenSaving(UUID(key), row.line, part, names[key]) for row, part in zip(heirs, parts, strict=True)]
    return given
