"""Translates a lost answer of the database for the caller: nothing was changed, or nobody knows, and where to look."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

from store_manager.errors import DatabaseUnavailable, OrderGivenUp, OutcomeUnknown

if TYPE_CHECKING:
    from collections.abc import Iterator


@contextmanager
def unknown_as_unavailable() -> Iterator[None]:
    """Raise `DatabaseUnavailable` for an unknown outcome, because the write inside has no effect by itself."""
    try:
        yield
    except OutcomeUnknown as error:
        raise DatabaseUnavailable("The database did not respond; nothing was changed.", **error.details) from error


@contextmanager
def unknown_at(location: str, *, may_have_written: bool = True) -> Iterator[None]:
    """Raise `OutcomeUnknown` with this address if the database does not answer.

    With `may_have_written=False`, `DatabaseUnavailable` is passed on: nothing was changed.
    """
    try:
        yield
    except OrderGivenUp:
        raise
    except (DatabaseUnavailable, OutcomeUnknown) as error:
        if isinstance(error, DatabaseUnavailable) and not may_have_written:
            raise
        message = "The database did not respond in time; the change may have been made, or may still be."
        raise OutcomeUnknown(message, **{**error.details, "location": location}) from error
