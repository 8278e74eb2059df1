"""The index by which orders are found by their references and their notes."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class OrderSearchTerm(StoreModel):
    """The orders of a year that have or had a term. Serves: `GET /orders?search=` and `?reference=`.

    Plain, idempotent writes. A row may be outdated, so readers check the order itself.

    Partition size: 1 row for a reference or a serial number. A common word has 1 for each of a year's orders with it.
    """

    __table_name__ = "order_search_terms"

    digest = columns.Text(partition_key=True)
    """Stands for the term, so that the row keeps no text that was taken off the order."""
    year = columns.SmallInt(partition_key=True)
    position = columns.Text(primary_key=True, clustering_order="DESC")
    """As in the listings: the time of creation and the id of the order."""
    key = columns.UUID()
