"""The counts of several shelves add up, and what moved meanwhile invents no difference."""

import pytest

from store_manager.services.stocktakes.sum_rules import Doubt, add_up

BETWEEN, ARRIVAL = (Doubt.MOVED_BETWEEN_SHELVES,), (Doubt.INCLUDES_ARRIVAL,)


@pytest.mark.parametrize(
    ("counted", "in_stock", "moved_between", "arrivals", "expected"),
    [
        pytest.param(8, 10, 0, [], (8, ()), id="nothing moved"),
        pytest.param(8, 7, -1, [], (7, BETWEEN), id="sold from the shelf that was counted first"),
        pytest.param(8, 8, -1, [], (8, BETWEEN), id="sold from the other shelf"),
        pytest.param(8, 11, -1, [], (8, BETWEEN), id="a loss stays one"),
        pytest.param(8, 3, -1, [], (7, BETWEEN), id="a surplus stays one"),
        pytest.param(8, 18, 10, [], (18, BETWEEN), id="delivered to the shelf that was counted first"),
        pytest.param(1, -2, -3, [], (0, BETWEEN), id="never below zero"),
        pytest.param(6, 1, 0, [5], (1, ARRIVAL), id="the count has the goods"),
        pytest.param(5, 1, 0, [5], (0, ARRIVAL), id="the count has the goods, and one is missing"),
        pytest.param(11, 10, 0, [5], (11, ()), id="a small surplus is not these goods"),
        pytest.param(4, 0, 0, [5], (4, ()), id="fewer were counted than arrived"),
        pytest.param(6, 1, 0, [20, 5], (1, ARRIVAL), id="the count has one of two arrivals"),
    ],
)
def test_the_sum_is_the_possible_quantity_nearest_to_the_stock(counted, in_stock, moved_between, arrivals, expected):
    assert add_up(counted, in_stock=in_stock, moved_between=moved_between, later_arrivals=arrivals) == expected
