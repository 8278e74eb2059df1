"""The lists of purchase orders and transfers. Settling writes them, so a crash delays a row until recovery."""

from __future__ import annotations

from itertools import dropwhile
from typing import TYPE_CHECKING

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import indexes as index_rows
from store_manager.dao.consignments import LISTING
from store_manager.models.consignments import (
    TRANSFER,
    Consignment,
    ConsignmentRow,
    ConsignmentStatus,
    StepAction,
)
from store_manager.models.locations import ALL
from store_manager.services.indexes.indexed_resources import IndexedResource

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
    scopes += [scope_of_supplier(head.supplier_id)] if head.supplier_id else []
    yield from (LISTING.row(scope, head.consignment_id, head.created_at) for scope in scopes)
    for step in consignment.steps:
        if step.row.expects_credit:
            yield LISTING.row(scope_of_returns(head.supplier_id), head.consignment_id, step.row.made_at)
    for ended_at in _list_earlier_ends(consignment):
        yield from _rows_in(ConsignmentStatus.CLOSED, consignment, ended_at)
    if head.status == ConsignmentStatus.CLOSED:
        yield from _rows_in(ConsignmentStatus.CLOSED, consignment, _ended_at(consignment))
    else:
        yield from _open_rows(consignment)


def _rows_in(state: str, consignment: Consignment, at: datetime) -> list[IndexRow]:
    """Return its rows among the open or the closed ones: those of the chain, and of each of its locations."""
    head = consignment.head
    return [
        LISTING.row(scope_of(head.kind, state, one), head.consignment_id, at) for one in (ALL, *consignment.locations)
    ]


def scope_of(kind: str, state: str, location: str) -> str:
    """Return the scope of the open or the closed consignments of a kind at a location."""
    return f"{kind} {state}" if location == ALL else f"{kind} {state} at {location}"


def scope_of_supplier(supplier_id: UUID) -> str:
    """Return the scope of a supplier's purchase orders and returns."""
    return f"supplier {supplier_id}"


def scope_of_returns(supplier_id: UUID) -> str:
    """Return the scope that lists a supplier's consignments once for each return whose credit is tracked."""
    return f"returns {supplier_id}"


def _ended_at(consignment: Consignment) -> datetime:
    """Return when it was closed. A transfer ends only once its last arrival is in the stock, which a crash delays."""
    items = consignment.steps[-1].items if consignment.head.kind == TRANSFER and consignment.steps else ()
    return max([consignment.head.closed_at, *(item.moved_at for item in items if item.moved_at)])


def _list_earlier_ends(consignment: Consignment) -> Iterator[datetime]:
    """Yield when an order had ended before it was opened again, or a transfer before more of its goods turned up."""
    yield from (row.ended_at for row in consignment.reopenings)
    if consignment.head.kind == TRANSFER:
        if consignment.was_closed_by_hand:  # a cost adjustment changes the loss of its own day
            yield from (one.moved_at for step in consignment.steps for one in step.amendments)
        for step in dropwhile(lambda one: one.row.action != StepAction.CLOSING, consignment.steps[:-1]):
            yield max([consignment.head.closed_at, *(item.moved_at for item in step.items if item.moved_at)])


def _open_rows(consignment: Consignment) -> list[IndexRow]:
    """Return its rows among the open ones. A removed row can't come back, so each reopening has new ones."""
    again = consignment.reopenings
    return _rows_in(OPEN, consignment, again[-1].made_at if again else consignment.head.created_at)


INDEXED = IndexedResource[Consignment](
    "consignments",
    ConsignmentRow,
    consignment_rows.find,
    consignment_rows.find_many,
    is_listed=lambda one: one.head.status != ConsignmentStatus.VOID,
    is_settled=lambda one: bool(one.head.settled),
    head_of=lambda one: one.head,
)
INDEXED.index(LISTING, _rows_of)


def update_lists(consignment: Consignment) -> None:
    """List a consignment, and take a closed one off the open ones. Idempotent."""
    INDEXED.add(consignment)
    if consignment.head.status == ConsignmentStatus.CLOSED:
        index_rows.remove(_open_rows(consignment), for_good=True)
