"""Writes the OpenAPI document to a file, without a database. `make lint` generates the types of the pages from it.

A second argument is the query of the request, such as `enums=closed`.
"""

import json
import sys
from pathlib import Path
from unittest.mock import create_autospec

from structlog.testing import capture_logs

from store_manager.app import create_app
from store_manager.database.connections import Database
from store_manager.settings import Settings

if __name__ == "__main__":
    app = create_app(Settings(), create_autospec(Database, instance=True, raw=None, keyspace="store"))
    target = Path(sys.argv[1])
    target.parent.mkdir(exist_ok=True)
    with capture_logs():
        document = app.test_client().get("/openapi.json", query_string="".join(sys.argv[2:])).json
    target.write_text(json.dumps(document), "utf-8")
