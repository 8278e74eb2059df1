"""The search index of version 0.1.0."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class Word(StoreModel):
    """The resources with a word that begins so. Serves: search on servers of 0.1.0, until an upgrade is finished.

    `SearchTerm` replaces it. Plain, idempotent writes.

    Partition size: about 50 short rows for each thing, or 60 MB with 100,000 products.
    """

    __table_name__ = "words"

    kind = columns.Text(partition_key=True)
    shard = columns.TinyInt(partition_key=True)
    beginning = columns.Text(primary_key=True)
    position = columns.Text(primary_key=True, clustering_order="DESC")
    """As in the listings: the time of creation and the key."""
    key = columns.UUID()
