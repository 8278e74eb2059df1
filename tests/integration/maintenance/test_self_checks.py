"""A shop of `setup` notices a missing backup disk, a broken chain and wrong data."""

from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock, patch
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner

from store_manager import clocks
from store_manager.cli import audit, backups
from store_manager.database import connections
from store_manager.hosting.run import scheduled_backups
from store_manager.hosting.run.deployments import SingleMachine
from store_manager.maintenance.audit import nightly, runs
from store_manager.maintenance.backups import disk_marker, fetching, files, saving
from store_manager.maintenance.backups.errors import BackupDiskMissing
from tests.support.servers.mail_servers import with_settings
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.shop import shops


@pytest.fixture
def shop(app, database, settings, tmp_path, monkeypatch, travel):
    monkeypatch.setenv("LAB_HOME", str(tmp_path / "home"))
    monkeypatch.setattr(connections, "connect", lambda _: database)
    monkeypatch.setattr(database, "close", Mock())
    disk = tmp_path / "disk"
    disk.mkdir()
    own = replace(settings, store_address="shop.local", backup_to=str(disk))

    def save(**changed):
        travel.by(seconds=2)
        advance_feed()
        target = scheduled_backups.find_target(replace(own, **changed))
        target = replace(target, retention=replace(target.retention, days=0, recent=timedelta(0)))
        return Path(saving.save(database, target, on_progress=lambda *_: None).address)

    def list_alarms():
        with with_settings(app, store_address=own.store_address):
            health = app.test_client().get("/health").json
        assert health["status"] == "degraded" or not health["alarms"]
        return [alarm["code"] for alarm in health["alarms"]]

    for module in (audit, backups):
        monkeypatch.setattr(module, "load", lambda: own)
        monkeypatch.setattr(module.logs, "configure", Mock())
    return SimpleNamespace(settings=own, disk=disk, save=save, alarms=list_alarms, product=shops.new_product(5))


@pytest.mark.parametrize("address", ["shop.local", ""], ids=["marked", "as 1.2.0 left it"])
def test_nothing_is_written_to_a_bare_mount_point_and_disks_can_be_swapped(shop, tmp_path, address):
    shop.save(store_address=address)
    first = shop.disk.rename(tmp_path / "first")
    shop.disk.mkdir()
    with pytest.raises(BackupDiskMissing, match="--new-disk"):
        shop.save()
    scheduled_backups._back_up_when_due(
        SingleMachine(),
        scheduled_backups.Schedule(shop.settings, scheduled_backups.find_target(shop.settings), timedelta(hours=1)),
        Mock(is_set=Mock(side_effect=[False, True])),
    )
    assert (list(shop.disk.iterdir()), shop.alarms()) == ([], ["BACKUP_DISK_MISSING"])
    assert "verified" in CliRunner().invoke(backups.backup, ["--new-disk"]).output
    assert shop.alarms() == []
    shop.disk.rename(tmp_path / "second")
    first.rename(shop.disk)
    assert shop.save().exists()
    assert shop.alarms() == []


def test_a_machine_that_has_joined_writes_nothing_until_the_shops_disk_is_mounted_on_it(shop):
    disk_marker.expect_disk(str(shop.disk))
    with pytest.raises(BackupDiskMissing):
        shop.save()
    assert list(shop.disk.iterdir()) == []
    (shop.disk / disk_marker.MARK).touch()
    assert shop.save().exists()


def test_stray_backups_in_the_mount_point_do_not_pass_for_the_disk(shop, monkeypatch):
    with monkeypatch.context() as mounted:
        mounted.setattr(Path, "is_mount", lambda path: path == shop.disk.resolve())
        shop.save()
    with pytest.raises(BackupDiskMissing):
        shop.save()
    assert shop.alarms() == ["BACKUP_DISK_MISSING"]


@pytest.mark.parametrize(("number", "damage"), [(1, "bit"), (2, "empty")])
def test_a_broken_chain_is_followed_by_a_full_backup(shop, number, damage):
    chain = [shop.save(backup_increments="always") for _ in range(3)]
    assert "increment-0002" in chain[2].name
    content = bytearray(chain[number].read_bytes())
    content[100] ^= 1
    chain[number].write_bytes(content if damage == "bit" else b"")
    assert shop.save(backup_increments="always").suffix == ".backup"
    assert "increment-0001" in shop.save(backup_increments="always").name
    assert shop.alarms() == ["BACKUP_DAMAGED"]
    with patch.object(saving, "DAMAGE_SHOWN", timedelta(seconds=1)):
        shop.save(backup_increments="always")
    assert shop.alarms() == []
    with fetching.fetch(str(shop.disk), shop.settings, bytes) as backup:
        assert files.verify(backup).rows


def test_a_failed_audit_repairs_nothing_keeps_its_backups_and_can_be_accepted(shop, database, travel):
    def change(statement):
        database.raw.execute(statement.format(database.keyspace, shop.product.product_id))

    sound = [shop.save(backup_increments="always") for _ in range(2)]
    nightly.run(shop.settings)
    between, last = shop.save(), shop.save()
    change("UPDATE {}.products SET name = null WHERE product_id = {}")
    travel.by(minutes=5)
    nightly.run(shop.settings)
    assert shop.alarms() == ["AUDIT_FAILED"]
    assert not runs.backup_records.was_repaired_since(clocks.now())
    assert f"restore {sound[1]}" in CliRunner().invoke(audit.audit).output
    assert CliRunner().invoke(audit.audit, ["--accept"]).exit_code == 0
    assert shop.alarms() == []
    shop.save()
    nightly.run(shop.settings)
    shop.save()
    change(f"UPDATE {{}}.products SET name = '{shop.product.name}' WHERE product_id = {{}}")
    assert shop.alarms() == []
    assert [one.exists() for one in (*sound, between, last)] == [True, True, False, True]


def test_a_lost_index_heals_without_an_alarm(shop, app, database, travel, monkeypatch):
    monkeypatch.setattr(runs.backup_records, "announce_repair", Mock())  # its future time would end all increments
    database.raw.execute(f"TRUNCATE {database.keyspace}.search_terms")
    search = f"/products?search={shop.product.name}"
    assert not app.test_client().get(search).json["products"]
    travel.by(minutes=5)
    nightly.run(shop.settings)
    assert app.test_client().get(search).json["products"]
    assert shop.alarms() == []


def test_the_traces_of_a_lost_customer_are_not_repaired_unattended(shop, database, travel, monkeypatch):
    monkeypatch.setattr(runs.backup_records, "announce_repair", Mock())
    database.raw.execute(f"DELETE FROM {database.keyspace}.users WHERE user_id = {shops.new_user().user_id}")
    travel.by(minutes=5)
    nightly.run(shop.settings)
    assert shop.alarms() == ["AUDIT_FAILED"]
    assert "CLAIM_DEAD" in CliRunner().invoke(audit.audit, ["--repair"]).output
    assert shop.alarms() == []


@pytest.fixture
def work(monkeypatch):
    """Let an audit take the seconds `work.took_s`. `work.sleep` has its rests."""
    work = Mock(now_s=0, took_s=1, monotonic=lambda: work.now_s)

    def run(*_, **__):
        work.now_s += work.took_s
        yield runs.AuditProgress("orders", 1, 1)

    monkeypatch.setattr(nightly, "time", work)
    monkeypatch.setattr(runs, "run", run)
    return work


@pytest.mark.parametrize(("took_s", "days"), [(60, 1), (2000, 3), (50_000, 7)])
def test_the_audit_is_due_from_three_at_night_and_later_if_it_took_long(shop, work, travel, took_s, days):
    assert nightly.is_due()
    work.took_s, tokyo = took_s, ZoneInfo("Asia/Tokyo")
    midnight, _ = clocks.bounds_of_day(clocks.day_of(clocks.now(), tokyo), tokyo)
    with travel.to(midnight + timedelta(hours=9)):
        nightly.run(replace(shop.settings, store_timezone=tokyo.key))
    for hours, is_due in ((2.9, False), (3.1, True), (9, True), (-365 * 24, True)):
        with travel.to(midnight + timedelta(days, hours=hours)):
            assert nightly.is_due() == is_due


def test_the_audit_rests_only_while_the_tills_sell(shop, app, work, travel):
    sale = {"items": [{"product_id": shop.product.product_id, "quantity": 1}], "payments": [{"method": "CASH"}]}
    assert app.test_client().post("/sales", json=sale, headers={"Idempotency-Key": shops.new_key()}).status_code == 201
    for _ in range(2):
        nightly.run(shop.settings)
        work.sleep.assert_called_once_with(4)
        travel.by(minutes=2)
