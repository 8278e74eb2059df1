"""The programs that tests run. Without one, a test is skipped with the name of its package, which fails `.ci/run`.

`plugins/skips.py` does that for a test that starts the program itself. Give any other test the mark `needs`.
"""

import shutil
import subprocess
from pathlib import Path

import pytest

BUILD = Path(__file__).parents[2] / "build"

PACKAGES = {
    "age": "age",
    "curl": "curl",
    "docker": "docker.io",
    "hledger": "hledger",
    "node": "nodejs",
    "npm": "npm",
    "openssl": "openssl",
    "promtool": "prometheus",
    "systemd-analyze": "systemd",
}
"""The Debian package of each program, which `.ci/install.sh` installs. The browsers say themselves what they need."""


def describe_missing(*programs):
    """Return the reason for a skip, or an empty text if all these programs are installed."""
    missing = [f"`{name}` (Debian: {PACKAGES[name]})" for name in programs if not shutil.which(name)]
    return f"needs {' and '.join(missing)}" if missing else ""


def needs(*programs):
    """Return a mark that skips a test where one of these programs is missing."""
    reason = describe_missing(*programs)
    return pytest.mark.skipif(bool(reason), reason=reason)


def require(*programs):
    """Skip the running test where one of these programs is missing."""
    if reason := describe_missing(*programs):
        pytest.skip(reason)


def find_program(name, package):
    """Return the path of a program that Debian lacks, from conda-forge if need be. `package` may end in `=VERSION`."""
    installed = BUILD / package
    on_path = None if "=" in package else shutil.which(name)
    if found := on_path or shutil.which(name, path=installed / "bin"):
        return found
    if not shutil.which("micromamba"):
        pytest.skip(f"needs `{name}` of {package}, or micromamba to install it")
    only_conda_forge = ("--override-channels", "-c", "conda-forge")
    subprocess.run(["micromamba", "create", "-qy", "-p", installed, *only_conda_forge, package], check=True)
    return str(installed / "bin" / name)
