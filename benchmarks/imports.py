"""How fast `store-manager import` brings in products with their stock, and how much memory it needs.

Each version runs its own command, in its own keyspace on a Cassandra that already runs on this machine.
"""

from __future__ import annotations

import os
import statistics
import subprocess
import sys
import time
from ipaddress import ip_address
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple
from uuid import uuid4

import click
from cassandra.cluster import Cluster

from benchmarks.harness import format_run

CHECKOUT = Path(__file__).parent.parent


class Cost(NamedTuple):
    """What a command took."""

    seconds: float
    cpu_s: float
    memory_mb: float


def run_command(checkout: Path, environment: dict[str, str], *arguments: str) -> Cost:
    """Run `store-manager` of a checkout."""
    command = [sys.executable, "-c", "from store_manager.cli import main; main()", *arguments]
    started = time.monotonic()
    with subprocess.Popen(command, cwd=checkout, env=os.environ | environment, stdout=subprocess.DEVNULL) as process:  # noqa: S603
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise click.ClickException(f"{' '.join(arguments)} failed in {checkout}")
    return Cost(time.monotonic() - started, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


def write_catalogue(path: Path, rows: int) -> str:
    """Write new products with their stock, and return the path."""
    prefix = uuid4().int % 10**6
    with path.open("w") as file:
        file.write("SKU,Name,Price,Category,In stock\n")
        file.writelines(f"P{prefix}-{n},Blue mug {n},{n % 90}.50,Shelf {n % 10},{n % 50 + 1}\n" for n in range(rows))
    return str(path)


@click.command()
@click.option("--host", default="127.0.0.1", help="The loopback address of Cassandra.")
@click.option("--rows", default=1_000)
@click.option("--rounds", default=3)
@click.option("--preview-rows", default=100_000, help="The size of one more file, which is only previewed.")
@click.option(
    "--against", type=click.Path(path_type=Path), help="An older checkout, which reads stock in a second run."
)
def main(host: str, rows: int, rounds: int, preview_rows: int, against: Path | None) -> None:
    """Import a new file in each round, with each version in turn, and print the medians."""
    if not ip_address(host).is_loopback:
        raise click.BadParameter("--host must be on this machine")
    click.echo(format_run())
    shared = {"CASSANDRA_HOSTS": host, "CASSANDRA_REPLICATION_FACTOR": "1"}
    versions = {one: shared | {"CASSANDRA_KEYSPACE": f"bench_{uuid4().hex[:10]}"} for one in (CHECKOUT, against) if one}
    seconds: dict[Path, list[float]] = {checkout: [] for checkout in versions}
    with TemporaryDirectory() as folder, Cluster([host]) as cluster:
        try:
            for checkout, environment in versions.items():
                run_command(checkout, environment, "schema", "sync")
            for _ in range(rounds):
                file = write_catalogue(Path(folder, "catalogue.csv"), rows)
                for checkout, environment in versions.items():
                    kinds = ["products", "stock"] if checkout == against else ["products"]
                    costs = [run_command(checkout, environment, "import", file, "--yes", "--as", one) for one in kinds]
                    seconds[checkout].append(sum(cost.seconds for cost in costs))
                    click.echo(f"{checkout.name}: {costs}")
            for checkout, times in seconds.items():
                click.echo(f"{checkout.name}: median {statistics.median(times):.1f} s for {rows:,} rows")
            file = write_catalogue(Path(folder, "large.csv"), preview_rows)
            click.echo(f"preview: {run_command(CHECKOUT, versions[CHECKOUT], 'import', file, '--preview')}")
        finally:
            for environment in versions.values():
                cluster.connect().execute(f"DROP KEYSPACE IF EXISTS {environment['CASSANDRA_KEYSPACE']}", timeout=120)


if __name__ == "__main__":
    main()
