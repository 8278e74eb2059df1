"""Index the options and suppliers' codes of products, their categories, their packs and the retired SKUs.

What servers of the previous version write meanwhile is missing until `store-manager audit --finish-upgrade`.
"""

from __future__ import annotations

from store_manager.schema.moves import Migrating, index_product


def migrate(step: Migrating) -> None:
    """Read every product, in any state, and write the rows that it lacks."""
    step.backfill("product indexes", table="products", columns=(), write=index_product)
