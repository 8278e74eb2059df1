"""The kinds of files, and how the fields of a file show its kind."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.layout.fields import FIELDS

if TYPE_CHECKING:
    from collections.abc import KeysView

PRODUCTS, PRICES, STOCK, DELIVERY, CUSTOMERS = "products", "prices", "stock", "delivery", "customers"
COSTS = "costs"
HISTORY, GIFT_CARDS = "history", "gift_cards"
SUPPLIERS, PURCHASES = "suppliers", "purchases"

FROM_SUPPLIERS = (COSTS, DELIVERY, SUPPLIERS, PURCHASES)
"""The kinds of files whose price is what the shop pays."""

OF_ITEMS = (COSTS, DELIVERY, PURCHASES)
"""The kinds of files whose description names an item, if nothing else does."""

PACK_FIELDS = ("pack_of", "pack_units")
BUYING_FIELDS = ("supplier_sku", "pack_size", "purchase_cost", "prices", "reorder_points", "reorder_targets")
"""The fields of a product that only the store's own export gives."""
FACET_FIELDS = ("brand", "tags")
"""The fields of a product that the store's own export gives, or else the user assigns."""


@dataclass(frozen=True)
class Kind:
    """What a file can be: the batch that takes its lines, and the fields that it reads.

    The file must have one field of each group in `needs`.
    """

    name: str
    batch_kind: str
    needs: tuple[tuple[str, ...], ...]

    @cached_property
    def fields(self) -> tuple[str, ...]:
        """The fields that it reads."""
        kind = self.batch_kind if self == ARRIVAL else self.name
        return tuple(name for name, field in FIELDS.items() if kind in field.kinds.split())


_CODES = ("sku", "barcode", "handle", "id")
_OF_SUPPLIER = (*_CODES, "supplier_sku", "name")
KINDS = {
    kind.name: kind
    for kind in (
        Kind(PRODUCTS, "products", (("sku", "name", "handle"),)),
        Kind(PRICES, "prices", (_CODES, ("price",))),
        Kind(COSTS, "products", (_OF_SUPPLIER, ("cost", "case_cost", "row_total"))),
        Kind(STOCK, "counts", (_CODES, ("on_hand",))),
        Kind(DELIVERY, "adjustments", (_OF_SUPPLIER, ("received", "cases"))),
        Kind(HISTORY, "history", (("sold_at",), ("price", "row_total"))),
        Kind(CUSTOMERS, "customers", (("name", "first_name", "company", "email", "phone"),)),
        Kind(GIFT_CARDS, "balances", (("card_code",), ("opening_balance",))),
        Kind(SUPPLIERS, "suppliers", ()),
        Kind(PURCHASES, "purchases", (_OF_SUPPLIER, ("quantity",))),
    )
}
ARRIVAL = Kind(DELIVERY, "arrivals", KINDS[DELIVERY].needs)
"""A delivery against a purchase order."""

UNKNOWN = Kind("", "", ())
"""The kind of a file until it is decided. It reads no field."""


def find_kind(fields: KeysView[str], *, orders: int, has_pictures: bool) -> Kind | None:
    """Return what a file with these fields, and this many numbers of orders, is; None if its quantity is unclear.

    | The fields                           | The kind                                          |
    |--------------------------------------|---------------------------------------------------|
    | name, email                          | customers                                         |
    | sku, received                        | delivery                                          |
    | order, sku, quantity, price          | history with several orders; None with one        |
    | sku, name, quantity, price           | None: it may be a count, a delivery or products   |
    | sku, name, quantity, price, category | products                                          |
    | sku, price                           | prices                                            |
    | sku, price, on_hand                  | products                                          |
    | sku, on_hand                         | stock                                             |
    | sku, name                            | products                                          |
    """
    has_goods = fields & {"price", "cost", "on_hand", "received", "quantity"}
    if fields & {"email", "phone"} and not has_goods:
        return KINDS[CUSTOMERS]
    has_delivered_cases = "cases" in fields and "on_hand" not in fields
    if "received" in fields or has_delivered_cases:
        return KINDS[DELIVERY]
    if "quantity" in fields:
        return _find_kind_with_quantity(fields, orders=orders, has_pictures=has_pictures)
    if "price" in fields:
        return KINDS[PRODUCTS if _has_more_than_prices(fields) else PRICES]
    return KINDS[STOCK if "on_hand" in fields else PRODUCTS]


def _find_kind_with_quantity(fields: KeysView[str], *, orders: int, has_pictures: bool) -> Kind | None:
    """Return the kind of a file with a quantity, if it is surely past sales or a catalogue."""
    is_document = "price" in fields and fields & {"order", "sold_at"}
    if is_document:
        may_be_purchase = orders <= 1 or "supplier" in fields
        return None if may_be_purchase else KINDS[HISTORY]
    return KINDS[PRODUCTS] if _is_catalogue(fields, has_pictures=has_pictures) else None


def _is_catalogue(fields: KeysView[str], *, has_pictures: bool) -> bool:
    """Tell whether names and prices are a catalogue. A delivery note has them too, with a code and little else."""
    if not {"name", "price"} <= fields:
        return False
    is_of_web_shop = has_pictures and "description" in fields
    has_details_of_shop = bool(fields & {"category", "low_stock_at", "on_hand", "cost"})
    has_code = bool(fields & {"sku", "barcode"})
    return is_of_web_shop or has_details_of_shop or not has_code


def _has_more_than_prices(fields: KeysView[str]) -> bool:
    """Tell whether a file with prices also names products, or changes more than the price of a SKU."""
    changes_more = "sku" in fields and fields & {"on_hand", "cost", "sale_price"}
    return bool(fields & {"name", "description"} or changes_more)
