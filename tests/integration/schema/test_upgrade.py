"""An upgrade by the real command, in a process that no fixture has connected to the database."""

import json
import os
import subprocess
import sys
from decimal import Decimal

from store_manager.dao import caches
from store_manager.models.consignments import PURCHASE_ORDER
from store_manager.schema import own_tables
from store_manager.schema.migrations import read_migrations
from store_manager.schema.packaged import PACKAGED
from store_manager.services.catalogue import products, suppliers
from store_manager.services.customers import users
from store_manager.services.purchasing import purchases, queries
from store_manager.services.purchasing.steps import Item
from store_manager.services.stock import stock_lists
from store_manager.settings import to_environment
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.hosting.cluster_commands import SCRIPT
from tests.support.shop import shops


def test_a_store_with_its_own_first_migration_gets_all_packaged_ones(database, settings, cassandra, tmp_path):
    (tmp_path / "0001_own.py").write_text('"""Applied long ago."""\ndef migrate(step): raise AssertionError\n')
    (tmp_path / ".env").write_text("MAX_HEAP_SIZE=1G\n")
    [applied] = read_migrations(tmp_path)
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        product = shops.new_product(name="Kettle")
        customer = shops.new_user(name="Gaston")
        cheese = shops.new_product(500, unit="g")
        supplier = suppliers.create({"name": "Brie Ltd"})
        ordered = purchases.create(
            supplier.supplier_id, "main", [Item(cheese.product_id, 1, unit_cost=Decimal(1))], "CAD", key=None
        )
        for table in ("schema_migrations", "search_terms", "low_stock", "consignment_listing"):
            database.raw.execute(f"TRUNCATE {own.cassandra_keyspace}.{table}")
        record = {"name": applied.name, "checksum": applied.checksum, "outcome": own_tables.APPLIED}
        own_tables.write_migration(database, own_tables.SchemaMigration(book=own_tables.BOOK, **record))

        synced = subprocess.run(
            [sys.executable, "-c", SCRIPT, "schema", "sync", "--json", "--servers-stopped"],
            cwd=tmp_path,
            env=os.environ | to_environment(own) | {"SCHEMA_MIGRATIONS": str(tmp_path)},
            capture_output=True,
            text=True,
            check=False,
        )

        assert synced.returncode == 0, synced.stderr
        assert json.loads(synced.stdout)["applied"] == list(PACKAGED)
        caches.forget()  # as a server that starts after the upgrade
        [found] = products.find_page(search="kettle", cursor=None, limit=5).items
        assert found.product_id == product.product_id
        [found] = users.find_page(search="gaston", cursor=None, limit=5).items
        assert found.user_id == customer.user_id
        low = stock_lists.find_low(below=None, limit=5, cursor=None).items
        assert [line.product.product_id for line in low] == [cheese.product_id, product.product_id]
        [listed] = queries.list_open(PURCHASE_ORDER, "main")
        assert listed.head.consignment_id == ordered.head.consignment_id
