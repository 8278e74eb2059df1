"""The whole way of a request, from HTTP to Cassandra and back."""

from __future__ import annotations

import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest

from store_manager.app import create_app
from store_manager.dao import conditional
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown

if TYPE_CHECKING:
    from flask import Flask

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

pytestmark = pytest.mark.quick


@pytest.fixture(scope="module")
def store_app(settings: Settings, database: Database) -> Flask:
    return create_app(settings, database)


@pytest.fixture
def client(store_app: Flask) -> Any:
    return store_app.test_client()


def made(response: Any) -> Any:
    assert response.status_code == 201, response.text
    return response.json


def new_product(client: Any, quantity: int | None = None, **values: Any) -> str:
    body = {"sku": uuid4().hex, "name": "Gamer mouse", "price": 29.99} | values
    product_id: str = made(client.post("/products", json=body))["product_id"]
    if quantity is not None:
        made(client.post("/stocks", json={"product_id": product_id, "quantity": quantity}))
    return product_id


def new_user(client: Any) -> str:
    body = {"name": "Jane Doe", "email": f"{uuid4().hex}@example.ca"}
    return str(made(client.post("/users", json=body))["user_id"])


def buy(client: Any, user_id: str, *items: tuple[str, int]) -> Any:
    lines = [{"product_id": product_id, "quantity": quantity} for product_id, quantity in items]
    return client.post("/orders", json={"user_id": user_id, "items": lines})


@pytest.fixture(scope="module")
def unchanged(store_app: Flask) -> dict[str, str]:
    """The ids of a product with a stock and of a user, for tests whose changes are never made."""
    client = store_app.test_client()
    return {"product_id": new_product(client, 5), "user_id": new_user(client)}


def stock_of(client: Any, product_id: str) -> tuple[int, int, int]:
    stock = client.get(f"/stocks/{product_id}").json
    return stock["quantity"], stock["reserved"], stock["available"]


def pages_of(client: Any, path: str, collection: str) -> list[Any]:
    found, cursor = [], ""
    while cursor is not None:
        page = client.get(f"{path}{'&' if '?' in path else '?'}limit=2{f'&cursor={cursor}' if cursor else ''}").json
        assert len(page[collection]) <= 2
        found += page[collection]
        cursor = page["next"]
    return found


def test_a_product_is_created_found_changed_and_retired(client: Any) -> None:
    sku = uuid4().hex
    created = client.post("/products", json={"sku": sku, "name": "Mouse", "price": "10.5", "category": sku})
    address = created.headers["Location"]

    read = client.get(address)
    assert (read.json, read.headers["ETag"]) == (created.json, created.headers["ETag"])
    assert read.json["price"] == "10.50"
    assert [one["sku"] for one in client.get(f"/products?category={sku}").json["products"]] == [sku]

    changed = client.patch(address, json={"price": 11, "category": None}, headers={"If-Match": read.headers["ETag"]})
    assert (changed.json["price"], changed.json["category"]) == ("11.00", None)
    assert changed.headers["ETag"] != read.headers["ETag"]
    assert client.get(f"/products?sku={sku}").json["products"] == [changed.json]

    assert client.delete(address, headers={"If-Match": changed.headers["ETag"]}).status_code == 204
    assert client.get(address).json["code"] == "PRODUCT_NOT_FOUND"
    assert client.get(f"/products?sku={sku}").json == {"products": [], "next": None}
    made(client.post("/products", json={"sku": sku, "name": "Mouse", "price": 1}))


def test_a_sku_or_an_email_that_is_taken_is_409(client: Any) -> None:
    sku, email = uuid4().hex, f"{uuid4().hex}@example.ca"
    made(client.post("/products", json={"sku": sku, "name": "A", "price": 1}))
    made(client.post("/users", json={"name": "J", "email": email}))

    again = client.post("/products", json={"sku": sku, "name": "B", "price": 1})
    double = client.post("/users", json={"name": "K", "email": email.upper()})

    assert (again.status_code, again.json["code"]) == (409, "SKU_TAKEN")
    assert (double.status_code, double.json["code"]) == (409, "EMAIL_TAKEN")


def test_a_sku_is_the_same_however_it_is_typed_or_scanned(client: Any) -> None:
    number = uuid4().hex
    product = made(client.post("/products", json={"sku": f" Mouse {number}\r\n", "name": "A", "price": 1}))
    assert product["sku"] == f"Mouse {number}"

    for typed in (
        f"mouse {number}\n",
        f"  MOUSE   {number} ",
        f"\N{ZERO WIDTH NO-BREAK SPACE}\N{FULLWIDTH LATIN SMALL LETTER M}ouse\N{IDEOGRAPHIC SPACE}{number}",
    ):
        assert client.get("/products", query_string={"sku": typed}).json["products"] == [product]
        refused = client.post("/products", json={"sku": typed, "name": "B", "price": 1})
        assert (refused.status_code, refused.json["code"]) == (409, "SKU_TAKEN")
        assert refused.json["product_id"] == product["product_id"]


def test_a_sku_is_found_as_a_spreadsheet_shows_it(client: Any) -> None:
    sku = f"00{uuid4().int}"
    product = made(client.post("/products", json={"sku": sku, "name": "A", "price": 1}))
    row = client.get("/products?limit=1", headers={"Accept": "text/csv"}).text.splitlines()[1]
    assert row.split(",")[1] == f"'{sku}"
    assert client.get("/products", query_string={"sku": f"'{sku}"}).json["products"] == [product]


def test_a_barcode_is_the_same_with_spaces_hyphens_and_the_zeros_of_some_scanners(client: Any) -> None:
    digits = str(uuid4().int)[:12]
    product_id = new_product(client, 1)
    product = client.patch(
        f"/products/{product_id}", json={"barcode": f"{digits[:1]} {digits[1:6]}-{digits[6:]}\n"}
    ).json
    assert product["barcode"] == digits

    for scanned in (digits, f"0{digits}\r\n", f" {digits} "):
        assert client.get("/products", query_string={"barcode": scanned}).json["products"] == [product]
        refused = client.post("/products", json={"sku": uuid4().hex, "name": "B", "price": 1, "barcode": scanned})
        assert (refused.status_code, refused.json["code"]) == (409, "BARCODE_TAKEN")
        assert refused.json["product_id"] == product_id
    wrong = client.patch(f"/products/{product_id}", json={"barcode": "mouse"})
    assert (wrong.status_code, wrong.json["errors"][0]["param"]) == (400, "barcode")


def test_a_category_is_the_same_in_capitals_without_accents_and_with_a_space_behind_it(client: Any) -> None:
    category = f"Été {uuid4().hex}"
    written = (category, f"{category} ", category.upper(), category.replace("É", "E").replace("é", "e"))
    made_in = [
        made(client.post("/products", json={"sku": uuid4().hex, "name": "A", "price": 1, "category": text}))
        for text in written
    ]
    assert [product["category"] for product in made_in] == [*written]
    for typed in (*written, category.lower()):
        assert client.get("/products", query_string={"category": typed}).json["products"] == made_in[::-1]


def test_a_user_is_found_by_the_email_however_it_is_typed(client: Any) -> None:
    name = uuid4().hex
    user = made(client.post("/users", json={"name": "J", "email": f" {name}@Example.ca\n"}))
    assert user["email"] == f"{name}@Example.ca"

    for typed in (f"{name}@example.CA ", f"{name}\N{ZERO WIDTH SPACE}@example.ca"):
        assert client.get("/users", query_string={"email": typed}).json == {"users": [user], "next": None}
        refused = client.post("/users", json={"name": "K", "email": typed})
        assert (refused.json["code"], refused.json["user_id"]) == ("EMAIL_TAKEN", user["user_id"])
    assert client.get("/users", query_string={"email": f"{uuid4().hex}@example.ca"}).json["users"] == []


def test_a_change_under_a_version_that_is_not_the_current_one_is_412(client: Any) -> None:
    product_id, user_id = new_product(client, 1), new_user(client)
    order = made(buy(client, user_id, (product_id, 1)))
    stale = "The resource has changed since it was read."
    foreign = "This is not an ETag of the resource. If a proxy has added W/ in front, remove that."

    for tag, detail in (('"99"', stale), ('W/"1"', foreign), ('"x"', foreign)):
        headers = {"If-Match": tag}
        refused = [
            client.patch(f"/products/{product_id}", json={"name": "B"}, headers=headers),
            client.delete(f"/products/{product_id}", headers=headers),
            client.put(f"/stocks/{product_id}", json={"quantity": 5}, headers=headers),
            client.patch(f"/users/{user_id}", json={"name": "B"}, headers=headers),
            client.delete(f"/users/{user_id}", headers=headers),
            client.post(f"/orders/{order['order_id']}/payment", headers=headers),
            client.delete(f"/orders/{order['order_id']}", headers=headers),
        ]

        assert [(one.status_code, one.json["code"]) for one in refused] == [(412, "VERSION_STALE")] * 7
        assert {one.json["detail"] for one in refused} == {detail}, tag
    assert stock_of(client, product_id) == (1, 1, 0)


@pytest.mark.parametrize(
    ("method", "path", "body", "code"),
    [
        ("GET", "/products/{}", None, "PRODUCT_NOT_FOUND"),
        ("PATCH", "/products/{}", {"name": "A"}, "PRODUCT_NOT_FOUND"),
        ("DELETE", "/products/{}", None, "PRODUCT_NOT_FOUND"),
        ("GET", "/stocks/{}", None, "STOCK_NOT_FOUND"),
        ("PUT", "/stocks/{}", {"quantity": 1}, "PRODUCT_NOT_FOUND"),
        ("POST", "/stocks/{}/adjustments", {"delta": 1, "reason": "FOUND"}, "PRODUCT_NOT_FOUND"),
        ("GET", "/stocks/{}/movements", None, "STOCK_NOT_FOUND"),
        ("GET", "/orders/{}", None, "ORDER_NOT_FOUND"),
        ("DELETE", "/orders/{}", None, "ORDER_NOT_FOUND"),
        ("POST", "/orders/{}/payment", None, "ORDER_NOT_FOUND"),
        ("POST", "/orders/{}/fulfilment", None, "ORDER_NOT_FOUND"),
        ("GET", "/users/{}", None, "USER_NOT_FOUND"),
        ("PATCH", "/users/{}", {"name": "A"}, "USER_NOT_FOUND"),
        ("DELETE", "/users/{}", None, "USER_NOT_FOUND"),
    ],
)
def test_what_the_path_names_and_does_not_exist_is_404(
    client: Any, method: str, path: str, body: Any, code: str
) -> None:
    response = client.open(path.format(uuid4()), method=method, json=body)

    assert (response.status_code, response.json["code"]) == (404, code)


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("PATCH", "/products/{product_id}", {"name": "B"}),
        ("DELETE", "/products/{product_id}", None),
        ("PUT", "/stocks/{product_id}", {"quantity": 1}),
        ("PATCH", "/users/{user_id}", {"name": "B"}),
        ("PATCH", "/users/{user_id}", {"email": "b@example.ca"}),
        ("DELETE", "/users/{user_id}", None),
    ],
)
def test_a_change_of_which_nobody_knows_whether_it_was_made_says_where_to_look(
    client: Any, unchanged: dict[str, str], monkeypatch: pytest.MonkeyPatch, method: str, path: str, body: Any
) -> None:
    address = path.format(**unchanged)

    def lose_the_answer(*_: object) -> bool:
        raise OutcomeUnknown("planted")

    monkeypatch.setattr(conditional, "apply", lose_the_answer)
    response = client.open(address, method=method, json=body)

    assert (response.status_code, response.json["code"]) == (503, "OUTCOME_UNKNOWN")
    assert response.headers["Location"] == response.json["location"] == address


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("POST", "/products", {"name": "A", "price": 1}),
        ("POST", "/users", {"name": "A"}),
        ("PATCH", "/products/{product_id}", {"name": "B"}),
        ("DELETE", "/products/{product_id}", None),
        ("PATCH", "/users/{user_id}", {"name": "B"}),
        ("DELETE", "/users/{user_id}", None),
    ],
)
def test_a_first_write_that_the_database_refuses_is_told_to_have_changed_nothing(
    client: Any, unchanged: dict[str, str], monkeypatch: pytest.MonkeyPatch, method: str, path: str, body: Any
) -> None:
    address = path.format(**unchanged)
    if method == "POST":
        tag = uuid4().hex
        body = body | ({"sku": tag} if path == "/products" else {"email": f"{tag}@example.ca"})

    def refuse(*_: object) -> bool:
        raise DatabaseUnavailable("planted")

    monkeypatch.setattr(conditional, "apply", refuse)
    response = client.open(address, method=method, json=body)

    assert (response.status_code, response.json["code"]) == (503, "DATABASE_UNAVAILABLE")


def test_what_the_body_names_and_does_not_exist_is_422_and_all_of_it_is_named(client: Any) -> None:
    product_id = new_product(client, 1)

    order = buy(client, str(uuid4()), (product_id, 1), (str(uuid4()), 1))
    count = client.post("/stocks", json={"product_id": str(uuid4()), "quantity": 1})

    assert (order.status_code, count.status_code) == (422, 422)
    assert {error["param"] for error in order.json["errors"]} == {"user_id", "items[1].product_id"}
    assert {error["param"] for error in count.json["errors"]} == {"product_id"}


def test_stock_is_counted_adjusted_and_its_ledger_adds_up(client: Any) -> None:
    product_id = new_product(client)
    first = client.post("/stocks", json={"product_id": product_id, "quantity": 10})
    again = client.post("/stocks", json={"product_id": product_id, "quantity": 12})
    moved = client.post(f"/stocks/{product_id}/adjustments", json={"delta": -2, "reason": "DAMAGED", "note": "wet"})
    below = client.post(f"/stocks/{product_id}/adjustments", json={"delta": -11, "reason": "LOST"})
    counted = client.put(f"/stocks/{product_id}", json={"quantity": 7})

    assert [one.status_code for one in (first, again, moved, below, counted)] == [201, 200, 201, 409, 200]
    assert (moved.json["delta"], moved.json["reason"], moved.json["note"]) == (-2, "DAMAGED", "wet")
    assert (counted.json["quantity"], counted.json["available"]) == (7, 7)
    movements = pages_of(client, f"/stocks/{product_id}/movements", "movements")
    assert [movement["version"] for movement in movements] == [4, 3, 2, 1]
    assert sum(movement["delta"] for movement in movements) == 7


def test_a_count_and_an_adjustment_heed_the_version_and_whether_there_is_a_stock(client: Any) -> None:
    product_id = new_product(client)
    address, body = f"/stocks/{product_id}", {"quantity": 5}
    named, moved = {"product_id": product_id, **body}, {"delta": 1, "reason": "FOUND"}
    existing, absent = {"If-Match": "*"}, {"If-None-Match": "*"}

    missing = [
        client.put(address, json=body, headers=existing),
        client.post("/stocks", json=named, headers=existing),
        client.post(f"{address}/adjustments", json=moved, headers=existing),
    ]
    first = client.put(address, json=body, headers=absent)
    stale = {"If-Match": first.headers["ETag"]}
    assert (first.status_code, first.headers["Location"]) == (201, address)
    assert client.put(address, json=body, headers=existing).status_code == 200
    late = [
        client.put(address, json=body, headers=absent),
        client.post("/stocks", json=named, headers=stale),
        client.post(f"{address}/adjustments", json=moved, headers=stale),
    ]
    assert [(one.status_code, one.json["code"]) for one in missing + late] == [(412, "VERSION_STALE")] * 6
    assert stock_of(client, product_id) == (5, 0, 5)
    present = {"If-Match": client.get(address).headers["ETag"]}
    assert client.post(f"{address}/adjustments", json=moved, headers=present).status_code == 201


def test_an_order_is_placed_paid_and_fulfilled_and_stock_follows(client: Any) -> None:
    mouse, keys, user_id = new_product(client, 5), new_product(client, 5, price="10.5"), new_user(client)

    placed = buy(client, user_id, (mouse, 2), (keys, 1), (mouse, 1))
    address = placed.headers["Location"]
    assert (placed.json["status"], placed.json["total"], len(placed.json["lines"])) == ("CONFIRMED", "100.47", 3)
    assert stock_of(client, mouse) == (5, 3, 2)
    assert client.put(f"/stocks/{mouse}", json={"quantity": 2}).json["code"] == "COUNT_BELOW_RESERVED"

    assert client.post(f"{address}/fulfilment").json["code"] == "ORDER_STATE_CONFLICT"
    paid = client.post(f"{address}/payment", json={"method": "CARD", "reference": "r-1"})
    assert (paid.json["status"], paid.json["payment_method"]) == ("PAID", "CARD")
    fulfilled = client.post(f"{address}/fulfilment", headers={"If-Match": paid.headers["ETag"]})
    assert fulfilled.json["status"] == "FULFILLED"
    assert [change["status"] for change in fulfilled.json["history"]] == ["PENDING", "CONFIRMED", "PAID", "FULFILLED"]
    assert (stock_of(client, mouse), stock_of(client, keys)) == ((2, 0, 2), (4, 0, 4))
    assert client.delete(address).json["code"] == "ORDER_STATE_CONFLICT"
    assert client.get(address).json == fulfilled.json


def test_an_order_is_changed_handed_over_in_parts_and_brought_back(client: Any) -> None:
    mouse, keys, user_id = new_product(client, 5), new_product(client, 5, price="10.5"), new_user(client)
    address = buy(client, user_id, (mouse, 2)).headers["Location"]

    def send(method: str, step: str, *items: tuple[str, int], **more: Any) -> Any:
        body = {"items": [{"product_id": product_id, "quantity": quantity} for product_id, quantity in items], **more}
        return client.open(f"{address}/{step}", method=method, json=body).json

    changed = send("PUT", "items", (mouse, 1), (keys, 3))
    assert (changed["total"], [line["quantity"] for line in changed["lines"]]) == ("61.49", [1, 3])
    assert send("PUT", "items", (keys, 6))["lines"] == [{"line": 0, "product_id": keys, "requested": 6, "available": 5}]
    client.post(f"{address}/payment")
    assert send("POST", "fulfilment", (keys, 2))["status"] == "PAID"
    assert stock_of(client, keys) == (3, 1, 2)
    assert client.post(f"{address}/fulfilment").json["status"] == "FULFILLED"
    returned = send("POST", "returns", (keys, 3), refund="20", note="Too small")
    assert (returned["refunded"], returned["lines"][1]["handed_over"], returned["lines"][1]["returned"]) == (
        "20.00",
        3,
        3,
    )
    assert client.get(address).json == returned
    assert (stock_of(client, mouse), stock_of(client, keys)) == ((4, 0, 4), (5, 0, 5))


def test_an_order_that_is_cancelled_brings_its_stock_back_once(client: Any) -> None:
    product_id, user_id = new_product(client, 5), new_user(client)
    address = buy(client, user_id, (product_id, 2)).headers["Location"]

    cancelled = [client.delete(address) for _ in range(3)]

    assert [(one.status_code, one.json["status"]) for one in cancelled] == [(200, "CANCELLED")] * 3
    assert stock_of(client, product_id) == (5, 0, 5)


def test_an_order_beyond_the_stock_is_409_names_every_short_line_and_reserves_nothing(client: Any) -> None:
    plenty, few, none, user_id = new_product(client, 9), new_product(client, 1), new_product(client), new_user(client)

    refused = buy(client, user_id, (plenty, 1), (few, 2), (none, 1))

    assert (refused.status_code, refused.json["code"]) == (409, "STOCK_SHORT")
    assert refused.json["lines"] == [
        {"line": 1, "product_id": few, "requested": 2, "available": 1},
        {"line": 2, "product_id": none, "requested": 1, "available": 0},
    ]
    assert stock_of(client, plenty) == (9, 0, 9)


def test_of_twenty_callers_who_buy_two_units_two_are_served_and_eighteen_are_refused(store_app: Flask) -> None:
    caller = store_app.test_client()
    product_id, user_id = new_product(caller, 2), new_user(caller)

    with ThreadPoolExecutor(20) as pool:
        bought = list(pool.map(lambda _: buy(store_app.test_client(), user_id, (product_id, 1)), range(20)))

    assert Counter(one.status_code for one in bought) == {201: 2, 409: 18}
    assert stock_of(caller, product_id) == (2, 2, 0)


def test_orders_are_listed_by_user_by_day_and_by_status(client: Any, today) -> None:
    product_id, user_id = new_product(client, 9), new_user(client)
    placed = [made(buy(client, user_id, (product_id, 1)))["order_id"] for _ in range(3)]
    client.post(f"/orders/{placed[1]}/payment")

    assert [one["order_id"] for one in pages_of(client, f"/orders?user_id={user_id}", "orders")] == placed[::-1]
    assert [one["order_id"] for one in pages_of(client, f"/orders?user_id={user_id}&status=PAID", "orders")] == [
        placed[1]
    ]
    assert set(placed) <= {one["order_id"] for one in pages_of(client, f"/orders?day={today}", "orders")}
    mine = f"/orders?user_id={user_id}&day={today}"
    assert [one["order_id"] for one in pages_of(client, f"{mine}&sort=oldest", "orders")] == placed
    assert [one["order_id"] for one in pages_of(client, f"{mine}&status=PAID", "orders")] == [placed[1]]


def test_products_and_users_are_listed_newest_first_each_once(client: Any) -> None:
    category = uuid4().hex
    product_ids = [new_product(client, category=category, name=f"{category} {number}") for number in range(5)]
    user_ids = [new_user(client) for _ in range(3)]

    listed = [one["product_id"] for one in pages_of(client, f"/products?category={category}", "products")]
    searched = [one["product_id"] for one in pages_of(client, f"/products?search={category.upper()}", "products")]
    users = [one["user_id"] for one in pages_of(client, "/users", "users")]

    assert listed == searched == product_ids[::-1]
    assert [one for one in users if one in user_ids] == user_ids[::-1]
    assert len(users) == len(set(users))


@pytest.mark.parametrize("cursor", ["x", "%F0%9F%90%AD", "null", "../..", "a" * 500, "Zm9v"])
@pytest.mark.parametrize(
    "path", ["/products", "/users", "/stocks", "/orders", "/stocks/reports/low-stock", "/stocks/{}/movements"]
)
def test_a_cursor_that_was_never_given_is_400_and_named(client: Any, path: str, cursor: str) -> None:
    if "{}" in path:
        path = path.format(new_product(client, 1))

    response = client.get(f"{path}?cursor={cursor}")

    assert (response.status_code, response.json["code"]) == (400, "REQUEST_INVALID")
    assert [error["param"] for error in response.json["errors"]] == ["cursor"]


def test_the_reports_count_what_was_sold(client: Any) -> None:
    product_id, user_id = new_product(client, 10**6, price="0.01"), new_user(client)
    paid = made(buy(client, user_id, (product_id, 10**5)))["order_id"]
    client.post(f"/orders/{paid}/payment")
    cancelled = made(buy(client, user_id, (product_id, 10**5)))["order_id"]
    client.delete(f"/orders/{cancelled}")

    best = client.get("/orders/reports/best-sellers?limit=1&from=1970-01-01").json["best_sellers"]
    days = client.get("/orders/reports/sales-by-day").json["days"]
    spenders = client.get("/orders/reports/highest-spenders?limit=100").json["highest_spenders"]
    overview = pages_of(client, "/stocks/reports/overview-stocks", "stocks")
    low = client.get("/stocks/reports/low-stock?below=1&limit=100").json["stocks"]

    assert days[-1]["quantity"] >= 10**5
    assert (best[0]["product_id"], best[0]["quantity"], best[0]["revenue"]) == (product_id, 10**5, "1000.00")
    assert [(one["orders"], one["total"]) for one in spenders if one["user_id"] == user_id] == [(1, "1000.00")]
    assert [one["reserved"] for one in overview if one["product_id"] == product_id] == [10**5]
    assert product_id not in {one["product_id"] for one in low}


def test_a_report_over_no_day_is_400(client: Any) -> None:
    response = client.get("/orders/reports/best-sellers?from=2026-11-22&to=2026-11-01")

    assert (response.status_code, [error["param"] for error in response.json["errors"]]) == (400, ["to"])


def test_a_user_who_is_deleted_is_forgotten_while_the_orders_stay(client: Any) -> None:
    product_id, user_id = new_product(client, 1), new_user(client)
    address = buy(client, user_id, (product_id, 1)).headers["Location"]

    assert client.delete(f"/users/{user_id}").status_code == 204
    assert client.get(f"/users/{user_id}").status_code == 404
    assert client.get(address).json["user_id"] == user_id
    assert buy(client, user_id, (product_id, 1)).status_code == 422


def test_text_of_any_script_and_the_widest_values_come_back_as_they_were_given(client: Any) -> None:
    name = "Souris \N{MOUSE FACE} 鼠标 فأرة \n\t\"'\\"
    body = {"sku": uuid4().hex, "name": name, "price": "1000000000", "description": "x" * 4000}

    product = made(client.post("/products", json=body))

    assert client.get(f"/products/{product['product_id']}").json == product
    assert (product["name"], product["price"], len(product["description"])) == (name, "1000000000.00", 4000)


def test_the_service_is_ready_and_tells_its_nodes(client: Any) -> None:
    ready, health, old = client.get("/readyz"), client.get("/health"), client.get("/health-check")

    assert (ready.status_code, health.status_code, old.status_code) == (200, 200, 200)
    assert health.json["schema_agreed"] is True
    assert all(node["up"] and abs(node["clock_skew_s"]) < 5 for node in health.json["nodes"])
    assert health.json.keys() == old.json.keys()


def test_figures_count_requests_by_route_and_their_statements(client: Any) -> None:
    client.get(f"/products/{uuid4()}")

    text = client.get("/metrics").text

    labels = 'method="GET",route="/products/<product_id>"'
    assert f'store_http_request_duration_seconds_count{{{labels},status="404"}}' in text
    assert f"store_cql_statements_total{{{labels}}}" in text


def test_figures_do_not_grow_with_the_methods_that_callers_invent(client: Any) -> None:
    client.open("/products", method="INVENTED")

    text = client.get("/metrics").text

    assert 'method="unknown"' in text
    assert "INVENTED" not in text


def test_figures_say_what_each_node_did_as_a_replica(client: Any, database: Database) -> None:
    def writes() -> dict[str, float]:
        found = re.findall(
            r'store_replica_operations_total{kind="write",node="(.+)"} (.+)', client.get("/metrics").text
        )
        return {node: float(done) for node, done in found}

    before = writes()
    for _ in range(3):
        new_user(client)

    assert set(before) == {str(host.address) for host in database.cluster.metadata.all_hosts()}
    assert sum(writes().values()) >= sum(before.values()) + 3


def test_no_request_has_prepared_a_statement_that_was_not_prepared_before(client: Any, database: Database) -> None:
    before = list(database.session.prepared_late)  # other tests ask for what no DAO does
    product_id, user_id = new_product(client, 5), new_user(client)
    address = buy(client, user_id, (product_id, 1)).headers["Location"]
    client.delete(address)

    assert list(database.session.prepared_late) == before
