"""`store-manager export sales`: the files add up to the reports, and follow the store."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

import fcntl
import os
import re
import sys
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path
from uuid import UUID
from zoneinfo import ZoneInfo

import duckdb
import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import sales_sums as sum_rows
from store_manager.services.indexes import sales_sums as sums
from store_manager.services.orders import lifecycle, settling
from store_manager.services.reports import sales_lines
from store_manager.services.shop import locations, shop
from store_manager.services.spreadsheets import sales_folders
from store_manager.services.system import backup_records, restores, store_id
from tests.support.crashes import CrashError, crash_in
from tests.support.shop import shops
from tests.support.shop.locations import NORTH
from tests.support.shop.sale_items import new_item, one
from tests.support.shop.tills import TillClient, configured_shop

pytestmark = pytest.mark.usefixtures("database")

PAGE = Path(__file__).parents[3] / "docs" / "how-to" / "query-sales.md"


class Shop(TillClient):
    """Sells at the times (UTC) that a test names. Each test has its own year, and exports in a later one."""

    def __init__(self, app, travel, run):
        super().__init__(app)
        self.travel, self.run, self.now = travel, run, clocks.now()
        travel.to(self.now)

    def sell_at(self, moment, *items, **body):
        self.travel.to(moment)
        sale = self.sell(*items, **body)
        self.wait()
        return sale

    def wait(self):
        self.now = max(self.now, clocks.now()) + sums.CLOSED_AFTER
        self.travel.to(self.now)

    def export(self, folder="sales"):
        """Return what became of each month that has changed."""
        self.wait()
        done = self.run("export", "sales", folder, catch_exceptions=False)
        assert done.exit_code == 0, done.output
        return dict(re.findall(r"sales-(\d+-\d+)\.parquet: (\w+)", done.output))

    def refusal(self, *folder):
        done = self.run("export", "sales", *folder, catch_exceptions=False)
        assert done.exit_code
        return done.output

    def report(self, name, year, query=""):
        return self.get(f"/orders/reports/{name}?from={year}-01-01&to={year}-12-31{query}")


@pytest.fixture
def store(app, travel, run):
    return Shop(app, travel, run)


def ask(columns, year, rest="GROUP BY ALL ORDER BY ALL"):
    with duckdb.connect() as engine:
        return engine.sql(f"SELECT {columns} FROM 'sales/*.parquet' WHERE year(day) = {year} {rest}").fetchall()


def read_folder(folder="sales"):
    return {path.name: path.read_bytes() for path in Path(folder).glob("*.parquet")}


def require_as_new(store):
    store.export("new")
    assert read_folder() == read_folder("new")


@pytest.mark.usefixtures("chain")
def test_the_lines_add_up_to_the_reports(store, monkeypatch):
    zones = {"main": "America/Toronto", NORTH: "America/Vancouver"}
    monkeypatch.setattr(locations, "timezone_of", lambda code, _: ZoneInfo(zones.get(code, "UTC")))
    beer, cheese = new_item("2.30", 2, cost=Decimal("0.75")), new_item("24.00", 350, 999, unit="g", price_per=1000)
    service = new_item("11.50", on_hand=None, tracked=False)
    pack = {"sku": "SIX", "name": "Six", "price": "9.99", "pack_of": beer["product_id"], "pack_units": 6}
    pack = one(store.post("/products", pack))
    with configured_shop(prices_include_tax=True):
        assert shop.read().prices_include_tax
        evening = store.sell_at(datetime(2015, 2, 1, 4, 59), beer, pack, cheese | {"unit": "g"})
        night = store.sell_at(datetime(2015, 2, 1, 5), beer, service)
        store.sell_at(datetime(2015, 2, 1, 6), service, location=NORTH)
        store.on(evening, "returns", items=[pack])
        store.on(night, "returns", items=[beer | {"restock": False}, service])
        store.travel.to(datetime(2015, 2, 3, 12))
        store.post("/returns", {"items": [one(beer)], "method": "CARD"})
        store.on(store.place(beer), "cancellations")
        store.sell(one(beer, quantity=3))
        store.new_card("25.00")
        store.export()

        by_day = ask("day::TEXT, count(DISTINCT order_id) FILTER (is_sale), sum(revenue)", 2015)
        days = store.report("sales-by-day", 2015, "&location=all")["days"]
        assert by_day == [(day["day"], day["orders"], Decimal(day["revenue"])) for day in days]
        assert [day for day, *_ in by_day] == ["2015-01-31", "2015-02-01", "2015-02-03"]
        amounts = ("revenue", "costed_revenue", "cost", "written_off")
        by_product = ask(f"sku, {', '.join(f'coalesce(sum({name}), 0)' for name in amounts)}", 2015)
        margins = store.report("margins", 2015, "&by=product&location=all")["margins"]
        assert by_product == sorted((row["sku"], *(Decimal(row[name]) for name in amounts)) for row in margins)
        assert any(row[-1] for row in by_product)
        best = store.report("best-sellers", 2015, "&location=all")["best_sellers"]
        assert ask("sku, sum(quantity)", 2015) == sorted((row["sku"], row["quantity"]) for row in best)
    assert ask("revenue, local_time, day", 2015, f"AND location = '{NORTH}'") == [
        (Decimal("10.00"), datetime(2015, 1, 31, 22), date(2015, 2, 1))
    ]
    assert {"sales-2015-01.parquet", "sales-2015-02.parquet"} <= set(read_folder())
    assert tuple(sales_folders.COLUMNS) == sales_lines.SalesLine._fields

    zones["main"] = "UTC"
    assert store.export().items() >= {"2015-01": "removed", "2015-02": "written"}.items()
    require_as_new(store)


def test_only_the_months_that_changed_are_read_and_written_again(store, monkeypatch):
    tea, coffee = new_item(), new_item()
    sale, *_ = (store.sell_at(datetime(2016, month, 9), one(tea, quantity=2)) for month in (1, 2, 3))
    store.travel.to(datetime(2016, 4, 9))
    order = store.place(tea)
    store.export()
    read, read_lines = [], sales_lines.Month.read_lines
    monkeypatch.setattr(sales_lines.Month, "read_lines", lambda month: read.append(month.first) or read_lines(month))
    assert store.export() == {}
    assert [day for day in read if day.year == 2016] == []

    store.on(sale, "returns", items=[tea])
    assert store.export() == {"2016-01": "written"}
    assert [day.month for day in read if day.year == 2016] == [1]
    store.on(order, "items", "PUT", items=[coffee])
    assert store.export() == {}, "an unpaid order is no revenue"
    store.on(order, "payment", method="CARD")
    assert store.export() == {"2016-04": "written"}
    store.on(order, "cancellations")
    assert store.export() == {"2016-04": "removed"}
    Path("sales/sales-2016-02.parquet").write_bytes(b"PAR1")
    Path("sales/sales-2016-03.parquet").unlink()
    assert store.export() == {"2016-02": "written", "2016-03": "written"}
    require_as_new(store)


def test_the_present_month_gets_new_sales_and_those_of_a_till_that_was_offline(store):
    tea, turn = new_item("10.00"), datetime(clocks.now().year + 2, 2, 1)
    store.sell_at(turn - 2 * sums.CLOSED_AFTER, tea)
    store.sell_at(turn, tea)
    store.export()
    assert store.export() == {}
    store.sell(tea)
    assert store.export() == {f"{turn.year}-02": "written"}
    store.sell(tea, sold_at=f"{turn.year}-01-31T20:00:00Z", expected_total="10.00", key="offline")
    assert store.export() == {f"{turn.year}-01": "written"}
    assert ask("month(day), sum(revenue)", turn.year) == [(1, 20), (2, 20)]


def test_a_month_with_an_unsettled_order_is_read_again(store):
    store.travel.to(datetime(2017, 1, 9))
    order = store.place(new_item())
    store.wait()
    with crash_in(settling, "apply_effects"):
        lifecycle.cancel(UUID(order["order_id"]))
    months = {month.first: month for month in sales_lines.list_months(UTC)}
    month = months[date(2017, 1, 1)]
    month.read_version()
    assert (month.is_final, list(month.read_lines()), month.is_final) == (True, [], False)


@pytest.mark.parametrize("dies_at", range(2))
def test_the_next_export_completes_one_that_died(store, monkeypatch, dies_at):
    tea = new_item()
    sales = [store.sell_at(datetime(2018, month, 9), one(tea, quantity=2)) for month in (1, 2)]
    store.export()
    for sale in sales:
        store.on(sale, "returns", items=[tea])
    calls, publish = iter(range(dies_at + 1)), sales_folders._publish

    def publish_or_die(partial, path):
        if path.suffix == ".parquet" or next(calls, None) is not None:
            return publish(partial, path)
        raise CrashError

    with monkeypatch.context() as patch:
        patch.setattr(sales_folders, "_publish", publish_or_die)
        with pytest.raises(CrashError):
            store.export()
    assert ask("count(*)", 2018)[0][0]
    Path("sales", sales_folders._PARTIAL).write_text("what a killed process leaves")
    store.export()
    require_as_new(store)
    assert {path.name for path in Path("sales").iterdir()} == {*read_folder(), "export.json"}


def test_a_restore_takes_the_lost_sales_out_of_the_files(store, monkeypatch):
    tea = new_item()
    _, lost, _ = (store.sell_at(datetime(2019, *day), tea) for day in ((1, 8), (1, 9), (2, 9)))
    store.export()
    find_days = sum_rows.find_days
    lost_days = {date(2019, 2, 9), date(2019, 1, 9)}
    with monkeypatch.context() as snapshot:  # of the nodes: the store does not know of it
        snapshot.setattr(sum_rows, "find_days", lambda *days: find_days(*days) - lost_days)
        snapshot.setattr(sales_lines, "sum_sales", lambda *_: {})
        assert store.export() == {"2019-01": "written", "2019-02": "removed"}
    store.export()

    find_orders = sum_rows.find_orders
    others = lambda ids: [one for one in find_orders(ids) if str(one.head.order_id) != lost["order_id"]]  # noqa: E731
    monkeypatch.setattr(sum_rows, "find_orders", others)
    restores.record()
    assert store.export() == {"2019-01": "written"}
    find = metadata_rows.find
    monkeypatch.setattr(metadata_rows, "find", lambda name: name == backup_records.RESTORING or find(name))
    assert "A restore has not finished" in store.refusal("sales")


def test_a_folder_that_can_not_take_the_export_is_named_and_left_alone(store, monkeypatch):
    store.sell_at(datetime(2020, 1, 9), new_item())
    odd = "ventes [été]*/l'an=2020"
    assert store.export(odd)["2020-01"] == store.export()["2020-01"] == "written"
    files = read_folder()
    assert read_folder(odd) == files
    assert "Name a folder" in store.refusal()
    assert "Name a folder" in store.refusal("sales.csv")
    assert "is a file" in store.refusal("sales/export.json")
    assert "can't be written" in store.refusal("sales/export.json/below")
    lock = os.open("sales", os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    assert "Another export" in store.refusal("sales")
    os.close(lock)
    monkeypatch.setattr(store_id, "get_id", lambda: "another")
    assert "another store" in store.refusal("sales")
    for text in ("{", "[]", '{"name": "mine"}'):
        Path("sales/export.json").write_text(text)
        assert "is damaged" in store.refusal("sales")
    Path("sales/export.json").unlink()
    assert "no export.json" in store.refusal("sales")
    assert read_folder() == files
    monkeypatch.setitem(sys.modules, "duckdb", None)
    assert "install store-manager[parquet]" in store.refusal("other")


def test_the_commands_and_queries_of_the_manual_work(store):
    tea, cake = new_item("10.00", category="Thé, vert", sku="0042", cost=Decimal(4)), new_item("5.00")
    customer = shops.new_user().user_id
    store.sell_at(datetime(2021, 1, 9), tea, cake, user_id=str(customer))
    page = PAGE.read_text()
    for command in re.findall(r"^store-manager (.*)", page, re.MULTILINE):
        assert store.run(*command.split()).exit_code == 0
    with duckdb.connect() as engine:
        months, hours, pairs, customers, categories = (
            engine.sql(query).fetchall() for query in re.findall(r"```sql\n(.*?)```", page, re.DOTALL)
        )
    assert ("2021-01", "main", 15, 6) in months
    assert hours
    assert pairs
    assert customers == [(customer, 15, date(2021, 1, 9))]
    assert (2021, "Thé, vert", 10) in categories
    assert {f"`{name}`" for name in sales_folders.COLUMNS} <= set(re.findall(r"`\w+`", page))
