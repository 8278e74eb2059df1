"""How fast `store-manager import` brings in products with their stock, and how much memory it needs.

Each version runs its own command, in its own keyspace on one node. Its report must count every row as new.
"""

from __future__ import annotations

import statistics
from contextlib import ExitStack
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

import click
from cassandra.cluster import Cluster

from benchmarks import checkouts, harness
from benchmarks.command_costs import Cost, measure_command


def write_catalogue(path: Path, rows: int) -> str:
    """Write new products with their stock, and return the path."""
    prefix = uuid4().int % 10**6
    with path.open("w") as file:
        file.write("SKU,Name,Price,Category,In stock\n")
        file.writelines(f"P{prefix}-{n},Blue mug {n},{n % 90}.50,Shelf {n % 10},{n % 50 + 1}\n" for n in range(rows))
    return str(path)


@click.command()
@click.option("--host", help="The loopback address of a running Cassandra. By default, a node is started.")
@click.option("--rows", default=1_000)
@click.option("--rounds", default=3)
@click.option("--preview-rows", default=0, help="The size of one more file, which is only previewed.")
@click.option("--against", help="A commit or a checkout's directory, from version 1.0.0 on.")
def main(host: str | None, rows: int, rounds: int, preview_rows: int, against: str | None) -> None:
    """Import a new file in each round, with each version in turn, and print the medians."""
    if host and not ip_address(host).is_loopback:
        raise click.BadParameter("--host must be on this machine")
    click.echo(harness.format_run())
    versions = {"store": checkouts.ROOT} | ({f"store at {against}": checkouts.find(against)} if against else {})
    seconds: dict[str, list[float]] = {name: [] for name in versions}
    with ExitStack() as stack:
        host = host or stack.enter_context(harness.new_cluster("imports", 1, production_jit=True)).addresses[0]
        folder = stack.enter_context(TemporaryDirectory())
        run = {name: _create_store(stack, checkout, host) for name, checkout in versions.items()}
        for _ in range(rounds):
            file = write_catalogue(Path(folder, "catalogue.csv"), rows)
            for name, times in seconds.items():
                cost = run[name]("import", file, "--yes", expected=f"Done: {rows:,} new\n")
                times.append(cost.seconds)
                click.echo(f"{name}: {cost}")
        for name, times in seconds.items():
            median_s = statistics.median(times)
            click.echo(f"{name}: median {median_s:.1f} s for {rows:,} rows, {rows / median_s:.0f} a second")
        if preview_rows:
            file = write_catalogue(Path(folder, "large.csv"), preview_rows)
            click.echo(f"preview of {preview_rows:,} rows: {run['store']('import', file, '--preview')}")


def _create_store(stack: ExitStack, checkout: Path, host: str) -> partial[Cost]:
    """Let a checkout create a keyspace, which is dropped with the stack. Return what runs its commands there."""
    keyspace = f"bench_{uuid4().hex[:10]}"
    session = stack.enter_context(Cluster([host])).connect()
    stack.callback(session.execute, f"DROP KEYSPACE IF EXISTS {keyspace}", timeout=120)
    environment = {"CASSANDRA_HOSTS": host, "CASSANDRA_REPLICATION_FACTOR": "1", "CASSANDRA_KEYSPACE": keyspace}
    run = partial(measure_command, checkout, environment)
    run("schema", "sync")
    return run


if __name__ == "__main__":
    main()
