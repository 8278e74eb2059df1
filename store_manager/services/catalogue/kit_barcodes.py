"""Keeps a kit and a product from getting the same code at the same moment.

A kit claims what a scan of its barcode could mean, just before the settings that have it are stored. A product that
meets such a claim asks `kits.keeps`. The claims are never released: the next product takes a dead one over.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.claims import KITS
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.requests import outcomes
from store_manager.services.shop import kits
from store_manager.services.system import upgrades
from store_manager.services.unique_values import locks

if TYPE_CHECKING:
    from store_manager.services.shop.values import Shop


def claim(barcode: str, settings: Shop) -> None:
    """Claim the meanings of a kit's new barcode. Raises `BarcodeTaken`."""
    if not upgrades.is_finished():  # the audit of version 1.5.0 would take such a claim for a lost product
        return
    with outcomes.preparing():
        for key in kits.list_meanings(barcode, settings):
            holder_id = locks.claim(PRODUCTS, key, KITS)
            if holder_id != KITS:
                raise kits.taken_by_product_error(barcode, PRODUCTS.read(holder_id))
