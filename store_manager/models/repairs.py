"""The last repairs of the cluster, so that the service can warn when the next one is overdue."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class Repair(StoreModel):
    """The last complete repair, `full` or `paxos`. Serves: is the next one overdue? Plain, idempotent writes.

    Everything written before `started_at` was repaired.

    Partition size: 1 row.
    """

    __table_name__ = "repairs"

    kind = columns.Text(partition_key=True)
    started_at = columns.DateTime()
    finished_at = columns.DateTime()
    nodes = columns.Integer()
