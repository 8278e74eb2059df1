"""Processes that die between two statements, played inside this one: it takes a moment, not a process and a connection.

To the database both are the same: a process that was killed sends nothing more, and none of its threads does. What it
knew is forgotten, too, so each gets writers and threads of its own. The real thing is in `tests.support.load.workers`.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from itertools import count
from typing import TYPE_CHECKING, Any

import pytest

from store_manager.database.context import deadline
from store_manager.errors import StoreError
from store_manager.services.stock import balances, reservations
from store_manager.services.stock.group_commit import GroupCommits
from store_manager.utils import parallel
from tests.support.database.keyspaces import forget_buckets

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from store_manager.database.connections import Database

PATIENCE_S = 60.0
THREADS = 16


class CrashError(Exception):
    """The process is dead."""


def crash(*_: object, **__: object) -> None:
    raise CrashError


@contextmanager
def crash_in(owner: object, name: str) -> Iterator[None]:
    """Let the block die where it calls this function. Fails if the block never gets there."""
    with pytest.MonkeyPatch.context() as planted:
        planted.setattr(owner, name, crash)
        with pytest.raises(CrashError):
            yield


class Process:
    """Sends statements until it dies, which is before its n-th write.

    Where it dies before a read, it leaves the same behind as before the write that follows.
    """

    def __init__(self, send: Callable[..., Any], dies_before: int) -> None:
        self.is_dead = False
        self._send = send
        self._dies_before = dies_before
        self._numbers = count(1)

    def send(self, statement: Any, *args: Any, **options: Any) -> Any:
        if self.is_dead or not _is_read(statement):
            self.reach_step()
        return self._send(statement, *args, **options)

    def reach_step(self) -> None:
        """Count a write, or another step with an effect, and die if its turn has come."""
        self.is_dead = self.is_dead or next(self._numbers) >= self._dies_before
        if self.is_dead:
            raise CrashError


def _is_read(statement: Any) -> bool:
    prepared = getattr(statement, "prepared_statement", None)  # a batch has none
    return prepared is not None and prepared.query_string.startswith("SELECT")


def crash_at_each_write(database: Database, acts: Iterable[Callable[[], object]]) -> int:
    """Do each act, the n-th in a process that dies before its n-th write, until one lives; return how many died."""
    for killed, act in enumerate(acts):
        with running(database, dies_before=killed + 1) as process, suppress(CrashError, StoreError):
            act()
        if not process.is_dead:
            return killed
    raise AssertionError("every process died: there are more writes than acts")


@contextmanager
def running(database: Database, dies_before: int) -> Iterator[Process]:
    """Let this process be another one, which knows nothing yet; its last thread has ended afterwards."""
    process = Process(database.raw.execute_async, dies_before)
    forget_buckets()
    with ExitStack() as stack:
        planted = stack.enter_context(pytest.MonkeyPatch.context())
        threads = stack.enter_context(ThreadPoolExecutor(THREADS))
        writers = GroupCommits()
        stack.enter_context(writers._archiver._pool)
        stack.enter_context(writers._pool)
        planted.setattr(database.raw, "execute_async", process.send)
        planted.setattr(parallel, "_pool", lambda *_: threads)
        for module in (reservations, balances):
            planted.setattr(module, "GROUP_COMMITS", writers)
        with deadline(PATIENCE_S):
            yield process
    forget_buckets()
