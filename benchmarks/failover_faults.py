"""The faults of `benchmarks.failover`: what is done to the nodes while clients send their load."""

from __future__ import annotations

import os
import socket
import threading
import time
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

from benchmarks import harness
from benchmarks.faults import UP_TIMEOUT_S, wait_until_up
from benchmarks.server_processes import ChaosError
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node import scheduling
from store_manager.hosting.node.nodes import CQL_PORT

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator

    from benchmarks.loads import LoadClient
    from store_manager.settings import Settings

NODES, HEAP_MB = 3, 384
OTHER_NETWORK = "127.0.17"
CUT_S, TWO_DOWN_S = 30.0, 25.0
LOWEST_PRIORITY = 19
POLL_S = 0.2


@dataclass
class Testbed:
    """The cluster, the client that sends the load, and how long faults last in this run.

    `rates` has the requests a second of the faults for which they are known; for others, `first_rate` is tried first.
    After the fault `two`, `returned_s` is the time at which a node answered again.
    """

    cluster: Cluster
    client: LoadClient
    settings: Settings
    rates: dict[str, float]
    calm_s: float
    down_s: float
    frozen_s: float
    first_rate: float
    returned_s: float | None = None


@contextmanager
def low_priority() -> Iterator[None]:
    """Start processes from this thread at the lowest priority, if that can be undone later."""
    if not scheduling.can_raise_priority():
        yield
        return
    os.setpriority(os.PRIO_PROCESS, 0, LOWEST_PRIORITY)
    try:
        yield
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, 0)


def restore_priority(testbed: Testbed, number: int) -> None:
    """Give a node the normal priority again."""
    if process := testbed.cluster.process(testbed.cluster.node(number)):
        scheduling.set_niceness(process, 0)


def _start(testbed: Testbed, number: int) -> None:
    with low_priority():
        testbed.cluster.start(number)


def kill(testbed: Testbed) -> None:
    """Kill a node, and leave it down."""
    testbed.cluster.kill(2)
    time.sleep(testbed.down_s)


def _restart(testbed: Testbed) -> None:
    _start(testbed, 2)


def _freeze(testbed: Testbed) -> None:
    testbed.cluster.freeze(3)
    try:
        time.sleep(testbed.frozen_s)
    finally:
        testbed.cluster.thaw(3)
    wait_until_up(testbed.cluster)


def _restart_in_turn(testbed: Testbed) -> None:
    """Do a rolling restart, in which each node waits until the service sees the last one again."""
    for number in range(1, NODES + 1):
        testbed.cluster.stop(number)
        _start(testbed, number)
        _wait_until_ready(testbed)
        restore_priority(testbed, number)  # it is needed while the next one is down


def _wait_until_ready(testbed: Testbed) -> None:
    deadline_s = time.monotonic() + UP_TIMEOUT_S
    while (ready := testbed.client.server.send("GET", "/readyz", None, {})).body.get("status") != "ready":
        if time.monotonic() > deadline_s:
            raise ChaosError(f"the service is not ready: {ready.body}")
        time.sleep(POLL_S)


def _cut(testbed: Testbed) -> None:
    testbed.cluster.cut("1,2/3")
    time.sleep(CUT_S)
    testbed.cluster.heal()


def _join(testbed: Testbed) -> None:
    """Add a node; once it is joining it gets the normal priority, because writes wait for it as well."""

    def on_progress(step: str) -> None:
        if "(UJ)" in step:
            restore_priority(testbed, len(testbed.cluster.nodes))

    with low_priority():
        testbed.cluster.join(on_progress)


def _start_unrelated_node(_: Testbed) -> None:
    """Start a node of another cluster, which has nothing to do with the store."""
    other = Cluster(harness.LAB, 1, name="failover-other", network=OTHER_NETWORK, heap_mb=HEAP_MB, owned=True)
    other.destroy()
    try:
        with low_priority():
            other.up()
    finally:
        other.down()
        other.destroy()


def _kill_two(testbed: Testbed) -> None:
    """Kill two of three nodes, start one of them again, and record when it answers."""
    testbed.cluster.kill(2)
    testbed.cluster.kill(3)
    time.sleep(TWO_DOWN_S)
    watcher = threading.Thread(target=_record_return, args=(testbed, testbed.cluster.node(2).address))
    watcher.start()
    _start(testbed, 2)
    watcher.join()


def _record_return(testbed: Testbed, address: str) -> None:
    deadline_s = time.monotonic() + UP_TIMEOUT_S
    while testbed.returned_s is None and time.monotonic() < deadline_s:
        with suppress(OSError), socket.create_connection((address, CQL_PORT), POLL_S):
            testbed.returned_s = time.monotonic()
        time.sleep(POLL_S)


FAULTS: dict[str, Callable[[Testbed], None]] = {
    "kill": kill,
    "restart": _restart,
    "freeze": _freeze,
    "in turn": _restart_in_turn,
    "cut": _cut,
    "two": _kill_two,
    "control": _start_unrelated_node,
    "join": _join,
}
"""In the order in which the next one needs the least preparation; `join` is last because the fourth node stays."""

ALL = "all"


def choose(names: Collection[str], *, cut_problem: str | None) -> list[str]:
    """Return the named faults in their order; `all` leaves out the cut if there is a reason why it can't be made."""
    if ALL not in names:
        return sorted(names, key=[*FAULTS].index)
    return [fault for fault in FAULTS if fault != "cut" or not cut_problem]
