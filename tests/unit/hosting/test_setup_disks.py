"""`store-manager setup` and the backup disk. Nothing is mounted: a link stands for the mount."""

# ruff: noqa: F811 - the fixtures are imported

import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from unittest.mock import Mock

import pytest

from store_manager.hosting.run import scheduled_backups
from store_manager.hosting.setup import folder_access, invitations, machine_checks, restore_trial
from store_manager.hosting.system import attached_disks, clock_monitor, disk_mounts, restore_sheet
from store_manager.hosting.system import systemd as units
from store_manager.maintenance.backups import disk_marker
from store_manager.maintenance.backups.errors import BackupDiskMissing
from store_manager.settings import load
from store_manager.utils import prompts
from tests.support.plugins.skips import needs_linux
from tests.unit.hosting.test_attached_disks import device
from tests.unit.hosting.test_setup import QUIET, folder, set_up, systemd  # noqa: F401 - the fixtures
from tests.unit.hosting.test_setup_backups import disk, lost  # noqa: F401 - the fixtures

pytestmark = needs_linux
MEASURE_FLUSH = machine_checks.measure_flush_s


class Machine:
    """The disks of a machine. A restart of the unit mounts the first connected disk that the unit names."""

    def __init__(self, root):
        self.root, self.connected, self.can_mount = root, {}, True

    def plug(self, name, file_system="ext4", at=None):
        (self.root / name).mkdir(exist_ok=True)
        self.connected[name] = device(name, file_system, uuid=file_system and name, label=name, at=[at])
        return self.root / name

    def unplug(self, name):
        del self.connected[name]
        disk_mounts.MOUNT_POINT.unlink(missing_ok=True)

    def list_entries(self):
        return re.search('"DISKS=(.*)"', units.read_installed(units.DISK))[1].split()

    def restart_unit(self):
        names = [entry.partition(":")[0] for entry in self.list_entries()]
        name = next((name for name in names if name in self.connected), None)
        if name and self.can_mount:
            disk_mounts.MOUNT_POINT.unlink(missing_ok=True)
            disk_mounts.MOUNT_POINT.symlink_to(self.root / name)
            for entry in self.connected.values():
                entry["mountpoints"] = [str(disk_mounts.MOUNT_POINT) if entry["uuid"] == name else None]

    def list_disks(self):
        if (started := self.root / "started" / units.DISK).exists():
            started.unlink()
            self.restart_unit()
        return attached_disks.parse(json.dumps({"blockdevices": list(self.connected.values())}))


@pytest.fixture
def machine(tmp_path, monkeypatch, systemd):  # noqa: ARG001
    machine = Machine(tmp_path)
    write_program(tmp_path / "bin/journalctl", "")
    write_program(tmp_path / "bin/findmnt", f'test "$3" = {tmp_path}/in-fstab && echo "$3"')
    monkeypatch.setattr(disk_mounts, "MOUNT_POINT", tmp_path / "mnt")
    monkeypatch.setattr(disk_mounts, "MOUNT_TIMEOUT_S", 0)
    monkeypatch.setattr(attached_disks, "_DESKTOP_FOLDERS", (tmp_path / "Desktop",))
    monkeypatch.setattr(attached_disks, "list_disks", machine.list_disks)
    return machine


def write_program(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def answer(*answers, arguments=("--name", "Chez Léa")):
    """Set up without printers, and give the default to all questions after these."""
    return set_up(*arguments, "--no-autostart", typed="\n".join(["", *answers]) + "\n" * 9)


def test_a_chosen_disk_gets_a_folder_and_a_unit_and_is_missed_when_it_is_gone(machine, folder):
    machine.plug("Blank", None)
    stick = machine.plug("Stick", "exfat")
    done = answer("2", " 1. ", "y")
    assert "1. Stick, 64 GB, exFAT" in done.output
    assert ("format it as ext4" in done.output, "No disk has the number 2" in done.output) == (True, True)
    assert load().backup_to == str(disk_mounts.MOUNT_POINT / "chez-lea-backups")
    assert (stick / "chez-lea-backups" / disk_marker.MARK).exists()
    owner = f"uid={os.getuid()},gid={os.getgid()},umask=077"
    assert machine.list_entries() == [f"Stick:exfat:nosuid,nodev,noexec,noatime,{owner}"]
    assert (units.list_units(folder), units.list_units(folder.parent)) == ([units.DISK], [])

    machine.unplug("Stick")
    disk_mounts.MOUNT_POINT.mkdir()
    done = set_up(*QUIET)
    assert (done.exit_code, "is not on this machine" in done.output) == (0, True)
    assert set_up("--backup-to", disk_mounts.MOUNT_POINT, *QUIET).exit_code == 1
    with pytest.raises(BackupDiskMissing):
        disk_marker.require_disk(scheduled_backups.find_target(load()).storage)
    assert list(disk_mounts.MOUNT_POINT.iterdir()) == []


def test_yes_mounts_nothing(machine, systemd):
    desktop = machine.plug("Desktop", at=str(machine.root / "Desktop"))
    assert set_up("--name", "Léa", "--backup-to", disk_mounts.MOUNT_POINT / "shop", *QUIET).exit_code == 1
    assert "until somebody logs in" in set_up("--name", "Léa", "--backup-to", desktop, *QUIET).output
    assert (systemd(), load().backup_to) == ([], str(desktop))


def test_a_second_disk_gets_the_same_folder_and_the_sheet_stays(machine):
    machine.plug("Monday")
    answer("1", "y")
    before, second = load(), machine.plug("Friday", "vfat")
    done = answer("1", "y")
    assert ("1. Friday" in done.output, "Monday" in done.output, load()) == (True, False, before)
    assert [entry.partition(":")[0] for entry in machine.list_entries()] == ["Friday", "Monday"]
    assert (second / "chez-lea-backups" / disk_marker.MARK).exists()


def test_a_disk_that_does_not_mount_leaves_the_former_disks(machine, folder):
    machine.plug("Monday")
    machine.can_mount = False
    assert "could not be mounted" in answer("1", "y", "none").output
    assert (units.list_units(folder), load().backup_to) == ([], "")
    machine.can_mount = True
    answer("1", "y")
    before, machine.can_mount = machine.list_entries(), False
    machine.plug("Broken")
    assert ("could not be mounted" in answer("1", "y").output, machine.list_entries()) == (True, before)


def test_an_ntfs_disk_needs_its_driver(machine, monkeypatch):
    machine.plug("Elements", "ntfs")
    with monkeypatch.context() as bare:
        bare.setattr(shutil, "which", lambda name, **_: None if name == "ntfs-3g" else "true")
        assert "apt-get install ntfs-3g" in answer("1", "y", "none").output
    write_program(machine.root / "bin/ntfs-3g", "")
    answer("1", "y")
    assert re.fullmatch(r"Elements:ntfs-3g:.*,uid=.*", *machine.list_entries())


@pytest.mark.parametrize("typed", ["1", ""], ids=["number", "folder"])
def test_backups_on_a_desktop_s_disk_keep_their_folder(machine, typed, monkeypatch):
    monkeypatch.setattr(prompts, "has_terminal", lambda: True)
    backups = machine.plug("Desktop", at=str(machine.root / "Desktop")) / "my shop"
    backups.mkdir()
    set_up("--name", "Chez Léa", "--backup-to", backups, *QUIET)
    assert "To mend that" in answer("y", typed, "y").output
    assert load().backup_to == str(disk_mounts.MOUNT_POINT / "my shop")


def test_a_disk_of_fstab_stays_where_it_is(machine, systemd):
    own = machine.plug("in-fstab", at=str(machine.root / "in-fstab"))
    answer("1")
    assert (load().backup_to, systemd()) == (str(own / "chez-lea-backups"), [])


def test_the_unit_goes_when_the_backups_go_elsewhere(machine, folder, disk):
    machine.plug("Monday")
    answer("1", "y")
    answer("y", str(disk), "", "y")
    assert (load().backup_to, units.list_units(folder)) == (str(disk), [])


def test_a_folder_of_root_becomes_the_owner_s_unless_it_has_other_files(machine, disk, systemd, monkeypatch):
    monkeypatch.setattr(os, "access", lambda path, _, **__: path != disk or bool(systemd()))
    write_program(machine.root / "bin/chown", "")
    (disk / "lost+found").mkdir()
    (disk / "passwd").touch()
    assert "Name a new folder" in answer(str(disk), "none").output
    (disk / "passwd").unlink()
    assert ("sudo chown" in set_up("--backup-to", disk, *QUIET).output, systemd()) == (True, [])
    assert "Make it yours" in answer(str(disk), "y").output
    assert (systemd()[0], load().backup_to) == (f"chown {os.getuid()}:{os.getgid()}", str(disk))


def test_a_disk_that_another_user_has_formatted_is_opened_only_after_a_yes(machine, monkeypatch):
    top = machine.plug("Private")
    top.chmod(0o700)
    monkeypatch.setattr(os, "access", lambda path, _, **__: path != disk_mounts.MOUNT_POINT or top.stat().st_mode & 1)
    assert ("sudo chmod a+x" in answer("1", "y", "n", "none").output, load().backup_to) == (True, "")
    answer("1", "y")
    assert (top.stat().st_mode & 0o777, load().backup_to) == (0o711, str(disk_mounts.MOUNT_POINT / "chez-lea-backups"))


def test_a_folder_is_created_on_another_disk_but_never_in_a_bare_mount_point(machine, monkeypatch):
    mounted, bare = machine.plug("Mounted"), machine.root / "bare"
    bare.mkdir()
    assert ("Create" in answer(f"{bare}/shop", "none").output, list(bare.iterdir())) == (False, [])
    monkeypatch.setattr(folder_access, "is_on_other_disk", lambda path: path == mounted)
    answer(f"{mounted}/shop", "y")
    assert load().backup_to == f"{mounted}/shop"


def test_a_disk_that_is_connected_late_is_listed(machine, monkeypatch):
    machine.plug("Late")
    monkeypatch.setattr(attached_disks, "list_disks", Mock(side_effect=[[], machine.list_disks()]))
    output = answer("List", "none").output
    assert output.index("answer `list`") < output.index("1. Late")


@pytest.mark.parametrize("is_trial", [False, True])
def test_a_restore_finds_the_sheet_s_folder_on_the_disk(lost, disk, machine, monkeypatch, is_trial):
    monkeypatch.setattr(restore_trial, "restore", restore := Mock())
    monkeypatch.setattr(restore_trial, "finish", Mock())
    disk.rename(machine.plug("Saved") / disk.name)
    trial = "--trial" if is_trial else "--no-trial"
    done = set_up("--restore", disk, "--key", lost[2], trial, "--no-autostart", typed="1\ny\n")
    assert (done.exit_code, restore.called, disk_mounts.is_installed()) == (0, is_trial, not is_trial), done.output
    assert load().backup_to == ("" if is_trial else str(disk_mounts.MOUNT_POINT / disk.name))
    assert not restore_sheet.PATH.exists()


def test_a_machine_that_joins_mounts_its_disk_for_the_shop_s_folder(machine, monkeypatch):
    shared = f"BACKUP_TO={disk_mounts.MOUNT_POINT}/lea-backups\n"
    monkeypatch.setattr(invitations, "join", lambda *_, **__: Path(".env").write_text(shared))
    own = machine.plug("Own")
    assert set_up("--join", "code", "--no-autostart", typed="1\ny\n").exit_code == 0
    assert (own / "lea-backups" / disk_marker.MARK).exists()


@pytest.fixture
def unit(machine):
    """The unit for the disks B and A."""
    for name in "AB":
        machine.plug(name)
        disk_mounts.add(machine.list_disks()[-1])
    return units.UNITS / units.DISK


def test_systemd_accepts_the_unit(unit):
    checked = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True, check=False)
    assert (checked.returncode, checked.stderr) == (0, "")


def test_the_unit_follows_disks_that_are_swapped_replugged_or_broken(unit, machine, tmp_path):
    """Each `sleep 2` of the unit's loop plays the next step."""
    steps = {
        "touch stranger": [],
        "touch A": ["mount A"],
        "touch B": [],
        "true": [],
        "mv A ../A1": ["detach", "mount B"],
        "mv B ../B1; touch B": ["detach", "mount B"],
        "mv B ../B2": ["detach"],
        "echo broken > B": ["mount B", "mount B"],
        ": still broken": [],
        "touch A; : again": ["mount B", "mount B", "mount A"],
    }
    devices, log = tmp_path / "by-uuid", tmp_path / "log"
    devices.mkdir()
    (tmp_path / "steps").write_text("\n".join(steps) + "\n")
    stand_ins = f"""
        mount() {{ echo "mount ${{5##*/}}" >> {log}; test ! -s "$5"; }}
        umount() {{ test $1 != --lazy || echo detach >> {log}; }}
        sleep() {{ test $1 = 2 || return 0; read -r step <&3 || exit 0; echo "$step" >> {log}; eval "$step"; }}
        exec 3< {tmp_path}/steps
    """
    script = "\n".join(re.findall("^StandardInputText=(.*)", unit.read_text(), re.MULTILINE)).replace("%%", "%")
    variables = {"DEVICES": devices, "MOUNT_POINT": tmp_path / "point", "DISKS": " ".join(machine.list_entries())}
    subprocess.run(
        ["/bin/sh"], input=stand_ins + script, text=True, cwd=devices, env=os.environ | variables, check=True
    )
    assert log.read_text().splitlines() == ["detach", *(line for step in steps for line in (step, *steps[step]))]


@pytest.mark.parametrize(
    ("flush_s", "warning"), [(0.022, None), (0.03, "30 ms to make a write safe, so each sale would wait 0.7 s")]
)
def test_a_slow_disk_is_a_warning_although_one_flush_is_far_off(monkeypatch, flush_s, warning):
    clock = Mock(now_s=0.0)
    durations_s = iter([0.4, 0.0001, *[flush_s] * 20])
    monkeypatch.setattr(machine_checks, "measure_flush_s", MEASURE_FLUSH)
    monkeypatch.setattr(machine_checks, "time", Mock(perf_counter=lambda: clock.now_s))
    monkeypatch.setattr(os, "fdatasync", lambda _: clock.configure_mock(now_s=clock.now_s + next(durations_s)))
    done = set_up("--name", "Léa", *QUIET)
    assert (done.exit_code, (warning or "Warning") in done.output) == (0, bool(warning))


@pytest.mark.parametrize(("said", "warns"), [("", True), ("NTP", False), ("NTPSynchronized", False)])
def test_a_machine_without_a_time_service_is_a_warning(monkeypatch, said, warns):
    monkeypatch.setattr(clock_monitor, "_ask_systemd", lambda name: name == said)
    done = set_up("--name", "Léa", *QUIET)
    assert (done.exit_code, "systemd-timesyncd" in done.output) == (0, warns)
