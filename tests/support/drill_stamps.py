"""Runs the drills that are due, or lists them: `make drill` and `make drills-due`.

A drill that passes leaves a stamp, which is a digest of what it depends on (`tests/drills/subjects.toml`).
"""

import argparse
import ast
import hashlib
import os
import re
import shlex
import subprocess
import sys
import tomllib
from functools import cache
from pathlib import Path

SUBJECTS, STAMPS = Path("tests/drills/subjects.toml"), Path("build/drills")
GENERATED = {"__pycache__", "node_modules", "vendor", "wheels"}
COMMENT_LINES = {
    (".js", ".ts", ".css"): r"(?ms)^\s*(//[^\n]*|/\*.*?\*/)",
    (".sh", ".yml", ".yaml", ".lock", ".toml", "Makefile", "Dockerfile"): r"(?m)^\s*#(?!!).*",
}


def read_subjects():
    return tomllib.loads(SUBJECTS.read_text(encoding="utf-8"))


def list_files(subject, groups):
    """Return the files of a group, or those whose paths begin with the subject."""
    if subject in groups:
        return {path for one in groups[subject] for path in list_files(one, groups)}
    folder, beginning = os.path.split(subject[1:] if subject.startswith("/") else f"store_manager/{subject}")
    found = (path for one in Path(folder).glob(f"{beginning}*") for path in (one, *one.rglob("*")))
    return {path for path in found if path.is_file() and not GENERATED & set(path.parts)}


def list_helpers(path):
    """Return a Python file, and all files of `tests` and `benchmarks` that it imports, also through others."""
    found, waiting = set(), [path]
    while waiting:
        found.add(current := waiting.pop())
        for node in ast.walk(parse(current)):
            if isinstance(node, ast.ImportFrom) and node.module.startswith(("tests", "benchmarks")):
                names = [
                    name.replace(".", "/")
                    for name in (node.module, *(f"{node.module}.{one.name}" for one in node.names))
                ]
                paths = [Path(name + end) for name in names for end in (".py", "/__init__.py")]
                waiting += [one for one in paths if one.is_file() and one not in found]
    return found


@cache
def parse(path):
    return ast.parse(path.read_bytes())


@cache
def read_without_comments(path):
    if path.suffix == ".py":
        for node in ast.walk(tree := parse(path)):
            if isinstance(getattr(node, "body", None), list):
                node.body = [
                    one for one in node.body if not (isinstance(one, ast.Expr) and isinstance(one.value, ast.Constant))
                ]
        return ast.dump(tree)
    text = path.read_text(encoding="latin-1")
    for endings, comment in COMMENT_LINES.items():
        if path.name.endswith(endings):
            return "\n".join(filter(str.strip, re.sub(comment, "", text).splitlines()))
    return text


def find_stamp(drill, subjects, options):
    """Return the file that says that the drill has passed on the present source, with these options of pytest."""
    paths = {
        path
        for one in (*subjects["drills"][drill], "/requirements-run.lock")
        for path in list_files(one, subjects["groups"])
    }
    texts = [f"{path} {read_without_comments(path)}" for path in sorted(paths | list_helpers(path_of(drill)))]
    return STAMPS / f"{drill}-{hashlib.sha256(repr([options, texts]).encode()).hexdigest()[:16]}"


def path_of(drill):
    return SUBJECTS.with_name(f"drill_{drill}.py")


def main():
    subjects, parser = read_subjects(), argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drills", nargs="*")
    parser.add_argument("--list", action="store_true", help="only list the drills that are due")
    parser.add_argument("--again", action="store_true", help="also run those that have passed")
    parser.add_argument("--options", type=shlex.split, default=[], help="for pytest")
    given, failed = parser.parse_args(), []
    if unknown := set(given.drills) - set(subjects["drills"]):
        sys.exit(
            f"error: there is no drill {', '.join(sorted(unknown))}; the drills are: {' '.join(subjects['drills'])}"
        )
    stamps = {drill: find_stamp(drill, subjects, given.options) for drill in given.drills or subjects["drills"]}
    for drill, stamp in stamps.items():
        if given.list:
            sys.stdout.write("" if stamp.exists() else f"{drill}\n")
        elif stamp.exists() and not given.again:
            print(f"{drill} has passed on its present subjects (AGAIN=1 repeats it)", flush=True)  # noqa: T201
        else:
            stamp.unlink(missing_ok=True)
            # A process has one connection to the database, so each drill gets its own process.
            if subprocess.call([sys.executable, "-m", "pytest", "--fail-on-skip", *given.options, path_of(drill)]):
                failed.append(drill)
            else:
                STAMPS.mkdir(parents=True, exist_ok=True)
                stamp.touch()
    sys.exit(f"error: these drills failed: {' '.join(failed)}" if failed else 0)


if __name__ == "__main__":
    main()
