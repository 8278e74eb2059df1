"""Leases divide background work among the processes. The lease of a dead or frozen process ends after `TERM_S`.

A lease only saves work. Everything that is done under one is safe when several processes do it at once. So a holder
never checks that it still holds its lease, and a process that can't ask for one does the work.
"""

from __future__ import annotations

import threading
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import leases as lease_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, StoreError

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

TERM_S = 10
EXTENSIONS_PER_TERM = 3

_ANYBODY = UUID(int=1)
"""The holder of every announcement."""


@contextmanager
def hold(name: str) -> Iterator[bool]:
    """Yield whether this process should do a piece of work. If so, it has the lease until the block ends."""
    holder = uuid4()
    if not _acquire(name, holder):
        yield False
        return
    with _keeping(name, holder):
        yield True


@contextmanager
def hold_alone(name: str) -> Iterator[bool]:
    """Yield whether this process has the lease until the block ends. Like `claim`, it needs the database."""
    holder = uuid4()
    if not lease_rows.acquire(name, holder, TERM_S):
        yield False
        return
    with _keeping(name, holder):
        yield True


@contextmanager
def _keeping(name: str, holder: UUID) -> Iterator[None]:
    has_ended = threading.Event()
    threading.Thread(target=_keep, args=(name, holder, has_ended), name="lease", daemon=True).start()
    try:
        yield
    finally:
        has_ended.set()
        with suppress(DatabaseUnavailable, OutcomeUnknown):  # then it expires
            lease_rows.release(name, holder)


def hold_for_a_term(name: str, holder: UUID) -> bool:
    """Return whether this holder should do a piece of work. If so, it has the lease for `TERM_S` from now."""
    with suppress(DatabaseUnavailable, OutcomeUnknown):
        if lease_rows.extend(name, holder, TERM_S):
            return True
    return _acquire(name, holder)


def claim(name: str, term_s: int) -> bool:
    """Return whether this call is the first to claim a name within a term. Unlike a lease, it needs the database."""
    return lease_rows.acquire(name, uuid4(), term_s)


def take_over(name: str, holder: UUID, term_s: int) -> bool:
    """Claim a name for this holder, and return whether another one had it. Like `claim`, it needs the database."""
    if lease_rows.extend(name, holder, term_s) or lease_rows.acquire(name, holder, term_s):
        return False
    return lease_rows.take(name, holder, term_s)


def announce(name: str, term_s: int) -> bool:
    """Let every process see a name for a term, and return whether it is new. Like `claim`, it needs the database."""
    if lease_rows.extend(name, _ANYBODY, term_s):
        return False
    return lease_rows.acquire(name, _ANYBODY, term_s)


def withdraw(name: str) -> None:
    """End an announcement before its term is over."""
    lease_rows.release(name, _ANYBODY)


def is_any_announced(names: Iterable[str]) -> bool:
    """Tell whether one of these names is announced."""
    return lease_rows.is_any_held(names)


def _acquire(name: str, holder: UUID) -> bool:
    try:
        return lease_rows.acquire(name, holder, TERM_S)
    except DatabaseUnavailable, OutcomeUnknown:
        return True


def _keep(name: str, holder: UUID, has_ended: threading.Event) -> None:
    while not has_ended.wait(TERM_S / EXTENSIONS_PER_TERM):
        with suppress(StoreError):
            lease_rows.extend(name, holder, TERM_S)
