"""Every fault at each write of each writing operation, and planted bugs that the sweep has to find."""

import pytest

from tests.support.faults.cases import CASES
from tests.support.faults.servers import repeatable_server
from tests.support.faults.sweeps import assert_no_breach, sweep
from tests.support.faults.wires import Fault
from tests.support.planted.planted_faults import BUGS


@pytest.fixture(scope="class")
def server(settings, database):
    with repeatable_server(settings, database) as server:
        yield server


@pytest.fixture(scope="module")
def played(request):
    """The trials by case, whose totals are printed in the end."""
    yield (by_case := {})
    operations = {case.partition("-")[0] for case in by_case}
    broken = [bool(trial.breaches) for trials in by_case.values() for trial in trials]
    with request.config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print(f"\n{len(operations)} operations, {len(by_case)} cases, {len(broken)} trials, {sum(broken)} breaches")  # noqa: T201


class TestOnOneServer:
    @pytest.mark.parametrize("case", sorted(CASES))
    def test_each_fault_at_each_write(self, server, played, case):
        played[case] = sweep(server, case, Fault)
        assert_no_breach(played[case])


@pytest.mark.parametrize(("plant", "case", "rule"), BUGS)
def test_a_planted_bug_is_found(server, monkeypatch, plant, case, rule):
    plant(monkeypatch)
    assert any(rule in trial.breaches for trial in sweep(server, case, Fault))
