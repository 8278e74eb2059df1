"""What the pages of stocktakes, bills and expiry dates show. Each run adds it to its copy, so no snapshot needs it."""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable

    from benchmarks.width.shops import Shop

type Post = Callable[[str, dict[str, Any]], Any]
"""Sends a body to a path, and returns the response's JSON."""

NEEDED_OPERATIONS = frozenset({"start_stocktake", "create_bill", "list_expiring_goods"})
BILLS = 30


def add(post: Post, shop: Shop) -> dict[str, str]:
    """Add the records, and return the routes of their pages in the back office, by name."""
    items = [{"product_id": key, "quantity": 2} for key in shop.product_ids]
    supplier, product = f"suppliers/{shop.supplier_id}", f"products/{shop.product_ids[0]}"
    _receive_expiring_goods(post, shop, items)
    sent_back = post("/supplier-returns", {"supplier_id": shop.supplier_id, "items": [items[0] | {"quantity": 1}]})
    bills = [post(f"/{supplier}/bills", {"number": f"F-{number}", "total": "114.98"}) for number in range(BILLS)]
    stocktake_id = post("/stocktakes", {"name": "Year end"})["stocktake_id"]
    post(f"/stocktakes/{stocktake_id}/shelves", {"name": "Window", "items": items})
    return {
        **{route: route for route in ("stock/expiring", "products/retired", "products/edits")},
        "stock/ID": f"stock/{shop.product_ids[0]}",
        "products/ID/buyers": f"{product}/buyers",
        "suppliers/ID/return": f"{supplier}/return",
        "suppliers/ID/bills/new": f"{supplier}/bills/new",
        "suppliers/ID/bills/ID": f"{supplier}/bills/{bills[0]['bill_id']}",
        "suppliers/returns/ID": f"suppliers/returns/{sent_back['supplier_return_id']}",
        **{
            f"stocktake/ID/{part}": f"stocktake/{stocktake_id}/{part}"
            for part in ("count", "shelves", "differences", "uncounted")
        },
    }


def _receive_expiring_goods(post: Post, shop: Shop, items: list[dict[str, Any]]) -> None:
    ordered = [item | {"unit_cost": "3.10"} for item in items]
    order = post("/purchase-orders", {"supplier_id": shop.supplier_id, "items": ordered})
    path, day = f"/purchase-orders/{order['purchase_order_id']}", date.fromisoformat(shop.last_day) + timedelta(days=7)
    post(f"{path}/dispatch", {})
    post(f"{path}/arrivals", {"items": [item | {"expires_on": str(day)} for item in items]})
