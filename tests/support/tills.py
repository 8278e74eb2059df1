"""A shop with taxes and a till, for tests. The settings belong to the whole keyspace, so they are reset afterwards."""

from contextlib import contextmanager
from uuid import uuid4

from store_manager.dao import shop_versions
from store_manager.services.money import presets, shop


@contextmanager
def configured_shop(preset="quebec", **settings):
    """Configure the shop, and give the code of a new till."""
    till = uuid4().hex
    shop.change(presets.expand({"preset": preset, "tills": [{"till": till}], **settings}, "CAD"))
    try:
        yield till
    finally:  # not by `change`, which keeps the tax classes that products have
        empty = shop.Shop(version=shop.read().version + 1)
        assert shop_versions.insert(empty.version, empty.encode())
        shop.read()
