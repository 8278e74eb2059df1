"""Which process does a piece of background work."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class Lease(StoreModel):
    """The holder of a piece of work. Serves: keep other processes from repeating it. Owned by LWT; expires by itself.

    Partition size: 1 row.
    """

    __table_name__ = "leases"
    __written_by__ = "store_manager.services.system.leases"

    name = columns.Text(partition_key=True)
    holder = columns.UUID()
