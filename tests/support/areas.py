"""The areas of the repository (`tests/areas.toml`), and which of them differ from a commit.

`python -m tests.support.areas COMMIT` names those, and fails if a changed file belongs to no area.
"""

import subprocess
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path

TABLE = Path("tests/areas.toml")


@dataclass(frozen=True)
class Area:
    name: str
    files: tuple[str, ...]
    """The beginnings of the paths of its source and its helpers."""
    tests: tuple[str, ...]
    """The beginnings of the paths of its tests."""


@dataclass(frozen=True)
class Change:
    """What differs from a commit."""

    paths: frozenset[str]
    areas: frozenset[str]
    tests: tuple[str, ...]

    def needs(self, test_file):
        return test_file in self.paths or test_file.startswith(self.tests)


def read_areas(root):
    table = tomllib.loads((root / TABLE).read_text(encoding="utf-8"))
    return [
        Area(name, _expand(area["files"], "store_manager/"), _expand(area["tests"], "tests/"))
        for name, area in table.items()
    ]


def _expand(beginnings, folder):
    return tuple(text.removeprefix("/") if text.startswith("/") else folder + text for text in beginnings)


def is_test_file(path):
    return path.startswith("tests/") and Path(path).match("test_*.py")


def find_owner(path, areas):
    """Return the area that names the longest beginning of this path, or None."""
    matches = [(len(beginning), area) for area in areas for beginning in area.files if path.startswith(beginning)]
    return max(matches, key=lambda match: match[0])[1] if matches else None


def list_strays(paths, areas):
    """Return the paths that belong to no area. A file of tests belongs to the areas that run it."""

    def belongs(path):
        if is_test_file(path):
            return any(path.startswith(area.tests) for area in areas)
        return find_owner(path, areas) is not None

    return sorted(path for path in paths if not belongs(path))


def list_files(root):
    """Return the files of the repository, with the source and tests that are not added yet.

    Files named `my_…` are left out, because they are for practice.
    """
    paths = _ask_git(root, "ls-files", "-z")
    paths |= _ask_git(root, "ls-files", "-z", "--others", "--exclude-standard", "store_manager", "tests")
    return {path for path in paths if (root / path).exists() and not Path(path).match("my_*")}


def find_change(root, commit, folder="."):
    """Compare the working tree with a commit. A changed file of tests runs itself, and makes no area due."""
    paths = _ask_git(root, "diff", "-z", "--name-only", "--no-renames", commit, "--", folder)
    paths |= _ask_git(root, "ls-files", "-z", "--others", "--exclude-standard", folder)
    areas = read_areas(root)
    owners = {find_owner(path, areas) for path in paths if not is_test_file(path)} - {None}
    tests = tuple(beginning for area in owners for beginning in area.tests)
    return Change(frozenset(paths), frozenset(area.name for area in owners), tests)


def _ask_git(root, *arguments):
    command = ["git", *arguments]
    printed = subprocess.run(command, cwd=root, capture_output=True, text=True, check=True).stdout
    return set(printed.split("\0")) - {""}


def main(commit):
    root = Path.cwd()
    try:
        change = find_change(root, commit)
    except subprocess.CalledProcessError as error:
        reason = error.stderr.partition("\n")[0]
        sys.exit(f"error: Git can't compare this folder with {commit!r} ({reason}). Name a commit: SINCE=main")
    if strays := list_strays(change.paths & list_files(root), read_areas(root)):
        sys.exit(f"error: these files belong to no area, so add them to {TABLE} or remove them: {' '.join(strays)}")
    print(f"Areas that differ from {commit}: {', '.join(sorted(change.areas)) or 'none'}")  # noqa: T201


if __name__ == "__main__":
    main(sys.argv[1])
