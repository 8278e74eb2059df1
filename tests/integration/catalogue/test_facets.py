"""Category, brand, tags and supplier select products in one way, and each has a list of the names in use."""

from functools import partial
from urllib.parse import urlencode
from uuid import UUID, uuid4

import pytest

from store_manager.dao import indexes as index_rows
from store_manager.dao import listings as listing_rows
from store_manager.schema import fences
from store_manager.services.catalogue import products, selections
from store_manager.services.shop.facets import SUPPLIER
from tests.support.database.schemas import migrate
from tests.support.shop.promotions import remove_promotions
from tests.support.upgrades import unfinished_upgrade

PATHS = {"category": "/categories", "brand": "/brands", "tag": "/tags", "supplier": "/suppliers/names"}


@pytest.fixture
def word():
    return f"w{uuid4().hex[:8]}"


def create(api, **values):
    return api.post("/products", {"sku": uuid4().hex, "name": "Novel", "price": "10.37", **values})["product_id"]


def having(facet, name):
    return {"tags": ["Other", name]} if facet == "tag" else {facet: name}


def read_all(api, path, **query):
    """Return the entries of all pages, of two entries each."""
    found, cursor = [], {}
    while True:
        page = api.get(f"{path}?{urlencode(query | cursor | {'limit': 2})}")
        cursor = {"cursor": page.pop("next")}
        found += page.popitem()[1]
        if not cursor["cursor"]:
            return found


def find(api, **query):
    return [one["product_id"] for one in read_all(api, "/products", **query)]


def list_names(api, facet, search):
    return [one["name"] for one in read_all(api, PATHS[facet], search=search)]


@pytest.mark.parametrize("facet", PATHS)
def test_a_name_selects_its_products_however_it_is_typed_and_is_listed_while_one_has_it(api, word, facet):
    first = create(api, **having(facet, f"ÉTÉ  {word}"))
    second = create(api, **having(facet, f"Été {word}"))
    moved, retired = (create(api, **having(facet, f"{name} {word}")) for name in ("Spring", "Winter"))
    assert list_names(api, facet, word) == [f"Été {word}", f"Spring {word}", f"Winter {word}"]

    api.request("PATCH", f"/products/{moved}", having(facet, f"ete {word}"))
    api.request("DELETE", f"/products/{retired}", status=204)
    assert find(api, **{facet: f" ete {word.upper()}"}) == [moved, second, first]
    assert find(api, **{facet: f"Spring {word}"}) == []
    assert list_names(api, facet, word) == [f"ete {word}"]


def test_facets_narrow_each_other_and_a_search_and_share_no_name(api, word):
    both = create(api, brand=word, tags=[f"Jane Austen{word}"])
    branded = create(api, brand=word, name="Atlas")
    shelved = create(api, category=word)
    assert (find(api, brand=word), find(api, category=word), find(api, tag=word)) == ([branded, both], [shelved], [])
    assert find(api, brand=word, tag=f"jane austen{word}") == find(api, search=f"austen{word}") == [both]
    assert find(api, brand=word, search="atl") == [branded]


def test_a_tag_is_stored_once_and_without_spaces_around_it(api):
    url = f"/products/{create(api, tags=[' Autumn ', 'Austen, Jane', 'AUTUMN'])}"
    assert api.get(url)["tags"] == ["Autumn", "Austen, Jane"]
    assert "semicolon" in api.request("PATCH", url, {"tags": ["a;b"]}, status=400).text
    api.request("PATCH", url, {"tags": []})
    assert api.get(url)["tags"] is None


def test_a_renamed_supplier_has_its_products_under_either_name_at_once(api, word):
    former, name = f"Acme {word}", f"Apex {word}"
    supplier = api.post("/suppliers", {"name": former})
    api.request("PATCH", f"/suppliers/{supplier['supplier_id']}", {"name": name})
    made = [create(api, supplier=one) for one in (former, name, name, former, former)]
    assert find(api, supplier=name) == find(api, supplier=former) == made[::-1]
    found = [one for some in products.read_selected(selections.select({"supplier": name})) for one in some]
    assert list(selections.find_names(SUPPLIER, found).values()) == [[name]] * 5


@pytest.mark.usefixtures("during_upgrade")
def test_brands_and_tags_wait_for_the_upgrade_but_a_supplier_selects(api, word):
    for values in ({"brand": word}, {"tags": [word]}):
        refused = api.post("/products", {"sku": word, "name": "Novel", "price": 1, **values}, status=409)
        assert refused["code"] == "UPGRADE_UNFINISHED"
    api.post("/promotions", {"name": "Week", "kind": "each", "percent": 10, "tags": [word]}, status=409)
    supplied = create(api, supplier=word)
    assert find(api, supplier=word) == [supplied]


def saving_on(api, product_id):
    basket = {"items": [{"product_id": product_id, "quantity": 1}], "apply_promotions": True}
    return [one["amount"] for one in api.post("/orders/quote", basket, status=200)["promotions"]]


@pytest.mark.parametrize("facet", ["brand", "tag"])
def test_a_promotion_follows_a_merged_name_also_to_a_restored_product(api, word, facet, request):
    request.addfinalizer(remove_promotions)
    former, name = f"Fall {word}", f"Autumn {word}"
    named, archived, merged = (create(api, **having(facet, one)) for one in (former, former, name))
    namesake = create(api, category=former)
    week = api.post("/promotions", {"name": "Week", "kind": "each", "percent": 10, f"{facet}s": [former.upper()]})
    assert week["brands"] + week["tags"] == [former.upper()]
    assert [saving_on(api, one) for one in (named, merged, namesake)] == [["1.04"], [], []]
    api.request("DELETE", f"/products/{archived}")

    api.post(f"/{facet}s/renamings", {"from": former, "to": name}, status=409)
    api.post(f"/{facet}s/renamings", {"from": former, "to": name, "merge": True}, status=200)

    restored = api.post(f"/products/{archived}/restoration", status=200)
    assert restored | having(facet, name) == restored
    assert (find(api, **{facet: name}), list_names(api, facet, word)) == ([merged, archived, named], [name])
    assert api.get(f"/promotions/{week['promotion_id']}")[f"{facet}s"] == [name]
    assert [saving_on(api, one) for one in (named, archived, merged, namesake)] == [["1.04"]] * 3 + [[]]


def test_a_quote_keeps_its_offer_on_a_tag_that_the_product_has_lost_or_that_was_renamed(api, word, request):
    request.addfinalizer(remove_promotions)
    item = {"product_id": create(api, tags=[word], tracked=False), "quantity": 2}
    api.post("/promotions", {"name": "Week", "kind": "each", "amount": 1, "tags": [word]})
    quote = api.post("/quotes", {"items": [item], "apply_promotions": True})
    line = {"sku": api.get(f"/products/{item['product_id']}")["sku"], "tags": None}
    assert api.post("/batches/products", {"lines": [line]})["lines"][0]["lost_promotions"] == ["Week"]
    api.post("/tags/renamings", {"from": word, "to": f"new {word}"}, status=200)

    basket = {"items": [item | {"quantity": 1}], "quote_id": quote["quote_id"], "apply_promotions": True}
    assert [one["amount"] for one in api.post("/orders", basket)["promotions"]] == ["1.00"]


def find_retired(api, search):
    return [one["product_id"] for one in read_all(api, "/products/retired", search=search)]


def test_a_retired_product_is_found_by_its_name_until_it_is_restored(api, word):
    first, second, third = (create(api, name=f"{name} {word}") for name in ("Crème", "Soap", "Cream"))
    for one in (third, first, second):
        api.request("DELETE", f"/products/{one}")
    assert (find_retired(api, word), find_retired(api, f"{word} CREME")) == ([second, first, third], [first])
    api.post(f"/products/{first}/restoration", status=200)
    assert find_retired(api, word) == [second, third]
    api.request("DELETE", f"/products/{first}")
    assert find_retired(api, word) == [first, second, third]


@pytest.mark.parametrize("step", [partial(migrate, number="0018"), fences.finish_upgrade], ids=["migration", "finish"])
def test_an_upgrade_lists_the_products_of_an_older_release(api, word, database, settings, step):
    """Its servers also write after the migration, and the leader of several machines finishes without an audit."""
    supplied, retired = create(api, supplier=word), create(api, name=word, supplier=word)
    api.request("DELETE", f"/products/{retired}")
    for one in (supplied, retired):
        product = products.PRODUCTS.read(UUID(one))
        index_rows.remove(products.INDEXED.rows_of(product, listing_rows.FACETS))
    assert find(api, supplier=word) == find_retired(api, word) == []
    with unfinished_upgrade():
        step(database, settings)
    assert (find(api, supplier=word), find_retired(api, word)) == ([supplied], [retired])
