"""List each product under its supplier, and the retired products.

What servers of the previous version write meanwhile is missing until `store-manager audit --finish-upgrade`.
"""

from __future__ import annotations

from store_manager.schema.moves import Migrating, list_product


def migrate(step: Migrating) -> None:
    """Read every product, in any state, and write its rows."""
    columns = ("supplier", "state", "created_at", "updated_at")
    step.backfill("product listings", table="products", columns=columns, write=list_product)
