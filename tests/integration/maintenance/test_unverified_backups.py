"""Backups into a mock of S3 whose upload, read-back or process fails, and the backups after them."""

from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from datetime import timedelta
from itertools import count
from pathlib import Path
from unittest.mock import Mock

import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.hosting.run import scheduled_backups
from store_manager.maintenance.backups import dated_backups, encryption, saving, storages, unverified_files
from store_manager.maintenance.backups.errors import BackupFailed, StorageFailed
from store_manager.maintenance.backups.schedules import CHECK_EVERY_S, Schedule
from store_manager.services.system import alarms, backup_records
from tests.support import crashes
from tests.support.servers import s3_mock
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.shop import shops

SECRET, PUBLIC = encryption.create_key()


class Shop:
    """A shop that backs up every hour, and keeps them for two days."""

    def __init__(self, database, settings, storage, travel):
        self.database, self.storage, self.travel = database, storage, travel
        self.settings = replace(
            settings, **storage.login, backup_to=s3_mock.ADDRESS, backup_public_keys=(PUBLIC,), backup_keep=2
        )
        self.target = scheduled_backups.find_target(self.settings)

    @property
    def names(self):
        return sorted(Path(path).name for path in self.storage.files)

    def save(self, **changed):
        """Run `backup --keep 2` a moment later, and return the file's name."""
        self.travel.by(seconds=2)
        saved = saving.save(self.database, replace(self.target, **changed), on_progress=Mock())
        assert not saved.damage
        return Path(saved.address).name

    def check(self, seconds=CHECK_EVERY_S, **changed):
        """Let the schedule look again, and return the name of the backup that it makes."""
        self.travel.by(seconds=seconds)
        saved = Schedule(self.settings, replace(self.target, **changed), timedelta(hours=1)).save_if_due(Mock())
        return saved and Path(saved.address).name

    @contextmanager
    def refusing(self, *requests):
        """Let the block fail, because the storage refuses these requests from the next upload on."""
        upload = storages.Bucket._upload

        def reach_cap(*arguments):
            self.storage.refusals = dict.fromkeys(requests, s3_mock.CAP_REACHED)
            upload(*arguments)

        with pytest.MonkeyPatch.context() as patch, pytest.raises(StorageFailed, match="cap is used up"):  # noqa: PT012
            patch.setattr(storages.Bucket, "_upload", reach_cap)
            yield
        self.storage.refusals = {}

    def plant_foreign(self, *minutes_ago):
        for minutes in minutes_ago:
            name = dated_backups.name_of(self.settings.cassandra_keyspace, clocks.now() - timedelta(minutes=minutes))
            self.storage.files[f"/backups/shop/{name}.age"] = b"of another store"


@pytest.fixture
def shop(database, settings, tmp_path, monkeypatch, travel):
    """Its backups use the tests' connection, and copy only the products."""
    shops.new_product()
    advance_feed()
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    monkeypatch.setattr(connections, "connect", lambda _: database)
    monkeypatch.setattr(database, "close", Mock())
    for kind in (saving.StoreCopy, saving.IncrementCopy):
        monkeypatch.setattr(kind, "run", lambda copy: saving.StoreCopy._copy_table(copy, "products"))
    metadata_rows.record_together({backup_records.LAST_BACKUP: "", backup_records.LAST_FILE: ""})
    backup_records.record_unverified(s3_mock.ADDRESS, set())
    with s3_mock.storage() as storage:
        yield Shop(database, settings, storage, travel)


@pytest.mark.parametrize("refused", ["upload", "download"])
def test_a_failed_backup_leaves_no_file_and_is_tried_again_at_the_next_check(shop, refused):
    first = shop.save()
    for seconds in (3600, CHECK_EVERY_S):
        with shop.refusing(refused):
            shop.check(seconds)
        assert shop.names == [first]
    second = shop.check()
    assert (shop.names, shop.check()) == ([first, second], None)


def test_files_that_could_be_neither_read_nor_deleted_count_for_nothing_and_go_a_day_later(shop):
    first, second = shop.save(increments="never"), shop.save(increments="never")
    for seconds in (3600, CHECK_EVERY_S, CHECK_EVERY_S):
        with shop.refusing("download", "delete"):
            shop.check(seconds, increments="never")
    unverified = shop.names[2:]
    third = shop.check(increments="never")
    assert (shop.names, len(unverified)) == ([first, second, *unverified, third], 3)
    fourth = shop.check(25 * 3600, increments="never")
    assert shop.names == [first, second, third, fourth]


def test_a_full_backup_follows_an_unverified_increment(shop):
    names = [shop.save(increments="always"), shop.save(increments="always")]
    with shop.refusing("download", "delete"):
        shop.save(increments="always")
    names += shop.names[-1], shop.save(increments="always"), shop.save(increments="always")
    assert list(map(dated_backups.number_of, names)) == [0, 1, 2, 0, 1]


@pytest.mark.parametrize("has_backup", [True, False])
def test_a_shop_that_version_1_4_0_left_stuck_backs_up_again(shop, monkeypatch, has_backup):
    shop.travel.by(seconds=-30)  # Cassandra's write times stay real
    if has_backup:
        with shop.travel.to(clocks.now() - timedelta(hours=2)):
            shop.save()
    with monkeypatch.context() as old:
        old.setattr(unverified_files, "storing", lambda *_: nullcontext())
        for _ in range(2):
            with shop.refusing("download"):
                shop.save(retention=None)
    unverified = set(shop.names[-2:])
    assert (len(shop.names), bool(shop.check())) == (2 + has_backup, True)
    shop.check(25 * 3600)
    assert unverified.isdisjoint(shop.names)


def test_another_store_s_backups_are_still_foreign_among_the_own_unverified_ones(shop):
    shop.travel.by(hours=1)
    shop.save()
    with shop.refusing("download", "delete"):
        shop.check(3600)
    shop.travel.by(hours=3)
    shop.plant_foreign(130, 70)
    before = shop.names
    with pytest.raises(BackupFailed, match="backups of another store") as refused:
        shop.check()
    assert (shop.names, "restore" in refused.value.message.lower()) == (before, False)


def test_a_machine_s_alarm_ends_when_another_machine_has_made_the_backup(shop):
    shop.settings = replace(shop.settings, store_address="shop.local")
    shop.save()
    backup_records.record_failure("The cap is used up")
    alarms.begin(shop.settings, "BACKUP_FAILED", "The cap is used up")
    assert (shop.check(watcher=shop.settings), len(alarms.list_open(shop.settings))) == (None, 1)
    shop.save()
    assert (shop.check(watcher=shop.settings), alarms.list_open(shop.settings)) == (None, [])


@pytest.mark.parametrize("is_empty", [False, True])
def test_a_process_that_dies_twice_before_any_step_stops_no_backup_and_delays_none(shop, monkeypatch, is_empty):
    if is_empty:
        monkeypatch.setattr(saving.StoreCopy, "run", lambda _: None)
    shop.target = replace(shop.target, increments="never")
    shop.save()
    for step in count(1):
        shop.travel.by(hours=2)
        before = backup_records.find_time()
        has_died = [die_before(step, shop), die_before(step, shop)]
        was_recorded = backup_records.find_time() != before
        assert bool(shop.check()) != was_recorded, step
        assert Path(backup_records.find_file_and_failure()[0]).name in shop.names
        if not any(has_died):
            break
    assert step > 6


def die_before(step, shop):
    """Back up in a process that dies before this write, upload, download or deletion. Tell whether it got so far."""
    process = crashes.Process(shop.database.raw.execute_async, dies_before=step)

    def as_step(request):
        def send(*arguments):
            process.reach_step()
            return request(*arguments)

        return send

    with pytest.MonkeyPatch.context() as patch, suppress(crashes.CrashError, StoreError):
        patch.setattr(shop.database.raw, "execute_async", process.send)
        for name in ("_upload", "_download", "delete"):
            patch.setattr(storages.Bucket, name, as_step(getattr(storages.Bucket, name)))
        shop.save()
    return process.is_dead
