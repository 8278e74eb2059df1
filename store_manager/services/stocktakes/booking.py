"""Books a stocktake as batches of counts, which are one action and so have one undo.

1. The stocktake becomes BOOKING. From then on its shelves stay as they are.
2. The lines of the next batch are stored in the stocktake: first the counted products, then the uncounted ones.
3. The batch runs, under an id that follows from its number. The write of step 2 also notes that it is done.

A request that has no time left, or that dies, leaves the stocktake BOOKING. The next one goes on with the stored lines,
so it sends the same batch. Each line has the time of its count, so no pause changes the result.

A backup reads a stocktake before its batches. So a restored one may find batches that it has not planned.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.dao import conditional
from store_manager.database import context
from store_manager.errors import KeyReused, StocktakeStateConflict
from store_manager.models.batches import COUNTS, MAX_LINES, LineOutcome
from store_manager.models.stocktakes import BookingStage, CountedUnits, StocktakeStatus
from store_manager.services.access import callers
from store_manager.services.batches import runs
from store_manager.services.requests.optimistic_locking import check_version
from store_manager.services.shop import locations
from store_manager.services.stocktakes import counted, stocktakes, uncounted

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.models.stocktakes import Stocktake
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

SHARE_OF_TIME = 0.4
"""A request begins no further batch after this part of its time."""


@dataclass(frozen=True)
class Choices:
    """What the manager has decided."""

    zero_uncounted: bool = False
    allow_short: bool = False


def book(stocktake_id: UUID, choices: Choices, version: int | None) -> Stocktake:
    """Begin the booking or go on with it. The result is BOOKED, or BOOKING if the same call must follow.

    `version` counts only for the beginning. Raises `VersionStale`, `StocktakeStateConflict`, `KeyInUse` while another
    request runs the same batch, and as `stocktakes.get`.
    """
    reserve_s = (context.remaining_s() or 0.0) * (1 - SHARE_OF_TIME)
    stocktake = _begin(stocktake_id, choices, version)
    while stocktake.status == StocktakeStatus.BOOKING:
        progress = _advance(stocktake)
        if progress is None:
            break
        changed = stocktakes.change(stocktake, **progress)
        stocktake = changed or stocktakes.get(stocktake_id, serial=True)
        if (context.remaining_s() or 0.0) < reserve_s:
            break
    return stocktake


def _begin(stocktake_id: UUID, choices: Choices, version: int | None) -> Stocktake:
    for _ in conditional.attempts():
        stocktake = stocktakes.get(stocktake_id, serial=True)
        if stocktake.status in (StocktakeStatus.BOOKING, StocktakeStatus.BOOKED):
            _require_same_choice(stocktake, choices)
            context.note_change()
            return stocktake
        stocktakes.require_open(stocktake)
        check_version(stocktake.version, version)
        locations.resolve(stocktake.location)
        if not stocktake.counts:
            raise StocktakeStateConflict("Nothing was counted yet. Save a shelf, or discard the stocktake.")
        end = stocktakes.describe_end(StocktakeStatus.BOOKING)
        if begun := stocktakes.change(stocktake, **end, **vars(choices), stage=BookingStage.COUNTED):
            return begun
    raise stocktakes.contended_error()


def _require_same_choice(stocktake: Stocktake, choices: Choices) -> None:
    if choices.zero_uncounted != stocktake.zero_uncounted:
        first = str(stocktake.zero_uncounted).lower()
        raise StocktakeStateConflict(f"The booking has begun with `zero_uncounted` {first}, and that stays.")


def key_of_batch(stocktake: Stocktake, number: int) -> IdempotencyKey:
    """Return the key of a stocktake's batch, by its number from 0. No caller can send it: it has a line break."""
    return runs.key_of(COUNTS, f"stocktake\n{stocktake.stocktake_id} {number}")


def describe_lines(stocktake: Stocktake, counts: Iterable[CountedUnits], *, allow_short: bool) -> list[dict[str, Any]]:
    """Return the lines of a batch of counts."""
    return [{**units._asdict(), "location": stocktake.location, "allow_short": allow_short} for units in counts]


def _advance(stocktake: Stocktake) -> dict[str, Any] | None:
    """Run the stored batch, and return the columns of the next step. Return None if some lines are still to be done."""
    if not stocktake.planned:
        return _plan_next(stocktake)
    try:
        batch = _run_planned(stocktake)
    except KeyReused:  # after a restore; the stored lines get the next number
        return _add_outcomes(stocktake, runs.get(key_of_batch(stocktake, stocktake.batches).resource_id))
    if any(line.outcome == LineOutcome.UNKNOWN for line in batch.lines) and not batch.head.taken_back_at:
        return None
    return _add_outcomes(stocktake, batch) | _plan_next(stocktake)


def _run_planned(stocktake: Stocktake) -> runs.Batch:
    planned = list(map(CountedUnits._make, stocktake.planned))
    is_zeroing = stocktake.planned_stage == BookingStage.UNCOUNTED  # an order may have reserved units since the plan
    lines = describe_lines(stocktake, planned, allow_short=stocktake.allow_short and not is_zeroing)
    key = key_of_batch(stocktake, stocktake.batches)
    with callers.acting_for(stocktake.ended_by):  # an action is one person's, whoever goes on with it
        return runs.run(COUNTS, lines, reference=stocktake.name, key=key, action_id=stocktake.action_id)


def _add_outcomes(stocktake: Stocktake, batch: runs.Batch) -> dict[str, Any]:
    """Return the columns that say that a batch is done."""
    outcomes = Counter(line.outcome for line in batch.lines)
    return {
        "batches": stocktake.batches + 1,
        "action_id": batch.head.action_id,
        "booked": stocktake.booked + outcomes[LineOutcome.CHANGED] + outcomes[LineOutcome.UNCHANGED],
        "changed": stocktake.changed + outcomes[LineOutcome.CHANGED],
        "refused": stocktake.refused + outcomes[LineOutcome.REFUSED],
    }


def _plan_next(stocktake: Stocktake) -> dict[str, Any]:
    """Return the columns with the lines of the next batch, which may be none, or those that end the booking."""
    if stocktake.stage is None:
        return {"status": StocktakeStatus.BOOKED, "planned": None}
    if stocktake.stage == BookingStage.COUNTED:
        counts = counted.find_page(stocktake, limit=MAX_LINES, cursor=stocktake.stage_cursor)
        planned = [count.units for count in counts.items]
        cursor = counts.next
        next_stage = BookingStage.UNCOUNTED if stocktake.zero_uncounted else None
    else:
        left = uncounted.find_page(stocktake, limit=MAX_LINES, cursor=stocktake.stage_cursor)
        planned = [
            CountedUnits(one.product.product_id, 0, stocktake.ended_at) for one in left.items if one.may_be_zeroed
        ]
        cursor = left.next
        next_stage = None
    return {
        "planned": planned or None,
        "planned_stage": stocktake.stage,
        "stage": stocktake.stage if cursor else next_stage,
        "stage_cursor": cursor,
    }
