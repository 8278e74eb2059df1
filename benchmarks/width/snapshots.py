"""Keeps each shop as the files of a stopped node, in the user's cache folder, and starts throw-away copies of it.

Each version of the code has its own snapshots, which its own services have written. Those of this checkout follow its
changes: every copy gets a schema sync and the background jobs, and replaces the snapshot if that was costly. A shop
whose last sale is over `MAX_AGE_DAYS` old is written again, because pages and reports show the latest days.
"""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import subprocess
import sys
import time
from contextlib import closing, contextmanager
from datetime import UTC, date, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, NamedTuple

import click

from benchmarks import checkouts
from benchmarks.harness import LAB
from benchmarks.server_processes import CLI, ChaosError
from benchmarks.width.shops import Shop
from store_manager import machine_files
from store_manager.database.connections import open_database
from store_manager.hosting.lab.clusters import Cluster
from store_manager.settings import Settings, to_environment

if TYPE_CHECKING:
    from collections.abc import Iterator

NETWORK, HEAP_MB = "127.0.14", 1024
MAX_AGE_DAYS = 6
"""With more, `Shop.open_month` might close by itself."""

MAX_CATCH_UP_CPU_S = 20.0
POLL_S = 1.0
PATIENCE = {
    **{f"CASSANDRA_{name}_S": "50" for name in ("CONNECT_TIMEOUT", "READ_TIMEOUT", "WRITE_TIMEOUT", "HEARTBEAT")},
    "REQUEST_TIMEOUT_S": "50",
    "ORDER_PENDING_LIMIT_S": "600",
}
"""The settings while a shop is prepared, so that a busy machine does not end half an hour's work."""

KEYSPACE = "width"
DATA, DESCRIPTION = "data", "shop.json"


class Copy(NamedTuple):
    """A running copy of a shop. `directory` is deleted with it, and has room for a run's own files."""

    cluster: Cluster
    settings: Settings
    shop: Shop
    checkout: Path
    directory: Path

    def cli(self, code: str = CLI) -> str:
        """Return Python code that runs with the checkout's modules, and keeps its machine's files in `directory`."""
        return _isolate(self.checkout, self.directory, code)


def find_cache() -> Path:
    """Return the folder of all snapshots."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "store-manager", "width")


@contextmanager
def open_copy(size: str, checkout: Path = checkouts.ROOT, *, network: str = NETWORK) -> Iterator[Copy]:
    """Start a node with a copy of the shop of this size, ready for the code of a checkout. Raises `ChaosError`.

    A missing or outdated snapshot is written first. Copies that run at the same time need different networks.
    """
    snapshot = find_cache() / f"{size}-{'current' if checkout == checkouts.ROOT else checkout.name}"
    snapshot.parent.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(prefix="copy-", dir=snapshot.parent) as name:
        directory = Path(name)
        cluster = _define_cluster(directory, network)
        settings = Settings(
            cassandra_hosts=tuple(cluster.addresses),
            cassandra_jmx_hosts=tuple(cluster.management_hosts),
            cassandra_keyspace=KEYSPACE,
            cassandra_replication_factor=1,
        )
        try:
            with _lock(snapshot):
                if _is_usable(snapshot):
                    shutil.copytree(snapshot / DATA, cluster.nodes[0].directory / DATA)
                    shutil.copy(snapshot / DESCRIPTION, directory)
                else:
                    click.echo(f"Writing the {size} shop into {snapshot}", err=True)
                    _write(size, checkout, cluster, settings)
                    _keep(cluster, settings, snapshot)
            cluster.up()
            if _bring_forward(checkout, directory, settings) > MAX_CATCH_UP_CPU_S:
                with _lock(snapshot):
                    _keep(cluster, settings, snapshot)
                cluster.up()
            yield Copy(cluster, settings, _read_shop(directory), checkout, directory)
        finally:
            cluster.down()


def _define_cluster(home: Path, network: str) -> Cluster:
    jars = machine_files.JARS.inside(LAB).path
    return Cluster(home, 1, "width", network, HEAP_MB, owned=True, jar_directory=jars, production_jit=True)


@contextmanager
def _lock(snapshot: Path) -> Iterator[None]:
    with snapshot.with_name(f"{snapshot.name}.lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def _read_shop(directory: Path) -> Shop:
    return Shop(**json.loads((directory / DESCRIPTION).read_text(encoding="utf-8")))


def _is_usable(snapshot: Path) -> bool:
    try:
        last_day = date.fromisoformat(_read_shop(snapshot).last_day)
    except FileNotFoundError, TypeError:  # the latter if `Shop` has other fields now
        return False
    return (datetime.now(UTC).date() - last_day).days <= MAX_AGE_DAYS


def _write(size: str, checkout: Path, cluster: Cluster, settings: Settings) -> None:
    cluster.up()
    _run(_isolate(checkout, cluster.home, CLI), settings, "schema", "sync")
    story = _isolate(checkout, cluster.home, _call_story("write"))
    _run(story, settings, size, str(cluster.home / DESCRIPTION), shows_progress=True)


def _bring_forward(checkout: Path, home: Path, settings: Settings) -> float:
    """Sync the schema, let the background jobs catch up, and return the seconds of CPU time that they used."""
    before_s = os.times().children_user
    _run(_isolate(checkout, home, CLI), settings, "schema", "sync")
    _run(_isolate(checkout, home, _call_story("catch_up")), settings)
    return os.times().children_user - before_s


def _keep(cluster: Cluster, settings: Settings, snapshot: Path) -> None:
    """Stop the node, and make its files the snapshot. No copy should begin with a commit log or a compaction."""
    cluster.stop(1)
    cluster.start(1)
    with closing(open_database(settings)) as database:
        while database.raw.execute("SELECT task_id FROM system_views.sstable_tasks").one():
            time.sleep(POLL_S)
    cluster.stop(1)
    unfinished = cluster.home / "snapshot"
    shutil.copytree(cluster.nodes[0].directory / DATA, unfinished / DATA, ignore=shutil.ignore_patterns("snapshots"))
    shutil.copy(cluster.home / DESCRIPTION, unfinished)
    shutil.rmtree(snapshot, ignore_errors=True)
    unfinished.rename(snapshot)


def _call_story(function: str) -> str:
    """Return code that calls a function of this version's `story`, with the store of the checkout that runs it."""
    return (
        f"import store_manager; sys.path[0] = {str(checkouts.ROOT)!r}\n"
        f"from benchmarks.width import story; story.{function}(*sys.argv[1:])"
    )


def _isolate(checkout: Path, home: Path, code: str) -> str:
    return checkouts.cli_of(checkout, f"os.environ['LAB_HOME'] = {str(home)!r}\n{code}")


def _run(code: str, settings: Settings, *arguments: str, shows_progress: bool = False) -> None:
    command = [sys.executable, "-c", code, *arguments]
    environment = os.environ | to_environment(settings) | PATIENCE
    done = subprocess.run(command, env=environment, capture_output=not shows_progress, text=True, check=False)  # noqa: S603
    if done.returncode:
        raise ChaosError(f"The shop could not be prepared. {done.stderr or 'See above.'}")
