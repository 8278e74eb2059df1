"""Finds the signs that a file comes from a supplier, so that its price is what the shop pays."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout import guesses
from store_manager.services.spreadsheets.layout.questions import is_selling

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.layout.headers import HeaderRow

_TRADE = re.compile(
    r"\b(wholesale|trade|dealer|distributor|reseller|grossiste|revendeur|mayorista|atacado|handler\w*"
    r"|(supplier|vendor)( s)? price|(tarifs?|prix) fournisseur|purchase order|bon de (commande|livraison))"
)
_TERMS = re.compile(
    r"\b(lead (time|days)|leadtime|moq|min(imum)? order|order multiple|delai|minimum de commande|pedido minimo"
    r"|lieferzeit|mindestbestell|mindestabnahme)|^map( price)?$"
)
SUPPLIER_NAME = re.compile("(supplier|vendor|fournisseur|proveedor|fornecedor|lieferant)( (id|name|code|no))?")
"""The names of a column of suppliers."""

_OF_A_SHOP = ("low_stock_at", "location", "sale_price", "tracked")
"""Only a shop's own file has these fields, so its lead times and case sizes prove nothing."""


def find_plain_price(layout: Layout) -> int | None:
    """Return the column of the only price, if nothing says that it is the selling price."""
    prices = layout.filled_columns_of("price")
    if len(prices) != 1 or "price" in layout.declared or layout.filled_columns_of("cost"):
        return None
    return None if is_selling(layout.header.names[prices[0]]) else prices[0]


def find_sign_of_cost(layout: Layout) -> str:
    """Return what suggests that the only price is what the shop pays, as messages name it; or an empty text."""
    price = find_plain_price(layout)
    if price is None:
        return ""
    advised = layout.filled_columns_of("advised_price")
    if higher := [column for column in advised if _is_advice_above(layout.header, column, price)]:
        return layout.header.describe(*higher)
    return find_sign_of_supplier(layout)


def _is_advice_above(header: HeaderRow, advised: int, price: int) -> bool:
    """Tell whether most advised prices are higher. An MRP is a legal limit, which shops list themselves."""
    are_higher = [advice > amount for advice, amount in header.pair_amounts(advised, price)]
    return header.words[advised] != "mrp" and guesses.are_most(are_higher)


def find_sign_of_supplier(layout: Layout) -> str:
    """Return the title or the columns that suggest a supplier's file, as messages name them; or an empty text."""
    header = layout.header
    if _TRADE.search(fold_name(header.title)):
        return f"“{header.title}”"
    is_web_shop = header.has_pictures and layout.filled_columns_of("price")
    if is_web_shop or layout.has_any(*_OF_A_SHOP):
        return ""
    columns = [*list_terms(header), *layout.filled_columns_of("case_size", "case_cost")]
    are_offers_by_supplier = SUPPLIER_NAME.fullmatch(header.words[0]) and not layout.has_any("category", "on_hand")
    if are_offers_by_supplier:
        columns.insert(0, 0)
    if not columns and "sku" not in layout.fields:
        columns = layout.filled_columns_of("supplier_sku")
    return header.describe(*columns)


def list_terms(header: HeaderRow) -> list[int]:
    """Return the filled columns with a supplier's terms, such as lead times and minimum orders."""
    return header.find_filled(_TERMS.search)


def has_trade_price(layout: Layout) -> bool:
    """Tell whether the cost has a name that a supplier would give it, such as `Wholesale price`."""
    return any(_TRADE.search(layout.header.words[column]) for column in layout.filled_columns_of("cost"))


def list_possible_costs(layout: Layout) -> list[int]:
    """Return the columns that may be the cost, in a file that is known to come from a supplier."""
    if costs := layout.filled_columns_of("cost"):
        return costs
    prices = layout.filled_columns_of("price", "unit_price")
    return [column for column in prices if not is_selling(layout.header.names[column])]
