"""The five products of a first start, and how to recognize one that nobody has changed."""

from __future__ import annotations

from decimal import Decimal
from typing import Any
from uuid import UUID, uuid4

from store_manager.models.exposure import changeable_columns
from store_manager.models.products import Product
from store_manager.money import round_amount

PRODUCTS: tuple[tuple[dict[str, Any], int], ...] = (
    ({"sku": "MOUSE-1", "name": "Wireless mouse", "price": Decimal("24.95"), "category": "peripherals"}, 40),
    ({"sku": "KEYS-FR", "name": "Clavier mécanique", "price": Decimal("119.00"), "category": "peripherals"}, 12),
    ({"sku": "SCREEN-27", "name": '27" screen', "price": Decimal("349.50"), "category": "screens"}, 5),
    ({"sku": "CABLE-C", "name": "USB-C cable, 2 m", "price": Decimal("9.95"), "category": "cables"}, 250),
    ({"sku": "LAMP-1", "name": "Lampe de bureau", "price": Decimal("45.00"), "category": "furniture"}, 0),
)
"""Each product with its first count."""

_VALUES = {values["sku"]: values for values, _ in PRODUCTS}

_PICTURE_VERSION = 5
"""The UUID version that tells a sample's own picture from an uploaded photo, whose id has version 4."""


def new_picture_id() -> UUID:
    """Return a `photo_id` with which a sample still counts as untouched."""
    return UUID(int=uuid4().int, version=_PICTURE_VERSION)


def price_of(sku: str, currency: str) -> Decimal:
    """Return the price of a sample product: the same number in each currency, rounded to its decimal places."""
    return round_amount(_VALUES[sku]["price"], currency)


def is_untouched(product: Product) -> bool:
    """Tell whether a product has exactly the values of a sample. It may be retired."""
    if product.sku not in _VALUES or not product.currency:
        return False
    if product.photo_id and product.photo_id.version != _PICTURE_VERSION:
        return False
    sample = Product(**_VALUES[product.sku] | {"price": price_of(product.sku, product.currency)})
    names = (*changeable_columns(Product), "unit")
    return all((getattr(product, name) or None) == (getattr(sample, name) or None) for name in names)
