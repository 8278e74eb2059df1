"""The list of erased customers and voided cards only grows, and a reader says what it could not read."""

from dataclasses import replace
from datetime import datetime
from uuid import uuid4

import pytest

from store_manager import machine_files
from store_manager.maintenance.backups import disk_marker, ending_lists, key_confirmations
from store_manager.maintenance.backups.ending_lists import Applied
from store_manager.maintenance.backups.errors import StorageFailed
from store_manager.maintenance.backups.storages import Folder
from store_manager.services.privacy import endings
from store_manager.services.privacy.endings import ErasedCustomer, VoidedCard
from store_manager.services.system import backup_records, ending_signal
from store_manager.settings import load
from tests.support.servers import s3_mock

ADA, BO, CY = (ErasedCustomer(uuid4()) for _ in range(3))
CARD = VoidedCard(uuid4(), datetime.fromisoformat("2027-01-02T03:04:05.678"), f"void {uuid4()}")


@pytest.fixture
def plain(tmp_path, monkeypatch):
    """The settings of a machine that has no list of its own."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv(machine_files.HOME_VARIABLE, raising=False)
    return load()


@pytest.fixture
def disk(tmp_path):
    (tmp_path / "disk").mkdir()
    return Folder(tmp_path / "disk")


def read(settings, disk):
    return ending_lists.read(settings, [disk.address_of("shop.backup")])


def tell(found):
    return "\n".join(ending_lists.describe(found, Applied(0, 0, [])))


def test_a_store_that_knows_less_takes_nothing_away_and_one_file_is_left(plain, disk):
    for known in ({ADA, CARD}, {ADA}, set(), {BO}):
        ending_lists.write(disk, known)
    [file] = disk.path.iterdir()
    assert file.read_text().splitlines()[1:] == sorted(map(str, (ADA, BO, CARD)))
    assert read(plain, disk) == ending_lists.Found(frozenset({ADA, BO, CARD}), [str(disk)], [])


@pytest.mark.parametrize("step", ["reading", "put", "delete"])
def test_a_machine_that_writes_between_the_steps_of_another_loses_nothing(plain, disk, monkeypatch, step):
    ending_lists.write(disk, {ADA})
    original = getattr(disk, step)

    def let_another_write_first(*arguments):
        monkeypatch.setattr(disk, step, original)
        ending_lists.write(Folder(disk.path), {BO})
        return original(*arguments)

    monkeypatch.setattr(disk, step, let_another_write_first)
    ending_lists.write(disk, {CY})
    assert read(plain, disk) == ending_lists.Found(frozenset({ADA, BO, CY}), [str(disk)], [])


@pytest.mark.parametrize("step", ["put", "delete"])
def test_a_storage_that_refuses_a_step_keeps_its_list(plain, disk, monkeypatch, step):
    def refuse(*_):
        raise StorageFailed("Locked")

    ending_lists.write(disk, {ADA})
    monkeypatch.setattr(Folder, step, refuse)
    problems = ending_lists.update(replace(plain, backup_to=str(disk)), frozenset({BO}))
    assert (read(plain, disk).endings, len(problems)) == (({ADA}, 1) if step == "put" else ({ADA, BO}, 0))


def test_a_damaged_file_counts_as_far_as_it_can_be_read_and_is_kept(plain, disk):
    ending_lists.write(disk, {ADA, CARD})
    [file] = disk.path.iterdir()
    file.write_bytes(file.read_bytes().replace(b"card ", b"\xffard "))
    ending_lists.write(disk, {BO})
    found = read(plain, disk)
    assert (found.endings, file.exists()) == ({ADA, BO}, True)
    assert f"Warning: {file} is damaged" in tell(found)


def test_a_restore_says_that_it_found_no_list_and_where_it_could_not_look(plain, disk):
    told = tell(read(replace(plain, backup_to="unplugged"), disk))
    assert "No list of erased customers and voided gift cards was found" in told
    assert "Warning: No list could be looked for in unplugged" in told


def test_without_its_disk_a_shop_keeps_the_list_on_its_machine_and_leaves_the_mount_point_empty(
    plain, disk, monkeypatch
):
    monkeypatch.setattr(backup_records, "find_file_and_failure", lambda: (None, None))
    shop = replace(plain, store_address="shop.local", backup_to=str(disk))
    disk_marker.expect_disk(str(disk))
    [problem] = ending_lists.update(shop, frozenset({ADA}))
    assert ("is missing" in problem, disk.list_names(), read(shop, disk).endings) == (True, [], {ADA})


def test_a_keeper_scans_once_for_each_signal_and_writes_as_soon_as_the_place_is_back(plain, disk, monkeypatch):
    scans = [frozenset({ADA}), frozenset({ADA, BO})]
    monkeypatch.setattr(endings, "read_all", lambda: scans.pop(0))
    monkeypatch.setattr(key_confirmations, "find_own", lambda: None)
    monkeypatch.setattr(ending_lists, "RETRY_S", 0)
    keeper = ending_lists.Keeper()

    def catch_up(signal):
        monkeypatch.setattr(ending_signal, "read", lambda: signal)
        keeper.catch_up(plain, disk)
        return read(plain, disk).endings

    disk.path.rmdir()
    assert catch_up(first := str(uuid4())) == set()
    disk.path.mkdir()
    assert [catch_up(first), catch_up(first), catch_up(str(uuid4()))] == [{ADA}, {ADA}, {ADA, BO}]


@pytest.mark.parametrize("is_locked", [False, True])
def test_the_list_grows_in_a_bucket_also_if_that_deletes_nothing(plain, is_locked):
    with s3_mock.storage() as server:
        server.refusals = {"delete": (403, b"<Error><Code>AccessDenied</Code></Error>")} if is_locked else {}
        remote = replace(plain, backup_to=s3_mock.ADDRESS, **server.login)
        assert [ending_lists.update(remote, frozenset(known)) for known in ({ADA, CARD}, {BO})] == [[], []]
        assert ending_lists.read(remote) == ending_lists.Found(frozenset({ADA, BO, CARD}), [s3_mock.ADDRESS], [])
    assert len(server.files) == 1 + is_locked
