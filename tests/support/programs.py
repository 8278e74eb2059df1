"""Programs that only drills need, and that Debian does not have. They come from conda-forge if they are missing."""

import shutil
import subprocess
from pathlib import Path

import pytest

BUILD = Path(__file__).parents[2] / "build"


def find_program(name, package):
    """Return the path of a program, or skip the test where it can't be installed."""
    installed = BUILD / package
    if found := shutil.which(name) or shutil.which(name, path=installed / "bin"):
        return found
    if not shutil.which("micromamba"):
        pytest.skip(f"needs `{name}` of {package}, or micromamba to install it")
    subprocess.run(["micromamba", "create", "-qy", "-p", installed, "-c", "conda-forge", package], check=True)
    return str(installed / "bin" / name)
