"""Decides what a caller is told if the database stops responding: nothing was changed, or the outcome is unknown.

The session notes every write that may have been applied, so a service does not choose the error. It only says where to
look, and which of its writes are mere preparation.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OrderGivenUp, OutcomeUnknown

if TYPE_CHECKING:
    from collections.abc import Iterator

_INTERRUPTED = "The request could not be finished; the change may have been made, or may still be."


@contextmanager
def deciding() -> Iterator[None]:
    """Surround a request, or a line of a batch. It raises `DatabaseUnavailable` only if it has changed nothing."""
    outcome = context.Outcome()
    try:
        with context.statements(outcome=outcome):
            yield
    except OrderGivenUp:  # the order is known to be rejected
        raise
    except (DatabaseUnavailable, OutcomeUnknown) as error:
        outcome.may_have_changed |= isinstance(error, OutcomeUnknown)
        if not outcome.may_have_changed:
            raise
        where = {"location": outcome.location} if outcome.location else {}
        message = error.message if isinstance(error, OutcomeUnknown) else _INTERRUPTED
        raise OutcomeUnknown(message, **where | error.details) from error
    finally:
        if outcome.may_have_changed:
            context.note_change()  # a line's change is also one of its request


def locate(url: str) -> None:
    """Name the resource that the caller should read if the outcome is unknown from here on."""
    if outcome := context.current().outcome:
        outcome.location = url


@contextmanager
def preparing() -> Iterator[None]:
    """Surround writes that have no effect by themselves, such as intents. They do not count as a change."""
    try:
        with context.statements(outcome=None):
            yield
    except OutcomeUnknown as error:
        raise DatabaseUnavailable("The database did not respond; nothing was changed.", **error.details) from error
