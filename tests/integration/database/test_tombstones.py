"""Scans stay below the number of tombstones at which Cassandra warns."""

import re
from decimal import Decimal
from uuid import uuid4

from store_manager.dao import scans as scanned_rows
from store_manager.dao import table_copies as table_rows
from store_manager.models import Product
from store_manager.services.batches import runs

NULLS = ("barcode", "category", "low_stock_at", "description", "tax_class", "details_json", "pending_barcode")


def test_scans_of_products_that_version_1_0_0_wrote_cause_no_warning(database, settings, caplog):
    table, ids = f"{settings.cassandra_keyspace}.products", [uuid4() for _ in range(160)]
    write = f"UPDATE {table} SET state = 'REFUSED', {', '.join(f'{name} = null' for name in NULLS)}"
    database.raw.execute(f"{write} WHERE product_id IN ({', '.join(map(str, ids))})")
    try:
        assert {one.product_id for page in scanned_rows.scan_products() for one in page.items} >= set(ids)
        assert {one.product_id for page in scanned_rows.scan_keys(Product) for one in page.items} >= set(ids)
        assert len(list(table_rows.TableCopier(Product, Product.columns_except(), is_owned=True).scan())) >= len(ids)
        assert "tombstone cells" not in caplog.text
    finally:
        database.raw.execute(f"DELETE FROM {table} WHERE product_id IN ({', '.join(map(str, ids))})")


def test_the_lines_of_a_batch_leave_no_tombstones(database, settings):
    lines = [{"sku": uuid4().hex, "name": "Mug", "price": Decimal(4)} for _ in range(5)]
    batch = runs.run("products", lines, currency="CAD")
    read = f"SELECT * FROM {settings.cassandra_keyspace}.batches WHERE batch_id = {batch.head.batch_id}"
    trace = database.raw.execute(read, trace=True).get_query_trace(max_wait_sec=60)
    counts = re.findall(r"(\d+) tombstone cells", " ".join(event.description for event in trace.events))
    assert max(map(int, counts)) < len(lines)
