"""The periods for which sales are summed, and how sums are added and stored."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

from __future__ import annotations

from datetime import datetime, timedelta
from decimal import Decimal

from hypothesis import given
from hypothesis import strategies as st

from store_manager.services.indexes import periods, sales_totals
from store_manager.services.indexes.periods import QUARTER_HOUR, Length
from store_manager.services.indexes.sales_totals import Sold

MOMENTS = st.datetimes(datetime(1970, 1, 1), datetime(2199, 12, 31))
SOLD = st.tuples(st.integers(0, 2**70), st.none() | st.tuples(st.text(), st.text()).map(list))
TALLIES = st.dictionaries(st.uuids().map(lambda key: key.hex), SOLD.map(lambda sold: Sold(1, 2, *sold)), max_size=9)


def quarter_hour(moment: datetime) -> datetime:
    return periods.containing(moment)[-1].start


@given(MOMENTS, st.integers(0, 100_000))
def test_a_range_is_cut_into_few_whole_periods_without_a_gap(moment: datetime, length: int) -> None:
    start = quarter_hour(moment)
    end = start + length * QUARTER_HOUR
    found = periods.cut(start, end)
    edges = [start, *(period.end for period in found)]
    assert [*(period.start for period in found), end] == edges
    lengths = [period.length for period in found]
    assert lengths.count(Length.QUARTER_HOUR) < 2 * 96
    assert lengths.count(Length.DAY) <= 2 * 30


@given(MOMENTS)
def test_each_period_contains_its_moment_and_is_made_of_its_parts(moment: datetime) -> None:
    for period in periods.containing(moment):
        assert period.start <= moment < period.end
        if period.length is not Length.QUARTER_HOUR:
            parts = period.split()
            assert (parts[0].start, parts[-1].end) == (period.start, period.end)
            assert len({part.span for part in parts}) == 1


@given(TALLIES)
def test_a_stored_tally_comes_back_whatever_its_size(tally: sales_totals.Totals) -> None:
    assert sales_totals.decode(sales_totals.encode(tally)) == tally


def test_a_tally_is_stored_as_the_releases_store_it() -> None:
    stored = (
        '[["a","b","c","d"],[1,1,1,1],[2,2,2,2],[30,30,30,30],[null,["M","Mouse"],["K","Keys"],["Spring"]],'
        '["b","20","7"],["c","20","7","0"],["d","5"]]'
    )
    tally = {
        "a": Sold(1, 2, 30),
        "b": Sold(1, 2, 30, ["M", "Mouse"], costed_revenue=20, cost=7),
        "c": Sold(1, 2, 30, ["K", "Keys"], costed_revenue=20, cost=7, written_off=0),
        "d": Sold(1, 2, 30, ["Spring"], saving=5),
    }
    assert sales_totals.decode([stored]) == tally
    assert sales_totals.encode(tally) == [stored]


def test_a_large_tally_is_stored_in_parts_that_do_not_depend_on_its_order() -> None:
    tally: sales_totals.Totals = {number: Sold(1, 2, 3, None) for number in range(5_000)}
    parts = sales_totals.encode(tally)
    assert len(parts) == 3
    assert parts == sales_totals.encode(dict(reversed(tally.items())))
    assert sales_totals.decode(parts) == tally


def test_sums_add_up_and_the_later_name_stays() -> None:
    tally: sales_totals.Totals = {}
    sales_totals.add(tally, {"a": Sold(1, 2, 299_900, ["M", "Mouse"])})
    sales_totals.add(tally, {"a": Sold(1, 1, 100_000, ["M", "Gamer mouse"]), "b": Sold(1, 1, 1, ["K", "Keys"])})
    assert tally == {"a": Sold(2, 3, 399_900, ["M", "Gamer mouse"]), "b": Sold(1, 1, 1, ["K", "Keys"])}
    assert sales_totals.to_money(399_900) == Decimal("39.99")


def test_a_quarter_hour_comes_back_from_its_number() -> None:
    start = datetime(2026, 11, 22, 12, 15)
    assert sales_totals.to_time((start + timedelta(minutes=14) - sales_totals.EPOCH) // QUARTER_HOUR) == start
