"""The order of unit tests is random and repeatable, and an unexpected skip fails the run."""

import os
import re
import subprocess
import sys
from pathlib import Path


def run_pytest(directory, source, *options):
    (directory / "unit").mkdir(exist_ok=True)
    (directory / "unit" / "test_sample.py").write_text(f"import pytest\n{source}")
    plugins = ["-pxdist.plugin", "-ptests.support.ordering", "-ptests.support.skips"]
    return subprocess.run(
        [sys.executable, "-m", "pytest", "--disable-plugin-autoload", *plugins, "-v", *options],
        cwd=directory,
        env=os.environ | {"PYTHONPATH": str(Path(__file__).parents[2])},
        capture_output=True,
        text=True,
        check=False,
    )


def test_the_printed_seed_repeats_a_shuffled_order(tmp_path):
    source = "".join(f"def test_{number}(): pass\n" for number in range(10, 40))
    first = run_pytest(tmp_path, source).stdout
    again = run_pytest(tmp_path, source, re.search(r"--order-seed=\d+", first)[0]).stdout
    order, repeated = (re.findall(r"test_(\d+) PASSED", output) for output in (first, again))
    assert order == repeated != sorted(order)


def test_only_an_unexpected_skip_fails_the_run(tmp_path):
    expected = "def test_nice(): pytest.skip('needs CAP_SYS_NICE')\n"
    assert run_pytest(tmp_path, expected, "--fail-on-skip").returncode == 0
    failed = run_pytest(tmp_path, f"{expected}def test_shop(): pytest.skip('no image')", "--fail-on-skip", "-n1")
    assert failed.returncode == 1
    assert re.findall(r"UNEXPECTED SKIP .*::(\w+)", failed.stdout) == ["test_shop"]
