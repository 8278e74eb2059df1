"""What people type and scan finds the right product or customer, through the API."""

from uuid import uuid4

import pytest

from store_manager.app import create_app


@pytest.fixture(scope="module")
def client(settings, database):
    return create_app(settings, database).test_client()


def letters():
    return "z" + uuid4().hex[:9].translate(str.maketrans("0123456789", "ghijklmnop"))


@pytest.fixture
def create(client):
    """Creates resources and removes them afterwards, because real barcodes and phone numbers are not unique keys."""
    made = []

    def post(path, **values):
        required = {"sku": letters(), "price": 10} if path == "products" else {"email": f"{letters()}@example.ca"}
        response = client.post(f"/{path}", json={"name": "Thing"} | required | values)
        assert response.status_code == 201, response.json
        made.append(response.headers["Location"])

    yield post
    for address in made:
        client.delete(address)


def find(client, path, **query):
    page = client.get(f"/{path}", query_string=query).json
    rest = find(client, path, **query | {"cursor": page["next"]}) if page["next"] else []
    return [one["name"] for one in page[path]] + rest


@pytest.mark.parametrize(
    ("typed", "found", "others"),
    [
        ("330ml", ["Cola 330ml", "Fanta 330 ml"], ["Water 3300 ml"]),
        ("绿茶", ["绿茶饼干", "有机绿茶"], ["红茶"]),
        ("lamps", ["Two lamps", "Red lamp"], []),
        ("mouse pad", ["Red mouse pad", "Mousepad"], []),
        ("glue 2.5", ["Glue 2,5 ml"], ["Glue 25 ml", "Glue 2 x 5 ml"]),
        ("glue 2,5ml", ["Glue 2.5 ml"], ["Glue 25ml"]),
        ("syringe 25", ["Syringe 25 ml"], ["Syringe 2.5 ml", "Syringe 0.25 ml"]),
        ("pipe 1/2", ["Pipe ½ in"], ["Pipe 12 in", "Pipe 1.2 in"]),
        ("s shirt", ["Shirt S", "Shirt M"], []),
        ("pen", ["Red pen", "Pencil"], []),
        ("우유", ["바나나우유"], ["운유"]),
        ("こーひー", ["コーヒー豆"], []),
        ("ﾘﾝｺﾞ", ["青りんご"], []),
    ],
)
def test_every_match_is_found_once_and_the_most_literal_first(client, create, typed, found, others):
    category = letters()
    for name in found + others:
        create("products", name=name, category=category)
    for limit in (1, 20):
        assert find(client, "products", search=typed, category=category, limit=limit) == found


def test_signs_in_a_sku_make_no_difference_but_a_size_is_no_sku(client, create):
    own = letters()
    create("products", sku=f"{own}-2-5")
    for typed in (f"{own}25", f"{own}2.5", f"{own} 2 5", f"{own} 2/5"):
        assert find(client, "products", search=typed) == ["Thing"], typed
    assert find(client, "products", search=f"{own} 2.5") == []


def test_two_barcodes_in_one_field_are_refused(client):
    values = {"sku": letters(), "name": "Thing", "price": 10, "barcode": "96385074 12345670"}
    response = client.post("/products", json=values)
    assert response.status_code == 400
    assert "one barcode" in response.text


@pytest.mark.parametrize(
    ("stored", "scans"),
    [
        ("042100005264", ["04252614", "0100042100005264", "]C101000421000052641727123110AB-1\x1d21X"]),
        ("04252614", ["042100005264", "(01)00042100005264(10)AB1", "https://id.example/01/00042100005264/10/A"]),
        ("978 0 306 40615 7", ["978030640615751299", "9780306406157 51299", "978030640615703"]),
    ],
)
def test_a_scan_finds_the_gtin_that_it_carries(client, create, stored, scans):
    create("products", barcode=stored)
    for scan in scans:
        assert find(client, "products", barcode=scan) == find(client, "products", search=scan) == ["Thing"], scan


def test_the_product_with_exactly_the_scanned_digits_comes_first(client, create):
    create("products", name="Long", barcode="042100005264")
    create("products", name="Short", barcode="04252614")
    for by in ("barcode", "search"):
        assert find(client, "products", **{by: "04252614"}) == ["Short", "Long"]
        assert find(client, "products", **{by: "042100005264"}) == ["Long", "Short"]
    assert client.get("/products?barcode=mouse").status_code == 400


def test_a_phone_is_found_without_its_extension_and_its_country(client, create):
    create("users", name="Ann", phone="514-555-0177 ext. 12")
    create("users", name="Bo", phone="+4520123456")
    for typed, names in (("5550177", ["Ann"]), ("+15145550177", ["Ann"]), ("+16145550177", []), ("20123456", ["Bo"])):
        assert find(client, "users", search=typed) == names, typed


def test_two_domains_that_case_folding_would_join_are_two_customers(client, create):
    own = letters()
    create("users", name="Sharp", email=f"{own}@straße.example")
    create("users", name="Double", email=f"{own}@strasse.example")
    assert find(client, "users", email=f"{own}@Straße.example") == ["Sharp"]
    assert find(client, "users", email=f"{own}@STRASSE.example") == ["Double"]
    assert find(client, "users", search=f"{own}@straße.example")[0] == "Sharp"
