"""Five minutes of work in the back office, a destroyed disk, and a restore: how many seconds of that work are lost?

`WORK_S` in the environment shortens the work. The result is printed, so run the drill with `-s`.
"""

import os
import time
from contextlib import closing
from dataclasses import replace
from typing import NamedTuple
from uuid import UUID

import pytest

from benchmarks import harness
from benchmarks.interim_backups import running_shop
from benchmarks.width import snapshots
from benchmarks.width.shops import SIZES
from store_manager.app import create_app
from store_manager.dao import products as product_rows
from store_manager.database.connections import connect
from store_manager.settings import Settings
from tests.support import backups
from tests.support.shop.invoices import BUYER

WORK_S = float(os.environ.get("WORK_S", "300"))
PAUSE_S = 3.0
MAX_LOST_S = 135
"""About two minutes: the 90 s between two increments, and the time that one takes."""


class Step(NamedTuple):
    """A new product and an invoice, and when both were acknowledged."""

    done_s: float
    product_id: str
    invoice: str


def work(shop):
    end_s = time.monotonic() + WORK_S
    while time.monotonic() < end_s:
        time.sleep(PAUSE_S)
        product_id = shop.add_product()
        invoice = shop.send("POST", f"/orders/{shop.sell()}/invoices", {"buyer": BUYER})
        yield Step(time.monotonic(), product_id, invoice["number"])


def list_lost(settings, steps):
    with closing(connect(settings)) as database:
        client = create_app(settings, database).test_client()
        return [
            step
            for step in steps
            if not product_rows.find(UUID(step.product_id))
            or client.get(f"/invoices/{step.invoice}").status_code != 200
        ]


@pytest.mark.timeout(7200)  # the large shop may have to be written first
@pytest.mark.parametrize("size", SIZES)
def test_a_destroyed_disk_loses_about_two_minutes_of_work(size, tmp_path):
    with running_shop(size, tmp_path) as shop:
        steps = list(work(shop))
        destroyed_s = time.monotonic()
    *increments, full = shop.list_backups()

    with harness.new_cluster("drill-lost-work", 1, network="127.0.17") as cluster:
        settings = replace(
            Settings(cassandra_hosts=tuple(cluster.addresses), cassandra_replication_factor=1),
            cassandra_keyspace=snapshots.KEYSPACE,
        )
        assert "Audit: 0 wrong" in backups.run(settings, "restore", shop.folder, "--yes", timeout_s=3600)
        lost = list_lost(settings, steps)

    lost_s = destroyed_s - lost[0].done_s if lost else 0
    sizes = [(shop.folder / name).stat().st_size for name in (full, *reversed(increments))]
    result = f"{lost_s:.0f} s of work lost, {len(lost)} of {len(steps)} steps"
    print(f"{SIZES[size].sales:,} orders: {result}. Bytes of the backups: {sizes}")  # noqa: T201
    assert lost == steps[len(steps) - len(lost) :], "only the last steps may be lost"
    assert len(lost) < len(steps)
    assert lost_s <= MAX_LOST_S
