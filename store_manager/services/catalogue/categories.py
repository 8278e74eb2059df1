"""The categories. One exists while a product on sale has it."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.services.catalogue import packs, products
from store_manager.services.requests.paging import MAX_EXAMINED, Page, decode_cursor, encode_cursor
from store_manager.services.unique_values import lookups
from store_manager.utils import parallel

if TYPE_CHECKING:
    from store_manager.models.products import CategoryName, Product

_CURSOR = re.compile(r"(?:[0-9a-f]{2})+")
"""The normalized form of a category, in hex digits."""


def find_page(*, limit: int, cursor: str | None) -> Page[Product]:
    """Return a page with one product of each category, in the alphabetical order of the categories."""
    after = bytes.fromhex(decode_cursor(cursor, _CURSOR) or "").decode(errors="replace")
    found, examined = list["Product"](), 0
    while (missing := limit - len(found)) and examined < MAX_EXAMINED:
        names = product_lookup_rows.list_categories(after=after, limit=missing + 1)
        found += _find_members(names[:missing])
        if len(names) <= missing:
            return Page(found, None)
        after, examined = names[missing - 1].category, examined + missing
    return Page(found, encode_cursor(after.encode().hex()))


def _find_members(names: list[CategoryName]) -> list[Product]:
    """Return a product of each category that has one. Usually the last one that joined is still there."""
    joined = packs.drop_unsellable(lookups.find_many(products.PRODUCTS, [name.key for name in names]).values())
    members = {products.scope_of_category(one.category): [one] for one in joined if one.category}
    members.update(parallel.read_each(_find_newest, [name.category for name in names if name.category not in members]))
    return [product for name in names for product in members[name.category]]


def _find_newest(category: str) -> list[Product]:
    page = products.find_page(limit=1, cursor=None, category=category)
    while page.next and not page.items:
        page = products.find_page(limit=1, cursor=page.next, category=category)
    return page.items
