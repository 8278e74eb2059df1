"""The facets by which products are grouped: category, brand, tag and supplier. Nothing here reads or writes.

A product has a name of each facet, or none, and any number of tags. Two names with the same key are one name.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.services.text.normalization import normalize_category

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.products import Product
    from store_manager.models.quotes import QuotedTerms


@dataclass(frozen=True)
class Facet:
    """A way to group products. `name` is its query parameter, and `column` the column of `Product`."""

    name: str
    plural: str
    column: str
    is_list: bool = False

    def names_of(self, product: Product | QuotedTerms) -> list[str]:
        """Return the names that a product has stored."""
        stored = getattr(product, self.column)
        if not stored:
            return []
        return list(stored) if self.is_list else [stored]

    def keys_of(self, product: Product) -> list[str]:
        """Return the keys of the names that a product has stored."""
        return [key_of(name) for name in self.names_of(product)]

    def values_for(self, names: Iterable[str]) -> dict[str, str | list[str] | None]:
        """Return the column and the value with which a product has these names."""
        wanted = drop_repeated(names)
        if not wanted:
            return {self.column: None}
        return {self.column: wanted if self.is_list else wanted[0]}


CATEGORY = Facet("category", "categories", "category")
BRAND = Facet("brand", "brands", "brand")
TAG = Facet("tag", "tags", "tags", is_list=True)
SUPPLIER = Facet("supplier", "suppliers", "supplier")

FACETS = {facet.name: facet for facet in (CATEGORY, BRAND, TAG, SUPPLIER)}

OF_GOODS = (CATEGORY, BRAND, TAG)
"""The facets that customers know. Promotions name them, and a renaming rewrites them. A supplier has its own record."""


def key_of(name: str) -> str:
    """Return a name in the form in which two are compared: capitals, accents and surplus spaces make no difference."""
    return normalize_category(name) or name


def drop_repeated(names: Iterable[str]) -> list[str]:
    """Return these names in their order, each in the spelling in which it comes first."""
    by_key: dict[str, str] = {}
    for name in names:
        by_key.setdefault(key_of(name), name)
    return list(by_key.values())
