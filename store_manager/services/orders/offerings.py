"""Which offers each unit of an order can get, and what they then save. These functions read and write nothing."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.models.shop import SPEND
from store_manager.services.orders import barred_offers
from store_manager.services.orders.barred_offers import Units

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from uuid import UUID

    from store_manager.models.orders import OrderRow
    from store_manager.models.products import Product
    from store_manager.services.orders.group_prices import GroupPrices
    from store_manager.services.orders.quote_terms import GivenSaving, Promise
    from store_manager.services.shop.savings import Line, Offer
    from store_manager.services.shop.values import Shop


@dataclass(frozen=True)
class Offering:
    """All that decides the savings of an order, apart from its lines.

    `running` are the offers of its time, place and codes, for any customer. With `given` savings, the lines get these.
    Unless promotions were asked for, none are running, and only those of the quote apply.
    `by_labels` is what reduced labels take off. Their lines get no offer.
    """

    settings: Shop
    products: Mapping[UUID, Product]
    running: Sequence[Offer]
    groups: GroupPrices
    promise: Promise | None = None
    given: Sequence[GivenSaving] | None = None
    is_asked: bool = True
    by_labels: Sequence[GivenSaving] = ()

    @cached_property
    def offers(self) -> list[Offer]:
        """The offers that some unit may get. An offer of the quote that still runs unchanged is there once."""
        return [*self._todays, *(one for one in self._quoted.values() if not _is_among(one, self._todays))]

    def split(self, lines: Sequence[OrderRow], goods: Mapping[int, Line]) -> list[Units]:
        """Return the quoted and the further units of each line with `goods`, by the table in `quote_terms`."""
        return [units for number, of_line in goods.items() for units in self._split(lines[number], of_line)]

    def list_further(self, lines: Sequence[OrderRow], goods: Mapping[int, Line]) -> list[Units]:
        """Return the units beyond a whole quote, without the offers that it has used up for the whole basket."""
        shown = {one.promotion_id for one in self.promise.quote.savings} if self.promise else set()
        used = [offer for offer in self.offers if offer.promotion.promotion_id in shown]
        exclusion_groups = {offer.exclusion_group for offer in used} - {None}
        spent = {
            at
            for at, offer in enumerate(self.offers)
            if (offer.kind == SPEND if offer in used else offer.exclusion_group in exclusion_groups)
        }
        further = (self._further(lines[number], of_line) for number, of_line in goods.items())
        return [units._replace(barred=units.barred | spent) for units in further if units.goods.quantity]

    def list_common(self, lines: Sequence[OrderRow], goods: Mapping[int, Line]) -> list[Offer]:
        """Return the offers that fit some of the goods, and that every unit can get which they fit."""
        all_units, common = self.split(lines, goods), []
        for at, offer in enumerate(self.offers):
            fitting = [units for units in all_units if barred_offers.fits(offer, units.goods.keys)]
            if fitting and not any(at in units.barred for units in fitting):
                common.append(offer)
        return common

    @cached_property
    def _quoted(self) -> dict[UUID, Offer]:
        return {offer.promotion.promotion_id: offer for offer in (self.promise.offers if self.promise else ())}

    @cached_property
    def _todays(self) -> list[Offer]:
        """The running offers for some line. A basket gets an offer from a minimum spend once: in the quote's form."""
        for_some_line = self.groups.present.union(*self.groups.by_line.values())
        return [
            offer
            for offer in self.running
            if not offer.customer_groups or offer.promotion.promotion_id in for_some_line
            if offer.kind != SPEND or self._quoted.get(offer.promotion.promotion_id, offer) == offer
        ]

    @cached_property
    def _not_quoted(self) -> frozenset[int]:
        quoted = self._quoted
        return frozenset(at for at, one in enumerate(self.offers) if quoted.get(one.promotion.promotion_id) != one)

    @cached_property
    def _for_groups(self) -> list[tuple[int, Offer]]:
        return [(at, offer) for at, offer in enumerate(self.offers) if offer.customer_groups]

    def _split(self, row: OrderRow, goods: Line) -> Iterator[Units]:
        if self.promise:
            for share in (one for one in self.promise.shares if one.line == row.line):
                yield Units(row.line, self.promise.as_quoted(goods, share), self._not_quoted)
        further = self._further(row, goods)
        if further.goods.quantity:
            yield further

    def _further(self, row: OrderRow, goods: Line) -> Units:
        barred = {at for at, offer in self._for_groups if not self.groups.allows(offer, row.line)}
        if self.promise:
            goods = goods._replace(quantity=goods.quantity - self.promise.units_by_line[row.line])
            if row.as_sold.product_id not in self.promise.product_ids:
                barred.update(range(len(self._todays), len(self.offers)))
        return Units(row.line, goods, frozenset(barred))


def _is_among(offer: Offer, others: Sequence[Offer]) -> bool:
    return any(one.promotion.promotion_id == offer.promotion.promotion_id and one == offer for one in others)
