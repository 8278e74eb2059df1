"""Groups and filters the products of a report: by style, size, brand, tag, category or supplier.

A product counts under the names that it has today. With two tags it is in two groups, so a total is not the sum of the
groups. A style is a family, and a product without one is a style of its own.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import cache
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.products import Product
from store_manager.services.catalogue import selections, suppliers
from store_manager.services.reports.digest_entries import Label
from store_manager.services.shop import facets, shop

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

PRODUCT, STYLE, SIZE = "product", "style", "size"
NAMED = (STYLE, SIZE, *facets.FACETS)
BY = (PRODUCT, *NAMED)


@dataclass(frozen=True)
class Filter:
    """The products that have each of these `names`, given with its grouping, and no name in the groupings `without`."""

    names: tuple[tuple[str, str], ...] = ()
    without: tuple[str, ...] = ()

    @property
    def groupings(self) -> set[str]:
        """The groupings that it looks at; none if it takes all products."""
        return {*dict(self.names), *self.without}


class Group(NamedTuple):
    """A row of a report. Its name is None for the products without one. Only a single product has a SKU."""

    key: str
    name: str | None
    sku: str | None = None

    @property
    def product_id(self) -> str | None:
        """The id of a single product, as 32 digits."""
        return None if self.sku is None else self.key


def label_sales(sold_as: Sequence[str], present: Label | None) -> Label:
    """Return the label of a product's sales: the SKU, name and any unit of the latest one, and today's groups."""
    own = Label(sold_as[0], sold_as[1], sold_as[2] if sold_as[2:] else None)
    return Label._make((*own[:3], *present[3:])) if present else own


class Grouping:
    """Tells the groups of the products with these labels. It reads their suppliers once, if it needs them."""

    def __init__(self, by: str, wanted: Filter, labels: Iterable[Label]) -> None:
        self._by = by
        self._wanted = [(one, self._find_keys(one, name)) for one, name in wanted.names]
        self._wanted += [(one, frozenset({""})) for one in wanted.without]
        self._settings = shop.current()
        has_suppliers = facets.SUPPLIER.name in {by, *wanted.groupings}
        self._suppliers = suppliers.find_named({one.supplier for one in labels if has_suppliers and one.supplier})
        self._name_groups = cache(self._make_named_groups)  # thousands of products share a name

    @staticmethod
    def _find_keys(grouping: str, name: str) -> frozenset[str]:
        """Return the keys that a name has or had."""
        if grouping in facets.FACETS:
            return selections.select({grouping: name}).keys[facets.FACETS[grouping]]
        return frozenset({facets.key_of(name)})

    def matches(self, label: Label) -> bool:
        """Tell whether the filter takes a product."""
        return all(any(group.key in keys for group in self._list_named(one, label)) for one, keys in self._wanted)

    def list_groups(self, key: str, label: Label) -> list[Group]:
        """Return the groups of a product."""
        if self._by == PRODUCT or (self._by == STYLE and not label.style):
            return [Group(key, label.name, label.sku)]
        return self._list_named(self._by, label)

    def _list_named(self, grouping: str, label: Label) -> list[Group]:
        if grouping == facets.TAG.name:
            return self._name_groups(grouping, tuple(label.tags or ()), label.retired_at)
        stored = getattr(label, grouping)
        return self._name_groups(grouping, (stored,) if stored else (), label.retired_at)

    def _make_named_groups(self, grouping: str, stored: tuple[str, ...], retired_at: str | None) -> list[Group]:
        names = list(stored)
        if grouping == facets.SUPPLIER.name:
            names = [self._suppliers[name].name if name in self._suppliers else name for name in names]
        elif (facet := facets.FACETS.get(grouping)) and self._settings.renamings:
            written_at = datetime.fromisoformat(retired_at) if retired_at else None
            names = self._settings.names_of(
                facet, Product.from_row({"updated_at": written_at, **facet.values_for(names)})
            )
        return [Group(facets.key_of(name), name) for name in names] or [Group("", None)]
