"""What a file can be, and how its fields tell."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.spreadsheets.faults import Fault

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
    fields: tuple[str, ...]
    needs: tuple[tuple[str, ...], ...]


_SALE_FIELDS = (
    *("order", "sold_at", "sold_time", "time_zone", "sale_status", "cancelled_at", "sku", "id", "name", "option"),
    *("quantity", "price", "currency", "row_total", "row_discount", "row_tax", "location"),
    *("order_subtotal", "order_discount", "order_shipping", "order_tax", "order_total", "order_refund"),
)
_CODES = ("sku", "barcode", "handle", "id")
_PRODUCT_FIELDS = (
    *(*_CODES, "barcodes", "name", "category", "description", "supplier", "parent", "option", "option_name"),
    *("price", "currency", "cost", "sale_price", "sale_from", "sale_until", "open_price", "tax_class", "taxable"),
    *("on_hand", "counted_at", "location", "low_stock_at", "tracked", "by_weight", "unit", "price_per"),
    *("goods_type", "active", "archived", "family", "options", "scale_code", "surcharge", "on_sale"),
    *("new_count", "for_sale", "has_tax", *BUYING_FIELDS, *PACK_FIELDS),
)
_COUNT_FIELDS = (*_CODES, "option", "on_hand", "new_count", "unit", "case_size", "location", "counted_at")
_SUPPLIER_FIELDS = (*_CODES, "option", "cost", "case_cost", "currency", "unit", "case_size")
_CUSTOMER_FIELDS = ("name", "first_name", "email", "phone", "tax_exemption", "exempt_from", "tax_exempt", "taxable")
_OFFER_FIELDS = ("name", "supplier", "supplier_sku", "lead_days", "contact", "email", "phone", "address")
_PURCHASE_FIELDS = (
    *("name", "variant_id", "order", "supplier", "order_status", "location", "expected_on"),
    *("quantity", "received", "rejected", "free", "discount_rate", "freight"),
)
_CARD_FIELDS = ("card_code", "opening_balance", "currency", "card_status", "cancelled_at", "expires_at")
KINDS = {
    kind.name: kind
    for kind in (
        Kind(PRODUCTS, "products", _PRODUCT_FIELDS, (("sku", "name", "handle"),)),
        Kind(PRICES, "prices", (*_CODES, "option", "price", "currency"), (_CODES, ("price",))),
        Kind(
            COSTS, "products", (*_SUPPLIER_FIELDS, "name", "discount_rate"), ((*_CODES, "name"), ("cost", "case_cost"))
        ),
        Kind(STOCK, "counts", _COUNT_FIELDS, (_CODES, ("on_hand",))),
        Kind(
            DELIVERY,
            "adjustments",
            (*_SUPPLIER_FIELDS, "received", "cases", "location", "discount_rate"),
            (_CODES, ("received", "cases")),
        ),
        Kind(HISTORY, "history", _SALE_FIELDS, (("sold_at",), ("price", "row_total"))),
        Kind(
            CUSTOMERS,
            "customers",
            (*_CUSTOMER_FIELDS, "company", "opening_balance", "currency", "points", "debt"),
            (
                ("email", "phone", "opening_balance", "points", "debt"),
                ("name", "first_name", "company", "email", "phone"),
            ),
        ),
        Kind(GIFT_CARDS, "balances", _CARD_FIELDS, (("card_code",), ("opening_balance",))),
        Kind(SUPPLIERS, "suppliers", (*_SUPPLIER_FIELDS, *_OFFER_FIELDS), ()),
        Kind(PURCHASES, "purchases", (*_SUPPLIER_FIELDS, *_PURCHASE_FIELDS), ((*_CODES, "name"), ("quantity",))),
    )
}
ARRIVAL = Kind(
    DELIVERY,
    "arrivals",
    (*_SUPPLIER_FIELDS, "received", "cases", "rejected", "discount_rate", "freight"),
    KINDS[DELIVERY].needs,
)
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
