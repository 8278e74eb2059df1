"""What was sold, summed by quarter-hour, day and month, so that a report does not read the orders of its range."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel

MAX_SMALL_BYTES = 100_000

PARTS_PER_GROUP = 16

LARGE = "large"
"""The `tally` of a sum whose parts are in `LargeSalesSum`."""


class SalesSum(StoreModel):
    """The sales of one period by one dimension. Serves: the sales reports. Plain, idempotent writes.

    The quarter-hours of a day share a partition, and so do the days of a month; a month has one of its own. A sum of
    many entries is cut into parts. It is valid if its orders were read, from `summed_at` on, after `changed_at`.

    A sum has one row here, with 0 `parts` and a `tally`. The parts of a large one are in `LargeSalesSum`. Servers up to
    version 1.0.0 count by other rules, and never store both. So each side takes the other's sums for missing.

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
    """Columns of a table as JSON: keys, numbers of orders, units, amounts, and labels. Or else `LARGE`."""
    summed_at = columns.DateTime()
    changed_at = columns.DateTime()
    """When a sale of the period changed although it may have been summed; in the first part alone."""


class LargeSalesSum(StoreModel):
    """The parts of a large sum. Serves: the sales reports of a large shop. Plain, idempotent writes.

    A part belongs to the row of `SalesSum` that has the same `summed_at`.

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
