"""A year of a chain through the API, which an accountant recomputes from the manual. `YEAR_SEED=2` tells another."""

import os
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from fractions import Fraction
from itertools import pairwise

from store_manager import clocks
from store_manager.services.recovery import recovery
from tests.support import backups
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import clear, reset
from tests.support.increments import SECRET, Chain
from tests.support.shop.locations import add_location
from tests.support.shop.new_shop import CHANGES, assert_movements_add_up
from tests.support.shop.traded_goods import LOCATIONS, CrashingStockroom, TradedGoods

SEED = int(os.environ.get("YEAR_SEED", "1"))
DAY = timedelta(days=1)
MONTH_ENDS = [date(2025 + number // 12, number % 12 + 1, 1) - DAY for number in range(13)]
MONTHS = list(pairwise(MONTH_ENDS))
"""Each month as the day before it and its last day."""
TRADING_DAYS = (2, 9, 23, 28)
CLOSINGS = {2: 1, 3: 2, 6: 5, 7: 6, 8: 7, 10: 9, 11: 10}
"""The month that is closed on the 2nd of a month, before that day's trade. So May's closing has three months."""

EXACT = ("opening", "closing", "supplier_returns", "sold_ahead")
ODD_CENTS = Fraction("0.04")
"""The accountant rounds only the stock. The store also rounds each running total, of which a figure has several."""


def on(travel, day):
    return travel.by(milliseconds=(datetime.combine(day, time(12)) - clocks.now()) // clocks.TICK)


def name_days(day_before, last_day):
    return f"from={day_before + DAY}&to={last_day}"


def read_month(api, day_before, last_day):
    """Return all that the books say of a month."""
    days = f"{name_days(day_before, last_day)}&location=all"
    return {
        "stocks": api.get(f"/stocks/reports/roll-forward/stocks?{days}&limit=100")["stocks"],
        "inventory": api.get(f"/stocks/reports/inventory?day={last_day}&location=all&limit=100")["stocks"],
        "write_offs": api.get(f"/stocks/reports/write-offs?{days}&limit=100")["write_offs"],
        "journal": api.request("GET", f"/journal/export?layout=hledger&include=stock&{days}").text,
    }


def check_month(books, goods, day_before, last_day):
    lines = {line["location"]: line for line in books["stocks"] if line["product_id"] == goods.product_id}
    for location in LOCATIONS:
        where = f"{last_day} at {location}"
        shown = {name: Fraction(lines.get(location, {}).get(name, 0)) for name in (*EXACT, *CHANGES)}
        assert shown["opening"] + sum(shown[name] for name in CHANGES) == shown["closing"], where
        shown["surpluses"] -= shown["sold_ahead"]
        right = goods.accountant.report(day_before, last_day, location)
        wrong = {
            name: (float(amount), float(right[name]))
            for name, amount in shown.items()
            if abs(amount - right[name]) > (0 if name in EXACT else ODD_CENTS)
        }
        assert not wrong, where
    assert sum(Decimal(line["transfers"]) for line in lines.values()) == 0, last_day

    held = [line for line in books["inventory"] if line["product_id"] == goods.product_id]
    for line in held:
        for units, value in ((line["quantity"], line["value"]), (line["in_transit"], line["in_transit_value"])):
            half_a_cent = Fraction("0.005")
            assert units * min(goods.costs) - half_a_cent <= Fraction(value) <= units * max(goods.costs) + half_a_cent
    values = [Decimal(line[name]) for line in held for name in ("value", "in_transit_value")]
    assert sum(values) == sum(Decimal(line["closing"]) for line in lines.values()), last_day
    written_off = [Decimal(line["value"]) for line in books["write_offs"] if line["product_id"] == goods.product_id]
    assert sum(written_off) == -sum(Decimal(line["losses"]) for line in lines.values()), last_day


def trade_for_a_year(api, travel, all_goods):
    """Return the books of each closed month as they were at its closing."""
    closed = {}
    for day in (date(2025, month, number) for month in range(1, 13) for number in TRADING_DAYS):
        with on(travel, day):
            if day.day == 2 and day.month in CLOSINGS:
                api.call("POST", "/journal/closings", month=f"2025-{CLOSINGS[day.month]:02}")
                for month in MONTHS[len(closed) : CLOSINGS[day.month]]:
                    closed[month] = read_month(api, *month)
                    for goods in all_goods:
                        goods.accountant.close(month[1])
            for goods in all_goods:
                if day.day in (9, 23):  # an offline sale is dated back by at most 30 days
                    goods.upload_sales()
                goods.trade()
                goods.trade()
            api.get("/stocks/reports/value?location=all")  # so each day goes on from a stored valuation
    return closed


def check_year(api, all_goods, closed):
    for month in MONTHS:
        books = read_month(api, *month)
        assert books == closed.get(month, books), f"the month to {month[1]} has changed after its closing"
        for goods in all_goods:
            check_month(books, goods, *month)
    timely, late, weighed = all_goods
    url = f"/stocks/reports/roll-forward?{name_days(MONTH_ENDS[0], MONTH_ENDS[-1])}"
    for location in LOCATIONS:
        twins = [api.get(f"{url}&location={location}&product_id={goods.product_id}") for goods in (timely, late)]
        assert len({tuple(twin[name] for name in (*CHANGES, *EXACT)) for twin in twins}) == 1, twins
        for goods in (late, weighed):
            days = name_days(MONTH_ENDS[2], MONTH_ENDS[-1])
            assert_movements_add_up(api, f"{days}&location={location}&product_id={goods.product_id}")
    assert api.get(f"{url}&location=all&product_id={weighed.product_id}")["closing"] == "0.00"


def test_an_accountant_recomputes_a_year_also_after_a_restore(app, database, settings, travel, tmp_path):
    reset(database)
    api = CrashingStockroom(app, database, travel, SEED)
    with on(travel, date(2025, 1, 1)):
        for location in LOCATIONS:
            add_location(location)
            api.call("PATCH", f"/locations/{location}", set_up_until="2025-01-01")
        weighed = TradedGoods(api, SEED + 1000, is_late=True, is_weighed=True)
        all_goods = [TradedGoods(api, SEED, is_late=False), TradedGoods(api, SEED, is_late=True), weighed]
        for goods in all_goods:
            goods.count_initial_stock()
    closed = trade_for_a_year(api, travel, all_goods)
    with on(travel, MONTH_ENDS[-1]):
        for goods in all_goods:
            goods.catch_up()
        weighed.clear_out()
    assert all(one.finished for one in recovery.recover(recovery.Limits(timedelta(seconds=-1), None)))

    corrected = [line for books in closed.values() for line in books["stocks"] if Decimal(line["corrections"])]
    assert (api.crashes > 3, len(corrected) > 3) == (True, True), "the story has too few crashes or late facts"
    check_year(api, all_goods, closed)
    assert find_wrong() == []

    Chain(database, settings, tmp_path).save()
    (key := tmp_path / "key").write_text(SECRET)
    clear(database)
    assert "Audit: 0 wrong" in backups.run(settings, "restore", tmp_path, "--key", key, "--yes")
    check_year(api, all_goods, closed)
