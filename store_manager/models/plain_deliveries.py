"""Deliveries without a purchase order, by supplier. Their batches expire, and their movements name no supplier."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.frozen_columns import FrozenList

if TYPE_CHECKING:
    from decimal import Decimal
    from uuid import UUID


class DeliveredLine(NamedTuple):
    """The units that one movement has brought. If nobody named their cost, `value` is an estimate, or None."""

    movement_id: UUID
    product_id: UUID
    location: str
    units: int
    value: Decimal | None
    is_estimated: bool


class PlainDelivery(StoreModel):
    """What one batch has received from a supplier. Serves: the supplier's deliveries, newest first.

    The batches of one action on one day (UTC) are one delivery. Plain, idempotent writes.

    Partition size: 1 row of at most 100 lines for each such batch.
    """

    __table_name__ = "plain_deliveries"

    supplier_id = columns.UUID(partition_key=True)
    position = columns.Text(primary_key=True, clustering_order="DESC")
    """The action at the beginning of its day, as a listing has it."""
    batch_id = columns.UUID(primary_key=True)
    made_at = columns.DateTime()
    reference = columns.Text()
    lines: columns.List[tuple[UUID, UUID, str, int, Decimal | None, bool]] = FrozenList(
        columns.Tuple(
            columns.UUID(), columns.UUID(), columns.Text(), columns.BigInt(), columns.Decimal(), columns.Boolean()
        )
    )
    """As `DeliveredLine`."""


class DeliveryCorrection(StoreModel):
    """What has become of a line of a plain delivery. Serves: the delivery's present cost. Plain, idempotent writes.

    Partition size: 1 short row for each adjustment of a month that was undone, or got another cost.
    """

    __table_name__ = "delivery_corrections"

    month = columns.Date(partition_key=True)
    """The first day of the month (UTC) of the batch or of its movement."""
    movement_id = columns.UUID(primary_key=True)
    value = columns.Decimal()
    is_undone = columns.Boolean()
