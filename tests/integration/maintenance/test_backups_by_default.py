"""Backups that leave the machine are encrypted once the owner has shown her copy of the key, and alarm until then."""

from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from store_manager import clocks, machine_files
from store_manager.app import create_app
from store_manager.cli import backups as commands
from store_manager.dao import metadata as metadata_rows
from store_manager.database import connections
from store_manager.database.keyspace_ages import KeyspaceAge
from store_manager.hosting.run import default_backups, scheduled_backups
from store_manager.hosting.system import restore_sheet
from store_manager.maintenance.backups import encryption, fetching, files, key_confirmations, saving
from store_manager.maintenance.backups.targets import Target
from store_manager.services.system import alarms, backup_keys, backup_records
from store_manager.settings import Settings
from tests.support.increments import PUBLIC, SECRET, Chain
from tests.support.plugins.skips import needs_linux
from tests.support.servers import s3_mock
from tests.support.shop import shops
from tests.support.waiting import until

pytestmark = needs_linux


@pytest.fixture(autouse=True)
def _store_without_backups(database, settings, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("LAB_HOME", raising=False)
    monkeypatch.delenv("CASSANDRA_HOSTS", raising=False)
    monkeypatch.setattr(connections, "connect", lambda _: database)
    monkeypatch.setattr(database, "close", Mock())
    monkeypatch.setattr(commands, "load", lambda: settings)
    monkeypatch.setattr(commands.logs, "configure", Mock())
    shops.new_product()
    confirmed = backup_keys.PUBLIC_KEY, key_confirmations.CONFIRMATION
    for name in (*confirmed, backup_keys.OFF_MACHINE, backup_records.LAST_BACKUP):
        metadata_rows.record(name, "")


@pytest.fixture
def disk():
    """A folder on another file system than the store's."""
    with TemporaryDirectory(dir="/dev/shm") as folder:
        yield Path(folder)


def list_alarms(app):
    return [(alarm["code"], alarm["detail"]) for alarm in app.test_client().get("/health").json["alarms"]]


def confirm(typed):
    return CliRunner().invoke(commands.backup_key, ["--confirm"], input=typed)


def save(database, target):
    return Path(saving.save(database, target, on_progress=lambda *_: None).address)


def test_a_confirmed_key_ends_the_alarm_and_the_unencrypted_chain(app, database, settings, disk):
    chain = Chain(database, settings, disk)
    assert [chain.save(backup_public_keys=()), chain.save(backup_public_keys=())] == [False, True]
    assert list_alarms(app) == [("BACKUP_KEY_UNCONFIRMED", "The backups are not encrypted.")]

    mistyped = confirm(f"{SECRET[:-1]}\n\n")
    assert (mistyped.exit_code, "mistyped" in mistyped.output, len(list_alarms(app))) == (1, True, 1)

    assert (confirm(f"{SECRET}\n").exit_code, list_alarms(app)) == (0, [])
    assert [chain.save(backup_public_keys=()), chain.save(backup_public_keys=())] == [False, True]
    assert [name.endswith(".age") for name in chain.names] == [False, False, True, True]
    assert all((disk / name).exists() for name in chain.names)
    with chain.fetch() as merged:
        assert files.verify(merged).rows > 0


def test_a_bucket_gets_backups_before_a_key_is_confirmed_but_not_the_key_of_the_shop_s_root(app, database, settings):
    with s3_mock.storage() as server:
        remote = replace(settings, **server.login)
        target = replace(Target.at(s3_mock.ADDRESS, remote), shop={"root.key": "secret"})
        saved = saving.save(database, target, on_progress=lambda *_: None)
        with fetching.fetch(s3_mock.ADDRESS, remote, bytes) as backup:
            assert (files.verify(backup).rows, files.read_shop(backup) or None) == (saved.manifest.rows, None)
        assert target.storage.read_digest(Path(saved.address).name).startswith(f"{saved.size_bytes} ")
    assert list_alarms(app) == [("BACKUP_KEY_UNCONFIRMED", "The backups are not encrypted.")]


def test_a_backup_that_stays_on_the_machine_begins_no_alarm(app, database, settings, tmp_path):
    save(database, Target.at(str(tmp_path), settings))
    assert list_alarms(app) == []


def test_a_shop_whose_sheet_is_still_here_goes_on_encrypting_with_the_alarm(database, settings, disk, monkeypatch):
    shop = replace(settings, store_address="shop.local", backup_to=str(disk), backup_public_keys=(PUBLIC,))
    monkeypatch.setattr(commands, "load", lambda: shop)
    restore_sheet.write(shop, SECRET)
    assert save(database, scheduled_backups.find_target(shop)).suffix == ".age"
    assert [alarm.code for alarm in alarms.list_open(shop)] == ["BACKUP_KEY_UNCONFIRMED"]

    done = CliRunner().invoke(commands.backup_key, input=f"{encryption.create_key()[0]}\n{SECRET}\n")

    assert "another key" in done.output
    assert (alarms.list_open(shop), backup_keys.find_alarm(shop), restore_sheet.PATH.exists()) == ([], None, False)


def test_a_key_on_a_stick_is_confirmed_by_its_file(database, settings, disk, tmp_path):
    stick = str(disk / "shop.key")
    CliRunner().invoke(commands.backup_key, [stick])
    assert not backup_keys.find_confirmed()
    assert CliRunner().invoke(commands.backup_key, ["--confirm", stick]).exit_code == 0
    download = save(database, Target.at(str(tmp_path), settings, is_recorded=False))
    with fetching.fetch(str(download), settings, Path(stick).read_bytes) as backup:
        assert (download.suffix, files.verify(backup).rows > 0) == (".age", True)


@pytest.mark.parametrize(("every_hours", "days", "overdue"), [(1, 0, 0), (1, 2, 1), (168, 2, 0)])
def test_a_store_without_a_backup_is_overdue_by_default_unless_it_is_new(
    database, settings, monkeypatch, every_hours, days, overdue
):
    created = KeyspaceAge(clocks.now() - timedelta(days=days), timedelta(days=10))
    monkeypatch.setattr(database, "keyspace_age", lambda: created)
    own = replace(settings, backup_alarm_hours=Settings().backup_alarm_hours, backup_every_hours=every_hours)
    metrics = create_app(replace(own, disk_alarm_path="/", disk_alarm_mb=10**8), database).test_client().get("/metrics")
    assert {f"store_backup_overdue {overdue}.0", "store_disk_nearly_full 1.0"} <= set(metrics.text.splitlines())


def test_a_store_keeps_its_default_folder_and_a_new_one_sets_that_aside(database, settings, tmp_path):
    own = default_backups.with_default(settings, 1)
    default_backups.prepare(own, 1)
    first = save(database, scheduled_backups.find_target(own))
    default_backups.prepare(own, 1)
    assert (first.parent, first.exists()) == (tmp_path / ".lab/backups/store-1", True)

    metadata_rows.record(backup_records.LAST_BACKUP, "")  # as in the store after a reset
    default_backups.prepare(own, 1)

    assert [path.name for path in machine_files.BACKUPS.path.glob("store-1.until-*/*.backup")] == [first.name]
    assert save(database, scheduled_backups.find_target(own)).parent == first.parent


@pytest.mark.parametrize(("backup_keep", "ages_kept"), [(7, [29]), (60, [29, 31])])
def test_a_scheduled_backup_deletes_the_folders_that_were_set_aside_long_ago(settings, backup_keep, ages_kept):
    own = default_backups.with_default(replace(settings, backup_keep=backup_keep), 1)
    default_backups.prepare(own, 1)
    folders = {}
    for days in (29, 31, 61):
        moment = (clocks.system_time() - timedelta(days)).strftime(default_backups.TIME_IN_NAME)
        folders[days] = machine_files.SET_ASIDE_BACKUPS.named("store-1", moment).path
    renamed = machine_files.SET_ASIDE_BACKUPS.named("store-1", "2020 for the accountant").path
    for folder in (*folders.values(), renamed):
        folder.mkdir()
        (folder / "shop.backup").touch()

    with scheduled_backups.scheduled(Mock(shares_backups=lambda: False), own, scheduled_backups.find_target(own)):
        until(lambda: not folders[61].exists(), "the oldest folder is deleted")

    assert [days for days, folder in folders.items() if folder.exists()] == ages_kept
    assert renamed.exists()
