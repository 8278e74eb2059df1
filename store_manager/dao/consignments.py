"""The rows of the consignments (purchase orders and transfers). The services decide which step may follow which."""

from __future__ import annotations

from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from store_manager.dao import chunks, conditional
from store_manager.dao.listings import ListingTable
from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.models.consignments import (
    Consignment,
    ConsignmentListing,
    ConsignmentListingDirectory,
    ConsignmentRow,
    Step,
)

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from uuid import UUID

MAX_KEYS = 20
"""How many consignments one statement reads."""

MAX_ROUTES = 100
ROWS_PER_PAGE = 5_000

LISTING = ListingTable(ConsignmentListing, ConsignmentListingDirectory, shards=1)

_ROWS = VersionedRows(ConsignmentRow)
_CHANGE_DRAFT = _ROWS.prepare_change("updated_at", "expected_on")
_ADD_STEP = _ROWS.prepare_change("updated_at", "status", "closed_at", "settled")
_FENCE = _ROWS.prepare_change()

_PARTITION = ConsignmentRow.objects.filter(consignment_id=param())
_ROW = _PARTITION.filter(**params("step", "line"))
_OWN_COLUMNS = [name for name in ConsignmentRow.columns_except() if not ConsignmentRow.column(name).static]
_LINE_COLUMNS = (
    *("product_id", "quantity", "unit_cost", "value", "sku", "name"),
    *("unit", "price_per", "pack_size", "supplier_sku"),
)
_FIND_ROUTES = prepare(
    ConsignmentRow.objects.filter(consignment_id__in=param("ids"), step=0, line=0).only(
        ["consignment_id", "line", "source", "closed_at", "updated_at", "kind", "destination", "supplier_name"]
    )
)
_INSERT = prepare(ConsignmentRow.objects.insert(*_OWN_COLUMNS))
_SET_NOTE = prepare(_ROW.update(note=param()))
_SET_LINE = prepare(_ROW.update(**params(*_LINE_COLUMNS)))
_DELETE_LINES = prepare(_PARTITION.filter(step=0, line__gt=param("last")).delete())
_SET_MOVEMENT = prepare(_ROW.update(**params("quantity", "value", "stock_version", "moved_at")))
_SETTLE = prepare(_PARTITION.iff(version=param()).update(settled=True, version=param()))
_KEEP_VERSION = prepare(_PARTITION.iff(version=param()).update(version=param()))


def find(consignment_id: UUID, *, serial: bool = False) -> Consignment | None:
    """Return the consignment in any status, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (consignment_id).
    """
    level, query = conditional.SERIAL if serial else None, _ROWS.find_query
    rows = tuple(map(query.make, query.rows(consignment_id=consignment_id, level=level, fetch_size=ROWS_PER_PAGE)))
    return Consignment(rows) if rows else None


def find_route(consignment_id: UUID) -> ConsignmentRow | None:
    """Return the head of a consignment with only its `source`, `closed_at` and `updated_at`, or None.

    Consistency: the read level. Idempotent. Partition: (consignment_id).
    """
    return _FIND_ROUTES.one(ids=[consignment_id])


def find_routes(consignment_ids: Iterable[UUID]) -> dict[UUID, ConsignmentRow]:
    """Return what `find_route` does for those of these consignments that exist, by id.

    Consistency: the read level. Idempotent. Partitions: each (consignment_id), `MAX_ROUTES` a statement.
    """
    rows = (row for ids in chunks.split(consignment_ids, MAX_ROUTES) for row in _FIND_ROUTES.all(ids=ids))
    return {row.consignment_id: row for row in rows}


def find_many(consignment_ids: Iterable[UUID]) -> dict[UUID, Consignment]:
    """Return those of these consignments that exist, in any status, by id.

    Consistency: the read level. Idempotent. Partitions: each (consignment_id), `MAX_KEYS` a statement.
    """
    found = {}
    for ids in chunks.split(consignment_ids, MAX_KEYS):
        for key, rows in groupby(_ROWS.find_many_query.all(keys=ids), key=attrgetter("consignment_id")):
            found[key] = one = Consignment(tuple(rows))
            if (one.head.version, one.head.settled) != (one.rows[-1].version, one.rows[-1].settled):
                found[key] = find(key) or one  # it changed between two pages
    return found


def insert(consignment: Consignment) -> bool:
    """Write a new consignment; return whether the one under this id is the new one.

    Consistency: LWT, one batch, on the absence of the first row. Safe to send again. Partition: (consignment_id).
    """
    return _ROWS.insert(consignment.head, [_INSERT.part(row) for row in consignment.rows[1:]])


def change_draft(draft: Consignment, changed: Consignment) -> Consignment | None:
    """Give a draft the lines, note and day of `changed`; return it, or None if it has changed since it was read.

    Consistency: LWT on `version`. Safe to send again. Partition: (consignment_id).
    """
    head, *lines = changed.rows
    others = [_SET_NOTE.part(head), *map(_SET_LINE.part, lines)]
    if len(changed.rows) < len(draft.rows):
        others.append(_DELETE_LINES.part(head, last=len(lines)))
    stored = _ROWS.apply(_CHANGE_DRAFT, head, {}, others=others)
    return stored and Consignment((stored, *lines))


def change_day(consignment: Consignment, head: ConsignmentRow) -> Consignment | None:
    """Give a consignment the `expected_on` of `head`; return it, or None if it has changed since it was read.

    Consistency: LWT on `version`. Safe to send again. Partition: (consignment_id).
    """
    stored = _ROWS.apply(_CHANGE_DRAFT, head, {})
    return stored and consignment.with_rows([stored])


def add_step(consignment: Consignment, step: Step, values: dict[str, Any]) -> Consignment | None:
    """Add a step, set static columns, and leave the consignment unsettled; return None if it has changed.

    Consistency: LWT on `version`. Safe to send again. Partition: (consignment_id).
    """
    rows = (step.row, *step.items)
    head = _ROWS.apply(_ADD_STEP, consignment.head, values | {"settled": False}, others=list(map(_INSERT.part, rows)))
    return head and Consignment((head, *consignment.rows[1:], *rows))


def mark_settled(
    consignment: Consignment, moved: Sequence[ConsignmentRow], *, is_visible: bool = False
) -> Consignment | None:
    """Record that the last step is applied to the stock, with these items' movements; return None if that is unsure.

    The version moves on only if callers can see the difference.
    Consistency: LWT on `version`. Idempotent, because all calls write the same values. Partition: (consignment_id).
    """
    before = consignment.head
    head = before.replace(settled=True, version=before.version + is_visible)
    parts = [_SETTLE.part(head, if_version=before.version), *map(_SET_MOVEMENT.part, moved)]
    if not conditional.apply(lambda: run_batch(parts), lambda: False):
        return None
    return consignment.with_rows((head, *moved))


def record_movements(consignment: Consignment, moved: Sequence[ConsignmentRow]) -> bool:
    """Record the movements of items of any step; return false if that may not have happened.

    Consistency: LWT on `version`. Idempotent. Partition: (consignment_id).
    """
    head = consignment.head
    parts = [_KEEP_VERSION.part(head, if_version=head.version), *map(_SET_MOVEMENT.part, moved)]
    return conditional.apply(lambda: run_batch(parts), lambda: False)


def fence(consignment: Consignment) -> bool:
    """Move the version on, so that a late write to this version fails; return whether it still had this version.

    Consistency: LWT on `version`. Safe to send again. Partition: (consignment_id).
    """
    return _ROWS.apply(_FENCE, consignment.head, {}) is not None
