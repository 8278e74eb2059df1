"""Which drills a change makes due."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import drill_stamps
from tests.support.hosting.cluster_commands import ROOT

SUBJECTS = """
[groups]
TILL = ["web/till/"]
[drills]
stock = ["services/stock/", "/docs/count.md"]
till = ["TILL", "/compose/"]
"""
FILES = {
    "tests/drills/subjects.toml": SUBJECTS,
    "tests/drills/drill_stock.py": "def test_it():\n    from tests.support import shelves\n",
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
def make(tmp_path):
    """Run the project's Makefile in a toy project with two drills."""
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    shutil.copy(drill_stamps.__file__, tmp_path / "tests/support")
    shutil.copy(ROOT / "tests/support/plugins/skips.py", tmp_path / "tests/drills/conftest.py")
    (tmp_path / "tests/__init__.py").touch()
    (python := tmp_path / ".venv/bin/python").parent.mkdir(parents=True)
    python.write_text(f'#!/bin/sh\nPYTEST_DISABLE_PLUGIN_AUTOLOAD=1 exec "{sys.executable}" "$@"\n')
    python.chmod(0o755)

    def run(*arguments):
        installed = "--old-file=.venv/.installed", "--old-file=tests/support/axe/node_modules"
        environment = {name: os.environ.get(name, "") for name in ("PATH", "LD_LIBRARY_PATH")}
        command = ["make", "-f", ROOT / "Makefile", *installed, *arguments]
        return subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)

    return run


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
    assert make("drills-due", "ARGS=-k 'it or that'").stdout.split() == ["stock", "till"]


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


@pytest.fixture
def subjects(monkeypatch):
    monkeypatch.chdir(ROOT)
    return drill_stamps.read_subjects()


def test_every_drill_has_subjects_and_every_subject_has_files(subjects):
    assert set(subjects["drills"]) == {path.stem.removeprefix("drill_") for path in ROOT.glob("tests/drills/drill_*")}
    named = {one for some in (*subjects["groups"].values(), *subjects["drills"].values()) for one in some}
    assert [one for one in named if not drill_stamps.list_files(one, subjects["groups"])] == []
    assert all(subjects["drills"].values())


def test_a_page_that_a_drill_executes_is_one_of_its_subjects(subjects):
    for drill, own in subjects["drills"].items():
        pages = re.findall(r"docs/[\w/-]+\.md", drill_stamps.read_without_comments(drill_stamps.path_of(drill)))
        assert set(map(Path, pages)) <= {
            path for one in own for path in drill_stamps.list_files(one, subjects["groups"])
        }
