"""Measures the sales reports on the last 365 days of a shop with many orders, and what a late change costs.

The orders are spread evenly over the days, customers and products. They are written straight into the tables, as the
store's own calls would have left them, and the store's background makes their sums. With `--sums-only` that is not
waited for: the sums are written as well, and the orders are left out.

    python -m benchmarks.sales_reports --orders 100000
    python -m benchmarks.sales_reports --orders 1000000 --sums-only
"""

from __future__ import annotations

import argparse
import random
import statistics
import time
from collections import Counter
from contextlib import closing
from datetime import datetime, timedelta
from decimal import Decimal
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

from rich.console import Console

from benchmarks import harness
from benchmarks.catalogues import Writer
from store_manager import clocks
from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.database import connections, context
from store_manager.database.stats import StatementStats
from store_manager.hosting.server import memory
from store_manager.models.locations import MAIN
from store_manager.models.orders import Order, OrderRow, OrderStatus
from store_manager.services.indexes import periods, sales_totals
from store_manager.services.indexes import sales_sums as sums
from store_manager.services.indexes.sales_totals import Dimension
from store_manager.services.orders import lifecycle as order_service
from store_manager.services.reports import best_sellers, sales
from store_manager.services.reports.sales import DayRange

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator


DAYS = 365
ORDERS_AT_ONCE = 10_000
ROUNDS = 3

console = Console(highlight=False, width=harness.TABLE_WIDTH)


def make_orders(number: int, customers: int, products: int, now: datetime) -> Iterator[Order]:
    """Yield orders of one or two lines, oldest first."""
    chance = random.Random(number)  # noqa: S311 - the same shop each time
    users, sold = ([UUID(int=chance.getrandbits(128)) for _ in range(size)] for size in (customers, products))
    for place in range(number):
        at = now - timedelta(days=DAYS - 1) * (1 - place / number)
        order_id, lines = uuid4(), []
        for line in range(chance.choice((1, 1, 2))):
            item, quantity = chance.randrange(products), chance.randrange(1, 4)
            row = OrderRow(order_id=order_id, line=line, product_id=sold[item], sku=f"SKU-{item:06}")
            row.name, row.quantity, row.unit_price = f"Product {item:06}", quantity, Decimal("29.99")
            row.total = quantity * row.unit_price
            lines.append(row)
        head: Any = lines[0]
        head.user_id, head.status, head.currency, head.settled = (
            chance.choice(users),
            OrderStatus.PAID,
            "CAD",
            True,
        )
        head.order_total = sum(row.total for row in lines)
        head.created_at = head.updated_at = at.replace(microsecond=at.microsecond // 1000 * 1000)
        head.reached, head.version, head.change_id = {OrderStatus.PAID: head.created_at}, 2, order_id
        yield Order(tuple(lines))


def write_orders(writer: Writer, made: Iterator[Order]) -> UUID:
    """Write these orders and their listing; return the id of the first one."""
    ids: list[UUID] = []
    while some := list(islice(made, ORDERS_AT_ONCE)):
        ids.append(some[0].head.order_id)
        writer.write(order_rows.ROWS.insert_query, (order_rows.ROWS.insert_query.bind(order.head) for order in some))
        more = (order_rows._INSERT_LINE.bind(line) for order in some for line in order.lines[1:])  # noqa: SLF001
        writer.write(order_rows._INSERT_LINE, more)  # noqa: SLF001
        writer.add(listing_rows.ORDERS, [(listing_rows.ALL, one.head.order_id, one.head.created_at) for one in some])
    return ids[0]


def write_sums(now: datetime, *, orders: int, customers: int, products: int) -> None:
    """Write the sums of as many orders that the reports read, until yesterday, as the background would have."""
    chance = random.Random(orders)  # noqa: S311 - the same shop each time
    names = {f"{number:032x}": [f"SKU-{number}", f"Product {number}"] for number in range(products)}
    buyers = [uuid4().hex for _ in range(customers)]
    first, today = (periods.containing(at)[1].start for at in (now - timedelta(days=DAYS - 1), now))
    for period in periods.cut(first, today):
        sold = orders * (period.end - period.start) // timedelta(days=DAYS)
        start, end = ((at - sales_totals.EPOCH) // periods.QUARTER_HOUR for at in (period.start, period.end))
        sold_by = {Dimension.TIME: range(start, end), Dimension.PRODUCT: list(names), Dimension.CUSTOMER: buyers}
        for dimension, some in sold_by.items():
            counted = Counter(chance.choices(some, k=sold))
            tally = {
                key: sales_totals.Sold(number, 2 * number, 599_800 * number, names.get(str(key)))
                for key, number in counted.items()
            }
            sums.store(period, dimension, {MAIN: tally}, summed_at=now)


def measure(name: str, report: Callable[[], object], rounds: int = ROUNDS) -> list[str]:
    """Run a report several times; return a row of the table."""
    took_ms, cpu_ms = [], []
    for _ in range(rounds):
        stats = StatementStats()
        began_s, cpu_s = time.perf_counter(), time.process_time()
        with context.statements(stats=stats):
            report()
        took_ms.append(1000 * (time.perf_counter() - began_s))
        cpu_ms.append(1000 * (time.process_time() - cpu_s))
    figures = statistics.median(took_ms), max(took_ms), statistics.median(cpu_ms)
    row = [name, *(f"{figure:,.0f}" for figure in figures), str(stats.statements)]
    console.print(" ".join(row))  # a run on a busy machine may be ended before its table is complete
    return row


def run(options: argparse.Namespace) -> None:
    """Write a shop, measure its reports, and print them."""
    now = clocks.now()
    days = DayRange((now - timedelta(days=DAYS - 1)).date(), now.date(), ZoneInfo("UTC"))
    made = make_orders(options.orders, options.customers, options.products, now)
    table = harness.new_table("report", "p50 ms", "max ms", "CPU ms", "statements")
    all_reports: dict[str, Callable[[], object]] = {
        "sales by day": partial(sales.sum_by_day, days),
        "best sellers": partial(best_sellers.find, days, limit=20),
        "highest spenders": partial(sales.find_highest_spenders, days, limit=20),
    }
    with closing(connections.connect(options.settings)) as database:
        database.prepare()
        memory.tune_garbage_collector()
        began_s, writer = time.monotonic(), Writer(database)
        first = None
        if options.sums_only:
            days_ago = [now - timedelta(days=number) for number in range(1, DAYS)]
            writer.add(listing_rows.ORDERS, [(listing_rows.ALL, uuid4(), day) for day in days_ago])
            write_sums(now, orders=options.orders, customers=options.customers, products=options.products)
        else:
            first = write_orders(writer, made)
            console.print(f"written in {time.monotonic() - began_s:,.0f} s")
            began_s = time.monotonic()
            sums.make_missing()
            console.print(f"sums made in {time.monotonic() - began_s:,.0f} s, half of it at rest")
        for name, report in all_reports.items():
            table.add_row(*measure(name, report))
        if first is not None:
            order_service.cancel(first)
            for name, report in all_reports.items():
                table.add_row(*measure(f"{name}, after a late change", report, rounds=1))
    console.print(table)
    console.print(harness.format_run())


def main() -> None:
    """Run as `python -m benchmarks.sales_reports`."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--orders", type=int, default=100_000)
    parser.add_argument("--customers", type=int, default=20_000)
    parser.add_argument("--products", type=int, default=1_000)
    parser.add_argument("--sums-only", action="store_true", help="write the sums instead of the orders")
    parser.add_argument("--host", help="a node that runs already; by default one is started")
    options = parser.parse_args()
    with harness.new_keyspace("reports", options.host) as options.settings:
        run(options)


if __name__ == "__main__":
    main()
