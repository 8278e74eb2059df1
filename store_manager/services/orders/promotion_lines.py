"""Gives the lines of an order the savings of promotions. `baskets.price` then deducts them.

An order keeps the promotions of the time at which it was placed. An offline sale keeps the savings that its till gave.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from fractions import Fraction
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.database import context
from store_manager.errors import NotFound, RequestInvalid
from store_manager.models.locations import MAIN
from store_manager.models.order_money import AppliedPromotion, Flag, FlagKind, read_pricing
from store_manager.money import ZERO, round_amount
from store_manager.services.orders import barred_offers, lots
from store_manager.services.orders.quote_terms import GivenSaving
from store_manager.services.shop import kits, promotions, savings, shop
from store_manager.services.shop.contenders import Budget
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.order_money import Terms
    from store_manager.models.orders import Order, OrderRow
    from store_manager.models.shop import Promotion
    from store_manager.services.orders.barred_offers import Units
    from store_manager.services.orders.offerings import Offering
    from store_manager.services.orders.quote_terms import Promise
    from store_manager.services.shop.savings import Offer
    from store_manager.services.shop.values import Shop

    _Price = Callable[[Sequence[OrderRow], Terms, str], Order]


@dataclass(frozen=True)
class Asked:
    """A request for the promotions, with the typed `codes`. With `given` savings, none are computed."""

    codes: Sequence[str] = ()
    given: Sequence[GivenSaving] | None = None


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


def find_running(
    asked: Asked | None, settings: Shop, at: datetime, location: str, promise: Promise | None
) -> list[Offer]:
    """Return the offers of a time (naive UTC) and a location for any customer, with the asked codes and the quote's."""
    if asked is None:
        return []
    return promotions.find_running(settings, at, location, [*asked.codes, *(promise.codes if promise else ())])


def apply(
    offering: Offering, lines: Sequence[OrderRow], terms: Terms, currency: str, price: _Price
) -> tuple[list[OrderRow], Terms]:
    """Return the lines and terms of an order with these offers in place of any others. `price` is `baskets.price`."""
    by_line, saved = _compute(offering, lines, terms, currency, price)
    given = offering.given
    if given is not None:
        by_line = _add_up(given, lines, currency)
    named = [*(offering.promise.list_savings() if offering.promise else ()), *(given or ()), *offering.by_labels]
    applied = _list_applied(offering, named, by_line, lines)
    marked = lots.mark(_with_savings(lines, by_line), saved)
    # Without a version, a server of 1.5.0 would leave the whole savings on a line that shrinks.
    version = offering.settings.version if offering.is_asked or not upgrades.is_finished() else None
    return marked, replace(terms, promotions=applied, promotions_version=version)


def _list_applied(
    offering: Offering, given: Sequence[GivenSaving], by_line: _ByLine, lines: Sequence[OrderRow]
) -> tuple[AppliedPromotion, ...]:
    """Return the promotions that an order names: those that save on a line, or have a valid code.

    A kit is named even if it saves nothing.
    Those of the shop come first, in the shop's order. One that was deleted has its name from the quote or the till.
    """
    known = {one.promotion_id: AppliedPromotion(one.promotion_id, one.name) for one in given}
    known |= {offer.promotion.promotion_id: _name(offer.promotion) for offer in offering.offers}
    # A valid code is named even if it saves nothing: it still counts when the items change.
    wanted = {offer.promotion.promotion_id for offer in offering.offers if offer.promotion.code}
    wanted.update(kit.promotion_id for kit in kits.list_complete(offering.offers, lines))
    wanted.update(map(UUID, set[str]().union(*by_line.values())))
    of_shop = {one.promotion_id: _name(one) for one in offering.settings.promotions if one.promotion_id in wanted}
    return (*of_shop.values(), *(one for key, one in known.items() if key in wanted and key not in of_shop))


def remove(lines: Sequence[OrderRow], terms: Terms) -> tuple[list[OrderRow], Terms]:
    """Return the lines and terms of an order without any promotion."""
    return lots.mark(_with_savings(lines, {}), ()), replace(terms, promotions=(), promotions_version=None)


def _name(promotion: Promotion) -> AppliedPromotion:
    return AppliedPromotion(promotion.promotion_id, promotion.name, promotion.code)


def describe_goods(lines: Sequence[OrderRow], offering: Offering, location: str) -> dict[int, savings.Line]:
    """Return the lines that offers can reduce, by their number."""
    goods = {}
    for row in (line.as_sold for line in lines):
        product = offering.products.get(row.product_id)  # a gift card has none
        if product and row.quantity and not row.reduced_label:
            keys = savings.keys_of(product, row.product_id)
            sold_as = read_pricing(row.pricing)
            goods[row.line] = savings.Line(
                keys,
                row.quantity,
                row.unit_price,
                sold_as.price_per,
                bool(sold_as.unit),
                bool(product.pack_of),
                row.regular_price or (product.at(location).price if row.unit_price == product.sale_price else None),
            )
    return goods


def _compute(
    offering: Offering, lines: Sequence[OrderRow], terms: Terms, currency: str, price: _Price
) -> tuple[_ByLine, list[savings.Saving]]:
    """Do as `_search`, and add the savings of reduced labels."""
    by_line, saved = _search(offering, lines, terms, currency, price)
    return by_line | _add_up(offering.by_labels, lines, currency), saved


def _search(
    offering: Offering, lines: Sequence[OrderRow], terms: Terms, currency: str, price: _Price
) -> tuple[_ByLine, list[savings.Saving]]:
    """Return the savings of the lines, and what the offers take of all units together.

    The two differ only for a whole quote. It has the savings that it shows, unless further goods bring better ones.
    """
    promise, offers = offering.promise, offering.offers
    goods = describe_goods(lines, offering, terms.location or MAIN) if offers else {}
    is_uneven = _is_uneven([lines[number] for number in goods], terms)

    def add_up(saved: Sequence[savings.Saving], fixed: Sequence[GivenSaving] = ()) -> _ByLine:
        return _add_up([*fixed, *_list_amounts(saved)], lines, currency) if promise else _by_line(saved)

    def total_with(by_line: _ByLine) -> Decimal:
        return price(_with_savings(lines, by_line), terms, currency).head.order_total

    def search(units: list[Units], fixed: Sequence[GivenSaving] = ()) -> list[savings.Saving]:
        def try_out(tried: list[savings.Saving]) -> Decimal:
            return total_with(add_up(tried, fixed))

        budget = Budget(context.require_time)
        return barred_offers.find_savings(units, offers, currency, try_out if is_uneven else None, budget)

    saved = search(offering.split(lines, goods))
    if not (promise and promise.is_whole):
        return add_up(saved), saved
    shown, further = promise.list_savings(), offering.list_further(lines, goods)
    beside_quote = add_up(search(further, shown), shown)
    return min(add_up(saved), beside_quote, key=total_with) if further else beside_quote, saved


def _is_uneven(goods: Sequence[OrderRow], terms: Terms) -> bool:
    """Tell whether discounts or taxes make a saving worth more on one line than on another."""
    taxes = {frozenset(read_pricing(row.pricing).taxes) for row in goods}
    taxes_count = not terms.prices_include_tax or bool(terms.exempt_from)
    return (taxes_count and len(taxes) > 1) or any(discount.line is not None for discount in terms.discounts)


def _list_amounts(saved: Sequence[savings.Saving]) -> list[GivenSaving]:
    return [
        GivenSaving(saving.offer.promotion.promotion_id, line, amount)
        for saving in saved
        for line, amount in saving.lines.items()
    ]


def _by_line(saved: Sequence[savings.Saving]) -> _ByLine:
    by_line = _ByLine()
    for offer, amounts, _ in saved:
        for line, amount in amounts.items():
            by_line.setdefault(line, {})[str(offer.promotion.promotion_id)] = amount
    return by_line


def _add_up(given: Sequence[GivenSaving], lines: Sequence[OrderRow], currency: str) -> _ByLine:
    """Return savings by line, cut to what their lines cost."""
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


def describe_extension(before: Order, after: Order, promise: Promise | None) -> str | None:
    """Say how a change of items saves more by a promotion that has ended or changed, if it does.

    The offers of the order's quote are free to give what the quote promises.
    """
    grown = _find_grown(_count_saved(before, promise), _count_saved(after, promise))
    offers = [one for one in settings_of(after).offers if one.promotion.promotion_id in grown] if grown else []
    if promise:
        grown = _find_grown(_count_saved(before), _count_saved(after))
        exceeded = promise.allot(after.lines).list_exceeded(after.lines)
        offers += [one for one in exceeded if one.promotion.promotion_id in grown]
    return describe_ended(offers, after.location)


def describe_ended(offers: Sequence[Offer], location: str) -> str | None:
    """Say what it means to extend these offers, unless they all run unchanged at this location."""
    if not offers:
        return None
    codes = [one.promotion.code for one in offers if one.promotion.code]
    running = promotions.find_running(shop.current(), clocks.now(), location, codes)
    same = {(one.promotion.promotion_id, one) for one in running}
    if all((one.promotion.promotion_id, one) in same for one in offers):
        return None
    return "save more, or on other products, by a promotion that has ended or changed"


_Saved = dict[UUID, dict[UUID, "Decimal"]]
"""Savings by the id of their promotion, and by that of their product."""


def _count_saved(order: Order, without: Promise | None = None) -> _Saved:
    """Return the savings of an order, except those that the offers of a quote give to its products."""
    of_quote = {one.promotion.promotion_id for one in without.offers} if without else set()
    saved = _Saved()
    for row in (line.as_sold for line in order.lines):
        for key, amount in read_pricing(row.pricing).savings.items():
            if not (without and UUID(key) in of_quote and row.product_id in without.product_ids):
                by_product = saved.setdefault(UUID(key), {})
                by_product[row.product_id] = by_product.get(row.product_id, ZERO) + amount
    return saved


def _find_grown(before: _Saved, after: _Saved) -> set[UUID]:
    """Return the promotions that save more, or on other products."""
    return {
        key
        for key, now in after.items()
        if now.keys() - before.get(key, {}).keys() or sum(now.values()) > sum(before[key].values())
    }


def list_flags(
    order: Order, offering: Offering, codes: Sequence[str], trusted_at: datetime, price: _Price
) -> Iterator[Flag]:
    """Yield a flag for each line of an offline sale whose savings are not the store's, and for each invalid code.

    The seller chooses the time of the sale. So a promotion counts only if it also applies at `trusted_at`.
    The group is the one that the store has for the customer, whatever the till has believed.
    """
    settings, at, location = offering.settings, order.head.created_at, order.location
    for code in codes:
        if promotions.find_code_errors(settings, at, location, [code]):
            yield Flag(FlagKind.PROMOTION_CODE, actual=code)
    running = find_running(Asked(codes), settings, trusted_at, location, offering.promise)
    trusted = {one.promotion.promotion_id for one in running}
    offering = replace(offering, running=[one for one in offering.running if one.promotion.promotion_id in trusted])
    expected, _ = _compute(offering, order.lines, order.terms, order.head.currency, price)
    for row in order.lines:
        own, booked = expected.get(row.line, {}), read_pricing(row.pricing).savings
        if own != booked:
            yield Flag(FlagKind.PROMOTION, row.line, *(str(sum(one.values(), 0 * row.total)) for one in (own, booked)))
