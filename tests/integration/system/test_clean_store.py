"""What the fixture `database` does between two files leaves nothing of the first one."""

import threading
from datetime import timedelta
from decimal import Decimal
from uuid import uuid4

from store_manager import clocks
from store_manager.utils import parallel
from tests.support.database import keyspaces
from tests.support.shop import shops
from tests.support.waiting import until


def test_neither_rows_nor_remembered_settings_are_left(app, database):
    client = app.test_client()
    assert client.patch("/shop", json={"preset": "quebec", "name": "Before"}).status_code == 200
    shops.new_product(5)
    keyspaces.reset(database)
    assert client.get("/products").json["products"] == []
    product = shops.new_product(5, price=Decimal("10.00"))
    items = [{"product_id": str(product.product_id), "quantity": 1}]
    assert client.post("/sales", json={"items": items, "payments": [{"method": "CARD"}]}).json["total"] == "10.00"
    assert [one["product_id"] for one in client.get("/products").json["products"]] == [str(product.product_id)]


def test_a_row_that_is_dated_before_the_cleaning_is_found(app, database, travel):
    def make_lamps():  # enough to share some shards of the search index
        return {str(shops.new_product(name="Lamp").product_id) for _ in range(8)}

    make_lamps()
    keyspaces.reset(database)
    with travel.to(clocks.now() - timedelta(days=1)):
        lamps = make_lamps()
    found = app.test_client().get("/products?search=lamp").json["products"]
    assert {one["product_id"] for one in found} == lamps


def test_a_deletion_of_an_earlier_run_hides_no_row_with_the_same_id(database):
    table, user_id = f"{database.keyspace}.users", uuid4()
    keyspaces.reset(database)
    database.raw.execute(f"DELETE FROM {table} WHERE user_id = {user_id}")
    keyspaces.forget_deletions(database)
    database.raw.execute(f"INSERT INTO {table} (user_id) VALUES ({user_id}) USING TIMESTAMP 1")
    assert [row["user_id"] for row in database.raw.execute(f"SELECT user_id FROM {table}")] == [user_id]
    keyspaces.reset(database)


def test_what_a_background_thread_still_writes_is_gone_too(app, database):
    pool, has_written = parallel._pool("parallel"), threading.Event()

    def write_late():
        until(lambda: pool._shutdown, "the cleaning waits")
        shops.new_user()
        has_written.set()

    parallel.run_in_background(write_late)
    keyspaces.reset(database)
    assert has_written.is_set()
    assert app.test_client().get("/users").json["users"] == []
