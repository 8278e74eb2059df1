"""The kinds of files, and how the fields of a file show its kind."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.layout.fields import FIELDS

if TYPE_CHECKING:
    from collections.abc import KeysView

PRODUCTS, PRICES, STOCK, DELIVERY, CUSTOMERS = "products", "prices", "stock", "delivery", "customers"
COSTS = "costs"
HISTORY, GIFT_CARDS = "history", "gift_cards"
SUPPLIERS, PURCHASES = "suppliers", "purchases"

FROM_SUPPLIERS = (COSTS, DELIVERY, SUPPLIERS, PURCHASES)
"""The kinds of files whose price is what the shop pays."""

PACK_FIELDS = ("pack_of", "pack_units")
BUYING_FIELDS = ("supplier_sku", "pack_size", "purchase_cost", "prices", "reorder_points", "reorder_targets")
"""The fields of a product that only the store's own export gives."""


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
        Kind(
            CUSTOMERS,
            "customers",
            (
                ("email", "phone", "opening_balance", "points", "debt", "credit_limit"),
                ("name", "first_name", "company", "email", "phone"),
            ),
        ),
        Kind(GIFT_CARDS, "balances", (("card_code",), ("opening_balance",))),
        Kind(SUPPLIERS, "suppliers", ()),
        Kind(PURCHASES, "purchases", (_OF_SUPPLIER, ("quantity",))),
    )
}
ARRIVAL = Kind(DELIVERY, "arrivals", KINDS[DELIVERY].needs)
"""A delivery against a purchase order."""


def find_kind(fields: KeysView[str], *, orders: int, has_pictures: bool) -> Kind:
    """Return what a file with these fields, and this many numbers of orders, is. Raises Fault if it is not clear."""
    if fields & {"email", "phone"} and not fields & {"price", "cost", "on_hand", "received", "quantity"}:
        return KINDS[CUSTOMERS]
    if "received" in fields or ("cases" in fields and "on_hand" not in fields):
        return KINDS[DELIVERY]
    if {"quantity", "price"} <= fields and fields & {"order", "sold_at"}:
        if orders > 1 and "supplier" not in fields:
            return KINDS[HISTORY]
        raise Fault("unclear_kind")  # it may be a supplier's invoice
    # A delivery note has names, prices and quantities too. It has a code, and rarely a category.
    is_catalogue = {"name", "price"} <= fields and (
        (has_pictures and "description" in fields)
        or fields & {"category", "low_stock_at", "on_hand", "cost"}
        or not fields & {"sku", "barcode"}
    )
    if "quantity" in fields and not is_catalogue:
        raise Fault("unclear_kind")
    if "price" in fields:
        is_more = fields & {"name", "description"} or ("sku" in fields and fields & {"on_hand", "cost", "sale_price"})
        return KINDS[PRODUCTS if is_more else PRICES]
    return KINDS[STOCK if "on_hand" in fields else PRODUCTS]
