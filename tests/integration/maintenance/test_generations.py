"""An old machine and the shop that replaced it share one folder. Here they take turns in one keyspace."""

import shutil
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from store_manager import clocks, machine_files
from store_manager.dao import metadata as metadata_rows
from store_manager.database import connections
from store_manager.hosting.run import scheduled_backups
from store_manager.maintenance.audit.verdicts import Verdict
from store_manager.maintenance.backups import dated_backups, fetching, generations, marks, saving
from store_manager.maintenance.backups.errors import BackupInvalid
from store_manager.maintenance.backups.schedules import Schedule
from store_manager.services.system import alarms
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.shop import shops

KEPT = "backup-newest", "backup-audited", "backup-sound", "backups-kept"


def forget(*entries):
    for entry in entries:
        metadata_rows.record(entry, "")


@pytest.fixture
def shop(database, settings, tmp_path, monkeypatch, travel):
    monkeypatch.setenv("LAB_HOME", str(tmp_path / "home"))
    monkeypatch.setattr(connections, "connect", lambda _: database)
    monkeypatch.setattr(database, "close", Mock())
    (disk := tmp_path / "disk").mkdir()
    own = replace(settings, store_address="shop.local", backup_to=str(disk))
    target = scheduled_backups.find_target(own)
    shops.new_product()

    def save(*, keeps_others=True, **changed):
        travel.by(seconds=2)
        advance_feed()
        chosen = replace(
            target, retention=None if keeps_others else dated_backups.Retention(0, timedelta(0)), **changed
        )
        return Path(saving.save(database, chosen, on_progress=Mock()).address)

    def fetch():
        with fetching.fetch(str(disk), own, bytes) as backup:
            return Path(backup.address)

    yield SimpleNamespace(
        settings=own,
        disk=disk,
        save=save,
        fetch=fetch,
        begin=lambda: generations.begin(own.cassandra_keyspace, target.storage.list_names()),
        check=lambda: Schedule(own, target, timedelta(hours=1)).save_if_due(Mock()),
        alarms=lambda: [alarm.code for alarm in alarms.list_open(own)],
    )
    forget(generations.ENTRY, *KEPT)


def test_a_new_generation_backs_up_at_once_and_its_ancestors_expire_later(shop):
    first = shop.save()
    assert {one.name for one in shop.disk.iterdir()} == {first.name, ".store-manager"}
    assert ("generation" in first.name, shop.check()) == (False, None)
    shop.begin()
    second = Path(shop.check().address)
    assert (shop.fetch(), shop.check(), shop.alarms()) == (second, None, [])
    shop.begin()
    third = shop.save(keeps_others=False)
    assert (shop.fetch(), first.exists()) == (third, True)
    last = shop.save(keeps_others=False)
    assert list(shop.disk.glob("*.backup")) == [last]


def test_generations_side_by_side_neither_continue_nor_delete_each_other_s_backups(shop):
    common = shop.save(increments="always")
    shop.begin()
    new, restored = shop.save(increments="always"), generations.read()
    forget(generations.ENTRY)  # the old machine
    assert (shop.check(), shop.alarms()) == (None, [marks.ALARM])
    old = shop.save(keeps_others=False, increments="always")
    assert [dated_backups.number_of(one.name) for one in (new, old)] == [0, 1]
    with pytest.raises(BackupInvalid, match=f"{new}\n.*{old}"):
        shop.fetch()
    metadata_rows.record(generations.ENTRY, str(restored))
    newer = shop.save(keeps_others=False)
    assert [one.exists() for one in (common, old, new)] == [True, True, False]

    forget(generations.ENTRY)
    shop.begin()  # the old machine resumes
    assert (bool(shop.check()), shop.alarms()) == (True, [])
    shop.save(keeps_others=False)
    assert [one.exists() for one in (common, old, newer)] == [False, False, True]


def test_an_old_machine_whose_backups_have_expired_and_whose_clock_is_behind_is_still_beside(shop, travel):
    expired = shop.save()
    shop.begin()
    shop.save()
    expired.unlink()
    forget(generations.ENTRY)
    saving.backup_records.record_backup(dated_backups.time_of(expired.name), str(expired))
    travel.by(hours=-1)
    old = shop.save()
    with pytest.raises(BackupInvalid, match=old.name):
        shop.fetch()


def test_going_back_to_an_earlier_backup_is_no_fork_to_ask_about(shop):
    sound, _ = shop.save(), shop.save()
    saving.backup_records.record_backup(dated_backups.time_of(sound.name), str(sound))  # as its restore does
    shop.begin()
    assert shop.save() == shop.fetch()


def test_without_the_storage_and_with_a_slow_clock_a_generation_is_still_above_its_parent(shop, travel, monkeypatch):
    shop.begin()
    shop.save()
    monkeypatch.setenv("LAB_HOME", str(shop.disk.with_name("another machine")))
    with travel.to(clocks.now() - timedelta(days=400)):
        generations.begin(shop.settings.cassandra_keyspace, [])
    assert shop.save() == shop.fetch()


def test_every_machine_keeps_what_the_audit_of_one_protects_even_after_a_restore(shop):
    def audit(*faults):
        verdict = Verdict(replace(shop.settings, backup_to=""))  # that machine lacks the disk
        verdict.faults.update(faults)
        verdict.conclude()
        shutil.rmtree(machine_files.NOTES.path)

    sound = shop.save(keeps_others=False)
    audit()
    between, last = shop.save(keeps_others=False), shop.save(keeps_others=False)
    audit("ROW_LOST here")
    assert shop.check() is None
    forget(*KEPT)  # the restored backup is older than the audit
    shop.begin()
    shop.save(keeps_others=False)
    shop.save(keeps_others=False)
    assert [one.exists() for one in (sound, between, last)] == [True, False, True]
