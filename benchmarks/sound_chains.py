"""Writes a chain in which an audit finds nothing wrong.

It has the stocks of `benchmarks.aged_chains`, with values, and few sales. The store itself makes each sale, at a past
time. Each day has a sum for every location, as after the store's background work.
"""

from __future__ import annotations

import random
from contextlib import closing
from datetime import UTC, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING
from unittest.mock import patch
from uuid import uuid4

from benchmarks.aged_chains import MAX_ON_HAND, set_minimum, write_stocks
from benchmarks.catalogues import Writer
from store_manager import clocks
from store_manager.dao import chunks
from store_manager.database.connections import connect
from store_manager.database.queries import prepare
from store_manager.models import Claim, Product
from store_manager.models.claims import ResourceState
from store_manager.models.locations import MAIN
from store_manager.services.catalogue import low_stock, products
from store_manager.services.indexes import periods, sales_sums, sales_totals
from store_manager.services.indexes.sales_totals import Dimension
from store_manager.services.orders import lifecycle, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

    from store_manager.settings import Settings

SALES_A_DAY, LINES = 10, 3
PRICE, COST = Decimal("29.99"), Decimal("12.00")
PRODUCTS_AT_ONCE = 1_000

_PRODUCT = prepare(Product.objects.insert(), at_start=False)
_CLAIM = prepare(Claim.objects.insert(), at_start=False)


def write(settings: Settings, product_count: int, location_count: int, months: int) -> None:
    """Write the chain into the keyspace of the settings."""
    days = [periods.containing(clocks.now() - ago * periods.DAY)[1] for ago in range(31 * months, 0, -1)]
    codes = [MAIN, *(f"shop-{number}" for number in range(1, location_count))]
    with closing(connect(settings)) as database:
        database.prepare()
        set_minimum()
        for code in codes[1:]:
            locations.create({"location": code, "name": code})
        writer = Writer(database)
        product_ids = _write_products(writer, product_count, days[0].start)
        for code in codes:
            write_stocks(writer, product_ids, code, days[0].start, COST)
        for some in chunks.split(product_ids, PRODUCTS_AT_ONCE):
            low_stock.INDEXED.add_all(low_stock.INDEXED.find_many(some).values())
        units = [key for number, key in enumerate(product_ids) for _ in range(number % MAX_ON_HAND - 1)]
        chance = random.Random(0)  # noqa: S311
        shelves = {code: chance.sample(units, len(units)) for code in codes}
        for day in days:
            _sell(day, chance.choices(codes, k=SALES_A_DAY), shelves)
        sales_sums.make_missing(locations.list_timezones(UTC))


def _write_products(writer: Writer, count: int, at: datetime) -> list[UUID]:
    same = {
        "price": PRICE,
        "cost": COST,
        "currency": "CAD",
        "category": "peripherals",
        "state": ResourceState.ACTIVE,
        "version": 2,
    }
    same |= {"created_at": at, "updated_at": at, "change_id": uuid4()}
    made = [Product(product_id=uuid4(), sku=f"SKU-{n:06}", name=f"Product {n:06}", **same) for n in range(count)]
    claims = (
        Claim(kind=key.kind, value=key.value, holder_id=one.product_id, claim_id=uuid4())
        for one in made
        for key in products.PRODUCTS.claims_of(one)
    )
    writer.write(_PRODUCT, map(_PRODUCT.bind, made))
    writer.write(_CLAIM, map(_CLAIM.bind, claims))
    products.INDEXED.add_all(made)
    return [one.product_id for one in made]


def _sell(day: periods.Period, sellers: list[str], shelves: dict[str, list[UUID]]) -> None:
    """Make a sale at each of the `sellers` that has units left, and store the day's sums."""
    sold: dict[Dimension, dict[str, sales_totals.Totals]] = {one: {code: {} for code in shelves} for one in Dimension}
    for hour, code in enumerate((one for one in sellers if len(shelves[one]) >= LINES), start=9):
        at = day.start + timedelta(hours=hour)
        basket = Basket([Item(shelves[code].pop(), 1) for _ in range(LINES)], "CAD", location=code)
        with patch.object(clocks, "now", return_value=at):
            order_id = sales.sell(basket, [Tender("CARD")]).head.order_id
        for dimension, tally in sales_totals.total_order(lifecycle.get(order_id), at).items():
            sales_totals.add(sold[dimension][code], tally)
    sales_sums.find(Dimension.TIME, day.start, day.end)  # this keeps the sums of the quarter-hours
    for dimension, by_location in sold.items():  # the background would go through the day for each location
        sales_sums.store(day, dimension, by_location, summed_at=clocks.now())
