"""The goods that were not sold for some days."""

import csv
import io
from decimal import Decimal
from unittest.mock import Mock
from uuid import UUID

import pytest

from store_manager.services.indexes import sales_sums
from tests.support.shop.purchasing import transfer
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.usefixtures("database", "chain")


def test_goods_are_unsold_if_they_were_there_all_the_time_and_nobody_bought_them(app, travel, monkeypatch):
    api = Stockroom(app)
    items = {name: new_item(on_hand=10, cost=Decimal(2)) for name in ("idle", "sold", "packed", "retired", "renewed")}
    items |= {"uncosted": new_item(on_hand=4), "moved": new_item(on_hand=3), "empty": new_item(on_hand=0)}
    items |= {"untracked": new_item(on_hand=None, tracked=False)}
    pack = new_item(on_hand=None, pack_of=UUID(items["packed"]["product_id"]), pack_units=6)
    api.adjust(items["sold"], 5, "north", unit_cost="3.00")
    api.sell(one(items["idle"]))
    travel.by(days=9)
    api.sell(one(items["sold"]))
    api.sell(one(pack))
    api.call("DELETE", f"/products/{items['retired']['product_id']}", status=204)
    api.adjust(items["renewed"], -10, reason="DAMAGED")
    api.adjust(items["renewed"], 10)
    api.adjust(items["moved"], -3, reason="CORRECTION")
    api.adjust(items["moved"], 3, "north")
    items["new"] = new_item(on_hand=8)
    names = {item["product_id"]: name for name, item in items.items()}

    def read(query):
        lines, cursor = [], ""
        while cursor is not None:
            page = api.call("GET", f"/stocks/reports/unsold?{query}&limit=2{cursor and f'&cursor={cursor}'}")
            lines, cursor = lines + page["stocks"], page["next"]
        return {(names[line["product_id"]], *pick(line, "location quantity value retired")) for line in lines}

    at_main = {
        ("idle", "main", 9, "18.00", False),
        ("retired", "main", 10, "20.00", True),
        ("uncosted", "main", 4, None, False),
    }
    monkeypatch.setattr(sales_sums, "Reading", readings := Mock(wraps=sales_sums.Reading))
    assert read("days=7") == at_main
    assert readings.call_count == 1, "the pages share their sales"
    assert read("days=7&location=north") == {("sold", "north", 5, "11.67", False)}, "10 at 2.00, 5 at 3.00"
    assert read("days=7&location=all") == at_main | {("moved", "north", 3, None, False)}
    assert read("days=30") == set()
    table = app.test_client().get("/stocks/reports/unsold?days=7", headers={"Accept": "text/csv"})
    rows = csv.DictReader(io.StringIO(table.data.decode("utf-8-sig")))
    assert sorted(row["value"] for row in rows) == ["", "18.00", "20.00"]
    api.sell(one(items["idle"]))
    assert {name for name, *_ in read("days=7")} == {"retired", "uncosted"}
    api.call("GET", "/stocks/reports/unsold?days=0", status=400)


def test_goods_are_unsold_also_if_they_were_miscounted_or_on_their_way(app, travel):
    api = Stockroom(app)
    items = miscounted, travelling, lent = new_item(on_hand=10), new_item(on_hand=5), new_item(on_hand=1)
    on_its_way = transfer(api, one(travelling, quantity=5)).sent()
    travel.by(days=9)
    on_its_way.post("arrivals", one(travelling, quantity=5))
    for source, to in (("main", "north"), ("north", "main")):
        transfer(api, one(lent), source=source, to=to).sent().post("arrivals", one(lent))
    for quantity in (0, 10):
        api.call("POST", "/stocks", product_id=miscounted["product_id"], quantity=quantity)

    def read(location):
        listed = api.call("GET", f"/stocks/reports/unsold?days=7&location={location}")["stocks"]
        return [item["product_id"] in {line["product_id"] for line in listed} for item in items]

    assert [read(location) for location in ("main", "north", "all")] == [[True, False, False], [False] * 3, [True] * 3]
