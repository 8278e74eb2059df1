"""The partitions of the search index stay small."""

from collections import Counter
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import words as word_rows
from store_manager.models import Product
from store_manager.services.catalogue.products import INDEXED

ROW_BYTES = 42
"""A row without its term, before compression: position, key, timestamp, and Cassandra's flags and lengths."""


@pytest.mark.parametrize(
    ("name", "sku"),
    [("Product {:06}", "SKU-{:06}"), ("Samsung Smart Screen Stand Silver Standard Size {}", "SAMSUNG-STAND-{:07}")],
)
def test_a_million_products_that_begin_alike_fill_no_partition_with_100_mb(name, sku):
    sizes, step = Counter(), 3_125
    for number in range(0, 1_000_000, step):
        values = {"name": name.format(number), "sku": sku.format(number), "barcode": f"4006381{number:06}"}
        product = Product(
            product_id=UUID(int=number), state="ACTIVE", created_at=clocks.now(), category="Screens", **values
        )
        for row in INDEXED.rows_of(product, word_rows.TABLE):
            sizes[row.values[:3]] += step * (ROW_BYTES + len(row.primary_key["term"]))
    assert 10e6 < max(sizes.values()) < 100e6
