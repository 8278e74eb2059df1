"""Runs a long task of `store-manager run` in a child process, such as an audit or a repair.

The task's memory, and the Java runtime that a repair needs, are then free again when it ends.
"""

from __future__ import annotations

import multiprocessing
import os
import sys
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING, Any

from store_manager import logs
from store_manager.errors import DatabaseUnavailable, StoreError
from store_manager.hosting.server import main as server
from store_manager.maintenance.backups import saving

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from multiprocessing.connection import Connection
    from multiprocessing.process import BaseProcess

    from store_manager.settings import Settings


class BackgroundTask:
    """A task that was started. `progress` is the last number that it has reported, as of the last `has_ended`."""

    def __init__(self, child: BaseProcess, messages: Connection) -> None:
        self._child, self._messages = child, messages
        self._reason = f"The task {child.name.strip('_')} has ended with an error, which is in the log."
        self.progress = 0.0
        self.lacks_database = False

    def has_ended(self) -> bool:
        """Read what the task has reported, and tell whether its process has ended."""
        is_alive = self._child.is_alive()
        while self._messages.poll():
            if isinstance(message := self._messages.recv(), tuple):
                self._reason, self.lacks_database = message
            else:
                self.progress = message
        return not is_alive

    @property
    def failure(self) -> str | None:
        """Why the task that has ended has failed, if it has."""
        return self._reason if self._child.exitcode else None


@contextmanager
def running(task: Callable[..., None], settings: Settings, *arguments: Any, log_level: str) -> Iterator[BackgroundTask]:
    """Start `task(settings, report, *arguments)`, and kill it if the block ends first. Raises OSError.

    The task gets settings with long timeouts. It may call `report` with its progress, and fails by a `StoreError`.
    """
    context = multiprocessing.get_context("spawn")
    reader, writer = context.Pipe(duplex=False)
    with closing(reader), closing(writer):
        child = context.Process(
            target=_run, args=(task, settings, log_level, writer, arguments), name=task.__name__, daemon=True
        )
        child.start()
        try:
            yield BackgroundTask(child, reader)
        finally:
            child.kill()
            child.join()


def _run(
    task: Callable[..., None], settings: Settings, log_level: str, parent: Connection, arguments: tuple[Any, ...]
) -> None:
    os.setpgrp()  # Ctrl-C reaches only the store, which ends this process
    server.exit_with_parent(settings)
    logs.configure(log_level, settings.log_format)
    try:
        task(saving.with_long_timeouts(settings), parent.send, *arguments)
    except StoreError as error:
        parent.send((error.message, isinstance(error, DatabaseUnavailable)))
        sys.exit(1)
