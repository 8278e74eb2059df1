"""An offline sale or a count that is booked after New Year leaves the same books as one that is booked at once."""

from datetime import datetime
from decimal import Decimal

import pytest

from store_manager.app import create_app
from store_manager.services.indexes import sales_sums
from store_manager.services.money import journal
from tests.support.plugins.times import at
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.sale_items import pick
from tests.support.stories import SEEDS, Shop, compare

DECEMBER, JANUARY = "from=2019-12-01&to=2019-12-31", "from=2020-01-01&to=2020-01-31"
EVENT_AT = "2019-12-31T15:00:00Z"

pytestmark = pytest.mark.usefixtures("after_set_up")


def on(day, hour=12):
    return at(datetime.fromisoformat(f"{2019 if day.startswith('12') else 2020}-{day}T{hour:02}:00"))


@pytest.fixture(scope="module")
def app(settings, database):
    with chain_of_shops():
        yield create_app(settings, database)


@pytest.fixture(autouse=True)
def _no_stored_sums(monkeypatch):
    """Each telling goes back to the same days, which a stored sum would not notice."""
    for module in (journal, sales_sums):
        monkeypatch.setattr(module, "SAFE_LEVELS", ())


def count(shop, quantity, counted_at=EVENT_AT):
    batch = shop.call("POST", "/batches/counts", status=207, lines=[shop.units(quantity, counted_at=counted_at)])
    assert [line["outcome"] for line in batch["lines"]] == ["changed"], batch
    return batch


def on_hand(shop):
    return shop.stock(shop.units(1))["quantity"]


def sell_offline(shop, _before=None, sold_at=EVENT_AT):
    shop.sell(shop.units(1), sold_at=sold_at)


def count_one_less(shop, before):
    count(shop, before - 1)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("fact", [sell_offline, count_one_less])
def test_a_late_fact_equals_the_same_fact_on_time(app, fact, seed):
    def story(shop, is_late):
        with on("12-30"):
            shop.buy(20, 6)
            shop.trade(3)
            before = on_hand(shop)
        with on("12-31", 15):
            if not is_late:
                fact(shop, before)
        with on("01-01"):
            shop.trade(4)
        with on("01-02"):
            if is_late:
                fact(shop, before)

    assert compare(app, story, seed, [DECEMBER, JANUARY]) == {}


@pytest.mark.parametrize(
    ("sold_at", "counted_at", "counted"),
    [(EVENT_AT, "2020-01-01T15:00:00Z", 8), ("2020-01-01T15:00:00Z", EVENT_AT, 9)],
    ids=["sold, then counted", "counted, then sold"],
)
def test_a_sale_that_arrives_after_a_late_count_is_taken_once_and_in_its_own_year(app, sold_at, counted_at, counted):
    def story(shop, is_late):
        with on("12-30"):
            shop.buy(10, 6)
        facts = {counted_at: lambda: count(shop, counted, counted_at), sold_at: lambda: sell_offline(shop, 0, sold_at)}
        for hour, time in enumerate(facts if is_late else sorted(facts)):
            with on("01-02", hour) if is_late else at(datetime.fromisoformat(time[:-1])):
                facts[time]()

    assert compare(app, story, periods=[DECEMBER, JANUARY]) == {}


def roll_forward(shop, period):
    report = shop.get(f"/stocks/reports/roll-forward?{period}&product_id={shop.product_id}")
    return [Decimal(report[name]) for name in ("opening", "losses", "closing")]


def test_a_late_count_closes_its_year_and_can_be_corrected_there(app):
    with on("12-30"):
        shop = Shop(app)
        shop.buy(10, 60)
    with on("01-02"):
        count(shop, 7)
    assert roll_forward(shop, DECEMBER) == [0, -180, 420]
    assert roll_forward(shop, JANUARY) == [420, 0, 420]
    url = f"/stocks/reports/roll-forward/movements?{DECEMBER}&product_id={shop.product_id}&dates=event&figure=losses"
    [loss] = shop.get(url)["movements"]
    assert (loss["at"][:10], loss["booked_at"][:10]) == ("2019-12-31", "2020-01-02")

    with on("01-03"):
        again = count(shop, 8)
    assert roll_forward(shop, DECEMBER) == [0, -120, 480]
    with on("01-04"):
        shop.request("DELETE", f"/batches/{again['batch_id']}")
    assert roll_forward(shop, DECEMBER) == [0, -180, 420]
    assert roll_forward(shop, JANUARY) == [420, 0, 420]


def test_a_corrected_cost_has_the_date_of_its_delivery_for_the_stock_and_the_sales_alike(app):
    with on("12-30"):
        shop = Shop(app)
        order = shop.buy(10, 400)
        shop.sell(shop.units(1))
    with on("01-02"):
        order.post("costs", shop.cost(4))
    url = f"/stocks/reports/roll-forward?product_id={shop.product_id}&dates=event&"
    years = [pick(shop.get(url + one), "purchases cost_of_sales closing") for one in (DECEMBER, JANUARY)]
    assert years == [("40.00", "-4.00", "36.00"), ("0.00", "0.00", "36.00")]


@pytest.mark.parametrize(("day", "booked_at", "is_late"), [("05", "05T23:59", False), ("15", "16T00:00", True)])
def test_a_sale_is_late_from_the_first_minute_of_the_next_day(app, day, booked_at, is_late):
    month = "2018-06"
    with at(datetime.fromisoformat(f"{month}-01T12:00")):
        shop = Shop(app)
        shop.buy(10, "6.13")
    with at(datetime.fromisoformat(f"{month}-{booked_at}")):
        sell_offline(shop, sold_at=f"{month}-{day}T09:00:00Z")
    journal = f"/orders/reports/journal?from={month}-{day}&to={month}-{day}&per=day"
    lines, late_lines = (
        [pick(line, "account debit credit") for line in shop.get(url)["lines"]]
        for url in (journal, f"{journal}&late_after={month}-01T00:00Z")
    )
    assert lines
    assert late_lines == (lines if is_late else [])
