"""Which tests a run chooses, in which order and with which input it runs them, and what its last lines say."""

import re
from collections import Counter
from itertools import chain

import pytest

from tests.support import toy_projects

pytestmark = pytest.mark.slow  # each test starts pytest

OF_BOTH_TIERS = """
def test_plain(): pass
@pytest.mark.slow
def test_slow(): pass
@pytest.mark.quick
def test_quick(): pass
"""


def run_pytest(directory, source, *options, folder="unit"):
    toy_projects.write_files(directory, {f"tests/{folder}/test_sample.py": f"import pytest\n{source}"})
    return toy_projects.run_pytest(directory, *options)


def test_the_printed_seed_repeats_a_shuffled_order(tmp_path):
    source = "".join(f"def test_{number}(): pass\n" for number in range(10, 40))
    first = run_pytest(tmp_path, source).output
    again = run_pytest(tmp_path, source, re.search(r"--seed=\d+", first)[0]).output
    order, repeated = (re.findall(r"test_(\d+) PASSED", output) for output in (first, again))
    assert order == repeated != sorted(order)


DRAWING = """
import random, secrets, threading, uuid
def show(name): print("\\nDREW", name, uuid.uuid4(), secrets.token_hex(4), random.random())
@pytest.fixture(scope="module")
def shared(): show("shared")
def test_first(shared): show("first")
def test_second(shared, request):
    for _ in range(len(request.session.items)):  # a background job, which runs more often in a longer run
        (job := threading.Thread(target=uuid.uuid4)).start()
        job.join()
    show("second")
"""


def test_a_test_draws_the_same_ids_alone_and_among_others_and_other_ids_with_another_seed(tmp_path):
    def draw(*options):
        return dict(re.findall(r"^DREW (\w+) (.+)", run_pytest(tmp_path, DRAWING, "-s", *options).output, re.MULTILINE))

    together = draw()
    assert draw("-k", "second") == {"shared": together["shared"], "second": together["second"]}
    drawn = " ".join([*together.values(), *draw("--seed=2").values()]).split()
    assert len(set(drawn)) == 2 * 3 * 3


def test_what_a_whole_session_starts_has_another_name_in_each_run(tmp_path):
    source = """
import uuid
@pytest.fixture(scope="session")
def container(): return uuid.uuid4()
def test_it(container): print("\\nDREW", container)
"""
    first, second = (re.search(r"DREW .+", run_pytest(tmp_path, source, "-s").output)[0] for _ in range(2))
    assert first != second


def test_the_four_quarters_together_are_everything_and_each_has_the_founding_qualities(tmp_path):
    forty_tests = '@pytest.mark.parametrize("number", range(40))\ndef test_{}(number): pass\n'
    files = {
        "cluster/test_dead_nodes": "def test_nodes_fail(): pass",
        "cluster/test_healing": "def test_replicas_heal(): pass",
        "machines/test_growth": "def test_a_shop_grows(): pass",
        "browser/test_till": "@pytest.mark.quick\ndef test_quick(): pass",
        "integration/test_old": "@pytest.mark.every_quarter\ndef test_oldest_store(): pass",
        "integration/test_cases": f"@pytest.mark.area('mail')\n{forty_tests.format('case')}",
        "integration/test_whole": forty_tests.format("whole"),
    }
    toy_projects.write_files(tmp_path, {f"tests/{name}.py": f"import pytest\n{text}" for name, text in files.items()})
    everything = toy_projects.run_pytest(tmp_path).passed
    runs = [toy_projects.run_pytest(tmp_path, f"--quarter={n}", f"--seed={n}").passed for n in (1, 2, 3, 4)]

    repeated = Counter(nodes_fail=3, replicas_heal=3, a_shop_grows=3, quick=3, oldest_store=3)
    assert Counter(chain(*runs)) == Counter(everything) + repeated
    assert all(0 < sum(name.startswith("case") for name in run) < 20 for run in runs)
    assert sorted(sum(name.startswith("whole") for name in run) for run in runs) == [0, 0, 0, 40]


def test_a_test_without_a_database_starts_at_noon_or_at_the_chosen_time(tmp_path):
    source = "from store_manager import clocks\ndef test_it(): print(f'\\nIt is {clocks.now():%H:%M}')"
    assert "It is 12:00" in run_pytest(tmp_path, source, "-s").output
    assert "It is 23:45" in run_pytest(tmp_path, source, "-s", "--start-at=23:45").output


def test_two_workers_shuffle_the_files_alike_and_keep_the_costly_ones_early(tmp_path):
    names = [f"integration/test_{number}" for number in range(10, 30)]
    names += ["cluster/test_b", "cluster/test_cluster_up", "integration/test_field_effects"]
    for name in names:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / f"{name}.py").write_text("def test_it(): pass")

    def order(seed):
        return re.findall(
            r"^(\S+)\.py::.* PASSED", run_pytest(tmp_path, "def test_it(): pass", seed).output, re.MULTILINE
        )

    first, second = order("--order-seed=1"), order("--seed=2")
    assert first != second
    for one in (first, second):
        assert [*one[:2], one[-1]] == ["cluster/test_cluster_up", "cluster/test_b", "tests/unit/test_sample"]
        assert one.index("integration/test_field_effects") < 15
    assert run_pytest(tmp_path, "", "-n2").status == 0, "xdist fails if its workers collect different orders"


def test_only_an_unexpected_skip_fails_the_run(tmp_path):
    expected = "def test_nice(): pytest.skip('needs CAP_SYS_NICE')\n"
    assert run_pytest(tmp_path, expected, "--fail-on-skip").status == 0
    failed = run_pytest(tmp_path, f"{expected}def test_shop(): pytest.skip('no image')", "--fail-on-skip", "-n1")
    assert failed.status == 1
    assert re.findall(r"UNEXPECTED SKIP .*::(\w+)", failed.output) == ["test_shop"]


def test_a_test_that_needs_a_missing_program_is_skipped_with_its_package_and_fails_a_strict_run(tmp_path):
    source = """
import os, subprocess
from tests.support.programs import needs
os.environ["PATH"] = "nowhere"
@pytest.fixture
def key(): subprocess.run(["age"])
def test_fixture(key): pass
def test_start(): subprocess.run(["hledger"])
@needs("promtool")
def test_mark(): pass
"""
    lenient = run_pytest(tmp_path, source, "-n1")
    assert lenient.status == 0
    assert re.findall(r"Skipped 1 .*Debian: (\w+)", lenient.output) == ["age", "hledger", "prometheus"]
    assert run_pytest(tmp_path, source, "--fail-on-skip").status == 1


def test_a_missing_file_that_is_no_program_fails_its_test(tmp_path):
    assert run_pytest(tmp_path, "def test_it(): open('prices.csv')").status == 1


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
        output = run_pytest(tmp_path, file_mark + OF_BOTH_TIERS, f"--tier={tier}", folder=folder).output
        return set(re.findall(r"::test_(\w+) PASSED", output))

    assert (passed("quick"), passed("slow")) == (quick, {"plain", "slow", "quick"} - quick)


def test_a_test_whose_quick_mark_has_another_name_runs_with_the_slow_tests(tmp_path):
    source = "usual = getattr(pytest.mark, 'quick')\n@usual\ndef test_it(): pass"
    assert run_pytest(tmp_path, source, "--tier=slow", folder="integration").passed == ["it"]


def test_the_last_lines_say_what_was_skipped_what_it_cost_and_which_cassandra_the_workers_chose(tmp_path):
    source = """
from tests.support.plugins.costs import CASSANDRA
def test_skipped(): pytest.skip("needs a till")
def test_chooses(request): request.config.stash[CASSANDRA] = "a toy"
"""
    output = run_pytest(tmp_path, source, "--tier=quick", "-n1", "--file-durations=build/seconds.txt").output
    last_lines = "\n".join(output.splitlines()[-6:])
    assert "Skipped 1 in test_sample.py: needs a till" in last_lines
    assert "Cassandra: a toy." in last_lines
    assert re.search(r"CPU time: \d+ s", last_lines)
    assert "`make test-all` runs all" in last_lines
    assert re.fullmatch(r" +\d+\.\d s  tests/unit/test_sample.py\n", (tmp_path / "build/seconds.txt").read_text())
