"""Takes many lines through one step, some at a time, and notes for each line how the step ended."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, KeyInUse, KeySpent, OutcomeUnknown, SchemaBehind, StoreError
from store_manager.models.batches import LineOutcome
from store_manager.services.requests import outcomes
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable
    from contextlib import AbstractContextManager
    from uuid import UUID

    from store_manager.services.batches.lines import Line

AT_ONCE = 16
"""How many lines are done at once. Their writes share the replicas' syncs of the commit log."""

MIN_LINE_S = 0.3
"""With less time left, no line is begun."""

UNDECIDED = (DatabaseUnavailable, OutcomeUnknown, SchemaBehind, KeyInUse, KeySpent)
"""The errors after which a line is `unknown`, and not refused: the same call sent again may do it."""


def share_of_time(share: float) -> AbstractContextManager[None]:
    """End everything inside within this part of the time that the call has left."""
    return context.deadline((context.remaining_s() or 0.0) * share)


def act_on_each(
    lines: list[Line], act: Callable[[Line], str], *, noted_as: str = "outcome", at_once: int = AT_ONCE
) -> None:
    """Act on these lines in parallel, and note the outcome of each as this attribute.

    The lines of one product run in their order. A line is `unknown` if the database gave no response, if it was not
    begun in time, or if an earlier line of its product is `unknown`.
    """
    groups: dict[UUID, list[Line]] = {}
    for line in lines:
        groups.setdefault(line.planned_id, []).append(line)

    def act_on_group(group: list[Line]) -> None:
        outcome = None
        for line in group:
            outcome = _try_line(line, act, is_blocked=outcome == LineOutcome.UNKNOWN)
            setattr(line, noted_as, outcome)

    parallel.run_each(act_on_group, list(groups.values()), at_once=at_once, pool="batches")


def _try_line(line: Line, act: Callable[[Line], str], *, is_blocked: bool) -> str:
    line.problem = None
    try:
        if not is_blocked and context.require_time() >= MIN_LINE_S:
            with outcomes.deciding():
                return act(line)
    except StoreError as error:
        line.note_error(error)
        return LineOutcome.UNKNOWN if isinstance(error, UNDECIDED) else LineOutcome.REFUSED
    line.note_error(DatabaseUnavailable("This line was not started in time: send the request again."))
    return LineOutcome.UNKNOWN
