"""A chain moves in by the command: its stock by location, suppliers, purchase orders and deliveries."""

from uuid import uuid4

import click
import pytest

from store_manager.app import create_app
from store_manager.errors import DatabaseUnavailable
from store_manager.services.purchasing import purchases
from tests.support.shop.locations import locations_restored

pytestmark = pytest.mark.one_location


@pytest.fixture(scope="module")
def client(settings, database):
    return create_app(settings, database).test_client()


@pytest.fixture
def word():
    return uuid4().hex[:10]


@pytest.fixture
def mug(client, word):
    response = client.post("/products", json={"sku": word, "name": "Mug", "price": "9.00"})
    assert response.status_code == 201, response.json
    return response.json["product_id"]


def held(client, product_id, location="main"):
    stock = client.get(f"/stocks/{product_id}?location={location}").json
    return stock.get("quantity", 0), stock.get("value")


@locations_restored()
def test_missing_locations_are_created_in_one_step_and_the_exports_come_back_equal(
    client, command, mug, word, tmp_path
):
    content = f"SKU,Store,Stock¶{word},Main,1¶{word},East Side,2¶{word},West,3"
    assert "--create-locations" in command("import", "--preview", content=content)
    command("import", "--preview", "--create-locations", content=content)
    assert len(client.get("/locations").json["locations"]) == 1

    command("import", "--yes", "--create-locations", content=content)
    assert [held(client, mug, code)[0] for code in ("main", "east-side", "west")] == [1, 2, 3]

    values = {"supplier_sku": "007", "pack_size": 6, "purchase_cost": "1.2345", "prices": {"west": "9.50"}}
    values |= {"reorder_points": {"main": 1, "west": 2}, "reorder_targets": {"main": 5, "west": 6}}
    client.patch(f"/products/{mug}", json=values)
    files = []
    for what in ("products", "stock"):
        command("export", what, str(tmp_path / "export.csv"))
        header, *rows = (tmp_path / "export.csv").read_text().splitlines()
        files.append("¶".join([header, *(row for row in rows if word in row)]))
    client.patch(f"/products/{mug}", json=dict.fromkeys(values))
    client.post("/batches/counts", json={"lines": [{"sku": word, "quantity": 0, "location": "west"}]})
    for content in files:
        command("import", "--yes", "--reference", word, content=content)
    assert values.items() <= client.get(f"/products/{mug}").json.items()
    assert held(client, mug, "west")[0] == 3


def test_suppliers_and_their_offers_come_in_and_can_be_undone(client, command, mug, word, undo):
    content = f"Supplier,E-mail,SKU,Supplier SKU,Cost each,Case size,Lead days¶{word},a@b.ca,{word},M-1,3.1234,6,12"
    options = ("import", "--yes", "--as", "suppliers", "--reference", word)
    command(*options, "--preview", content=content)
    assert client.get(f"/suppliers?search={word}").json["suppliers"] == []

    command(*options, content=content)
    [supplier] = client.get(f"/suppliers?search={word}").json["suppliers"]
    offer = {"supplier": word, "supplier_sku": "M-1", "purchase_cost": "3.1234", "pack_size": 6}
    assert (supplier["email"], supplier["lead_days"]) == ("a@b.ca", 12)
    assert offer.items() <= client.get(f"/products/{mug}").json.items()
    assert "2 unchanged" in command(*options, content=content)

    undo()
    assert client.get(f"/suppliers?search={word}").json["suppliers"] == []
    assert client.get(f"/products/{mug}").json.get("supplier") is None


def test_an_order_books_each_unit_once_also_after_a_failure_a_later_export_and_an_undo(
    client, command, mug, word, monkeypatch, undo
):
    supplier_id = client.post("/suppliers", json={"name": word}).json["supplier_id"]

    def send(status, first, second, *options):
        rows = f"¶{word},{word},{status},1.00,{word},4,2.005,{first}¶{word},,,,{word},6,3.00,{second}"
        content = f"PO,Supplier,Status,Freight,SKU,Ordered,Unit cost,Received{rows}"
        return command("import", "--yes", "--as", "purchases", "--reference", word, *options, content=content)

    def fail_once(*arguments, **options):
        monkeypatch.setattr(purchases, "receive", receive)
        receive(*arguments, **options)
        raise DatabaseUnavailable("The answer was lost.")

    send("partial", 4, 1, "--preview")
    assert held(client, mug) == (0, None)
    receive = purchases.receive
    monkeypatch.setattr(purchases, "receive", fail_once)
    monkeypatch.setattr("store_manager.services.spreadsheets.sending.PAUSE_S", 0)
    send("partial", 4, 1)
    assert held(client, mug) == (5, "12.02")
    assert "1 unchanged" in send("partial", 4, 1)

    send("complete", 4, 3)
    [order] = client.get(f"/purchase-orders?supplier_id={supplier_id}").json["purchase_orders"]
    assert (order["status"], held(client, mug)) == ("CLOSED", (7, "18.02"))

    for ago in range(2):
        undo(ago=ago)
    assert held(client, mug) == (0, None), "its only cost is undone"
    send("complete", 4, 3)
    assert held(client, mug) == (7, "18.02")


def test_a_delivery_against_an_order_is_booked_once_and_needs_a_flag_for_more(client, command, mug, word, undo):
    supplier_id = client.post("/suppliers", json={"name": word}).json["supplier_id"]
    items = [{"product_id": mug, "quantity": 5, "unit_cost": "2.00"}]
    order = client.post("/purchase-orders", json={"supplier_id": supplier_id, "items": items}).json
    url = f"/purchase-orders/{order['purchase_order_id']}"
    client.post(f"{url}/dispatch")

    note = f"PO number,SKU,Received,Rejected¶{order['number']},{word},4,1"
    command("import", "--yes", "--reference", f"{word}-0", content=note)
    undo()
    assert (held(client, mug), client.get(url).json["items"][0]["outstanding"]) == ((0, None), 5)
    for _ in range(2):
        command("import", "--yes", "--reference", f"{word}-1", content=note)
    assert (held(client, mug), client.get(url).json["items"][0]["outstanding"]) == ((3, "6.00"), 2)

    options = ("import", "--yes", "--reference", f"{word}-2", "--purchase-order", order["number"])
    note = f"SKU,Received,Unit cost¶{word},3,2.50"
    assert "than was ordered" in command(*options, content=note, status=1)
    command(*options, "--allow-more", content=note)
    assert held(client, mug) == (6, "13.50")
    undo()
    assert held(client, mug) == (3, "6.00")  # a wrong cost does not stay in the average


def test_a_delivery_is_refused_if_goods_arrive_after_its_preview(client, command, mug, word, monkeypatch):
    supplier_id = client.post("/suppliers", json={"name": word}).json["supplier_id"]
    items = [{"product_id": mug, "quantity": 10, "unit_cost": "2.00"}]
    order = client.post("/purchase-orders", json={"supplier_id": supplier_id, "items": items}).json
    url, arrival = f"/purchase-orders/{order['purchase_order_id']}", {"items": [{"product_id": mug, "quantity": 3}]}
    client.post(f"{url}/dispatch")
    monkeypatch.setattr(click, "confirm", lambda *_, **__: client.post(f"{url}/arrivals", json=arrival))

    options, note = ("import", "--reference", word, "--purchase-order", order["number"]), f"SKU,Received¶{word},3"
    for units in (3, 6):  # the second time, the batch was begun before
        assert "since the preview" in command(*options, content=note, status=1)
        assert held(client, mug)[0] == units
    command(*options, "--yes", content=note)
    assert held(client, mug)[0] == 9


@pytest.mark.usefixtures("chain")
def test_past_sales_count_once_at_their_shops_also_after_an_import_without_shops(client, command, word, undo):
    def locations_of(number):
        return sorted(one["location"] for one in client.get(f"/orders?search={number}").json["orders"])

    rows = [f"North,{word}a,A1,1,9.00", f"South,{word}a,A1,1,9.00", f"Main,{word}a,A1,1,9.00", f"South,{word}b,A2,2,4"]
    header = "Date,Store,Receipt no,SKU,Qty,Unit price"
    content = "¶2009-03-02,".join([header, *reversed(rows)])
    command("import", "--yes", "--as", "history", content=f"{header}¶2009-03-02,{rows[-1].removeprefix('South')}")
    assert "Done: 1 unchanged, 3 new" in command("import", "--yes", content=content)
    assert "4 unchanged" in command("import", "--yes", "--reference", word, content=content)
    assert (locations_of(f"{word}a"), locations_of(f"{word}b")) == (["main", "north", "south"], ["main"])
    undo()
    assert (locations_of(f"{word}a"), locations_of(f"{word}b")) == ([], ["main"])


def test_free_units_of_an_exported_purchase_order_stay_free(client, command, mug, word):
    supplier = client.post("/suppliers", json={"name": word}).json["supplier_id"]
    item = {"product_id": mug, "quantity": 10, "unit_cost": "6"}
    order = client.post("/purchase-orders", json={"supplier_id": supplier, "items": [item]}).json
    url = f"/purchase-orders/{order['purchase_order_id']}"
    client.post(f"{url}/dispatch")
    client.post(f"{url}/arrivals", json={"items": [item | {"quantity": 8, "free": 2}]})
    content = client.get(f"/purchase-orders?supplier_id={supplier}", headers={"Accept": "text/csv"}).text
    command("import", "--yes", content=content.replace(order["number"], word))  # as from another store
    assert held(client, mug) == (20, "96.00")
    orders = client.get(f"/purchase-orders?supplier_id={supplier}").json["purchase_orders"]
    assert [one["items"][0]["outstanding"] for one in orders] == [2, 2]


def test_exported_purchase_orders_come_in_with_their_quantities_but_never_twice(client, command, mug, word):
    supplier = client.post("/suppliers", json={"name": word}).json["supplier_id"]
    items = [{"product_id": mug, "quantity": 4, "unit_cost": "2.50"}]
    order = client.post("/purchase-orders", json={"supplier_id": supplier, "items": items}).json
    client.post(f"/purchase-orders/{order['purchase_order_id']}/dispatch")
    client.post(f"/purchase-orders/{order['purchase_order_id']}/arrivals", json={"items": [items[0] | {"quantity": 3}]})
    content = client.get(f"/purchase-orders?supplier_id={supplier}", headers={"Accept": "text/csv"}).text
    assert "the shop has this order" in command("import", "--yes", content=content, status=1)
    assert held(client, mug) == (3, "7.50")
    command("import", "--yes", content=content.replace(order["number"], word))  # as from another store
    assert held(client, mug) == (6, "15.00")
    assert content.count(",4,") == 1
    command("import", "--yes", content=content.replace(order["number"], f"{word}2").replace(",4,", ",0,"))  # unordered
    assert held(client, mug) == (9, "22.50")


def test_a_second_file_gives_the_orders_their_supplier_and_their_status(client, command, mug, word, tmp_path):
    supplier_id = client.post("/suppliers", json={"name": word}).json["supplier_id"]
    (orders := tmp_path / "orders.csv").write_text(f"Order,Supplier,Status\n{word},{word},Complete")
    lines = f"Order,SKU,Ordered,Unit cost,Received¶{word},{word},4,2.50,3"
    command("import", "--yes", "--orders", str(orders), content=lines)
    [order] = client.get(f"/purchase-orders?supplier_id={supplier_id}").json["purchase_orders"]
    assert (order["status"], held(client, mug)) == ("CLOSED", (3, "7.50"))
