"""The tables of `benchmarks.comparison`, in Markdown."""

from __future__ import annotations

from statistics import median
from typing import TYPE_CHECKING, Any

from benchmarks.harness import format_markdown
from benchmarks.shops.turns import Turn
from benchmarks.thresholds import quantile

if TYPE_CHECKING:
    from collections.abc import Sequence

Results = dict[tuple[str, str], list[Turn]]
"""The turns of each kind of work and shop, in their order."""

TILLS = 16
SALES, SALES_IN_STEPS = f"sales of 3 lines, {TILLS} tills", "the same by three calls"
ONE_TILL, SEARCHES, IMPORTS, READS = "sales, 1 till", "searches", "imported rows", "product reads"
PRICES, COUNTS = "changed prices", "counted stocks"

IN_BULK = (IMPORTS, PRICES, COUNTS)
TITLES = (SALES, SALES_IN_STEPS, ONE_TILL, SEARCHES, *IN_BULK, READS)

MAX_OTHER_CORES = 0.25
"""If other processes use more, the machine was not quiet."""


def describe(
    results: Results,
    memory_mb: dict[str, list[int]],
    starts_s: dict[str, list[float]],
    started_mb: dict[str, list[float]],
) -> str:
    """Return all tables. The first shop is this store, the second the version that it is compared with."""
    names = list(memory_mb)
    memory = [(name, *map(str, sizes)) for name, sizes in memory_mb.items()]
    starts = [(name, _format_spread(times), _format_spread(started_mb[name])) for name, times in starts_s.items()]
    used = [turn.used for turns in results.values() for turn in turns]
    other_cores = max(0.0, sum(one.others_s for one in used) / sum(one.wall_s for one in used))
    verdict = " THE MACHINE WAS NOT QUIET." if other_cores > MAX_OTHER_CORES else ""
    return "\n\n".join(
        [
            describe_rates(results, names),
            _describe_costs(results, names),
            format_markdown(("memory at the end, MB", "server", "database"), memory),
            format_markdown(("a start on these data", "seconds until ready", "the server's memory then, MB"), starts),
            f"Other processes, including the idle shops, used {other_cores:.2f} cores during the turns.{verdict}",
        ]
    )


def describe_rates(results: Results, names: Sequence[str]) -> str:
    """Return the rates, and the gain of the first shop over the second, which is compared turn by turn."""
    rows = []
    for work in TITLES:
        rounds = zip(results[work, names[0]], results[work, names[1]], strict=True)
        gains = [ours.per_s / theirs.per_s for ours, theirs in rounds]
        rates = [_format_spread([turn.per_s for turn in results.get((work, name), ())]) for name in names]
        rows.append([work, *rates, _format_spread(gains, 2)])
    return format_markdown(("per second", *names, "gain"), rows)


def _format_spread(values: Sequence[float], places: int | None = None) -> str:
    if not values:
        return ""
    if places is None:
        places = 0 if median(values) >= 100 else 1  # noqa: PLR2004 - three digits are enough
    return f"{median(values):,.{places}f} ({min(values):,.{places}f}\N{EN DASH}{max(values):,.{places}f})"


def _describe_costs(results: Results, names: Sequence[str]) -> str:
    rows = [
        [work, name, *_list_costs(results[work, name], has_latency=work not in IN_BULK)]
        for work in TITLES
        for name in names
        if (work, name) in results
    ]
    headings = ("work", "shop", "p50, ms", "p99, ms", "server CPU, ms", "database CPU, ms", "disk flushes", "retries")
    return format_markdown((*headings, "statements"), rows)


def _list_costs(turns: Sequence[Turn], *, has_latency: bool) -> list[str]:
    latencies_ms = [1000 * latency_s for turn in turns for latency_s in turn.latencies_s]
    statements = median(turn.statements / turn.operations for turn in turns)
    return [
        *(f"{quantile(latencies_ms, part):,.0f}" if has_latency else "" for part in (0.5, 0.99)),
        f"{median(1000 * turn.used.server_s / turn.operations for turn in turns):.2f}",
        f"{median(1000 * turn.used.database_s / turn.operations for turn in turns):.2f}",
        f"{median(turn.used.flushes / turn.operations for turn in turns):.1f}",
        str(sum(turn.retries for turn in turns)),
        f"{statements:.1f}" if statements else "",
    ]


def list_rows(results: Results) -> list[dict[str, Any]]:
    """Return the figures of each turn."""
    return [
        {"work": work, "shop": name, "round": number, "operations": turn.operations, "retries": turn.retries}
        | {figure: round(value, 3) for figure, value in turn.used._asdict().items()}
        | ({"statements": turn.statements} if turn.statements else {})
        for (work, name), turns in results.items()
        for number, turn in enumerate(turns, start=1)
    ]
