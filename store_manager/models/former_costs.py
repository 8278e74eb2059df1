"""The costs that products had before they were changed."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class FormerCost(StoreModel):
    """A product's `cost`, or else its `purchase_cost`, until a moment. Serves: the first cost of its stock.

    Plain writes, before the product changes. The row is also true if that change then fails.

    Partition size: 1 row for each change of the cost.
    """

    __table_name__ = "former_costs"

    product_id = columns.UUID(partition_key=True)
    held_until = columns.DateTime(primary_key=True)
    cost = columns.Decimal()
