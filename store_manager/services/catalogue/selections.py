"""Selections of products by their facets, such as the goods of one brand with the tag *Autumn*.

A selection follows renamings, so it also matches a product that has not got the new name yet, or is archived.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.services.catalogue import suppliers
from store_manager.services.shop import facets, former_names, shop
from store_manager.services.shop.facets import FACETS, SUPPLIER, Facet
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.products import Product

_NARROWEST_FIRST = (facets.BRAND, facets.TAG, SUPPLIER, facets.CATEGORY)


@dataclass(frozen=True)
class Selection:
    """The products that have one of the `keys` of each of its facets. Without facets, it is all products."""

    keys: Mapping[Facet, frozenset[str]] = field(default_factory=dict)

    def __bool__(self) -> bool:
        return bool(self.keys)

    @property
    def columns(self) -> tuple[str, ...]:
        """The columns of a product that `matches` reads."""
        return ("updated_at", *(facet.column for facet in self.keys))

    @property
    def search_words(self) -> str:
        """A text whose words the search index has for each of its products. It may be empty."""
        known = (keys for facet in _NARROWEST_FIRST if facet != SUPPLIER and len(keys := self.keys.get(facet, ())) == 1)
        return next((key for keys in known for key in keys), "")

    def matches(self, product: Product) -> bool:
        """Tell whether a product in any state belongs to it. It sends no statement."""
        return all(
            not keys.isdisjoint(map(facets.key_of, shop.current().names_of(facet, product)))
            for facet, keys in self.keys.items()
        )

    def choose_walk(self) -> Callable[..., listing_rows.Walk]:
        """Return the walk of a listing that has all its products on sale, and as few others as possible."""
        for facet in _NARROWEST_FIRST:
            # Servers of the previous release list no product under its supplier.
            if facet in self.keys and (facet != SUPPLIER or upgrades.is_finished()):
                scopes = [product_lookup_rows.listing_scope_of(facet.name, key) for key in sorted(self.keys[facet])]
                return listing_rows.merge([partial(listing_rows.walk, listing_rows.FACETS, scope) for scope in scopes])
        return partial(listing_rows.walk, listing_rows.PRODUCTS, listing_rows.ALL)


ALL = Selection()


def select(names: Mapping[str, str | None], written_at: datetime | None = None) -> Selection:
    """Return the selection of a name for some facets, such as `{"brand": "Acme"}`. None is any name.

    Names that were stored at `written_at` (naive UTC) follow the renamings since then. A supplier costs two statements.
    """
    given = {FACETS[facet]: name for facet, name in names.items() if name is not None}
    return Selection({facet: _list_keys(facet, name, written_at) for facet, name in given.items()})


def _list_keys(facet: Facet, name: str, written_at: datetime | None) -> frozenset[str]:
    """Return the keys under which the products with a name are stored."""
    if facet == SUPPLIER:
        supplier = suppliers.find_named([name]).get(name)
        names = [supplier.name, *(supplier.former_names or ())] if supplier else [name]
    else:
        settings = shop.current()
        present = former_names.follow(settings.renamings, facet.name, name, written_at) or name
        running = (one for one in settings.running_renamings if one.subject == facet.name)
        names = [present, *(one.former for one in running if one.concerns(present))]
    return frozenset(map(facets.key_of, names))


def find_names(facet: Facet, found: Iterable[Product]) -> dict[UUID, list[str]]:
    """Return by id today's names of these products. Suppliers cost two statements for each 100 names.

    The products need `product_id`, `updated_at` and the facet's column. Group them by `facets.key_of` each name.
    """
    settings = shop.current()
    names = {product.product_id: settings.names_of(facet, product) for product in found}
    if facet != SUPPLIER:
        return names
    known = suppliers.find_named({name for some in names.values() for name in some})
    return {key: [known[name].name if name in known else name for name in some] for key, some in names.items()}
