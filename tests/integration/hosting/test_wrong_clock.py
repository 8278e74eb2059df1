"""What heals a store after its clock went back. `tests/drills/drill_clock.py` shows the whole of it."""

import io
import re
from datetime import timedelta
from types import SimpleNamespace
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import journal as journal_rows
from store_manager.dao import orders as order_rows
from store_manager.hosting.run import timestamp_rewrite
from store_manager.maintenance import clock_reset
from store_manager.maintenance.backups import restoring, rolling_forward
from store_manager.services.events import watermark
from store_manager.services.money import books
from store_manager.services.orders import lifecycle, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.recovery import recovery
from tests.support import audits
from tests.support.crashes import crash, crash_in
from tests.support.shop import shops
from tests.support.shop.ledgers import balance
from tests.support.shop.money_shops import new_key


def test_the_sales_of_a_future_clock_are_finished_and_listed_and_the_feed_goes_on(api, database, travel):
    product = api.post("/products", {"sku": "A", "name": "Apple", "price": "10.00", "cost": "4.00"})["product_id"]
    api.post("/stocks", {"product_id": product, "quantity": 99})
    sale = {"items": [{"product_id": product, "quantity": 1}], "payments": [{"method": "CASH"}]}
    right = api.post("/sales", sale)
    with travel.by(days=-1826):
        api.post("/sales", sale)
    cursor = api.get("/events")["next"]
    with travel.by(days=365):
        first = clocks.now()
        api.sell_card("20.00")
        with watermark.advancing(timedelta(0)):
            list(recovery.recover(recovery.limits_of(0, 0)))
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(journal_rows, "add", crash)
            api.send("POST", "/sales", **sale)
        last = clocks.now()
    for _ in range(2):
        clock_reset.reset_derived_data(database, last)
        clock_reset.flag_sales(first, last)
        flagged = api.get("/sales/flagged")["orders"]
        assert [lifecycle.get(UUID(one["order_id"])).head.settled for one in flagged] == [True, True]
    assert [[flag["kind"] for flag in one["flags"]] for one in flagged] == [["CLOCK"], ["CLOCK"]]
    assert right["order_id"] not in str(flagged)
    assert watermark.find_time() < clocks.now()
    assert api.get(f"/events?after={cursor}", status=410)["code"] == "CURSOR_EXPIRED"
    assert audits.find_wrong() == []
    api.post("/sales", sale)
    assert audits.find_wrong() == []


@pytest.mark.usefixtures("database")
def test_a_restore_finishes_the_interrupted_sales_of_a_clock_that_was_ahead(travel):
    """The audit of the restore takes them for calls in flight, and does not repair them."""
    product_id, undecided, decided = shops.new_product(20).product_id, new_key(), new_key()
    with travel.by(minutes=1):
        for key, units, step in (
            (undecided, 1, (order_rows, "complete_sale")),
            (decided, 2, (books, "record_booking")),
        ):
            with crash_in(*step):
                sales.sell(Basket([Item(product_id, units)], "CAD"), [Tender("CASH")], None, key)
    order_ids = [undecided.resource_id, decided.resource_id]
    rolling_forward.roll_forward(order_ids)
    left = restoring._repair(lambda *_: None)
    assert [lifecycle.get(one).head.status for one in order_ids] == ["REJECTED", "FULFILLED"]
    assert balance(product_id) == (18, 0)
    assert left == []


def with_only_keyspaces(database, *keyspaces):
    """Return the database as if its node had no other keyspace.

    A rewrite has its node to itself. On this one, other tests create and drop their tables at any moment.
    """
    run = database.raw.execute

    def execute(statement):
        if statement != "DESCRIBE SCHEMA":
            return run(statement)
        return [element for keyspace in keyspaces for element in run(f"DESCRIBE KEYSPACE {keyspace}")]

    return SimpleNamespace(cluster=database.cluster, raw=SimpleNamespace(execute=execute))


def test_a_rewritten_table_has_every_value_and_takes_later_writes(database):
    run, old, new = database.raw.execute, f"old_{uuid4().hex}", f"new_{uuid4().hex}"
    future_s = int(clocks.system_time().timestamp()) + 10**7
    ahead = f"USING TIMESTAMP {future_s * 10**6}"
    try:
        for cql in (
            f"CREATE KEYSPACE {old} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}}",
            f"CREATE TYPE {old}.part (a decimal, b timestamp)",
            f'CREATE TABLE {old}.t (k int, c text, s list<int> static, "V" text, u part, b blob, PRIMARY KEY (k, c))',
            f"CREATE TABLE {old}.n (k int PRIMARY KEY, n counter)",
            f"INSERT INTO {old}.t (k, c, s, \"V\", u) VALUES (1, '', [1, 1], 'null', {{a: 1.10, b: 1234}}) {ahead}",
            f"INSERT INTO {old}.t (k, c, \"V\", b) VALUES (1, 'é\n', '', 0x00ff) {ahead} AND TTL 9999",
            f"INSERT INTO {old}.t (k, s) VALUES (2, [3])",
            f"DELETE FROM {old}.t {ahead} WHERE k = 3",
            f"UPDATE {old}.n SET n = n - 4 WHERE k = 1",
        ):
            run(cql)
        own = with_only_keyspaces(database, database.session.keyspace, old)
        timestamp_rewrite.save(own, file := io.StringIO(), future_s)
        lines = [line.replace(old, new) for line in file.getvalue().splitlines() if old in line]
        timestamp_rewrite.load(database, [re.sub(r" AND ID = [\w-]+", "", line) for line in lines])
        for table in "tn":
            assert repr(list(run(f"SELECT * FROM {new}.{table}"))) == repr(list(run(f"SELECT * FROM {old}.{table}")))
        assert [bool(row["left"]) for row in run(f'SELECT TTL("V") AS left FROM {new}.t WHERE k = 1')] == [False, True]
        run(f"DELETE FROM {new}.t WHERE k = 1")
        run(f"INSERT INTO {new}.t (k, c) VALUES (3, 'a') IF NOT EXISTS")
        assert {row["k"] for row in run(f"SELECT k FROM {new}.t")} == {2, 3}
    finally:
        for keyspace in (old, new):
            run(f"DROP KEYSPACE IF EXISTS {keyspace}")
