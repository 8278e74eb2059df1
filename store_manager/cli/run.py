"""`store-manager run` and `reset`: the whole store on this machine, on Cassandra nodes of its own."""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from contextlib import closing, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

import click
from rich.console import Console

from store_manager import logs, readiness
from store_manager.cluster import replication
from store_manager.database import connections
from store_manager.lab import jars, owners
from store_manager.lab.clusters import Cluster
from store_manager.lab.errors import LabError
from store_manager.lab.nodes import CQL_PORT, DATA_CENTER, MAX_NODES
from store_manager.schema.syncs import describe_progress, sync
from store_manager.server import main as server
from store_manager.services.common import upgrades
from store_manager.services.indexes import former_words
from store_manager.services.upkeep import finishing_upgrades, samples
from store_manager.settings import Settings, load

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

READY_TIMEOUT_S = 60.0
POLL_S = 0.2

console = Console(stderr=True, highlight=False)


@click.command()
@click.option(
    "--nodes", type=click.IntRange(1, MAX_NODES), default=1, show_default=True, help="Number of Cassandra nodes."
)
@click.option("--die-with-parent", is_flag=True, help="Exit when the parent process exits.")
def run(nodes: int, *, die_with_parent: bool) -> None:
    """Start the store with its own Cassandra nodes; Ctrl-C stops everything.

    If CASSANDRA_HOSTS is set in the environment, the store uses that cluster instead, loads no sample data into it,
    and leaves it running. LAB_CASSANDRA=5.0 chooses Cassandra 5.0 for new nodes. On a terminal, it logs only warnings
    and errors, unless LOG_LEVEL is set.
    """
    if sys.platform != "linux":
        raise LabError(
            "`store-manager run` needs Linux, whose kernel ends the nodes together with the store; elsewhere, use "
            "WSL 2, the development container, or Docker: docker compose -f compose/one-node.yml up --build"
        )
    if die_with_parent:
        owners.die_with_parent(os.getppid())
    owners.hang_up_with_terminal()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    is_on_terminal = sys.stderr.isatty()
    settings = load(log_format="console", log_level="WARNING") if is_on_terminal else load()
    # Both can fail, so they come before the nodes, which take long to start.
    settings.check_certificate()
    server.find_address(settings.http_host, settings.http_port)
    with _cassandra(settings, nodes) as store_settings:
        logs.configure("ERROR" if settings.log_level == "ERROR" else "WARNING", settings.log_format)
        _prepare(store_settings)
        if is_on_terminal:
            logs.muted_warnings.add("database_warning")  # each worker would repeat them when it connects
        threading.Thread(target=_announce, args=(store_settings,), daemon=True).start()
        server.serve(store_settings)


@contextmanager
def _cassandra(settings: Settings, nodes: int) -> Iterator[Settings]:
    """Start the nodes, yield the settings to use them, and stop them when the store ends."""
    if not _uses_own_nodes():
        yield settings
        return
    if settings.cassandra_hosts != Settings().cassandra_hosts:
        console.print("`run` starts its own nodes. For the CASSANDRA_HOSTS of .env, use `store-manager serve`.")
    cluster = _cluster(nodes)
    # Apart from `up`: its progress bar can't be inside another one.
    jars.fetch(_home() / "jars", jars.read_lock_file(cluster.release), console)
    with _progress("Cassandra") as report:
        cluster.up(report)
    try:
        yield replace(
            settings,
            cassandra_hosts=tuple(cluster.addresses),
            cassandra_port=CQL_PORT,
            cassandra_datacenter=DATA_CENTER,
            cassandra_replication_factor=min(nodes, settings.cassandra_replication_factor),
            # These nodes have neither TLS nor users, whatever `.env` says of another cluster.
            cassandra_tls=False,
            cassandra_tls_ca="",
            cassandra_tls_cert="",
            cassandra_tls_key="",
            cassandra_username="",
            cassandra_password="",
        )
    finally:
        with _progress("Stopping Cassandra"):
            cluster.down()


def _uses_own_nodes() -> bool:
    return not os.environ.get("CASSANDRA_HOSTS")


@contextmanager
def _progress(title: str) -> Iterator[Callable[[str], None]]:
    """Yield a function that shows a step: on a terminal each one replaces the last, elsewhere each is a line."""
    if not console.is_terminal:
        console.print(title)
        yield console.print
        return
    with console.status(title) as status:
        yield status.update


def _cluster(nodes: int) -> Cluster:
    cluster = Cluster(_home(), nodes, name=f"store-{nodes}", owned=True)
    # The optimizing compiler slows a start, and pays off in a shop that stays. Several nodes would compile all at once.
    return replace(cluster, production_jit=nodes == 1 and cluster.directory.is_dir())


def _home() -> Path:
    return Path(os.environ.get("LAB_HOME") or ".lab")


def _prepare(settings: Settings) -> None:
    """Sync the schema with the Models; on the first start of the store's own nodes, also load the sample data."""
    with closing(connections.connect(settings)) as database:
        with _progress("Schema") as report:
            synced = sync(
                database, settings, on_progress=lambda progress: report(f"Schema: {describe_progress(progress)}")
            )
        if not synced.was_empty:
            if _uses_own_nodes() and not upgrades.read():  # these nodes have no other server, so no old one
                former_words.catch_up()
                finishing_upgrades.finish()
            return
        if not _uses_own_nodes():
            console.print("The store is empty. `store-manager sample` loads sample data.")
            return
        if len(settings.cassandra_hosts) > 1:
            with _progress("Replication of Cassandra's own keyspaces"):
                replication.apply(database, replication.plan(database, settings.cassandra_keyspace))
        database.prepare()
        with _progress("Sample") as report:
            for line in samples.load(settings.store_currency):
                report(f"Sample: {line}")


def _announce(settings: Settings) -> None:
    """Print the address of Swagger as soon as the service is ready."""
    deadline_s = time.monotonic() + READY_TIMEOUT_S
    while time.monotonic() < deadline_s:
        if readiness.is_ready(settings, POLL_S * 5):
            console.print(f"The store is ready: [bold]{settings.http_url}/[/bold]   (Ctrl-C stops it)")
            return
        time.sleep(POLL_S)


@click.command()
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Only the data of `run` with this number of nodes.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
def reset(nodes: int | None, *, yes: bool) -> None:
    """Delete all data of `store-manager run`; the downloaded Cassandra stays."""
    counts = [nodes] if nodes else range(1, MAX_NODES + 1)
    clusters = [cluster for cluster in map(_cluster, counts) if cluster.directory.is_dir()]
    if not clusters:
        click.echo("There is no data to remove.")
        return
    if not yes:
        click.confirm(f"Remove all data in {', '.join(str(cluster.directory) for cluster in clusters)}?", abort=True)
    for cluster in clusters:
        cluster.destroy()
        click.echo(f"Removed {cluster.directory}.")
