"""What a drill's run leaves in the record, and which drills a change makes due."""

import ast
import fcntl
import re
import subprocess
import sys
from contextlib import chdir
from pathlib import Path

import pytest

from store_manager import clocks
from tests.support import toy_projects
from tests.support.drills import conditions, record
from tests.support.drills import subjects as drill_subjects
from tests.support.hosting.cluster_commands import ROOT
from tests.support.plugins.skips import needs_linux

SUBJECTS = """
[groups]
TILL = ["web/till/"]
[drills]
stock = ["services/stock/", "/docs/count.md"]
till = ["TILL", "/compose/"]
"""
FILES = {
    "tests/drills/subjects.toml": SUBJECTS,
    "tests/drills/drill_stock.py": "def test_it(): pass\ndef unused():\n    from tests.support import shelves\n",
    "tests/drills/drill_till.py": "def test_it(): pass\n",
    "tests/support/shelves.py": "from tests.support.boxes import SIZE\n",
    "tests/support/boxes.py": "SIZE = 1\n",
    "store_manager/services/stock/rules.py": 'def take():\n    """Take one."""\n    return 1\n',
    "store_manager/services/mail/smtp.py": "PORT = 25\n",
    "store_manager/web/till/till.js": "/** The total. */\nconst total = 1;\n",
    "compose/shop.yml": "# The shop\nimage: store\n",
    "docs/count.md": "# Count\n",
    "docs/sell.md": "# Sell\n",
    "requirements-run.lock": "flask==3\n",
}


@pytest.fixture
def project(tmp_path):
    """A toy project with two drills."""
    toy_projects.write_files(tmp_path, FILES | {".venv/bin/python": f'#!/bin/sh\nexec "{sys.executable}" "$@"\n'})
    (tmp_path / ".venv/bin/python").chmod(0o755)
    return tmp_path


@pytest.fixture
def make(project):
    """Run the repository's Makefile in that project."""

    def run(*arguments):
        installed = "--old-file=.venv/.installed", "--old-file=tests/support/axe/node_modules"
        command = ["make", "-f", ROOT / "Makefile", *installed, *arguments]
        environment = toy_projects.environment_for(project) | {"PYTHONSAFEPATH": "1"}  # the toy has `tests` too
        return subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True, check=False)

    return run


def read_line(project, drill):
    with chdir(project):
        return record.read()[drill]


@pytest.mark.slow
def test_a_change_makes_only_the_drills_due_that_it_concerns(make, tmp_path):
    def due_after(name, old, new):
        (tmp_path / name).write_text(FILES.get(name, "").replace(old, new))
        due = make("drills-due").stdout.split()
        (tmp_path / name).write_text(FILES[name]) if name in FILES else (tmp_path / name).unlink()
        return due

    assert make("drills-due").stdout.split() == ["stock", "till"]
    assert make("drill").returncode == 0
    rules, till = "store_manager/services/stock/rules.py", "store_manager/web/till/till.js"
    assert due_after(rules, "return 1", "return 2") == ["stock"]
    assert due_after("store_manager/services/stock/new.py", "", "X = 1") == ["stock"]
    assert due_after(till, "= 1", "= 2") == ["till"]
    assert due_after("compose/shop.yml", "store", "other") == ["till"]
    assert due_after("docs/count.md", "Count", "Recount") == ["stock"]
    assert due_after("tests/support/boxes.py", "1", "2") == ["stock"]
    assert due_after("requirements-run.lock", "3", "4") == ["stock", "till"]
    assert due_after("store_manager/services/mail/smtp.py", "25", "587") == []
    assert due_after("docs/sell.md", "Sell", "Sales") == []
    assert due_after(rules, '"""Take one."""', '"""Take a unit."""  # why') == []
    assert due_after(till, "/** The total. */", "// why\n/** The\n * sum. */") == []
    assert due_after("compose/shop.yml", "The shop", "A shop") == []
    assert due_after("compose/.DS_Store", "", "folders") == []


@pytest.mark.slow
@pytest.mark.parametrize("outcome", ["assert False", "pytest.skip('needs root')"])
def test_drills_go_on_after_one_that_fails_or_is_skipped_and_only_that_one_runs_again(make, tmp_path, outcome):
    def started(*arguments):
        done = make("drill", *arguments)
        return re.findall(r"^tests/drills/drill_(\w+)\.py ", done.stdout, re.MULTILINE), done.returncode

    (tmp_path / "tests/drills/drill_stock.py").write_text(f"import pytest\ndef test_it(): {outcome}\n")
    assert started() == (["stock", "till"], 2)
    assert started() == (["stock"], 2)
    assert started("DRILLS=till", "AGAIN=1") == (["till"], 0)
    assert "there is no drill tills; the drills are: stock till" in make("drill", "DRILLS=tills").stderr


TWO_TESTS = """
import pathlib
def test_one(): pass
def test_other(): assert not pathlib.Path("broken").exists()
"""
TILL = "tests/drills/drill_till.py"


@pytest.mark.slow
def test_only_a_whole_pass_is_recorded_however_pytest_was_started(project):
    toy_projects.write_files(project, {TILL: TWO_TESTS})
    for part in ([TILL, "-k", "one"], [f"{TILL}::test_one"], [TILL, "--setup-only"]):
        assert "The drill till ran only in part" in toy_projects.run_pytest(project, *part).output
    assert not (project / record.RECORD).exists()

    assert "The drill till has passed" in toy_projects.run_pytest(project, TILL, "-n1").output
    line = read_line(project, "till")
    assert line.passed_on <= clocks.system_time().date().isoformat()
    assert re.fullmatch(r"\S+ (in memory|on an? [\w ]+)", line.disk)
    assert re.fullmatch(r"[\d.]+, at most [\d.]+", line.load)
    assert read_line(project, "stock").passed_on == "not recorded"


@pytest.mark.slow
def test_a_failure_on_the_same_code_names_the_load_and_makes_the_drill_due_until_it_passes(project, make):
    toy_projects.write_files(project, {TILL: TWO_TESTS})
    assert make("drill").returncode == 0
    (project / "broken").touch()
    assert re.search(r"The machine -+\nduration: .*; disk: .*; load: ", make("drill", "DRILLS=till", "AGAIN=1").stdout)
    assert make("drills-due").stdout.split() == ["till"]
    (project / "broken").unlink()
    assert "The drill till has passed" in make("drill").stdout
    assert make("drills-due").stdout == ""
    assert (project / record.RECORD).read_text().count("| till |") == 1


@pytest.mark.slow
def test_a_drill_of_three_machines_waits_for_another_one_and_other_drills_do_not(project):
    marked = "import pathlib, pytest\n@pytest.mark.three_machines\ndef test_it(): pathlib.Path('began').touch()"
    toy_projects.write_files(project, {TILL: marked})
    options = {"cwd": project, "env": toy_projects.environment_for(project), "text": True}
    with (project / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert toy_projects.run_pytest(project, "tests/drills/drill_stock.py").passed == ["it"]
        with subprocess.Popen([sys.executable, "-m", "pytest", TILL], stderr=subprocess.PIPE, **options) as drill:
            was_told = any("Waiting for another test of three machines" in line for line in drill.stderr)
            has_begun_early = (project / "began").exists()
            lock.close()
    assert (was_told, has_begun_early, drill.returncode) == (True, False, 0)


@needs_linux
def test_data_in_memory_are_told_from_data_on_a_disk():
    assert conditions.describe_disk(Path("/dev/shm/not-made-yet")) == "tmpfs in memory"


def test_a_digest_is_the_same_in_every_python():
    source = 'def greet(name):\n    """Greet."""\n    return f"{name:>{9}}é" or None'
    assert drill_subjects.describe_syntax(ast.parse(source)) == (
        "Module(body=FunctionDef(name='greet';args=arguments(args=arg(arg='name'));body=Return(value=BoolOp(op=Or();"
        "values=JoinedStr(FormattedValue(value=Name(id='name';ctx=Load());conversion=-1;format_spec=JoinedStr("
        "Constant(value='>'),FormattedValue(value=Constant(value=9);conversion=-1))),Constant(value='\\xe9')),Constant()))))"
    )


@pytest.fixture
def subjects(monkeypatch):
    monkeypatch.chdir(ROOT)
    return drill_subjects.read_subjects()


def test_every_drill_has_subjects_and_every_subject_has_files(subjects):
    assert set(subjects["drills"]) == {path.stem.removeprefix("drill_") for path in ROOT.glob("tests/drills/drill_*")}
    named = {one for some in (*subjects["groups"].values(), *subjects["drills"].values()) for one in some}
    assert [one for one in named if not drill_subjects.list_files(one, subjects["groups"])] == []
    assert all(subjects["drills"].values())


def test_a_page_that_a_drill_executes_is_one_of_its_subjects(subjects):
    for drill, own in subjects["drills"].items():
        pages = re.findall(r"docs/[\w/-]+\.md", drill_subjects.read_without_comments(drill_subjects.path_of(drill)))
        assert set(map(Path, pages)) <= {
            path for one in own for path in drill_subjects.list_files(one, subjects["groups"])
        }


def test_the_record_has_one_line_for_each_drill(subjects):
    assert re.findall(r"^\| (\w+) \|", record.RECORD.read_text(), re.MULTILINE)[1:] == list(subjects["drills"])


def test_every_drill_that_joins_machines_takes_the_lock(subjects):
    for drill in subjects["drills"]:
        source = drill_subjects.path_of(drill).read_text()
        if re.search(r"shop\.(join|invite)\(|empty_machines\(", source):
            assert re.search(r"mark\.three_machines|pytestmark = MARKS", source), drill
