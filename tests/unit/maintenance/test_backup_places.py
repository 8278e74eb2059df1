"""Which backups are deleted, which one a restore takes, and what the operator is told about keys and storages."""

from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner
from hypothesis import given
from hypothesis import strategies as st

from store_manager.cli import main
from store_manager.errors import SettingError
from store_manager.maintenance.backups import dated_backups, encryption, fetching, files, saving
from store_manager.maintenance.backups.dated_backups import Retention
from store_manager.maintenance.backups.errors import BackupInvalid
from store_manager.maintenance.backups.targets import Target
from store_manager.settings import Settings, load

SECRET, PUBLIC = encryption.create_key()
NEW_YEAR = datetime(2026, 1, 1, tzinfo=UTC)
LOGIN = {
    "backup_s3_endpoint": "http://127.0.0.1:1",
    "backup_s3_access_key_id": "shop",
    "backup_s3_secret_access_key": "secret",
}


def named(hours, keyspace="store"):
    return dated_backups.name_of(keyspace, NEW_YEAR + timedelta(hours=hours))


def write(folder, name, began_at="2026-01-01"):
    target = Target.at(str(folder), Settings(backup_public_keys=(PUBLIC,)))
    with saving.writing(target, name, files.Manifest("store", began_at)):
        pass
    return folder / name


def read(address, key=SECRET):
    with fetching.fetch(str(address), Settings(), lambda: key if isinstance(key, bytes) else key.encode()) as backup:
        return files.verify(backup).began_at


def test_hourly_backups_thin_out_to_the_first_of_each_day():
    kept = []
    for name in map(named, range(5 * 24)):
        expired = Retention(3).choose_expired(name, kept)
        kept = [name, *(one for one in kept if one not in expired)]
    assert kept == [named(hours) for hours in (*range(119, 89, -1), 72, 48)], "30 hours, and the days' first"


def test_many_backups_in_an_hour_push_out_no_older_one():
    earlier = [named(minutes / 60) for minutes in range(99, -1, -1)]
    assert Retention(1).choose_expired(named(2), earlier) == []


def follow(previous, *minutes):
    """Return the interim increments that follow a regular backup after these minutes, newest first."""
    times = [dated_backups.time_of(previous) + timedelta(minutes=one) for one in minutes]
    return [dated_backups.name_interim(previous, at, number) for number, at in enumerate(times, 1)][::-1]


def test_interim_increments_go_after_two_hours_unless_a_younger_one_needs_them():
    old, needed = follow(named(0), 10, 20), follow(named(1), 10, 50)
    earlier = [named(3), named(2), *needed, named(1), *old, named(0)]
    assert Retention(30).choose_expired(named(3.5), earlier) == old


def test_the_last_state_before_a_long_pause_outlasts_the_next_backup():
    earlier = [*follow(named(1), 10, 20), named(1), named(0)]
    assert Retention(1).choose_expired(named(90_000), earlier) == []


def test_a_backup_with_a_wrong_clock_deletes_no_more_than_another():
    earlier = [named(hours) for hours in (72, 48, 24, 0)]
    for hours in (96, 90_000, -90_000):
        assert set(Retention(4).choose_expired(named(hours), earlier)) <= {named(0)}


@pytest.mark.slow
@given(st.text(min_size=1).filter(lambda text: text != ".age"))
def test_a_file_with_any_other_name_is_not_ours(text):
    names = [named(0) + text, text + named(0), named(0, "store_2"), named(1) + ".age"]
    assert dated_backups.select(names, "store") == [named(1) + ".age"]


def test_a_restore_from_the_folder_above_the_backups_names_their_folders(tmp_path):
    present, former, photos = (tmp_path / name for name in ("store-1", "store-1.until-2026", "photos"))
    for folder, name in ((present, named(1)), (former, named(0)), (photos, "lamp.png")):
        folder.mkdir()
        (folder / name).touch()
    with pytest.raises(BackupInvalid) as refusal:
        read(tmp_path)
    assert refusal.value.message.endswith(f"Name a folder that has some: {present}, {former}")


def test_a_restore_of_an_older_backup_names_the_newest_one_and_not_the_end_of_its_own_chain(tmp_path):
    older, newest = write(tmp_path, named(0), "older"), write(tmp_path, named(2), "newest")
    (tmp_path / dated_backups.name_after(named(0), NEW_YEAR + timedelta(hours=1))).touch()
    for backup, later in ((older, str(newest)), (newest, "")):
        with fetching.fetch(str(backup), Settings(), SECRET.encode) as opened:
            assert opened.later_backup == later


def test_a_restore_takes_the_newest_backup_and_never_an_older_one_unasked(tmp_path):
    with pytest.raises(BackupInvalid, match="has no dated backup"):
        read(tmp_path)
    write(tmp_path, named(0), "older")
    newest = write(tmp_path, named(1) + ".age", "newest")
    assert read(tmp_path) == "newest"
    whole = newest.read_bytes()
    for length in range(1, len(whole), 7):
        newest.write_bytes(whole[:length])
        with pytest.raises(BackupInvalid, match=f"{newest.name} is truncated"):
            read(tmp_path)
    write(tmp_path, named(0, "other"))
    with pytest.raises(BackupInvalid, match="several keyspaces"):
        read(tmp_path)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_a_key_is_read_as_any_editor_saves_it(tmp_path, encoding):
    text = f"# clé du magasin\r\n{encryption.create_key()[0]}\r\n  {SECRET.lower()} \r\n"
    assert read(write(tmp_path, "a"), text.encode(encoding))


@pytest.mark.parametrize(
    ("key", "message"),
    [(encryption.create_key()[0], "for another key"), (SECRET[:-1], "mistyped"), (PUBLIC, "not a secret key")],
    ids=["another", "cut", "public"],
)
def test_a_wrong_key_is_explained(tmp_path, key, message):
    with pytest.raises(BackupInvalid, match=message):
        read(write(tmp_path, "a"), key)


def test_a_secret_key_in_the_place_of_the_public_one_is_refused_and_not_shown(tmp_path):
    (tmp_path / ".env").write_text(f"BACKUP_PUBLIC_KEYS={SECRET}")
    with pytest.raises(SettingError, match="BACKUP_PUBLIC_KEYS") as refused:
        load(tmp_path)
    assert SECRET not in refused.value.message


@pytest.mark.parametrize("missing", LOGIN)
def test_a_missing_setting_of_a_storage_is_named(monkeypatch, missing):
    built = []
    monkeypatch.setattr("obstore.store.S3Store", lambda *_, **options: built.append(options))
    given = {name: value for name, value in LOGIN.items() if name != missing}
    with pytest.raises(SettingError, match=missing.upper()):
        Target.at("s3://backups/shop", Settings(**given))
    assert not built  # a client without a login would look for one in a cloud


def test_a_new_key_is_private_fits_its_public_key_and_replaces_no_other(tmp_path):
    file = tmp_path / "shop.key"
    printed = CliRunner().invoke(main, ["backup-key", str(file)]).output
    content = file.read_bytes()
    [key] = encryption.parse_secret_keys(content)
    assert f"BACKUP_PUBLIC_KEYS={key.to_public()}\n" in printed
    assert (str(key) in printed, file.stat().st_mode & 0o077) == (False, 0)
    assert (CliRunner().invoke(main, ["backup-key", str(file)]).exit_code, file.read_bytes()) == (1, content)
