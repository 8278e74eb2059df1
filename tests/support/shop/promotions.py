"""Promotions for tests. They belong to the whole keyspace, so they are taken out of the settings afterwards."""

from dataclasses import replace

from store_manager.models.shop import Promotion
from store_manager.services.shop import shop
from tests.support.shop import sale_items, shops


def new_item(price=shops.AWKWARD_PRICE, quantity=1, **values):
    """Return a line of a new product without a stock. Prices do not depend on a stock, and its writes are costly."""
    return sale_items.new_item(price, quantity, on_hand=None, tracked=False, **values)


def give_barcode_unchecked(barcode):
    """Give the newest promotion a barcode, even that of a product, as a race under version 1.5.0 could."""
    *others, kit = shop.read().promotions
    changed = Promotion(**dict(kit.items()) | {"barcode": barcode})
    shop.update(lambda before: replace(before, promotions=(*others, changed)))


def remove_promotions():
    shop.update(lambda before: replace(before, promotions=(), renamings=()))
