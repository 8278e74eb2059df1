"""Gives the lines of an order the savings of promotions. `baskets.price` then deducts them.

An order keeps the promotions and the customer group of the time at which it was placed. An offline sale keeps the
savings that its till gave.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field, replace
from fractions import Fraction
from functools import partial
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager import clocks
from store_manager.dao import users as user_rows
from store_manager.database import context
from store_manager.errors import NotFound, RequestInvalid
from store_manager.models.claims import ResourceState
from store_manager.models.locations import MAIN
from store_manager.models.order_money import AppliedPromotion, Flag, FlagKind, read_pricing
from store_manager.money import ZERO, round_amount
from store_manager.services.indexes import group_savings
from store_manager.services.shop import kits, promotions, savings, shop
from store_manager.services.shop.contenders import Budget

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.order_money import Terms
    from store_manager.models.orders import Order, OrderRow
    from store_manager.models.products import Product
    from store_manager.models.shop import Promotion
    from store_manager.services.shop.savings import Offer
    from store_manager.services.shop.values import Shop

    _Price = Callable[[Sequence[OrderRow], Terms, str], Order]


class GivenSaving(NamedTuple):
    """What an offline till took off a line. Its `name` counts only if the promotion has been deleted."""

    promotion_id: UUID
    line: int
    amount: Decimal
    name: str = "Promotion"


@dataclass(frozen=True)
class Asked:
    """A request for the promotions, with the typed `codes`. With `given` savings, none are computed."""

    codes: Sequence[str] = ()
    given: Sequence[GivenSaving] | None = None
    kept: Mapping[int, Sequence[GivenSaving]] = field(default_factory=dict)
    """The lines whose savings a saved quote has fixed. No other promotion applies to them, or counts their units."""

    def list_kept(self) -> list[GivenSaving]:
        """Return the savings of all these lines."""
        return [saving for of_line in self.kept.values() for saving in of_line]


_ByLine = dict[int, dict[str, "Decimal"]]
"""The savings by line, and by the id of their promotion."""


def require_codes(codes: Sequence[str], at: datetime, location: str, settings: Shop | None = None) -> None:
    """Raise `RequestInvalid` for a code that is not valid at this time (naive UTC), by default in the present shop."""
    errors = promotions.find_code_errors(settings or shop.current(), at, location, codes)
    if errors and settings is None:  # another server may just have added it
        with context.statements(stats=None):
            errors = promotions.find_code_errors(shop.read(), at, location, codes)
    if errors:
        raise RequestInvalid(f"`{errors[0].param}` {errors[0].message}.", errors)


def apply(
    asked: Asked | None,
    settings: Shop,
    head: OrderRow,
    lines: Sequence[OrderRow],
    terms: Terms,
    *,
    found: Mapping[UUID, Product],
    price: _Price,
) -> tuple[list[OrderRow], Terms]:
    """Return the lines and terms of an order with the savings that are asked for, in place of any others.

    `head` has the order's time, currency and group, and `found` its products. `price` is `baskets.price`.
    """
    if asked is None:
        return remove(lines, terms)
    offers = promotions.find_offers(settings, head.created_at, terms.location or MAIN, asked.codes, head.customer_group)
    if asked.given is None:
        by_line = _compute(lines, terms, found, offers, head.currency, asked=asked, price=price)
    else:
        by_line = _add_up(asked.given, lines, head.currency)
    applied = _list_applied(settings, offers, asked.given or asked.list_kept(), by_line, lines)
    return _with_savings(lines, by_line), replace(terms, promotions=applied, promotions_version=settings.version)


def _list_applied(
    settings: Shop, offers: Sequence[Offer], given: Sequence[GivenSaving], by_line: _ByLine, lines: Sequence[OrderRow]
) -> tuple[AppliedPromotion, ...]:
    """Return the promotions that an order names: those that save on a line, have a valid code, or a till has given.

    A kit is named even if it saves nothing.
    Those of the shop come first, in the shop's order. A promotion that was deleted has the name that the till gave it.
    """
    # A valid code is named even if it saves nothing: it still counts when the items change.
    named = {offer.promotion.promotion_id: _name(offer.promotion) for offer in offers if offer.promotion.code}
    named |= {kit.promotion_id: _name(kit) for kit in kits.list_complete(offers, lines)}
    for saving in given:
        if saving.amount:
            named[saving.promotion_id] = AppliedPromotion(saving.promotion_id, saving.name)
    saving_ids = set[str]().union(*by_line.values())
    of_shop = [
        _name(promotion)
        for promotion in settings.promotions
        if promotion.promotion_id in named or str(promotion.promotion_id) in saving_ids
    ]
    for promotion in of_shop:
        named.pop(promotion.promotion_id, None)
    return (*of_shop, *named.values())


def remove(lines: Sequence[OrderRow], terms: Terms) -> tuple[list[OrderRow], Terms]:
    """Return the lines and terms of an order without any promotion."""
    return _with_savings(lines, {}), replace(terms, promotions=(), promotions_version=None)


def _name(promotion: Promotion) -> AppliedPromotion:
    return AppliedPromotion(promotion.promotion_id, promotion.name, promotion.code)


def _compute(
    lines: Sequence[OrderRow],
    terms: Terms,
    found: Mapping[UUID, Product],
    offers: Sequence[Offer],
    currency: str,
    *,
    asked: Asked,
    price: _Price,
) -> _ByLine:
    def total_with(saved: list[savings.Saving]) -> Decimal:
        return price(_with_savings(lines, _by_line(saved)), terms, currency).head.order_total

    goods = {}
    for row in (line.as_sold for line in lines) if offers else ():
        product = found.get(row.product_id)  # a gift card has none
        if product and row.quantity and row.line not in asked.kept:
            keys = savings.keys_of([product.category], [product.family], [row.product_id])
            sold_as = read_pricing(row.pricing)
            regular = product.at(terms.location or MAIN).price if row.unit_price == product.sale_price else None
            goods[row.line] = savings.Line(
                keys,
                row.quantity,
                row.unit_price,
                sold_as.price_per,
                bool(sold_as.unit),
                bool(product.pack_of),
                regular,
            )
    is_uneven = _is_uneven([lines[number] for number in goods], terms)
    budget = Budget(context.require_time)
    saved = savings.find_savings(goods, offers, currency, total_with if is_uneven else None, budget)
    return _by_line(saved) | _add_up(asked.list_kept(), lines, currency)


def _is_uneven(goods: Sequence[OrderRow], terms: Terms) -> bool:
    """Tell whether discounts or taxes make a saving worth more on one line than on another."""
    taxes = {frozenset(read_pricing(row.pricing).taxes) for row in goods}
    taxes_count = not terms.prices_include_tax or bool(terms.exempt_from)
    return (taxes_count and len(taxes) > 1) or any(discount.line is not None for discount in terms.discounts)


def _by_line(saved: list[savings.Saving]) -> _ByLine:
    by_line = _ByLine()
    for offer, amounts, _ in saved:
        for line, amount in amounts.items():
            by_line.setdefault(line, {})[str(offer.promotion.promotion_id)] = amount
    return by_line


def _add_up(given: Sequence[GivenSaving], lines: Sequence[OrderRow], currency: str) -> _ByLine:
    """Return the savings of a till, cut to what their lines cost."""
    by_line = _ByLine()
    for one in given:
        row, key, of_line = lines[one.line], str(one.promotion_id), by_line.setdefault(one.line, {})
        total = round_amount(Fraction(row.unit_price) * row.quantity / read_pricing(row.pricing).price_per, currency)
        if amount := min(one.amount, total - sum(of_line.values())):
            of_line[key] = of_line.get(key, ZERO) + amount
    return by_line


def _with_savings(lines: Sequence[OrderRow], by_line: _ByLine) -> list[OrderRow]:
    return [
        row
        if (pricing := read_pricing(row.pricing)).savings == (saved := by_line.get(row.line, {}))
        else row.replace(pricing=replace(pricing, savings=saved).encode())
        for row in lines
    ]


def settings_of(order: Order) -> Shop:
    """Return the settings whose promotions apply to an order."""
    terms = order.terms
    try:
        return shop.at_version(terms.shop_version if terms.promotions_version is None else terms.promotions_version)
    except NotFound:  # a till has brought the order back after a restore
        return shop.current()


def asked_by(order: Order) -> Asked | None:
    """Return the request for promotions that an order has kept."""
    codes = [one.code for one in order.terms.promotions if one.code]
    return None if order.terms.promotions_version is None else Asked(list(dict.fromkeys(codes)))


def describe_extension(before: Order, after: Order) -> str | None:
    """Say how a change of items saves more by a promotion that its customer would not get today, if it does."""
    grown = _find_grown(before, after)
    kept = [one for one in settings_of(after).offers if one.promotion.promotion_id in grown] if grown else []
    if not kept:
        return None
    settings, codes = shop.current(), [one.code for one in after.terms.promotions if one.code]
    needs_group = any(one.customer_groups for one in settings.offers if one.promotion.promotion_id in grown)
    group = _read_present_group(after) if needs_group else None
    running = promotions.find_offers(settings, clocks.now(), after.location, codes, group)
    same = {(one.promotion.promotion_id, one) for one in running}
    lost = [one for one in kept if (one.promotion.promotion_id, one) not in same]
    if needs_group and not all(one.is_for(group) for one in lost):
        return "add units at the prices of a group that the customer no longer has"
    return "save more, or on other products, by a promotion that has ended or changed" if lost else None


def _find_grown(before: Order, after: Order) -> set[UUID]:
    """Return the promotions that save more or on other products, and those for groups that save on further units."""
    saved = {one.promotion_id: one.amount for one in before.terms.promotions}
    grown = {one.promotion_id for one in after.terms.promotions if one.amount > saved.get(one.promotion_id, ZERO)}
    had, has = _count_reduced(before), _count_reduced(after)
    grown |= {promotion_id for promotion_id, _ in has.keys() - had.keys()}
    for_groups = {one.promotion_id for one in group_savings.list_promotions(after)}
    return grown | {promotion_id for promotion_id, _ in has - had if promotion_id in for_groups}


def _count_reduced(order: Order) -> Counter[tuple[UUID, UUID]]:
    """Return the units on which each promotion saves, by its id and that of their product."""
    units = Counter[tuple[UUID, UUID]]()
    for row in order.lines:
        for key in read_pricing(row.pricing).savings:
            units[UUID(key), row.as_sold.product_id] += row.quantity
    return units


def _read_present_group(order: Order) -> str | None:
    customer = user_rows.find(order.head.user_id) if order.head.user_id else None
    return customer.customer_group if customer and customer.state == ResourceState.ACTIVE else None


def list_flags(
    order: Order, found: Mapping[UUID, Product], asked: Asked | None, trusted_at: datetime, price: _Price
) -> Iterator[Flag]:
    """Yield a flag for each line of an offline sale whose savings are not the store's, and for each invalid code.

    The seller chooses the time of the sale. So a promotion counts only if it also applies at `trusted_at`.
    The group is the one that the store has for the customer, whatever the till has believed.
    """
    if asked is None:
        return
    settings, at, location = shop.current(), order.head.created_at, order.location
    for code in asked.codes:
        if promotions.find_code_errors(settings, at, location, [code]):
            yield Flag(FlagKind.PROMOTION_CODE, actual=code)
    find_offers = partial(
        promotions.find_offers, settings, location=location, codes=asked.codes, customer_group=order.head.customer_group
    )
    trusted = {one.promotion.promotion_id for one in find_offers(trusted_at)}
    offers = [one for one in find_offers(at) if one.promotion.promotion_id in trusted]
    expected = _compute(order.lines, order.terms, found, offers, order.head.currency, asked=asked, price=price)
    for row in order.lines:
        own, booked = expected.get(row.line, {}), read_pricing(row.pricing).savings
        if own != booked:
            yield Flag(FlagKind.PROMOTION, row.line, *(str(sum(one.values(), 0 * row.total)) for one in (own, booked)))
