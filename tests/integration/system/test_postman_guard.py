"""The Postman collection writes only into a practice store, and says why it stops."""

import pytest

from docs.postman.generate import COLLECTION
from store_manager.app import create_app
from tests.support.database import keyspaces
from tests.support.postman import needs_newman, run_newman, serving

pytestmark = [needs_newman, pytest.mark.one_location]


class Store:
    """A new store, and the requests by which the last run has tried to change it."""

    def __init__(self, app):
        self.client = app.test_client()
        self.writes = []
        self._app = app

    def __call__(self, environ, start_response):
        if environ["REQUEST_METHOD"] != "GET":
            self.writes.append(environ["PATH_INFO"])
        return self._app(environ, start_response)

    def run(self, *folders, **variables):
        self.writes.clear()
        with serving(self) as url:
            return run_newman(COLLECTION.read_text(encoding="utf-8"), url, *folders, **variables)

    def post(self, path, body):
        response = self.client.post(path, json=body)
        assert response.status_code == 201, response.text
        return response.json

    def create_product(self):
        return self.post("/products", {"sku": "SOAP", "name": "Soap", "price": "3", "tracked": False})["product_id"]


@pytest.fixture
def store(settings, database):
    keyspaces.reset(database)
    return Store(create_app(settings, database))


def test_without_options_nothing_is_sent_or_closed_and_a_second_run_writes_nothing(store):
    assert store.run("Set up", "mails", "access", "events") == []
    assert [path for path in store.writes if path.endswith(("mails", "keys", "owner", "webhooks"))] == []
    assert store.client.get("/products").status_code == 200
    [failure] = store.run("products")
    assert "The examples have already run on this store" in failure
    assert store.writes == []


def test_a_folder_says_what_to_send_first(store):
    [failure] = store.run("transfers")
    assert 'First send "Set up > Give the shop its name, taxes and till"' in failure
    assert store.writes == []
    [failure] = store.run("health")
    assert 'First send "Set up > Create the tea"' in failure


def test_the_examples_spare_a_shop_with_a_product_of_its_own(store):
    store.create_product()
    [failure] = store.run("Set up")
    assert "did not make the product SOAP" in failure
    assert store.writes == []


def test_only_daily_work_writes_into_a_shop_that_has_sold(store):
    items = [{"product_id": store.create_product(), "quantity": 1}]
    sale = store.post("/sales", {"items": items, "payments": [{"method": "CARD"}]})
    [failure] = store.run()
    assert f"did not make order {sale['order_id']}" in failure
    assert "/sales" in store.writes
    assert "/shop" not in store.writes


def test_a_shop_with_settings_needs_allow_writes_which_opens_only_daily_work(store):
    store.client.patch("/shop", json={"name": "Librairie du Coin"})
    [failure] = store.run()
    assert "`allow_writes`" in failure
    assert store.writes == []
    [failure] = store.run(allow_writes="yes")
    assert "somebody has changed its settings. The examples" in failure
    assert "/sales" in store.writes
    assert "/shop" not in store.writes


def test_a_store_with_keys_asks_for_one_and_then_runs_the_examples_of_access(store):
    secret = store.post("/keys", {"name": "Owner", "role": "owner"})["secret"]
    [failure] = store.run("Set up")
    assert "Set the variable `access_key`" in failure
    assert store.run("Set up", "access", access_key=secret, allow_keys="yes") == []
    assert "/session/recovery" in store.writes
