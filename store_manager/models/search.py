"""The search index: by which terms a resource is found."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class SearchTerm(StoreModel):
    """The resources with a term, newest first. Serves: `GET /products?search=`, `GET /users?search=`.

    A term is a word, the beginning of one, or the digest of an exact value. The term chooses one of 8 buckets, and the
    resource one of 8 shards. So a resource is written to 8 partitions, and a term is read from 8.

    Partition size: 1 row for each resource of the kind, if a resource has 64 terms. Plain, idempotent writes.
    """

    __table_name__ = "search_terms"

    kind = columns.Text(partition_key=True)
    bucket = columns.TinyInt(partition_key=True)
    shard = columns.TinyInt(partition_key=True)
    term = columns.Text(primary_key=True)
    position = columns.Blob(primary_key=True, clustering_order="DESC")
    """Six bytes with the milliseconds of the creation, then the last six bytes of the key."""
    key = columns.UUID()
