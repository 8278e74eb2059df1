"""The database goes down after each write of each writing operation. `make drill DRILLS=faults` plays all faults."""

import pytest

from tests.support.effect_operations import AREAS
from tests.support.faults.cases import CASES
from tests.support.faults.servers import repeatable_server
from tests.support.faults.sweeps import assert_no_breach, sweep
from tests.support.faults.wires import Fault

ALWAYS_PLAYED = ("make_sale", "place_order", "pay_order", "cancel_order", "return_items")


@pytest.fixture(scope="module")
def server(settings, database):
    with repeatable_server(settings, database) as server:
        yield server


def with_marks(case):
    """Each run of CI plays the cases of `ALWAYS_PLAYED`, and a quarter of the others."""
    operation = case.partition("-")[0]
    marks = [pytest.mark.area(AREAS[operation]), pytest.mark.area("fault_sweep")]
    if case not in ALWAYS_PLAYED:
        marks.append(pytest.mark.rotates)
    if case == "make_sale":
        marks.append(pytest.mark.quick)
    return pytest.param(case, marks=marks)


@pytest.mark.parametrize("case", [with_marks(case) for case in sorted(CASES)])
def test_the_database_goes_down_after_each_write(server, case):
    assert_no_breach(sweep(server, case, [Fault.DOWN]))
