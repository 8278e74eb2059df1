"""The database goes down after each write of each writing operation. `make drill DRILLS=faults` plays all faults."""

import pytest

from tests.support.effect_operations import AREAS
from tests.support.faults.cases import CASES
from tests.support.faults.servers import repeatable_server
from tests.support.faults.sweeps import assert_no_breach, sweep
from tests.support.faults.wires import Fault


@pytest.fixture(scope="module")
def server(settings, database):
    with repeatable_server(settings, database) as server:
        yield server


def with_marks(case):
    operation = case.partition("-")[0]
    marks = [pytest.mark.area(AREAS[operation]), pytest.mark.area("fault_sweep")]
    if case == "make_sale":
        marks.append(pytest.mark.quick)
    return pytest.param(case, marks=marks)


@pytest.mark.parametrize("case", [with_marks(case) for case in sorted(CASES)])
def test_the_database_goes_down_after_each_write(server, case):
    assert_no_breach(sweep(server, case, [Fault.DOWN]))
