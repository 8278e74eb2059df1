"""The watermark of the feed: the position up to which no intent's call can change anything more.

Recovery settles or fences orders and consignments before its checkpoints pass their intents. The intent of a product,
a customer or a stock names the version that its write replaces. If the row still has that version, the write may be on
its way, so the row is fenced here. An outdated watermark only delays events, so any process may save one.
"""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from datetime import timedelta
from typing import TYPE_CHECKING
from uuid import uuid4

import structlog

from store_manager import clocks
from store_manager.dao import intents, listings, recovery, stocks
from store_manager.database import context
from store_manager.errors import StoreError
from store_manager.models.claims import DRAFT
from store_manager.models.consignments import CONSIGNING
from store_manager.models.events import CUSTOMER, PRODUCT, ROW_KINDS, STOCK
from store_manager.models.orders import INTENT_TTL_S
from store_manager.models.stocks import StockPlace
from store_manager.services.access import callers
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.common import leases
from store_manager.services.customers.users import USERS
from store_manager.services.orders.intents import ADVANCING, CHANGING, PLACING
from store_manager.services.stock import balances
from store_manager.services.stock.rules import Action, Operation
from store_manager.services.stock.writers import await_completion

if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    from store_manager.models.orders import OrderIntent
    from store_manager.services.unique.resources import UniqueResource

WATERMARK, FENCED = "events", "fenced rows"
"""The purposes of two checkpoints."""

ORDER_SCOPES = (PLACING, ADVANCING, CHANGING)
PURPOSES = {
    PLACING: recovery.PENDING,
    ADVANCING: recovery.ENDING,
    CHANGING: recovery.CHANGED,
    CONSIGNING: "consignments",
}
"""Under which purpose recovery saves the checkpoints of each scope."""

SCOPES = (*PURPOSES, *ROW_KINDS)

INTENTS_PER_PAGE = 200
FENCE_TIMEOUT_S = 30.0

MAX_REPEATS = 20
"""How often the intent of a first count is written again while there is no stock: for ten minutes or more."""

_RESOURCES: dict[str, UniqueResource[Any]] = {PRODUCT: PRODUCTS, CUSTOMER: USERS}

log = structlog.get_logger(__name__)


def find() -> str:
    """Return the watermark, or "" if recovery has not run yet."""
    return recovery.find_checkpoint(WATERMARK, 0)


def find_lag_s() -> float | None:
    """Return how far the watermark is behind the present, or None if there is none."""
    position = find()
    return max((clocks.now() - listings.moment_of(position)).total_seconds(), 0) if position else None


@contextmanager
def advancing(pending_limit: timedelta) -> Iterator[None]:
    """Surround a round of recovery with this limit, and then move the watermark as far as the round has got."""
    now = clocks.now()
    until = listings.time_of(now - pending_limit)
    yield
    oldest = listings.time_of(now - timedelta(seconds=INTENT_TTL_S))
    saved = recovery.find_checkpoints([WATERMARK, FENCED, *PURPOSES.values()])
    before = max(saved.get((WATERMARK, 0), ""), oldest)
    reached = [_fence_rows(max(saved.get((FENCED, 0), ""), before), until)]
    for scope, shard, newest in intents.list_newest(PURPOSES, after=before, until=until):
        if newest > (checkpoint := saved.get((PURPOSES[scope], shard), "")):
            reached.append(checkpoint)
    if min(reached) > before:
        recovery.save_checkpoint(WATERMARK, 0, min(reached))


def _fence_rows(position: str, until: str) -> str:
    """Fence the rows whose intents' writes are missing. Return the position up to which that is done."""
    with ExitStack() as lease:
        has_lease = False
        while page := intents.list_between(ROW_KINDS, after=position, until=until, limit=INTENTS_PER_PAGE):
            if len(page) == INTENTS_PER_PAGE and not has_lease:
                has_lease = lease.enter_context(leases.hold("fencing rows"))
                if not has_lease:
                    return position
            try:
                with context.deadline(FENCE_TIMEOUT_S), callers.as_service():
                    _fence_stocks([one for one in page if one.scope == STOCK])
                    for kind, resource in _RESOURCES.items():
                        _fence_resources(resource, [one for one in page if one.scope == kind])
            except StoreError as error:
                log.warning("events_put_off", reason=error.message)
                return position
            recovery.save_checkpoint(FENCED, 0, position := page[-1].position)
    return until


def _fence_resources(resource: UniqueResource[Any], found: list[OrderIntent]) -> None:
    rows = resource.rows.find_many({one.key for one in found})
    for intent in (one for one in found if one.key not in rows or rows[one.key].version <= one.version):
        row = resource.rows.find(intent.key, serial=True)
        if row is None or row.version > intent.version:
            continue
        if row.state == DRAFT:  # its intent was written after its last claim, so this finishes it
            resource.find(intent.key)
        else:
            resource.rows.change(row, {})


def _fence_stocks(found: list[OrderIntent]) -> None:
    places = [StockPlace(one.key, one.location) for one in found]
    heads = stocks.find_many({place.stock_id for place in places})
    for intent, place in zip(found, places, strict=True):
        head = heads.get(place.stock_id)
        if head is None or head.version <= intent.version:
            head = stocks.find(place.stock_id, serial=True)
        if head is None and (intent.repeats or 0) < MAX_REPEATS:
            # A fence would create the stock, and the repeated first count would then be refused.
            intents.repeat(intent)
        elif head is not None and head.version <= intent.version:
            void = Operation(
                Action.RELEASE, uuid4(), expected_version=head.version, made_by=callers.caller_name(), place=place
            )
            await_completion(balances.WRITERS.submit(place.stock_id, void))
