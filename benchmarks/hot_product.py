"""Measures how fast one product sells when many buy it at the same time, on three nodes, by three strategies.

These are compare-and-retry, a lock in the process, and combining, which is what the store does
(`benchmarks.strategies`). Each sells without HTTP (reservations) and by HTTP (orders of one unit, at servers that
differ only in the strategy), in the same run on the same cluster, in turn and repeatedly.

Conditional writes are the largest cost of a sale, so each result is also given as a part of the ceiling: how many
conditional writes a second the cluster completes when each has a partition of its own. `reservations/write` is how many
sales shared one conditional batch.

The store has three thresholds, for 16 buyers in one process without HTTP: at least 5 reservations for each conditional
write, at least 5 times the sales of the lock, and a p99 of at most 4 times the p50 of a buyer who is alone.

    python -m benchmarks.hot_product                          about twenty minutes
    python -m benchmarks.hot_product --seconds 3 --repeat 1   about five minutes
"""

from __future__ import annotations

import argparse
import itertools
import os
import shutil
import statistics
import sys
from dataclasses import asdict, dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from rich.console import Console
from rich.progress import Progress

from benchmarks import direct_sales, harness, http_sales, thresholds
from benchmarks.strategies import PLENTIFUL_UNITS, STRATEGIES
from benchmarks.thresholds import Threshold, quantile
from store_manager import logs
from store_manager.database import connections
from store_manager.services.catalogue import products
from store_manager.services.customers import users
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from benchmarks.direct_sales import Measurement, Sellers
    from store_manager.settings import Settings

DIRECT, BY_HTTP = "below HTTP", "by HTTP"
STORE, LOCK = "combining", "lock"
CEILING_THREADS = (16, 48)
THRESHOLD_BUYERS = 16
"""With how many buyers the thresholds have to be met."""

RUN_DIRECTORY = harness.LAB / "hot-product-run"

console = Console(highlight=False, width=harness.TABLE_WIDTH)


@dataclass(frozen=True)
class Plan:
    """What is measured: each strategy with each number of buyers, in all, and of processes."""

    seconds: float
    repeat: int
    buyers: list[int]
    processes: list[int]


@dataclass(frozen=True)
class Row:
    """One measurement. By HTTP a sale is an order; `ceiling` is in conditional writes a second."""

    level: str
    strategy: str
    processes: int
    buyers: int
    sales_per_s: float
    p50_ms: float
    p99_ms: float
    reservations_per_write: float
    writes_per_sale: float
    failed: int
    ceiling: float

    @property
    def key(self) -> tuple[str, int, int, str]:
        """What its repetitions have in common."""
        return self.level, self.processes, self.buyers, self.strategy

    @property
    def of_ceiling(self) -> float:
        """The sales a second as a part of those that the ceiling allows."""
        return self.sales_per_s * self.writes_per_sale / self.ceiling


def make_row(measured: Measurement, seconds: float, **labels: Any) -> Row:
    """Return the figures of a measurement."""
    sales = len(measured.latencies_s)
    return Row(
        sales_per_s=round(sales / seconds, 1),
        p50_ms=round(1000 * quantile(measured.latencies_s, 0.5), 1),
        p99_ms=round(1000 * quantile(measured.latencies_s, 0.99), 1),
        reservations_per_write=round(sales / max(1, measured.stock), 2),
        writes_per_sale=round(measured.conditional / max(1, sales), 2),
        failed=measured.failed,
        **labels,
    )


def new_product() -> UUID:
    """Create a product with more units than are ever sold."""
    product_id: UUID = products.create({"name": "Hot", "sku": uuid4().hex, "price": Decimal(1)}, "CAD").product_id
    balances.count(product_id, PLENTIFUL_UNITS, None)
    return product_id


def measure(settings: Settings, sellers: Sellers, plan: Plan) -> Iterator[Row]:
    """Measure everything, one repetition after the other."""
    user = users.create({"name": "Buyer", "email": f"{uuid4().hex}@example.ca"})
    warm_up(sellers, plan)
    for _ in range(plan.repeat):
        ceiling = measure_ceiling(sellers, plan.seconds)
        yield from sell_directly(sellers, plan, ceiling)
        yield from sell_by_http(settings, plan, ceiling, user.user_id)


def measure_ceiling(sellers: Sellers, seconds: float) -> float:
    """Return the conditional writes a second that the cluster completes, with the best number of threads."""
    rates = [sellers.measure_ceiling(count_processes(), threads, seconds) for threads in CEILING_THREADS]
    console.print(f"Ceiling: {max(rates):.0f} conditional writes a second on distinct partitions")
    return max(rates)


def count_processes() -> int:
    """Return how many processes keep this machine busy."""
    return max(2, os.cpu_count() or 1)


def warm_up(sellers: Sellers, plan: Plan) -> None:
    """Run everything once, because the first time is slow."""
    sellers.measure_ceiling(count_processes(), THRESHOLD_BUYERS, plan.seconds)
    sellers.sell(STORE, new_product(), 1, THRESHOLD_BUYERS, plan.seconds)


def sell_directly(sellers: Sellers, plan: Plan, ceiling: float) -> Iterator[Row]:
    """Reserve units of a new product by each strategy, with all numbers of processes and buyers."""
    for number, buyers, strategy in itertools.product(plan.processes, plan.buyers, STRATEGIES):
        if buyers >= number:
            measured = sellers.sell(strategy, new_product(), number, buyers // number, plan.seconds)
            labels = {"level": DIRECT, "strategy": strategy, "processes": number, "buyers": buyers, "ceiling": ceiling}
            yield make_row(measured, plan.seconds, **labels)


def sell_by_http(settings: Settings, plan: Plan, ceiling: float, user_id: UUID) -> Iterator[Row]:
    """Order units of a new product by each strategy, with all numbers of servers and buyers."""
    for number, strategy in itertools.product(plan.processes, STRATEGIES):
        with http_sales.start_servers(settings, strategy, number, max(plan.buyers), RUN_DIRECTORY) as servers:
            for buyers in plan.buyers:
                measured = http_sales.place_orders(servers, new_product(), user_id, buyers, plan.seconds)
                labels = {
                    "level": BY_HTTP,
                    "strategy": strategy,
                    "processes": number,
                    "buyers": buyers,
                    "ceiling": ceiling,
                }
                yield make_row(measured, plan.seconds, **labels)


@dataclass(frozen=True)
class Summary:
    """The medians over the repetitions of one measurement, and the range of its rates."""

    sales_per_s: float
    min_sales_per_s: float
    max_sales_per_s: float
    p50_ms: float
    p99_ms: float
    reservations_per_write: float
    writes_per_sale: float
    of_ceiling: float
    failed: int


def summarize(rows: list[Row]) -> dict[tuple[str, int, int, str], Summary]:
    """Return a summary for the key of each measurement, in the order of the tables."""
    strategies = list(STRATEGIES)
    ordered = sorted(
        rows, key=lambda row: (row.level != DIRECT, row.processes, row.buyers, strategies.index(row.strategy))
    )
    return {key: _summarize(list(group)) for key, group in itertools.groupby(ordered, key=lambda row: row.key)}


def _summarize(rows: list[Row]) -> Summary:
    rates = [row.sales_per_s for row in rows]
    return Summary(
        sales_per_s=statistics.median(rates),
        min_sales_per_s=min(rates),
        max_sales_per_s=max(rates),
        p50_ms=statistics.median(row.p50_ms for row in rows),
        p99_ms=statistics.median(row.p99_ms for row in rows),
        reservations_per_write=statistics.median(row.reservations_per_write for row in rows),
        writes_per_sale=statistics.median(row.writes_per_sale for row in rows),
        of_ceiling=statistics.median(row.of_ceiling for row in rows),
        failed=sum(row.failed for row in rows),
    )


def check_thresholds(summaries: dict[tuple[str, int, int, str], Summary]) -> list[Threshold]:
    """Return the thresholds of the store's strategy, without HTTP in one process, as far as they were measured."""
    store = summaries.get((DIRECT, 1, THRESHOLD_BUYERS, STORE))
    lock = summaries.get((DIRECT, 1, THRESHOLD_BUYERS, LOCK))
    single = summaries.get((DIRECT, 1, 1, STORE))
    if store is None:
        return []
    found = [Threshold("reservations for each conditional write", store.reservations_per_write, 5, at_least=True)]
    if lock is not None:
        ratio = store.sales_per_s / lock.sales_per_s
        found.append(Threshold("sales a second, times those of the lock", ratio, 5, at_least=True))
    if single is not None:
        ratio = store.p99_ms / single.p50_ms
        found.append(Threshold("p99, times the p50 of a single buyer", ratio, 4, at_least=False))
    return found


def show(summaries: dict[tuple[str, int, int, str], Summary]) -> None:
    """Print a table for reservations without HTTP, and one for orders."""
    for level, thing in ((DIRECT, "sales"), (BY_HTTP, "orders")):
        console.print(f"\nOne hot product {level}, three nodes, RF 3: medians")
        table = harness.new_table(
            *("processes", "buyers", "strategy", f"{thing}/s", "(min-max)", "p50 ms", "p99 ms"),
            *("reservations/write", f"writes/{thing[:-1]}", "of ceiling", "failed"),
        )
        for (row_level, number, buyers, strategy), one in summaries.items():
            if row_level == level:
                spread = f"{one.min_sales_per_s:.0f}-{one.max_sales_per_s:.0f}"
                table.add_row(
                    *(str(number), str(buyers), strategy, f"{one.sales_per_s:.0f}", spread),
                    *(f"{one.p50_ms:.1f}", f"{one.p99_ms:.1f}", f"{one.reservations_per_write:.2f}"),
                    *(f"{one.writes_per_sale:.2f}", f"{one.of_ceiling:.2f}", str(one.failed)),
                )
        console.print(table)


def parse_arguments() -> tuple[Plan, str | None]:
    """Return the plan, and the path of the JSON file."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=5.0, help="duration of each measurement")
    parser.add_argument("--repeat", type=int, default=3, help="repetitions of each measurement")
    parser.add_argument("--buyers", type=int, nargs="+", default=[1, 16, 48], help="buyers over all processes")
    parser.add_argument("--processes", type=int, nargs="+", default=[1, 2], choices=[1, 2, 3, 4])
    parser.add_argument("--json", help="where to write all measurements")
    options = parser.parse_args()
    return Plan(options.seconds, options.repeat, options.buyers, options.processes), options.json


def main() -> None:
    """Measure, print the results, and tell of each threshold whether it was met."""
    plan, path = parse_arguments()
    console.print(harness.format_run())
    logs.configure("CRITICAL", "console")
    shutil.rmtree(RUN_DIRECTORY, ignore_errors=True)
    with harness.new_cluster("hot-product", 3) as cluster:
        settings = harness.create_keyspace(cluster)
        database = connections.connect(settings)
        database.prepare()
        workers = max(count_processes(), *plan.processes)
        pairs = itertools.product(plan.processes, plan.buyers)
        total = plan.repeat * len(STRATEGIES) * sum(1 + (buyers >= number) for number, buyers in pairs)
        with (
            direct_sales.start_sellers(settings, workers) as sellers,
            Progress(console=console, transient=True) as progress,
        ):
            rows = list(progress.track(measure(settings, sellers, plan), total=total, description="Selling"))
        database.close()
    summaries = summarize(rows)
    checked = check_thresholds(summaries)
    show(summaries)
    thresholds.show(checked, console)
    if path:
        harness.write_json(path, [asdict(row) for row in rows], thresholds=[str(one) for one in checked])
    if any(one.sales_per_s == 0 for one in summaries.values()):
        sys.exit("One of the strategies has sold nothing, so there is nothing to compare")


if __name__ == "__main__":
    main()
