"""The stories that `test_every_write.py` leaves out pass the audit, and come back from incremental backups.

So do random requests, and increments in a real S3 storage.
"""

import subprocess
import sys
from dataclasses import replace

import pytest

from store_manager.app import create_app
from store_manager.maintenance.backups import files
from tests.support.backed_up_stories import checked_chain, tell_cases
from tests.support.database import keyspaces
from tests.support.faults.cases import CASES, OPERATIONS
from tests.support.hosting.cluster_commands import ROOT
from tests.support.increments import Chain
from tests.support.servers.s3_server import s3_server
from tests.support.shop import shops
from tests.support.stateful import machine

pytestmark = pytest.mark.timeout(3600)

FILES = (
    "tests/integration/orders/test_packs.py",
    "tests/integration/orders/test_refunds.py",
    "tests/integration/purchasing/test_deliveries.py",
    "tests/integration/purchasing/test_purchases.py",
    "tests/integration/purchasing/test_transfers.py",
    "tests/integration/shop/test_chain_orders.py",
    "tests/integration/stock/test_cost_stories.py",
)


def test_the_further_cases_of_the_fault_sweep(database, settings, cassandra, tmp_path):
    with checked_chain(database, settings, cassandra, tmp_path) as chain:
        tell_cases(create_app(settings, database), chain, [name for name in CASES if name not in OPERATIONS])


def test_the_stories_of_orders_and_goods(cassandra):
    node = f"--cassandra={cassandra.hosts[0]}:{cassandra.port}"
    command = [sys.executable, "-m", "pytest", "--numprocesses=2", node, "--through-backups", *FILES]
    assert subprocess.call(command, cwd=ROOT) == 0


def test_the_increments_in_a_bucket_are_merged(database, settings, tmp_path):
    keyspaces.reset(database)
    with s3_server(tmp_path / "s3") as storage:
        login = {name.lower(): value for name, value in storage.environment.items()}
        chain = Chain(database, replace(settings, **login), storage.address)
        stocked = set()
        for is_increment in (False, True, True):
            stocked.add(str(shops.new_product(5).product_id))
            assert chain.save() == is_increment
        keyspaces.reset(database)  # only the bucket has the stocks now
        with chain.fetch() as merged:
            lines = files.read(merged, files.verify(merged))
            assert {rows[0][0]["product_id"] for table, rows in lines if table == "stocks"} == stocked


def test_an_increment_before_every_random_request_misses_nothing(database, settings, tmp_path, monkeypatch):
    """The intent that places an order can then hide no later write that has none."""
    keyspaces.reset(database)
    chain = Chain(database, settings, tmp_path)
    send = machine.StoreMachine.send

    def save_and_send(*arguments, **options):
        assert chain.save() == (len(chain.names) > 1)
        return send(*arguments, **options)

    monkeypatch.setattr(machine.StoreMachine, "send", save_and_send)
    machine.run(settings, database, shops=2, steps=40, seed=3, is_quick=True)
    assert chain.compare() == {}
