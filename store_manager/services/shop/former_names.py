"""What a category, a brand, a tag or a customer group is called today. These functions read and write nothing.

A name means what it meant when it was written. So an archived product, an order's group and the promotions that an
order has kept follow each renaming that has ended since. Everything follows one that is still running.

Tea became Infusions in March, and Herbs became Tea in May:

    name   written in  is today
    Tea    February    Infusions
    Herbs  April       Tea
    Tea    June        Tea
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.models.shop import Promotion, PromotionPart
from store_manager.services.shop.facets import FACETS, OF_GOODS, drop_repeated, key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.quotes import QuotedTerms
    from store_manager.services.shop.facets import Facet

    type Goods = Product | QuotedTerms


@dataclass(frozen=True)
class Renaming:
    """A new `name` in a facet, or for a customer group. None dissolves a group. `ended_at` is naive UTC."""

    subject: str
    former: str
    name: str | None
    ended_at: datetime | None = None
    request_id: UUID | None = None
    request_digest: str | None = None

    @property
    def only_respells(self) -> bool:
        """Whether both names are the same, apart from letter case, accents and spaces."""
        return is_same(self.name, self.former)

    def replaces(self, name: str | None) -> bool:
        """Tell whether a product, a customer or a promotion with this name has yet to get the new one."""
        return name != self.name and is_same(name, self.former)

    def concerns(self, name: str | None) -> bool:
        """Tell whether a name is the former one or the new one."""
        return is_same(name, self.former) or is_same(name, self.name)


def is_same(name: str | None, other: str | None) -> bool:
    """Tell whether two names mean the same."""
    if name is None or other is None:
        return False
    return key_of(name) == key_of(other)


def list_since(renamings: Iterable[Renaming], written_at: datetime | None) -> list[Renaming]:
    """Return the renamings that a name of this time (naive UTC) follows. A dissolved group keeps its name."""
    named = (one for one in renamings if one.name)
    return [one for one in named if one.ended_at is None or (written_at and written_at < one.ended_at)]


def follow(renamings: Iterable[Renaming], subject: str, name: str | None, written_at: datetime | None) -> str | None:
    """Return what a name of this time (naive UTC) is today."""
    for renaming in list_since(renamings, written_at):
        if renaming.subject == subject and renaming.replaces(name):
            name = renaming.name
    return name


def follow_names(renamings: Sequence[Renaming], facet: Facet, goods: Goods, written_at: datetime | None) -> list[str]:
    """Return today's names in a facet of goods that were written at this time (naive UTC)."""
    stored = facet.names_of(goods)
    if not renamings:
        return stored
    return drop_repeated(filter(None, (follow(renamings, facet.name, name, written_at) for name in stored)))


def find_renamed(renamings: Sequence[Renaming], goods: Goods, written_at: datetime | None) -> dict[str, Any]:
    """Return the columns of goods of this time (naive UTC) that renamings have outdated, with today's values."""
    renamed: dict[str, Any] = {}
    for facet in OF_GOODS if renamings else ():
        if (names := follow_names(renamings, facet, goods, written_at)) != facet.names_of(goods):
            renamed |= facet.values_for(names)
    return renamed


def follow_in(renamings: Sequence[Renaming], promotion: Promotion) -> Promotion:
    """Return a promotion with the names that these renamings give it."""
    for renaming in renamings:
        promotion = rename_in(promotion, renaming)
    return promotion


def list_names(promotion: Promotion, subject: str) -> list[str]:
    """Return the names of a facet, or the customer groups, that a promotion has."""
    if subject in FACETS:
        return [name for goods in (promotion, *promotion.parts) for name in goods[FACETS[subject].plural] or ()]
    return list(promotion.customer_groups or ())


def rename_in(promotion: Promotion, renaming: Renaming, *, keeps_former: bool = False) -> Promotion:
    """Return a copy of a promotion with the new name, or the promotion itself if it lacks the former one."""
    if not any(map(renaming.replaces, list_names(promotion, renaming.subject))):
        return promotion

    def rename(names: Sequence[str] | None) -> list[str]:
        renamed = [renaming.name if renaming.replaces(name) else name for name in names or ()]
        wanted = [*(names or ()), *renamed] if keeps_former else renamed
        return list(dict.fromkeys(filter(None, wanted)))

    values = dict(promotion.items())
    if renaming.subject not in FACETS:
        return Promotion(**values | {"customer_groups": rename(promotion.customer_groups)})
    named = FACETS[renaming.subject].plural
    parts = [PromotionPart(**dict(one.items()) | {named: rename(one[named])}) for one in promotion.parts]
    return Promotion(**values | {named: rename(promotion[named]), "parts": parts})
