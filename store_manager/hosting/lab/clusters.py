"""The experiments on a local cluster: nodes fail, join and are replaced, and the network is partitioned."""

from __future__ import annotations

import shutil
import sys
import time
from contextlib import closing, contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.errors import NodeError
from store_manager.hosting.lab import network_partitions
from store_manager.hosting.lab.fast_start import LabNode
from store_manager.hosting.lab.statuses import read_statuses
from store_manager.hosting.node import lifecycle, nodes, processes
from store_manager.hosting.node.clusters import LocalCluster, ignore_progress
from store_manager.hosting.node.monitoring import ClusterMonitor
from store_manager.maintenance.node_files import commit_logs
from store_manager.utils.token_ring import FIRST_TOKEN, RING_SIZE, halve_widest_range, shares

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping
    from pathlib import Path

    import psutil

    from store_manager.hosting.lab.statuses import NodeStatus
    from store_manager.hosting.node.nodes import Node

STOP_TIMEOUT_S = 30.0


class Cluster(LocalCluster):
    """A local cluster with the lab's shortcuts and faults."""

    @property
    def cut_sides(self) -> str | None:
        """The sides of the network partition (`1,2/3`); None without one, or if this process is not root."""
        return network_partitions.find(self.network)

    def status(self) -> list[NodeStatus]:
        """Return the status of every node: of its process, and as the others see it."""
        return read_statuses(self.nodes)

    def join(self, on_progress: Callable[[str], None] = ignore_progress) -> Node:
        """Add a node, which streams half of the widest range of the ring; return it when all nodes see each other.

        Raises NodeError if another node is not running, or if the new one can't join. Then, or if this is interrupted,
        the new node is removed, unless the others already count on it: then `start` continues.
        """
        with self._exclusive():
            number = len(self.nodes) + 1
            if number > nodes.MAX_NODES:
                raise NodeError(f"A lab cluster has at most {nodes.MAX_NODES} nodes: no more can join.")
            self._require_others_running("join")
            token, halved_address = halve_widest_range(self._read_tokens())
            node = nodes.joining_node(self.nodes[0], number, token)
            shutil.rmtree(node.directory, ignore_errors=True)
            java, class_path = self._prepare([node])
            before = self._record
            self._write(replace(before, joined=(*before.joined, token)))
            try:
                self._launch({node: node.command(java, class_path)}, on_progress)
            except BaseException:
                if node.address not in self._read_tokens():
                    self._write(before)
                    shutil.rmtree(node.directory, ignore_errors=True)
                raise
            owned = shares(self._read_tokens())
        on_progress(f"{node.address} took over half of the part of the ring that {halved_address} had.")
        on_progress("Owned: " + ", ".join(f"{address} {owned[address]:.1%}" for address in self.addresses))
        return node

    def add_datacenter(self, count: int, on_progress: Callable[[str], None] = ignore_progress) -> list[Node]:
        """Start a second data centre of `count` empty nodes, and return them when all nodes see each other.

        Raises NodeError if there is one already, or if another node is down. If the new nodes fail to start, they
        stay in the cluster, and `start` or `up` continues.
        """
        with self._exclusive():
            before, present = self._record, self.nodes
            if before.second_datacenter:
                raise NodeError("This cluster has a second data centre already.")
            if len(present) + count > nodes.MAX_NODES:
                raise NodeError(f"A lab cluster has at most {nodes.MAX_NODES} nodes, and this one has {len(present)}.")
            self._require_others_running("join")
            # Evenly spaced, and a little beside the tokens of the first data centre: no two nodes may share one.
            tokens = [FIRST_TOKEN + 100 + index * (RING_SIZE // count) for index in range(count)]
            added = [
                nodes.second_datacenter_node(nodes.joining_node(present[0], number, token))
                for number, token in enumerate(tokens, start=len(present) + 1)
            ]
            java, class_path = self._prepare(added)
            numbers = tuple(node.number for node in added)
            self._write(replace(before, joined=(*before.joined, *tokens), second_datacenter=numbers))
            self._launch({node: node.command(java, class_path) for node in added}, on_progress)
        return added

    def replace(self, number: int, on_progress: Callable[[str], None] = ignore_progress) -> None:
        """Replace a dead node by an empty one, and return when that has streamed its data from the others.

        The data of the dead one are deleted first. Raises NodeError if it is running, if it never joined, or if another
        node is not running. After a failure, call this to begin again, or `start` or `up` to continue.
        """
        with self._exclusive():
            dead = self.node(number)
            self._require_replaceable(dead)
            java, class_path = self._prepare([dead])
            self._write(replace(self._record, replacing=(number,)))  # never several at once, for all others have to run
            _remove_at_once(dead.directory)
            node = self.node(number)
            self._launch({node: node.command(java, class_path)}, on_progress)

    def stop(self, number: int) -> None:
        """Shut a node down gracefully, and return when it has ended and its ports are free."""
        node = self.node(number)
        with self._exclusive():
            process = self._require_process(node)
            node.stop_mark_path.touch()
            processes.terminate(process)
            if not processes.wait_until_ended(process, STOP_TIMEOUT_S):
                raise NodeError(f"Node {number} ({node.address}) did not stop within {STOP_TIMEOUT_S:.0f} s: kill it.")
            lifecycle.wait_until_ports_free(node)

    def kill(self, number: int) -> None:
        """Kill a node (SIGKILL), as a power failure would."""
        node = self.node(number)
        process = self._require_process(node)
        node.stop_mark_path.touch()
        lifecycle.kill(node, process)

    def freeze(self, number: int) -> None:
        """Suspend a node (SIGSTOP): its connections stay open, and it does not respond."""
        self._require_process(self.node(number)).suspend()

    def thaw(self, number: int) -> None:
        """Resume a frozen node."""
        self._require_process(self.node(number)).resume()

    def cut(self, sides: str) -> None:
        """Partition the network into two sides, such as `3` (and all others) or `1,2/3`; an earlier partition ends.

        Clients still reach every node. Raises NodeError if this process may not, or if the nodes were not started by
        root.
        """
        side, other_side = network_partitions.parse_sides(sides, [node.number for node in self.nodes])
        with self._exclusive():
            if reason := network_partitions.missing_requirement():
                raise NodeError(f"A cluster can't be cut in two here: {reason}.")
            for node in self.nodes:
                process = self.process(node)
                if process and not processes.is_in_group(process, node.gid):
                    raise NodeError(
                        f"Node {node.number} ({node.address}) was not started by root, so the packet filter can't tell "
                        "it from the others: end the cluster, bring it up as root, then cut it."
                    )
            network_partitions.create(
                self.network, [self.node(one) for one in side], [self.node(one) for one in other_side]
            )

    def heal(self, on_progress: Callable[[str], None] = ignore_progress) -> bool:
        """End a network partition, and wait until all running nodes see each other; return False if there was none."""
        with self._exclusive():
            if not network_partitions.remove(self.network):
                return False
            lifecycle.wait_until_up(self.nodes, {}, time.monotonic(), on_progress)
            return True

    def check_files(self, is_interrupted: Callable[[], bool] = bool, *, reads_all: bool = False) -> None:
        """Keep no inventory: experiments take files away on purpose, and repair them from other replicas."""

    @contextmanager
    def _checking(self, node: Node) -> Iterator[None]:
        for name in commit_logs.mend(node.directory):
            sys.stderr.write(f"Warning: {node.directory / name} is damaged. Run `store-manager cluster repair`.\n")
        yield

    def _initial_nodes(self) -> list[Node]:
        return [LabNode(**vars(node)) for node in super()._initial_nodes()]

    def _end_faults(self) -> None:
        network_partitions.remove(self.network)

    def _require_startable(self, node: Node) -> None:
        self._require_no_partition()
        if node.stream_from:
            self._require_others_running("be replaced", node)

    def _require_no_partition(self) -> None:
        if sides := self.cut_sides:
            raise NodeError(f"The cluster is cut in two ({sides}), so the nodes can't see each other: heal it first.")

    def _require_replaceable(self, node: Node) -> None:
        if self.process(node):
            raise NodeError(
                f"Node {node.number} ({node.address}) is running: only a dead one can be replaced; kill it."
            )
        if len(self.nodes) == 1:
            raise NodeError("This cluster has one node: no other one has a copy of its data.")
        self._require_others_running("be replaced", node)
        if node.address not in self._read_tokens():
            raise NodeError(f"Node {node.number} ({node.address}) has not joined yet: start it, to continue with that.")

    def _require_others_running(self, operation: str, node: Node | None = None) -> None:
        """Raise NodeError unless all nodes but this one are running and see each other: it streams from them."""
        self._require_no_partition()
        responsive = lifecycle.responsive_addresses(self.nodes)
        missing = {*self.addresses}.difference(responsive, [node.address] if node else [])
        if missing:
            raise NodeError(
                f"A node can {operation} only while all others are running, because it streams from them: start "
                f"{', '.join(sorted(missing))} first."
            )

    def _require_process(self, node: Node) -> psutil.Process:
        process = self.process(node)
        if process is None:
            raise NodeError(f"Node {node.number} ({node.address}) is not running.")
        return process

    def _read_tokens(self) -> Mapping[str, tuple[int, ...]]:
        with closing(ClusterMonitor(lifecycle.responsive_addresses(self.nodes))) as monitor:
            monitor.poll()
            return monitor.tokens


def _remove_at_once(directory: Path) -> None:
    """Delete a directory so that after a crash either all of it is left, or nothing of its name."""
    renamed = directory.with_name(f"{directory.name}.old")
    if renamed.exists():
        shutil.rmtree(renamed)
    if directory.exists():
        directory.rename(renamed)
        shutil.rmtree(renamed)
