"""Writes the OpenAPI document to a file, without a database. `make lint` generates the types of the pages from it."""

import json
import sys
from itertools import product
from pathlib import Path
from unittest.mock import create_autospec

from structlog.testing import capture_logs

from store_manager.app import create_app
from store_manager.database.connections import Database
from store_manager.settings import Settings

ALWAYS_SET = {
    "Order OrderSummary Sale": "status total currency created_at",
    "OrderLine OrderLineSummary": "product_id name quantity unit_price total",
    "Shift": "opened_at opening_cash",
    "CashMovement TillReceipt": "kind amount at",
    "GiftCard GiftCardHistory": "balance",
    "GiftCardOperation": "at amount",
    "User": "name created_at",
    "BatchHead": "created_at",
}
"""Fields by schemas. The document calls them nullable because their columns are, but no response has them null."""

if __name__ == "__main__":
    app = create_app(Settings(), create_autospec(Database, instance=True, raw=None, keyspace="store"))
    target = Path(sys.argv[1])
    target.parent.mkdir(exist_ok=True)
    with capture_logs():
        document = app.test_client().get("/openapi.json").json
    for schemas, fields in () if "--as-served" in sys.argv else ALWAYS_SET.items():
        for schema, field in product(schemas.split(), fields.split()):
            document["components"]["schemas"][schema]["properties"][field].pop("nullable", None)
    target.write_text(json.dumps(document), "utf-8")
