"""The unit tests of the pages' JavaScript, which are in `tests/js`."""

import subprocess
from pathlib import Path

import pytest

from tests.support.programs import needs


@pytest.mark.slow
@needs("npm")
def test_the_unit_tests_of_the_pages_pass():
    assert subprocess.run(["make", "test-pages"], cwd=Path(__file__).parents[2], check=False).returncode == 0
