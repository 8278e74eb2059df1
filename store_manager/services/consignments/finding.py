"""The lists in which a consignment is found. Settling writes them, so a crash delays a row until recovery."""

from __future__ import annotations

from functools import partial
from itertools import dropwhile, islice
from typing import TYPE_CHECKING

from store_manager.dao import consignments, indexes, listings
from store_manager.dao.consignments import LISTING
from store_manager.models.consignments import CLOSED, CLOSING, DRAFT, SENT, TRANSFER, VOID, Consignment, ConsignmentRow
from store_manager.services.common import pages
from store_manager.services.indexes.indexed_resources import IndexedResource
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime
    from uuid import UUID

    from store_manager.dao.indexes import IndexRow

OPEN = "OPEN"
"""What a list takes for DRAFT and SENT together."""


def _rows_of(consignment: Consignment) -> Iterator[IndexRow]:
    head = consignment.head
    scopes = [head.kind, f"number {consignment.number}", *(f"{head.kind} at {one}" for one in consignment.locations)]
    scopes += [f"supplier {head.supplier_id}"] if head.supplier_id else []
    yield from (LISTING.row(scope, head.consignment_id, head.created_at) for scope in scopes)
    yield from (LISTING.row(f"{head.kind} {CLOSED}", head.consignment_id, at) for at in _list_earlier_ends(consignment))
    if head.status == CLOSED:
        yield LISTING.row(f"{head.kind} {CLOSED}", head.consignment_id, _ended_at(consignment))
    else:
        yield _open_row(consignment)


def _ended_at(consignment: Consignment) -> datetime:
    """Return when it was closed. A transfer ends only once its last arrival is in the stock, which a crash delays."""
    items = consignment.steps[-1].items if consignment.head.kind == TRANSFER and consignment.steps else ()
    ended_at: datetime = max([consignment.head.closed_at, *(item.moved_at for item in items if item.moved_at)])
    return ended_at


def _list_earlier_ends(consignment: Consignment) -> Iterator[datetime]:
    """Yield when an order had ended before it was opened again, or a transfer before more of its goods turned up."""
    yield from (row.ended_at for row in consignment.reopenings)
    if consignment.head.kind == TRANSFER:
        for step in dropwhile(lambda one: one.row.action != CLOSING, consignment.steps[:-1]):
            yield max([consignment.head.closed_at, *(item.moved_at for item in step.items if item.moved_at)])


def _open_row(consignment: Consignment) -> IndexRow:
    """Return its row among the open ones. A removed row can't come back, so each reopening has a new one."""
    head, again = consignment.head, consignment.reopenings
    return LISTING.row(f"{head.kind} {OPEN}", head.consignment_id, again[-1].made_at if again else head.created_at)


INDEXED = IndexedResource[Consignment](
    "consignments",
    ConsignmentRow,
    consignments.find,
    consignments.find_many,
    is_listed=lambda one: one.head.status != VOID,
    is_settled=lambda one: bool(one.head.settled),
    head_of=lambda one: one.head,
)
INDEXED.index(LISTING, _rows_of)


def update_lists(consignment: Consignment) -> None:
    """List a new draft, or move a closed consignment from the open ones to the closed ones. Idempotent."""
    if consignment.head.status != SENT or consignment.reopenings:
        INDEXED.add(consignment)
    if consignment.head.status == CLOSED:
        indexes.remove([_open_row(consignment)], for_good=True)


def find_page(
    kind: str,
    *,
    limit: int,
    cursor: str | None = None,
    status: str | None = None,
    location: str | None = None,
    supplier_id: UUID | None = None,
    number: str | None = None,
) -> pages.Page[Consignment]:
    """Return a page of the consignments at the caller's locations, newest first."""
    location = location and locations.resolve_allowed(location, allows_closed=True)
    statuses = (DRAFT, SENT) if status == OPEN else (status,)

    def keep(one: Consignment) -> bool:
        return (
            one.head.kind == kind
            and (status is None or one.head.status in statuses)
            and location in (None, *one.locations)
            and supplier_id in (None, one.head.supplier_id)
            and any(map(locations.is_allowed, one.locations))
        )

    if number:
        scope = f"number {number}"
    elif status in (DRAFT, SENT, OPEN):
        scope = f"{kind} {OPEN}"
    elif supplier_id:
        scope = f"supplier {supplier_id}"
    else:
        scope = f"{kind} at {location}" if location else kind
    walk = partial(listings.walk, LISTING, scope)
    return pages.read_page(walk, consignments.find_many, cursor=cursor, limit=limit, keep=keep)


def list_latest_orders(supplier_id: UUID, limit: int) -> list[Consignment]:
    """Return the newest purchase orders from a supplier, of all locations."""
    return list(islice(_walk(f"supplier {supplier_id}", listings.BEFORE_ALL, listings.AFTER_ALL), limit))


def list_open(kind: str) -> Iterator[Consignment]:
    """Yield the drafts and the sent consignments of all locations, and perhaps some that were just closed."""
    return _walk(f"{kind} {OPEN}", listings.BEFORE_ALL, listings.AFTER_ALL)


def list_closed(kind: str, since: datetime, before: datetime | None = None) -> Iterator[Consignment]:
    """Yield the consignments of all locations that ended from one time on and before another (naive UTC)."""
    return _walk(
        f"{kind} {CLOSED}", listings.time_of(since), listings.time_of(before) if before else listings.AFTER_ALL
    )


def _walk(scope: str, after: str, before: str | None) -> Iterator[Consignment]:
    while before is not None:
        entries, before = listings.walk(LISTING, scope, after=after, before=before, limit=pages.MAX_PORTION)
        yield from consignments.find_many(entry.key for entry in entries).values()
