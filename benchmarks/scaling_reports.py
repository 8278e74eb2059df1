"""The results of `benchmarks.scaling`: their goals, a table and a plot."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import TYPE_CHECKING

from benchmarks.harness import format_markdown
from benchmarks.thresholds import Threshold

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

EVEN, SKEWED, CONTROL = "even demand", "skewed demand", "one product's stock"
GOALS = {6: 1.8, 9: 2.5}
"""How many times less work the busiest node must have than in a cluster of three, with even demand."""

MAX_CONTROL_GAIN = 1.1
"""With more, the method would show a gain where there can't be one."""

WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 640, 340, 60, 470, 50, 290
COLOURS = {EVEN: "#0072b2", SKEWED: "#007a5a", CONTROL: "#b34700"}
GREY = "#595959"


@dataclass(frozen=True)
class Row:
    """The replica operations for one sale: of the busiest node, of all nodes, and of all nodes for Paxos."""

    nodes: int
    demand: str
    sales: int
    busiest: float
    total: float
    paxos: float


def summarize(nodes: int, demand: str, sales: int, operations: Mapping[tuple[str, str], float]) -> Row:
    """Return the row for the operations of a sale by node and table. The control counts only the stock."""
    counted = {key: number for key, number in operations.items() if demand != CONTROL or key[1] == "stocks"}
    by_node = defaultdict[str, float](float)
    for (node, _), number in counted.items():
        by_node[node] += number
    paxos = sum(number for (_, table), number in counted.items() if table == "paxos")
    figures = (max(by_node.values()), sum(by_node.values()), paxos)
    return Row(nodes, demand, sales, *(round(figure, 2) for figure in figures))


def gain_of(row: Row, rows: Sequence[Row]) -> float:
    """Return how many times less work the busiest node has than in the smallest cluster."""
    smallest = min((one for one in rows if one.demand == row.demand), key=lambda one: one.nodes)
    return smallest.busiest / row.busiest


def check_goals(rows: Sequence[Row]) -> list[Threshold]:
    """Return the goals of the sizes that were measured, which are relative to three nodes."""
    if min(row.nodes for row in rows) != 3:  # noqa: PLR2004 - see above
        return []
    bounds = {EVEN: GOALS, CONTROL: dict.fromkeys(GOALS, MAX_CONTROL_GAIN)}
    return [
        Threshold(f"gain of {row.nodes} nodes, {row.demand}", gain_of(row, rows), bound, at_least=row.demand == EVEN)
        for row in rows
        if (bound := bounds.get(row.demand, {}).get(row.nodes))
    ]


def describe(rows: Sequence[Row]) -> str:
    """Return the table, in Markdown."""
    return format_markdown(
        ("replica operations a sale", "nodes", "sales", "busiest node", "gain", "all nodes", "for Paxos"),
        [
            [
                *(row.demand, str(row.nodes), str(row.sales)),
                *(f"{row.busiest:.1f}", f"{gain_of(row, rows):.2f}", f"{row.total:.1f}"),
                "" if row.demand == CONTROL else f"{row.paxos / row.total:.0%}".replace("%", " %"),
            ]
            for row in sorted(rows, key=lambda one: (list(COLOURS).index(one.demand), one.nodes))
        ],
    )


def plot(rows: Sequence[Row]) -> str:
    """Return an SVG image of the gains, beside those of a perfect division. It needs two sizes or more."""
    sizes = sorted({row.nodes for row in rows})
    best = sizes[-1] / sizes[0]

    def place(nodes: float, gain: float) -> tuple[int, int]:
        across = (nodes - sizes[0]) / (sizes[-1] - sizes[0])
        return round(LEFT + across * (RIGHT - LEFT)), round(BOTTOM - gain / best * (BOTTOM - TOP))

    title = f"How many times less work the busiest node has for a sale than with {sizes[0]} nodes"
    parts = [f"<title>{title}</title>", '<rect width="100%" height="100%" fill="white"/>', _text(20, 24, title)]
    for gain in range(int(best) + 1):
        _, y = left = place(sizes[0], gain)
        parts += [_line([left, place(sizes[-1], gain)], "#dddddd"), _text(LEFT - 24, y + 4, str(gain))]
    parts += [_text(place(size, 0)[0] - 24, BOTTOM + 24, f"{size} nodes") for size in sizes]
    parts.append(_line([place(sizes[0], 1), place(sizes[-1], best)], GREY, dashes="5 5"))
    parts.append(_text(RIGHT + 12, TOP - 4, "perfect division"))
    label_y = TOP - 4
    for demand, colour in COLOURS.items():
        gains = {row.nodes: gain_of(row, rows) for row in rows if row.demand == demand}
        if points := [place(*point) for point in sorted(gains.items())]:
            label_y = max(label_y + 16, points[-1][1] + 4)  # labels must not overlap
            parts += [_line(points, colour), *(f'<circle cx="{x}" cy="{y}" r="4" fill="{colour}"/>' for x, y in points)]
            parts.append(_text(RIGHT + 12, label_y, f"{demand}: {gains[max(gains)]:.1f}", colour))
    frame = f'xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" role="img"'
    return "\n".join([f'<svg {frame} font-family="sans-serif" font-size="13">', *parts, "</svg>", ""])


def _line(points: Sequence[tuple[int, int]], colour: str, dashes: str = "none") -> str:
    path = " ".join(f"{x},{y}" for x, y in points)
    return f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="2" stroke-dasharray="{dashes}"/>'


def _text(x: int, y: int, text: str, colour: str = GREY) -> str:
    return f'<text x="{x}" y="{y}" fill="{colour}">{text}</text>'
