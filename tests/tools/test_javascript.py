"""The unit tests of the pages' JavaScript, which are in `tests/js`."""

import shutil
import subprocess
from pathlib import Path

import pytest


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("npm"), reason="needs Node.js")
def test_the_unit_tests_of_the_pages_pass():
    assert subprocess.run(["make", "test-pages"], cwd=Path(__file__).parents[2], check=False).returncode == 0
