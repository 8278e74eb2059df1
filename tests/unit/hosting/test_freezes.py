"""Which workers the server replaces because they are frozen, and which ones it leaves alone."""

import json
import os
import socket
import subprocess
import sys
import threading
from contextlib import contextmanager
from unittest.mock import Mock

import psutil
import pytest

from store_manager.hosting.server import buffering, freezes, sockets, workers
from tests.support.plugins.skips import needs_linux
from tests.support.waiting import until

pytestmark = needs_linux

PID = 4711


def count_looks_until_frozen(monkeypatch, states, *, has_started=True, pulse_every=None):
    """Return how many looks a silent worker survives, or None if it survives an hour of them."""
    channel = Mock()
    watch = freezes.Watch(channel)
    monkeypatch.setattr(freezes, "_read_states", lambda _: set(states))
    for look in range(3600):
        has_pulse = (look == 0 and has_started) or (pulse_every and look % pulse_every == 0)
        channel.take_pulses = lambda has_pulse=has_pulse: {PID} if has_pulse else set()
        if watch.look([PID]):
            return look
    return None


@pytest.mark.parametrize(
    ("states", "looks"),
    [("T", 30), ("S", 30), ("SR", pytest.approx(600, abs=1)), ("SRD", None), ("t", None), ("", None)],
    ids=["stopped", "interpreter deadlocked", "endless call", "swapping", "debugged", "no /proc"],
)
def test_a_silent_worker_is_judged_by_what_its_threads_do(monkeypatch, states, looks):
    assert count_looks_until_frozen(monkeypatch, states) == looks


def test_a_slow_pulse_suffices_and_a_starting_worker_needs_none(monkeypatch):
    assert count_looks_until_frozen(monkeypatch, "S", pulse_every=29) is None
    assert count_looks_until_frozen(monkeypatch, "S", has_started=False) is None
    assert count_looks_until_frozen(monkeypatch, "T", has_started=False) == 29


def test_a_server_that_is_ending_leaves_its_workers_to_drain():
    server, worker = workers.PersistentServer("none:app"), Mock(idx=0)
    server.wrks.append(worker)
    server.freeze_watch = Mock(look=list)  # every worker is frozen
    server.signal_handler_interrupt()
    server._kill_frozen_workers()
    assert (worker.kill.called, server.interrupt_children) == (False, [])


@pytest.fixture
def childless(monkeypatch):
    monkeypatch.setattr(freezes, "_has_child", lambda: False)  # the test run has children of its own


@contextmanager
def two_requests(work):
    """Let two requests do this work, which gets an event that is set at the end."""
    ending = threading.Event()
    app = buffering.take_turns(lambda *_: [work(ending)], pytest.fail, turns=2, max_body_bytes=1)
    threads = [threading.Thread(target=app, args=({}, None)) for _ in range(2)]
    for thread in threads:
        thread.start()
    try:
        until(lambda: len(sockets.in_progress) == 2)
        yield ending
    finally:
        ending.set()
        for thread in threads:
            thread.join()


def finds_deadlock(requests):
    return any(requests.look_deadlocked() for _ in range(2 * freezes.MAX_STILL_PULSES))


@pytest.mark.usefixtures("childless")
def test_requests_that_never_wake_are_a_deadlock_only_if_they_hold_all_turns():
    with two_requests(threading.Event.wait):
        requests = freezes.Requests(turns=2)
        until(lambda: finds_deadlock(requests))
        assert not finds_deadlock(freezes.Requests(turns=3))
    assert not requests.look_deadlocked()


def test_requests_that_wait_for_a_child_process_are_no_deadlock():
    with two_requests(threading.Event.wait), subprocess.Popen(["cat"], stdin=subprocess.PIPE):
        assert not finds_deadlock(freezes.Requests(turns=2))


@pytest.mark.usefixtures("childless")
def test_long_requests_that_get_an_answer_now_and_then_are_no_deadlock():
    answers, handled = threading.Semaphore(0), threading.Semaphore(0)

    def import_rows(ending):
        while answers.acquire() and not ending.is_set():
            handled.release()

    requests = freezes.Requests(turns=2)
    with two_requests(import_rows) as ending:
        verdicts = []
        for _ in range(4):
            verdicts += [requests.look_deadlocked() for _ in range(40)]
            answers.release()
            handled.acquire()
        ending.set()
        answers.release(2)
    assert not any(verdicts)


SERVE = """
import os
from pathlib import Path
from store_manager.hosting.server import freezes, main
from store_manager.settings import load

freezes.MAX_SILENT_LOOKS = 4
freezes.Requests.look_deadlocked = lambda _: Path(f"deadlock-{os.getpid()}").exists()
if __name__ == "__main__":  # the workers run the lines above, too
    main.serve(load(), has_database=False)
"""


@pytest.mark.slow
def test_a_stopped_and_a_deadlocked_worker_are_replaced_with_one_line_in_the_log_each(tmp_path):
    (tmp_path / "serve.py").write_text(SERVE)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    environment = os.environ | {"HTTP_PORT": str(port), "LOG_FORMAT": "json", "LOG_LEVEL": "ERROR"}

    def find_listener():
        return next((one for one in psutil.Process(run.pid).children() if sockets.is_listening(one.pid, port)), None)

    with subprocess.Popen([sys.executable, "serve.py"], cwd=tmp_path, env=environment, stderr=subprocess.PIPE) as run:
        try:
            frozen = until(find_listener)
            # systemd empties /dev/shm when the owner logs out, so a new worker must need nothing there.
            assert not [one.path for one in frozen.memory_maps() if one.path.startswith("/dev/shm")]
            frozen.suspend()
            until(lambda: not frozen.is_running())
            deadlocked = until(find_listener)
            (tmp_path / f"deadlock-{deadlocked.pid}").touch()
            until(lambda: not deadlocked.is_running())
        finally:
            run.terminate()
        lines = [json.loads(line) for line in run.stderr]
    assert [(line["event"], line.get("pid")) for line in lines] == [
        ("worker_frozen", one.pid) for one in (frozen, deadlocked)
    ]
    assert run.returncode == 0
