"""Checks the nodes' files, and starts nodes again when they die. A node that the lab has stopped stays down."""

from __future__ import annotations

import threading
import time
from collections import Counter
from typing import TYPE_CHECKING, Self

from store_manager import log_outages
from store_manager.errors import NodeError
from store_manager.hosting.node import processes
from store_manager.maintenance.node_files.errors import DataDamaged, damage_error

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.hosting.node.clusters import LocalCluster
    from store_manager.hosting.node.nodes import Node

POLL_S = 1.0
PAUSES_S = (0.0, 5.0, 20.0)
"""The pause before each restart in a row. After the last one, the node counts as broken."""

SPARE_PAUSE_S = 300.0
"""The pause between further restarts of a broken node that the cluster can do without."""

STEADY_S = 600.0
"""After how long a restarted node counts as one that works."""

LOOK_EVERY_S, READ_EVERY_S = 3.0, 24 * 3600.0
"""How often new files are added to the inventory, and how often all files are read."""


class Supervisor:
    """Watches a cluster while it is entered. The cluster works while at most `spare` nodes are down.

    If a node is broken and can't be spared, it calls `on_failure`, and raises `NodeError` with the reason at the exit.
    """

    def __init__(self, cluster: LocalCluster, spare: int, on_failure: Callable[[], None]) -> None:
        self._cluster, self._spare, self._on_failure = cluster, spare, on_failure
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="supervisor", daemon=True)
        self._restarts = Counter[int]()
        self._restarted_s: dict[int, float] = {}
        self._reasons: dict[int, NodeError] = {}
        self._look_s = self._read_s = 0.0
        self._starting: Node | None = None
        self._failure: NodeError | None = None

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        while self._thread.is_alive():
            if (node := self._starting) and (process := self._cluster.process(node)):
                processes.kill(process)  # a start holds the cluster's lock until the node responds or ends
            self._thread.join(0.1)
        if self._failure:
            raise self._failure

    def _watch(self) -> None:
        while not self._stopping.wait(POLL_S):
            try:
                nodes = self._cluster.nodes
            except NodeError:  # the record is damaged, and the next start mends it
                continue
            down = [node for node in nodes if not self._cluster.process(node)]
            if not down:
                self._check_files(nodes)
            for node in down:
                if node.process_path.exists() and not node.stop_mark_path.exists() and not self._stopping.is_set():
                    self._look_after(node, is_needed=len(down) > self._spare)

    def _check_files(self, nodes: list[Node]) -> None:
        def is_interrupted() -> bool:
            return self._stopping.is_set() or not all(map(self._cluster.process, nodes))

        if time.monotonic() < self._look_s:
            return
        if reads_all := time.monotonic() >= self._read_s:
            self._read_s = time.monotonic() + READ_EVERY_S
        try:
            self._cluster.check_files(is_interrupted, reads_all=reads_all)
        except DataDamaged as error:
            self._fail(error)
        self._look_s = time.monotonic() + LOOK_EVERY_S

    def _fail(self, error: NodeError) -> None:
        self._failure = error
        if not self._stopping.is_set():
            self._stopping.set()
            self._on_failure()

    def _look_after(self, node: Node, *, is_needed: bool) -> None:
        number = node.number
        since_s = time.monotonic() - self._restarted_s.get(number, 0)
        if since_s > STEADY_S:
            self._restarts[number] = 0
        restarts = self._restarts[number]
        if restarts >= len(PAUSES_S) and is_needed:
            reason = self._reasons.get(number) or NodeError(node.log_tail())
            if node.has_reported_damage():
                reason = damage_error(f"Cassandra can't read a file, which {node.log_path} names")
            self._fail(
                type(reason)(f"Cassandra on {node.address} is down after {restarts} restarts.\n{reason.message}")
            )
        elif since_s >= (PAUSES_S[restarts] if restarts < len(PAUSES_S) else SPARE_PAUSE_S):
            self._restart(node)

    def _restart(self, node: Node) -> None:
        log_outages.tell_of_node(
            f"Cassandra on {node.address} has ended, and is started again. Its log is {node.log_path}", is_down=True
        )
        self._starting = node
        try:
            self._cluster.start(node.number)
        except DataDamaged as error:
            self._fail(error)
        except NodeError as error:
            self._reasons[node.number] = error
        else:
            self._reasons.pop(node.number, None)
            self._read_s = 0.0
        self._starting = None
        self._restarts[node.number] += 1
        self._restarted_s[node.number] = time.monotonic()
        if not self._stopping.is_set():
            reason = self._reasons.get(node.number)
            text = reason.message if reason else f"Cassandra on {node.address} answers again."
            log_outages.tell_of_node(text, is_down=reason is not None)
