"""The details of a product are typed columns, also beside servers of version 1.0.0, which know only their JSON."""

import json
from datetime import datetime
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager.dao import product_details as product_detail_rows
from store_manager.dao import products as product_rows
from store_manager.models import Product
from store_manager.schema.moves import copy_product_details
from store_manager.services.catalogue import products
from store_manager.services.system import upgrades
from store_manager.services.upkeep import finishing_upgrades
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
def old_server_stores(cql):
    """Change a product as version 1.0.0 does."""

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


def test_old_and_new_servers_keep_each_others_changes(old_server_stores):
    product = shops.new_product(cost=Decimal("1.00"), supplier="Acme")
    old_server_stores(product, cost="2.00", tracked=False)
    found = products.get(product.product_id)
    assert (found.cost, found.supplier, found.tracked) == (2, None, False)

    assert products.change(product.product_id, {"name": "Mug"}, found.version).cost == 2
    products.change(product.product_id, {"open_price": True}, None)

    assert stored(product, "cost", "supplier", "tracked", "open_price") == [2, None, False, True]
    assert json.loads(*stored(product, "details_json")) == {"cost": "2.00", "tracked": False, "open_price": True}
    old_server_stores(product)
    assert not products.get(product.product_id).has_details


def test_a_copy_of_what_was_read_before_a_change_is_not_applied(old_server_stores):
    product = shops.new_product()
    old_server_stores(product, cost="2.00")
    read = product_rows.find(product.product_id)
    products.change(product.product_id, {"cost": Decimal(3)}, None)
    assert not product_detail_rows.copy_details(read)
    assert stored(product, "cost") == [3]


def test_a_product_that_changes_while_the_upgrade_is_finished_is_still_copied(old_server_stores):
    product = shops.new_product(cost=Decimal(1), supplier="Acme")
    old_server_stores(product, cost="2.00")
    scanned = product_rows.find(product.product_id)
    products.change(product.product_id, {"name": "Mug"}, None)
    product_detail_rows.copy_details(scanned)
    assert stored(product, "cost", "supplier") == [2, None]


@pytest.mark.parametrize("is_old", [False, True])
def test_a_finished_change_of_a_plain_product_requests_no_claim(cql, is_old):
    product = shops.new_product()
    products.retire(product.product_id, None)
    if is_old:
        cql("DELETE copied_json, price_per, tracked, open_price FROM {}", product)
    assert products.restore(product.product_id).requested_claims is None
    assert stored(product, "details_json", "copied_json", "requested_claims", "tracked") == [None, "{}", None, True]


def test_the_end_of_a_sale_keeps_its_milliseconds_in_any_year():
    never = datetime.fromisoformat("9999-12-31T23:59:59.999")
    product = shops.new_product(sale_price=Decimal("0.50"), sale_until=never)
    assert products.get(product.product_id).sale_until == never


def test_the_migration_copies_a_product_and_keeps_its_version(cql, old_server_stores):
    product = shops.new_product()
    cql("DELETE copied_json, price_per, tracked, open_price FROM {}", product)
    old_server_stores(product, unit="g", price_per=100, barcodes=["A1"])
    [version] = stored(product, "version")
    copy_product_details({"product_id": product.product_id})
    assert stored(product, "unit", "price_per", "tracked", "barcodes", "version") == ["g", 100, True, ["A1"], version]


@pytest.mark.usefixtures("during_upgrade")
def test_finishing_the_upgrade_copies_every_product_before_it_opens_the_gate(old_server_stores, monkeypatch):
    product = shops.new_product(cost=Decimal(1), supplier="Acme")
    old_server_stores(product, cost="2.00")
    with monkeypatch.context() as dying:
        dying.setattr(product_detail_rows, "copy_details", lambda _: 1 / 0)
        with pytest.raises(ZeroDivisionError):
            finishing_upgrades.finish()
    assert not upgrades.read()
    finishing_upgrades.finish()
    assert stored(product, "cost", "supplier") == [2, None]
    assert upgrades.read()
