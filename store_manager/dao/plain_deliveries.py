"""The rows of the deliveries without a purchase order, and of their corrections."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.models.plain_deliveries import DeliveryCorrection, PlainDelivery
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import date, datetime
    from decimal import Decimal
    from uuid import UUID

_LONGEST_BATCH = timedelta(days=2)
"""How long after its batch a movement may be made, by a request that is sent again."""

_OF_SUPPLIER = PlainDelivery.objects.filter(supplier_id=param())
_INSERT = prepare(PlainDelivery.objects.insert())
_POSITIONS = prepare(_OF_SUPPLIER.filter(position__lt=param("before")).only(["position"]).limit(param()))
_FIND = prepare(_OF_SUPPLIER.filter(position__in=param("positions")))
_CORRECTION = DeliveryCorrection.objects.filter(**params("month", "movement_id"))
_SET_VALUE = prepare(_CORRECTION.update(value=param()))
_SET_UNDONE = prepare(_CORRECTION.update(is_undone=True))
_CORRECTIONS = prepare(DeliveryCorrection.objects.filter(month__in=param("months")))


def insert(rows: Sequence[PlainDelivery]) -> None:
    """Write the rows of a batch, one for each supplier.

    Consistency: the write level. Idempotent. Partitions: each (supplier_id), in parallel.
    """
    list(parallel.read_each(lambda number: _INSERT.run(rows[number]), range(len(rows))))


def list_positions(supplier_id: UUID, before: str, limit: int) -> list[str]:
    """Return the positions of a supplier's rows, newest first. A delivery has one for each of its batches.

    Consistency: the read level. Idempotent. Partition: (supplier_id).
    """
    return [row["position"] for row in _POSITIONS.rows(supplier_id=supplier_id, before=before, limit=limit)]


def find_many(supplier_id: UUID, positions: Sequence[str]) -> list[PlainDelivery]:
    """Return the rows at these positions.

    Consistency: the read level. Idempotent. Partition: (supplier_id).
    """
    return _FIND.all(supplier_id=supplier_id, positions=list(positions)) if positions else []


def set_value(movement_id: UUID, made_at: datetime, value: Decimal | None) -> None:
    """Note what the units of a movement cost. None takes an earlier correction back.

    Consistency: the write level. Idempotent. Partition: (month).
    """
    _SET_VALUE.run(month=_month_of(made_at), movement_id=movement_id, value=value)


def set_undone(movement_ids: Sequence[UUID], made_at: datetime) -> None:
    """Note that these movements of one batch were undone.

    Consistency: the write level. Idempotent. Partition: (month).
    """
    run_batch([_SET_UNDONE.part(month=_month_of(made_at), movement_id=key) for key in movement_ids])


def list_corrections(rows: Iterable[PlainDelivery]) -> list[DeliveryCorrection]:
    """Return the corrections of these deliveries, and others of their months.

    Consistency: the read level. Idempotent. Partitions: each (month).
    """
    months = {_month_of(moment) for row in rows for moment in (row.made_at, row.made_at + _LONGEST_BATCH)}
    return _CORRECTIONS.all(months=sorted(months)) if months else []


def _month_of(moment: datetime) -> date:
    return moment.date().replace(day=1)
