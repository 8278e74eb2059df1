"""The tests with other ids, in another order, and at other hours. A failure names the options that repeat it."""

import random
import subprocess
import sys

import pytest

from tests.support.hosting.cluster_commands import ROOT
from tests.support.plugins.seeds import unique_suffix

pytestmark = pytest.mark.timeout(3600)

STORIES = ("catalogue", "customers", "money", "orders")
"""Their searches meet random names, barcodes and codes."""


def run_tests(*arguments):
    seed = random.Random(unique_suffix()).randrange(2, 1_000_000)
    options = [f"--seed={seed}", *arguments]
    command = [sys.executable, "-m", "pytest", "--numprocesses=2", "--quiet", *options]
    assert subprocess.call(command, cwd=ROOT) == 0, f'repeat it with: make test-all TESTS="{" ".join(options)}"'


@pytest.mark.parametrize("start", ["00:01", "23:45"])
def test_the_quick_tests_without_a_database_pass_at_both_ends_of_a_day(start):
    run_tests(f"--start-at={start}", "--tier=quick", "tests/unit")


def test_the_stories_pass_with_other_ids():
    run_tests("--cassandra=embedded", *(f"tests/integration/{area}" for area in STORIES))
