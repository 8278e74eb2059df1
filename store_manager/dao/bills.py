"""The rows of the suppliers' bills."""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import chunks, conditional
from store_manager.dao.versioned import MAX_KEYS, VersionedRows
from store_manager.database.queries import param, params, prepare
from store_manager.models.bills import NO_POSITION, Bill, Section

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

_ROWS = VersionedRows(Bill, max_rows=1)
_CHANGE = _ROWS.prepare_change()
_KEY = ("supplier_id", "section", "position", "bill_id")
_SECTION = Bill.objects.filter(**params("supplier_id", "section"))

_INSERT = prepare(Bill.objects.insert(*Bill.columns_except("version", "change_id")))
_DELETE = prepare(Bill.objects.filter(**params(*_KEY)).delete())
_FIND = prepare(Bill.objects.filter(**params(*_KEY)))
_LIST_AT = prepare(_SECTION.filter(position__in=param("positions")))
_LIST_BEFORE = prepare(_SECTION.filter(position__lt=param("before")).limit(param()))
_LIST_BETWEEN = prepare(
    Bill.objects.filter(
        supplier_id__in=param("suppliers"), section=param(), position__gte=param("first"), position__lte=param("last")
    )
)
_LIST_ALL = prepare(Bill.objects.filter(supplier_id=param()))


def find_head(supplier_id: UUID) -> Bill | None:
    """Return a row with the `version` of a supplier's bills, or None if it has none. Later reads see that version.

    Consistency: SERIAL. Idempotent. Partition: (supplier_id).
    """
    return _ROWS.find(supplier_id, serial=True)


def find(supplier_id: UUID, bill_id: UUID) -> Bill | None:
    """Return a bill in any status, or None.

    Consistency: the read level. Idempotent. Partition: (supplier_id).
    """
    return _FIND.one(supplier_id=supplier_id, section=Section.ANY, position=NO_POSITION, bill_id=bill_id)


def list_at(supplier_id: UUID, section: Section, positions: Iterable[str]) -> list[Bill]:
    """Return the copies at these positions of a section.

    Consistency: the read level. Idempotent. Partition: (supplier_id), `MAX_KEYS` positions a statement.
    """
    portions = chunks.split(positions, MAX_KEYS)
    return [row for some in portions for row in _LIST_AT.all(supplier_id=supplier_id, section=section, positions=some)]


def list_before(supplier_id: UUID, section: Section, before: str, limit: int) -> list[Bill]:
    """Return the copies before a position of a section, the last first.

    Consistency: the read level. Idempotent. Partition: (supplier_id).
    """
    return _LIST_BEFORE.all(supplier_id=supplier_id, section=section, before=before, limit=limit)


def list_between(supplier_ids: Iterable[UUID], section: Section, first: str = "", last: str = "~") -> list[Bill]:
    """Return the copies of several suppliers from one position of a section to another.

    Consistency: the read level. Idempotent. Partitions: each (supplier_id), `MAX_KEYS` a statement.
    """
    portions = chunks.split(supplier_ids, MAX_KEYS)
    return [
        row for some in portions for row in _LIST_BETWEEN.all(suppliers=some, section=section, first=first, last=last)
    ]


def list_all(supplier_id: UUID, *, serial: bool = False) -> list[Bill]:
    """Return every row of a supplier.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (supplier_id).
    """
    return _LIST_ALL.all(supplier_id=supplier_id, level=conditional.SERIAL if serial else None)


def write(head: Bill | None, former: Sequence[Bill], copies: Sequence[Bill]) -> bool:
    """Replace the copies of one bill; return false if the supplier's bills have changed since `head` was read.

    Consistency: LWT on `version`, or on the absence of the head. Safe to send again. Partition: (supplier_id).
    """
    kept = {(row.section, row.position) for row in copies}
    parts = [_DELETE.part(row) for row in former if (row.section, row.position) not in kept]
    had_note = any(row.note for row in former)
    parts += [_INSERT.part(row, note=row.note) if had_note else _INSERT.part(row) for row in copies]
    if head is not None:
        return _ROWS.apply(_CHANGE, head, {}, others=parts) is not None
    first = Bill(supplier_id=copies[0].supplier_id, section=Section.HEAD, position=NO_POSITION, bill_id=UUID(int=0))
    return _ROWS.insert(first.replace(version=1, change_id=uuid4()), parts)
