"""Gives a minimal Debian the store's Python, which Debian lacks. It needs micromamba.

By hand: `python -m tests.support.hosting.guest_python ROOT`.
"""

import subprocess
import sys
from pathlib import Path

VERSION = (Path(__file__).parents[3] / ".python-version").read_text().strip()
PREFIX = "/opt/python"
PROGRAM = f"/usr/local/bin/python{VERSION}"


def install(root):
    places = [f"--prefix={root}{PREFIX}", f"--relocate-prefix={PREFIX}", "--always-copy"]
    packages = ["--override-channels", "--channel=conda-forge", f"python-gil={VERSION}"]
    subprocess.run(["micromamba", "create", "--quiet", "--yes", *places, *packages], check=True)
    Path(f"{root}{PROGRAM}").symlink_to(f"{PREFIX}/bin/python{VERSION}")


if __name__ == "__main__":
    install(sys.argv[1])
