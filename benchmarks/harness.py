"""What the benchmarks share: a cluster with a keyspace, tables of figures, and a description of the run."""

from __future__ import annotations

import json
import os
import platform
import re
import shlex
import sys
import sysconfig
import uuid
from contextlib import closing, contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import psutil
from rich import box
from rich.table import Table

from store_manager import logs
from store_manager.database.connections import open_database
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node.clusters import DEFAULT_HEAP_MB
from store_manager.schema.syncs import sync
from store_manager.settings import Settings

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

NETWORK = "127.0.10"
LAB = Path(__file__).parent.parent / ".lab"
LOAD_AT_START = os.getloadavg()
TABLE_WIDTH = 200
"""Also where the output is not a terminal."""


@contextmanager
def new_cluster(
    name: str,
    nodes: int,
    *,
    network: str = NETWORK,
    heap_mb: int = DEFAULT_HEAP_MB,
    production_jit: bool = False,
    on_progress: Callable[[str], None] = lambda _step: None,
) -> Iterator[Cluster]:
    """Start an empty cluster, and delete it at the end; for `production_jit` see `hosting.node.nodes.Node`.

    With BENCHMARK_CLUSTER in the environment, the cluster of that name is used instead, and left running: for short
    runs, most of whose time would go into starting nodes.
    """
    if running := os.environ.get("BENCHMARK_CLUSTER"):
        cluster = Cluster.load(LAB, running)
        for node in cluster.nodes:  # the run before may have ended with a dead one
            if cluster.process(node) is None:
                cluster.start(node.number)
        yield cluster
        return
    cluster = Cluster(
        LAB, nodes, name=name, network=network, heap_mb=heap_mb, owned=True, production_jit=production_jit
    )
    cluster.destroy()
    cluster.up(on_progress)
    try:
        yield cluster
    finally:
        cluster.down()
        cluster.destroy()


def create_keyspace(cluster: Cluster) -> Settings:
    """Create a keyspace with all tables of the store, and return the settings to use it.

    On a BENCHMARK_CLUSTER, BENCHMARK_KEYSPACE may name it. If that one exists, it is used with the rows that it has.
    """
    shared = os.environ.get("BENCHMARK_CLUSTER") and os.environ.get("BENCHMARK_KEYSPACE")
    logs.configure("WARNING", "console")  # so that the output shows the figures
    settings = replace(
        Settings(),
        cassandra_hosts=tuple(cluster.addresses),
        cassandra_keyspace=shared or f"bench_{uuid.uuid4().hex[:10]}",
        cassandra_replication_factor=min(3, len(cluster.addresses)),
    )
    with closing(open_database(settings)) as database:
        sync(database, settings)
    return settings


@contextmanager
def new_keyspace(name: str, host: str | None, nodes: int = 1) -> Iterator[Settings]:
    """Make a keyspace for a run: on a new cluster of this name, or on a node that runs already, until the end."""
    if host is None:
        with new_cluster(name, nodes) as cluster:
            yield create_keyspace(cluster)
        return
    logs.configure("WARNING", "console")
    keyspace = f"bench_{uuid.uuid4().hex[:10]}"
    settings = Settings(cassandra_hosts=(host,), cassandra_keyspace=keyspace, cassandra_replication_factor=1)
    with closing(open_database(settings)) as database:
        try:
            sync(database, settings)
            yield settings
        finally:
            database.raw.execute(f"DROP KEYSPACE IF EXISTS {keyspace}", timeout=60)


def new_table(*headings: str) -> Table:
    """Return an empty table that is printed as Markdown."""
    table = Table(box=box.MARKDOWN)
    for heading in headings:
        table.add_column(heading, justify="left" if heading in {"strategy", "call"} else "right", no_wrap=True)
    return table


def format_markdown(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table as the documents have it."""
    head, *body = (f"| {' | '.join(cells)} |" for cells in (headings, *rows))
    return "\n".join([head, f"{'|---' * len(headings)}|", *body])


def describe_run() -> dict[str, Any]:
    """Return the command, the date and the machine of this run."""
    program = Path(sys.argv[0])
    module = program.parent.name if program.stem == "__main__" else program.stem
    return {
        "command": shlex.join(["python", "-m", f"benchmarks.{module}", *sys.argv[1:]]),
        "date": datetime.now(UTC).isoformat(timespec="seconds"),
        "processor": _processor(),
        "cores": os.cpu_count(),
        "memory_gib": round(psutil.virtual_memory().total / 2**30, 1),
        "python": platform.python_version(),
        "python_build": _describe_python_build(),
        "load_before": [round(load, 2) for load in LOAD_AT_START],
    }


def format_run() -> str:
    """Return the description of this run as lines of text."""
    return "\n".join(f"{name}: {value}" for name, value in describe_run().items())


def write_json(path: str, rows: list[dict[str, Any]], **summary: Any) -> None:
    """Write the measurements and their summary, with the description of this run."""
    target = Path(path)
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text(json.dumps({**describe_run(), **summary, "rows": rows}, indent=1) + "\n", encoding="utf-8")


def _describe_python_build() -> str:
    """Return the compiler, and those options of Python's build that bear on its speed."""
    names = "enable-optimizations|with-lto|enable-bolt|with-tail-call|enable-experimental|enable-shared|with-pydebug"
    found = re.findall(rf"--(?:{names})[\w=-]*", sysconfig.get_config_var("CONFIG_ARGS") or "")
    return f"{platform.python_compiler()}, {' '.join(found) or 'no option that bears on speed'}"


def _processor() -> str:
    try:
        lines = Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines()
    except OSError:
        return platform.processor()
    return next((line.split(": ", 1)[1] for line in lines if line.startswith("model name")), platform.machine())
