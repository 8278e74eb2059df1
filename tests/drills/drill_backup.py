"""A backup while tills sell on three nodes, restored on one node, backed up again, and restored on three."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import replace
from decimal import Decimal

from store_manager.dao import orders, scans
from store_manager.database.connections import connect
from store_manager.errors import StoreError
from store_manager.services.money import gift_cards, shifts
from store_manager.services.orders import sales
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.entries import Tender
from tests.support import audits, backups, java_options, shops
from tests.support.ledgers import balance
from tests.support.places import LAB, Place, lab_cluster, settings_for, store_keyspace
from tests.support.tills import configured_shop
from tests.support.waiting import eventually

UNITS, TILLS, MAX_SALES = 5000, ("front", "back"), 1000


def sell_during_a_backup(settings, path):
    """Return the products, the card, and the sales that were acknowledged before the backup began."""
    products = [shops.new_product(UNITS, price=Decimal(10)).product_id for _ in range(2)]
    (_, code), sold, stop = gift_cards.issue(), [], threading.Event()
    sales.sell(Basket([], "CAD", gift_cards=[CardLoad(code, Decimal(UNITS))]), [Tender("CARD")])
    basket = Basket([Item(one, 1) for one in products], "CAD")
    tenders = [Tender(gift_card=code, amount=Decimal(1)), Tender("CASH")]

    def sell(till):
        while not stop.is_set() and len(sold) < MAX_SALES:
            with suppress(StoreError):  # a sale that times out must restore whole or not at all, too
                sold.append(sales.sell(basket, tenders, till).head.order_id)

    with ThreadPoolExecutor(len(TILLS)) as pool:
        selling = pool.map(sell, TILLS)
        try:
            assert eventually(lambda: len(sold) >= 10, 120)
            before = list(sold)
            backups.run(settings, "backup", path)
        finally:
            stop.set()
        list(selling)
    assert len(sold) > len(before) + len(TILLS)
    return products, code, before


def test_a_store_moves_from_three_nodes_to_one_and_back(cassandra, tmp_path, monkeypatch):
    first, second = tmp_path / "first.backup", tmp_path / "second.backup"
    with lab_cluster("drill-backup", 3, "127.0.69", java_options.NO_SYSTEM_FLUSH) as cluster:
        three, one = settings_for(Place(tuple(cluster.addresses)), replicas=3), settings_for(cassandra, replicas=1)
        with store_keyspace(three, kept=True), configured_shop(tills=[{"till": till} for till in TILLS]):
            products, code, before = sell_during_a_backup(three, first)
        backups.run(one, "restore", first, "--yes")
        backups.run(one, "backup", second)
        with closing(connect(one)) as database:
            on_one = backups.dump(database, one)
            database.raw.execute(f"DROP KEYSPACE {one.cassandra_keyspace}")
        again = replace(three, cassandra_keyspace="restored")
        backups.run(again, "restore", second, "--yes")
        with closing(connect(again)) as database:
            assert backups.dump(database, again) == on_one
            assert audits.find_wrong() == []
            assert [orders.find(key).head.status for key in before] == ["FULFILLED"] * len(before)
            sold = sum(order.head.status == "FULFILLED" for page in scans.scan_orders() for order in page.items) - 1
            assert [balance(product) for product in products] == [(UNITS - sold, 0)] * 2
            assert gift_cards.get_by_code(code).balance == UNITS - sold
            assert sum(shifts.current(till).last_number for till in TILLS) == sold
            assert sum(shifts.expected_cash(shifts.current(till)) for till in TILLS) == 22 * sold
        monkeypatch.setenv("LAB_HOME", str(LAB))  # the lab's nodes need no CASSANDRA_JMX_HOSTS
        assert backups.run(again, "cluster", "snapshot", "drill").count("snapshot drill") == 3
