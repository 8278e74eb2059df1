"""Category, brand, tags and supplier select products in one way, and each has a list of the names in use."""

from urllib.parse import urlencode
from uuid import uuid4

import pytest

from store_manager.services.catalogue import products, selections
from store_manager.services.shop.facets import SUPPLIER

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
    supplied = create(api, supplier=word)
    assert find(api, supplier=word) == [supplied]
