"""Programs that only drills need, and that Debian does not have. They come from conda-forge if they are missing."""

import shutil
import subprocess
from pathlib import Path

import pytest

BUILD = Path(__file__).parents[2] / "build"


def find_program(name, package):
    """Return the path of a program, or skip the test where it can't be installed. `package` may end in `=VERSION`."""
    installed = BUILD / package
    on_path = None if "=" in package else shutil.which(name)
    if found := on_path or shutil.which(name, path=installed / "bin"):
        return found
    if not shutil.which("micromamba"):
        pytest.skip(f"needs `{name}` of {package}, or micromamba to install it")
    only_conda_forge = ("--override-channels", "-c", "conda-forge")
    subprocess.run(["micromamba", "create", "-qy", "-p", installed, *only_conda_forge, package], check=True)
    return str(installed / "bin" / name)
