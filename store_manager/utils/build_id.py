"""Tells two builds of the same version apart."""

from __future__ import annotations

import hashlib
import subprocess
from functools import cache
from pathlib import Path

COMMIT_FILE = "commit.txt"
"""The file of the built package with its commit; empty if it was not built from one."""

_PACKAGE = Path(__file__).parents[1]


@cache
def describe_build() -> str:
    """Return the commit of this build or, without one or with changes since, a digest of the package's files."""
    recorded = _PACKAGE / COMMIT_FILE
    commit = recorded.read_text(encoding="utf-8") if recorded.is_file() else read_commit(_PACKAGE.parent)
    return commit or _digest(_PACKAGE)


def read_commit(checkout: Path) -> str:
    """Return the short commit id of a checkout; empty if it has changes, or if this is no checkout."""
    if not (checkout / ".git").exists():  # git would take the repository of a folder above
        return ""
    command = ["git", "-C", str(checkout), "describe", "--always", "--dirty", "--abbrev=12", "--exclude=*"]
    try:
        commit = subprocess.run(command, capture_output=True, text=True, check=True, timeout=10).stdout.strip()  # noqa: S603
    except OSError, subprocess.SubprocessError:
        return ""
    return "" if commit.endswith("-dirty") else commit


def _digest(package: Path) -> str:
    digest = hashlib.sha256()
    for path in sorted(package.rglob("*")):
        if path.is_file() and "__pycache__" not in path.parts:
            digest.update(f"{path.relative_to(package)}\0{hashlib.sha256(path.read_bytes()).hexdigest()}\0".encode())
    return digest.hexdigest()[:12]
