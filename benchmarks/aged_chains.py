"""Writes a chain with months of sales. `benchmarks.growth` runs this file with the modules of each version.

Only the sums of the sales are written, not their orders or movements. Each stock was counted on the first day, and one
in `DAMAGED_EVERY` at the branches lost a unit ten days ago. The records of yearly stocktakes are written for as long as
the store keeps them. The products are valued, as a running shop has them.

Arguments: products, locations, months, and the days between a product's deliveries, or 0 for none. Each delivery comes
to the main location, and changes the cost.
"""

from __future__ import annotations

import json
import math
import random
import sys
from collections import Counter
from contextlib import closing
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any
from uuid import uuid4
from zoneinfo import ZoneInfo

from benchmarks import catalogues
from store_manager import logs
from store_manager.dao import batches as batch_rows
from store_manager.dao import changes as change_rows
from store_manager.dao import listings as listing_rows
from store_manager.database.connections import connect
from store_manager.database.queries import prepare
from store_manager.models import LedgerMovement, ShopVersion, Stock
from store_manager.models.batches import COUNTS, MAX_LINES, BatchLine
from store_manager.models.changes import KEPT_DAYS, STOCK, Change
from store_manager.models.locations import MAIN
from store_manager.models.stocks import HEAD, NO_OPERATION, stock_id_of
from store_manager.services.indexes import periods
from store_manager.services.indexes import sales_sums as sums
from store_manager.services.shop import locations, shop
from store_manager.services.stock import stock_lists
from store_manager.settings import load

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models import Product
    from store_manager.services.indexes import sales_totals
else:
    try:  # up to version 1.3.0
        from store_manager.services.indexes import tallies as sales_totals
    except ImportError:
        from store_manager.services.indexes import sales_totals

Dimension = sales_totals.Dimension
HAS_DAILY_COSTS = hasattr(Dimension, "LINES")  # since version 2.0.0

LINES_PER_PRODUCT = 0.6
"""Lines a day: a chain with 50,000 products has 10,000 sales of three lines."""

DAMAGED_EVERY, MAX_ON_HAND = 50, 10
PRICE, COST = 299_900, 120_000
"""In 1/10,000, as in a tally."""
UNIT_COST = Decimal("12.00")
MAIN_ON_HAND, DELIVERED = 1_000, 10
CLERK = b"maria".hex()

_STOCK = prepare(Stock.objects.insert(), at_start=False)
_MOVEMENT = prepare(LedgerMovement.objects.insert(), at_start=False)


def write_stocks(
    writer: catalogues.Writer, product_ids: list[UUID], location: str, first: datetime, cost: Decimal | None = None
) -> None:
    """Write a location's stocks with their movements. Without a `cost`, their value is unknown."""
    heads, movements = [], []
    for number, product_id in enumerate(product_ids):
        changes = [("COUNTED", number % MAX_ON_HAND, first)]
        changes += [("DAMAGED", -1, _now() - timedelta(days=10))] * (number % DAMAGED_EVERY == 1)
        stock_id, version = stock_id_of(product_id, location), len(changes)
        for sequence, (reason, delta, at) in enumerate(changes, start=1):
            row = LedgerMovement(product_id=stock_id, span=0, sequence=sequence, reason=reason, delta=delta)
            row.value_delta = cost and cost * delta
            movements.append(row.replace(reserved_delta=0, created_at=at, movement_id=uuid4(), operation_id=uuid4()))
        head = Stock(product_id=stock_id, kind=HEAD, sequence=0, operation_id=NO_OPERATION, reserved=0)
        if location != MAIN:
            head.branch, head.branch_product_id = location, product_id
        if len(changes) > 1 and hasattr(head, "lost_at"):  # not in 1.1.0
            head.lost_at = changes[-1][2]
        on_hand = sum(delta for _, delta, _ in changes)
        head.value = cost and cost * on_hand
        heads.append(head.replace(on_hand=on_hand, version=version, drained=version, updated_at=changes[-1][2]))
    writer.write(_STOCK, map(_STOCK.bind, heads))
    writer.write(_MOVEMENT, map(_MOVEMENT.bind, movements))


def write_main_stocks(writer: catalogues.Writer, product_ids: list[UUID], first: datetime, days_apart: int) -> None:
    """Write the main location's stocks with a count, and with deliveries so many days apart, or none for 0."""
    heads = []
    ledger: list[LedgerMovement] = []
    for number, product_id in enumerate(product_ids):
        chance = random.Random(number)  # noqa: S311
        movements = [LedgerMovement(reason="COUNTED", delta=MAIN_ON_HAND, created_at=first)]
        movements[0].value_delta = UNIT_COST * MAIN_ON_HAND
        for day in range(1 + number % days_apart, (_now() - first).days, days_apart) if days_apart else ():
            delivery = LedgerMovement(reason="RECEIVED", delta=DELIVERED, created_at=first + timedelta(days=day))
            delivery.value_delta = DELIVERED * (UNIT_COST + Decimal(chance.randint(-99, 99)).scaleb(-2))
            movements.append(delivery)
        rows = [
            row.replace(
                product_id=product_id,
                span=0,
                sequence=sequence,
                reserved_delta=0,
                movement_id=uuid4(),
                operation_id=uuid4(),
            )
            for sequence, row in enumerate(movements, start=1)
        ]
        head = Stock(product_id=product_id, kind=HEAD, sequence=0, operation_id=NO_OPERATION, reserved=0)
        head.on_hand = sum(row.delta for row in rows)
        head.value = sum((row.value_delta or Decimal(0) for row in rows), Decimal(0))
        head = head.replace(version=len(rows), drained=len(rows), updated_at=rows[-1].created_at)
        heads.append(head)
        ledger += rows
    writer.write(_STOCK, map(_STOCK.bind, heads))
    writer.write(_MOVEMENT, map(_MOVEMENT.bind, ledger))


def write_stocktake(at: datetime, product_ids: list[UUID], stocks: int) -> None:
    """Write the batches and the listed changes of a day's share of the yearly stocktakes."""
    counted = random.Random(at.toordinal()).choices(product_ids, k=math.ceil(stocks / 365))  # noqa: S311
    for first in range(0, len(counted), MAX_LINES):
        some, batch_id = counted[first : first + MAX_LINES], uuid4()
        lines = [BatchLine(batch_id=batch_id, line=number, product_id=key) for number, key in enumerate(some)]
        lines[0] = lines[0].replace(kind=COUNTS, created_at=at, change_id=uuid4())
        batch_rows.insert(lines)
        listed = [Change(kind=STOCK, key=key, position=listing_rows.position_of(uuid4(), at)) for key in some]
        change_rows.add(part for one in listed for part in change_rows.additions_of(one, [STOCK, str(one.key)]))


def write_day(day: periods.Period, product_ids: list[UUID], codes: list[str]) -> None:
    """Write the sums of a day. The same day has the same sales in each chain."""
    chance = random.Random(day.start.toordinal())  # noqa: S311
    lines = math.ceil(len(product_ids) * LINES_PER_PRODUCT / len(codes))
    opening = (day.start - sales_totals.EPOCH) // periods.QUARTER_HOUR + 36
    sold: dict[Dimension, dict[str, sales_totals.Totals]] = {one: {code: {} for code in codes} for one in Dimension}
    for code in codes:
        numbers = chance.choices(range(len(product_ids)), k=lines)
        quarter_hours = chance.choices(range(opening, opening + 40), k=lines)
        units = Counter(numbers)
        labels = [[f"SKU-{number:06}", f"Product {number:06}"] for number in units]
        sold[Dimension.PRODUCT][code] = _tally({product_ids[key].hex: count for key, count in units.items()}, labels)
        sold[Dimension.TIME][code] = _tally(Counter(quarter_hours), None)
        if HAS_DAILY_COSTS:
            keys = [product_ids[number].hex for number in numbers]
            sold[Dimension.LINES][code] = _list_lines(sold[Dimension.PRODUCT][code], keys, quarter_hours)
    for dimension, by_location in sold.items():
        _store(day, dimension, by_location)


def _list_lines(products: sales_totals.Totals, keys: list[str], quarter_hours: list[int]) -> sales_totals.Totals:
    """Return a line of one unit for each of these products, in its quarter-hour."""
    from store_manager.services.indexes import sold_lines  # noqa: PLC0415 - older versions lack it

    totals = {key: sales_totals.Sold(0, sold.units, sold.revenue, sold.label) for key, sold in products.items()}
    for key, quarter_hour in zip(keys, quarter_hours, strict=True):
        line = sold_lines.SoldLine(quarter_hour, CLERK, 1, PRICE, 0, is_tracked=True, own_cost=COST, own_written_off=0)
        totals[key].lines += sold_lines.write(line)
    return totals


def _value_products() -> None:
    """Do what `valuations.BackgroundValuations` does in a running shop, without its rests."""
    from store_manager.services.valuation import bases, valuations  # noqa: PLC0415 - older versions lack them

    for product_ids in valuations.scan_product_ids():
        list(valuations.refresh(product_ids, bases.Basis.of()))


def _tally(units: dict[Any, int], labels: list[list[str]] | None) -> sales_totals.Totals:
    """Return a tally by way of its stored form, which all versions share."""
    counts = list(units.values())
    costs = [[key, str(PRICE * count), str(COST * count)] for key, count in units.items()]
    return sales_totals.decode(
        [json.dumps([list(units), counts, counts, [PRICE * one for one in counts], labels, *costs])]
    )


def _store(day: periods.Period, dimension: Dimension, by_location: dict[str, sales_totals.Totals]) -> None:
    of_version: Any = sums
    if hasattr(of_version, "store"):
        of_version.store(day, dimension, by_location, summed_at=_now())
        return
    whole = {  # version 1.1.0 has one sum for all locations
        key if code == MAIN else f"{code}/{key}": sold for code, one in by_location.items() for key, sold in one.items()
    }
    rows = [(of_version._place_of(day, dimension), sales_totals.encode(whole))]  # noqa: SLF001
    of_version.sales_sums.keep(rows, summed_at=_now())


def _now() -> datetime:
    return datetime.now(UTC).replace(tzinfo=None, microsecond=0)


def set_minimum() -> None:
    """Give an empty shop the minimum stock that older versions have for all products. Its lists need no filling."""
    if hasattr(ShopVersion, "minimum_stock"):
        from store_manager.dao import metadata as metadata_rows  # noqa: PLC0415 - the oldest versions have none
        from store_manager.services.catalogue import low_stock  # noqa: PLC0415

        shop.change({"minimum_stock": MAX_ON_HAND})
        metadata_rows.record(low_stock.FILLED_FOR, low_stock.describe_filling(shop.read()))


def write(products: int, location_count: int, months: int, days_between_deliveries: int) -> None:
    """Write the chain into the keyspace of the settings."""
    logs.configure("ERROR", "console")
    today = periods.containing(_now())[1].start
    days = [periods.containing(today - ago * periods.DAY)[1] for ago in range(30 * months, 0, -1)]
    codes = [MAIN, *(f"shop-{number}" for number in range(1, location_count))]

    def backdate(product: Product, place: int) -> None:
        product.created_at = product.updated_at = days[0].start - timedelta(seconds=products - place)
        product.cost = UNIT_COST

    settings = load()
    with closing(connect(settings)) as database:
        database.prepare()
        set_minimum()
        for code in codes[1:]:
            locations.create({"location": code, "name": code})
        writer = catalogues.Writer(database)
        product_ids = catalogues.write(database, number=products, a_day=products, adjust=backdate).product_ids
        write_main_stocks(writer, product_ids, days[0].start, days_between_deliveries)
        for code in codes[1:]:
            write_stocks(writer, product_ids, code, days[0].start, UNIT_COST)
        low_stock = vars(vars(stock_lists)["low_stock"])
        if fill_lists := low_stock.get("fill_newer_lists") or low_stock.get("list_at_branches"):  # not in 1.1.0
            fill_lists(product_ids)
        writer.add(listing_rows.ORDERS, [(listing_rows.ALL, uuid4(), day.start) for day in days])
        for day in days:
            write_day(day, product_ids, codes)
        for day in days[-KEPT_DAYS + 1 :]:
            write_stocktake(day.start, product_ids, products * location_count)
        list_timezones = getattr(locations, "list_timezones", None)  # version 1.1.0 sums by UTC
        sums.make_missing(*([list_timezones(ZoneInfo(settings.store_timezone))] if list_timezones else []))
        if HAS_DAILY_COSTS:
            _value_products()


if __name__ == "__main__":
    write(*map(int, sys.argv[1:]))
