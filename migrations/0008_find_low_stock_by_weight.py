"""Find goods that are sold by weight, volume or length and run low.

Their default minimum is ten times the quantity that their price is for. Each of them is listed, whatever its stock: the
report removes those that have enough.
"""

from __future__ import annotations

import json
import time
from typing import Any

from store_manager.schema.moves import Migrating, Put, put

SHARDS = 16


def migrate(step: Migrating) -> None:
    """Read every product, and list those whose minimum has risen."""
    columns = ("state", "created_at", "low_stock_at", "details_json")
    step.backfill("low stock by weight", table="products", columns=columns, write=list_product)


def list_product(row: dict[str, Any]) -> Put | None:
    """Return the row of a product, if it needs one."""
    product_id, created_at, details = row["product_id"], row["created_at"], json.loads(row["details_json"] or "{}")
    is_stocked = row["state"] == "ACTIVE" and created_at is not None and details.get("tracked", True)
    if not is_stocked or row["low_stock_at"] is not None or details.get("price_per", 1) == 1:
        return None
    position = f"{created_at.isoformat(timespec='milliseconds')}Z/{product_id}"
    values = {"scope": "own", "shard": product_id.int % SHARDS, "position": position, "key": product_id}
    return put("low_stock", values, written_at=time.time_ns() // 1000)
