"""What was sold, summed by quarter-hour, day and month, so that a report does not read the orders of its range."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class SalesSum(StoreModel):
    """The sales of one period by time, product or customer. Serves: the sales reports. Plain, idempotent writes.

    The quarter-hours of a day share a partition, and so do the days of a month; a month has one of its own. A sum of
    many entries is cut into parts. It is valid if its orders were read, from `summed_at` on, after `changed_at`.

    Partition size: at most 96 periods, with 1 row for each dimension and part.
    """

    __table_name__ = "sales_sums"

    length = columns.Text(partition_key=True)
    span = columns.Date(partition_key=True)
    """The first day of the partition, UTC."""
    dimension = columns.Text(primary_key=True)
    start = columns.DateTime(primary_key=True)
    part = columns.SmallInt(primary_key=True)
    parts = columns.SmallInt()
    tally = columns.Text()
    """Columns of a table as JSON: keys, numbers of orders, units, amounts, and labels."""
    summed_at = columns.DateTime()
    changed_at = columns.DateTime()
    """When a sale of the period changed although it may have been summed; in the first part alone."""
