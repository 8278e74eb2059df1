"""What people have confirmed about the files that they import."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel


class ConfirmedLayout(StoreModel):
    """How files with the same headers are read as one kind. Serves: reading the next such file without a question.

    Plain, idempotent writes; the last confirmation counts.

    Partition size: 1 row for each kind of file.
    """

    __table_name__ = "confirmed_layouts"

    headers_digest = columns.Text(partition_key=True)
    kind = columns.Text(primary_key=True)
    assigned = columns.Map(columns.SmallInt(), columns.Text())
    """The fields that people have chosen, by column from 0. An empty field leaves its column out."""
