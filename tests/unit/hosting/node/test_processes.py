"""Processes: finding them again, their priorities, and their end with their owner."""

from __future__ import annotations

import os
import pty
import signal
import subprocess
import sys
import threading
from pathlib import Path
from typing import TYPE_CHECKING

import psutil
import pytest

from store_manager.hosting.node import processes, scheduling
from tests.support.plugins.skips import needs_linux
from tests.support.waiting import eventually, until

if TYPE_CHECKING:
    from collections.abc import Iterator

PATIENCE_S = 20
SLEEP = ["/bin/sleep", "300"]
OWNER = """
import os, sys, threading, time
from pathlib import Path
from store_manager.hosting.node import processes
def spawn():
    global process
    process = processes.spawn({command!r}, Path(os.devnull), {owner})
    while process.cmdline() != {command!r}:
        time.sleep(0.01)
{how}
print(process.pid, flush=True)
time.sleep(300)
"""


WITH_TERMINAL = """
import signal, threading
from store_manager.hosting.node import parent_watch as owners
told = threading.Event()
owners.hang_up_with_terminal()
signal.signal(signal.SIGHUP, lambda *_: (print("This goes nowhere.", flush=True), told.set()))
print("ready", flush=True)
while not told.wait(0.1):  # a signal that comes just before a wait without end does not end it
    pass
"""


@pytest.fixture
def sleeper(tmp_path: Path) -> Iterator[psutil.Process]:
    process = processes.spawn(SLEEP, tmp_path / "output", owner_pid=None)
    yield process
    processes.kill(process)
    assert processes.wait_until_ended(process, PATIENCE_S)


def test_a_recorded_process_is_found_again(sleeper: psutil.Process, tmp_path: Path) -> None:
    processes.record(sleeper, tmp_path / "process.json")
    assert processes.find(tmp_path / "process.json", "300") == sleeper


@needs_linux
def test_timer_slack_is_set_for_started_processes_only(tmp_path: Path) -> None:
    slack, output = Path("/proc/self/timerslack_ns"), tmp_path / "output"  # that of another process needs a privilege
    process = processes.spawn(["/bin/sh", "-c", f"cat {slack}; exec sleep 300"], output, owner_pid=None)
    try:
        until(output.read_text, "the process has printed its timer slack")
    finally:
        processes.kill(process)
    assert int(slack.read_text()) != int(output.read_text()) == scheduling.TIMER_SLACK_NS


@needs_linux
def test_a_process_inherits_the_niceness_of_the_thread_that_starts_it(tmp_path: Path) -> None:
    def start_nicely() -> None:
        os.setpriority(os.PRIO_PROCESS, 0, 7)  # of this thread alone
        started.append(processes.spawn(SLEEP, tmp_path / "output", owner_pid=None))

    started: list[psutil.Process] = []
    thread = threading.Thread(target=start_nicely)
    thread.start()
    thread.join()
    (process,) = started
    try:
        assert process.nice() == 7
        scheduling.set_niceness(process, 9)
        assert process.nice() == 9
    finally:
        processes.kill(process)


def test_started_processes_share_one_session_so_that_niceness_counts(sleeper: psutil.Process) -> None:
    """Linux divides the processors between sessions first."""
    assert os.getsid(sleeper.pid) == os.getsid(0)


@pytest.mark.skipif(not scheduling.can_raise_priority(), reason="needs CAP_SYS_NICE to undo it")
def test_threads_with_these_names_run_when_idle_until_that_is_undone(sleeper: psutil.Process) -> None:
    for names, policy in ((("wake",), os.SCHED_OTHER), (("wake", "slee"), os.SCHED_IDLE), ((), os.SCHED_OTHER)):
        scheduling.give_idle_priority(sleeper, names)
        assert os.sched_getscheduler(sleeper.pid) == policy


def test_a_process_with_another_command_line_is_not_found(sleeper: psutil.Process, tmp_path: Path) -> None:
    processes.record(sleeper, tmp_path / "process.json")
    assert processes.find(tmp_path / "process.json", "301") is None


def test_a_process_that_has_ended_is_not_found(sleeper: psutil.Process, tmp_path: Path) -> None:
    processes.record(sleeper, tmp_path / "process.json")
    processes.kill(sleeper)
    assert processes.wait_until_ended(sleeper, PATIENCE_S)
    assert processes.find(tmp_path / "process.json", "300") is None


@pytest.mark.parametrize("record", [None, "", "[]", "{}", '{"pid": "x"}'])
def test_a_record_that_is_missing_or_damaged_finds_nothing(tmp_path: Path, record: str | None) -> None:
    if record is not None:
        (tmp_path / "process.json").write_text(record, encoding="utf-8")
    assert processes.find(tmp_path / "process.json", "300") is None


def test_a_frozen_process_is_recognized_and_can_be_ended(sleeper: psutil.Process) -> None:
    assert not processes.is_frozen(sleeper)
    sleeper.suspend()
    assert eventually(lambda: processes.is_frozen(sleeper))
    assert processes.is_alive(sleeper)
    processes.terminate(sleeper)
    assert processes.wait_until_ended(sleeper, PATIENCE_S)


def test_neither_ctrl_c_nor_the_end_of_the_terminal_reaches_a_process() -> None:
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(sys.executable, [sys.executable, "-c", OWNER.format(command=SLEEP, owner=None, how="spawn()")])
    with os.fdopen(terminal, "rb", buffering=0) as keyboard:
        process = psutil.Process(int(keyboard.read(100)))
        os.write(terminal, b"\x03")
        os.waitpid(pid, 0)  # its starter was interrupted
    try:
        assert not processes.wait_until_ended(process, 0.2)
    finally:
        processes.kill(process)


@pytest.mark.parametrize(
    ("how", "owner"),
    [
        ("spawn()", "os.getpid()"),
        # The thread that starts it ends at once: that must not be taken for the end of the owner.
        ("thread = threading.Thread(target=spawn); thread.start(); thread.join()", "os.getpid()"),
    ],
    ids=["from the main thread", "from another thread"],
)
def test_an_owned_process_lives_as_long_as_its_owner_and_dies_when_that_is_killed(how: str, owner: str) -> None:
    owner_process, process = _start_owner(how, owner)
    assert processes.is_alive(process)
    owner_process.kill()
    owner_process.wait()
    assert eventually(lambda: not processes.is_alive(process))


def test_a_frozen_process_dies_with_an_owner_that_nobody_has_reaped():
    owner, process = _start_owner("spawn()", "os.getpid()")
    process.suspend()
    owner.kill()
    assert eventually(lambda: not processes.is_alive(process))
    owner.wait()


def test_the_watchdog_survives_signals_to_its_group_and_ends_with_its_process(tmp_path):
    stubborn = ["/bin/sh", "-c", "trap '' HUP INT TERM; echo ready; exec sleep 300", str(tmp_path)]
    with subprocess.Popen(SLEEP) as owner:
        process = processes.spawn(stubborn, tmp_path / "output", owner.pid)
        try:
            until((tmp_path / "output").read_text)
            for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
                os.killpg(process.pid, number)
            owner.kill()
            assert processes.wait_until_ended(process, PATIENCE_S)
        finally:
            owner.kill()
            processes.kill(process)
    until(lambda: all(str(tmp_path) not in (one.info["cmdline"] or ()) for one in psutil.process_iter(["cmdline"])))


def test_a_store_dies_with_the_make_that_started_it():
    store = (
        "import os, time; from store_manager.hosting.node import parent_watch; "
        "parent_watch.die_with_parent(os.getppid()); print(os.getpid(), flush=True); time.sleep(300)"
    )
    with subprocess.Popen(
        ["/bin/sh", "-c", '"$0" -c "$1"; true', sys.executable, store], stdout=subprocess.PIPE
    ) as make:
        process = psutil.Process(int(make.stdout.readline()))
        make.kill()
    assert processes.wait_until_ended(process, PATIENCE_S)


def test_a_process_can_be_owned_by_one_that_did_not_start_it() -> None:
    owner = subprocess.Popen(SLEEP)
    starter, process = _start_owner("spawn()", str(owner.pid))
    starter.kill()
    starter.wait()
    assert processes.is_alive(process)
    owner.kill()
    owner.wait()
    assert eventually(lambda: not processes.is_alive(process))


def test_a_process_without_owner_outlives_the_one_that_started_it() -> None:
    starter, process = _start_owner("spawn()", "None")
    starter.kill()
    starter.wait()
    try:
        assert processes.is_alive(process)
    finally:
        processes.kill(process)


def _start_owner(how: str, owner: str) -> tuple[subprocess.Popen[str], psutil.Process]:
    script = OWNER.format(command=SLEEP, owner=owner, how=how)
    starter = subprocess.Popen([sys.executable, "-c", script], stdout=subprocess.PIPE, text=True)
    assert starter.stdout is not None
    with starter.stdout:
        return starter, psutil.Process(int(starter.stdout.readline()))


def test_a_process_ends_with_its_terminal_although_the_kernel_sends_it_no_signal() -> None:
    terminal, inner = pty.openpty()  # of no session: the kernel tells nobody
    with subprocess.Popen([sys.executable, "-c", WITH_TERMINAL], stdin=inner, stdout=inner, stderr=inner) as process:
        try:
            os.close(inner)
            said = b""
            while not said.endswith(b"\n"):  # its end may come by itself
                said += os.read(terminal, 1024)
            assert process.poll() is None
            os.close(terminal)
            assert process.wait(PATIENCE_S) == 0
        finally:
            process.kill()
