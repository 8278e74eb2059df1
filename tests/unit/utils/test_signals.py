"""A process that is told to stop does stop, and cleans up, whenever and however often the signal comes."""

import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from store_manager.utils import signals

SIGNAL_AT_EACH_LINE = """
import itertools, signal, sys
from store_manager.hosting.server import workers

workers.POLL_S = 0
workers.MPServer._respawn_workers = lambda *_: None
for line in range(80):
    server, lines = workers.PersistentServer("none:app", respawn_failed_workers=True), itertools.count()
    signal.signal(signal.SIGTERM, server.signal_handler_interrupt)
    server.interrupt_children.append(0)  # a worker has died
    server.main_loop_interrupt.set()

    def trace(*_):
        if next(lines) == line:
            signal.raise_signal(signal.SIGTERM)
        return trace

    sys.settrace(trace)
    server._serve_loop(None, None)
    sys.settrace(None)
    assert server.interrupt_signal
"""


def test_the_server_stops_at_whichever_line_the_signal_meets_it():
    subprocess.run([sys.executable, "-c", SIGNAL_AT_EACH_LINE], check=True, timeout=60)


WORKER_ENDS_FIRST = """
import signal, types
from granian.server.mp import WorkerProcess
from store_manager.hosting.server import workers

server = workers.PersistentServer("none:app")
worker = WorkerProcess(server, 0, None, ())
worker.inner = types.SimpleNamespace(join=lambda: None)
server.wrks.append(worker)
server.signal_handler_interrupt(signal.SIGTERM, None)
worker._watcher()  # it has ended before the main loop wakes
server._drop_shared_socket = server._stop_workers = server._stop_ipc = lambda: None
server.shutdown()
"""


def test_a_worker_that_gets_the_same_signal_and_ends_first_is_no_failure():
    subprocess.run([sys.executable, "-c", WORKER_ENDS_FIRST], check=True, timeout=60)


@pytest.mark.parametrize(("first", "status"), [(signal.SIGTERM, 143), (signal.SIGHUP, 129), (signal.SIGINT, None)])
def test_further_signals_do_not_cut_a_cleanup_short(first, status):
    cleaned = []

    @signals.exiting()
    def command():
        try:
            signal.raise_signal(first)
        finally:
            signal.raise_signal(signal.SIGTERM)
            try:
                int("a step of the cleanup fails")
            except ValueError:
                signal.raise_signal(signal.SIGHUP)
            cleaned.append(True)

    with pytest.raises((SystemExit, KeyboardInterrupt)) as ended:
        command()
    assert (cleaned, getattr(ended.value, "code", None)) == ([True], status)


def test_a_signal_that_was_swallowed_does_not_disable_the_next_and_nohup_holds():
    before = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        with signals.exiting():
            assert signal.getsignal(signal.SIGHUP) is signal.SIG_IGN
            with suppress(SystemExit):
                signal.raise_signal(signal.SIGTERM)
            with pytest.raises(SystemExit):
                signal.raise_signal(signal.SIGTERM)
    finally:
        signal.signal(signal.SIGHUP, before)
