"""Conditional writes (lightweight transactions) that return only once their outcome is known.

A conditional write that times out may still be applied later, so reading that it is missing proves nothing. Therefore
every write here is conditioned on a version or an id that never comes back. The identical statement can be sent again
until the database says whether it was applied, and once the version has moved on, a late copy can't be applied any
more. For the same reason it may go to a second node before the first one has responded (`Resends`).

`retry_until_response` is for statements that are idempotent anyway.
"""

from __future__ import annotations

import random
import time
from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel

from store_manager.database.context import Resends, remaining_s, statements
from store_manager.database.failures import CopyRefused, is_shortage
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from uuid import UUID

    from store_manager.errors import StoreError


SERIAL = ConsistencyLevel.LOCAL_SERIAL
"""The level of reads that must see every conditional write; the session replaces it by the configured serial level."""

FIRST_PAUSE_S = 0.005
MAX_PAUSE_S = 0.25
MAX_RETRY_S = 30.0
"""How long to retry without a deadline."""


def attempts(*, pause: bool = True) -> Iterator[float]:
    """Yield once for each attempt, until the request's deadline leaves no time for another one.

    A random, growing wait follows each attempt, so that the losers of a race don't meet again. Without `pause`, a
    caller that waits only after some attempts sleeps for the yielded seconds itself.
    """
    end_s = time.monotonic() + MAX_RETRY_S
    longest_s = FIRST_PAUSE_S
    while time.monotonic() < end_s:
        pause_s = random.uniform(0, longest_s)  # noqa: S311 - spreads retries, keeps no secret
        left_s = remaining_s()
        if left_s is not None and left_s <= pause_s:
            return
        yield pause_s
        if pause:
            time.sleep(pause_s)
        longest_s = min(2 * longest_s, MAX_PAUSE_S)


def retry_until_response[T](
    send: Callable[[], T], transient: tuple[type[StoreError], ...] = (DatabaseUnavailable,)
) -> T:
    """Send an idempotent statement until it gets a response, for half a minute or until the deadline.

    `transient` are the errors after which another attempt may succeed.
    """
    failed: StoreError | None = None
    for _ in attempts():
        try:
            return send()
        except transient as error:
            failed = error
    raise failed or DatabaseUnavailable("The request timed out before the database was queried.")


def apply(write: Callable[[], bool], was_written: Callable[[], bool]) -> bool:
    """Send a conditional write until its outcome is known; return whether it was applied.

    A second node gets the same write if the first one does not respond. If one of them refuses it, `was_written` tells
    whether the write of the other was applied. Raises `DatabaseUnavailable` if nothing was ever written,
    `OutcomeUnknown` if the deadline passes without a response, or too few replicas are up for one.
    """
    unresolved: OutcomeUnknown | None = None
    resends = Resends()
    for _ in attempts():
        try:
            with statements(resends=resends):
                if write():
                    return True
            if unresolved is None:
                return False
            was_refused = True
        except OutcomeUnknown as unknown:
            unresolved, was_refused = unknown, isinstance(unknown, CopyRefused)
        except DatabaseUnavailable as error:
            if unresolved is None:
                raise
            _raise_if_short(error, unresolved)
            was_refused = False
        _raise_if_short(unresolved, unresolved)
        outcome = _read_outcome(was_written, unresolved) if was_refused else None
        if outcome is not None:
            return outcome
    raise unresolved or DatabaseUnavailable("The request timed out before anything was written.")


def _read_outcome(was_written: Callable[[], bool], unresolved: OutcomeUnknown) -> bool | None:
    """Return whether another copy of the write was applied; None if that can't be read now."""
    try:
        return was_written()
    except DatabaseUnavailable as error:
        _raise_if_short(error, unresolved)
        return None


def _raise_if_short(error: StoreError, unresolved: OutcomeUnknown) -> None:
    """Give up if too few replicas are up to find the outcome: it would not help to wait."""
    if is_shortage(error):
        unresolved.details.update(error.details)
        raise unresolved


def has_written(row: Any, change_id: UUID, version: int) -> bool:
    """Return whether the write with this `change_id` made this version of the row.

    Raises `OutcomeUnknown` if later versions have replaced it.
    """
    if row is None:
        return False
    if row.change_id == change_id:
        return True
    if row.version > version:
        raise OutcomeUnknown("The response to a write was lost, and another request has changed the same row since.")
    return False
