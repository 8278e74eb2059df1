"""Turns what a scanner has read into an item for a basket."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from fractions import Fraction
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.errors import ProductNotFound
from store_manager.models.claims import SCALE_CODE
from store_manager.models.locations import MAIN
from store_manager.money import minor_unit, round_amount, round_to_step
from store_manager.services.catalogue import former_skus, packs, products
from store_manager.services.shop import kits, shop
from store_manager.services.text import scale_labels
from store_manager.services.unique_values import lookups
from store_manager.services.unique_values.columns import ClaimKey

if TYPE_CHECKING:
    from store_manager.models.products import Product


@dataclass(frozen=True)
class Scan:
    """A scanned product. `quantity` is None if it has yet to be measured. `unit_price` is the price on a label."""

    product: Product
    quantity: int | None
    unit_price: Decimal | None = None


def read(code: str, location: str = MAIN) -> Scan:
    """Return what a barcode, a SKU, a scale label or a former SKU means, in this order. Raises `ProductNotFound`."""
    for name in ("barcode", "sku"):
        for product in packs.drop_unsellable(products.find_named([{name: code}])[0]):
            return Scan(product, scale_labels.read_gs1_quantity(code, product.unit) if product.unit else 1)
    settings = shop.current()
    if label := scale_labels.read(code, settings.scale_label_layout):
        for product in lookups.find_by(products.PRODUCTS, ClaimKey(SCALE_CODE, label.scale_code)):
            if not label.is_valid:
                raise ProductNotFound(
                    f"The verifier digit of the label {code} is wrong: scan it again, or check `scale_label_layout` "
                    "in the shop's settings."
                )
            price = label.value * minor_unit(product.currency)
            if not product.unit:
                return Scan(product, 1, price or None)
            is_price = settings.scale_label_value == scale_labels.PRICE
            return Scan(product, (_quantity_for(price, product.at(location)) if is_price else label.value) or None)
    if kit := kits.find(settings, code):  # it may have taken over a former SKU
        raise ProductNotFound(f"{code} is the barcode of the kit {kit.name}. `GET /promotions?barcode=` has its parts.")
    for product in packs.drop_unsellable(former_skus.find(code)):
        return Scan(product, None if product.unit else 1)
    raise ProductNotFound(f"No product has the code {code}.")


def _quantity_for(price: Decimal, product: Product) -> int:
    """Return the units that cost this price now, or just less if no whole number does; 0 without a fixed price."""
    unit_price = Fraction(product.price_at(clocks.now())) / product.price_per
    if product.open_price or not unit_price:
        return 0
    nearest = int(round_to_step(Fraction(price) / unit_price, Decimal(1)))
    return nearest if round_amount(nearest * unit_price, product.currency) <= price else nearest - 1
