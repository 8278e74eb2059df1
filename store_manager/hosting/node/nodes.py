"""One node: its addresses, its configuration files and its command line."""

from __future__ import annotations

import json
import os
import platform
import re
import sys
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING
from xml.sax.saxutils import escape

from store_manager import machine_files
from store_manager.errors import NodeError
from store_manager.hosting.node import java as runtimes
from store_manager.hosting.node import releases, safe_settings
from store_manager.maintenance.node_files import commit_logs
from store_manager.utils.token_ring import FIRST_TOKEN, RING_SIZE

if TYPE_CHECKING:
    import ssl
    from pathlib import Path

JAVA_AGENT_PREFIX = "jamm-"
"""How the file name of the jar begins with which Cassandra measures objects in memory."""


CQL_PORT = int(os.environ.get("LAB_CQL_PORT") or 9042)  # an upgrade checks its copy on another port
STORAGE_PORT = 7010 if sys.platform == "darwin" else 7000  # AirPlay has 7000
JMX_PORT_BASE = 17190
GID_BASE = 52000
MAX_NODES = 9
DATA_CENTER = "dc1"
SECOND_DATA_CENTER = "dc2"
LOG_TAIL_LINES = 8

SMALL_STACK = ("-Xss256k",) if platform.machine() == "x86_64" else ()
"""On ARM, Java's smallest stack depends on the system, so the default stays."""

SMALL_HEAP = ("-Xms64M", "-XX:MinHeapFreeRatio=20", "-XX:MaxHeapFreeRatio=40")
"""A single node's heap starts small, grows with the live data, and shrinks again. A fixed heap fills up with garbage.

The nodes of a cluster have a fixed heap. Each step of growth stops a node for a full collection, and a node that
returns would take these steps while it receives the writes that it missed.
"""

MODEST_INLINING = (
    *("-XX:MaxInlineLevel=3", "-XX:FreqInlineSize=50", "-XX:InlineSmallCode=500"),
    *("-XX:LoopUnrollLimit=0", "-XX:-DoEscapeAnalysis"),
)
"""The second compiler (C2) makes smaller code. It then works for 15 s after a start, and not for 50 s.

Its default code is faster, but makes up for that time only after about 25,000 sales.
"""

JAVA_EXPORTS = (
    *("java.base/jdk.internal.misc", "java.base/jdk.internal.ref", "java.base/sun.nio.ch"),
    "java.management.rmi/com.sun.jmx.remote.internal.rmi",
    *("java.rmi/sun.rmi.registry", "java.rmi/sun.rmi.server"),
    "java.sql/java.sql",
)
JAVA_OPENS = (
    *("java.base/java.lang.module", "java.base/jdk.internal.loader", "java.base/jdk.internal.ref"),
    *("java.base/jdk.internal.reflect", "java.base/jdk.internal.math", "java.base/jdk.internal.module"),
    "java.base/jdk.internal.util.jar",
    "jdk.management/com.sun.management.internal",
)

BACKGROUND_THREADS = ("MemtableFlush", "PerDiskMemtable", "CompactionExec", "NonPeriodicTask", "PaxosRepair", "Stream")
"""Name prefixes of the threads that are busy while a node joins or is replaced.

First each node records for each table that its Paxos state is repaired, which writes, compacts and deletes dozens of
small files; then it streams. On processors that the nodes share, requests would have to wait for that.
"""

SINGLE_NODE_FLAGS = (
    "-Dcassandra.skip_wait_for_gossip_to_settle=0",
    "-Dcassandra.ring_delay_ms=1000",
    "-Dcassandra.gossip_quarantine_delay_ms=60000",  # as without the short ring delay, for a node that joins later
    "-Dcassandra.shutdown_announce_in_ms=0",
)
"""A single node has no others to wait for, at its start or at its shutdown."""

SMALL_POOLS = (
    "-Dio.netty.allocator.maxOrder=6",  # Netty takes memory in pieces of 512 KiB, not 16 MiB
    "-Dcassandra.dehr_stripe_count=1",  # one copy of each table's histograms
)
"""These save memory that holds no data. The pools of threads keep their size, because requests hold threads while
they wait for a node that hangs.
"""

FEWER_OVERHEAD_SAMPLES = "-Dcassandra.memtable_row_overhead_computation_step=1000"
"""At its start, Cassandra creates rows to measure their overhead in memory: 100,000 of them by default.

A thousand give the same result (172 bytes), and the node starts in a third less time.
"""

COARSE_CLOCK = "-Dcassandra.approximate_time_precision_ms=20"
"""How often the clock is updated that tells whether a message has expired; the default is 2 ms.

That took three quarters of an idle node's processor time, and a fifth of that of three nodes at ten requests a second.
"""

LOGBACK = """\
<configuration>
  <appender name="FILE" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>{file}</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.FixedWindowRollingPolicy">
      <fileNamePattern>{file}.%i</fileNamePattern><minIndex>1</minIndex><maxIndex>3</maxIndex>
    </rollingPolicy>
    <triggeringPolicy class="ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy">
      <maxFileSize>10MB</maxFileSize>
    </triggeringPolicy>
    <encoder><pattern>%-5level [%thread] %date{{ISO8601}} %F:%L - %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="FILE"/></root>
</configuration>
"""


@dataclass(frozen=True)
class Node:
    """One node of a cluster; `number` counts from 1, `directory` holds everything that it writes.

    A `joining` node is one that was added to a running cluster, from which it streams its data at its first start. A
    node with `stream_from` replaces the dead node at its address, and streams that one's data from these addresses.
    With `production_jit` the Java runtime optimizes as in production, which pays off only if the node runs for long.
    A single node `on_localhost` has ports of its own instead of an address, because macOS has only 127.0.0.1.
    """

    number: int
    network: str
    directory: Path
    cluster_name: str
    seeds: tuple[str, ...]
    heap_mb: int
    initial_token: int | None = None
    joining: bool = False
    stream_from: tuple[str, ...] = ()
    production_jit: bool = False
    datacenter: str = DATA_CENTER
    release: releases.Release = releases.DEFAULT
    is_hidden: bool = False
    """Whether it has another CQL port, so that no command finds it."""
    on_localhost: bool = False

    @property
    def address(self) -> str:
        """The loopback address that it listens on."""
        return "127.0.0.1" if self.on_localhost else f"{self.network}.{self.number}"

    @property
    def cql_port(self) -> int:
        """The port for clients."""
        return self.jmx_port + 3000 if self.on_localhost or self.is_hidden else CQL_PORT

    @property
    def storage_port(self) -> int:
        """The port for other nodes."""
        return self.jmx_port + 6000 if self.on_localhost else STORAGE_PORT

    @property
    def jmx_port(self) -> int:
        """Its JMX port, which no other node has: Cassandra opens it on 127.0.0.1, whatever the node's address."""
        return JMX_PORT_BASE + 10 * int(self.network.rpartition(".")[2]) + self.number

    @property
    def gid(self) -> int:
        """The group id that its process runs under if root starts it; no other node has it."""
        return GID_BASE + 10 * int(self.network.rpartition(".")[2]) + self.number

    @property
    def endpoints(self) -> tuple[tuple[str, int], ...]:
        """Every address and port that it opens."""
        return (self.address, self.cql_port), (self.address, self.storage_port), ("127.0.0.1", self.jmx_port)

    @property
    def process_path(self) -> Path:
        """The file that records its process."""
        return machine_files.NODE_PROCESS.inside(self.directory).path

    @property
    def stop_mark_path(self) -> Path:
        """The file that exists while it is stopped on purpose."""
        return machine_files.NODE_STOPPED.inside(self.directory).path

    @property
    def log_path(self) -> Path:
        """Cassandra's log."""
        return self.directory / "logs" / "system.log"

    @property
    def console_path(self) -> Path:
        """The output of its process, such as errors of the Java runtime."""
        return self.directory / "logs" / "console.log"

    @property
    def process_marker(self) -> str:
        """The argument by which its process is recognized."""
        return f"-Dcassandra.storagedir={self.directory}"

    @property
    def streaming_timeout_s(self) -> float:
        """How much longer its start may take, because its data come over a real network."""
        return 0

    def make_tls(self) -> ssl.SSLContext | None:
        """Return what a client needs to reach it. On loopback, it needs nothing."""
        return None

    def write_files(self) -> None:
        """Write its configuration files, and create the directories that Cassandra expects."""
        for name in ("conf", "logs", "tmp", "triggers"):
            (self.directory / name).mkdir(parents=True, exist_ok=True)
        conf = self.directory / "conf"
        # JSON is valid YAML, and needs no library.
        conf.joinpath("cassandra.yaml").write_text(json.dumps(self._settings(), indent=2), encoding="utf-8")
        conf.joinpath("logback.xml").write_bytes(os.fsencode(LOGBACK.format(file=escape(str(self.log_path)))))
        rack = f"dc={self.datacenter}\nrack=rack1\n"
        conf.joinpath("cassandra-rackdc.properties").write_text(rack, encoding="utf-8")

    def command(self, java: Path, jars: list[Path]) -> list[str]:
        """Return the command line that runs it in the foreground."""
        class_path = ":".join(str(jar) for jar in jars)
        main = "org.apache.cassandra.service.CassandraDaemon"
        flags = [*runtimes.list_flags(java), *self._java_flags(jars), *self._cassandra_flags()]
        return [str(java), *flags, "-cp", class_path, main]

    def log_tail(self) -> str:
        """Return the last lines of its output and its log, for errors about a failed start."""
        tails = [_read_tail(path) for path in (self.console_path, self.log_path)]
        return "\n".join(tail for tail in tails if tail) or f"{self.address} left no log."

    def has_reported_damage(self) -> bool:
        """Tell whether its last process has ended because of a damaged file."""
        return bool(re.search("CorruptSSTableException|CommitLogRe(ad|play)Exception", self.log_tail()))

    def _java_flags(self, jars: list[Path]) -> list[str]:
        agent = next(jar for jar in jars if jar.name.startswith(JAVA_AGENT_PREFIX))
        class_archive = machine_files.CLASS_ARCHIVE.inside(agent.parent).path
        has_archive = self.release == releases.DEFAULT and class_archive.exists()
        return [
            f"-javaagent:{agent}",
            f"-Xmx{self.heap_mb}M",
            *(SMALL_HEAP if self._is_single else (f"-Xms{self.heap_mb}M",)),
            "-Xmn32M" if self._is_single else "-Xmn48M",
            *SMALL_STACK,
            "-XX:+UseSerialGC",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:-UsePerfData",
            # The first compiler alone (C1). Measured: a start takes a third less work, and the first 14,000 statements
            # half; with the second compiler (C2) they take a quarter less, but only from the 80,000th on.
            *(MODEST_INLINING if self.production_jit else ("-XX:TieredStopAtLevel=1",)),
            # The jars' checksums were just verified, so their bytecode needs no verification.
            "-XX:-BytecodeVerificationRemote",
            *((f"-XX:SharedArchiveFile={class_archive}",) if has_archive else ()),
            f"-XX:ErrorFile={self.directory}/logs/hs_err_%p.log",
            f"-Djava.io.tmpdir={self.directory}/tmp",  # noqa: S108 (the node's own)
            "-Djava.net.preferIPv4Stack=true",
            "-Djdk.attach.allowAttachSelf=true",
            *(f"--add-exports={package}=ALL-UNNAMED" for package in JAVA_EXPORTS),
            *(f"--add-opens={package}=ALL-UNNAMED" for package in JAVA_OPENS),
        ]

    def _cassandra_flags(self) -> list[str]:
        conf = self.directory / "conf"
        return [
            self.process_marker,
            "-Dcassandra-foreground=yes",
            f"-Dcassandra.config={conf.joinpath('cassandra.yaml').as_uri()}",
            f"-Dcassandra-rackdc.properties={conf.joinpath('cassandra-rackdc.properties').as_uri()}",
            f"-Dlogback.configurationFile={conf / 'logback.xml'}",
            f"-Dcassandra.triggers_dir={self.directory}/triggers",
            f"-Dcassandra.jmx.local.port={self.jmx_port}",
            FEWER_OVERHEAD_SAMPLES,
            COARSE_CLOCK,
            *SMALL_POOLS,
            *((f"-Dcassandra.replace_address_first_boot={self.address}",) if self.stream_from else ()),
            *(SINGLE_NODE_FLAGS if self._is_single else ()),
        ]

    @property
    def _streams(self) -> bool:
        return self.joining or bool(self.stream_from)

    @property
    def _is_single(self) -> bool:
        return self.seeds == (self.address,)

    def _settings(self) -> dict[str, object]:
        # A node that is its own seed would not stream, so a replacement's seeds are the others.
        seeds = [{"seeds": ",".join(self.stream_from or self.seeds)}]
        token = {} if self.initial_token is None else {"initial_token": str(self.initial_token)}
        return {
            "cluster_name": self.cluster_name,
            "listen_address": self.address,
            "rpc_address": self.address,
            "native_transport_port": self.cql_port,
            "storage_port": self.storage_port,
            "seed_provider": [{"class_name": "org.apache.cassandra.locator.SimpleSeedProvider", "parameters": seeds}],
            "endpoint_snitch": "GossipingPropertyFileSnitch",
            "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner",
            "num_tokens": 1,
            **token,
            "auto_bootstrap": self._streams,
            **safe_settings.SETTINGS,
            # A read scans a block of this size to find its first row. With 4.1's 64 KiB, a search costs twice as much.
            "column_index_size": "4KiB",
            # `repaired` purges Paxos state only once it is repaired, for which a cluster needs several nodes.
            "paxos_state_purging": "legacy" if len(self.seeds) == 1 else "repaired",
            # These have no conditional writes, so a joining node need not wait until their Paxos state is repaired.
            "skip_paxos_repair_on_topology_change_keyspaces": ["system_auth", "system_distributed", "system_traces"],
            "authenticator": "AllowAllAuthenticator",
            "authorizer": "AllowAllAuthorizer",
            "materialized_views_enabled": False,
            "sasi_indexes_enabled": False,
            "user_defined_functions_enabled": False,
            # Snapshots of dropped tables would fill the disk.
            "auto_snapshot": False,
            **self._memory_settings(),
            **self.release.settings,
        }

    def _memory_settings(self) -> dict[str, object]:
        memtables_mib = max(32, self.heap_mb // (16 if self._is_single else 8))
        return {
            # On the heap, each table with a row takes a whole MiB. A fixed heap has that room anyway.
            "memtable_allocation_type": "offheap_objects" if self._is_single else "heap_buffers",
            "memtable_heap_space": f"{memtables_mib}MiB",
            "memtable_offheap_space": f"{memtables_mib}MiB",
            "file_cache_size": "32MiB",
            "networking_cache_size": "32MiB",
            "key_cache_size": "8MiB",
            "counter_cache_size": "4MiB",
            "row_cache_size": "0MiB",
            "commitlog_segment_size": f"{commit_logs.SEGMENT_MIB}MiB",
            "commitlog_total_space": "256MiB",
        }


def _read_tail(path: Path) -> str:
    text = path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""
    # Frames of stack traces are left out: they would push out the message that explains the error.
    lines = [line for line in text.splitlines() if not line.lstrip().startswith(("at ", "... "))]
    return "\n".join([f"The end of {path}:", *lines[-LOG_TAIL_LINES:]]) if lines else ""


def initial_nodes(
    directory: Path, count: int, network: str, cluster_name: str, heap_mb: int, *, production_jit: bool = False
) -> list[Node]:
    """Return the nodes that a cluster is created with: all are seeds, and their tokens are evenly spaced.

    Raises NodeError if the count or the network is not possible.
    """
    if not 1 <= count <= MAX_NODES:
        raise NodeError(f"A lab cluster has 1 to {MAX_NODES} nodes, not {count}.")
    third_byte = re.fullmatch(r"127\.0\.(\d{1,3})", network)
    if not third_byte or int(third_byte.group(1)) > 255:  # noqa: PLR2004
        raise NodeError(f"The lab's network is one of 127.0.0 to 127.0.255, not {network}.")
    seeds = tuple(f"{network}.{number}" for number in range(1, count + 1))
    return [
        Node(
            number=number,
            network=network,
            directory=machine_files.NODE.named(number).inside(directory).path,
            cluster_name=cluster_name,
            seeds=seeds,
            heap_mb=heap_mb,
            initial_token=FIRST_TOKEN + (number - 1) * (RING_SIZE // count),
            production_jit=production_jit,
        )
        for number in range(1, count + 1)
    ]


def joining_node(initial: Node, number: int, token: int) -> Node:
    """Return a node that joins the cluster of an initial node later, with this token; it is no seed."""
    directory = initial.directory.with_name(machine_files.NODE.named(number).name)
    return replace(initial, number=number, directory=directory, initial_token=token, joining=True)


def second_datacenter_node(joining: Node) -> Node:
    """Return a joining node as one of the second data centre, which starts empty: a rebuild brings its data."""
    return replace(joining, datacenter=SECOND_DATA_CENTER, joining=False)


def replacing_node(node: Node, stream_from: tuple[str, ...]) -> Node:
    """Return an empty node that replaces a dead one at its address, and streams its data from these addresses."""
    return replace(node, stream_from=stream_from)
