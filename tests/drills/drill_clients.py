"""Clients that are generated from `/openapi.json` place an order and upload a file. Needs Node.js, PyPI and npm."""

import json
import shutil
import subprocess
import sys
from decimal import Decimal
from pathlib import Path

import pytest

from store_manager.app import create_app
from tests.support.browser.browsers import served
from tests.support.shop import shops
from tests.support.shop.owners import sign_in

pytestmark = pytest.mark.timeout(900)

EXPECTED = ["20.00", "STOCK_SHORT", {"sku": "TV", "name": "Télé", "price": "1299.00"}]


@pytest.fixture
def run(tmp_path):
    """Runs a command in a copy of `tests/support/clients`, and returns its output."""
    source = Path(__file__).parents[1] / "support" / "clients"
    shutil.copytree(source, tmp_path, dirs_exist_ok=True, ignore=shutil.ignore_patterns("node_modules"))

    def run(*command):
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    return run


@pytest.fixture
def store(settings, database, tmp_path):
    """The URL of a store, its access key, and a product. Its OpenAPI document is in the folder of `run`."""
    app = create_app(settings, database)
    [owner] = sign_in(app, "web shop")
    (tmp_path / "openapi.json").write_bytes(owner.get("/openapi.json").data)
    product = shops.new_product(5, price=Decimal("10.00"))
    with served(app) as url:
        yield url, owner.environ_base["HTTP_AUTHORIZATION"].split()[1], str(product.product_id)


def test_a_generated_python_client_sells(run, store, tmp_path):
    run(sys.executable, "-m", "venv", "tools")
    run("tools/bin/pip", "install", "--no-deps", "--no-compile", "-r", "requirements.txt")
    run("tools/bin/openapi-spec-validator", "openapi.json")
    files = dict.fromkeys(("image/jpeg", "image/svg+xml", "application/xml"), "application/octet-stream")  # see api.md
    (tmp_path / "config.json").write_text(json.dumps({"post_hooks": [], "content_type_overrides": files}))
    options = ("--config=config.json", "--meta=none", "--output-path=store_client", "--fail-on-warning")
    run("tools/bin/openapi-python-client", "generate", "--path=openapi.json", *options)
    assert json.loads(run("tools/bin/python", "sell.py", *store)) == EXPECTED


def test_a_generated_typescript_client_sells(run, store):
    run("npm", "ci", "--ignore-scripts", "--no-audit")
    run("node_modules/.bin/openapi-typescript", "openapi.json", "--output", "store.d.ts")
    run("node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2022", "sell.ts")
    assert json.loads(run("node", "sell.js", *store)) == EXPECTED
