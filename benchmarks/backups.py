"""Time and memory of `backup` and `restore`: python -m benchmarks.backups --orders 10000.

The orders are copies of one real sale, with their index rows, stock movements and journal documents. The restore
includes creating the tables and the audit, which must be clean.
"""

from __future__ import annotations

import tempfile
import time
from contextlib import closing
from dataclasses import replace
from decimal import Decimal
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING
from uuid import uuid4

import click

from benchmarks import checkouts, harness
from benchmarks.command_costs import measure_command
from store_manager import logs
from store_manager.dao import journal as journal_rows
from store_manager.dao import table_copies as table_rows
from store_manager.database.connections import connect
from store_manager.database.queries import prepare
from store_manager.maintenance.backups.saving import MARGIN_S
from store_manager.models import JournalDocument, LedgerMovement, OrderRow, Stock
from store_manager.models.orders import Order
from store_manager.models.stocks import HEAD, LEDGER_SPAN, NO_OPERATION
from store_manager.services.catalogue import products
from store_manager.services.indexes import change_log, order_listings
from store_manager.services.money import bookings
from store_manager.services.orders import lifecycle, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.stock import balances, reservations
from store_manager.settings.loading import to_environment

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from store_manager.database.statements import BatchPart
    from store_manager.settings import Settings

PRODUCTS, ROWS_PER_BATCH = 100, 80

_ORDER = prepare(OrderRow.objects.insert(), at_start=False)
_STOCK = prepare(Stock.objects.insert(), at_start=False)
_MOVEMENT = prepare(LedgerMovement.objects.insert(), at_start=False)
_DOCUMENT = prepare(JournalDocument.objects.insert("day", "shard", "position", "figures"), at_start=False)


@click.command()
@click.option("--orders", "count", type=click.IntRange(PRODUCTS), default=10_000, show_default=True)
def main(count: int) -> None:
    """Fill a store on one node, back it up, and restore it into a new keyspace."""
    click.echo(harness.format_run())
    with harness.new_cluster("backups", 1) as cluster:
        measure(harness.create_keyspace(cluster), count)


def measure(settings: Settings, count: int) -> None:
    """Fill the keyspace, and print what both commands cost."""
    logs.configure("ERROR", "console")
    with closing(connect(settings)):
        seed(count)
    time.sleep(MARGIN_S)  # otherwise the last orders would count as sold during the backup
    with tempfile.TemporaryDirectory() as folder:
        file = str(Path(folder) / "store.backup")
        _run(settings, "backup", file, expected="verified")
        restored = replace(settings, cassandra_keyspace=f"{settings.cassandra_keyspace}_restored")
        _run(restored, "restore", file, "--yes", expected="Audit: 0 wrong")


def seed(count: int) -> None:
    """Write this many orders into the connected store."""
    first, *others = (
        products.create({"name": "Mouse", "sku": f"M-{number}", "price": Decimal(10)}, "CAD").product_id
        for number in range(PRODUCTS + 1)
    )
    balances.count(first, 1, None)
    order_id = sales.sell(Basket([Item(first, 1)], "CAD"), [Tender("CARD")]).head.order_id
    [sale] = lifecycle.get(order_id).lines
    for number, product_id in enumerate(others):
        parts = _sell(sale, product_id, len(range(number, count, PRODUCTS)))
        while batch := list(islice(parts, ROWS_PER_BATCH)):
            table_rows.write(batch)


def _sell(sale: OrderRow, product_id: UUID, times: int) -> Iterator[BatchPart]:
    """Yield the rows of a product that was counted once and then sold this often."""
    at, left = sale.created_at, 1000
    moved = [LedgerMovement(reason="COUNTED", delta=times + left, reserved_delta=0, operation_id=uuid4())]
    for number in range(times):
        order = Order((sale.replace(order_id=(order_id := uuid4()), product_id=product_id),))
        yield _ORDER.part(order.head)
        if number == 0:
            order_listings.INDEXED.add(order)  # this also announces the buckets
        yield from (row.addition() for row in order_listings.INDEXED.rows_of(order))
        yield from change_log.additions_of_order(order_id, at, "Marie")
        [booking] = bookings.of_order(order)
        day, shard = journal_rows.partition_of(position := str(booking.position))
        yield _DOCUMENT.part(day=day, shard=shard, position=position, figures=booking.figures.encode())
        ids = {"order_id": order_id, "operation_id": reservations.operation_id_of(order_id, product_id)}
        moved.append(LedgerMovement(reason="RESERVED", delta=0, reserved_delta=1, **ids))
        moved.append(LedgerMovement(reason="FULFILLED", delta=-1, reserved_delta=-1, **ids))
    for version, one in enumerate(moved, start=1):
        key = {"product_id": product_id, "span": version // LEDGER_SPAN, "sequence": version}
        yield _MOVEMENT.part(one, movement_id=uuid4(), created_at=at, **key)
    head = Stock(product_id=product_id, kind=HEAD, sequence=0, operation_id=NO_OPERATION, updated_at=at)
    yield _STOCK.part(head, on_hand=left, reserved=0, version=len(moved), drained=len(moved))


def _run(settings: Settings, *arguments: str, expected: str) -> None:
    cost = measure_command(checkouts.ROOT, to_environment(settings), *arguments, expected=expected)
    click.echo(f"{arguments[0]}: {cost}; {expected}")


if __name__ == "__main__":
    main()
