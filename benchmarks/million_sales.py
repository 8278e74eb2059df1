"""Measures whether a product sells as fast after a million sales as a new one, and how large its partition is then.

Many buyers buy one product on three nodes, without HTTP, through the store's own writers. Each sale is a whole one (a
unit is reserved, then fulfilled), so that its rows may leave the partition; those of the last minute stay. After each
tenth of the sales the buyers pause, and reads and sales of the hot product alternate with those of a product that was
never sold. The threshold: after the last tenth, no median of the hot product is more than 20 % above that of the new
one.

A second table shows the hot product's partition: its rows, its size on disk, and how many SSTables and tombstones each
kind of statement has to read.

    python -m benchmarks.million_sales
    python -m benchmarks.million_sales --sales 20000 --samples 50
"""

from __future__ import annotations

import argparse
import statistics
import time
from dataclasses import asdict, dataclass
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING
from uuid import uuid4

from rich.console import Console
from rich.progress import Progress

from benchmarks import harness, partitions, thresholds
from benchmarks.buyers import Buyers, fulfilment_of
from benchmarks.strategies import PLENTIFUL_UNITS, new_sale
from benchmarks.thresholds import Threshold, quantile
from store_manager import logs
from store_manager.dao import stocks as stock_rows
from store_manager.database import connections
from store_manager.hosting.server import memory
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.models.stocks import Action, stock_id_of
from store_manager.services.stock.group_commit import GroupCommits, await_completion
from store_manager.services.stock.operations import Operation

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from benchmarks.partitions import Size, Touched
    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.maintenance.audit.findings import Finding

STAGES = 10
PAGE_SIZE = 100
AUDIT_PATIENCE = timedelta(seconds=30)
MAX_SLOWDOWN = 1.2
"""How many times as long as with a new product a read or a sale may take."""

console = Console(highlight=False, width=harness.TABLE_WIDTH)


@dataclass(frozen=True)
class Medians:
    """The median latencies of single operations, in milliseconds."""

    read_ms: float
    serial_read_ms: float
    sale_ms: float


@dataclass(frozen=True)
class StageResult:
    """The measurements after a tenth of all sales; `touched` has what each kind of statement had to read."""

    sold: int
    sales_per_s: float
    p50_ms: float
    p99_ms: float
    failed: int
    hot: Medians
    control: Medians
    touched: dict[str, Touched]
    size: Size


@dataclass(frozen=True)
class Shop:
    """The store's writers, without HTTP, and its cluster."""

    cluster: Cluster
    database: Database
    writers: GroupCommits

    def new_product(self) -> UUID:
        """Create a stock with more units than are ever sold."""
        product_id = uuid4()
        self._carry_out(product_id, Operation(Action.COUNT, uuid4(), PLENTIFUL_UNITS))
        return product_id

    def reserve(self, product_id: UUID) -> Operation:
        """Reserve one unit, and return the operation."""
        return self._carry_out(product_id, new_sale())

    def fulfil(self, product_id: UUID, reservation: Operation) -> None:
        """Fulfil a reservation."""
        self._carry_out(product_id, fulfilment_of(reservation))

    def _carry_out(self, product_id: UUID, operation: Operation) -> Operation:
        await_completion(self.writers.submit(stock_id_of(product_id), operation))
        return operation


class Stopwatch:
    """Measures reads and sales of one product, one at a time."""

    def __init__(self, shop: Shop, product_id: UUID) -> None:
        self._shop = shop
        self._product_id = product_id
        self._reads_s: list[float] = []
        self._serial_reads_s: list[float] = []
        self._sales_s: list[float] = []

    def measure_once(self) -> None:
        """Measure a read, a serial read and a sale."""
        started_s = time.monotonic()
        stock_rows.find(stock_id_of(self._product_id))
        read_s = time.monotonic()
        stock_rows.find(stock_id_of(self._product_id), serial=True)
        serial_read_s = time.monotonic()
        reservation = self._shop.reserve(self._product_id)
        sold_s = time.monotonic()
        self._reads_s.append(read_s - started_s)
        self._serial_reads_s.append(serial_read_s - read_s)
        self._sales_s.append(sold_s - serial_read_s)
        self._shop.fulfil(self._product_id, reservation)

    def medians(self) -> Medians:
        """Return the medians of all measurements."""
        return Medians(
            *(round(1000 * statistics.median(some), 2) for some in (self._reads_s, self._serial_reads_s, self._sales_s))
        )


def compare(shop: Shop, hot: UUID, samples: int) -> tuple[Medians, Medians]:
    """Measure the hot product and a new one in turn; return the medians of each."""
    hot_watch, control_watch = Stopwatch(shop, hot), Stopwatch(shop, shop.new_product())
    watches = [hot_watch, control_watch]
    for _ in range(samples):
        watches.reverse()  # so that none of them always comes second
        for watch in watches:
            watch.measure_once()
    return hot_watch.medians(), control_watch.medians()


def trace_statements(shop: Shop, product_id: UUID) -> dict[str, Touched]:
    """Return what reads and a sale have to read; `older movements` is a page that also needs the ledger."""
    head = stock_rows.find(stock_id_of(product_id))
    if head is None:
        raise LookupError(product_id)
    functions: dict[str, Callable[[], object]] = {
        "read": partial(stock_rows.find, stock_id_of(product_id)),
        "serial read": partial(stock_rows.find, stock_id_of(product_id), serial=True),
        "sale": lambda: shop.fulfil(product_id, shop.reserve(product_id)),
        "movements": partial(stock_rows.list_movements, head, before=head.version + 1, limit=PAGE_SIZE),
        "older movements": partial(
            stock_rows.list_movements, head, before=head.drained + PAGE_SIZE // 2, limit=PAGE_SIZE
        ),
    }
    return {name: partitions.trace(shop.database, function) for name, function in functions.items()}


def run(
    shop: Shop, sales: int, buyers: int, samples: int, progress: Progress
) -> tuple[list[StageResult], list[Finding]]:
    """Sell one product this many times; return the results after each tenth, and the findings of a final audit."""
    product_id = shop.new_product()
    compare(shop, product_id, samples)  # a warm-up, because the first time is slow
    task = progress.add_task("Selling", total=sales)
    results = []
    for number in range(1, STAGES + 1):
        crowd = Buyers(shop.writers, product_id, buyers, on_sold=partial(progress.advance, task))
        seconds = crowd.sell(sales * number // STAGES - sales * (number - 1) // STAGES)
        size = partitions.measure(shop.database, shop.cluster, product_id)
        hot, control = compare(shop, product_id, samples)
        result = StageResult(
            sold=sales * number // STAGES,
            sales_per_s=round(len(crowd.latencies_s) / seconds, 1),
            p50_ms=round(1000 * quantile(crowd.latencies_s, 0.5), 1),
            p99_ms=round(1000 * quantile(crowd.latencies_s, 0.99), 1),
            failed=len(crowd.errors),
            hot=hot,
            control=control,
            touched=trace_statements(shop, product_id),
            size=size,
        )
        progress.console.print(format_result(result))
        results.append(result)
    progress.update(task, description="Audit of the stock")
    return results, StockCheck(GracePeriod(AUDIT_PATIENCE)).inspect(product_id)


def format_result(result: StageResult) -> str:
    """Return a line of text; the figures of the new product are in parentheses."""
    return (
        f"{result.sold:>9,} sold, {result.sales_per_s:.0f}/s; read {result.hot.read_ms} ms ({result.control.read_ms}), "
        f"SERIAL read {result.hot.serial_read_ms} ms ({result.control.serial_read_ms}), "
        f"sale {result.hot.sale_ms} ms ({result.control.sale_ms})"
    )


def check_thresholds(last: StageResult) -> list[Threshold]:
    """Compare the latencies of the hot product after all sales with those of a new one."""
    pairs = {
        "read": (last.hot.read_ms, last.control.read_ms),
        "SERIAL read": (last.hot.serial_read_ms, last.control.serial_read_ms),
        "sale": (last.hot.sale_ms, last.control.sale_ms),
    }
    return [
        Threshold(f"{name} of the hot product, times that of a new one", hot / control, MAX_SLOWDOWN, at_least=False)
        for name, (hot, control) in pairs.items()
    ]


def show(results: list[StageResult]) -> None:
    """Print a row for each tenth."""
    console.print("\nSales of all buyers; median latencies in ms of single operations, hot product / new product")
    speed = harness.new_table("sold", "sales/s", "p50", "p99", "failed", "read", "SERIAL read", "sale")
    inside = harness.new_table("sold", "movements", "operations", "MiB", "table MiB", *results[0].touched)
    for result in results:
        hot, control, size = result.hot, result.control, result.size
        speed.add_row(
            *(f"{result.sold:,}", f"{result.sales_per_s:.0f}", f"{result.p50_ms}", f"{result.p99_ms}"),
            str(result.failed),
            f"{hot.read_ms} / {control.read_ms}",
            f"{hot.serial_read_ms} / {control.serial_read_ms}",
            f"{hot.sale_ms} / {control.sale_ms}",
        )
        inside.add_row(
            *(f"{result.sold:,}", f"{size.movements:,}", f"{size.operations:,}"),
            *(f"{size.partition_mib:.0f}", f"{size.table_mib}"),
            *(f"{touched.sstables} / {touched.tombstones}" for touched in result.touched.values()),
        )
    console.print(speed)
    console.print("\nThe hot product's partition; SSTables / tombstones that one statement has to read")
    console.print(inside)


def main() -> None:
    """Sell, print the results, and check the thresholds."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sales", type=int, default=1_000_000, help="how many units are sold")
    parser.add_argument("--buyers", type=int, default=64, help="how many buy at the same time")
    parser.add_argument("--samples", type=int, default=200, help="measurements for each median")
    parser.add_argument("--json", help="where to write all results")
    options = parser.parse_args()
    console.print(harness.format_run())
    logs.configure("CRITICAL", "console")
    with harness.new_cluster("million-sales", 3, production_jit=True) as cluster:
        settings = harness.create_keyspace(cluster)
        database = connections.connect(settings)
        database.prepare()
        memory.tune_garbage_collector()
        with Progress(console=console) as progress:
            shop = Shop(cluster, database, GroupCommits())
            results, findings = run(shop, options.sales, options.buyers, options.samples, progress)
        database.close()
    show(results)
    checked = check_thresholds(results[-1])
    thresholds.show(checked, console)
    console.print(f"Audit of the stock: {len(findings)} findings", *(finding.what for finding in findings), sep="\n")
    if options.json:
        rows = [asdict(result) for result in results]
        audit = [finding.what for finding in findings]
        harness.write_json(options.json, rows, thresholds=[str(one) for one in checked], audit=audit)


if __name__ == "__main__":
    main()
