"""Backups have each closing whole or not at all, and no valuation outlives a restore or a reset of the clock."""

from contextlib import nullcontext
from datetime import datetime
from functools import partial
from uuid import UUID

import pytest

from benchmarks.backup_comparisons import read_rows
from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.maintenance import clock_reset
from store_manager.maintenance.backups import files, restoring, tables
from store_manager.maintenance.backups.errors import BackupInvalid, KeyspaceInUse
from store_manager.services.system import backup_records, upgrades
from tests.support.database import keyspaces
from tests.support.increments import Chain
from tests.support.plugins.times import at
from tests.support.stories import Shop
from tests.support.upgrades import unfinished_upgrade

CLOSINGS = {"month_closings", *tables.CLOSED}


@pytest.fixture
def shop(app, database):
    """The store has one product. In December 2019, 10 units came at 4.00, and 4 were sold."""
    keyspaces.reset(database)
    with at(datetime.fromisoformat("2019-12-03T12:00")):
        shop = Shop(app)
        shop.buy(10, 4)
        shop.sell(shop.units(4))
    yield shop
    keyspaces.reset(database)


@pytest.fixture
def chain(shop, database, settings, tmp_path):  # noqa: ARG001
    return Chain(database, settings, tmp_path)


def close(shop, month):
    return "/journal/closings/" + shop.call("POST", "/journal/closings", month=month)["closing_id"]


def restore(chain):
    metadata_rows.record(backup_records.RESTORING, "interrupted")  # so that the restore empties this keyspace
    with chain.fetch() as backup:
        return restoring.Restore(chain.database, chain.settings, backup).run(lambda *_: None)


def test_each_closing_is_copied_once_and_restored_without_a_later_valuation(shop, chain):
    reopened = close(shop, "2019-12")
    chain.save()
    shop.send("DELETE", reopened)
    valid = close(shop, "2020-01")
    assert chain.save()
    assert chain.saved.manifest.columns.keys() >= CLOSINGS
    assert chain.compare() == {}
    assert chain.saved.manifest.columns.keys().isdisjoint(tables.CLOSED)
    shown = {path: shop.get(path) for path in ("/journal/closings", reopened, valid)}
    assert shown[valid]["closing_stock"] == "24.00"

    shop.adjust(shop.units(1), 6, unit_cost=10)
    assert shop.worth() == (12, "84.00")
    assert restore(chain).wrong == []
    assert valuation_rows.find_many([UUID(shop.product_id)]) == {}
    assert {path: shop.get(path) for path in shown} == shown
    shop.adjust(shop.units(1), 6, unit_cost=6)  # it gets the version of the lost delivery
    assert shop.worth() == (12, "60.00")


def test_a_closing_during_a_backup_is_left_to_the_next_one(shop, chain):
    def close_meanwhile(step, rows):
        if (step, rows) == ("closed_stock", 0):
            close(shop, "2019-12")

    chain.save(close_meanwhile)
    with chain.fetch() as backup:
        assert read_rows(backup).keys().isdisjoint(CLOSINGS)
    assert chain.compare() == {}


def test_a_reset_of_the_clock_drops_the_valuations(shop, database):
    shop.worth()
    clock_reset.reset_derived_data(database, clocks.now())
    assert valuation_rows.find_many([UUID(shop.product_id)]) == {}


@pytest.mark.parametrize("was_upgraded", [False, True])
def test_what_the_previous_release_saved_of_a_newer_store_is_refused(chain, monkeypatch, was_upgraded):
    with monkeypatch.context() as older, unfinished_upgrade() if was_upgraded else nullcontext():
        if was_upgraded:
            upgrades.record_finish(clocks.now())
        older.setattr(files, "Manifest", partial(files.Manifest, version="1.5.0"))
        chain.save()
    with chain.fetch() as backup:
        with pytest.raises(BackupInvalid, match=f"lacks the closed months, .* use --skip {restoring.PAID_COSTS}"):
            restoring.Restore(chain.database, chain.settings, backup)
        with pytest.raises(KeyspaceInUse):
            restoring.Restore(chain.database, chain.settings, backup, [restoring.PAID_COSTS])
