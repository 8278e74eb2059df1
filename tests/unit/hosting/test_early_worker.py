"""The worker that `run` starts beside its node."""

import os
import socket
import subprocess
import sys
from contextlib import closing

import psutil
import pytest

from store_manager.hosting.node import processes
from store_manager.hosting.server import early_worker
from store_manager.settings import Settings
from tests.support.plugins.skips import needs_linux
from tests.support.waiting import until

pytestmark = [pytest.mark.slow, needs_linux]

RUN_STEP_BY_STEP = """
import sys
from contextlib import nullcontext
from store_manager.hosting.run import clock_guard, local_nodes, scheduled_backups, startup

local_nodes.running = lambda settings, _: input("node\\n") or nullcontext(settings)
scheduled_backups.save_before_upgrade = lambda *_: input("backup\\n")
startup.sync_schema = lambda *_: input("sync\\n")
clock_guard.reset_after_rollback = lambda *_: input("clock\\n")
assert not {"jgo", "requests", "obstore", "store_manager.app"} & set(sys.modules), "these would only take memory"
startup.run(1, die_with_parent=True)
"""


@pytest.fixture
def node():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(120)
        yield listener


@pytest.fixture
def run(node, tmp_path):
    """A `run` that waits in each step for a line of input. It has reached the start of its node."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        ports = {"HTTP_PORT": str(free.getsockname()[1]), "CASSANDRA_PORT": str(node.getsockname()[1])}
    environment = os.environ | ports | {"CASSANDRA_HOSTS": "", "LAB_HOME": str(tmp_path)}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 0}
    with subprocess.Popen([sys.executable, "-c", RUN_STEP_BY_STEP], cwd=tmp_path, env=environment, **pipes) as process:
        try:
            assert process.stdout.readline() == b"node\n"
            yield process
        finally:
            process.kill()


def list_workers(run):
    return [child for child in psutil.Process(run.pid).children() if is_worker(child)]


def is_worker(process):
    try:
        return "--multiprocessing-fork" in process.cmdline()
    except psutil.NoSuchProcess:  # it has ended, and may not be reaped yet
        return False


def has_imported(worker):
    return worker.status() == psutil.STATUS_SLEEPING and any("/cassandra/" in one.path for one in worker.memory_maps())


def test_no_worker_connects_before_the_backup_the_sync_and_the_reset_have_ended(run, node):
    [worker] = until(lambda: list_workers(run))
    for step in (b"backup\n", b"sync\n", b"clock\n"):
        run.stdin.write(b"\n")
        assert run.stdout.readline() == step
        until(lambda: has_imported(worker))
        assert (list_workers(run), worker.net_connections()) == ([worker], [])

    run.stdin.write(b"\n")
    node.accept()[0].close()
    assert list_workers(run) == [worker]

    worker.kill()
    until(lambda: not worker.is_running())
    [successor] = until(lambda: list_workers(run))
    run.terminate()
    assert run.wait(120) == 0
    assert not processes.is_alive(successor)


@pytest.mark.parametrize("end", [subprocess.Popen.terminate, subprocess.Popen.kill])
def test_a_start_that_is_ended_leaves_no_worker(run, end):
    [worker] = until(lambda: list_workers(run))
    end(run)
    assert processes.wait_until_ended(worker, 120)


def test_a_worker_that_has_died_while_it_waited_is_replaced(run, node):
    [worker] = until(lambda: list_workers(run))
    worker.kill()
    assert processes.wait_until_ended(worker, 120)
    run.stdin.write(4 * b"\n")
    node.accept()[0].close()  # this may be the first backup, which begins before the server
    [successor] = until(lambda: list_workers(run))
    assert successor != worker


def test_it_gets_the_environment_of_the_moment_and_can_refuse(monkeypatch):
    monkeypatch.setenv("ENDED", "alarm")
    with closing(early_worker.EarlyWorker()) as worker:
        monkeypatch.delenv("ENDED")
        monkeypatch.setenv("BEGUN", "alarm")
        code = "import os; channel.send_refusal(str([os.getenv('ENDED'), os.getenv('BEGUN')]))"
        assert worker.assign(exec, (code, {"channel": worker.channel}))
        assert until(worker.channel.find_refusal) == "[None, 'alarm']"


def test_several_workers_start_late_so_that_they_share_their_metrics():
    with early_worker.started(Settings(http_workers=2)) as worker:
        assert worker is None
