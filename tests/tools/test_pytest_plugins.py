"""Which tests a run chooses, in which order it runs them, and what its last lines say."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow  # each test starts pytest

ROOT = Path(__file__).parents[2]

OF_BOTH_TIERS = """
def test_plain(): pass
@pytest.mark.slow
def test_slow(): pass
@pytest.mark.quick
def test_quick(): pass
"""


def run_pytest(directory, source, *options, folder="unit"):
    (directory / "tests" / folder).mkdir(parents=True, exist_ok=True)
    (directory / "tests" / folder / "test_sample.py").write_text(f"import pytest\n{source}")
    plugins = [
        "-pxdist.plugin",
        *(f"-ptests.support.plugins.{name}" for name in ("costs", "ordering", "skips", "tiers")),
    ]
    return subprocess.run(
        [
            sys.executable,
            "-m",
            "pytest",
            "--disable-plugin-autoload",
            *plugins,
            "--import-mode=importlib",
            "-v",
            *options,
        ],
        cwd=directory,
        env=os.environ | {"PYTHONPATH": str(ROOT)},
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


def test_two_workers_shuffle_the_files_alike_and_keep_the_costly_ones_early(tmp_path):
    names = [f"integration/test_{number}" for number in range(10, 30)]
    names += ["cluster/test_b", "cluster/test_cluster_up", "integration/test_field_effects"]
    for name in names:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / f"{name}.py").write_text("def test_it(): pass")

    def order(seed):
        return re.findall(
            r"^(\S+)\.py::.* PASSED", run_pytest(tmp_path, "def test_it(): pass", seed).stdout, re.MULTILINE
        )

    first, second = order("--order-seed=1"), order("--order-seed=2")
    assert first != second
    for one in (first, second):
        assert [*one[:2], one[-1]] == ["cluster/test_cluster_up", "cluster/test_b", "tests/unit/test_sample"]
        assert one.index("integration/test_field_effects") < 15
    assert run_pytest(tmp_path, "", "-n2").returncode == 0, "xdist fails if its workers collect different orders"


def test_only_an_unexpected_skip_fails_the_run(tmp_path):
    expected = "def test_nice(): pytest.skip('needs CAP_SYS_NICE')\n"
    assert run_pytest(tmp_path, expected, "--fail-on-skip").returncode == 0
    failed = run_pytest(tmp_path, f"{expected}def test_shop(): pytest.skip('no image')", "--fail-on-skip", "-n1")
    assert failed.returncode == 1
    assert re.findall(r"UNEXPECTED SKIP .*::(\w+)", failed.stdout) == ["test_shop"]


@pytest.mark.parametrize(
    ("folder", "file_mark", "quick"),
    [
        ("unit", "", {"plain", "quick"}),
        ("unit", "pytestmark = pytest.mark.slow", {"quick"}),
        ("integration", "", {"quick"}),
        ("integration", "pytestmark = pytest.mark.quick", {"plain", "quick"}),
    ],
)
def test_each_test_is_in_exactly_one_tier(tmp_path, folder, file_mark, quick):
    def passed(tier):
        output = run_pytest(tmp_path, file_mark + OF_BOTH_TIERS, f"--tier={tier}", folder=folder).stdout
        return set(re.findall(r"::test_(\w+) PASSED", output))

    assert (passed("quick"), passed("slow")) == (quick, {"plain", "slow", "quick"} - quick)


def test_the_last_lines_say_what_was_skipped_what_it_cost_and_which_cassandra_the_workers_chose(tmp_path):
    source = """
from tests.support.plugins.costs import CASSANDRA
def test_skipped(): pytest.skip("needs a till")
def test_chooses(request): request.config.stash[CASSANDRA] = "a toy"
"""
    output = run_pytest(tmp_path, source, "--tier=quick", "-n1", "--file-durations=build/seconds.txt").stdout
    last_lines = "\n".join(output.splitlines()[-6:])
    assert "Skipped 1 in test_sample.py: needs a till" in last_lines
    assert "Cassandra: a toy." in last_lines
    assert re.search(r"CPU time: \d+ s", last_lines)
    assert "`make test-all` runs all" in last_lines
    assert re.fullmatch(r" +\d+\.\d s  tests/unit/test_sample.py\n", (tmp_path / "build/seconds.txt").read_text())
