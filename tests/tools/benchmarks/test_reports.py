"""The tables and the plot of the benchmarks that compare versions, shops and sizes of a cluster."""

from __future__ import annotations

from collections import defaultdict
from xml.etree import ElementTree as ET

from benchmarks import comparison_reports, http_cost, scaling, scaling_reports
from benchmarks.comparison_reports import SALES, TITLES
from benchmarks.scaling_reports import CONTROL, EVEN, Row
from benchmarks.shops.turns import Turn, Usage

ROWS = [
    *(Row(nodes, EVEN, 300, busiest, 270, 160) for nodes, busiest in ((3, 90), (6, 48), (9, 40))),
    *(Row(nodes, CONTROL, 75, busiest, 15, 0) for nodes, busiest in ((3, 5), (6, 5), (9, 4))),
]


def turns(*rates):
    return [Turn(rate, 0, [0.1], Usage(1.0, 0.5, 0.5, 0.0, 0)) for rate in rates]


def test_a_gain_is_the_median_of_the_rounds():
    results = {(work, "new"): turns(30, 60, 20) for work in TITLES}
    results |= {(work, "old"): turns(10, 40, 20) for work in TITLES}
    lines = comparison_reports.describe_rates(results, ["new", "old"]).replace("\N{EN DASH}", "-").splitlines()
    assert lines[2] == f"| {SALES} | 30.0 (20.0-60.0) | 20.0 (10.0-40.0) | 1.50 (1.00-3.00) |"


def test_an_endpoint_that_costs_over_a_tenth_more_than_in_the_other_version_is_bold():
    costs = defaultdict(lambda: http_cost.Costs([1.0]))
    costs["read a stock", http_cost.STORE] = http_cost.Costs([1.2])
    lines = http_cost.describe_costs(costs, "old").replace("\N{EN DASH}", "-").splitlines()
    [marked] = [line for line in lines if "**" in line]
    assert marked.startswith("| read a stock | 1.20 (1.20-1.20) | 1.4 |")
    assert marked.endswith("| **1.20** (1.20-1.20) |")


def test_the_busiest_node_counts_paxos_but_the_control_only_the_stock():
    operations = {("a", "paxos"): 40.0, ("a", "stocks"): 2.0, ("b", "stocks"): 5.0, ("b", "orders"): 20.0}
    assert scaling_reports.summarize(6, EVEN, 300, operations) == Row(6, EVEN, 300, 42, 67, 40)
    assert scaling_reports.summarize(6, CONTROL, 75, operations) == Row(6, CONTROL, 75, 5, 7, 0)


def test_too_little_gain_misses_the_goal_and_so_does_a_gain_of_the_control():
    goals = scaling_reports.check_goals(ROWS)
    assert [(goal.actual, goal.met) for goal in goals] == [(1.875, True), (2.25, False), (1.0, True), (1.25, False)]


def test_the_plot_has_a_point_for_each_row_and_a_higher_one_for_more_gain():
    image = ET.fromstring(scaling_reports.plot(ROWS))
    heights = [int(point.get("cy")) for point in image.findall("{*}circle")]
    assert heights[2] < heights[1] < heights[5] < heights[0] == heights[3] == heights[4]
    assert "even demand: 2.2" in "".join(image.itertext())


def test_every_size_sells_the_same_baskets_of_three_products():
    skus = list("abcdefgh")
    baskets = scaling.choose_baskets(EVEN, skus, 20)
    assert baskets == scaling.choose_baskets(EVEN, skus, 20)
    assert [len(set(basket)) for basket in baskets] == [3] * 20
