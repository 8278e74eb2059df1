"""A cluster on this machine: what can be done to it and to its nodes.

Everything about a cluster is in one directory: `cluster.json`, and the files of each node.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import time
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, TextIO

from store_manager.lab import cuts, jars, lifecycle, nodes, processes, releases, resources, runtimes
from store_manager.lab.errors import AlreadyRunning, LabError, translate_file_errors
from store_manager.lab.monitoring import ClusterMonitor
from store_manager.lab.records import ClusterRecord
from store_manager.lab.statuses import read_statuses
from store_manager.tokens import FIRST_TOKEN, RING_SIZE, halve_widest_range, shares

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping
    from pathlib import Path

    import psutil

    from store_manager.lab.nodes import Node
    from store_manager.lab.statuses import NodeStatus

DEFAULT_NAME = "store"
DEFAULT_NETWORK = "127.0.0"
DEFAULT_HEAP_MB = 512
STOP_TIMEOUT_S = 30.0
DOWN_TIMEOUT_S = 5.0
"""Nodes that stop together wait for each other, so they are killed soon: their commit logs have all that matters."""

LOCK_TIMEOUT_S = 5.0
POLL_S = 0.2


def _ignore_progress(_step: str) -> None:
    """Report nothing."""


@dataclass
class Cluster:
    """One to nine nodes under `home/name`; all clusters of a home share its jars.

    `node_count` is the number of nodes that it is created with; nodes that joined later belong to it as well. The nodes
    of an `owned` cluster are killed when the process that brought it up ends; others outlive it. For `production_jit`
    see `Node`. An `on_progress` callback gets a sentence for each step.
    """

    home: Path
    node_count: int
    name: str = DEFAULT_NAME
    network: str = DEFAULT_NETWORK
    heap_mb: int = DEFAULT_HEAP_MB
    owned: bool = False
    jar_directory: Path | None = None
    production_jit: bool = False

    def __post_init__(self) -> None:
        """Raise LabError if the number of nodes or the network is not possible; nothing is started or written yet."""
        self.home = self.home.resolve()
        self._initial_nodes()

    @classmethod
    def load(cls, home: Path, name: str = DEFAULT_NAME) -> Cluster:
        """Return the cluster that an earlier command brought up here; raises LabError if there is none."""
        record = ClusterRecord.read(home / name / "cluster.json")
        return cls(home, record.nodes, name=name, network=record.network, heap_mb=record.heap_mb)

    @property
    def directory(self) -> Path:
        """The directory with everything about this cluster."""
        return self.home / self.name

    @property
    def nodes(self) -> list[Node]:
        """All nodes: those that the cluster was created with, then those that joined."""
        record, initial = self._record, self._initial_nodes()
        numbered = enumerate(record.joined, start=self.node_count + 1)
        found = [*initial, *(nodes.joining_node(initial[0], number, token) for number, token in numbered)]
        for number in record.second_datacenter:
            found[number - 1] = nodes.second_datacenter_node(found[number - 1])
        for number in record.replacing:
            others = tuple(node.address for node in found if node.number != number)
            found[number - 1] = nodes.replacing_node(found[number - 1], others)
        return [replace(node, release=releases.RELEASES[record.cassandra]) for node in found]

    @property
    def release(self) -> releases.Release:
        """The release of Cassandra that nodes start with; raises LabError if LAB_CASSANDRA does not fit their data."""
        return releases.choose(self._record.cassandra if self._record_path.exists() else None)

    @property
    def addresses(self) -> list[str]:
        """The address of every node."""
        return [node.address for node in self.nodes]

    @property
    def management_hosts(self) -> list[str]:
        """The address and port of every node's management interface (JMX)."""
        return [f"127.0.0.1:{node.jmx_port}" for node in self.nodes]

    @property
    def cut_sides(self) -> str | None:
        """How the network is cut (`1,2/3`); None if it is not, or if this process is not root and can't tell."""
        return cuts.find(self.network)

    def node(self, number: int) -> Node:
        """Return a node by its number; raises LabError if there is none."""
        for node in self.nodes:
            if node.number == number:
                return node
        raise LabError(f"There is no node {number}: this cluster has {len(self.nodes)}, counted from 1.")

    def process(self, node: Node) -> psutil.Process | None:
        """Return the process of a node, None if it is not running."""
        return lifecycle.find_process(node)

    def status(self) -> list[NodeStatus]:
        """Return the status of every node: of its process, and as the others see it."""
        return read_statuses(self.nodes)

    def up(self, on_progress: Callable[[str], None] = _ignore_progress) -> None:
        """Start all nodes, and return when they see each other and agree on the schema.

        Raises AlreadyRunning, and changes nothing, if any node is running; LabError if the cluster does not come up.
        Then, or if this is interrupted, the started nodes are killed; only if a node fails that was being replaced, the
        others go on.
        """
        with self._exclusive():
            self._require_same_cluster()
            self._require_stopped()
            cuts.remove(self.network)
            java, class_path = self._prepare(self.nodes)
            owner_pid = os.getpid() if self.owned else None
            self._write(replace(self._record, heap_mb=self.heap_mb, owner_pid=owner_pid))
            commands = {node: node.command(java, class_path) for node in self.nodes}
            self._launch({node: command for node, command in commands.items() if not node.stream_from}, on_progress)
            if replacements := {node: command for node, command in commands.items() if node.stream_from}:
                self._launch(replacements, on_progress)  # now that the others run, from which they stream

    def start(self, number: int, on_progress: Callable[[str], None] = _ignore_progress) -> None:
        """Start a stopped node, and return when it and the running ones see each other."""
        node = self.node(number)
        with self._exclusive():
            if self.process(node):
                raise AlreadyRunning(f"Node {number} ({node.address}) is already running.")
            self._require_no_cut()
            if node.stream_from:
                self._require_others_running("be replaced", node)
            java, class_path = self._prepare([node])
            self._launch({node: node.command(java, class_path)}, on_progress)

    def join(self, on_progress: Callable[[str], None] = _ignore_progress) -> Node:
        """Add a node, which streams half of the widest range of the ring; return it when all nodes see each other.

        Raises LabError if another node is not running, or if the new one can't join. Then, or if this is interrupted,
        the new node is removed, unless the others already count on it: then `start` continues.
        """
        with self._exclusive():
            number = len(self.nodes) + 1
            if number > nodes.MAX_NODES:
                raise LabError(f"A lab cluster has at most {nodes.MAX_NODES} nodes: no more can join.")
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
        on_progress(f"{node.address} took half of the range of {halved_address}: with one token a node, shares differ")
        on_progress("Owned: " + ", ".join(f"{address} {owned[address]:.1%}" for address in self.addresses))
        return node

    def add_datacenter(self, count: int, on_progress: Callable[[str], None] = _ignore_progress) -> list[Node]:
        """Start a second data centre of `count` empty nodes, and return them when all nodes see each other.

        Raises LabError if there is one already, or if another node is not running. If the new nodes fail to start, they
        stay in the cluster, and `start` or `up` continues.
        """
        with self._exclusive():
            before, present = self._record, self.nodes
            if before.second_datacenter:
                raise LabError("This cluster has a second data centre already.")
            if len(present) + count > nodes.MAX_NODES:
                raise LabError(f"A lab cluster has at most {nodes.MAX_NODES} nodes, and this one has {len(present)}.")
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

    def replace(self, number: int, on_progress: Callable[[str], None] = _ignore_progress) -> None:
        """Replace a dead node by an empty one, and return when that has streamed its data from the others.

        The data of the dead one are deleted first. Raises LabError if it is running, if it never joined, or if another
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
                raise LabError(f"Node {number} ({node.address}) did not stop within {STOP_TIMEOUT_S:.0f} s: kill it.")
            lifecycle.wait_until_ports_free(node)

    def kill(self, number: int) -> None:
        """Kill a node (SIGKILL), as a power failure would."""
        node = self.node(number)
        process = self._require_process(node)
        node.stop_mark_path.touch()
        lifecycle.kill(node, process)

    def freeze(self, number: int) -> None:
        """Suspend a node (SIGSTOP): its connections stay open, and it does not answer."""
        self._require_process(self.node(number)).suspend()

    def thaw(self, number: int) -> None:
        """Resume a frozen node."""
        self._require_process(self.node(number)).resume()

    def cut(self, sides: str) -> None:
        """Cut the network between two sides, such as `3` (from all others) or `1,2/3`; an earlier cut ends.

        Clients still reach every node. Raises LabError if this process may not, or if the nodes were not started by
        root.
        """
        side, other_side = cuts.parse_sides(sides, [node.number for node in self.nodes])
        with self._exclusive():
            if reason := cuts.missing_requirement():
                raise LabError(f"A cluster can't be cut in two here: {reason}.")
            for node in self.nodes:
                process = self.process(node)
                if process and not processes.is_in_group(process, node.gid):
                    raise LabError(
                        f"Node {node.number} ({node.address}) was not started by root, so the packet filter can't tell "
                        "it from the others: end the cluster, bring it up as root, then cut it."
                    )
            cuts.create(self.network, [self.node(one) for one in side], [self.node(one) for one in other_side])

    def heal(self, on_progress: Callable[[str], None] = _ignore_progress) -> bool:
        """End a cut, and return when all running nodes see each other again; return False if there was no cut."""
        with self._exclusive():
            if not cuts.remove(self.network):
                return False
            lifecycle.wait_until_up(self.nodes, {}, time.monotonic(), on_progress)
            return True

    def down(self) -> None:
        """End all nodes at once, and a cut with them; those that take longer than `DOWN_TIMEOUT_S` are killed."""
        with self._exclusive():
            cuts.remove(self.network)
            running = {node: process for node in self.nodes if (process := self.process(node))}
            for node, process in running.items():
                with suppress(OSError):  # on a full disk too, the nodes must end
                    node.stop_mark_path.touch()
                processes.terminate(process)
            deadline_s = time.monotonic() + DOWN_TIMEOUT_S
            try:
                for process in running.values():
                    processes.wait_until_ended(process, deadline_s - time.monotonic())
            finally:
                for node, process in running.items():
                    lifecycle.kill(node, process)

    def destroy(self) -> None:
        """Delete everything about a cluster that is down; the jars stay."""
        if self.directory.exists():
            with self._exclusive():
                self._require_same_cluster()
                self._require_stopped()
                shutil.rmtree(self.directory)

    def _initial_nodes(self) -> list[Node]:
        return nodes.initial_nodes(
            *(self.directory, self.node_count, self.network, self.name, self.heap_mb),
            production_jit=self.production_jit,
        )

    @property
    def _record_path(self) -> Path:
        return self.directory / "cluster.json"

    @property
    def _record(self) -> ClusterRecord:
        """What is recorded of this cluster; an empty record if there is none, or one of another cluster."""
        if self._record_path.exists():
            record = ClusterRecord.read(self._record_path)
            if self._is_recorded_in(record):
                return record
        return ClusterRecord(self.node_count, self.network, self.heap_mb, cassandra=releases.choose(None).name)

    def _is_recorded_in(self, record: ClusterRecord) -> bool:
        return (record.nodes, record.network) == (self.node_count, self.network)

    def _write(self, record: ClusterRecord) -> None:
        record.write(self._record_path)

    @contextmanager
    def _exclusive(self) -> Iterator[None]:
        """Keep other commands from changing this cluster; raises LabError if one does not finish soon."""
        with translate_file_errors(self.home), self._open_lock() as lock:
            deadline_s = time.monotonic() + LOCK_TIMEOUT_S
            while not _try_lock(lock):
                if time.monotonic() > deadline_s:
                    raise LabError(f"Another command is running in {self.directory}: wait for it.")
                time.sleep(POLL_S)
            yield

    def _open_lock(self) -> TextIO:
        self.directory.mkdir(parents=True, exist_ok=True)
        return (self.directory / ".lock").open("w")

    def _require_stopped(self) -> None:
        running = [node.address for node in self.nodes if self.process(node)]
        if running:
            names = ", ".join(running)
            raise AlreadyRunning(f"The cluster in {self.directory} is already running ({names}); nothing was changed.")

    def _require_same_cluster(self) -> None:
        """Raise LabError if the directory holds a cluster with other initial nodes."""
        if self._record_path.exists() and not self._is_recorded_in(ClusterRecord.read(self._record_path)):
            other = Cluster.load(self.home, self.name)
            raise LabError(
                f"{self.directory} holds the data of another cluster ({', '.join(other.addresses)}): bring up "
                "that one, or remove its data first."
            )

    def _require_no_cut(self) -> None:
        if sides := self.cut_sides:
            raise LabError(f"The cluster is cut in two ({sides}), so the nodes can't see each other: heal it first.")

    def _require_replaceable(self, node: Node) -> None:
        if self.process(node):
            raise LabError(f"Node {node.number} ({node.address}) is running: only a dead one can be replaced; kill it.")
        if len(self.nodes) == 1:
            raise LabError("This cluster has one node: no other one has a copy of its data.")
        self._require_others_running("be replaced", node)
        if node.address not in self._read_tokens():
            raise LabError(f"Node {node.number} ({node.address}) has not joined yet: start it, to continue with that.")

    def _require_others_running(self, operation: str, node: Node | None = None) -> None:
        """Raise LabError unless all nodes but this one are running and see each other: it streams from them."""
        self._require_no_cut()
        responsive = lifecycle.responsive_addresses(self.nodes)
        missing = {*self.addresses}.difference(responsive, [node.address] if node else [])
        if missing:
            raise LabError(
                f"A node can {operation} only while all others are running, because it streams from them: start "
                f"{', '.join(sorted(missing))} first."
            )

    def _require_process(self, node: Node) -> psutil.Process:
        process = self.process(node)
        if process is None:
            raise LabError(f"Node {node.number} ({node.address}) is not running.")
        return process

    def _read_tokens(self) -> Mapping[str, tuple[int, ...]]:
        with closing(ClusterMonitor(lifecycle.responsive_addresses(self.nodes))) as monitor:
            monitor.poll()
            return monitor.tokens

    def _prepare(self, starting: list[Node]) -> tuple[Path, list[Path]]:
        """Return the path of Java and the jars; raises LabError if this machine lacks anything that the nodes need."""
        java = runtimes.find_java(self.release)
        resources.require_memory(starting)
        resources.require_disk_space(self.directory, starting)
        for node in starting:
            for address, port in node.endpoints:
                resources.require_free_port(address, port)
        # Resolved, because an archive of their classes is for jars of exactly these paths.
        return java, jars.fetch((self.jar_directory or self.home / "jars").resolve(), jars.read_lock_file(self.release))

    def _launch(self, commands: dict[Node, list[str]], on_progress: Callable[[str], None]) -> None:
        owner_pid = ClusterRecord.read(self._record_path).owner_pid
        lifecycle.launch(commands, self.nodes, owner_pid, on_progress)
        if any(node.stream_from for node in commands):
            self._write(replace(self._record, replacing=()))


def _remove_at_once(directory: Path) -> None:
    """Delete a directory so that after a crash either all of it is left, or nothing of its name."""
    renamed = directory.with_name(f"{directory.name}.old")
    if renamed.exists():
        shutil.rmtree(renamed)
    if directory.exists():
        directory.rename(renamed)
        shutil.rmtree(renamed)


def _try_lock(lock: TextIO) -> bool:
    with suppress(BlockingIOError):
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)  # the kernel releases it when the process ends
        return True
    return False
