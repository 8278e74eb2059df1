"""Products with the claim of their SKU as it was typed, which older releases wrote."""

from store_manager.dao import claims as claim_rows
from store_manager.models.claims import SKU
from store_manager.services.text.normalization import normalize_code
from store_manager.services.unique_values import claims
from tests.support.shop import shops


def claim_as_typed(product):
    """Give a product the second claim that versions 1.0.0 to 1.5.0 wrote."""
    claims.acquire(SKU, product.sku, product.product_id, lambda _: True)


def new_product_of_first_release(sku):
    """Create a product that has only the claim as typed. The SKU must have a small letter."""
    product = shops.new_product(sku=sku)
    claim_as_typed(product)
    claims.release(claim_rows.find(SKU, normalize_code(sku)))
    return product
