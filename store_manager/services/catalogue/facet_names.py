"""The categories, brands, tags and suppliers that are in use. A name exists while a product on sale has it."""

from __future__ import annotations

import re
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.services.catalogue import packs, products
from store_manager.services.catalogue.selections import Selection
from store_manager.services.requests.paging import MAX_EXAMINED, Page, decode_cursor, encode_cursor, read_page
from store_manager.services.shop.facets import key_of
from store_manager.services.text import words
from store_manager.services.unique_values import lookups
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.products import FacetName, Product
    from store_manager.services.shop.facets import Facet

_CURSOR = re.compile(r"(?:[0-9a-f]{2})+")
"""The key of a name, in hex digits."""

_SEARCHED_AT_ONCE = 1_000


def find_page(facet: Facet, *, limit: int, cursor: str | None, search: str | None = None) -> Page[str]:
    """Return a page of the names in alphabetical order; with `search`, of those with these words in them."""
    after = bytes.fromhex(decode_cursor(cursor, _CURSOR) or "").decode(errors="replace")
    rows = _read_rows(facet, after, limit + 1 if search is None else _SEARCHED_AT_ONCE)
    if search is not None:
        typed = words.words_of(search)
        rows = (row for row in rows if words.has_beginnings(row.category, typed))
    found: list[str] = []
    examined = 0
    while len(found) < limit and examined < MAX_EXAMINED:
        some = list(islice(rows, limit - len(found)))
        if not some:
            return Page(found, None)
        found += _find_spellings(facet, some)
        after = some[-1].category
        examined += len(some)
    return Page(found, encode_cursor(after.encode().hex()) if next(rows, None) else None)


def _read_rows(facet: Facet, after: str, at_once: int) -> Iterator[FacetName]:
    while True:
        rows = product_lookup_rows.list_names(facet.name, after=after, limit=at_once)
        yield from rows
        if len(rows) < at_once:
            return
        after = rows[-1].category


def _find_spellings(facet: Facet, rows: list[FacetName]) -> list[str]:
    """Return each name as a product spells it, if one has it. Usually the last one that joined is still there."""
    members = packs.drop_unsellable(lookups.find_many(products.PRODUCTS, [row.key for row in rows]).values())
    known = {key for product in members for key in facet.keys_of(product)}
    missing = [row.category for row in rows if row.category not in known]
    for _, newest in parallel.read_each(partial(_find_newest, facet), missing):
        members += newest
    spellings = {key_of(name): name for product in members for name in facet.names_of(product)}
    return [spellings[row.category] for row in rows if row.category in spellings]


def _find_newest(facet: Facet, key: str) -> list[Product]:
    def keep(product: Product) -> bool:
        return products.is_on_sale(product) and key in facet.keys_of(product)

    walk = Selection({facet: frozenset([key])}).choose_walk()
    page = read_page(walk, products.read_for_lists, cursor=None, limit=1, keep=keep)
    while page.next and not page.items:
        page = read_page(walk, products.read_for_lists, cursor=page.next, limit=1, keep=keep)
    return page.items
