"""Starts and stops the nodes that one folder of this machine holds. A shop has one node.

Everything about a cluster is in one directory: `cluster.json`, and the files of each node.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import time
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Self, TextIO

from store_manager import machine_files
from store_manager.errors import NodeError
from store_manager.hosting.node import downloads, lifecycle, nodes, processes, releases, resources
from store_manager.hosting.node.cluster_file import ClusterRecord
from store_manager.hosting.node.errors import AlreadyRunning, translate_file_errors
from store_manager.maintenance.node_files.errors import DataDamaged, damage_error
from store_manager.maintenance.node_files.file_checksums import Inventory

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path

    import psutil

    from store_manager.hosting.node.nodes import Node

DEFAULT_NAME = "store"
DEFAULT_NETWORK = "127.0.0"
DEFAULT_HEAP_MB = 512
DOWN_TIMEOUT_S = 5.0
"""Nodes that stop together wait for each other, so they are killed soon: their commit logs have all that matters."""

LOCK_TIMEOUT_S = 5.0
POLL_S = 0.2


def ignore_progress(_step: str) -> None:
    """Report nothing."""


@dataclass
class LocalCluster:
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
    is_hidden: bool = False

    def __post_init__(self) -> None:
        """Raise NodeError if the number of nodes or the network is not possible; nothing is started or written yet."""
        self.home = self.home.resolve()
        self._initial_nodes()

    @classmethod
    def load(cls, home: Path, name: str = DEFAULT_NAME) -> Self:
        """Return the cluster that an earlier command brought up here; raises NodeError if there is none."""
        directory = machine_files.CLUSTER.named(name).inside(home).path
        record = ClusterRecord.read(machine_files.CLUSTER_RECORD.inside(directory).path)
        return cls(home, record.nodes, name=name, network=record.network, heap_mb=record.heap_mb)

    @property
    def directory(self) -> Path:
        """The directory with everything about this cluster."""
        return machine_files.CLUSTER.named(self.name).inside(self.home).path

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
        return [replace(node, release=releases.RELEASES[record.cassandra], is_hidden=self.is_hidden) for node in found]

    @property
    def release(self) -> releases.Release:
        """The release of Cassandra that nodes start with; raises NodeError if LAB_CASSANDRA does not fit their data."""
        return releases.choose(self._record.cassandra if self._record_path.exists() else None)

    @property
    def addresses(self) -> list[str]:
        """The address of every node."""
        return [node.address for node in self.nodes]

    @property
    def management_hosts(self) -> list[str]:
        """The address and port of every node's management interface (JMX)."""
        return [f"127.0.0.1:{node.jmx_port}" for node in self.nodes]

    def node(self, number: int) -> Node:
        """Return a node by its number; raises NodeError if there is none."""
        for node in self.nodes:
            if node.number == number:
                return node
        raise NodeError(f"There is no node {number}: this cluster has {len(self.nodes)}, counted from 1.")

    def process(self, node: Node) -> psutil.Process | None:
        """Return the process of a node, None if it is not running."""
        return lifecycle.find_process(node)

    def up(self, on_progress: Callable[[str], None] = ignore_progress) -> None:
        """Start all nodes, and return when they see each other and agree on the schema.

        Raises AlreadyRunning, and changes nothing, if any node is running; NodeError if the cluster does not come up.
        Then, or if this is interrupted, the started nodes are killed; only if a node fails that was being replaced, the
        others go on.
        """
        with self._exclusive():
            self._require_same_cluster()
            self._require_stopped()
            self._end_faults()
            java, class_path = self._prepare(self.nodes)
            owner_pid = os.getpid() if self.owned else None
            self._write(replace(self._record, heap_mb=self.heap_mb, owner_pid=owner_pid))
            commands = {node: node.command(java, class_path) for node in self.nodes}
            self._launch({node: command for node, command in commands.items() if not node.stream_from}, on_progress)
            if replacements := {node: command for node, command in commands.items() if node.stream_from}:
                self._launch(replacements, on_progress)  # now that the others run, from which they stream

    def start(self, number: int, on_progress: Callable[[str], None] = ignore_progress) -> None:
        """Start a stopped node, and return when it and the running ones see each other."""
        node = self.node(number)
        with self._exclusive():
            if self.process(node):
                raise AlreadyRunning(f"Node {number} ({node.address}) is already running.")
            self._require_startable(node)
            java, class_path = self._prepare([node])
            self._launch({node: node.command(java, class_path)}, on_progress)

    def down(self) -> None:
        """End all nodes at once, and kill those that take longer than `DOWN_TIMEOUT_S`."""
        with self._exclusive():
            self._end_faults()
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
            if running and not self.is_damaged():
                with suppress(DataDamaged):  # the next start reports it
                    self.check_files()

    def destroy(self) -> None:
        """Delete everything about a cluster that is down; the jars stay."""
        if self.directory.exists():
            with self._exclusive():
                self._require_same_cluster()
                self._require_stopped()
                shutil.rmtree(self.directory)

    def check_files(self, is_interrupted: Callable[[], bool] = bool, *, reads_all: bool = False) -> None:
        """Bring the nodes' inventories up to date. Raises DataDamaged."""
        for node in self.nodes:
            with suppress(OSError):  # on a full disk or after an interruption, the older inventory still holds
                Inventory(node.directory, is_interrupted).update(reads_all=reads_all)

    def is_damaged(self) -> bool:
        """Tell whether the last check has found a damaged file."""
        return any(Inventory(node.directory).findings_path.exists() for node in self.nodes)

    @contextmanager
    def _checking(self, node: Node) -> Iterator[None]:
        """Check a node's files before its start. Raises DataDamaged, also if only Cassandra finds the damage."""
        node.directory.mkdir(exist_ok=True)
        inventory = Inventory(node.directory)
        if node.has_reported_damage():
            inventory.findings_path.touch()  # so every file is read
        inventory.check_before_start()
        try:
            yield
        except NodeError as error:
            if not node.has_reported_damage():
                raise
            inventory.findings_path.touch()
            raise damage_error(f"Cassandra can't read a file, which {node.log_path} names") from error

    def _end_faults(self) -> None:
        """End the faults that outlast a node's process. Only the lab makes such faults."""

    def _require_startable(self, node: Node) -> None:
        """Raise NodeError if the state of the other nodes keeps this one from starting."""

    def _initial_nodes(self) -> list[Node]:
        return nodes.initial_nodes(
            *(self.directory, self.node_count, self.network, self.name, self.heap_mb),
            production_jit=self.production_jit,
        )

    @property
    def _record_path(self) -> Path:
        return machine_files.CLUSTER_RECORD.inside(self.directory).path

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
        """Keep other commands from changing this cluster; raises NodeError if one does not finish soon."""
        with translate_file_errors(self.home), self._open_lock() as lock:
            deadline_s = time.monotonic() + LOCK_TIMEOUT_S
            while not _try_lock(lock):
                if time.monotonic() > deadline_s:
                    raise NodeError(f"Another command is running in {self.directory}: wait for it.")
                time.sleep(POLL_S)
            yield

    def _open_lock(self) -> TextIO:
        self.directory.mkdir(parents=True, exist_ok=True)
        return machine_files.CLUSTER_LOCK.inside(self.directory).open()

    def _require_stopped(self) -> None:
        running = [node.address for node in self.nodes if self.process(node)]
        if running:
            names = ", ".join(running)
            raise AlreadyRunning(f"The cluster in {self.directory} is already running ({names}); nothing was changed.")

    def _require_same_cluster(self) -> None:
        """Raise NodeError if the directory holds a cluster with other initial nodes."""
        if self._record_path.exists() and not self._is_recorded_in(ClusterRecord.read(self._record_path)):
            other = self.load(self.home, self.name)
            raise NodeError(
                f"{self.directory} holds the data of another cluster ({', '.join(other.addresses)}): bring up "
                "that one, or choose another LAB_HOME."
            )

    def _prepare(self, starting: list[Node]) -> tuple[Path, list[Path]]:
        """Return the path of Java and the jars; raises NodeError if this machine lacks anything that the nodes need."""
        resources.require_memory(starting)
        resources.require_disk_space(self.directory, starting)
        for node in starting:
            for address, port in node.endpoints:
                resources.require_free_port(address, port)
        jar_directory = self.jar_directory or machine_files.JARS.inside(self.home).path
        # Resolved, because an archive of their classes is for jars of exactly these paths.
        return downloads.fetch(jar_directory.resolve(), self.release)

    def _launch(self, commands: dict[Node, list[str]], on_progress: Callable[[str], None]) -> None:
        owner_pid = ClusterRecord.read(self._record_path).owner_pid
        with ExitStack() as checks:
            for node in commands:
                checks.enter_context(self._checking(node))
            lifecycle.launch(commands, self.nodes, owner_pid, on_progress)
        if any(node.stream_from for node in commands):
            self._write(replace(self._record, replacing=()))


def _try_lock(lock: TextIO) -> bool:
    with suppress(BlockingIOError):
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)  # the kernel releases it when the process ends
        return True
    return False
