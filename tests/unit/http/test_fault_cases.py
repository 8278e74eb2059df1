"""The fault sweep covers the whole API."""

from pathlib import Path

from tests.support.faults.cases import CASES, OPERATIONS, STORES_NOTHING
from tests.support.faults.half_states import HALF_STATES


def test_each_operation_that_may_write_has_a_case_or_a_reason():
    """The case must have the operation's own name, because `.ci/run` plays only a sample of the further ones."""
    covered = {case for case in CASES if "-" not in case}
    assert sorted([*covered, *STORES_NOTHING]) == sorted(OPERATIONS), "see tests/support/faults/cases.py"


def test_the_manual_lists_the_half_states_that_the_sweep_allows():
    manual = (Path(__file__).parents[3] / "docs/reference/invariants.md").read_text()
    rows = manual.partition("| Half state |")[2].partition("\n\n")[0].splitlines()[2:]
    assert {row.split("|")[1].strip() for row in rows} == {one.text for one in HALF_STATES}
