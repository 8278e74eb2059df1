"""The stocktakes with their shelves and counts, and their listing.

Each write expires by itself, so later cells outlive their stocktake. The reads leave such remains out.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks, conditional
from store_manager.dao.listings import ListingTable
from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, params, prepare
from store_manager.models.stocktakes import (
    COUNT,
    NO_ID,
    SHELF,
    CountedUnits,
    Shelf,
    ShelfCount,
    Stocktake,
    StocktakeListing,
    StocktakeListingDirectory,
)

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

MAX_KEYS = 100
"""Of how many products one statement reads the counts."""

_ENDING = ("status", "ended_at", "ended_by", "zero_uncounted", "allow_short")
_PROGRESS = (
    "stage",
    "stage_cursor",
    "planned",
    "planned_stage",
    "batches",
    "action_id",
    "booked",
    "changed",
    "refused",
)
_ROWS = VersionedRows(Stocktake, also_changes=(*_ENDING, *_PROGRESS), max_rows=1)
_CHANGE_SUMS = _ROWS.prepare_change("shelves", "counts")
LISTING = ListingTable(StocktakeListing, StocktakeListingDirectory, shards=1)

_SHELVES = Shelf.objects.filter(stocktake_id=param(), kind=SHELF, product_id=NO_ID)
_FIND_SHELF = prepare(_SHELVES.filter(shelf_id=param()))
_FIND_SHELVES = prepare(_SHELVES.filter(shelf_id__in=param("ids")).defer(["contents"]))
_LIST_SHELVES = prepare(_SHELVES.defer(["contents"]))
_WRITE_SHELF = prepare(Shelf.objects.insert())

_COUNTS = ShelfCount.objects.filter(stocktake_id=param(), kind=COUNT)
_FIND_COUNTS = prepare(_COUNTS.filter(product_id__in=param("ids")))
_LIST_COUNTS = prepare(_COUNTS.filter(product_id__gt=param("after")).limit(param()))
_WRITE_COUNT = prepare(ShelfCount.objects.insert())
_DELETE_COUNT = prepare(_COUNTS.filter(**params("product_id", "shelf_id")).delete())

insert, change = _ROWS.insert, _ROWS.change


def find(stocktake_id: UUID, *, serial: bool = False) -> Stocktake | None:
    """Return a stocktake, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (stocktake_id).
    """
    found = _ROWS.find(stocktake_id, serial=serial)
    return found if found and found.created_at else None


def find_many(stocktake_ids: Iterable[UUID]) -> dict[UUID, Stocktake]:
    """Return those of these stocktakes that exist, by id.

    Consistency: the read level. Idempotent. Partitions: each (stocktake_id).
    """
    return {key: found for key, found in _ROWS.find_many(stocktake_ids).items() if found.created_at}


def find_shelf(stocktake_id: UUID, shelf_id: UUID, *, serial: bool = False) -> Shelf | None:
    """Return a shelf with its items, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (stocktake_id).
    """
    return _FIND_SHELF.one(stocktake_id=stocktake_id, shelf_id=shelf_id, level=conditional.SERIAL if serial else None)


def find_shelves(stocktake_id: UUID, shelf_ids: Iterable[UUID]) -> dict[UUID, Shelf]:
    """Return these shelves by id, without their items.

    Consistency: the read level. Idempotent. Partition: (stocktake_id).
    """
    portions = chunks.split(shelf_ids, MAX_KEYS)
    return {row.shelf_id: row for ids in portions for row in _FIND_SHELVES.all(stocktake_id=stocktake_id, ids=ids)}


def list_shelves(stocktake_id: UUID) -> list[Shelf]:
    """Return all shelves of a stocktake, without their items.

    Consistency: the read level. Idempotent. Partition: (stocktake_id).
    """
    return _LIST_SHELVES.all(stocktake_id=stocktake_id)


def write_shelf(stocktake: Stocktake, before: Shelf | None, after: Shelf) -> bool:
    """Write a shelf and its counts if the stocktake still has the version that was read; return whether it had.

    Consistency: LWT, one batch on `version`. Safe to send again. Partition: (stocktake_id).
    """
    key = {"stocktake_id": after.stocktake_id, "shelf_id": after.shelf_id}
    former = set(map(CountedUnits._make, before.contents if before else ()))
    present = set(map(CountedUnits._make, after.contents))
    removed_ids = {item.product_id for item in former} - {item.product_id for item in present}
    parts = [
        _WRITE_SHELF.part(after),
        *(_WRITE_COUNT.part(ShelfCount(kind=COUNT, **key, **item._asdict())) for item in present - former),
        *(_DELETE_COUNT.part(product_id=product_id, **key) for product_id in removed_ids),
    ]
    sums = {"shelves": stocktake.shelves + (before is None), "counts": stocktake.counts + len(present) - len(former)}
    return _ROWS.apply(_CHANGE_SUMS, stocktake, sums, others=parts) is not None


def find_counts(stocktake_id: UUID, product_ids: Iterable[UUID]) -> list[ShelfCount]:
    """Return the counts of these products on all shelves.

    Consistency: the read level. Idempotent. Partition: (stocktake_id).
    """
    portions = chunks.split(product_ids, MAX_KEYS)
    return [row for ids in portions for row in _FIND_COUNTS.all(stocktake_id=stocktake_id, ids=ids)]


def list_counts(stocktake_id: UUID, *, after: UUID, limit: int) -> tuple[list[ShelfCount], UUID | None]:
    """Return all counts of up to `limit` products after an id, in their order, and the id to go on from, if any.

    Consistency: the read level. Idempotent. Partition: (stocktake_id).
    """
    rows = _LIST_COUNTS.all(stocktake_id=stocktake_id, after=after, limit=limit)
    if len(rows) < limit:
        return rows, None
    last_id = rows[-1].product_id  # the limit may have cut off some of its shelves
    return [*(row for row in rows if row.product_id != last_id), *find_counts(stocktake_id, [last_id])], last_id
