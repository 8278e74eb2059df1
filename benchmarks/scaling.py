"""How the work of a sale divides among 3, 6 and 9 nodes, by the nodes' own counts.

    make bench-scale                                   all of it, in about ten minutes; renews the plot of the manual
    make bench-scale ARGS="--nodes 3,4 --sales 20"     only tries the steps, and writes no file

Nodes on one machine share its processors, so more of them can't sell more. Instead, this counts the reads and writes
that each node does as a replica, including those of Paxos. The busiest node limits a cluster.

Each size is a new cluster with three replicas, and one server for every three nodes. After the sales, the count goes on
until recovery has checked them. What the nodes do while nothing is sold is subtracted.

The control sells one product, one sale after the other, and counts only its stock partition. That has three replicas in
every cluster, so it must gain nothing. The exit status is 1 if a goal is missed.
"""

from __future__ import annotations

import asyncio
import os
import sys
import time
from collections import Counter
from contextlib import ExitStack, closing
from dataclasses import asdict, replace
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

import click
from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from benchmarks import harness, scaling_reports
from benchmarks.checkouts import ROOT
from benchmarks.scaling_reports import CONTROL, EVEN, SKEWED, Row
from benchmarks.shops import store
from benchmarks.shops.base import list_articles, require
from benchmarks.shops.store import Store
from benchmarks.shops.tills import Till
from store_manager.database.connections import open_database
from store_manager.database.health import NodeQuery
from store_manager.errors import StoreError

if TYPE_CHECKING:
    from store_manager.database.connections import Database

RESULTS, PLOT = ROOT / "benchmarks/results/scaling.json", ROOT / "docs/reference/scaling.svg"
SIZES, SALES = "3,6,9", 300
NETWORK, HEAP_MB, FIRST_PORT = "127.0.12", 512, 5181
REPLICAS, LINES, TILLS, CALLERS = 3, 3, 90, 3
CONTROL_SHARE = 0.25
"""The control needs fewer sales, because chance does not choose its partition."""

RECOVERY_INTERVAL_S, PENDING_LIMIT_S = 5.0, 11.0
"""Less than by default, so that the wait for recovery is short. That does not change its work for a sale."""

IDLE_S = 2 * RECOVERY_INTERVAL_S
SETTLE_S = PENDING_LIMIT_S + RECOVERY_INTERVAL_S + 1
TIMEOUT_S = 9.0
"""Nine nodes on a few processors are slow, and a statement that is sent twice would be counted twice."""

QUICK_SCHEMA = (
    "-Dcassandra.unsafesystem=true",
    "-Dorg.apache.cassandra.disable_mbean_registration=true",
    "-Dcassandra.config.allow_system_properties=true",
    "-Dcassandra.settings.prepared_statements_cache_size=1024MiB",
)
"""The nodes neither flush their schema nor register JMX metrics, which are most of the work of creating a table."""

Counts = Counter[tuple[str, str]]
"""Replica operations by node and table."""


def count_operations(database: Database) -> Counts:
    """Ask every node how many reads and writes it has done in the store's tables and in that of Paxos."""
    counts: Counts = Counter()
    for host in database.cluster.metadata.all_hosts():
        for kind in ("read", "write"):
            cql = f"SELECT keyspace_name, table_name, count FROM system_views.local_{kind}_latency"  # noqa: S608
            query = SimpleStatement(cql, consistency_level=ConsistencyLevel.ONE)
            rows = NodeQuery(database.raw, query, host, TIMEOUT_S).wait_for_rows()
            require(rows, f"node {host.address} does not tell its counts")
            for row in rows or ():
                is_paxos = (row["keyspace_name"], row["table_name"]) == ("system", "paxos")
                if is_paxos or row["keyspace_name"] == database.session.keyspace:
                    counts[host.address, row["table_name"]] += row["count"]
    return counts


def choose_baskets(demand: str, skus: list[str], sales: int) -> list[list[str]]:
    """Return the same baskets for every size. With skewed demand, the product of rank n sells 1/n as often."""
    if demand == CONTROL:
        return [skus[-1:]] * max(1, round(sales * CONTROL_SHARE))
    random = Random(demand)  # noqa: S311 - no secret
    weights = [1 / rank if demand == SKEWED else 1 for rank in range(1, len(skus) + 1)]
    baskets = []
    for _ in range(sales):
        basket = set[str]()
        while len(basket) < LINES:
            basket.update(random.choices(skus, weights))
        baskets.append(sorted(basket))
    return baskets


async def sell(shop: Store, servers: int, baskets: list[list[str]], callers: int) -> None:
    """Sell the baskets at all tills in turn. Each till keeps to one server."""
    waiting = enumerate(baskets)

    async def sell_next() -> None:
        for number, basket in waiting:
            with closing(Till(FIRST_PORT + number % TILLS % servers, number % TILLS)) as till:
                await shop.sell(till, basket)
            shop.sold.update(basket)

    await asyncio.gather(*(sell_next() for _ in range(callers)))


async def measure_demands(shop: Store, database: Database, nodes: int, sales: int, demands: list[str]) -> list[Row]:
    """Fill the shop with as many products as there will be sales, and count the work of each kind of demand."""
    await shop.set_up(TILLS)
    with closing(Till(shop.port, 0)) as till:
        await shop.add(till, list_articles(0, sales))
    await asyncio.sleep(RECOVERY_INTERVAL_S)  # the other servers learn the taxes
    before, began_s = count_operations(database), time.monotonic()
    await asyncio.sleep(IDLE_S)
    idle, idle_s, rows = count_operations(database) - before, time.monotonic() - began_s, []
    for demand in demands:
        _say(f"{nodes} nodes: {demand}")
        baskets = choose_baskets(demand, list(shop.ids), sales)
        before, began_s = count_operations(database), time.monotonic()
        await sell(shop, nodes // REPLICAS, baskets, 1 if demand == CONTROL else CALLERS)
        await asyncio.sleep(0 if demand == CONTROL else SETTLE_S)
        done, took_s = count_operations(database) - before, time.monotonic() - began_s
        net = {key: (done[key] - idle[key] * took_s / idle_s) / len(baskets) for key in before.keys() | done.keys()}
        rows.append(scaling_reports.summarize(nodes, demand, len(baskets), net))
    await shop.check_stock()
    return rows


def measure(nodes: int, sales: int, demands: list[str]) -> list[Row]:
    """Start a cluster of this size with its servers, and measure it."""
    _say(f"{nodes} nodes: starting")
    with ExitStack() as stack:
        logs = Path(stack.enter_context(TemporaryDirectory()))
        cluster = stack.enter_context(harness.new_cluster("scaling", nodes, network=NETWORK, heap_mb=HEAP_MB))
        _say(f"{nodes} nodes: creating the tables")
        settings = replace(
            harness.create_keyspace(cluster),
            recovery_interval_s=RECOVERY_INTERVAL_S,
            order_pending_limit_s=PENDING_LIMIT_S,
            cassandra_read_timeout_s=TIMEOUT_S,
            cassandra_write_timeout_s=TIMEOUT_S,
            cassandra_conditional_timeout_s=TIMEOUT_S,
            cassandra_speculative_delay_ms=2000,
            cassandra_conditional_delay_ms=2000,
        )
        _say(f"{nodes} nodes: filling the shop")
        servers = [store.start_server(stack, settings, FIRST_PORT + one, logs) for one in range(nodes // REPLICAS)]
        shop = Store("store", FIRST_PORT, servers[0], cluster.process(cluster.node(1)))
        database = stack.enter_context(closing(open_database(settings)))
        return asyncio.run(measure_demands(shop, database, nodes, sales, demands))


def _say(step: str) -> None:
    click.echo(f"{time.strftime('%X')} {step}", err=True)


def _read_sizes(text: str) -> list[int]:
    sizes = sorted({int(size) for size in text.split(",")})
    if sizes[0] < REPLICAS:
        raise ValueError(f"a cluster needs {REPLICAS} nodes or more")
    return sizes


@click.command(help=__doc__)
@click.option("--nodes", "sizes", default=SIZES, type=_read_sizes, metavar="N,N", show_default=True)
@click.option("--sales", default=SALES, type=click.IntRange(LINES), show_default=True, help="For each demand and size.")
@click.option("--skewed", is_flag=True, help="Also measure skewed demand, which takes two minutes more.")
def main(sizes: list[int], sales: int, *, skewed: bool) -> None:
    """Measure each size, print the table, and write the results of a full run."""
    click.echo(harness.format_run())
    os.environ["JDK_JAVA_OPTIONS"] = " ".join([*QUICK_SCHEMA, os.environ.get("JDK_JAVA_OPTIONS", "")])
    demands = [EVEN, SKEWED, CONTROL] if skewed else [EVEN, CONTROL]
    try:
        rows = [row for nodes in sizes for row in measure(nodes, sales, demands)]
    except StoreError as error:
        raise click.ClickException(error.message) from error
    goals = scaling_reports.check_goals(rows)
    click.echo("\n".join([scaling_reports.describe(rows), "", *map(str, goals)]))
    if sizes == _read_sizes(SIZES) and sales >= SALES:
        harness.write_json(str(RESULTS), [asdict(row) for row in rows])
        PLOT.write_text(scaling_reports.plot(rows), encoding="utf-8")
        click.echo(f"\n![The gain of the busiest node with 3, 6 and 9 nodes]({PLOT.name})\n")
        click.echo(f"Wrote {RESULTS.relative_to(ROOT)} and {PLOT.relative_to(ROOT)}")
    sys.exit(not all(goal.met for goal in goals))


if __name__ == "__main__":
    main()
