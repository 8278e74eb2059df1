"""A product stays the same through a new SKU and a retirement, and is found by what people have in hand."""

from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import indexes as index_rows
from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.errors import SkuTaken
from store_manager.services.catalogue import former_skus, products
from store_manager.services.unique_values import claims
from tests.support.database.schemas import migrate
from tests.support.shop import shops
from tests.support.shop.catalogues import available, batch, code, create, found, ids, item, retired, url
from tests.support.shop.sale_items import CARD, pick

pytestmark = pytest.mark.usefixtures("database")


def categories(api, prefix):
    page = api.get("/categories?limit=1")
    names = page["categories"]
    while page["next"]:
        page = api.get(f"/categories?limit=2&cursor={page['next']}")
        names += page["categories"]
    return [one["name"].removeprefix(prefix) for one in names if one["name"].startswith(prefix)]


def test_a_product_with_a_new_sku_keeps_its_stock_its_pack_and_its_open_order(api):
    sled, sku = create(api, 20), code()
    pack = create(api, pack_of=sled["product_id"], pack_units=6)
    order = api.post("/orders", {"items": [item(sled, 2)]})
    assert api.call("PATCH", url(sled), sku=f" {sku} ")["sku"] == sku
    assert found(api, f"sku={sku.lower()}") == found(api, f"search={sku}") == ids(sled)
    assert found(api, f"sku={sled['sku']}") == found(api, f"search={sled['sku']}") == []
    api.sell(item(pack))
    api.request("DELETE", f"/orders/{order['order_id']}")
    assert available(api, sled) == 20 - 6
    assert api.call("PATCH", url(pack), 409, sku=sku.lower())["code"] == "SKU_TAKEN"
    assert api.call("PATCH", url(sled), 400, sku=None)["code"] == "REQUEST_INVALID"


def scanned(api, sku):
    response = api.send("GET", f"/products/scan?code={sku}")
    assert response.status_code in (200, 404)
    return response.json.get("product", {}).get("product_id")


def test_a_former_sku_scans_as_the_product_that_had_it_last(api):
    sled, skis = create(api), create(api)
    first, second, third = sled["sku"], code(), code()
    for sku in (second, third, second, third):
        shown = api.call("PATCH", url(sled), sku=sku)
    assert shown["former_skus"] == [first, second]
    assert [scanned(api, sku.lower()) for sku in (first, second, third)] == ids(sled) * 3

    api.call("PATCH", url(skis), sku=first)
    assert [scanned(api, first)] == ids(skis)
    api.call("PATCH", url(skis), sku=code())
    assert [scanned(api, first)] == ids(skis)

    create(api, sku=second)
    [imported] = found(api, f"sku={second}")
    assert scanned(api, second) == imported != sled["product_id"]
    api.request("DELETE", f"/products/{imported}")
    assert scanned(api, second) is None, "the labels of the skates must not sell a sled"
    changed = api.get(f"/catalogue?since={shown['updated_at']}")["products"]
    assert [one.get("former_skus") for one in changed if one["sku"] == third] == [None]


def test_an_import_creates_no_second_product_under_a_former_sku(api):
    sled, new_sku, other = create(api), code(), code()
    api.call("PATCH", url(sled), sku=new_sku)
    lines = [{"sku": sku, "name": "Sled", "price": 5} for sku in (sled["sku"].lower(), other)]
    refused, created = api.call("POST", "/batches/products", 207, lines=lines)["lines"]
    assert (refused["outcome"], refused["problem"]["code"], created["outcome"]) == ("refused", "SKU_TAKEN", "created")
    assert new_sku in refused["problem"]["detail"]
    assert scanned(api, sled["sku"]) == sled["product_id"]


def test_a_former_sku_scans_again_once_the_import_that_took_it_is_undone(api, monkeypatch):
    monkeypatch.setattr(former_skus, "find_each", lambda _: {})  # as version 1.5.0 imported
    sled = create(api)
    api.call("PATCH", url(sled), sku=code())
    imported = batch(api, sled, quantity=3)
    assert scanned(api, sled["sku"]) != sled["product_id"]
    api.call("DELETE", f"/batches/{imported['batch_id']}", 207)
    assert scanned(api, sled["sku"]) == sled["product_id"]


def test_a_restored_product_has_only_the_former_skus_that_nobody_has_used_since(api):
    sled, skis = create(api), create(api)
    first, second = sled["sku"], code()
    for sku in (second, code()):
        api.call("PATCH", url(sled), sku=sku)
    api.request("DELETE", url(sled))
    assert scanned(api, second) is None
    for sku in (first, code()):
        api.call("PATCH", url(skis), sku=sku)
    assert products.restore(UUID(sled["product_id"])).former_skus == [second]
    assert [scanned(api, first), scanned(api, second)] == ids(skis, sled)


def test_a_patch_corrects_the_letter_case_of_a_sku_and_an_import_never_does(api):
    sled = create(api)
    assert api.call("PATCH", url(sled), sku=sled["sku"].lower())["sku"] == sled["sku"].lower()
    assert batch(api, sled)["lines"][0]["outcome"] == "unchanged"


def test_an_offline_sale_finds_its_product_although_another_has_taken_the_sku(api):
    sled, sold_at = create(api, 8), clocks.now().isoformat(timespec="milliseconds") + "Z"
    api.call("PATCH", url(sled), sku=code())
    other = create(api, 8, sku=sled["sku"])
    sale = api.call("POST", "/sales", items=[item(sled, 3)], payments=[CARD], sold_at=sold_at)
    assert (sale["flags"], available(api, sled), available(api, other)) == ([], 8 - 3, 8)


def test_two_products_that_race_for_a_sku_leave_one_owner(api, monkeypatch):
    slow, quick, sku, acquire, acquired = create(api), create(api), f"Mixed-{code()}", claims.acquire, []

    def overtake(*args):
        acquired.append(holder_id := acquire(*args))
        if len(acquired) == 1:
            products.change(UUID(quick["product_id"]), {"sku": sku}, None)
        return holder_id

    monkeypatch.setattr(claims, "acquire", overtake)
    with pytest.raises(SkuTaken):
        products.change(UUID(slow["product_id"]), {"sku": sku}, None)
    assert found(api, f"skus={sku},{slow['sku']}") == ids(quick, slow)


def test_of_parallel_requests_for_a_sku_one_wins(api):
    rivals, sku = [create(api) for _ in range(2)], code()
    client = api.app.test_client
    statuses = shops.at_once(2, lambda number: client().patch(url(rivals[number]), json={"sku": sku}).status_code)
    assert sorted(statuses) == [200, 409]
    assert [api.get(url(one))["sku"] for one in rivals].count(sku) == 1


def test_a_pack_shows_the_whole_packs_of_its_base(api):
    can = create(api, 13)
    pack = create(api, pack_of=can["product_id"], pack_units=6)
    api.post("/orders", {"items": [item(can, 2)]})
    stock = api.get(f"/stocks/{pack['product_id']}")
    assert pick(stock, "product_id quantity reserved available value") == (pack["product_id"], 2, 1, 1, None)
    assert api.get(f"/stocks?sku={pack['sku']}")["stocks"] == [stock]
    assert pick(api.get("/stocks/reports/overview-stocks")["stocks"][0], "quantity available") == (0, 1)
    assert ids(*api.get("/stocks?limit=1")["stocks"]) == ids(can)


def test_a_pack_leaves_and_comes_back_with_its_base(api, travel):
    can = create(api, 12)
    pack = create(api, pack_of=can["product_id"], pack_units=6)
    travel.by(seconds=1)
    key, sku, changes = pack["product_id"], pack["sku"], f"/catalogue?since={clocks.now().isoformat()}Z"
    paths = ["/products", "/catalogue", "/stocks/reports/overview-stocks", f"/products/scan?code={sku}"]
    paths += [f"/products?{name}={sku}" for name in ("search", "sku", "skus")]
    api.request("DELETE", url(can))
    assert [path for path in paths if key in api.app.test_client().get(path).text] == []
    assert api.app.test_client().get(f"/stocks/{key}").status_code == 404
    assert key in api.get(changes)["retired"]
    api.call("POST", f"{url(can)}/restoration")
    assert [path for path in paths if key in api.app.test_client().get(path).text] == paths
    assert key in ids(*api.get(changes)["products"])


def test_search_finds_a_variant_by_its_options_and_a_product_by_its_supplier_s_code(api):
    blue, green = (
        create(api, name="Shirt", family="Shirt", options={"Colour": one, "Size": "XL"}) for one in ("Blue", "Écru")
    )
    api.call("PATCH", url(green), supplier_sku="AC-1007/B")
    assert found(api, "search=xl shirt blue") == ids(blue)
    assert found(api, "search=shirt ecru") == found(api, "search=ac-1007/b") == ids(green)
    assert found(api, "search=shirt colour") == []


def test_several_products_and_stocks_are_read_at_once(api):
    first, second, uncounted, comma = create(api, 1), create(api, 2), create(api), create(api, sku=f"{code()},5")
    skus = f"skus={first['sku'].lower()}, {uncounted['sku']},none,{second['sku']},{first['sku']},"
    assert found(api, skus) == ids(first, uncounted, second)
    assert found(api, "ids=" + ",".join(ids(second, retired(api), first))) == ids(second, first)
    assert [one["available"] for one in api.get(f"/stocks?{skus}")["stocks"]] == [1, 2]
    assert [one["available"] for one in api.get(f"/stocks/reports/overview-stocks?{skus}")["stocks"]] == [1, 0, 2]
    assert (found(api, f"sku={comma['sku']}"), found(api, f"sku={first['sku']},5")) == (ids(comma), [])
    assert "`skus`" in api.app.test_client().get(f"/products?sku={first['sku']},{second['sku']}").text
    assert api.call("GET", "/stocks?sku=A&sku=B", 400)["errors"][-1]["param"] == "skus"
    for query in ("skus=,", "skus=" + "a," * 101, "ids=7", "skus=a&sku=a", "skus=%00"):
        assert {api.app.test_client().get(f"/{path}?{query}").status_code for path in ("products", "stocks")} == {400}


def test_a_category_is_listed_once_and_while_it_has_a_product(api):
    prefix = code()
    *_, last_tea, toy = (create(api, category=prefix + name) for name in ("Tea", "茶", "Épices", "TEA", "Toys"))
    assert categories(api, prefix) == ["Épices", "TEA", "Toys", "茶"]
    api.request("DELETE", url(last_tea))
    api.call("PATCH", url(toy), category=prefix + "Games")
    assert categories(api, prefix) == ["Épices", "Games", "Tea", "茶"]


def test_the_cursor_after_a_long_category_is_accepted(api):
    names = ["🍵" * 63 + last for last in "abc"]
    for name in names:
        create(api, category=name)
    assert categories(api, "🍵" * 63) == ["a", "b", "c"]


def test_the_migration_indexes_what_an_older_release_has_written(api, database, settings):
    word = code()
    coded, shelved, old = create(api, supplier_sku=f"X{word}"), create(api, category=word), retired(api)
    for product, table in ((coded, None), (shelved, product_lookup_rows.FACET_NAMES), (old, None)):
        index_rows.remove(products.INDEXED.rows_of(products.PRODUCTS.read(UUID(product["product_id"])), table))
    assert found(api, f"search=X{word}") == categories(api, word) == []
    migrate(database, settings, "0014")
    assert (found(api, f"search=X{word}"), categories(api, word)) == (ids(coded), [""])
    assert ids(*batch(api, old)["lines"]) == ids(old)
