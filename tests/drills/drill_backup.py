"""A backup while tills sell and a clerk moves goods on three nodes, restored on one node, and from there on three."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import replace
from decimal import Decimal

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.database.connections import connect
from store_manager.errors import StoreError
from store_manager.services.catalogue import suppliers
from store_manager.services.money import gift_cards, shifts
from store_manager.services.orders import sales
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.purchasing import purchases, steps, transfers
from store_manager.services.shop import locations
from store_manager.services.stock import balances
from tests.support import audits, backups
from tests.support.database import java_options
from tests.support.database.cassandra_fixtures import LAB, Place, lab_cluster, settings_for, store_keyspace
from tests.support.shop import shops
from tests.support.shop.ledgers import balance
from tests.support.shop.tills import configured_shop
from tests.support.waiting import eventually

UNITS, TILLS, MAX_SALES = 5000, ("front", "back"), 1000


def rows_of(document):
    """Return the lines and steps without the static columns, which each later step changes."""
    return [{name: value for name, value in vars(row).items() if not row.column(name).static} for row in document.rows]


class Clerk:
    """Buys and transfers a product that every sale gives away. `done` has each document as it was acknowledged."""

    def __init__(self):
        locations.create({"location": "north", "name": "North"})
        self.product_id = shops.new_product(UNITS, price=Decimal(0), cost=Decimal(1)).product_id
        self.supplier_id, self.done = suppliers.create({"name": "Acme"}).supplier_id, {}

    def units(self, quantity):
        return [steps.Item(self.product_id, quantity, unit_cost=Decimal("7.3333"))]

    def note(self, document):
        self.done[document.head.consignment_id] = document
        return document.head.consignment_id

    def work(self, stop):
        while not stop.is_set():
            with suppress(StoreError):
                order_id = self.note(purchases.create(self.supplier_id, None, self.units(9), "CAD"))
                self.note(purchases.dispatch(order_id))
                self.note(purchases.receive(order_id, self.units(5), freight=Decimal("1.01")))
                self.note(purchases.return_items(order_id, self.units(1)))
                transfer_id = self.note(transfers.create("main", "north", self.units(4), "CAD"))
                self.note(transfers.dispatch(transfer_id))
                self.note(transfers.receive(transfer_id, self.units(2)))
                self.note(transfers.receive(transfer_id, self.units(1), location="main"))
                if len(self.done) % 4:  # every second transfer keeps a unit in transit
                    self.note(transfers.close(transfer_id))

    def check_restored(self, before):
        """Check that the steps from `before` the backup are there, and that no unit is lost or doubled."""
        for key, document in before.items():
            assert rows_of(consignment_rows.find(key))[: len(document.rows)] == rows_of(document)
        came = UNITS
        are = sum(balances.get(self.product_id, location).on_hand for location in ("main", "north"))
        for document in consignment_rows.find_many(self.done).values():
            line = document.lines[self.product_id]
            if document.head.supplier_id:
                came += line.arrived.units
                are += line.returned.units
            else:
                are += line.outstanding.units + line.lost.units
        sold = (one for page in scanned_rows.scan_orders() for one in page.items if one.head.status == "FULFILLED")
        assert are + sum(self.product_id in one.demand for one in sold) == came


def sell_during_a_backup(settings, path):
    """Return the products, the card, the clerk, and the sales and documents from before the backup began."""
    products = [shops.new_product(UNITS, price=Decimal(10)).product_id for _ in range(2)]
    (_, code), sold, stop = gift_cards.issue(), [], threading.Event()
    sales.sell(Basket([], "CAD", gift_cards=[CardLoad(code, Decimal(UNITS))]), [Tender("CARD")])
    clerk = Clerk()
    basket = Basket([Item(one, 1) for one in (*products, clerk.product_id)], "CAD")
    tenders = [Tender(gift_card=code, amount=Decimal(1)), Tender("CASH")]

    def sell(till):
        while not stop.is_set() and len(sold) < MAX_SALES:
            with suppress(StoreError):  # a sale that times out must restore whole or not at all, too
                sold.append(sales.sell(basket, tenders, till).head.order_id)

    with ThreadPoolExecutor(len(TILLS) + 1) as pool:
        selling, moving = pool.map(sell, TILLS), pool.submit(clerk.work, stop)
        try:
            assert eventually(lambda: len(sold) >= 10 and len(clerk.done) > 4, 120)
            before, documents = list(sold), dict(clerk.done)
            backups.run(settings, "backup", path)
        finally:
            stop.set()
        list(selling)
        moving.result()
    assert len(sold) > len(before) + len(TILLS)
    assert len(clerk.done) > len(documents)
    return products, code, clerk, before, documents


def test_a_store_moves_from_three_nodes_to_one_and_back(cassandra, tmp_path, monkeypatch):
    first, second = tmp_path / "first.backup", tmp_path / "second.backup"
    with lab_cluster("drill-backup", 3, "127.0.69", java_options.NO_SYSTEM_FLUSH) as cluster:
        three, one = settings_for(Place(tuple(cluster.addresses)), replicas=3), settings_for(cassandra, replicas=1)
        with store_keyspace(three, kept=True), configured_shop(tills=[{"till": till} for till in TILLS]):
            products, code, clerk, before, documents = sell_during_a_backup(three, first)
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
            assert [order_rows.find(key).head.status for key in before] == ["FULFILLED"] * len(before)
            sold = (
                sum(order.head.status == "FULFILLED" for page in scanned_rows.scan_orders() for order in page.items) - 1
            )
            assert [balance(product) for product in products] == [(UNITS - sold, 0)] * 2
            assert gift_cards.get_by_code(code).balance == UNITS - sold
            assert sum(shifts.current(till).last_number for till in TILLS) == sold
            assert sum(shifts.expected_cash(shifts.current(till)) for till in TILLS) == 22 * sold
            clerk.check_restored(documents)
        monkeypatch.setenv("LAB_HOME", str(LAB))  # the lab's nodes need no CASSANDRA_JMX_HOSTS
        assert backups.run(again, "cluster", "snapshot", "drill").count("snapshot drill") == 3
