"""The details of a product are typed columns. Version 1.0.0 stored them as JSON, and 1.5.0 in both forms."""

import json
from datetime import datetime
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import drafts as draft_rows
from store_manager.dao import products as product_rows
from store_manager.models import Product
from store_manager.schema import former_products
from store_manager.schema.moves import copy_product_details
from store_manager.services.catalogue import products
from store_manager.services.unique_values import locks
from tests.support.races import follow_once
from tests.support.shop import shops

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def cql(database, settings):
    """Send a statement about one product; `{}` stands for its table."""

    def send(text, product, *values):
        table = f"{settings.cassandra_keyspace}.products"
        return database.raw.execute(f"{text.format(table)} WHERE product_id = %s", [*values, product.product_id])

    return send


@pytest.fixture
def store_json(cql):
    """Change a product as version 1.0.0 did."""

    def store(product, **details):
        text, version = json.dumps(details) if details else None, product_rows.find(product.product_id).version + 1
        cql("UPDATE {} SET details_json = %s, version = %s", product, text, version)

    return store


def stored(product, *names):
    return list(Product.objects(product_id=product.product_id).values_list(*names).get())


def test_a_query_reads_the_details_with_their_types():
    until = datetime.fromisoformat("2099-01-02T03:04:05")
    cheese = shops.new_product(unit="g", cost=Decimal("4.20"), sale_price=Decimal("0.50"), sale_until=until)
    assert stored(cheese, "cost", "unit", "price_per", "tracked", "sale_until") == [
        Decimal("4.20"),
        "g",
        1000,
        True,
        until,
    ]
    products.change(cheese.product_id, {"cost": None, "supplier": "Acme"}, None)
    assert stored(cheese, "cost", "supplier", "unit") == [None, "Acme", "g"]


def test_options_keep_the_order_in_which_they_were_given():
    shirt = shops.new_product(family=uuid4().hex, options={"Size": "M", "Colour": "Red"})
    assert list(products.get(shirt.product_id).options) == ["Size", "Colour"]
    changed = products.change(shirt.product_id, {"options": {"Size": "M", "Cut": "Slim", "Age": "9"}}, None)
    assert list(changed.options.items()) == [("Size", "M"), ("Cut", "Slim"), ("Age", "9")]


def test_a_product_leaves_no_tombstone_for_what_it_lacks(database, settings):
    product = shops.new_product()
    products.change(product.product_id, {"name": "Mug", "category": None, "cost": None}, None)
    read = f"SELECT * FROM {settings.cassandra_keyspace}.products WHERE product_id = %s"
    trace = database.raw.execute(read, [product.product_id], trace=True).get_query_trace(max_wait_sec=60)
    assert "Read 1 live rows and 0 tombstone cells" in [event.description for event in trace.events]


def test_a_migration_that_changes_a_column_changes_the_product(cql):
    product = shops.new_product(cost=Decimal(1))
    cql("UPDATE {} SET cost = 2", product)
    assert products.get(product.product_id).cost == 2


def test_the_previous_release_never_finds_the_json_newer_than_the_columns(cql):
    new, older = (shops.new_product(cost=Decimal(1)) for _ in range(2))
    cql("UPDATE {} SET details_json = %s, copied_json = %s", older, *['{"cost":"1"}'] * 2)
    for product in (new, older):
        products.change(product.product_id, {"cost": Decimal(2)}, None)
        former_products.copy_details(product.product_id)
    assert stored(new, "cost", "details_json", "copied_json") == [2, "{}", "{}"]
    assert stored(older, "cost", "details_json", "copied_json") == [2, '{"cost":"1"}', '{"cost":"1"}']


def test_a_copy_replaces_all_details_and_is_made_only_once(store_json):
    product = shops.new_product(cost=Decimal(1), supplier="Acme")
    store_json(product, cost="2.00", tracked=False)
    former_products.copy_details(product.product_id)
    assert stored(product, "cost", "supplier", "tracked") == [2, None, False]
    products.change(product.product_id, {"cost": Decimal(3)}, None)
    former_products.copy_details(product.product_id)
    assert stored(product, "cost") == [3]


def test_a_copy_of_what_was_read_before_a_change_is_not_applied(store_json, monkeypatch):
    product = shops.new_product()
    store_json(product, cost="2.00")
    follow_once(monkeypatch, product_rows, "find", lambda *_: store_json(product, cost="3.00"))
    former_products.copy_details(product.product_id)
    assert stored(product, "cost") == [3]


def test_a_plain_product_of_version_1_0_0_gets_the_defaults(cql):
    product = shops.new_product()
    cql("DELETE details_json, copied_json, price_per, tracked, open_price FROM {}", product)
    former_products.copy_details(product.product_id)
    assert stored(product, "copied_json", "price_per", "tracked", "open_price") == ["{}", 1, True, False]


def test_a_finished_change_of_a_plain_product_requests_no_claim():
    product = shops.new_product()
    products.retire(product.product_id, None)
    assert products.restore(product.product_id).requested_claims is None


@pytest.mark.parametrize("writers", [["old"], ["old", "converter"], ["old", "new"], ["new", "old"], ["new", "new"]])
def test_the_draft_of_an_import_keeps_its_lists_whichever_releases_have_written_it(writers):
    sku = uuid4().hex.upper()
    details = {"family": sku, "options": {"Size": "M", "Colour": "Red"}, "barcodes": [f"B{sku}", f"A{sku}"]}
    values = {"sku": sku, "name": "Shirt", "price": Decimal(9), "currency": "CAD", **details}
    draft = products.PRODUCTS.build_draft(values, None, at=clocks.now(), by=None, change_id=uuid4())
    old_draft = draft.replace(barcodes=None, option_names=None, details_json=json.dumps(details), copied_json=None)
    for writer in writers:
        if writer == "converter":
            former_products.copy_details(draft.product_id)
        else:
            draft_rows.write(old_draft if writer == "old" else draft, None)
    locks.claim_or_refuse(products.PRODUCTS, draft)
    assert products.get(draft.product_id).barcodes == details["barcodes"]
    assert stored(draft, "state", "option_names", "details_json", "copied_json") == [
        "ACTIVE",
        ["Size", "Colour"],
        "{}",
        "{}",
    ]
    assert stored(draft, "barcodes") == [details["barcodes"]]


def test_the_end_of_a_sale_keeps_its_milliseconds_in_any_year():
    never = datetime.fromisoformat("9999-12-31T23:59:59.999")
    product = shops.new_product(sale_price=Decimal("0.50"), sale_until=never)
    assert products.get(product.product_id).sale_until == never


def test_the_migration_copies_a_product_and_keeps_its_version(cql, store_json):
    product = shops.new_product()
    cql("DELETE copied_json, price_per, tracked, open_price FROM {}", product)
    store_json(product, unit="g", price_per=100, barcodes=["A1"])
    [version] = stored(product, "version")
    copy_product_details({"product_id": product.product_id})
    assert stored(product, "unit", "price_per", "tracked", "barcodes", "version") == ["g", 100, True, ["A1"], version]
