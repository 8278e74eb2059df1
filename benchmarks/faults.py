"""Kills and freezes servers and Cassandra nodes at random times, and brings them back.

One thread does it to servers, another one to nodes, so at most one server and one node are down at the same time.
"""

from __future__ import annotations

import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from random import Random
from typing import TYPE_CHECKING, Self

from benchmarks.server_processes import ChaosError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from concurrent.futures import Future

    from benchmarks.server_processes import ServerProcess
    from store_manager.hosting.lab.clusters import Cluster

FREEZE_S = (9.0, 14.0)
"""The range of a freeze: longer than the timeout of a request, and than a client waits for one server."""

DOWN_S = (0.0, 4.0)
"""The range of the time between a kill and the next start."""

CALM_S = 4.0
"""The mean time between the end of a fault and the next one."""

UP_TIMEOUT_S = 180.0
STATUS_POLL_S = 1.0
"""Not more often, because each status connects to all nodes."""


def wait_until_up(cluster: Cluster) -> None:
    """Return when all nodes are running and see each other; raises ChaosError if that takes too long."""
    deadline_s = time.monotonic() + UP_TIMEOUT_S
    while any((node.process, node.gossip) != ("running", "UN") for node in cluster.status()):
        if time.monotonic() > deadline_s:
            raise ChaosError("the nodes no longer see each other")
        time.sleep(STATUS_POLL_S)


@dataclass
class Faults:
    """Injects faults until the context ends or `stop` is called; `counts` has the number of each kind.

    The same seed gives the same sequence of faults, for servers and for nodes; `calm_s` is explained at `CALM_S`.
    """

    cluster: Cluster
    servers: Sequence[ServerProcess]
    seed: str
    log: Callable[[str], None]
    calm_s: float = CALM_S
    counts: Counter[str] = field(default_factory=Counter)
    _stopped: threading.Event = field(default_factory=threading.Event)
    _pool: ThreadPoolExecutor = field(default_factory=lambda: ThreadPoolExecutor(2, thread_name_prefix="faults"))
    _threads: list[Future[None]] = field(default_factory=list)

    def __enter__(self) -> Self:
        self._threads = [self._pool.submit(self._break_servers), self._pool.submit(self._break_nodes)]
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._pool.shutdown()

    def raise_errors(self) -> None:
        """Raise the error of a thread that has failed, if any."""
        for thread in self._threads:
            if thread.done():
                thread.result()

    def stop(self) -> None:
        """Inject no more faults, and return when everything is up again; raises the error of a thread that failed."""
        self._stopped.set()
        for thread in self._threads:
            thread.result()

    def kill_all_nodes(self) -> None:
        """Kill all nodes at once, and start them again."""
        self._record("all nodes", "kill")
        with ThreadPoolExecutor(len(self.cluster.nodes)) as pool:
            list(pool.map(lambda node: self.cluster.kill(node.number), self.cluster.nodes))
        self.cluster.up()
        self.log("all nodes are back")

    def _break_servers(self) -> None:
        random = Random(f"{self.seed}/servers")  # noqa: S311 - chooses faults, keeps no secret
        for server, fault in self._choose_faults(random, self.servers):
            self._record(server.name, fault)
            if fault == "kill":
                server.kill()
                time.sleep(random.uniform(*DOWN_S))
                server.start()
            else:
                server.freeze()
                try:
                    time.sleep(random.uniform(*FREEZE_S))
                finally:
                    server.thaw()
            self.log(f"{server.name} is back")

    def _break_nodes(self) -> None:
        random = Random(f"{self.seed}/nodes")  # noqa: S311
        for number, fault in self._choose_faults(random, range(1, len(self.cluster.nodes) + 1)):
            self._record(f"node {number}", fault)
            if fault == "kill":
                self.cluster.kill(number)
                time.sleep(random.uniform(*DOWN_S))
                self.cluster.start(number)
            else:
                self.cluster.freeze(number)
                try:
                    time.sleep(random.uniform(*FREEZE_S))
                finally:
                    self.cluster.thaw(number)
                wait_until_up(self.cluster)
            self.log(f"node {number} is back")

    def _choose_faults[Target](self, random: Random, targets: Sequence[Target]) -> Iterator[tuple[Target, str]]:
        """Yield a target with `kill` or `freeze`, each after a pause; of two faults in a row, one is a kill."""
        while True:
            for fault in random.sample(["kill", "freeze"], 2):
                if self._stopped.wait(self.calm_s * random.uniform(0.5, 1.5)):
                    return
                yield random.choice(targets), fault

    def _record(self, target: str, fault: str) -> None:
        self.counts[f"{fault} {target.rstrip(' 0123456789')}"] += 1
        self.log(f"{fault} {target}")
