"""Sales reports on the real database: right at once after each change, and cheap however many orders there are."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

from __future__ import annotations

import random
from collections import Counter
from dataclasses import replace
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any
from unittest.mock import Mock
from uuid import UUID
from zoneinfo import ZoneInfo

import pytest
from cassandra import ConsistencyLevel

from store_manager import clocks
from store_manager.dao import sales_sums as sum_rows
from store_manager.database.context import statements
from store_manager.errors import DatabaseUnavailable, RequestInvalid, StoreError
from store_manager.models.locations import ALL, MAIN
from store_manager.models.sales import PARTS_PER_GROUP, LocationSum
from store_manager.services.indexes import periods, sales_sums, sales_totals
from store_manager.services.indexes.periods import Length
from store_manager.services.indexes.sales_sums import Subject
from store_manager.services.indexes.sales_totals import Dimension
from store_manager.services.orders import crash_recovery, fulfilments, lifecycle, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.fulfilments import ReturnedItem
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.reports import accounting, best_sellers, sales
from store_manager.services.reports.sales import DayRange
from store_manager.services.requests import outcomes
from store_manager.services.stock import reservations
from store_manager.services.system import leases
from tests.support.database.statements import counted
from tests.support.plugins.times import at
from tests.support.shop import shops

if TYPE_CHECKING:
    from store_manager.models.orders import Order

pytestmark = pytest.mark.usefixtures("database")

_years = iter(range(1971, 2020))


@pytest.fixture
def year() -> int:
    """A year in which no other test sells anything."""
    return next(_years)


def place(user_id: UUID | None, *items: tuple[UUID, int]) -> Order:
    return placing.place(Basket([Item(*item) for item in items], shops.CURRENCY, user_id=user_id))


def pay(order: Order) -> Order:
    return lifecycle.pay(order.head.order_id, Tender("CARD"))


def sell(moment: datetime, user_id: UUID | None, *items: tuple[UUID, int]) -> Order:
    with at(moment):
        return pay(place(user_id, *items))


def whole(year: int, timezone: Any = UTC) -> DayRange:
    return DayRange(date(year, 1, 1), date(year, 12, 31), timezone)


def units_of(days: DayRange) -> dict[UUID, int]:
    return {one.product_id: one.quantity for one in best_sellers.find(days, limit=100)}


def test_reports_sum_what_was_sold_over_any_range(year: int) -> None:
    mouse, keys = shops.new_product(99), shops.new_product(99, price=Decimal(5), name="Keys")
    jane, joe = shops.new_user(), shops.new_user(name="Joe")
    sell(datetime(year, 1, 31, 23, 59), jane.user_id, (mouse.product_id, 2), (mouse.product_id, 1))
    sell(datetime(year, 2, 1), joe.user_id, (mouse.product_id, 1), (keys.product_id, 7))
    sell(datetime(year, 12, 31, 12), jane.user_id, (keys.product_id, 1))
    for _ in range(2):  # first the sums are made, then they are read
        best = best_sellers.find(whole(year), limit=9)
        assert [(one.name, one.quantity, one.revenue) for one in best] == [
            ("Keys", 8, Decimal(40)),
            ("Mouse", 4, Decimal("119.96")),
        ]
        spenders = sales.find_highest_spenders(whole(year), limit=1)
        assert [(one.name, one.orders, one.total) for one in spenders] == [("Jane", 2, Decimal("94.97"))]
        assert [(one.day, one.orders, one.quantity, one.revenue) for one in sales.sum_by_day(whole(year))] == [
            (date(year, 1, 31), 1, 3, Decimal("89.97")),
            (date(year, 2, 1), 1, 8, Decimal("64.99")),
            (date(year, 12, 31), 1, 1, Decimal(5)),
        ]
    assert units_of(DayRange(date(year, 2, 1), date(year, 12, 30), UTC)) == {mouse.product_id: 1, keys.product_id: 7}
    assert units_of(DayRange(date(year, 2, 2), date(year, 12, 30), UTC)) == {}


def test_a_day_is_one_of_the_store(year: int) -> None:
    product, user = shops.new_product(9), shops.new_user()
    sell(datetime(year, 7, 2, 3, 59), user.user_id, (product.product_id, 1))
    sell(datetime(year, 7, 2, 4, 1), user.user_id, (product.product_id, 2))
    montreal = DayRange(date(year, 7, 1), date(year, 7, 1), ZoneInfo("America/Montreal"))
    assert units_of(montreal) == {product.product_id: 1}
    found = sales.sum_by_day(whole(year, ZoneInfo("America/Montreal")))
    assert [(one.day.day, one.quantity) for one in found] == [(1, 1), (2, 2)]


def test_an_order_of_a_moment_ago_is_in_the_next_report(today) -> None:
    product, user = shops.new_product(9), shops.new_user()
    for number in (1, 2):
        order = pay(place(user.user_id, (product.product_id, 1)))
        sold = sales.sum_sales(Dimension.PRODUCT, DayRange(today, today, UTC))
        assert sold[product.product_id.hex].units == number
    lifecycle.cancel(order.head.order_id)
    sold = sales.sum_sales(Dimension.PRODUCT, DayRange(today, today, UTC))
    assert sold[product.product_id.hex].units == 1


def test_what_was_summed_once_is_not_read_again(year: int) -> None:
    product, user = shops.new_product(99), shops.new_user()
    for month in (1, 3, 5):
        sell(datetime(year, month, 3, 12), user.user_id, (product.product_id, 1))
    days = DayRange(date(year, 1, 2), date(year, 12, 30), UTC)
    units_of(days)
    with counted() as stats:
        assert units_of(days) == {product.product_id: 3}
    assert stats.statements <= 9


def test_an_order_that_is_cancelled_long_after_leaves_the_next_report(year: int) -> None:
    product, user = shops.new_product(9), shops.new_user()
    first, _ = (sell(datetime(year, 3, 3, 12), user.user_id, (product.product_id, 1)) for _ in range(2))
    assert units_of(whole(year)) == {product.product_id: 2}
    lifecycle.cancel(first.head.order_id)
    assert units_of(whole(year)) == {product.product_id: 1}
    with at(clocks.now() + timedelta(minutes=1)):  # now sums are kept again
        assert units_of(whole(year)) == {product.product_id: 1}
    assert units_of(whole(year)) == {product.product_id: 1}


def test_a_cancellation_that_a_crash_interrupts_is_in_the_report_after_recovery(
    year: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    product, user = shops.new_product(9), shops.new_user()
    order = sell(datetime(year, 3, 3, 12), user.user_id, (product.product_id, 1))
    assert units_of(whole(year)) == {product.product_id: 1}
    with monkeypatch.context() as crash:
        for place, name in ((reservations, "release"), (sales_sums, "note_change")):
            crash.setattr(place, name, lambda *_: (_ for _ in ()).throw(DatabaseUnavailable("gone")))
        with pytest.raises(StoreError):
            lifecycle.cancel(order.head.order_id)
    assert crash_recovery.finish_ending(order.head.order_id)
    assert units_of(whole(year)) == {}


def test_an_order_that_is_confirmed_long_after_is_in_the_next_report(
    year: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    product, user = shops.new_product(9), shops.new_user()
    with monkeypatch.context() as crash:
        crash.setattr(sales_sums, "note_change", lambda *_: (_ for _ in ()).throw(DatabaseUnavailable("gone")))
        with pytest.raises(StoreError) as lost, outcomes.deciding():
            sell(datetime(year, 3, 3, 12), user.user_id, (product.product_id, 1))
    assert units_of(whole(year)) == {}
    assert placing._reserve_and_confirm(lifecycle.get(UUID(lost.value.details["location"][-36:]), serial=True))
    assert sales.sum_demand(whole(year))[product.product_id.hex].units == 1


def test_sums_that_were_read_from_any_one_replica_are_not_kept(year: int) -> None:
    product, user = shops.new_product(9), shops.new_user()
    moment = datetime(year, 3, 3, 12)
    sell(moment, user.user_id, (product.product_id, 1))
    month, *_ = periods.containing(moment)
    with statements(read_level=ConsistencyLevel.ONE):
        assert units_of(whole(year)) == {product.product_id: 1}
    assert read_stored(month) == {}
    assert units_of(whole(year)) == {product.product_id: 1}
    assert read_stored(month)


def test_whatever_happens_in_whichever_order_reports_are_right(year: int) -> None:
    products, user = [shops.new_product(999) for _ in range(3)], shops.new_user()
    chance, sold, placed = random.Random(year), Counter[UUID](), list[Any]()
    now = datetime(year, 2, 27, 20)
    for _ in range(25):
        now += chance.choice([timedelta(seconds=3), timedelta(minutes=5), timedelta(hours=7)])
        product, quantity = chance.choice(products).product_id, chance.randrange(1, 5)
        with at(now):
            if placed and chance.random() < 0.4:
                order_id, product, quantity = placed.pop(chance.randrange(len(placed)))
                lifecycle.cancel(order_id)
                sold[product] -= quantity
            else:
                order = pay(place(user.user_id, (product, quantity)))
                placed.append((order.head.order_id, product, quantity))
                sold[product] += quantity
            assert units_of(whole(year)) == +sold


def test_the_background_makes_what_reports_will_need(year: int) -> None:
    product, user = shops.new_product(99), shops.new_user()
    for day in (1, 2, 28):
        sell(datetime(year, 2, day, 12), user.user_id, (product.product_id, 1))
    now = datetime(year, 3, 2, 12)
    with at(now):
        assert sales_sums.make_missing(since=datetime(year, 1, 1)) == now - timedelta(minutes=15)
        with counted() as stats:
            assert units_of(replace(whole(year), location=MAIN)) == {product.product_id: 3}
        assert stats.statements <= 7
        with counted() as stats:
            assert sales_sums.make_missing(since=now) == now
        assert stats.statements == 0


def test_sums_of_any_size_are_kept(year: int) -> None:
    name = "é" * 200
    large = {UUID(int=number).hex: sales_totals.Sold(1, 1, 1, [name, name]) for number in range(2_500)}
    small = {"a": sales_totals.Sold(1, 1, 1)}
    start = datetime(year, 5, 1)
    found = [
        (periods.Period(Length.DAY, start + timedelta(days=day)), large if day == 2 else small) for day in range(9)
    ]
    for day, tally in found:
        sales_sums.store(day, Dimension.PRODUCT, {MAIN: tally}, summed_at=clocks.now())
    assert [read_stored(day) for day, _ in found] == [tally for _, tally in found]
    shared = LocationSum.objects.filter(location=ALL, length="day", span=start.date())
    assert sum(len(row.tally) for row in shared) < 1_000, "a month of large sums would fill the partition"


def read_stored(period: periods.Period, location: str = ALL) -> sales_totals.Totals:
    stored = sales_sums.Reading(period.start, period.end).read_stored(Subject(location, Dimension.PRODUCT), [period])
    return sales_totals.decode(part for _, parts in stored for part in parts)


def test_a_large_sum_is_whole_or_missing(year: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sales_totals, "ENTRIES_PER_PART", 1)
    day = periods.Period(Length.DAY, datetime(year, 5, 1))
    sold: sales_totals.Totals = {f"{key:02}": sales_totals.Sold(1, 1, 1) for key in range(PARTS_PER_GROUP + 1)}
    rows = [sum_rows.NewSum(Subject(ALL, Dimension.PRODUCT).place_of(day), sales_totals.encode(sold))]
    sum_rows.keep(rows, summed_at=day.end)
    assert read_stored(day) == sold
    monkeypatch.setattr(sum_rows, "run_batch", lambda _: None)  # the parts are written, but not the row that names them
    sum_rows.keep(rows, summed_at=day.end + timedelta(hours=1))
    assert read_stored(day) == {}


def test_a_busy_day_is_listed_in_parts_and_only_once(year: int, monkeypatch: pytest.MonkeyPatch) -> None:
    product, first = shops.new_product(9), datetime(year, 3, 3, 1)
    orders = [sell(first + timedelta(minutes=minutes), None, (product.product_id, 1)) for minutes in (0, 1, 2, 20)]
    monkeypatch.setattr(sales_sums, "MAX_LISTED", 2)
    monkeypatch.setattr(sum_rows, "MAX_SMALL_BYTES", 0)
    with at(first + timedelta(hours=1, minutes=5)):
        assert units_of(whole(year)) == {product.product_id: 4}
        monkeypatch.setattr(sum_rows, "list_orders", listed := Mock(wraps=sum_rows.list_orders))
        assert units_of(whole(year)) == {product.product_id: 4}
        assert [call.args[1] for call in listed.call_args_list] == [first + timedelta(hours=1)]  # the last minutes
        lifecycle.cancel(orders[0].head.order_id)
        assert units_of(whole(year)) == {product.product_id: 3}


def test_sums_are_left_to_the_process_that_makes_them_until_it_is_gone(year: int) -> None:
    product, noon, since = shops.new_product(9), datetime(year, 2, 2, 12), datetime(year, 1, 1)
    sell(noon, None, (product.product_id, 1))
    month, day, _ = periods.containing(noon)
    with at(datetime(year, 3, 2, 12)):
        with leases.hold(f"sales sums {noon.isoformat()}"):
            assert sales_sums.make_missing(since=since) == since
        assert read_stored(day, MAIN) == read_stored(month, MAIN) == {}
        assert sales_sums.make_missing(since=since) > since
    assert read_stored(month, MAIN)[product.product_id.hex].units == 1


def test_an_empty_range_is_refused() -> None:
    with pytest.raises(RequestInvalid):
        DayRange(date(2026, 1, 2), date(2026, 1, 1), UTC)


def test_takings_count_on_the_day_on_which_money_changed_hands(year: int) -> None:
    product = shops.new_product(99, price=Decimal(10))
    first, second = datetime(year, 5, 1, 12), datetime(year, 5, 2, 12)
    with at(first):
        kept, cancelled, unpaid = (place(None, (product.product_id, 2)).head.order_id for _ in range(3))
        lifecycle.pay(cancelled, Tender("CARD"))
    with at(second):
        lifecycle.pay(kept, Tender("CASH"))
        lifecycle.fulfil(kept)
        fulfilments.return_items(kept, [ReturnedItem(product.product_id, 1)])
        lifecycle.cancel(cancelled)
        lifecycle.cancel(unpaid)

    def sums(day: datetime) -> list[tuple[str | None, int, Decimal, Decimal]]:
        found = accounting.summarise(DayRange(day.date(), day.date(), ZoneInfo("UTC"))).methods
        return [(one.method, one.payments, one.total, one.refunded) for one in found]

    assert sums(first) == [("CARD", 1, Decimal(20), Decimal(0))]
    assert sums(second) == [("CARD", 0, Decimal(-20), Decimal(20)), ("CASH", 1, Decimal(10), Decimal(10))]
