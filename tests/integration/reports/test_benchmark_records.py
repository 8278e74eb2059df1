"""The benchmark of all pages gives the newer ones something to show."""

from datetime import timedelta
from decimal import Decimal

import pytest

from benchmarks.width import recent_records
from benchmarks.width.shops import Shop
from tests.support.shop import shops
from tests.support.shop.sale_items import new_item
from tests.support.shop.stock_api import Stockroom


@pytest.mark.usefixtures("database")
def test_the_store_takes_the_records_and_lists_them(app, today, monkeypatch):
    monkeypatch.setattr(recent_records, "BILLS", 2)
    api, tea = Stockroom(app), new_item(on_hand=5, cost=Decimal(2))["product_id"]
    supplier_id = api.call("POST", "/suppliers", name=shops.new_key())["supplier_id"]
    shop = Shop(str(today - timedelta(days=1)), [tea], "", supplier_id, "", "", "", "")
    routes = recent_records.add(lambda path, body: api.call("POST", path, **body), shop)

    stocktake = "/stocktakes/" + routes["stocktake/ID/count"].split("/")[1]
    assert api.get(stocktake)["counts"] == 1
    api.call("DELETE", stocktake)
    assert api.get("/" + routes["suppliers/ID/bills/ID"])["total"] == "114.98"
    assert tea in str(api.get("/expiring-goods?limit=100"))
