"""Starts the nodes of a cluster again when they die. A node that `store-manager lab` has stopped stays down."""

from __future__ import annotations

import threading
import time
from collections import Counter
from typing import TYPE_CHECKING, Self

from store_manager.lab import processes
from store_manager.lab.errors import LabError

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.lab.clusters import Cluster
    from store_manager.lab.nodes import Node

POLL_S = 1.0
PAUSES_S = (0.0, 5.0, 20.0)
"""The pause before each restart in a row. After the last one, the node counts as broken."""

SPARE_PAUSE_S = 300.0
"""The pause between further restarts of a broken node that the cluster can do without."""

STEADY_S = 600.0
"""After how long a restarted node counts as one that works."""


class Supervisor:
    """Watches a cluster while it is entered. The cluster works while at most `spare` nodes are down.

    If a node is broken and can't be spared, it calls `on_failure`, and raises `LabError` with the reason at the exit.
    """

    def __init__(
        self, cluster: Cluster, spare: int, on_progress: Callable[[str], None], on_failure: Callable[[], None]
    ) -> None:
        self._cluster, self._spare, self._on_progress, self._on_failure = cluster, spare, on_progress, on_failure
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="supervisor", daemon=True)
        self._restarts = Counter[int]()
        self._restarted_s: dict[int, float] = {}
        self._reasons: dict[int, str] = {}
        self._starting: Node | None = None
        self._failure: LabError | None = None

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        while self._thread.is_alive():
            if (node := self._starting) and (process := self._cluster.process(node)):
                processes.kill(process)  # a start holds the cluster's lock until the node answers or ends
            self._thread.join(0.1)
        if self._failure:
            raise self._failure

    def _watch(self) -> None:
        while not self._stopping.wait(POLL_S):
            try:
                nodes = self._cluster.nodes
            except LabError:  # another command is writing the cluster's record
                continue
            down = [node for node in nodes if not self._cluster.process(node)]
            for node in down:
                if node.process_path.exists() and not node.stop_mark_path.exists() and not self._stopping.is_set():
                    self._look_after(node, is_needed=len(down) > self._spare)

    def _look_after(self, node: Node, *, is_needed: bool) -> None:
        number = node.number
        since_s = time.monotonic() - self._restarted_s.get(number, 0)
        if since_s > STEADY_S:
            self._restarts[number] = 0
        restarts = self._restarts[number]
        if restarts >= len(PAUSES_S) and is_needed:
            reason = self._reasons.get(number) or node.log_tail()
            self._failure = LabError(f"Cassandra on {node.address} is down after {restarts} restarts.\n{reason}")
            self._stopping.set()
            self._on_failure()
        elif since_s >= (PAUSES_S[restarts] if restarts < len(PAUSES_S) else SPARE_PAUSE_S):
            self._restart(node)

    def _restart(self, node: Node) -> None:
        self._on_progress(f"Cassandra on {node.address} has ended, and is started again. Its log is {node.log_path}")
        self._starting = node
        try:
            self._cluster.start(node.number)
        except LabError as error:
            self._reasons[node.number] = error.message
        else:
            self._reasons[node.number] = ""
        self._starting = None
        self._restarts[node.number] += 1
        self._restarted_s[node.number] = time.monotonic()
        if not self._stopping.is_set():
            self._on_progress(self._reasons[node.number] or f"Cassandra on {node.address} answers again.")
