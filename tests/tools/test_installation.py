"""The built package without a checkout around it: what `pip install` leaves on a machine."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from store_manager import vendor
from store_manager.schema.packaged import PACKAGED
from store_manager.utils import build_id

ROOT = Path(__file__).parents[2]
FIND_MIGRATIONS = """
import sys
from store_manager.schema.migrations import find_directory, find_writable_directory, read_migrations
from store_manager.settings import Settings
print(*(one.name for one in read_migrations(find_directory(Settings()))))
print(find_writable_directory(Settings()))
"""


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The directory into which a build of this checkout puts the package."""
    directory = tmp_path_factory.mktemp("built")
    steps = ["egg_info", "--egg-base", directory, "build_py", "--build-lib", directory]
    subprocess.run([sys.executable, "setup.py", "-q", *steps], cwd=ROOT, check=True, capture_output=True, timeout=120)
    return directory


def run_built(built: Path, script: str, directory: Path) -> str:
    """Run a script with the built package instead of the checkout's, in a directory."""
    return subprocess.run(
        [sys.executable, "-c", f"import store_manager; assert {str(built)!r} in store_manager.__file__\n{script}"],
        cwd=directory,
        env=os.environ | {"PYTHONPATH": str(built)},
        check=True,
        capture_output=True,
        text=True,
        timeout=60,
    ).stdout


def test_an_installed_package_has_its_migrations_with_it_and_needs_no_folder(built: Path, tmp_path: Path) -> None:
    found, writable = run_built(built, FIND_MIGRATIONS, tmp_path).splitlines()
    of_checkout = sorted(path.stem for path in (ROOT / "migrations").glob("[0-9]*.py"))
    assert found.split() == of_checkout
    assert writable == str(tmp_path / "migrations"), "a new migration is not written into the package"
    assert sorted(path.stem for path in Path(writable).glob("*.py")) == sorted(set(of_checkout) - set(PACKAGED))


def test_an_installed_package_has_preact_and_the_texts_of_its_pages(built: Path) -> None:
    assert vendor.is_complete(built / "store_manager/web/static/vendor")
    assert (built / "store_manager/web/texts/areas/ui.fr.json").is_file()


@pytest.mark.slow
def test_two_builds_of_one_version_are_told_apart(built: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    describe = "from store_manager.utils.build_id import describe_build; print(describe_build())"
    commit = build_id.read_commit(ROOT)
    assert (built / "store_manager" / build_id.COMMIT_FILE).read_text() == commit
    assert run_built(built, describe, tmp_path).strip() == (commit or build_id._digest(built / "store_manager"))

    monkeypatch.setattr(build_id, "_PACKAGE", tmp_path / "store_manager")
    found = set()
    for source in ("a = 1", "a = 2"):
        (tmp_path / "store_manager").mkdir(exist_ok=True)
        (tmp_path / "store_manager" / "module.py").write_text(source)
        found.add(build_id.describe_build.__wrapped__())
    assert len(found) == 2
    (tmp_path / "store_manager" / build_id.COMMIT_FILE).write_text("7af6d83c1f0e")
    assert build_id.describe_build.__wrapped__() == "7af6d83c1f0e"
