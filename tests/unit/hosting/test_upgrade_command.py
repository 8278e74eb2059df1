"""`make upgrade` and `make rollback` with real git, make, files and locks. A toy stands in for the store."""

import itertools
import os
import shutil
import subprocess
import sys
from contextlib import contextmanager, suppress
from datetime import timedelta
from pathlib import Path

import pytest
from click.testing import CliRunner

from store_manager import clocks
from store_manager.cli import main
from store_manager.errors import DatabaseUnavailable
from store_manager.hosting.run import data_copies
from store_manager.hosting.system import version_switch
from store_manager.hosting.upgrade import self_rollback, self_upgrade, trial_run
from store_manager.utils import clock_records
from tests.support.waiting import eventually

SALES = Path(".lab/store-1/sales")
MAKEFILE = """\
.PHONY: install
install:
\tmkdir -p .venv/bin store_manager/web/static/vendor
\tcp version store_manager/web/static/vendor
\tinstall python .venv/bin
\techo "$$(cat version) $$PWD" > .venv/bin/store-manager
"""
STORE = """\
import os, signal
from pathlib import Path
from store_manager.utils import signals
from store_manager.hosting.system import version_switch as switches
if "AGAIN" in os.environ:
    with open("imports", "a") as file:
        print("locked" if switches.is_store_running() else "free", file=file)
with switches.pausing_for_upgrades(), signals.exiting():
    switches.restart_variables["AGAIN"] = " again"
    print("serves", Path("version").read_text() + os.environ.get("AGAIN", ""), flush=True)
    signal.pause()
"""


def git(*arguments):
    subprocess.run(["git", "-c", "user.name=A", "-c", "user.email=a@b.c", *arguments], check=True, capture_output=True)


def publish(version, finds="", status=0, **files):
    """Commit a version whose check changes the data, as a migration does."""
    check = f'echo migrated >> "$LAB_HOME/store-1/sales"; printf "{finds}" > "$LAB_HOME/findings"; exit {status}'
    files = {
        "Makefile": MAKEFILE,
        "version": version,
        "python": f"#!/bin/sh\ntest $4 = check || exit 0\n{check}",
    } | files
    for name, text in files.items():
        Path("../origin", name).write_text(text)
    git("-C", "../origin", "add", ".")
    git("-C", "../origin", "commit", "-m", version)


@pytest.fixture(autouse=True)
def shop(tmp_path, monkeypatch):
    (folder := tmp_path / "chez Léa").mkdir()
    monkeypatch.chdir(folder)
    for name in ("LAB_HOME", "CASSANDRA_HOSTS", "MAKEFLAGS"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(self_upgrade, "CHECKOUT", folder)
    monkeypatch.setattr(self_upgrade, "SPARE_BYTES", 0)
    monkeypatch.setattr(self_upgrade.readiness, "is_ready", lambda _: False)
    monkeypatch.setattr(os, "sync", lambda: None)
    git("init", "../origin")
    publish("1", finds="OLD finding", **{".gitignore": "vendor"})
    git("clone", "../origin", ".")
    subprocess.run(["make", "--silent", "install"], check=True)
    SALES.parent.mkdir(parents=True)
    SALES.write_text("sale")


def make_upgrade(status=0):
    if version_switch.UNFINISHED.exists():
        return subprocess.check_output([sys.executable, "-IS", version_switch.UNFINISHED])
    result = CliRunner().invoke(main, ["upgrade"], catch_exceptions=False)
    assert result.exit_code == status, result.output
    return result.output


def read_version():
    """Return the version, which the code, the packages and the pages' libraries must share."""
    version = Path("version").read_text()
    assert Path(".venv/bin/store-manager").read_text() == f"{version} {Path.cwd()}\n"
    assert Path("store_manager/web/static/vendor/version").read_text() == version
    return version


def read_copies():
    return [(copy / "store-1/sales").read_text() for copy in Path(".lab").glob("copy-*")]


class Killed(BaseException):
    pass


@contextmanager
def killed_at(step):
    """From its n-th change on, the upgrade can do nothing, not even clean up. Yields the refused changes."""
    count, refused = itertools.count(), []

    def guard(function):
        def guarded(*arguments, **options):
            if next(count) >= step:
                refused.append(function)
                raise Killed
            return function(*arguments, **options)

        return guarded

    changes = (
        (subprocess, "call"),
        (shutil, "copyfile"),
        (shutil, "rmtree"),
        (Path, "rename"),
        (Path, "unlink"),
        (version_switch, "_run"),
    )
    with pytest.MonkeyPatch.context() as patch, suppress(Killed):
        for owner, name in changes:
            patch.setattr(owner, name, guard(getattr(owner, name)))
        yield refused


@pytest.mark.parametrize("status", [pytest.param(0, marks=pytest.mark.slow), 1], ids=["passing", "failing"])
def test_no_sale_is_lost_wherever_an_upgrade_is_killed(status):
    for step in itertools.count():
        before, sales = read_version(), SALES.read_text()
        publish(new := f"2.{step}", status=status)
        with killed_at(step) as refused:
            make_upgrade(status)
        assert SALES.read_text() == sales
        assert version_switch.UNFINISHED.exists() or read_version() in (before, new)
        SALES.write_text(sales := f"{sales} and another")
        make_upgrade(status)
        assert (read_version(), SALES.read_text()) == (before if status else new, sales)
        assert len(read_copies()) == (0 if status else 1)
        if not refused:
            break
    assert step > (4 if status else 20)


def test_each_upgrade_keeps_only_its_own_copy_also_from_a_detached_head():
    for version in "23":
        SALES.write_text(f"sold before {version}")
        publish(version)
        make_upgrade()
        assert (read_version(), read_copies()) == (version, [f"sold before {version}"])
        git("checkout", "--detach")
    assert "newest version already" in make_upgrade()


@pytest.mark.parametrize("checkout", ["HEAD", "--detach", "-bmine"])
def test_the_commands_for_an_older_shop_lead_to_the_named_commit_and_then_to_the_newest(checkout):
    publish("2")
    named = subprocess.check_output(["git", "-C", "../origin", "rev-parse", "HEAD"], text=True).strip()
    publish("3")
    git("checkout", checkout)
    versions = []
    for command in (trial_run.THROUGH_1_5, trial_run.THROUGH_1_5, trial_run.BEYOND_1_5):
        subprocess.run(["sh", "-c", command.replace("d3fcba5d", named).removesuffix("&& make upgrade")], check=True)
        make_upgrade()
        versions.append(read_version())
    assert versions == ["2", "2", "3"]


@pytest.mark.parametrize(("days", "doubt", "left"), [(29, 0, 1), (31, 0, 0), (31, 31, 1)])
def test_a_dated_copy_expires_unless_the_clock_is_doubtful(monkeypatch, days, doubt, left):
    data_copies.make_dated()
    later = clocks.system_time() + timedelta(days=days)
    monkeypatch.setattr(clocks, "system_time", lambda: later)
    monkeypatch.setattr(clock_records, "find_suspected_error", lambda: timedelta(days=doubt))
    data_copies.remove_expired()
    assert len(read_copies()) == left


def test_only_new_findings_fail_the_check():
    publish("2", finds=r"OLD finding\nNEW finding")
    assert "New findings: 1\n  NEW finding\nThe shop goes back" in make_upgrade(1)
    assert (read_version(), [path.name for path in Path(".lab").iterdir()]) == ("1", ["store-1"])
    publish("3", finds="OLD finding")
    make_upgrade()
    assert read_version() == "3"


def test_a_check_that_hangs_fails(monkeypatch):
    monkeypatch.setattr(self_upgrade, "CHECK_TIMEOUT_S", 0.01)
    publish("2", python="#!/bin/sh\ntest $4 = download || exec sleep 600")
    assert "timed out" in make_upgrade(1)
    assert read_version() == "1"


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("echo >> python", "changes of its own"),
        ("echo mine > notes", "changes of its own"),
        ("git -c user.name=A -c user.email=a@b.c commit -q --allow-empty -m mine", "changes of its own"),
        ("rm -rf ../origin", "Check the network"),
        ("rm -rf .git", "new ZIP"),
        ("rm -rf .git Makefile", "with pip"),
        ("mv .lab elsewhere", "LAB_HOME"),
        ("touch version", "could not be installed"),
    ],
)
def test_an_obstacle_is_named_before_the_store_pauses(command, message):
    publish("2", notes="theirs", Makefile="install:\n\tfalse")
    subprocess.run(command, shell=True, check=True)
    told = make_upgrade(1)
    assert (message in told, "pauses" in told, read_version()) == (True, False, "1"), told


def test_a_full_disk_and_a_second_upgrade_are_refused(monkeypatch):
    publish("2")
    monkeypatch.setattr(self_upgrade, "SPARE_BYTES", 2**60)
    assert "MB free" in make_upgrade(1)
    with version_switch.locking(version_switch.WORK):
        assert "Another upgrade" in make_upgrade(1)


@contextmanager
def running_store():
    environment = os.environ | {"PYTHONPATH": str(Path(version_switch.__file__).parents[3])}
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "env": environment}
    with subprocess.Popen([sys.executable, "-Pc", STORE], **options) as process:
        try:
            yield process.stdout
        finally:
            process.kill()


def test_a_store_waits_during_a_pause_whenever_it_was_started():
    make_upgrade()
    with running_store() as earlier:
        assert next(earlier) == "serves 1\n"
        assert "set its LAB_HOME" in make_upgrade(1)
        with version_switch.locking(version_switch.PAUSE), running_store() as later:
            assert "waits" in next(earlier)
            assert "waits" in next(later)
            eventually(lambda: not version_switch.is_store_running())
            Path("version").write_text("2")
        assert next(earlier) == "serves 2 again\n"


def test_no_switch_begins_while_a_pausing_store_still_imports_its_modules():
    make_upgrade()
    with running_store() as store:
        assert next(store) == "serves 1\n"
        with version_switch.locking(version_switch.PAUSE):
            assert "waits" in next(store)
            assert (Path("imports").read_text(), version_switch.is_store_running()) == ("locked\n", False)


def test_a_version_that_has_moved_the_code_of_the_switch_is_taken_back(monkeypatch):
    publish("2")
    make_upgrade()
    monkeypatch.setattr(version_switch, "__file__", "moved.py")
    version_switch.switch_back()
    assert read_version() == "1"


def test_the_next_start_finishes_a_switch_that_lost_its_power(monkeypatch):
    def lose_power():
        for name in ("version", ".git/index", ".git/index.lock"):
            Path(name).write_text("")
        raise Killed

    Path("../origin/.gitignore").unlink()
    publish("2")
    monkeypatch.setattr(version_switch, "_finish", lose_power)
    with pytest.raises(Killed):
        make_upgrade()
    shutil.rmtree("../origin")
    with running_store() as store:
        assert next(line for line in store if "serves" in line) == "serves 2\n"
    assert (read_version(), Path(".gitignore").exists()) == ("2", False)


@pytest.mark.parametrize(("ending", "kept"), [("COMMIT:[,0,0][1]", "nb-2-big-Data.db"), ("", "nb-1-big-Data.db")])
def test_the_checked_copy_has_no_compaction_log_that_names_the_shops_files(ending, kept):
    (table := Path(".lab/store-1/node1/data/table").resolve()).mkdir(parents=True)
    log = f"ADD:[{table}/nb-2-big-,0,0][1]\nREMOVE:[{table}/nb-1-big-,5,8][1]\n{ending}"
    for name in ("nb-1-big-Data.db", "nb-2-big-Data.db", "nb_txn_compaction_1.log"):
        (table / name).write_text(log)
    publish("2", finds='$(ls "$LAB_HOME/store-1/node1/data/table")')
    assert f"New findings: 1\n  {kept}\n" in make_upgrade(1)
    assert len(list(table.iterdir())) == 3


STEP = """\
#!/bin/sh
case $4 in download) exit;; check) exec touch "$LAB_HOME/findings";; esac
echo " made safe by $(cat "$PYTHONPATH/version"): $3" >> "$LAB_HOME/store-1/sales"
"""


def upgrade_and_sell(monkeypatch):
    """Go to version 2, whose step notes its request in the data, and on to 3. The toy's data can't be counted."""

    def read_nothing(*_):
        raise DatabaseUnavailable("No node responds.")

    monkeypatch.setattr(self_rollback, "_reading", read_nothing)
    Path("../origin", self_rollback.STEP).parent.mkdir(parents=True, exist_ok=True)
    publish("2", python=STEP, **{str(self_rollback.STEP): ""})
    make_upgrade()
    publish("3")
    make_upgrade()
    SALES.write_text("sale, and a later one")


def make_rollback(*options, typed="y\n", status=0):
    if version_switch.UNFINISHED.exists():
        return subprocess.check_output([sys.executable, "-IS", version_switch.UNFINISHED])
    result = CliRunner().invoke(main, ["rollback", *options], input=typed, catch_exceptions=False)
    assert result.exit_code == status, result.output
    return result.output


@pytest.mark.parametrize(("options", "keeps_keys"), [((), "false"), (("--yes", "--keep-keys"), "true")])
def test_a_rollback_asks_and_lets_the_former_version_make_its_data_safe(monkeypatch, options, keeps_keys):
    assert "no upgrade to take back" in make_rollback(status=1)
    upgrade_and_sell(monkeypatch)
    assert "can't be counted: No node responds." in make_rollback(typed="n\n", status=1)
    assert (read_version(), SALES.read_text()) == ("3", "sale, and a later one")

    make_rollback(*options, typed="" if options else "y\n")
    assert (read_version(), SALES.read_text().partition(":")[0]) == ("2", "sale made safe by 2")
    assert f'"keep_keys": {keeps_keys}' in SALES.read_text()
    assert [path.read_text() for path in Path(".lab").glob("store-1.until-*/sales")] == ["sale, and a later one"]
    assert "no upgrade to take back" in make_rollback(status=1)


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("echo >> python", "changes of its own"),
        ("rm -r .lab/copy-*", "is gone"),
        ("rm -rf .git", "Only the git clone"),
        ("git update-ref refs/before-upgrade HEAD~2", "too old"),
        ("echo 'exit 1' >> .upgrade/before/.venv/bin/python", "could not prepare its data"),
    ],
)
def test_a_rollback_that_meets_an_obstacle_changes_nothing(monkeypatch, command, message):
    upgrade_and_sell(monkeypatch)
    subprocess.run(command, shell=True, check=True)
    assert message in make_rollback(status=1)
    assert (read_version(), SALES.read_text()) == ("3", "sale, and a later one")


@pytest.mark.slow
def test_a_killed_rollback_leaves_the_new_version_or_the_safe_old_data(monkeypatch):
    upgrade_and_sell(monkeypatch)
    for step in itertools.count():
        with killed_at(step):
            make_rollback()
        if version_switch.UNFINISHED.exists():
            break
        assert (read_version(), SALES.read_text()) == ("3", "sale, and a later one")
    for later_step in itertools.count():  # no store starts while the switch is unfinished
        with killed_at(later_step) as refused:
            version_switch._finish()
        if not refused:
            break
    assert (read_version(), SALES.read_text().count("made safe")) == ("2", 1)
    assert [path.read_text() for path in Path(".lab").glob("store-1.until-*/sales")] == ["sale, and a later one"]
