"""Sell-through, and the groups and filters that it shares with the best sellers, the margins and the unsold goods."""

from datetime import datetime, timedelta
from decimal import Decimal
from unittest.mock import Mock
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import product_digests as digest_rows
from store_manager.dao import recovery as checkpoint_rows
from store_manager.dao.listings import time_of
from store_manager.services.events import watermark
from store_manager.services.reports import digest_entries, product_digests
from store_manager.services.system import restores
from tests.support.plugins.times import at
from tests.support.shop import shops
from tests.support.shop.locations import limit_caller
from tests.support.shop.stock_api import Stockroom
from tests.support.shop.tills import pick

pytestmark = pytest.mark.usefixtures("chain")

UNITS = "opening received transferred sold returned adjusted left percent"


@pytest.fixture
def api(app):
    return Stockroom(app)


@pytest.fixture
def brand():
    return f"Été {uuid4().hex}"


def product(brand, quantity=None, **values):
    made = shops.new_product(quantity, **{"brand": brand, "price": Decimal(10), "cost": Decimal(4)} | values)
    return {"product_id": str(made.product_id)}


def units(item, quantity):
    return item | {"quantity": quantity}


def report(api, brand, query=""):
    return api.get(f"/stocks/reports/sell-through?brand={brand.upper()}&{query}")


def rows(api, brand, query, fields="sold left"):
    return [[one["name"], *pick(one, fields)] for one in report(api, brand, query)["groups"]]


def consign(api, path, **body):
    draft = api.post(path, body)
    url = f"{path}/{draft.get('transfer_id') or draft['purchase_order_id']}"
    api.post(f"{url}/dispatch")
    return url


def test_every_way_in_and_out_has_its_column(api, brand, monkeypatch):
    with at(datetime.fromisoformat("2019-05-20T12:00")):
        dress = product(brand, 10)
        six = product(brand, pack_of=UUID(dress["product_id"]), pack_units=6, cost=None, tracked=False)
    with at(datetime.fromisoformat("2019-06-10T12:00")):
        supplier_id = api.post("/suppliers", {"name": brand})["supplier_id"]
        order = consign(api, "/purchase-orders", supplier_id=supplier_id, items=[units(dress, 50)])
        api.post(f"{order}/arrivals", {"items": [units(dress, 46)]})
        api.post(f"{order}/corrections", {"items": [units(dress, 6)], "note": "Counted twice"})
        api.post(f"{order}/returns", {"items": [units(dress, 5)]})
        transfer = consign(api, "/transfers", **{"from": "main", "to": "north"}, items=[units(dress, 10)])
        api.post(f"{transfer}/arrivals", {"items": [units(dress, 8)]})
        sale = api.sell(units(dress, 13))
        api.sell(units(six, 2))
        api.sell(units(dress, 2), location="north")
        api.on(sale, "returns", items=[units(dress, 1)])
        api.on(sale, "returns", items=[units(dress, 4) | {"restock": False}])
        api.adjust(dress, -1, reason="DAMAGED", note="Torn")
    with at(datetime.fromisoformat("2019-07-01T12:00")):
        api.sell(units(dress, 3))

    june = "from=2019-06-01&to=2019-06-30&location="
    assert rows(api, brand, f"{june}main", UNITS) == [["Mouse", 10, 40, -10, 20, 5, -5, 10, 50]]
    assert rows(api, brand, f"{june}north", UNITS) == [["Mouse", 0, 0, 8, 2, 0, 0, 6, 25]]
    assert rows(api, brand, f"{june}all", UNITS) == [["Mouse", 10, 40, -2, 22, 5, -5, 16, 44]]
    assert rows(api, brand, "from=2019-01-01&to=2019-05-19") == []
    assert rows(api, brand, "", UNITS) == [["Mouse", 7, 0, 0, 0, 0, 0, 7, 0]]
    limit_caller(monkeypatch, "north")
    api.get("/stocks/reports/sell-through?location=all", status=403)


def test_the_reports_share_their_groups_and_count_a_product_once(api, brand):
    style = {"family": f"Linen {brand}", "category": "Dresses"}
    small = product(
        brand, 10, name="Linen S", options={"Colour": "Red", "Taille": "S"}, tags=["Summer", "Sale"], **style
    )
    large = product(brand, 10, name="Linen L", options={"Size": "L"}, tags=["summer"], **style)
    ribbon = product(brand, 5000, name="Ribbon", unit="mm", tags=["SUMMER"])
    scarf = product(brand, 4, name="Scarf")
    api.sell(units(small, 6), units(large, 1), units(ribbon, 500) | {"unit": "mm"}, units(scarf, 2))
    api.call("DELETE", f"/products/{scarf['product_id']}", status=204)

    assert rows(api, brand, "by=style") == [[style["family"], 7, 13], ["Scarf", 2, 2], ["Ribbon", 500, 4500]]
    assert rows(api, brand, "by=size&sort=slowest&category=dresses", "percent") == [["L", 10], ["S", 60]]
    by_tag = report(api, brand, "by=tag&limit=3")
    assert [pick(one, "sold unit products") for one in by_tag["groups"]] == [[7, None, 2], [6, None, 1], [2, None, 1]]
    assert [pick(one, "sold left unit") for one in by_tag["totals"]] == [[9, 15, None], [500, 4500, "mm"]]
    assert (by_tag["count"], rows(api, brand, f"by=tag&cursor={by_tag['next']}")) == (4, [["SUMMER", 500, 4500]])
    assert rows(api, brand, "size=s&tag=SALE") == [["Linen S", 6, 4]]
    assert rows(api, brand, "without=tag,size") == [["Scarf", 2, 2]]

    best = api.get(f"/orders/reports/best-sellers?brand={brand}&by=size")["best_sellers"]
    assert [pick(one, "name quantity unit") for one in best] == [
        *(["S", 6, None], [None, 2, None]),
        *([None, 500, "mm"], ["L", 1, None]),
    ]
    margins = api.get(f"/orders/reports/margins?brand={brand}&by=tag")
    assert [one["revenue"] for one in margins["margins"]] == ["75.00", "60.00", "20.00"]
    assert pick(margins["totals"][0], "revenue margin") == ["95.00", "57.00"]
    assert "`brand`" in str(api.get(f"/orders/reports/margins?brand={brand}&by=day", status=400))

    api.post("/categories/renamings", {"from": "Dresses", "to": brand[:20]})
    assert rows(api, brand, "by=category&tag=sale") == [[brand[:20], 6, 4]]


def test_a_suppliers_row_of_the_margins_opens_the_products_that_it_delivered(api, brand):
    lamp = product(brand, supplier="Present supplier")
    supplier_id = api.post("/suppliers", {"name": brand})["supplier_id"]
    order = consign(api, "/purchase-orders", supplier_id=supplier_id, items=[units(lamp, 5)])
    api.post(f"{order}/arrivals", {"items": [units(lamp, 5)]})
    api.sell(units(lamp, 2))
    [row] = api.get(f"/orders/reports/margins?by=supplier&brand={brand}")["margins"]
    [opened] = api.get(f"/orders/reports/margins?supplier={row['name']}")["margins"]
    assert (row["name"], opened["product_id"], opened["margin"]) == (brand, lamp["product_id"], row["margin"])


def test_the_unsold_goods_are_filtered(api, brand):
    with at(clocks.now() - timedelta(days=100)):
        winter = product(brand, 3, tags=["Winter"])
        product(brand, 3)
    found = api.get(f"/stocks/reports/unsold?brand={brand}&tag=winter&limit=100")["stocks"]
    assert [one["product_id"] for one in found] == [winter["product_id"]]


@pytest.fixture
def store_digest(database, travel):
    """Return a function that runs the job, after the feed's watermark has passed all changes."""

    def store():
        travel.by(seconds=1)
        checkpoint_rows.save_checkpoint(watermark.WATERMARK, 0, time_of(clocks.now()))
        product_digests.catch_up()
        travel.by(seconds=1)

    yield store
    database.raw.execute(f"TRUNCATE {database.keyspace}.product_digests")


def test_the_stored_digest_spares_the_reads_and_misses_no_change(api, brand, store_digest, travel, monkeypatch):
    supplier_id = api.post("/suppliers", {"name": brand})["supplier_id"]
    idle, selling, bought = (product(brand, 9, name=name, supplier=brand, low_stock_at=5) for name in "ABC")
    api.sell(units(idle, 5))
    order = consign(api, "/purchase-orders", supplier_id=supplier_id, items=[units(bought, 1) | {"unit_cost": 3}])
    api.post(f"{order}/arrivals", {"items": [units(bought, 1)]})
    store_digest()

    def suggested():
        found = api.get(f"/reorder-suggestions?supplier_id={supplier_id}&days=366")["suggestions"]
        return sorted(pick(one, "name quantity unit_cost") for one in found)

    made, make_labels = set(), digest_entries.make_labels
    monkeypatch.setattr(
        digest_entries, "make_labels", lambda some: made.update(one.name for one in some) or make_labels(some)
    )
    assert (rows(api, brand, "sort=name"), made) == ([["A", 5, 4], ["B", 0, 9], ["C", 0, 10]], set())
    api.sell(units(selling, 7), units(bought, 6))
    api.call("PATCH", f"/products/{selling['product_id']}", name="Renamed")
    product(brand, 1, name="New")
    present = [["A", 5, 4], ["C", 6, 4], ["New", 0, 1], ["Renamed", 7, 2]]
    assert (rows(api, brand, "sort=name"), made) == (present, {"C", "New", "Renamed"})
    assert suggested() == [["A", 1, "4.00"], ["C", 1, "3.00"], ["Renamed", 3, "4.00"]]

    api.post(f"{order}/costs", {"items": [bought | {"unit_cost": 2}]})
    assert suggested()[1] == ["C", 1, "2.00"]
    monkeypatch.setattr(product_digests, "MAX_CHANGES", 3)
    travel.by(hours=2)
    store_digest()
    made.clear()
    assert (rows(api, brand, "sort=name"), made, suggested()[1]) == (present, set(), ["C", 1, "2.00"])


def test_an_idle_shop_does_not_store_the_digest_again_and_a_selling_one_seldom(
    api, brand, store_digest, travel, monkeypatch
):
    basket = [units(product(brand, 9), 1) for _ in range(3)]
    store_digest()
    monkeypatch.setattr(digest_rows, "store", stores := Mock(wraps=digest_rows.store))
    monkeypatch.setattr(product_digests, "MAX_CHANGES", len(basket))

    def is_stored(**pause):
        travel.by(**pause)
        stores.reset_mock()
        store_digest()
        return stores.called

    assert not is_stored(hours=5)
    api.sell(*basket)
    assert is_stored(minutes=1)
    api.sell(*basket)
    assert [is_stored(minutes=1), is_stored(minutes=15)] == [False, True]
    monkeypatch.setattr(product_digests, "MAX_CHANGES_AT_REST", len(basket))
    api.post("/batches/prices", {"lines": [{"product_id": one["product_id"], "price": "7.00"} for one in basket]})
    assert is_stored(minutes=1)


def test_a_digest_from_before_a_restore_is_not_used(store_digest, monkeypatch):
    store_digest()
    assert product_digests.Digest().position
    monkeypatch.setattr(restores, "find_time", clocks.now)
    assert product_digests.Digest().position is None


@pytest.mark.usefixtures("during_upgrade")
def test_no_digest_is_stored_beside_older_servers(store_digest):
    store_digest()
    assert digest_rows.list_all() == []
