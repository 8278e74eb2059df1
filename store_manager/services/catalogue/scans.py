"""Turns what a scanner has read into an item for a basket."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.errors import ProductNotFound
from store_manager.models.claims import SCALE_CODE
from store_manager.money import minor_unit
from store_manager.services.catalogue import products
from store_manager.services.common import barcodes
from store_manager.services.unique.resources import ClaimKey

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.models.products import Product


@dataclass(frozen=True)
class Scan:
    """A scanned product. `quantity` is None if it has yet to be measured. `unit_price` is the price on a label."""

    product: Product
    quantity: int | None
    unit_price: Decimal | None = None


def read(code: str) -> Scan:
    """Return what a barcode, a SKU or a scale label means, in this order. Raises `ProductNotFound`."""
    for name in ("barcode", "sku"):
        for product in products.find_named([{name: code}])[0]:
            return Scan(product, None if product.unit else 1)
    if label := barcodes.read_scale_label(code):
        scale_code, value = label
        for product in products.PRODUCTS.find_by(ClaimKey(SCALE_CODE, scale_code)):
            if product.unit:
                return Scan(product, value or None)
            return Scan(product, 1, value * minor_unit(product.currency) or None)
    raise ProductNotFound(f"No product has the code {code}.")
