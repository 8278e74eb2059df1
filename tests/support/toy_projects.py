"""Runs the plugins and tools of the tests in a folder with a few files."""

import os
import re
import subprocess
import sys
from typing import NamedTuple

from tests.support.hosting.cluster_commands import ROOT

PLUGINS = ("seeds", "costs", "drill_record", "machine_lock", "ordering", "skips", "tiers", "times")
OPTIONS = ("-pxdist.plugin", *(f"-ptests.support.plugins.{name}" for name in PLUGINS), "--import-mode=importlib")


class Run(NamedTuple):
    status: int
    output: str

    @property
    def passed(self):
        """The names of the tests that have passed, in their order and without `test_`."""
        return re.findall(r"::test_(\S+) PASSED", self.output)


def write_files(folder, texts):
    for name, text in texts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def commit(folder, at="2026-01-01T12:00Z"):
    """Commit all files, in a new repository if there is none, and return the commit's hash."""
    author = ("-c", "user.name=A", "-c", "user.email=a@b.example")
    environment = os.environ | {"GIT_COMMITTER_DATE": at}
    for words in (["init", "-q"], ["add", "."], [*author, "commit", "-qm."]):
        subprocess.run(["git", *words], cwd=folder, env=environment, check=True)
    return subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=folder, text=True).strip()


def environment_for(folder):
    """Return variables with which any pytest loads these plugins and no others, and takes a lock of its own."""
    return {name: os.environ.get(name, "") for name in ("PATH", "LD_LIBRARY_PATH")} | {
        "PYTHONPATH": str(ROOT),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTEST_ADDOPTS": " ".join((*OPTIONS, f"--rootdir={folder}")),
        "THREE_MACHINES_LOCK": str(folder / "lock"),
    }


def run_python(folder, *arguments):
    command = [sys.executable, *arguments]
    return subprocess.run(command, cwd=folder, env=environment_for(folder), capture_output=True, text=True, check=False)


def run_pytest(folder, *options):
    done = run_python(folder, "-m", "pytest", "-v", *options)
    return Run(done.returncode, done.stdout + done.stderr)
