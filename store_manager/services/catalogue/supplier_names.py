"""Gives the products of a renamed supplier its new name, in the background.

Nothing depends on it: a former name still leads to its supplier.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime, timedelta

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import ProductNotFound, RequestInvalid
from store_manager.services.catalogue import facet_names, products, selections, suppliers
from store_manager.services.shop.facets import SUPPLIER, key_of
from store_manager.services.system import leases

INTERVAL_S = 15.0
SETTLED = timedelta(seconds=30)
"""How long a rename may take. The first pass after that time fences the rename, and is the last one."""

_READ_AT = "supplier names read"
_PAGE_SIZE = 100


def catch_up() -> None:
    """Replace former names in products, if a supplier was renamed. After a crash, the next call begins again."""
    if (renamed_at := metadata_rows.find(suppliers.RENAMED_AT)) is None:
        return
    settled_at, read_at = datetime.fromisoformat(renamed_at) + SETTLED, metadata_rows.find(_READ_AT)
    if read_at and datetime.fromisoformat(read_at) >= settled_at:
        return
    with leases.hold("supplier names") as is_mine:
        if is_mine:
            if (begun := clocks.now()) >= settled_at:
                suppliers.fence_renames()
            cursor = _rename_page(None)
            while cursor:
                cursor = _rename_page(cursor)
            metadata_rows.record(_READ_AT, begun.isoformat())


def read_again() -> None:
    """Have the last rename applied again. After the clock went back, its times would stop all later passes."""
    if metadata_rows.find(suppliers.RENAMED_AT):
        metadata_rows.record(suppliers.RENAMED_AT, clocks.now().isoformat())
        metadata_rows.record(_READ_AT, "")


def _rename_page(cursor: str | None) -> str | None:
    """Replace the former names on a page of the names in use, and return the next cursor."""
    page = facet_names.find_page(SUPPLIER, limit=_PAGE_SIZE, cursor=cursor)
    for name, supplier in suppliers.find_named(page.items).items():
        if suppliers.had_name(supplier, name):
            _rename_products(name, supplier.name)
    return page.next


def _rename_products(former: str, name: str) -> None:
    """Give products the new one. Raises `VersionStale`, so that a colleague's change is never overwritten."""
    for some in products.read_selected(selections.Selection({SUPPLIER: frozenset([key_of(former)])})):
        for product in some:
            with suppress(ProductNotFound, RequestInvalid):  # it was retired, or breaks a newer rule
                products.change(product.product_id, {"supplier": name}, product.version)
