"""Finds the documents that have made the movements of a stock: transfers, purchase orders, returns and stocktakes."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import stocktakes as stocktake_rows
from store_manager.models.orders import number_of
from store_manager.models.stocks import Action
from store_manager.services.stock import flows

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from uuid import UUID

    from store_manager.models.stocks import Movement, StockPlace
    from store_manager.models.stocktakes import Stocktake

STOCKTAKE = "STOCKTAKE"

MAX_STOCKTAKES = 100
"""How many stocktakes are looked at for one page of movements. Older counts get no document."""

MAX_BOOKING_TIME = timedelta(days=1)
"""A count that was booked longer than this after its stocktake ended gets no document."""


class Document(NamedTuple):
    """What a movement says of its document. `kind` is that of a consignment, or `STOCKTAKE`."""

    kind: str
    id: UUID
    destination: str
    number: str | None = None
    source: str | None = None
    supplier_name: str | None = None
    is_correction: bool = False


def find(place: StockPlace, movements: Sequence[Movement]) -> dict[UUID, Document]:
    """Return by the id of a movement its document, if it has one."""
    routes = consignment_rows.find_routes({one.consignment_id for one in movements if one.consignment_id})
    found = {
        movement.movement_id: Document(
            kind=route.kind,
            id=route.consignment_id,
            number=number_of(route.consignment_id),
            source=route.source,
            destination=route.destination,
            supplier_name=route.supplier_name,
            is_correction=flows.is_undo(movement),
        )
        for movement in movements
        if (route := routes.get(movement.consignment_id))
    }
    counts = [movement for movement in movements if movement.reason == Action.COUNT and movement.happened_at]
    for count, stocktake in _match_stocktakes(place, counts):
        found[count.movement_id] = Document(STOCKTAKE, stocktake.stocktake_id, place.location)
    return found


def _match_stocktakes(place: StockPlace, counts: list[Movement]) -> Iterator[tuple[Movement, Stocktake]]:
    """Yield counts with their stocktakes. A movement names none, but has its person and the time of its count."""
    if not counts:
        return
    newest = listing_rows.time_of(max(count.created_at for count in counts) + clocks.USUAL_SKEW)
    listed = listing_rows.walk(stocktake_rows.LISTING, listing_rows.ALL, before=newest, limit=MAX_STOCKTAKES)
    for stocktake in stocktake_rows.find_many(entry.key for entry in listed.entries).values():
        candidates = [count for count in counts if _may_have_booked(stocktake, place, count)]
        if candidates:
            shelf_counts = stocktake_rows.find_counts(stocktake.stocktake_id, [place.product_id])
            counted_at = max((row.counted_at for row in shelf_counts), default=stocktake.ended_at)
            yield from ((count, stocktake) for count in candidates if count.happened_at == counted_at)


def _may_have_booked(stocktake: Stocktake, place: StockPlace, count: Movement) -> bool:
    if not stocktake.batches or (stocktake.location, stocktake.ended_by) != (place.location, count.created_by):
        return False
    return bool(-clocks.USUAL_SKEW < count.created_at - stocktake.ended_at < MAX_BOOKING_TIME)
