"""An import restores a retired product, and warns of a promotion that a product loses."""

from pathlib import Path

import pytest

from store_manager.http.contexts import EXTENSION
from tests.support.shop.catalogues import available, batch, code, create, found, ids, item, retired, url
from tests.support.shop.locations import limit_caller
from tests.support.shop.promotions import remove_promotions

pytestmark = pytest.mark.usefixtures("database")


def test_an_import_offers_to_restore_a_retired_product_with_its_pack_and_can_be_undone(api, run, undo):
    sled = create(api, 8)
    pack = create(api, pack_of=sled["product_id"], pack_units=2)
    api.request("DELETE", url(sled))
    rows = f"{sled['sku'].lower()},Sled,12.00,,\n{pack['sku']},Sled,9.00,{sled['sku']},2"
    Path("winter.csv").write_text(f"sku,name,price,pack_of,pack_units\n{rows}")
    offer = run("import", "winter.csv", input="n\n").stdout
    assert f"{sled['sku']} is the archived product “Sled”" in offer
    assert "restored, price 9.00 -> 12.00" in offer
    assert found(api, f"sku={sled['sku']}") == []

    assert "Done: 1 changed, 1 unchanged" in run("import", "winter.csv", "--yes", "--reference=Winter").stdout
    assert (api.get(url(sled))["price"], available(api, sled), available(api, pack)) == ("12.00", 8, 4)
    undo()
    assert found(api, f"sku={sled['sku']}") == []
    assert api.call("POST", f"{url(sled)}/restoration")["price"] == "9.00"


def test_a_row_without_a_price_restores_a_product_with_its_former_price(api, run):
    sled = retired(api)
    Path("winter.csv").write_text(f"SKU,Product name,Retail price\n{sled['sku']},Sled,\n{code()},Skis,80.00")
    assert run("import", "winter.csv", "--yes").exit_code == 0
    restored = api.get(url(sled))
    assert (restored["price"], restored["open_price"]) == ("9.00", False)


def test_a_sold_out_product_comes_back_with_a_count_and_a_barcode_in_place_of_a_taken_one(api):
    sled = create(api, 1, barcode=code())
    api.sell(item(sled))
    api.request("DELETE", url(sled))
    create(api, barcode=sled["barcode"])
    assert batch(api, sled)["lines"][0]["problem"]["code"] == "BARCODE_TAKEN"
    done = batch(api, sled, barcode=code(), quantity=5)
    assert (found(api, f"sku={sled['sku']}"), available(api, sled)) == (ids(sled), 5)
    api.request("DELETE", f"/batches/{done['batch_id']}")
    assert (found(api, f"sku={sled['sku']}"), available(api, sled)) == ([], 0)


def test_a_retired_sku_makes_a_new_product_where_that_is_meant(api):
    undone = {"sku": code()}
    api.request("DELETE", f"/batches/{batch(api, undone, initial_quantity=5)['batch_id']}")
    done = [batch(api, undone), batch(api, retired(api), unit="g"), batch(api, retired(api), expected=None)]
    assert [one["lines"][0]["outcome"] for one in done] == ["created"] * 3
    old = retired(api)
    assert ids(create(api, sku=old["sku"])) == ids(*batch(api, old)["lines"]) != ids(old)


def test_leaving_a_promoted_category_gives_a_warning(api, run, request):
    request.addfinalizer(remove_promotions)
    tea = create(api, category="Thé")
    api.call("POST", "/promotions", name="Tea week", kind="EACH", percent=10, categories=["THE", "Herbs"])
    Path("teas.csv").write_text(f"sku,name,price,category\n{tea['sku']},Sled,9.00,Drinks")
    assert "leaves the promotion “Tea week”" in run("import", "teas.csv", "--preview").stdout
    lost = [batch(api, tea, category=name)["lines"][0]["lost_promotions"] for name in ("thé", "Herbs", None, "Thé")]
    assert lost == [[], [], ["Tea week"], []]


def test_an_import_restores_only_for_a_caller_who_may_restore(api, monkeypatch):
    sled, roles = retired(api), api.app.extensions[EXTENSION].roles
    limit_caller(monkeypatch, "north")
    assert batch(api, sled)["lines"][0]["problem"]["code"] == "OPERATION_NOT_ALLOWED"
    monkeypatch.setitem(roles, "manager", roles["manager"] - {"restore_product"})
    lines = [{"sku": sled["sku"], "name": "Sled", "price": 9}]
    assert "restore_product" in api.call("POST", "/batches/products", 403, lines=lines)["detail"]
