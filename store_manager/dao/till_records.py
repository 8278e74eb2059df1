"""The records that tills have uploaded after a restore, and the state of each till."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from cassandra.query import UNSET_VALUE

from store_manager.database.queries import param, params, prepare
from store_manager.models.till_records import RestoredTill, UploadedRecord

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime

ROWS_PER_PAGE = 1_000

_RECORD_COLUMNS = UploadedRecord.columns_except("restored_at", "position")
_TILL_COLUMNS = RestoredTill.columns_except("restored_at", "till")

_RECORDS = UploadedRecord.objects.filter(restored_at=param())
_FIND = prepare(_RECORDS.filter(position=param()))
_LIST = prepare(_RECORDS.filter(position__gt=param("after")).defer(["sealed"]).limit(ROWS_PER_PAGE))
_WRITE = prepare(UploadedRecord.objects.insert())
_LIST_TILLS = prepare(RestoredTill.objects.filter(**params("restored_at")))
_WRITE_TILL = prepare(RestoredTill.objects.insert())


def write(restored_at: datetime, position: str, **values: Any) -> None:
    """Write these columns of a record, and leave the others as they are.

    Consistency: the write level. Idempotent. Partition: (restored_at).
    """
    _WRITE.run(restored_at=restored_at, position=position, **_only(values, _RECORD_COLUMNS))


def find(restored_at: datetime, position: str) -> UploadedRecord | None:
    """Return a record, or None.

    Consistency: the read level. Idempotent. Partition: (restored_at).
    """
    return _FIND.one(restored_at=restored_at, position=position)


def walk(restored_at: datetime) -> Iterator[UploadedRecord]:
    """Yield the records of a restore without `sealed`, in the order of their booking.

    Consistency: the read level. Idempotent. Partition: (restored_at).
    """
    after = ""
    while rows := _LIST.all(restored_at=restored_at, after=after):
        yield from rows
        after = rows[-1].position


def write_till(restored_at: datetime, till: str, **values: Any) -> None:
    """Write these columns of a till, and leave the others as they are.

    Consistency: the write level. Idempotent. Partition: (restored_at).
    """
    _WRITE_TILL.run(restored_at=restored_at, till=till, **_only(values, _TILL_COLUMNS))


def find_tills(restored_at: datetime) -> dict[str, RestoredTill]:
    """Return the tills of a restore by their codes.

    Consistency: the read level. Idempotent. Partition: (restored_at).
    """
    return {row.till: row for row in _LIST_TILLS.all(restored_at=restored_at)}


def _only(values: dict[str, Any], names: tuple[str, ...]) -> dict[str, Any]:
    given = {name: value for name, value in values.items() if value not in (None, set())}
    return dict.fromkeys(names, UNSET_VALUE) | given
