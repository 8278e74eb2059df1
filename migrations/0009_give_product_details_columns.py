"""Copy the details of each product from its JSON text to typed columns.

Servers of version 1.0.0 go on writing only the text. New servers read the text where it has changed since, and
`store-manager audit --finish-upgrade` copies it again. The record of this migration also tells the servers that the
store is older, so that whatever old servers would misread waits for that command.
"""

from __future__ import annotations

from store_manager.schema.moves import Migrating, copy_product_details


def migrate(step: Migrating) -> None:
    """Copy every product, in any state."""
    step.backfill("product details", table="products", columns=(), write=copy_product_details)
