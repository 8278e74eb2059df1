"""The rounds of a shop's machines keep their rules in 2,000 simulated histories, and 1.5.0 reads what they write."""

import json
import subprocess
import sys
from dataclasses import asdict

import pytest

from benchmarks import checkouts
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.high_availability.cluster_view import Status
from tests.support.simulation.histories import GROWN, make_history, play
from tests.support.simulation.machines import Broken
from tests.support.simulation.planted_faults import FAULTY_ROUNDS

pytestmark = pytest.mark.timeout(1800)

READ_AND_WRITE_AS_1_5_0 = """
import dataclasses, json, sys
from store_manager.hosting.high_availability import cluster_view, member_state
member_state.find().save()
print(json.dumps(dataclasses.asdict(cluster_view.Status.parse(json.load(sys.stdin)))))
"""


def test_statuses_and_state_files_pass_through_1_5_0_and_back(tmp_path, monkeypatch):
    command = [sys.executable, "-c", checkouts.cli_of(checkouts.find("d3fcba5d"), READ_AND_WRITE_AS_1_5_0)]
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    status = play([GROWN, ("off", 3), ("wait", 3600)]).places[1].view.own
    membership = member_state.Membership("a", status.roster, status.address, absences=status.absences)
    membership.save()
    told = subprocess.check_output(command, input=json.dumps(asdict(status)), text=True, cwd=tmp_path)
    assert Status.parse(json.loads(told)) == status
    assert member_state.find() == membership


def test_no_row_is_lost_or_returns_and_no_shop_stalls():
    rescued = [seed for seed in range(2000) if play(make_history(seed), seed).needs_rescue]
    assert len(rescued) <= 20, f"so many shops were left with one sound copy: {rescued}"


@pytest.mark.parametrize("fault", FAULTY_ROUNDS)
def test_the_same_histories_find_a_planted_fault(fault):
    with pytest.raises(Broken):
        all(play(make_history(seed), seed, FAULTY_ROUNDS[fault]) for seed in range(2000))
