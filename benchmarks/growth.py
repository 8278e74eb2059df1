"""Measures whether calls stay as cheap while a shop grows: two years of products, a year of orders.

    python -m benchmarks.growth
    python -m benchmarks.growth 1000:1000 100000:300000

A shop is named by how many products and orders it has. All shops are served at the same time, and each call is measured
in all of them in turn, by one caller. The unit of CPU time is one product read by the floor (`benchmarks.peers`).

Rows are written straight into the tables, as the store's own calls and its background would have left them. Of the
index of words, there is what the measured searches look for.
"""

from __future__ import annotations

import itertools
import statistics
import tempfile
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

import click
from rich.console import Console

from benchmarks import catalogues, harness
from benchmarks.http_cost import FLOOR, PROGRAMS, STORE, Request, Server, start_server
from benchmarks.sales_reports import DAYS, make_orders, write_orders, write_sums
from benchmarks.thresholds import quantile
from store_manager.dao import indexes, listings, order_numbers, recovery
from store_manager.dao import intents as intent_rows
from store_manager.database.connections import connect
from store_manager.models.orders import CONFIRMED, number_of
from store_manager.services.common import clocks
from store_manager.services.indexes import sales_sums

if TYPE_CHECKING:
    from collections.abc import Iterator

    from benchmarks.catalogues import Catalogue
    from store_manager.settings import Settings

PRODUCT_DAYS = 730
CUSTOMERS = 20_000
SOLD = 1_000


@dataclass(frozen=True)
class Shop:
    """A shop of some size; `order` is the number of one of its orders."""

    products: int
    orders: int
    settings: Settings
    catalogue: Catalogue
    order: str

    def list_calls(self) -> dict[str, tuple[int, Iterator[Request]]]:
        """Return each measured call: how many requests a round sends, and these."""
        ids, today = self.catalogue.product_ids, clocks.now().date()
        year = f"from={today - timedelta(days=DAYS - 1)}&to={today}"
        basket = {"user_id": str(self.catalogue.buyer), "items": [{"product_id": str(ids[-1]), "quantity": 1}]}

        def get(path: str) -> Iterator[Request]:
            return itertools.repeat(("GET", path, None))

        return {
            "read a product": (100, (("GET", f"/products/{key}", None) for key in itertools.cycle(ids[-1000:]))),
            "list 20 products": (40, get("/products?limit=20")),
            "list 100 products": (40, get("/products?limit=100")),
            "search that fits one product": (40, get(f"/products?search=product+{len(ids) // 2:06}")),
            "search that fits them all": (40, get("/products?search=product")),
            "stock overview, 20": (40, get("/stocks/reports/overview-stocks")),
            "list 20 orders": (40, get("/orders")),
            "open orders, 20": (40, get(f"/orders?status={CONFIRMED}")),
            "a user's 20 orders": (40, get(f"/orders?user_id={self.catalogue.faithful_user}")),
            "an order by its number": (40, get(f"/orders?search={self.order}")),
            "sales by day, a year": (10, get(f"/orders/reports/sales-by-day?{year}")),
            "best sellers, a year": (10, get(f"/orders/reports/best-sellers?{year}")),
            "highest spenders, a year": (10, get(f"/orders/reports/highest-spenders?{year}")),
            "an order of one line": (20, itertools.repeat(("POST", "/orders", basket))),
            "pending orders, of which there are none": (1, get("/orders?status=PENDING")),
            "rejected orders, of which there are none": (1, get("/orders?status=REJECTED")),
            "products with low stock, of which there are none": (1, get("/stocks/reports/low-stock")),
        }


@dataclass
class Figures:
    """What one call took in one shop: a figure of CPU time for each round, a wait for each request."""

    cpu_ms: list[float] = field(default_factory=list)
    waits_ms: list[float] = field(default_factory=list)
    statements: float = 0.0


def write_shop(settings: Settings, products: int, orders: int) -> Shop:
    """Write a shop that sells `SOLD` of its products to `CUSTOMERS`, with a day's orders not handed over yet."""
    now = clocks.now()
    with closing(connect(settings)) as database:
        a_day = max(1, products // PRODUCT_DAYS)
        catalogue = catalogues.write(database, number=products, a_day=a_day, findable_by=("product", "0"))
        writer, made = catalogues.Writer(database), make_orders(orders, CUSTOMERS, SOLD, now)
        first = write_orders(writer, itertools.islice(made, orders - orders // DAYS))
        last = list(made)
        write_orders(writer, iter(last))
        writer.add(listings.OPEN_ORDERS, [(CONFIRMED, one.head.order_id, one.head.created_at) for one in last])
        indexes.add([order_numbers.row_of(first)])
        write_sums(now, orders=orders, customers=CUSTOMERS, products=SOLD)
        sales_sums.make_missing()  # those of today
        for shard in range(intent_rows.INTENTS.shards):
            recovery.save_checkpoint(recovery.PENDING, shard, listings.time_of(now))
    return Shop(products, orders, settings, catalogue, number_of(first))


def measure(server: Server, requests: Iterator[Request], number: int, figures: Figures) -> None:
    """Send so many requests, one after the other."""
    statements, cpu_s = server.count_statements(), server.cpu_s()
    figures.waits_ms += [server.send(request) * 1000 for request in itertools.islice(requests, number)]
    figures.cpu_ms.append((server.cpu_s() - cpu_s) * 1000 / number)
    figures.statements = (server.count_statements() - statements) / number


@click.command()
@click.argument("shops", nargs=-1, metavar="[PRODUCTS:ORDERS]...")
@click.option("--rounds", default=3, show_default=True, help="How often each call is measured; medians are shown.")
@click.option("--json", "path", metavar="FILE", help="Write all figures to this file as well.")
def main(shops: tuple[str, ...], rounds: int, path: str | None) -> None:
    """Measure the calls in shops of these sizes."""
    console = Console(width=harness.TABLE_WIDTH)
    console.print(harness.format_run())
    with ExitStack() as stack:
        node = stack.enter_context(harness.new_cluster("growth", 1, network="127.0.11"))
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        served: list[tuple[Shop, Server]] = []
        for place, size in enumerate(shops or ("1000:1000", "10000:100000", "100000:1000000")):
            products, orders = map(int, size.split(":"))
            shop = write_shop(replace(harness.create_keyspace(node), recovery_interval_s=0), products, orders)
            console.print(f"{clocks.now():%H:%M:%S} wrote {products:,} products and {orders:,} orders")
            server = start_server(stack, 10 + place, shop.settings, directory, PROGRAMS[STORE], shop.catalogue)
            served.append((shop, server))
        shop = served[0][0]
        floor = start_server(stack, 20, shop.settings, directory, PROGRAMS[FLOOR], shop.catalogue)
        unit, found = measure_all(served, floor, rounds)
        show(console, served, unit, found)
        if path:
            rows = [
                {"call": call, "products": shop.products, "orders": shop.orders, **vars(figures)}
                for call, in_shops in found.items()
                for (shop, _), figures in zip(served, in_shops, strict=True)
            ]
            harness.write_json(path, rows, unit_ms=unit.cpu_ms)


def measure_all(
    served: list[tuple[Shop, Server]], floor: Server, rounds: int
) -> tuple[Figures, dict[str, list[Figures]]]:
    """Return what the floor's read of a product took, and each call in each shop."""
    calls = [shop.list_calls() for shop, _ in served]
    unit, found = Figures(), {name: [Figures() for _ in served] for name in calls[0]}
    of_floor, reads = served[0][0].list_calls()["read a product"]
    for number in range(rounds + 1):  # the first round warms everything up
        if number == 1:
            unit, found = Figures(), {name: [Figures() for _ in served] for name in calls[0]}
        for name, in_shops in found.items():
            measure(floor, reads, of_floor // 4, unit)
            for (_, server), mine, figures in zip(served, calls, in_shops, strict=True):
                requests, made = mine[name]
                measure(server, made, requests if number else 1, figures)
    return unit, found


def show(console: Console, served: list[tuple[Shop, Server]], unit: Figures, found: dict[str, list[Figures]]) -> None:
    """Print a table with the figures of each shop."""
    unit_ms = statistics.median(unit.cpu_ms)
    console.print(f"The unit, a product read by the floor: {unit_ms:.2f} ms of CPU")
    sizes = (f"{shop.products:,} products, {shop.orders:,} orders" for shop, _ in served)
    table = harness.new_table("call", *sizes)
    for name, in_shops in found.items():
        table.add_row(name, *(_describe(figures, unit_ms) for figures in in_shops))
    console.print(table)
    console.print("Statements; CPU in units; p50 and p99 in ms.")


def _describe(figures: Figures, unit_ms: float) -> str:
    units = statistics.median(figures.cpu_ms) / unit_ms
    p50_ms, p99_ms = (quantile(figures.waits_ms, share) for share in (0.5, 0.99))
    return f"{figures.statements:.0f}; {units:.1f}; {p50_ms:,.0f}, {p99_ms:,.0f}"


if __name__ == "__main__":
    main()
