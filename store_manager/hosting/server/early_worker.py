"""A process that imports the application while the nodes start, and later becomes the server's first worker.

Until the server gives it its task, it has no settings, so it neither connects nor listens.
"""

from __future__ import annotations

import gc
import io
import multiprocessing
import os
import pickle
import sys
from contextlib import closing, contextmanager
from importlib import import_module
from typing import TYPE_CHECKING, Any

from store_manager.hosting.server.channels import Channel

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from multiprocessing.connection import Connection

    from store_manager.settings import Settings


class EarlyWorker:
    """The waiting process. A channel can only be inherited, so the server must use this `channel`."""

    def __init__(self) -> None:
        context = multiprocessing.get_context("spawn")
        self.channel = Channel()
        reader, self._writer = context.Pipe(duplex=False)
        with closing(reader):
            self.process = context.Process(target=_await_task, args=(reader, self.channel), name="granian-worker")
            self.process.start()

    def assign(self, target: Callable[..., None], arguments: tuple[Any, ...]) -> bool:
        """Let it call `target`, with the present environment. Return False if it has a task already, or has ended."""
        channel, task = self.channel, io.BytesIO()

        class Pickler(pickle.Pickler):
            def persistent_id(self, value: object) -> str | None:
                return "channel" if value is channel else None

        Pickler(task).dump((dict(os.environ), target, arguments))
        try:
            with closing(self._writer):
                self._writer.send_bytes(task.getvalue())
        except OSError:
            return False
        return True

    def close(self) -> None:
        """End the process."""
        self.process.kill()
        self.process.join()
        self._writer.close()


@contextmanager
def started(settings: Settings) -> Iterator[EarlyWorker | None]:
    """Yield an early worker, or None if a worker must inherit something that only the server makes.

    Several workers inherit the folder of their metrics. Outside Linux, a worker inherits its socket.
    """
    if sys.platform == "linux" and settings.http_workers == 1:
        with closing(EarlyWorker()) as worker:
            yield worker
    else:
        yield None


def _await_task(reader: Connection, channel: Channel) -> None:
    class Unpickler(pickle.Unpickler):
        def persistent_load(self, _name: object) -> object:
            return channel

    os.setpgrp()  # Ctrl-C reaches only the main process
    gc.disable()  # imports make many objects, and hardly any garbage
    for module in ("store_manager.hosting.server.main", "store_manager.app"):
        import_module(module)
    gc.enable()
    try:
        with closing(reader):
            environment, target, arguments = Unpickler(io.BytesIO(reader.recv_bytes())).load()
    except EOFError:  # the main process was killed
        return
    os.environ.clear()
    os.environ.update(environment)  # on a full disk, it holds the alarms
    target(*arguments)
