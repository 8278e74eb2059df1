"""The index of words: by which beginnings of words a product or a user is found."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class Word(StoreModel):
    """The things with a word that begins so, newest first. Serves: `GET /products?search=`, `GET /users?search=`.

    Each word has a row for each of its beginnings, because only rows of one beginning are in order of time: whatever is
    typed, the newest matches are read first, and two words are compared without reading the things themselves. All rows
    of a thing are in one partition, so that one write adds them all; each search asks all shards. Plain, idempotent
    writes.

    Partition size: about 50 short rows for each thing, or 60 MB with 100,000 products.
    """

    __table_name__ = "words"

    kind = columns.Text(partition_key=True)
    shard = columns.TinyInt(partition_key=True)
    beginning = columns.Text(primary_key=True)
    position = columns.Text(primary_key=True, clustering_order="DESC")
    """As in the listings: the time of creation and the key."""
    key = columns.UUID()
