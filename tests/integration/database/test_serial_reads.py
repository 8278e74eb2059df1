"""After two of five nodes have failed, serial reads stand in for quorum reads. They must return the same rows."""

from uuid import uuid4

import pytest
from cassandra import ConsistencyLevel

from store_manager.dao import products as product_rows
from store_manager.database.replicas import Replicas
from store_manager.database.statements import Kind, Statement
from store_manager.errors import DatabaseUnavailable
from tests.support.shop import shops


@pytest.fixture
def fail_two_nodes(database, monkeypatch):
    """A function after which no quorum read gets a response. The store learns why from the first one that fails."""
    attempt, stuck = database.session._attempt, []

    def attempt_without_quorum(out, paging_state):
        if out.kind is Kind.READ and not ConsistencyLevel.is_serial(out.level):
            stuck.append(out.texts)
            raise DatabaseUnavailable("The database did not respond")
        if out.kind is Kind.READ:
            assert "PER PARTITION" not in out.query.prepared_statement.query_string, "it fails with several replicas"
        return attempt(out, paging_state)

    def fail():
        monkeypatch.setattr(Replicas, "can_spare_several", lambda *_: True)
        monkeypatch.setattr(Replicas, "have_several_just_failed", lambda _: bool(stuck))
        monkeypatch.setattr(database.session, "_attempt", attempt_without_quorum)

    return fail


def sell(api, goods):
    items = [{"product_id": str(product.product_id), "quantity": 1} for product in goods]
    return api.call("POST", "/sales", status=201, items=items, payments=[{"method": "CARD"}])


def test_sales_go_on_and_lists_have_the_same_pages(api, fail_two_nodes):
    word = f"w{uuid4().hex}"
    goods = [shops.new_product(20, name=word, category=word) for _ in range(7)]
    order_id = [sell(api, goods[:size]) for size in range(1, 6)][-1]["order_id"]

    def read_pages():
        pages = [api.call("GET", f"/orders/{order_id}", status=200)]
        for path in ("/orders?", "/products?", f"/products?category={word}&", f"/products?search={word}&"):
            pages.append(api.call("GET", f"{path}limit=3", status=200))
            pages.append(api.call("GET", f"{path}limit=3&cursor={pages[-1]['next']}", status=200))
        return pages

    before = read_pages()
    fail_two_nodes()
    assert read_pages() == before
    assert sell(api, goods)["status"] == "FULFILLED"


def test_a_key_that_is_listed_twice_or_has_no_row_adds_no_row(fail_two_nodes):
    ids = [shops.new_product().product_id for _ in range(2)]
    fail_two_nodes()
    assert sorted(
        row.product_id for row in product_rows.ROWS.find_many_query.all(keys=[*ids, ids[0], uuid4()])
    ) == sorted(ids)
    assert product_rows.ROWS.find_many_query.all(keys=[]) == []


def test_a_scan_is_not_split(database, fail_two_nodes):
    fail_two_nodes()
    with pytest.raises(DatabaseUnavailable):
        database.session.execute(Statement("SELECT name FROM {keyspace}.store_facts"))
