"""The settings that the owner changes while the store runs: the shop's name, its taxes, cash rounding and tills."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class ShopVersion(StoreModel):
    """One version of the shop's settings. Serves: read the newest version, or the version that an order used.

    Partition size: 1 row of a few kilobytes for each change. A row is inserted by LWT and never changes.
    """

    __table_name__ = "shop_versions"
    __written_by__ = "store_manager.services.shop.shop"

    scope = columns.Text(partition_key=True)
    version = columns.Integer(primary_key=True, clustering_order="DESC")
    document = columns.Text()
    """All settings, as JSON. In the scope `currency`: the currency and its stage, as in `EUR FIXED`."""
    change_id = columns.UUID()
    """The write that made this version. After a lost response, it tells whose write was applied."""
