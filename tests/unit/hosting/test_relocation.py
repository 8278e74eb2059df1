"""A setup in a folder that opens only at login, with stand-ins for the kernel's tables, systemd and `make`."""

import os
import struct
import sys
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import click
import pytest
from click.testing import CliRunner

from store_manager.cli import main
from store_manager.hosting.run import turns
from store_manager.hosting.setup import relocation, wizard
from store_manager.hosting.system import login_folders, systemd, version_switch
from store_manager.settings.names import NAMES
from store_manager.utils.prompts import Questions
from tests.support.plugins.skips import needs_linux

pytestmark = needs_linux

PROGRAMS = {
    "sudo": 'shift; exec "$@"',
    "systemctl": 'test "$1" != is-active -a "$1" != is-failed || test -n "$IS_ACTIVE"',
    "make": 'test -z "$NO_NETWORK" && mkdir "$3/.venv" && touch "$3/.venv/new"',
}


class Restarted(Exception):
    """The setup has begun again, as this command."""


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """A clone with data in a home folder. `mount` adds a line to the table of mounts."""
    home, devices = tmp_path / "léa b", tmp_path / "block"
    clone, target = home / "shop", tmp_path / "srv" / "store-manager"
    files = {
        ".env": f"STORE_CERTIFICATES='{clone}/.lab/certificates'\n",
        ".lab/sales": "12",
        ".venv/old": "",
        "code": "",
    }
    for name, text in files.items():
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        (clone / name).write_text(text)
    for name, kind in {"dm-0": "CRYPT-LUKS2-1a2b-home", "dm-1": "LVM-3c4d", "dm-2": "LVM-5e6f"}.items():
        (devices / name / "dm").mkdir(parents=True)
        (devices / name / "dm" / "uuid").write_text(kind)
    (devices / "dm-1" / "slaves").mkdir()
    (devices / "dm-1" / "slaves" / "dm-0").symlink_to(devices / "dm-0")
    (tmp_path / "bin").mkdir()
    for name, script in PROGRAMS.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / "bin" / name).chmod(0o755)

    def mount(file_system, source, point=home, root="/"):
        with login_folders.MOUNTS.open("a") as table:
            table.write(f"31 1 0:42 {root} {escape(point)} rw shared:7 - {file_system} {source} rw\n")

    def restart(_program, command, environment):
        raise Restarted(command, environment.get("LAB_HOME"))

    for name in (*NAMES, "LAB_HOME", "LAB_NETWORK", "SUDO_USER"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    monkeypatch.chdir(clone)
    monkeypatch.setattr(login_folders, "MOUNTS", tmp_path / "mountinfo")
    monkeypatch.setattr(login_folders, "FSTAB", tmp_path / "fstab")
    monkeypatch.setattr(login_folders, "BLOCK_DEVICES", devices)
    monkeypatch.setattr(relocation, "CHECKOUT", clone)
    monkeypatch.setattr(relocation, "TARGET", target)
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(sys, "base_prefix", str(tmp_path / "python"))
    monkeypatch.setattr(sys, "argv", ["store-manager", "setup", "--name", "Léa"])
    monkeypatch.setattr(os, "execve", restart)
    monkeypatch.setattr(os, "sync", Mock())
    mount("ext4", "/dev/sda2", "/")
    return SimpleNamespace(home=home, clone=clone, target=target, mount=mount)


def escape(path):
    return str(path).replace(" ", r"\040")


def leave(*, is_running=False, restores=False):
    relocation.leave_login_folder(Questions(is_asking=False), is_running=is_running, restores=restores)


def has_stayed(machine):
    return not machine.clone.is_symlink() and (machine.clone / ".lab/sales").read_text() == "12"


@pytest.mark.parametrize(
    ("file_system", "source", "root", "options_in_fstab", "expected"),
    [
        ("ecryptfs", "/home/.ecryptfs/lea/.Private", "/", None, "eCryptfs"),
        ("fuse.gocryptfs", "/home/lea.cipher", "/", None, "gocryptfs"),
        ("btrfs", "/dev/sda2", "/home/lea.homedir", None, "systemd-homed"),
        ("ext4", "/dev/dm-0", "/", None, "LUKS"),
        ("ext4", "/dev/dm-0", "/", "noauto,user", "LUKS"),
        pytest.param("ext4", "/dev/dm-1", "/", None, "LUKS", id="a logical volume on LUKS"),
        pytest.param("ext4", "/dev/dm-0", "/", "defaults", None, id="LUKS that opens at boot"),
        pytest.param("ext4", "/dev/dm-2", "/", None, None, id="a plain logical volume"),
    ],
)
def test_a_mount_shows_whether_it_waits_for_a_login(machine, file_system, source, root, options_in_fstab, expected):
    machine.mount(file_system, source, root=root)
    if options_in_fstab:
        login_folders.FSTAB.write_text(f"{source} {escape(machine.home)} {file_system} {options_in_fstab} 0 2\n")
    assert login_folders.find_protection(machine.clone) == expected
    assert login_folders.find_protection(machine.target) is None


def test_a_system_that_is_encrypted_as_a_whole_opens_at_boot(machine):
    machine.mount("btrfs", "/dev/dm-0", "/")
    machine.mount("btrfs", "/dev/dm-0", root="/@home")
    leave()
    assert has_stayed(machine)


def test_fscrypt_shows_in_the_flags_also_of_a_folder_that_is_yet_to_be_made(machine, monkeypatch):
    def read_flags(descriptor, *_):
        is_home = os.path.samestat(os.fstat(descriptor), machine.home.stat())
        return struct.pack("Q", 0x80800 if is_home else 0x80000)

    assert login_folders.find_protection(machine.clone) is None
    monkeypatch.setattr(login_folders.fcntl, "ioctl", read_flags)
    assert login_folders.find_protection(machine.clone / "new") == "fscrypt"
    assert login_folders.find_protection(machine.target) is None


def test_the_setup_moves_the_store_with_its_data_and_goes_on_there(machine, monkeypatch):
    for name in ("launcher", "presence", "machine_checks", "_Wizard"):  # the later steps would use the network
        monkeypatch.setattr(wizard, name, Mock())
    wizard.launcher.Store().is_running.return_value = False
    machine.mount("ecryptfs", "private")
    done = CliRunner().invoke(main, ["setup", "--name", "Léa", "--yes"])
    assert done.exception.args == ([f"{machine.target}/.venv/bin/store-manager", "setup", "--name", "Léa"], None)
    assert "(eCryptfs)" in done.output
    files = {str(path.relative_to(machine.target)) for path in machine.target.rglob("*") if path.is_file()}
    assert files == {".env", ".lab/sales", ".venv/new", "code"}
    assert (machine.target / ".env").read_text() == f"STORE_CERTIFICATES='{machine.target}/.lab/certificates'\n"
    assert machine.target.stat().st_mode & 0o777 == 0o700
    assert (list(machine.home.iterdir()), machine.clone.readlink()) == ([machine.clone], machine.target)
    assert Path.cwd() == machine.target


def test_the_next_setup_gets_the_answer_about_a_trial_and_the_new_place_of_the_data(machine, monkeypatch):
    machine.mount("ecryptfs", "private")
    monkeypatch.setenv("LAB_HOME", str(machine.clone / ".lab"))
    with pytest.raises(Restarted) as restarted:
        leave(restores=True)
    command, data = restarted.value.args
    assert (command[-1], data) == ("--no-trial", str(machine.target / ".lab"))


def test_a_failed_move_leaves_the_shop_and_begins_again(machine, monkeypatch):
    machine.mount("ecryptfs", "private")
    monkeypatch.setenv("NO_NETWORK", "1")
    with pytest.raises(click.ClickException, match="could not be installed"):
        leave()
    assert has_stayed(machine)
    (machine.clone / "code").unlink()
    monkeypatch.delenv("NO_NETWORK")
    with pytest.raises(Restarted):
        leave()
    assert {path.name for path in machine.target.iterdir()} == {".env", ".lab", ".venv"}


def test_another_shop_in_the_target_is_left_alone(machine):
    machine.mount("ecryptfs", "private")
    machine.target.mkdir(parents=True)
    (machine.target / ".env").write_text("theirs")
    with pytest.raises(click.ClickException, match="is in use"):
        leave()
    assert (has_stayed(machine), (machine.target / ".env").read_text()) == (True, "theirs")


def test_a_shop_under_its_unit_stops_for_the_move_only_when_it_can_be_spared(machine, monkeypatch):
    machine.mount("ecryptfs", "private")
    unit = systemd.UNITS / systemd.NAME
    unit.write_text(systemd.describe(machine.clone, machine.clone / ".lab", 1))
    monkeypatch.setenv("IS_ACTIVE", "1")
    monkeypatch.setattr(version_switch, "is_store_running", unit.exists)
    monkeypatch.setattr(turns, "taking_turn", lambda _: nullcontext(turns.Turn("Machine 2 does not work.")))
    with pytest.raises(click.ClickException, match=r"not moved\. Machine 2"):
        leave(is_running=True)
    assert (has_stayed(machine), unit.exists()) == (True, True)
    monkeypatch.setattr(turns, "taking_turn", lambda _: nullcontext(turns.Turn()))
    with pytest.raises(Restarted):
        leave(is_running=True)
    assert not unit.exists()


def test_a_store_in_a_terminal_is_not_moved(machine):
    machine.mount("ecryptfs", "private")
    with pytest.raises(click.ClickException, match="Ctrl-C"):
        leave(is_running=True)
    assert not machine.target.exists()


def test_a_python_in_the_home_folder_is_refused_with_the_step(machine, monkeypatch):
    machine.mount("ecryptfs", "private")
    monkeypatch.setattr(sys, "base_prefix", str(machine.home / "python3.14"))
    with pytest.raises(click.ClickException, match="make setup PYTHON=/opt/python/"):
        leave()
    assert not machine.target.exists()


def test_data_that_lie_apart_in_the_home_folder_are_refused_with_the_step(machine, monkeypatch, tmp_path):
    machine.mount("ecryptfs", "private")
    monkeypatch.chdir(tmp_path / "bin")
    monkeypatch.setenv("LAB_HOME", str(machine.clone / ".lab"))
    with pytest.raises(click.ClickException, match=f"sudo mv -T '.*' {machine.target}-data"):
        leave()


def test_autostart_writes_no_unit_that_would_not_start(machine, tmp_path):
    machine.mount("ecryptfs", "private")
    done = CliRunner().invoke(main, ["autostart", "--output", str(tmp_path / "unit")])
    assert (done.exit_code != 0, "make setup" in done.output, (tmp_path / "unit").exists()) == (True, True, False)
