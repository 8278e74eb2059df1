"""Keeps a change from getting lost between its write and its row in the list of changes.

Invariant: a change that was made is listed, or has a plan. The plan is stored before the write, and deleted after the
listing. Recovery looks for the write of each plan that is left (`store_manager.services.recovery.unlisted_changes`).
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import intents as intent_rows
from store_manager.dao import planned_changes as planned_change_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.models.changes import PLANNED_COLUMNS, Change, PlannedChange
from store_manager.models.intents import Scope
from store_manager.services.indexes import change_log
from store_manager.services.requests import outcomes

if TYPE_CHECKING:
    from collections.abc import Callable


@dataclass
class PreparedChange[T]:
    """A change that has its plan, and lacks only its conditional `write`. That has a true result if it is applied."""

    plan_id: UUID
    listed: Change
    write: Callable[[], T]
    tidy_up: Callable[[], None] = lambda: None
    """Follows an applied write, and may be left out."""
    is_made: bool | None = False
    """None while the outcome of the write is unknown."""

    def send(self) -> T:
        """Send the write, and note its outcome."""
        self.is_made = None
        result = self.write()
        self.is_made = bool(result)
        return result

    def make(self) -> T:
        """Send the write, and finish the plan."""
        if result := self.send():
            self.tidy_up()
        try_to_finish(self.plan_id, self.listed if result else None)
        return result


def make[T](change: Change | None, write: Callable[[], T], **where: object) -> T:
    """Plan a change, send its write, and list it if the result is true. `where` are more columns of the plan."""
    return write() if change is None else PreparedChange(store(change, **where), change, write).make()


def make_edit[T](change: Change | None, former_id: UUID | None, write: Callable[[UUID], T]) -> T:
    """Do as `make`, for a row that keeps only the id of its last plan. `write` gets the id after `former_id`."""
    with outcomes.preparing():  # afterwards, nothing would prove that the former change was made
        for former in planned_change_rows.find_many([former_id]) if former_id else ():
            finish(former.plan_id, former.change)
    plan_id = uuid4()
    return make(change, partial(write, plan_id), plan_id=plan_id)


def store(change: Change, **where: object) -> UUID:
    """Store the plan of a change with its intent, and return its id."""
    listed = {name: getattr(change, name) for name in PLANNED_COLUMNS}
    plan = PlannedChange(**{"plan_id": uuid4(), **where}, **listed, planned_at=clocks.now())
    with outcomes.preparing():
        others = [planned_change_rows.addition_of(plan)]
        intent_rows.note_intent(Scope.LISTING, plan.plan_id, plan.planned_at, plan.plan_id, others=others)
    return plan.plan_id


def finish(plan_id: UUID | None, made: Change | None) -> None:
    """List the change if it was made, then delete its plan. Idempotent."""
    if made is not None:
        change_log.add(made)
    if plan_id is not None:
        planned_change_rows.delete(plan_id)


def try_to_finish(plan_id: UUID | None, made: Change | None) -> None:
    """Do as `finish` if the database responds, and otherwise leave it to recovery."""
    with suppress(DatabaseUnavailable), outcomes.preparing():
        finish(plan_id, made)


def try_to_list(made: Change | None) -> None:
    """List a change without a plan, if the database responds. A repeat does so, in case its first call had no plan."""
    if made is not None:
        try_to_finish(None, made)
