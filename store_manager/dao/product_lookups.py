"""The small indexes of the catalogue: retired and former SKUs, the packs of a product, and the names of facets."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks
from store_manager.dao.indexes import IndexRow, IndexTable
from store_manager.dao.listings import ALL
from store_manager.dao.versioned import MAX_KEYS
from store_manager.database.queries import param, prepare
from store_manager.models.products import FacetName, ProductLookup
from store_manager.models.shop import CATEGORY

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from uuid import UUID

RETIRED_SKU, FORMER_SKU, PACK_OF = "retired sku", "former sku", "pack of"
"""The kinds of look-ups."""


class _NameTable(IndexTable):
    """All products with a name share one row, so none of them removes it."""

    keeps_rows = True

    def find_stored(self, rows: Sequence[IndexRow]) -> Iterator[IndexRow]:
        """Yield those of these rows whose name is stored, whichever product has written it."""
        names = {row.values[:-1] for row in super().find_stored(rows)}
        return (row for row in rows if row.values[:-1] in names)


TABLE = IndexTable(ProductLookup, is_dated=True)
FACET_NAMES = _NameTable(FacetName)

_FIND = prepare(ProductLookup.objects.filter(kind=param(), value__in=param("wanted")).only(["key"]))
_LIST_NAMES = prepare(FacetName.objects.filter(scope=param(), category__gt=param("after")).limit(param()))


def row_of(kind: str, value: str, product_id: UUID) -> IndexRow:
    """Return the row by which a value finds a product."""
    return IndexRow(TABLE, (kind, value, product_id, product_id))


def row_of_name(facet: str, key: str, product_id: UUID) -> IndexRow:
    """Return the row that lists a name of a product."""
    return IndexRow(FACET_NAMES, (_scope_of_names(facet), key, product_id))


def listing_scope_of(facet: str, key: str) -> str:
    """Return where the products with a name are listed. A key has no small letters, so no two facets share a scope."""
    return key if facet == CATEGORY else f"{facet}:{key}"


def _scope_of_names(facet: str) -> str:
    return ALL if facet == CATEGORY else facet


def find(kind: str, values: Iterable[str]) -> list[UUID]:
    """Return the ids of the products that may have one of these values.

    Consistency: the read level. Idempotent. Partitions: each (kind, value), `MAX_KEYS` a statement.
    """
    return [row["key"] for some in chunks.split(values, MAX_KEYS) for row in _FIND.rows(kind=kind, wanted=some)]


def list_names(facet: str, *, after: str, limit: int) -> list[FacetName]:
    """Return the next names of a facet that a product has ever had, in alphabetical order.

    Consistency: the read level. Idempotent. Partition: (scope).
    """
    return list(_LIST_NAMES.all(scope=_scope_of_names(facet), after=after, limit=limit))
