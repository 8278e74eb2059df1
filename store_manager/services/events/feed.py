"""The event feed: the intents (write-ahead records) up to the watermark, as events (ADR 040).

Invariant: every committed change is followed by an event that names its resource, and a read after the event shows the
change. Each change writes an intent first, and the `watermark` passes an intent only when its call can change no more.

One exception remains: a first count that a frozen node applies more than ten minutes late has no event.
"""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.dao.caches import StoreCache
from store_manager.errors import CursorExpired, RequestInvalid, field_error
from store_manager.models.consignments import ConsignmentStatus
from store_manager.models.events import ORDER, PRODUCT, STOCK, Event
from store_manager.models.locations import MAIN
from store_manager.models.orders import OrderStatus
from store_manager.models.stocks import stock_id_of
from store_manager.services.events import watermark
from store_manager.services.recovery import intent_kinds
from store_manager.services.requests import paging
from store_manager.services.system import past_upgrades, restores

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.orders import Order, OrderIntent

MAX_AGE = timedelta(days=28)
"""How old a position may be. Intents expire after 30 days."""

OVERLAP = timedelta(minutes=2)
"""How much earlier than a given time the feed begins: an intent is older than its change, and clocks differ."""

MAX_INTENTS = 100
ENOUGH_EVENTS = 500
"""A page ends with the change that reaches this number."""

MAX_REMEMBERED = 10_000

DRAFT_VERSION = 1

_CURSOR = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z(/[0-9a-f-]{36})?\|[0-9T:.-]*")

_remembered: StoreCache[dict[str, list[Event]]] = StoreCache(dict)
"""The events of intents by position, so that several consumers share one read of each order."""


class Page(NamedTuple):
    """Events, and the position or cursor from which to go on."""

    events: list[Event]
    next: str
    has_more: bool


def read(cursor: str | None, limit: int = MAX_INTENTS, since: datetime | None = None) -> Page:
    """Return the events of up to `limit` changes after a cursor, or since a time (naive UTC).

    With neither, return only the cursor to start from. Raises `RequestInvalid`, `CursorExpired`.
    """
    restored_at = restores.find_time()
    restore = (restored_at.isoformat() if restored_at else "") + clock_reset_rows.find_mark()
    if since is not None:
        if cursor is not None:
            raise field_error("since", "can't be combined with `after`; send it only in the first request")
        page = read_after(_position_before(since, restored_at), watermark.find(), limit)
    elif cursor is None:
        page = Page([], find_start(), has_more=False)
    else:
        page = read_after(_position_of(cursor, restore), watermark.find(), limit)
    return page._replace(next=paging.encode_cursor(f"{page.next}|{restore}"))


def _position_before(since: datetime, restored_at: datetime | None) -> str:
    now = clocks.now()
    if since > now + OVERLAP:
        raise field_error("since", "must not be in the future; check its offset from UTC")
    if since < now - MAX_AGE + OVERLAP:
        raise CursorExpired(f"The feed goes back less than {MAX_AGE.days} days.")
    if (restored_at and since <= restored_at) or since.isoformat() <= clock_reset_rows.find_mark():
        raise CursorExpired("The store was restored from a backup, or its clock went back, after this time.")
    if past_upgrades.TO_1_1.was_unfinished_at(since):
        raise CursorExpired("The feed began after this time.")
    return min(listing_rows.time_of(since - OVERLAP), find_start())


def _position_of(cursor: str, restore: str) -> str:
    try:
        position, its_restore = str(paging.decode_cursor(cursor, _CURSOR)).split("|")
        is_too_old = has_expired(position)
    except RequestInvalid, ValueError:
        raise field_error("after", "is not a valid cursor; use the `next` value of the previous response") from None
    if its_restore != restore:
        raise CursorExpired("The store was restored from a backup, or its clock went back, after this cursor was made.")
    if is_too_old:
        raise CursorExpired(f"The cursor is more than {MAX_AGE.days} days old.")
    return position


def has_expired(position: str) -> bool:
    """Tell whether intents after a position may be gone."""
    return listing_rows.moment_of(position) < clocks.now() - MAX_AGE


def find_start() -> str:
    """Return the position for a new consumer. It is the watermark: a later intent's call may still be running."""
    return max(watermark.find(), listing_rows.time_of(clocks.now() - MAX_AGE / 2))


def read_after(position: str, until: str, limit: int = MAX_INTENTS) -> Page:
    """Return the events after a position and up to another, which the watermark has passed."""
    found = intent_rows.list_between(intent_kinds.IN_FEED, after=position, until=until, limit=limit)
    remembered = _remembered.value
    known = {one.position: events for one in found if (events := remembered.get(one.position)) is not None}
    known |= _read_events([one for one in found if one.position not in known])
    if len(remembered) > MAX_REMEMBERED:
        remembered.clear()
    remembered.update(known)
    page: dict[Event, None] = {}
    for number, intent in enumerate(found, 1):
        page |= dict.fromkeys(known[intent.position])
        if number == limit or len(page) >= ENOUGH_EVENTS:
            return Page(list(page), intent.position, has_more=True)
    return Page(list(page), max(position, until), has_more=False)


def _read_events(found: list[OrderIntent]) -> dict[str, list[Event]]:
    """Return the events of these intents by position."""

    def keys_in(table: str) -> set[UUID]:
        scopes = intent_kinds.scopes_of(table)
        return {one.subject for one in found if one.scope in scopes}

    of_documents = {key: list(_of_order(one)) for key, one in order_rows.find_many(keys_in("orders")).items()}
    of_documents |= {
        key: list(_of_consignment(one)) for key, one in consignment_rows.find_many(keys_in("consignments")).items()
    }
    first_stocks = find_first_stocks(one.key for one in found if (one.scope, one.version) == (PRODUCT, DRAFT_VERSION))

    def events_of(one: OrderIntent) -> list[Event]:
        if one.scope not in intent_kinds.FENCES:
            return of_documents.get(one.subject, [])
        has_first_stock = one.scope == PRODUCT and one.key in first_stocks
        return [Event(one.scope, one.key, one.location), *([first_stocks[one.key]] if has_first_stock else [])]

    return {one.position: events_of(one) for one in found}


def find_first_stocks(product_ids: Iterable[UUID]) -> dict[UUID, Event]:
    """Return the events of the stocks that these new products have: an import writes them with the product."""
    return {key: Event(STOCK, key, MAIN) for key in stock_rows.find_many(map(stock_id_of, product_ids))}


def _of_order(order: Order) -> Iterator[Event]:
    head = order.head
    if head.status == OrderStatus.VOID and not order.terms.imported_number:  # only an imported sale was visible before
        return
    # No list has an order that was refused, but its reservations were visible for a moment.
    if head.status != OrderStatus.REJECTED or not (order_rows.find(head.order_id) or order).was_refused:
        yield Event(ORDER, head.order_id, order.location)
    if not order.terms.imported_number:
        for location in dict.fromkeys((order.location, *(one.location for one in order.handovers))):
            yield from (Event(STOCK, product_id, location) for product_id in order.stock_demand)


def _of_consignment(consignment: Consignment) -> Iterator[Event]:
    head = consignment.head
    for location in () if head.status == OrderStatus.VOID else consignment.locations:
        yield Event(head.kind, head.consignment_id, location)
        if head.status != ConsignmentStatus.DRAFT:
            yield from (Event(STOCK, product_id, location) for product_id in consignment.product_ids)
