"""The digests that version 1.4.0 has stored. A repeated batch or import is recognised only while they stay the same."""

from datetime import datetime
from decimal import Decimal
from uuid import UUID

from store_manager.models import BatchLine, Product
from store_manager.services.batches import history_lines, purchase_lines, runs
from store_manager.services.batches.lines import Line


def test_a_batch_has_its_released_digest():
    head = BatchLine(
        reference="4711", request_digest="557f3ef34ddf72c0997d148a7a919969a704f5cbe238890fe3343eecf0de8de9"
    )
    assert runs.has_lines(head, [{"sku": "MOUSE-7", "delta": 30, "reason": "RECEIVED", "unit_cost": Decimal("12.50")}])


def test_a_past_sale_has_its_released_digest():
    items = [
        {"sku": "MOUSE-7", "quantity": Decimal(2), "price": Decimal("29.99")},
        {"sku": "lamp", "quantity": Decimal(-1), "price": Decimal(5), "total": Decimal("4.50")},
    ]
    sold_at = datetime.fromisoformat("2024-06-26T10:59")
    sale = history_lines.read_sale({"number": "558077", "sold_at": sold_at, "items": items, "location": "north"})
    assert sale.digest == "611ebf43ceac6d380d059c38d8a62d97fae6612affb086471748bed671d06da8"


def test_an_imported_purchase_order_has_its_released_digest():
    mouse = Product(product_id=UUID(int=1))
    lamp = Product(product_id=UUID(int=2))
    items = [
        {"quantity": 1, "unit_cost": Decimal("2.00")},
        {"quantity": 3, "unit_cost": Decimal("4.00")},
        {"quantity": 5},
    ]
    line = Line(0, {"number": "PO-17", "supplier": "Acme", "items": items}, item_products=[mouse, mouse, lamp])
    assert purchase_lines._digest_of(line) == "995528ebf6069ad61eec883ccc2e9f79874e9a5989a4f99065a0db5f094cf16f"
