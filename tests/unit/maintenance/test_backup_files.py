"""A backup file is whole, or it is refused. A failed backup leaves the last one."""

import gzip
from datetime import UTC, datetime, timedelta

import pytest

from store_manager import clocks
from store_manager.dao.table_copies import RowCopy
from store_manager.maintenance.backups import dated_backups, files, recent_intents, saving, tables
from store_manager.maintenance.backups.errors import BackupFailed, BackupInvalid
from store_manager.models import MODELS
from store_manager.schema.tables import declared_tables

UNCHECKED = range(3, 10)
"""The flags, time and system in the header of gzip, which say nothing about the content."""


@pytest.fixture
def path(tmp_path):
    with files.writing(tmp_path / "store.backup", files.Manifest("store", "2026-01-01T00:00:00")) as writer:
        writer.add("users", (1,), [RowCopy({"name": "Zoë"}, 1, None)])
        writer.add("users", (1,), [RowCopy({"name": "Zoë\n"}, 2, None)], replaces=True)
    return tmp_path / "store.backup"


def test_only_the_named_tables_are_read(path):
    assert [len(list(files.read(path, files.verify(path), names))) for names in (["users"], ["user"], [])] == [1, 0, 0]


def test_the_last_edition_counts_and_only_the_owner_can_read_it(path):
    assert list(files.read(path, files.verify(path))) == [("users", [[{"name": "Zoë\n"}, 2, None]])]
    assert path.stat().st_mode & 0o077 == 0


def test_every_cut_and_every_damaged_byte_is_refused(path):
    whole = path.read_bytes()
    places, lines = range(len(whole)), gzip.decompress(whole).splitlines(keepends=True)
    damaged = [whole[:at] + bytes([whole[at] ^ 255]) + whole[at + 1 :] for at in places if at not in UNCHECKED]
    repacked = [gzip.compress(b"".join(lines[:kept])) for kept in range(len(lines))]
    for content in (*(whole[:at] for at in places), *damaged, *repacked):
        path.write_bytes(content)
        with pytest.raises(BackupInvalid):
            files.verify(path)


def test_a_full_disk_leaves_the_last_backup_and_nothing_else(path):
    before = path.read_bytes()
    with pytest.raises(BackupFailed, match="No space"), files.writing(path, files.Manifest("store", "")):
        raise OSError(28, "No space left on device")
    assert [one.read_bytes() for one in path.parent.iterdir()] == [before]


@pytest.mark.parametrize(("hours_ago", "is_due"), [(23, False), (25, True), (-500, True)])
def test_the_files_of_the_folder_decide_whether_a_backup_is_due(hours_ago, is_due):
    name = f"store-{clocks.now() - timedelta(hours=hours_ago):%Y-%m-%dT%H%M%SZ}.backup"
    assert dated_backups.is_due([name], "store", timedelta(hours=24)) == is_due


@pytest.mark.parametrize(
    ("now", "days"), [("2026-01-01T22:59", [1]), ("2026-01-01T23:00", [1, 2]), ("2026-01-03T08:00", [1, 2, 3])]
)
def test_an_increment_reads_each_day_since_the_last_backup_and_allows_a_clock_to_be_an_hour_ahead(travel, now, days):
    travel.to(datetime.fromisoformat(now))
    assert [one.day for one in recent_intents.list_days_since(datetime.fromisoformat("2026-01-01T12:00"))] == days


def test_a_backup_warns_only_of_tables_and_columns_that_no_model_declares(monkeypatch):
    present = {table.name: set(table.shape) for table in declared_tables(MODELS)} | {"notes": {"id"}}
    present["products"].add("colour")
    monkeypatch.setattr(tables, "list_present", lambda _: present)
    assert saving.list_unsaved(None) == ["column:products.colour", "table:notes"]


def test_thinning_keeps_what_a_kept_increment_needs():
    names = []
    for day in (1, 2, 3):
        for hour in (0, 1, 2):
            at = datetime(2026, 1, day, hour, tzinfo=UTC)
            is_full = hour == 0 and day != 2
            names.append(dated_backups.name_of("store", at) if is_full else dated_backups.name_after(names[-1], at))
    newest, *earlier = dated_backups.select(names, "store")
    assert dated_backups.Retention(2, timedelta(0)).choose_expired(newest, earlier) == [names[5], names[4]]
    assert dated_backups.Retention(1, timedelta(0)).choose_expired(newest, earlier) == names[5::-1]
