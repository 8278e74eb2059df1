"""The fault sweep covers the whole API."""

import re

from store_manager.services.recovery import recovery
from tests.support.faults.cases import CASES, OPERATIONS, STORES_NOTHING
from tests.support.faults.half_states import HALF_STATES


def test_each_operation_that_may_write_has_a_case_or_a_reason():
    """The case must have the operation's own name, because `test_every_write.py` plays no further ones."""
    covered = {case for case in CASES if "-" not in case}
    assert sorted([*covered, *STORES_NOTHING]) == sorted(OPERATIONS), "see tests/support/faults/cases.py"


def test_the_recovery_lists_the_half_states_that_the_sweep_allows():
    first_sentences = re.findall(r"^- ([^.]+)\.", recovery.__doc__, re.MULTILINE)
    assert sorted(first_sentences) == sorted(one.text for one in HALF_STATES)
