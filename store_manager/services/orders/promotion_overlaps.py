"""Which promotions can meet another one in a basket, and what that basket then costs. This writes nothing.

It only chooses example baskets from the shop's products. `baskets.build_order` prices them, as it prices a sale.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field, replace
from itertools import chain, groupby, islice
from math import ceil
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import uuid4

from store_manager import clocks
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.locations import MAIN
from store_manager.models.shop import GROUP, SPEND, TIERS
from store_manager.models.text_enums import TextEnum
from store_manager.models.users import User
from store_manager.money import ZERO
from store_manager.services.catalogue import products, selections
from store_manager.services.orders import baskets
from store_manager.services.orders.promotion_lines import Asked
from store_manager.services.shop import facets, locations, promotions, savings, shop
from store_manager.services.text.normalization import normalize_category

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime, tzinfo
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order, OrderLine
    from store_manager.models.products import Product
    from store_manager.models.shop import Promotion, PromotionPart
    from store_manager.services.shop.values import Shop

    type _Goods = Promotion | PromotionPart

MAX_OVERLAPS = 20
MAX_SAMPLES = 20
"""How many products with one name are looked at."""


class Winner(TextEnum):
    """Which of two promotions a basket gets. With EITHER, they save the same, and it gets one of them."""

    THIS = "THIS"
    OTHER = "OTHER"
    BOTH = "BOTH"
    EITHER = "EITHER"


class Example(NamedTuple):
    """A basket, and what it costs with each of two promotions and with both. Taxes are as in the prices."""

    items: list[OrderLine]
    regular: Decimal
    with_this: Decimal
    with_other: Decimal
    with_both: Decimal

    @property
    def winner(self) -> Winner:
        """Which of the promotions the basket gets."""
        if self.with_both < min(self.with_this, self.with_other):
            return Winner.BOTH
        if self.with_this == self.with_other:
            return Winner.EITHER
        return Winner.THIS if self.with_this < self.with_other else Winner.OTHER


class Meeting(NamedTuple):
    """When (naive UTC), where and for whom two promotions both apply. An empty list sets no limit."""

    starts_at: datetime | None
    ends_at: datetime | None
    locations: list[str]
    customer_groups: list[str]


class Overlap(NamedTuple):
    """Another promotion that can apply to the same basket, with an example for each change of the winner."""

    other: promotions.Listed
    meeting: Meeting
    is_exclusive: bool
    examples: list[Example]


class Overlaps(NamedTuple):
    """The first `MAX_OVERLAPS` overlaps, and whether there are more."""

    overlaps: list[Overlap]
    has_more: bool


def find(this: Promotion, currency: str, timezone: tzinfo) -> Overlaps:
    """Return the running and scheduled promotions that overlap this one, apart from its own stored form."""
    search = _Search(this, shop.read(), currency, timezone)
    others = (one for one in promotions.list_all(search.settings) if one.promotion.promotion_id != this.promotion_id)
    found = list(islice(filter(None, map(search.compare, others)), MAX_OVERLAPS + 1))
    return Overlaps(found[:MAX_OVERLAPS], has_more=len(found) > MAX_OVERLAPS)


def find_meeting(this: Promotion, other: Promotion, now: datetime) -> Meeting | None:
    """Return the limits within which both promotions apply from now on, or None if they never do."""
    starts_at = max(now, this.starts_at or now, other.starts_at or now)
    ends_at = min(filter(None, (this.ends_at, other.ends_at)), default=None)
    places = _intersect(this.locations, other.locations)
    groups = _intersect(this.customer_groups, other.customer_groups)
    if (ends_at and ends_at <= starts_at) or places is None or groups is None:
        return None
    return Meeting(starts_at if starts_at > now else None, ends_at, places, groups)


def _intersect(limit: list[str] | None, other_limit: list[str] | None) -> list[str] | None:
    """Return the names that two limits allow, or None if there are none. An empty limit allows all."""
    if not limit or not other_limit:
        return list(limit or other_limit or ())
    allowed = set(map(normalize_category, limit))
    return [name for name in other_limit if normalize_category(name) in allowed] or None


def _list_goods(promotion: Promotion) -> list[_Goods]:
    return list(promotion.parts) if promotion.kind == GROUP else [promotion]


def _matches(keys: savings.Keys, product: Product) -> bool:
    return not keys or not keys.isdisjoint(savings.keys_of(product, product.product_id))


def _cost_of(order: Order) -> Decimal:
    regular: Decimal = sum((row.total for row in order.lines), ZERO)
    return regular - sum((one.amount for one in order.terms.promotions), ZERO)


@dataclass
class _Search:
    """Compares `this` promotion with others. It reads the products with a name only once."""

    this: Promotion
    settings: Shop
    currency: str
    timezone: tzinfo
    _pages: dict[str, list[Product]] = field(default_factory=dict)

    def compare(self, listed: promotions.Listed) -> Overlap | None:
        """Return the overlap with another promotion, or None if no basket was found on which both would save."""
        this, other = self.this, listed.promotion
        meeting = find_meeting(this, other, clocks.now())
        if meeting is None:
            return None
        own_group, other_group = (normalize_category(one.exclusion_group or "") for one in (this, other))
        is_exclusive = bool(own_group) and own_group == other_group
        # Promotions that exclude each other meet even without a product in common.
        for shared in chain(islice(self._list_shared(other), MAX_SAMPLES), [None] if is_exclusive else []):
            if examples := self._make_examples(other, meeting, shared):
                by_winner = groupby(examples, key=lambda example: example.winner)
                return Overlap(listed, meeting, is_exclusive, [next(alike) for _, alike in by_winner])
        return None

    def _read(self, **filters: Any) -> list[Product]:
        """Return products that have a fixed price, with single pieces first."""
        if (name := repr(filters)) not in self._pages:
            found = products.find_page(limit=MAX_SAMPLES, cursor=None, **filters).items
            priced = (one for one in found if one.price and not one.open_price)
            self._pages[name] = sorted(priced, key=lambda one: bool(one.unit or one.pack_of))
        return self._pages[name]

    def _list_samples(self, goods: _Goods) -> Iterator[Product]:
        if goods.products:
            yield from self._read(ids=list(goods.products))
        for family in goods.families:
            yield from self._read(family=family)
        for facet in facets.OF_GOODS:
            for name in goods[facet.plural] or ():
                yield from self._read(selection=selections.select({facet.name: name}))
        if not savings.keys_named_by(goods):
            yield from self._read()

    def _list_shared(self, other: Promotion) -> Iterator[Product]:
        """Yield products that both promotions match."""
        for own in _list_goods(self.this):
            own_keys = savings.keys_named_by(own)
            for goods in _list_goods(other):
                keys = savings.keys_named_by(goods)
                yield from (one for one in self._list_samples(own) if _matches(keys, one))
                if not own.products or len(own_keys) > len(set(own.products)):  # else it has yielded all its goods
                    samples = self._list_samples(goods)
                    yield from (one for one in samples if _matches(own_keys, one))

    def _list_needs(
        self, promotion: Promotion, shared: Product | None, place: str, at: datetime
    ) -> list[Counter[UUID]]:
        """Return the pieces of each product with which a promotion applies, for each of its thresholds."""
        chosen = [
            shared
            if shared and _matches(savings.keys_named_by(goods), shared)
            else next(self._list_samples(goods), None)
            for goods in _list_goods(promotion)
        ]
        found = [product for product in chosen if product]
        if len(found) < len(chosen):
            return []
        if promotion.kind == GROUP:
            pieces: Counter[UUID] = Counter()
            for product, part in zip(found, promotion.parts, strict=True):
                pieces[product.product_id] += part.count
            return [pieces]
        counts = [step.pieces for step in promotion.steps] if promotion.kind == TIERS else [1]
        if promotion.kind == SPEND:  # another promotion may take the smaller basket below the minimum
            least = ceil(promotion.minimum / (found[0].at(place).price_at(at) or 1)) or 1
            counts = [least, 2 * least]
        return [Counter({found[0].product_id: count}) for count in counts]

    def _make_examples(self, other: Promotion, meeting: Meeting, shared: Product | None) -> list[Example]:
        """Return a basket for each threshold at which both promotions would save, the smallest first."""
        at = meeting.starts_at or clocks.now()
        places = meeting.locations or [MAIN, *(one.location for one in self.settings.locations)]
        place = next(filter(locations.is_allowed, places), None)
        if place is None:
            return []
        own, others = (self._list_needs(one, shared, place, at) for one in (self.this, other))
        if not (own and others):
            return []
        needs = [need | others[0] for need in own] + [own[0] | need for need in others[1:]]
        asked = Asked([other.code] if other.code else [])
        items = [baskets.Item(product_id, 1) for product_id in needs[0]]
        basket = baskets.Basket(items, self.currency, self.timezone, location=place, promotions=asked)
        found, _ = baskets.read_references(basket)
        customer = User(customer_group=next(iter(meeting.customer_groups), None))

        def price(need: Counter[UUID], *running: Promotion) -> Order:
            items = [
                baskets.Item(key, min(pieces * (found[key].price_per if found[key].unit else 1), MAX_QUANTITY))
                for key, pieces in need.items()
            ]
            settings = replace(self.settings, promotions=running)
            return baskets.build_order(
                replace(basket, items=items), uuid4(), at, found, customer, promotions_of=settings
            )

        examples = []
        for need in sorted(needs, key=Counter.total):
            orders = [price(need, *running) for running in ((), (self.this,), (other,), (self.this, other))]
            examples.append(Example(orders[0].lines_as_sold, *map(_cost_of, orders)))
        return [one for one in examples if max(one.with_this, one.with_other) < one.regular]
