"""The watermark of the feed: the position up to which no intent's call can change anything more.

The watermark passes an intent once recovery has finished its task, or its row is fenced. An outdated watermark only
delays events, so any process may save one.
"""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

import structlog

from store_manager import clocks
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import recovery as checkpoint_rows
from store_manager.database import context
from store_manager.errors import StoreError
from store_manager.models.orders import INTENT_TTL_S
from store_manager.services.access import callers
from store_manager.services.recovery.intent_kinds import FENCES, KINDS
from store_manager.services.recovery.recovery import Limits, Recovered, recover
from store_manager.services.system import leases

if TYPE_CHECKING:
    from collections.abc import Iterator


WATERMARK, FENCED = checkpoint_rows.WATERMARK, "fenced rows"
"""The purposes of two checkpoints."""

PURPOSES: dict[str, str] = {
    scope: kind.task.purpose for scope, kind in KINDS.items() if kind.task and kind.holds_watermark
}
"""The scopes whose tasks the watermark waits for, each with the name of its checkpoints."""

INTENTS_PER_PAGE = 200
FENCE_TIMEOUT_S = 30.0

log = structlog.get_logger(__name__)


def find() -> str:
    """Return the watermark, or "" if recovery has not run yet."""
    return checkpoint_rows.find_checkpoint(WATERMARK, 0)


def find_time() -> datetime | None:
    """Return the time of the watermark (naive UTC), or None if there is none."""
    return listing_rows.moment_of(position) if (position := find()) else None


def find_lag_s() -> float | None:
    """Return how far the watermark is behind the present, or None if there is none."""
    return max((clocks.now() - at).total_seconds(), 0) if (at := find_time()) else None


def recover_and_advance(limits: Limits, *, shares: bool = False) -> Iterator[Recovered]:
    """Yield what a round of recovery yields, and then move the watermark."""
    with advancing(limits.pending):
        yield from recover(limits, shares=shares)


@contextmanager
def advancing(pending_limit: timedelta) -> Iterator[None]:
    """Surround a round of recovery with this limit, and then move the watermark as far as the round has got."""
    now = clocks.now()
    until = listing_rows.time_of(now - pending_limit)
    yield
    oldest = listing_rows.time_of(now - timedelta(seconds=INTENT_TTL_S))
    saved = checkpoint_rows.find_checkpoints([WATERMARK, FENCED, *PURPOSES.values()])
    before = max(saved.get((WATERMARK, 0), ""), oldest)
    reached = [_fence_rows(max(saved.get((FENCED, 0), ""), before), until)]
    for scope, shard, newest in intent_rows.list_newest(PURPOSES, after=before, until=until):
        if newest > (checkpoint := saved.get((PURPOSES[scope], shard), "")):
            reached.append(checkpoint)
    if min(reached) > before:
        checkpoint_rows.save_checkpoint(WATERMARK, 0, min(reached))


def _fence_rows(position: str, until: str) -> str:
    """Fence the rows whose intents' writes are missing. Return the position up to which that is done."""
    with ExitStack() as lease:
        has_lease = False
        while page := intent_rows.list_between(FENCES, after=position, until=until, limit=INTENTS_PER_PAGE):
            if len(page) == INTENTS_PER_PAGE and not has_lease:
                has_lease = lease.enter_context(leases.hold("fencing rows"))
                if not has_lease:
                    return position
            try:
                with context.deadline(FENCE_TIMEOUT_S), callers.as_service():
                    for scope, fence in FENCES.items():
                        fence([one for one in page if one.scope == scope])
            except StoreError as error:
                log.warning("events_put_off", reason=error.message)
                return position
            checkpoint_rows.save_checkpoint(FENCED, 0, position := page[-1].position)
    return until
