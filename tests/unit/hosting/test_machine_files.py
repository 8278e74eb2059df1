"""The machine's files have the paths and contents of version 1.4.0, and only their module builds those paths."""

import ast
import errno
import os
import re
import stat
import sys
from datetime import datetime
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner
from structlog.testing import capture_logs

import store_manager
from store_manager import machine_files
from store_manager.cli import main
from store_manager.hosting import private_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.node.cluster_file import ClusterRecord
from store_manager.hosting.system import version_switch
from store_manager.machine_files import DECLARED, File, Folder, PrivateFile, Reset
from store_manager.utils import durable_files
from store_manager.utils.clock_records import ClockRecord

PACKAGE = Path(store_manager.__file__).parent

RELEASED_PATHS = {
    "STORE_FOLDER": ".",
    "ENV_FILE": ".env",
    "RESTORE_SHEET": "restore-sheet.txt",
    "UPGRADE": ".upgrade",
    "NEXT_VERSION": ".upgrade/next",
    "FORMER_VERSION": ".upgrade/before",
    "PAUSE_LOCK": ".upgrade/pause",
    "UPGRADE_LOCK": ".upgrade/upgrading",
    "UNFINISHED_SWITCH": ".upgrade/switch.py",
    "HOME": ".lab",
    "JARS": ".lab/jars",
    "JARS_LOCK": ".lab/jars/.lock",
    "JAVA": ".lab/jars/openjdk-{}-{}",
    "CLASS_ARCHIVE": ".lab/jars/classes.jsa",
    "FORMER_CERTIFICATES": ".lab/certificates/{}.until-{}",
    "CLOCK_LOCK": ".lab/.clock.lock",
    "RESTORE_TRIAL": ".lab/restore-trial",
    "RESCUE_KEY": ".lab/rescue.key",
    "BACKUPS_BEFORE_UPGRADE": ".lab/before-upgrade",
    "BACKUPS": ".lab/backups",
    "DEFAULT_BACKUPS": ".lab/backups/{}",
    "SET_ASIDE_BACKUPS": ".lab/backups/{}.until-{}",
    "ENDING_LISTS": ".lab/erased",
    "DATED_COPY": ".lab/copy-{}",
    "SET_ASIDE_SHOP": ".lab/store-{}.until-{}",
    "TRIAL_HOME": ".lab/upgrade-trial",
    "TRIAL_FINDINGS": ".lab/findings",
    "DATABASE_OUTAGE": ".lab/alarms/database-outage",
    "NODE_OUTAGE": ".lab/alarms/node-outage",
    "SHORT_ADDRESS_SERVED": ".lab/alarms/short-address",
    "CERTIFICATES": ".lab/certificates",
    "SHARED_CERTIFICATE": ".lab/certificates/{}.crt",
    "ADDRESS_CERTIFICATES": ".lab/certificates/{}",
    "ROOT_CERTIFICATE": ".lab/certificates/{}/root.crt",
    "ROOT_KEY": ".lab/certificates/{}/root.key",
    "SERVER_CERTIFICATE": ".lab/certificates/{}/server.pem",
    "CLUSTER": ".lab/{}",
    "SHOP": ".lab/store-{}",
    "CLUSTER_RECORD": ".lab/store-{}/cluster.json",
    "CLUSTER_LOCK": ".lab/store-{}/.lock",
    "NO_SALES": ".lab/store-{}/no-sales",
    "RESUMED": ".lab/store-{}/resumed",
    "CLOCK": ".lab/store-{}/clock",
    "REWRITING": ".lab/store-{}/rewriting",
    "REWRITTEN_ROWS": ".lab/store-{}/rewriting/rows.gz",
    "NODE_BEFORE_REWRITE": ".lab/store-{}/rewriting/former",
    "REPLACED_NODE": ".lab/store-{}/rewriting/replaced",
    "FORMER_NODE": ".lab/store-{}/former-node-{}",
    "FORMER_NODE_LOG": ".lab/store-{}/former-node.log",
    "OUTDATED_NODE": ".lab/store-{}/outdated-{}",
    "NODE": ".lab/store-{}/node{}",
    "NODE_PROCESS": ".lab/store-{}/node{}/process.json",
    "NODE_STOPPED": ".lab/store-{}/node{}/stopped",
    "NODE_INVENTORY": ".lab/store-{}/node{}/inventory",
    "DAMAGED_FILES": ".lab/store-{}/node{}/damaged",
    "MACHINES": ".lab/machines",
    "CONNECTION": ".lab/machines/connection.env",
    "MEMBERSHIP": ".lab/machines/membership.json",
    "MACHINE_STATES": ".lab/machines/state.json",
    "AUTHORITY": ".lab/machines/nodes.crt",
    "AUTHORITY_KEY": ".lab/machines/nodes.key",
    "MACHINE_KEY": ".lab/machines/machine.pem",
    "NODE_KEY": ".lab/machines/node.pem",
    "SUPERSEDED": ".lab/machines/superseded",
    "NOTES": ".lab/alarms",
    "ALARM": ".lab/alarms/{}",
    "ALARM_MAILED": ".lab/alarms/{}.mailed",
    "LANGUAGE": ".lab/alarms/language",
    "SHOP_ADDRESS": ".lab/alarms/store-{}",
    "SHOP_PORT": ".lab/alarms/port",
    "WAS_MEMBER": ".lab/alarms/was-member",
    "RESTORED_AT": ".lab/alarms/restored-at",
    "NEW_GENERATION": ".lab/alarms/new-generation",
    "AUDIT_DUE": ".lab/alarms/audit-due",
    "AUDIT_ATTEMPTS": ".lab/alarms/audit-attempts",
    "ACCEPTED_FINDINGS": ".lab/alarms/accepted-findings",
    "BACKUP_FOLDER": ".lab/alarms/backup-folder",
    "BACKUP_MOUNT_POINT": ".lab/alarms/backup-mount-point",
    "NEWEST_BACKUP_DIGEST": ".lab/alarms/backup-newest-digest",
    "BACKUP_DAMAGE_FOUND": ".lab/alarms/backup-damage-found",
    "NEWEST_BACKUP": ".lab/alarms/backup-newest",
    "BACKUP_BEFORE_AUDIT": ".lab/alarms/backup-audited",
    "BACKUP_BEFORE_PASSED_AUDIT": ".lab/alarms/backup-sound",
    "BACKUPS_KEPT_FOR_GOOD": ".lab/alarms/backups-kept",
}

NIGHT = datetime.fromisoformat("2027-01-02 03:00")

RELEASED_CONTENTS = {
    "LANGUAGE": ("fr", "fr"),
    "WAS_MEMBER": ("", ""),
    "RESTORED_AT": ("2026-06-01T00:00:00", "2026-06-01T00:00:00"),
    "AUDIT_ATTEMPTS": (3, "|||"),
    "AUDIT_DUE": (NIGHT, "2027-01-02T03:00:00"),
    "BACKUP_DAMAGE_FOUND": (NIGHT.replace(microsecond=6), "2027-01-02T03:00:00.000006"),
    "BACKUPS_KEPT_FOR_GOOD": (["/disk/a.backup", "/disk/b.backup"], "/disk/a.backup\n/disk/b.backup\n"),
    "ACCEPTED_FINDINGS": ([], ""),
    "TRIAL_FINDINGS": (["A here", "B there"], "A here\nB there"),
    "DAMAGED_FILES": (["data/shop/t/nb-1-big-Data.db"], "data/shop/t/nb-1-big-Data.db\n"),
    "NODE_PROCESS": ({"pid": 7}, '{"pid": 7}'),
    "CLUSTER_RECORD": ({"nodes": 1, "network": "127.0.0"}, '{"nodes": 1, "network": "127.0.0"}'),
    "MACHINE_STATES": ({"members": [], "step": "waiting"}, '{"members": [], "step": "waiting"}'),
    "MEMBERSHIP": ({"machine_id": "id1"}, '{\n  "machine_id": "id1"\n}'),
    "NODE_INVENTORY": (
        {"parts": {}, "segments": {}, "is_settled": True},
        '949756641 {"is_settled": true, "parts": {}, "segments": {}}',
    ),
    "CLOCK": (
        ClockRecord(100, 5),
        (
            '1524557589 {"seen_s": 100, "uptime_s": 5, "written_s": 0, "leaps": [], "doubted_s": 0, "doubt_left_s": 0, '
            '"wrong_spans": [], "set_back_from_s": 0, "repairs_due": 0}'
        ),
    ),
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("LAB_HOME", raising=False)
    return tmp_path


def test_every_path_is_the_released_one():
    assert {name: os.path.relpath(entry.path) for name, entry in DECLARED.items()} == RELEASED_PATHS


def test_the_home_is_looked_up_at_each_use(folder, monkeypatch):
    monkeypatch.setenv("LAB_HOME", "elsewhere")
    assert machine_files.LANGUAGE.path == Path("elsewhere/alarms/language")
    assert machine_files.NODE_KEY.path == folder / "elsewhere/machines/node.pem"
    assert machine_files.CONNECTION.find_path(Path("/shop")) == Path("/shop/elsewhere/machines/connection.env")
    monkeypatch.setenv("LAB_HOME", "")
    assert machine_files.HOME.path == Path(".lab")


@pytest.mark.parametrize("name", RELEASED_CONTENTS)
def test_a_file_has_the_released_content(folder, name):
    file = DECLARED[name].inside(folder)
    value, content = RELEASED_CONTENTS[name]
    file.write(value)
    assert file.path.read_text(encoding="utf-8") == content
    assert file.read() == value


@pytest.mark.parametrize("name", ["AUDIT_DUE", "MEMBERSHIP", "NODE_INVENTORY", "CLOCK"])
def test_a_missing_or_damaged_file_has_no_value(folder, name):
    file = DECLARED[name].inside(folder)
    assert file.find() is None
    file.path.write_text("1 {}", encoding="utf-8")
    assert file.find() is None


@pytest.mark.parametrize("name", RELEASED_CONTENTS)
def test_only_a_durable_file_is_flushed_and_only_a_private_one_is_hidden(folder, monkeypatch, name):
    file = DECLARED[name].inside(folder)
    monkeypatch.setattr(os, "fsync", fsync := Mock())
    file.write(RELEASED_CONTENTS[name][0])
    assert fsync.called == file.is_durable
    if file.is_durable:
        assert stat.S_IMODE(file.path.stat().st_mode) == (0o600 if isinstance(file, PrivateFile) else 0o644)


def test_only_what_the_store_can_do_without_may_be_lost_in_a_power_cut():
    assert {name for name, entry in DECLARED.items() if isinstance(entry, File) and not entry.is_durable} == {
        *("TRIAL_FINDINGS", "NODE_PROCESS", "ALARM", "ALARM_MAILED", "LANGUAGE", "SHOP_ADDRESS", "WAS_MEMBER"),
        *("AUDIT_DUE", "AUDIT_ATTEMPTS", "BACKUP_FOLDER", "BACKUP_MOUNT_POINT", "NEWEST_BACKUP_DIGEST"),
        *("BACKUP_DAMAGE_FOUND", "SHOP_PORT"),
    }


def test_on_a_full_disk_a_note_is_logged_and_a_private_file_is_refused(monkeypatch):
    monkeypatch.setattr(durable_files, "write", Mock(side_effect=OSError(errno.ENOSPC, "No space left on device")))
    with capture_logs() as events:
        machine_files.RESTORED_AT.write_or_log("2026-06-01T00:00:00")
    assert [(event["event"], event["path"]) for event in events] == [
        ("alarm_note_not_written", ".lab/alarms/restored-at")
    ]
    with pytest.raises(DeploymentInvalid, match=r"^\.env can't be written: No space left on device\.$"):
        private_files.write(machine_files.ENV_FILE, "")


def path_in_shop(entry, nodes):
    """Give the path of a declaration, with the number of nodes for each part of a name. Any other cluster is `lab`."""
    return Path(".lab/lab") if entry is machine_files.CLUSTER else Path(str(entry.path).replace("{}", str(nodes)))


def create_everything(nodes):
    for entry in DECLARED.values():  # a folder is declared before its content
        if isinstance(entry, Folder):
            path_in_shop(entry, nodes).mkdir(exist_ok=True)
        else:
            path_in_shop(entry, nodes).touch()
    ClusterRecord(nodes, "127.0.64", 512).write(path_in_shop(machine_files.CLUSTER_RECORD, nodes))


def list_missing(nodes):
    return {name for name, entry in DECLARED.items() if not path_in_shop(entry, nodes).exists()}


def list_marked(*steps):
    def is_removed(entry):
        return is_removed(entry.folder) if entry.reset is Reset.WITH_FOLDER else entry.reset in steps

    return {name for name, entry in DECLARED.items() if is_removed(entry)}


def reset(*arguments):
    done = CliRunner().invoke(main, ["reset", "--yes", *arguments], catch_exceptions=False)
    assert done.exit_code == 0, done.output


def test_resetting_the_last_shop_removes_all_that_is_marked_and_nothing_else():
    create_everything(nodes=1)
    reset()
    assert list_missing(nodes=1) == list_marked(*set(Reset) - {Reset.NEVER})
    outside_the_shop = {name for name in list_missing(nodes=1) if not RELEASED_PATHS[name].startswith(".lab/store-")}
    assert outside_the_shop == {
        *("MACHINES", "CONNECTION", "MEMBERSHIP", "MACHINE_STATES", "AUTHORITY", "AUTHORITY_KEY", "MACHINE_KEY"),
        *("NODE_KEY", "SUPERSEDED", "RESTORE_TRIAL", "SHOP_ADDRESS", "RESTORED_AT", "NEW_GENERATION", "SHOP_PORT"),
    }


def test_resetting_one_of_two_shops_leaves_the_other_and_the_membership():
    create_everything(nodes=1)
    create_everything(nodes=3)
    reset("--nodes", "3")
    assert list_missing(nodes=3) == list_marked(Reset.WITH_NODES, Reset.WITH_SHOP)
    assert list_missing(nodes=1) == set()


def test_a_membership_is_removed_so_that_nothing_names_a_missing_file(monkeypatch):
    removed = []
    for kind in (machine_files.Entry, Folder):
        monkeypatch.setattr(kind, "delete", lambda entry: removed.append(entry.name))
    machine_files.remove_marked(Reset.WITH_MEMBERSHIP)
    assert removed == ["connection.env", "membership.json", "machines"]


def test_the_switch_of_versions_has_the_declared_paths_and_needs_only_the_standard_library():
    names = {"HERE": "STORE_FOLDER", "WORK": "UPGRADE", "NEXT": "NEXT_VERSION", "BEFORE": "FORMER_VERSION"}
    names |= {"PAUSE": "PAUSE_LOCK", "UPGRADING": "UPGRADE_LOCK", "UNFINISHED": "UNFINISHED_SWITCH"}
    for own, declared in names.items():
        assert getattr(version_switch, own) == DECLARED[declared].path
    source = Path(version_switch.__file__).read_text(encoding="utf-8")
    assert set(re.findall(r"(?m)^\s*(?:from|import) (\w+)", source)) <= sys.stdlib_module_names


def find_own_paths(source):
    """Give the expressions that name the home, build a path in it or in a declared folder, or write durably."""
    is_in_home = re.compile(r"(^|[.(])home\b|machine_files\.").search
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Constant(value=str(text)) if re.fullmatch(r"LAB_HOME|\.lab(/\S*)?", text):
                yield text
            case ast.BinOp(left=base, op=ast.Div()) | ast.Attribute(value=base, attr="joinpath" | "glob" | "rglob"):
                if is_in_home(ast.unparse(base)):
                    yield ast.unparse(node)
            case ast.Attribute(value=ast.Name(id="durable_files")):
                yield ast.unparse(node)


def test_no_other_module_builds_a_path_in_the_home():
    sources = {path: path.read_text(encoding="utf-8") for path in PACKAGE.rglob("*.py")}
    del sources[Path(machine_files.__file__)]
    found = {
        f"{path.relative_to(PACKAGE)}: {expression}"
        for path, source in sources.items()
        if re.search(r"home|HOME|\.lab|machine_files|durable_files", source)
        for expression in find_own_paths(source)
    }
    assert found == set(), "declare the file in machine_files.py, and use that declaration"


@pytest.mark.parametrize(
    "line",
    [
        'os.environ.get("LAB_HOME")',
        'Path(".lab/notes")',
        'cluster.home / "notes"',
        'home.resolve().glob("*")',
        'machine_files.NOTES.path / "mine"',
        "durable_files.write(path, text)",
    ],
)
def test_the_guard_finds_a_new_path(line):
    assert list(find_own_paths(line))
