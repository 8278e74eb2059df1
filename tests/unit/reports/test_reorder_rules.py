"""When a product is reordered, and how much of it."""

import pytest

from store_manager.services.reports.reorder_rules import Levels, count_packs, levels_from_sales


@pytest.mark.parametrize(("available", "incoming", "units"), [(10, 0, 30), (8, 0, 36), (8, 3, 0), (11, 0, 0)])
def test_a_stock_at_its_point_is_filled_up_in_whole_packs(available, incoming, units):
    assert count_packs(Levels(10, 40), available, incoming, 6) * 6 == units


def test_recent_sales_give_the_levels():
    levels = levels_from_sales(300, 30, lead_days=35, safety_days=14, cover_days=30)
    assert (*levels, count_packs(levels, 400, 60, 24) * 24) == (490, 790, 336)


def test_levels_are_rounded_up_and_what_does_not_sell_is_not_ordered():
    terms = {"lead_days": 7, "safety_days": 7, "cover_days": 30}
    assert levels_from_sales(1, 30, **terms) == (1, 2)
    assert count_packs(levels_from_sales(0, 30, **terms), 0, 0, 6) == 0
