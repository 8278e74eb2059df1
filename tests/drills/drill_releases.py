"""The code of each released commit fills a store, and today's code upgrades it: `make drill DRILLS=releases`.

It needs the history of the repository.
"""

import json
import os
import subprocess
import sys
from contextlib import closing
from decimal import Decimal
from pathlib import Path

import pytest

from store_manager.app import create_app
from store_manager.database.connections import connect
from tests.support.audits import find_wrong
from tests.support.keyspaces import forget_buckets
from tests.support.places import settings_for

RELEASES = ("7af6d83", "ad2872d")
ROOT = Path(__file__).parents[2]
COMMAND = "from store_manager.cli import main; main()"
SETTINGS = ("port", "keyspace", "replication_factor", "read_timeout_s", "write_timeout_s", "conditional_timeout_s")


def run_python(checkout, settings, code, *arguments):
    """Run code with the package of this checkout, and only with settings that every release knows."""
    known = {f"CASSANDRA_{name.upper()}": str(getattr(settings, f"cassandra_{name}")) for name in SETTINGS}
    environment = os.environ | known | {"CASSANDRA_HOSTS": ",".join(settings.cassandra_hosts)}
    done = subprocess.run(
        [sys.executable, "-c", code, *arguments],
        cwd=checkout,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(params=RELEASES)
def upgraded(request, cassandra, tmp_path):
    """A client of the upgraded store, and the requests that the release answered."""
    archive = subprocess.run(["git", "archive", request.param], cwd=ROOT, capture_output=True, check=True).stdout
    subprocess.run(["tar", "-x"], cwd=tmp_path, input=archive, check=True)
    settings = settings_for(cassandra, replicas=1)
    run_python(tmp_path, settings, COMMAND, "schema", "sync")
    sent = json.loads(run_python(tmp_path, settings, (ROOT / "tests/support/released_store.py").read_text()))
    assert "Applied migration" in run_python(ROOT, settings, COMMAND, "schema", "sync")
    forget_buckets()
    with closing(connect(settings)) as database:
        yield create_app(settings, database).test_client(), sent
        database.raw.execute(f"DROP KEYSPACE {settings.cassandra_keyspace}")


def test_the_data_and_keys_of_a_release_work_after_the_upgrade(upgraded):
    client, sent = upgraded
    product_id, returned = sent["product"]["response"]["product_id"], int("return" in sent)

    def call(verb, path, **body):
        response = client.open(path, method=verb, json=body or None)
        assert response.status_code in (200, 201), response.text
        return response.json

    def on(name, verb, suffix="", **body):
        return call(verb, f"/orders/{sent[name]['response']['order_id']}{suffix}", **body)

    def units(quantity):
        return [{"product_id": product_id, "quantity": quantity}]

    def stock():
        found = call("GET", f"/stocks/{product_id}")
        return found["quantity"], found["reserved"]

    for name, one in sent.items():
        assert client.post(**one["request"]).headers.get("Idempotency-Replayed") == "true", name
    assert stock() == (17 + returned, 6)
    assert [one["sku"] for one in call("GET", "/products?search=kett")["products"]] == ["K-1"]
    assert [one["name"] for one in call("GET", "/users?search=zoe")["users"]] == ["Zoé"]
    assert len(call("GET", "/orders")["orders"]) == 3

    assert on("open", "POST", "/payment", method="CARD")["paid"] == "30.00"
    for name in ("open", "paid"):
        assert on(name, "POST", "/fulfilment")["status"] == "FULFILLED"
        assert on(name, "POST", "/returns", items=units(3))["paid_back"] == "30.00"
    assert on("fulfilled", "POST", "/returns", items=units(3 - returned))["paid_back"] == "30.00"
    assert call("POST", "/sales", items=units(1), payments=[{"method": "CASH"}])["total"] == "10.00"

    assert stock() == (19, 0)
    journal = call("GET", f"/orders/reports/journal?per=day&from={sent['open']['response']['created_at'][:10]}")
    money = [line for line in journal["lines"] if line["account"].startswith("payments:")]
    assert sum(Decimal(line["debit"]) - Decimal(line["credit"]) for line in money) == 10
    assert find_wrong() == []
