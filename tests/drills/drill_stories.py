"""The stories that `test_every_write.py` leaves out pass the audit, and come back from incremental backups."""

import subprocess
import sys

import pytest

from store_manager.app import create_app
from tests.support.backed_up_stories import checked_chain, tell_cases
from tests.support.faults.cases import CASES, OPERATIONS
from tests.support.hosting.cluster_commands import ROOT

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
