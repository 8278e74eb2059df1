"""Reads the store's products, stock, prices or customers for an export. `writing` has the file formats."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager.models.locations import MAIN
from store_manager.services.catalogue import packs, products
from store_manager.services.customers import users
from store_manager.services.shop import shop
from store_manager.services.spreadsheets import writing
from store_manager.services.spreadsheets.layout import own_exports
from store_manager.services.spreadsheets.layout.kinds import PACK_FIELDS
from store_manager.services.stock import stock_lists
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import BinaryIO

    from store_manager.services.requests.paging import Page
    from store_manager.services.spreadsheets.writing import Value


def write(file: BinaryIO, what: str, *, is_workbook: bool) -> None:
    """Write one of `own_exports.COLUMNS` to a file, sorted by SKU or e-mail address.

    Only a chain gets the column of the location, and only a store with packs gets the columns of packs.
    """
    read_rows, key = _SOURCES[what]
    columns = own_exports.COLUMNS[what]
    if what == "stock" and shop.read().is_chain:
        read_rows, columns = _read_stock_by_location, (*columns, "location")
    if what == "products" and not any(one.pack_of for one in _read_all(products.find_page)):
        columns = columns[: -len(PACK_FIELDS)]
    with writing.open_writer(file, what, is_workbook=is_workbook, columns=columns) as writer:
        for row in writing.sort_rows(read_rows(), key):
            if not any(row[len(columns) :]):  # else it is a pack that was created during the export
                writer.write(row[: len(columns)])


def _read_all[T](find_page: Callable[..., Page[T]]) -> Iterator[T]:
    cursor: str | None = None
    while True:
        page = find_page(limit=100, cursor=cursor)
        yield from page.items
        cursor = page.next
        if cursor is None:
            return


def _read_products() -> Iterator[list[Value]]:
    for one in _read_all(products.find_page):
        values = {name: getattr(one, name) for name in own_exports.COLUMNS["products"]}
        if one.pack_of:  # another store knows the base product only by its SKU
            values["pack_of"] = packs.label_of_base(one, packs.find_for_sale([one.pack_of]))[0]
        yield [writing.cell_of(value) for value in values.values()]


def _read_stock() -> Iterator[list[Value]]:
    for one in _read_all(stock_lists.overview):
        units = one.stock.on_hand if one.counted else None
        yield [one.product.sku, one.product.barcode, one.product.name, units]


def _read_stock_by_location() -> Iterator[list[Value]]:
    """Yield a row for each product at the main location, and for each counted stock at another open one."""
    for location in shop.current().all_locations:
        find_page = partial(stock_lists.overview, location=location.location)
        for one in () if location.closed else _read_all(find_page):
            if one.counted or location.location == MAIN:
                units = one.stock.on_hand if one.counted else None
                yield [one.product.sku, one.product.barcode, one.product.name, units, location.name]


def _read_prices() -> Iterator[list[Value]]:
    for one in _read_all(products.find_page):
        yield [one.sku, one.barcode, one.price]


def _read_customers() -> Iterator[list[Value]]:
    for one in _read_all(users.find_page):
        yield [getattr(one, name) for name in own_exports.COLUMNS["customers"]]


def _by_sku(row: list[Value]) -> str:
    return normalization.normalize_code(str(row[0]))


_SOURCES: dict[str, tuple[Callable[[], Iterator[list[Value]]], Callable[[list[Value]], str]]] = {
    "products": (_read_products, _by_sku),
    "stock": (_read_stock, _by_sku),
    "prices": (_read_prices, _by_sku),
    "customers": (_read_customers, lambda row: normalization.normalize_email(str(row[1]))),
}
"""Where the rows come from, and by what they are sorted."""
