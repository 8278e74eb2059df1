"""Measures the reports on one day of 100,000 sales, by HTTP requests within the process.

The sales have three lines, two taxes and costs, and are spread evenly over twelve hours, the products and the
customers. Their orders and journal documents are written straight into the tables. The background makes the sums.
The clock stands a minute after the last sale, so each report also reads the whole last quarter-hour.
The sums of the responses are checked.

    python -m benchmarks.busy_day
"""

from __future__ import annotations

import argparse
import random
import time
from contextlib import closing
from datetime import datetime, timedelta
from decimal import Decimal
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Any
from unittest.mock import patch
from uuid import UUID, uuid4

from benchmarks import catalogues, harness
from benchmarks.sales_reports import console, measure, write_orders
from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import journal as journal_rows
from store_manager.database import connections
from store_manager.database.queries import prepare
from store_manager.hosting.server import memory
from store_manager.models.journal import Figure, Figures, JournalDocument
from store_manager.models.order_money import LinePricing
from store_manager.models.orders import Order, OrderRow, OrderStatus
from store_manager.services.indexes import periods, sales_sums
from store_manager.services.money import bookings, journal
from store_manager.services.reports import accounting

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

OPEN_FOR = timedelta(hours=12)
LINES, PRICE, COST = 3, Decimal("10.00"), Decimal("6.00")
TAXES = {"GST 5": Decimal("0.50"), "QST 9.975": Decimal("1.00")}
PAYABLE = PRICE + sum(TAXES.values())
AT_ONCE = 10_000
_DOCUMENT = prepare(JournalDocument.objects.insert("day", "shard", "position", "figures"), at_start=False)


def make_sales(number: int, product_ids: list[UUID], customers: int, opened_at: datetime) -> Iterator[Order]:
    """Yield the orders, oldest first."""
    chance, users = random.Random(number), [uuid4() for _ in range(customers)]  # noqa: S311 - no secret
    taxes = {name.split()[0]: tax for name, tax in TAXES.items()}
    line = OrderRow(quantity=1, unit_price=PRICE, total=PRICE)
    line.pricing = LinePricing(taxes=taxes, payable=PAYABLE, cost=COST).encode()
    for place in range(number):
        order_id, at = uuid4(), opened_at + OPEN_FOR * place // number // clocks.TICK * clocks.TICK
        first, *others = (
            line.replace(
                order_id=order_id, line=row, product_id=product_ids[item], sku=f"SKU-{item:06}", name=f"Product {item}"
            )
            for row, item in enumerate(chance.sample(range(len(product_ids)), LINES))
        )
        head = {
            "status": OrderStatus.FULFILLED,
            "order_total": LINES * PAYABLE,
            "created_at": at,
            "updated_at": at,
            "version": 2,
        }
        yield Order((first.replace(**head, user_id=chance.choice(users), settled=True), *others))


def write_sales(writer: catalogues.Writer, sales: Iterator[Order]) -> None:
    """Write the orders, their listing and their documents."""
    figures = Figures().add(Figure.PAYMENTS, 1, "CARD").add(Figure.PAID, LINES * PAYABLE, "CARD")
    figures.add(Figure.SALES, LINES * PRICE)
    for name, tax in TAXES.items():
        figures.add(Figure.TAX, LINES * tax, name).add(Figure.TAXABLE, LINES * PRICE, name)
    text = figures.encode()
    while some := list(islice(sales, AT_ONCE)):
        write_orders(writer, iter(some))
        heads = (order.head for order in some)
        positions = [str(bookings.Position(one.created_at, bookings.ORDER, str(one.order_id), "1")) for one in heads]
        journal_rows.add(positions[0], text)  # by which readers find the day
        writer.write(_DOCUMENT, ([*journal_rows.partition_of(one), one, text] for one in positions))


def total(entries: list[dict[str, Any]], name: str) -> Decimal:
    """Return the sum of a field."""
    return sum((Decimal(entry[name]) for entry in entries), Decimal(0))


def list_reports(sales: int) -> dict[str, Callable[[Any], bool]]:
    """Return the reports, each with a check of its response."""
    revenue, paid = sales * LINES * PRICE, sales * LINES * PAYABLE
    on_a_page = min(sales, accounting.MAX_DOCUMENTS) * LINES * PAYABLE
    return {
        "takings?day={day}": lambda body: total(body["methods"], "total") == paid,
        "taxes?{days}": lambda body: total(body["taxes"], "total") == paid - revenue,
        "journal?per=day&{days}": lambda body: total(body["lines"], "debit") == paid,
        "journal?cursor=start&{days}": lambda body: total(body["lines"], "debit") == on_a_page,
        "sales-by-day?{days}": lambda body: total(body["days"], "revenue") == revenue,
        "sales-by-hour?{days}": lambda body: total(body["hours"], "revenue") == revenue,
        "sales-by-clerk?{days}": lambda body: total(body["clerks"], "revenue") == revenue,
        "best-sellers?{days}": lambda body: bool(body["best_sellers"]),
        "highest-spenders?{days}": lambda body: bool(body["highest_spenders"]),
        **{
            f"margins?by={by}&{{days}}": lambda body: total(body["margins"], "revenue") == revenue
            for by in ("day", "product", "category")
        },
    }


def request_report(client: Any, path: str, is_right: Callable[[Any], bool]) -> None:
    """Request a report, and end the run unless it is right."""
    response = client.get(f"/orders/reports/{path}")
    if not (response.status.startswith("200") and is_right(response.json)):
        raise SystemExit(f"{path} is wrong: {response.text[:500]}")


def main() -> None:
    """Run as `python -m benchmarks.busy_day`."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sales", type=int, default=100_000)
    parser.add_argument("--products", type=int, default=20_000)
    parser.add_argument("--customers", type=int, default=20_000)
    parser.add_argument("--host", help="a node that runs already; by default one is started")
    options = parser.parse_args()
    opened_at = periods.containing(clocks.now())[1].start - timedelta(hours=16)
    day, table = opened_at.date(), harness.new_table("call", "p50 ms", "max ms", "CPU ms")
    with harness.new_keyspace("busy-day", options.host) as settings, closing(connections.connect(settings)) as database:
        client = create_app(settings, database).test_client()
        memory.tune_garbage_collector()
        began_s = time.monotonic()
        product_ids = catalogues.write(database, number=options.products, a_day=options.products).product_ids
        write_sales(catalogues.Writer(database), make_sales(options.sales, product_ids, options.customers, opened_at))
        console.print(f"written in {time.monotonic() - began_s:,.0f} s")
        with patch.object(clocks, "now", lambda: opened_at + OPEN_FOR + timedelta(minutes=1)):
            for name, job in (("sales", sales_sums.make_missing), ("journal", journal.BackgroundSums().catch_up)):
                table.add_row(*measure(f"background: {name} sums", job, rounds=1)[:-1])
            for path, is_right in list_reports(options.sales).items():
                report = partial(request_report, client, path.format(day=day, days=f"from={day}&to={day}"), is_right)
                table.add_row(*measure(path.partition("{")[0].removesuffix("day=").rstrip("?&"), report)[:-1])
    console.print(table, harness.format_run())


if __name__ == "__main__":
    main()
