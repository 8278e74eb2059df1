"""What was sold, summed by quarter-hour, day and month, so that a report does not read the orders of its range."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel

MAX_SMALL_BYTES = 100_000

PARTS_PER_GROUP = 16

LARGE = "large"
"""The `tally` of a sum whose parts are in `LargeSalesSum`."""


class LocationSum(StoreModel):
    """The sales of one location, or of `all`, in one period by one dimension. Serves: the sales reports.

    The quarter-hours of a day share a partition, and so do the days of a month and the months of a year. A sum is valid
    if its orders were read, from `summed_at` on, after the last change that `SalesSum` notes. Plain, idempotent writes.

    Partition size: at most 96 rows of `MAX_SMALL_BYTES` for each dimension, one for each period.
    """

    __table_name__ = "location_sums"

    location = columns.Text(partition_key=True)
    length = columns.Text(partition_key=True)
    span = columns.Date(partition_key=True)
    """The first day of the partition, UTC."""
    dimension = columns.Text(primary_key=True)
    start = columns.DateTime(primary_key=True)
    until = columns.DateTime(primary_key=True)
    """The end of the period. The months of two time zones may differ only in this."""
    tally = columns.Text()
    """The totals, as JSON columns of a table: keys, numbers of orders, units, amounts, and labels. Or else `LARGE`."""
    summed_at = columns.DateTime()
    locations = columns.Set(columns.Text)
    """In a quarter-hour of `all`: the locations that have a row, itself included. The others sold nothing."""


class SalesSum(StoreModel):
    """When the sales of a period last changed. Serves: the sales reports. Plain, idempotent writes.

    The quarter-hours of a day share a partition, and so do the days of a month; a month has one of its own.

    `parts`, `tally` and `summed_at` are neither written nor read: they hold sums of versions up to 1.1.0.

    Partition size: at most 96 rows of `MAX_SMALL_BYTES` for each dimension, one for each period.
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
    summed_at = columns.DateTime()
    changed_at = columns.DateTime()
    """When a sale of the period changed although it may have been summed; in the first part alone."""


class LargeSalesSum(StoreModel):
    """The parts of a large sum. Serves: the sales reports of a large shop. Plain, idempotent writes.

    A part belongs to the row of `LocationSum` that has the same `summed_at`.

    Partition size: at most `PARTS_PER_GROUP` rows, each with 2,000 products or customers.
    """

    __table_name__ = "large_sales_sums"

    length = columns.Text(partition_key=True)
    dimension = columns.Text(partition_key=True)
    start = columns.DateTime(partition_key=True)
    part_group = columns.SmallInt(partition_key=True)
    part = columns.SmallInt(primary_key=True)
    parts = columns.SmallInt()
    tally = columns.Text()
    summed_at = columns.DateTime()
