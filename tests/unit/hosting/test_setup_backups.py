"""The backups of `store-manager setup`, its sheet, and what `--restore` does around the rows."""

import gzip
import re
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import Mock

import pytest

from store_manager import clocks
from store_manager.hosting.network import shop_certificates
from store_manager.hosting.run import local_nodes, scheduled_backups, startup
from store_manager.hosting.system import backup_identity, restore_sheet
from store_manager.maintenance.backups import dated_backups, encryption, files, saving
from store_manager.maintenance.backups.targets import Target
from store_manager.settings import load
from tests.support.hosting.sheets import encrypt_for_sheet
from tests.unit.hosting.test_setup import QUIET, folder, read_files, set_up  # noqa: F401 - the fixture


@pytest.fixture
def disk(tmp_path):
    (tmp_path / "my disk").mkdir()
    return tmp_path / "my disk"


def write_backup(target):
    name = dated_backups.name_of("store_manager", clocks.now()) + (encryption.SUFFIX if target.recipients else "")
    with saving.writing(target, name, files.Manifest("store_manager", clocks.now().isoformat())):
        return target.storage.path / name


@pytest.fixture
def lost(disk, tmp_path, monkeypatch):
    """Lose a shop, and go to an empty folder. Give its settings, its root and its sheet."""
    restore_sheet.PATH.with_name(".env").write_text("HTTP_PORT=7443\nPRINTERS=front=192.168.1.30\n")
    set_up("--name", "Léa", "--backup-to", disk, *QUIET)
    encrypt_for_sheet(Path.cwd())
    settings = load()
    write_backup(scheduled_backups.find_target(settings))
    kept = settings, shop_certificates.read_root(settings), restore_sheet.PATH.absolute()
    (tmp_path / "new").mkdir()
    monkeypatch.chdir(tmp_path / "new")
    monkeypatch.setattr(local_nodes, "running", lambda settings, _: nullcontext(settings))
    monkeypatch.setattr(startup, "restore_shop", lambda *_, **__: None)
    return kept


def read_key(sheet):
    return re.search(r"AGE-SECRET-KEY-\w+", sheet.read_text())[0]


def test_the_secret_key_is_only_on_the_sheet_and_leaves_with_it(disk, tmp_path):
    done = set_up("--name", "Léa", "--no-autostart", typed=f"\n{disk}/missing\n {disk} \n\n")
    key = read_key(restore_sheet.PATH)
    assert ("can't be read" in done.output, key in done.output) == (True, False)
    assert (restore_sheet.PATH.stat().st_mode & 0o777, load().backup_to, list(disk.iterdir())) == (
        0o600,
        str(disk),
        [disk / ".store-manager"],
    )
    set_up("--backup-to", disk, *QUIET)
    assert read_key(restore_sheet.PATH) == key
    assert load().backup_public_keys == (), "a key that may die with the disk encrypts nothing"
    assert "is deleted" in set_up("--no-autostart", typed=f"\n\n{key}\n").output
    assert load().backup_public_keys == (str(encryption.parse_secret_keys(key.encode())[0].to_public()),)
    assert not [path for path, content in read_files(tmp_path).items() if key.encode() in content]


def test_a_new_sheet_leaves_the_former_one_valid(disk):
    set_up("--name", "Léa", "--backup-to", disk, *QUIET)
    set_up("--no-autostart", typed=f"\n\n{read_key(restore_sheet.PATH)}\n")
    [former] = load().backup_public_keys
    set_up("--backup-to", disk, *QUIET)
    new = restore_sheet.find_public_key()
    set_up("--no-autostart", typed=f"\n\n{read_key(restore_sheet.PATH)}\n")
    assert load().backup_public_keys == (former, new)


@pytest.mark.parametrize(
    ("answer", "refusal"),
    [
        ("y", "not a secret key"),
        (encryption.create_key()[0], "another key"),
        ("./restore-sheet.txt", "on the store's own disk"),
        ("/media/none/sheet.txt", "can't be read"),
    ],
    ids=["yes", "another key", "the sheet itself", "no file"],
)
def test_only_a_real_copy_confirms_the_key(disk, answer, refusal):
    set_up("--name", "Léa", "--backup-to", disk, *QUIET)
    assert refusal in set_up("--no-autostart", typed=f"\n\n{answer}\n\n").output
    assert (load().backup_public_keys, restore_sheet.PATH.exists()) == ((), True)


@pytest.mark.parametrize("has_backups", [False, True])
def test_a_copy_on_a_stick_confirms_the_key_unless_the_backups_are_there_too(disk, has_backups):
    with TemporaryDirectory(dir="/dev/shm") as stick:
        set_up("--name", "Léa", "--backup-to", stick if has_backups else disk, *QUIET)
        copy = restore_sheet.PATH.copy_into(Path(stick))
        set_up("--no-autostart", typed=f"\n\n{copy}\n\n")
    assert bool(load().backup_public_keys) is not has_backups


def test_the_sheet_names_the_repository_without_its_password(disk, tmp_path, monkeypatch):
    (tmp_path / ".git").mkdir()
    (tmp_path / ".git/config").write_text('[remote "origin"]\nurl = https://lea:word@git.example/store.git\n')
    monkeypatch.setattr(restore_sheet, "__file__", str(tmp_path / "store_manager/hosting/system/restore_sheet.py"))
    set_up("--name", "Léa", "--backup-to", disk, *QUIET)
    assert "git clone https://git.example/store.git store-manager" in restore_sheet.PATH.read_text()


def test_an_owner_who_declines_is_told_the_risk():
    assert set_up("--name", "Léa", *QUIET).output.count("a dead disk costs") == 1
    assert not restore_sheet.PATH.exists()


def test_a_plain_backup_never_has_the_root(disk):
    set_up("--name", "Léa", "--backup-to", disk, *QUIET)
    plain = write_backup(replace(scheduled_backups.find_target(load()), recipients=()))
    assert b"PRIVATE KEY" not in gzip.decompress(plain.read_bytes())
    assert backup_identity.read(plain) is None


def test_the_sheet_brings_back_the_name_the_port_and_the_root(lost, disk):
    settings, root, sheet = lost
    key = read_key(sheet).lower()
    done = set_up("--restore", disk, "--no-autostart", typed=f"{key[:-1]}\n{key[:30]} {key[30:]}\n")
    assert ("mistyped" in done.output, done.exit_code) == (True, 0), done.output
    assert (load(), shop_certificates.read_root(load()).fingerprint) == (settings, root.fingerprint)
    assert not restore_sheet.PATH.exists()


def test_a_shop_that_comes_back_from_an_unencrypted_backup_keeps_the_place_and_gets_a_sheet(lost, disk, monkeypatch):
    [encrypted] = disk.glob("*.age")
    encrypted.unlink()
    write_backup(Target.at(str(disk), replace(lost[0], backup_public_keys=())))
    monkeypatch.setattr(startup, "restore_shop", lambda *_, **__: Path(".lab/store-1").mkdir())
    done = set_up("--restore", disk, "--name", "Léa", *QUIET)
    assert (done.exit_code, load().backup_to, restore_sheet.PATH.exists()) == (0, str(disk), True), done.output


def test_a_new_shop_does_not_take_the_folder_of_the_lost_one(lost, disk, tmp_path):  # noqa: ARG001
    done = set_up("--name", "Léa", "--backup-to", disk, *QUIET)
    assert (done.exit_code, "setup --restore" in done.output, read_files(tmp_path / "new")) == (1, True, {})


def test_a_shop_that_may_have_sales_makes_way_only_if_the_owner_says_so(lost, disk, tmp_path, monkeypatch):
    monkeypatch.setattr(local_nodes, "may_have_sales", lambda _: True)
    (tmp_path / "new/.lab/store-1").mkdir(parents=True)
    (tmp_path / "new/.lab/store-1/rows").write_text("sales")
    before, arguments = read_files(tmp_path / "new"), ("--restore", disk, "--key", lost[2])
    assert (set_up(*arguments, *QUIET).exit_code, read_files(tmp_path / "new")) == (1, before)
    assert set_up(*arguments, "--no-autostart", typed="y\n").exit_code == 0
    assert [path.read_text() for path in tmp_path.glob("new/.lab/store-1.until-*/rows")] == ["sales"]


def test_the_restore_gets_the_operator_s_choices(lost, disk, monkeypatch):
    monkeypatch.setattr(startup, "restore_shop", restore := Mock())
    choices = ("--keep-keys", "--confirm", "0001_mine", "--skip", "table:old")
    assert set_up("--restore", disk, "--key", lost[2], *choices, *QUIET).exit_code == 0
    assert restore.call_args.args[3:] == (("0001_mine",), ("table:old",))
    assert restore.call_args.kwargs == {"keep_keys": True}
