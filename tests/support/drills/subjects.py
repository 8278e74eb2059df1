"""What each drill is about (`tests/drills/subjects.toml`), and the digest of those files.

Paths are relative to the root of the repository, which must be the working directory.
"""

import ast
import hashlib
import os
import re
import tomllib
from functools import cache
from pathlib import Path

SUBJECTS = Path("tests/drills/subjects.toml")
GENERATED = {"__pycache__", "node_modules", "vendor", "wheels"}
LOCAL_NAMES = {".DS_Store", ".env"}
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
    return {path for path in found if path.is_file() and not is_local(path)}


def is_local(path):
    """Tell whether other clones lack a file: generated ones, and those of editors and file managers."""
    return bool(GENERATED & set(path.parts)) or path.name in LOCAL_NAMES or path.name.endswith(("~", ".swp"))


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
        return describe_syntax(parse(path))
    text = path.read_text(encoding="latin-1")
    for endings, comment in COMMENT_LINES.items():
        if path.name.endswith(endings):
            return "\n".join(filter(str.strip, re.sub(comment, "", text).splitlines()))
    return text


def describe_syntax(node):
    """Return a text of a syntax tree without its docstrings. Unlike `ast.dump`, it is the same in every Python."""
    if isinstance(node, list):
        return ",".join(filter(None, map(describe_syntax, node)))
    if not isinstance(node, ast.AST):
        return ascii(node)
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
        return ""
    if isinstance(node, ast.JoinedStr):  # some versions add empty texts between the fields
        parts = [part for part in node.values if not isinstance(part, ast.Constant) or part.value]
        return f"JoinedStr({describe_syntax(parts)})"
    fields = [f"{name}={describe_syntax(value)}" for name, value in ast.iter_fields(node) if value not in (None, [])]
    return f"{type(node).__name__}({';'.join(fields)})"


def compute_digest(drill):
    """Return a short text that changes when anything changes that the drill is about."""
    subjects = read_subjects()
    paths = list_helpers(path_of(drill))
    for subject in (*subjects["drills"][drill], "/requirements-run.lock"):
        paths |= list_files(subject, subjects["groups"])
    texts = [f"{path} {read_without_comments(path)}" for path in sorted(paths)]
    return hashlib.sha256("\n".join(texts).encode()).hexdigest()[:12]


def list_drills():
    return list(read_subjects()["drills"])


def path_of(drill):
    return SUBJECTS.with_name(f"drill_{drill}.py")
