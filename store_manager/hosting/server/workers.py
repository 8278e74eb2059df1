"""Keeps the service's worker processes running, however often one dies or freezes, and lets any signal end them."""

from __future__ import annotations

import math
import threading
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import structlog
from granian import _signals
from granian.server import MPServer

from store_manager.hosting.server import sockets

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from store_manager.hosting.server.early_worker import EarlyWorker
    from store_manager.hosting.server.freezes import Watch

FIRST_PAUSE_S = 1.0
MAX_PAUSE_S = 30.0
STEADY_S = 60.0
"""After how long a new worker counts as one that works."""

POLL_S = 0.1
POLLS_PER_LOOK = 10
"""The main loop looks for frozen workers about once a second."""

CERTIFICATE_CHECK_S = 1.0

log = structlog.get_logger(__name__)


class _Wakeup:
    """Replaces the `threading.Event` on which granian's main loop waits, and which its signal handlers set.

    A handler runs in the main thread, between any two lines. If that thread holds the event's lock, both wait forever.
    """

    def __init__(self, is_ending: Callable[[], bool], look: Callable[[], None]) -> None:
        self._is_ending = is_ending
        self._look = look
        self._is_set = False

    def set(self) -> None:
        self._is_set = True

    def clear(self) -> None:
        self._is_set = False

    def wait(self) -> None:
        polls = 0
        while not (self._is_set or self._is_ending()):  # a signal just before `clear` must not be lost
            time.sleep(POLL_S)
            polls += 1
            if polls % POLLS_PER_LOOK == 0:
                self._look()


def heed_only_first_signal() -> None:
    """Let only the first signal reach the handler that granian installs in a worker, after the application is loaded.

    That handler writes into a queue of size one, which is read once. When the queue is full, it freezes the worker.
    """
    install: Callable[..., None] = _signals.set_main_signals
    first = threading.Lock()

    def install_guarded(interrupt_handler: Callable[..., object], reload_handler: Any = None) -> None:
        install(lambda *received: first.acquire(blocking=False) and interrupt_handler(*received), reload_handler)

    _signals.set_main_signals = install_guarded


class PersistentServer(MPServer):
    """granian's server, which by itself ends the service when a worker dies within 5.5 s of its start.

    Here the others go on, and each new start comes after a longer pause, until a worker has lived for `STEADY_S`.
    """

    early_worker: EarlyWorker | None = None
    freeze_watch: Watch | None = None
    _pause_s = 0.0
    _started_s = -math.inf

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.main_loop_interrupt: Any = _Wakeup(lambda: self.interrupt_signal, self._kill_frozen_workers)
        self._frozen: set[int] = set()

    def _kill_frozen_workers(self) -> None:
        """Kill them, so that the main loop replaces them. That loop never calls this while it lets a worker drain."""
        if self.freeze_watch is None or self.interrupt_signal:
            return
        workers: dict[int, Any] = {worker.inner.pid: worker for worker in self.wrks}
        for pid in self.freeze_watch.look(workers):
            log.error("worker_frozen", message="A worker process did not respond, so another one replaces it.", pid=pid)
            workers[pid].kill()
            self._frozen.add(workers[pid].idx)
            self.interrupt_children.append(workers[pid].idx)
            self.main_loop_interrupt.set()

    def signal_handler_interrupt(self, *received: Any) -> None:
        """End the service. A worker may get the same signal and end first, which granian would count as a failure."""
        for worker in self.wrks:
            worker.interrupt_by_parent = True
        super().signal_handler_interrupt(*received)  # type: ignore[no-untyped-call]

    def watch_certificate(self, path: Path) -> None:
        """Replace the workers whenever this file changes: a worker reads its certificate only when it starts."""

        def watch(served: bytes) -> None:
            while not self.interrupt_signal:
                time.sleep(CERTIFICATE_CHECK_S)
                with suppress(OSError):
                    if (present := path.read_bytes()) != served:
                        served = present
                        self.signal_handler_reload()  # type: ignore[no-untyped-call]

        threading.Thread(target=watch, args=(path.read_bytes(),), name="certificate-file", daemon=True).start()

    def _spawn_workers(self, spawn_target: Any, target_loader: Any) -> None:
        """Start the first workers, unless an early one takes the task."""
        if self.early_worker:
            worker: Any = self._spawn_worker(0, spawn_target, target_loader)
            if self.early_worker.assign(spawn_target, worker.inner._args):  # noqa: SLF001 - granian has no hook
                worker.inner = self.early_worker.process
                self.wrks.append(worker)
                worker._watch()  # noqa: SLF001
                return
        super()._spawn_workers(spawn_target, target_loader)  # type: ignore[no-untyped-call]

    def _reload(self, spawn_target: Any, target_loader: Any) -> None:
        """Replace one worker after the other. granian would not wait until the new one listens."""
        self.main_loop_interrupt.clear()
        self.reload_signal = False
        former: list[Any] = list(self.wrks)
        for index, old in enumerate(former):
            if self.interrupt_signal:
                return
            new: Any = self._spawn_worker(index, spawn_target, target_loader)
            self.wrks[index] = new
            new.start()
            while new.is_alive() and not (self.interrupt_signal or sockets.is_listening(new.inner.pid, self.bind_port)):
                time.sleep(POLL_S)
            old.terminate()
            old.join(self.workers_kill_timeout)
            if old.is_alive():
                old.kill()
        if self.interrupt_children:  # a worker died just before `clear`
            self.main_loop_interrupt.set()
        log.info("certificate_renewed")

    def _respawn_workers(self, workers: list[int], spawn_target: Any, target_loader: Any, delay: float = 0) -> None:
        is_steady = time.monotonic() - self._started_s > STEADY_S
        self._pause_s = 0.0 if is_steady else min(max(2 * self._pause_s, FIRST_PAUSE_S), MAX_PAUSE_S)
        if dead := set(workers) - self._frozen:
            log.error("worker_died", workers=len(dead), pause_s=self._pause_s)
        self._frozen.clear()
        end_s = time.monotonic() + self._pause_s
        while time.monotonic() < end_s and not self.interrupt_signal:
            time.sleep(POLL_S)
        if self.interrupt_signal:  # the service ends
            return
        super()._respawn_workers(workers, spawn_target, target_loader, delay)
        self._started_s = time.monotonic()
        self.respawned_wrks.clear()  # from these times granian would conclude that it has to end
