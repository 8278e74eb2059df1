"""The store's metadata: named values that apply to the whole store. A `StoreFact` is one entry."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel

CURRENCY = "currency"
"""The name of the metadata entry that says in which currency all prices are."""


class StoreFact(StoreModel):
    """A metadata entry of the store. Serves: checking that the settings still fit the data.

    Plain, idempotent writes. Only the key of the tills' records is written once, by LWT, and never changed.

    Partition size: 1 row.
    """

    __table_name__ = "store_facts"

    name = columns.Text(partition_key=True)
    value = columns.Text()
