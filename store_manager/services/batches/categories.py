"""The products whose prices a percentage changes. Lists ignore accents, but `Pâtes` and `Pâtés` are two categories."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.errors import FieldError, RequestInvalid
from store_manager.services.catalogue import products, selections
from store_manager.services.requests.paging import Page
from store_manager.services.text.normalization import normalize_category, normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.products import Product


def find_page(category: str, *, limit: int, cursor: str | None) -> Page[Product]:
    """Return the next products of exactly this category.

    A name without accents also finds a category with accents. Raises `RequestInvalid` if it finds several.
    """
    meant = _resolve(category, limit)
    for page in _read_pages(category, limit, cursor):
        if found := [product for product in page.items if normalize_code(product.category) == meant]:
            return Page(found, page.next)
    return Page([], None)


def _resolve(category: str, limit: int) -> str:
    named, spellings = normalize_code(category), dict[str, str]()
    if named != normalize_category(category):
        return named
    for page in _read_pages(category, limit, None):
        spellings |= {normalize_code(product.category): product.category for product in page.items}
        if named in spellings:
            return named
    if len(spellings) > 1:
        message = f"can mean {' or '.join(sorted(spellings.values()))}"
        raise RequestInvalid(f"The category {message}. Write it with its accents.", [FieldError("category", message)])
    return next(iter(spellings), named)


def _read_pages(category: str, limit: int, cursor: str | None) -> Iterator[Page[Product]]:
    selection = selections.select({"category": category})
    while True:
        page = products.find_page(limit=limit, cursor=cursor, selection=selection)
        yield page
        if (cursor := page.next) is None:
            return
