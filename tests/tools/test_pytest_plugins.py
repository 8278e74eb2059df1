"""Which tests a run chooses, in which order it runs them, and what its last lines say."""

import os
import re
import subprocess
import sys
from pathlib import Path

from tests.support.plugins.tiers import COSTLY_HELPERS

ROOT = Path(__file__).parents[2]

OF_BOTH_TIERS = """
def own_keyspace(): pass
def prepare(): own_keyspace()
@pytest.fixture
def store(): prepare()
@pytest.fixture
def shop(store): pass
def test_plain(): pass
def test_skipped(): pytest.skip("needs a till")
def test_by_fixture(shop): pass
def test_by_call(): (lambda: prepare())()
@pytest.mark.slow
def test_by_mark(): pass
@pytest.mark.smoke
def test_smoke(shop): pass
"""


def run_pytest(directory, source, *options, folder="unit"):
    (directory / "tests" / folder).mkdir(parents=True, exist_ok=True)
    (directory / "tests" / folder / "test_sample.py").write_text(f"import pytest\n{source}")
    plugins = ["-pxdist.plugin", *(f"-ptests.support.{name}" for name in ("durations", "ordering", "skips", "tiers"))]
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


def test_each_test_is_in_one_tier_and_the_quick_one_says_what_it_did_not_run(tmp_path):
    def run(*options):
        output = run_pytest(tmp_path, OF_BOTH_TIERS, *options, folder="integration").stdout
        return output, {
            name for line in output.splitlines() if "PASSED" in line for name in re.findall(r"::test_(\w+)", line)
        }

    assert run("--tier=slow")[1] == {"by_fixture", "by_call", "by_mark"}
    output, passed = run("--tier=quick", "-n1", "--file-durations=build/seconds.txt")
    assert passed == {"plain", "smoke"}
    last_lines = "\n".join(output.splitlines()[-4:])
    assert "Skipped 1 in test_sample.py: needs a till" in last_lines
    assert "left out: 3 in integration.\n`make test-all`" in last_lines
    assert re.fullmatch(
        r" +\d+\.\d s  tests/integration/test_sample.py\n", (tmp_path / "build/seconds.txt").read_text()
    )


def test_the_costly_helpers_still_have_these_names():
    support = "".join(path.read_text("utf-8") for path in (ROOT / "tests/support").glob("*.py"))
    assert [name for name in COSTLY_HELPERS if not re.search(rf"\b{name}[(.]", support)] == []


def test_the_quick_tier_has_every_area_on_cassandra_and_a_sale_in_a_browser():
    options = ["--collect-only", "-q", "--tier=quick", "-mcassandra", "tests/integration", "tests/browser/test_till.py"]
    listed = subprocess.run(
        [sys.executable, "-m", "pytest", *options], cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout
    files = [*ROOT.glob("store_manager/controllers/*/*.py"), *ROOT.glob("tests/integration/*/test_*.py")]
    areas = {file.parent.name for file in files if not file.name.startswith(("my_", "_"))}
    assert areas - set(re.findall(r"^tests/integration/(\w+)/", listed, re.MULTILINE)) == set()
    assert "tests/browser/test_till.py::" in listed
