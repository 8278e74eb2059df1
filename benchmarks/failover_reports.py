"""The results of `benchmarks.failover`: which thresholds they miss, and tables of them.

A row has the figures of one side, fault, kind of request and phase; `stolen` is the part of the processors' time that
other virtual machines took, and `wrong` the number of findings of the audit.
"""

from __future__ import annotations

import json
from itertools import groupby
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from rich.table import Table

from benchmarks import harness, loads
from benchmarks.failover_faults import FAULTS

if TYPE_CHECKING:
    from pathlib import Path

    from rich.console import Console

Row = dict[str, Any]

STORE, PLAIN = "store", "plain"
SIDES = (STORE, PLAIN)
PHASES = ("before", "during", "after")

MAX_LATENCY_MS = 1000.0
MAX_RECOVERY_S = 5.0
MAX_STOLEN = 0.05
"""With more stolen time than this, latencies say more about the other virtual machines than about the store."""

SURVIVABLE = frozenset(FAULTS) - {"two"}
"""The faults during which no request may fail."""

TITLES = {
    "kill": "a node killed",
    "restart": "a node restarted",
    "freeze": "a node frozen",
    "in turn": "a rolling restart",
    "cut": "cut: two nodes, one node",
    "two": "two killed, one comes back",
    "control": "control: an unrelated node starts",
    "join": "a fourth node joins",
}


def find_misses(rows: list[Row], *, with_latencies: bool) -> list[str]:
    """Return a sentence for each threshold that the store misses; latencies count only if little time was stolen."""
    misses = []
    for row in rows:
        if row["side"] != STORE:
            continue
        where = f"{row['fault']}, {row['kind']} {row['phase']}"
        if with_latencies and row["worst_ms"] > MAX_LATENCY_MS and row["stolen"] <= MAX_STOLEN:
            misses.append(f"{where}: the longest took {row['worst_ms']:.0f} ms")
        if row["fault"] in SURVIVABLE or row["kind"] == loads.READ:
            if row["failures"] or row["unsettled"]:
                misses.append(f"{where}: {row['failures']} failures, {row['unsettled']} unsettled")
        elif row["unsettled"] or (row["recovery_s"] is None or row["recovery_s"] > MAX_RECOVERY_S):
            misses.append(f"{where}: {row['unsettled']} unsettled, recovered after {row['recovery_s']} s")
        if row["wrong"]:
            misses.append(f"{where}: the audit found {row['wrong']} wrong")
    return misses


def find_ignored_latencies(rows: list[Row]) -> list[str]:
    """Return a phrase for each latency above the threshold that does not count because too much time was stolen."""
    return [
        f"{row['fault']}, {row['kind']} {row['phase']}: {row['worst_ms']:.0f} ms, {row['stolen']:.0%} stolen"
        for row in rows
        if row["side"] == STORE and row["worst_ms"] > MAX_LATENCY_MS and row["stolen"] > MAX_STOLEN
    ]


def show(rows: list[Row], console: Console) -> None:
    """Print every row."""
    labels = ("side", "fault", "kind", "phase", "busy", "stolen")
    names = (*labels, "requests", "failures", "stale", "unknown", "unsettled")
    table = Table(*names, "p50 ms", "p99 ms", "worst ms", box=None, pad_edge=False)
    for row in rows:
        latencies = (f"{row[name]:.0f}" for name in ("p50_ms", "p99_ms", "worst_ms"))
        table.add_row(*(str(row.get(name, "")) for name in names), *latencies)
    console.print(table)
    for row in rows:
        if row["recovery_s"] is not None and row["phase"] == "after" and row["kind"] == loads.ORDER:
            console.print(f"{row['side']}: orders succeed again {row['recovery_s']} s after a node's return")


def describe_as_markdown(rows: list[Row]) -> str:
    """Return a table with a line for each fault, over all runs; misses are in bold.

    For each side it has the requests, how many of them failed and how many orders were left unknown at first, then the
    p99 and the longest latency of reads and of orders from the fault on, in ms, each of the worst run.
    """
    lines = [
        f"| fault {''.join(f'| {side}: requests | failed | unknown | reads | orders ' for side in SIDES)}|",
        "|---|---|---|---|---|---|---|---|---|---|---|",
    ]
    for fault in FAULTS:
        cells = [cell for side in SIDES for cell in _describe_side(rows, fault, side)]
        if any(cells):
            lines.append(f"| {' | '.join([TITLES[fault], *cells])} |")
    return "\n".join(lines)


def _describe_side(rows: list[Row], fault: str, side: str) -> list[str]:
    """Return the cells of one side, which are empty if it was not measured."""
    chosen = [row for row in rows if (row["fault"], row["side"]) == (fault, side)]
    if not chosen:
        return [""] * 5
    requests, *failed = (sum(row[name] for row in chosen) for name in ("requests", "failures", "unknown"))
    latencies = (
        _format_latencies([row for row in chosen if row["kind"] == kind]) for kind in (loads.READ, loads.ORDER)
    )
    return [f"{requests:,}", *(f"**{number:,}**" if number else "0" for number in failed), *latencies]


def _format_latencies(rows: list[Row]) -> str:
    since = [row for row in rows if row["phase"] != PHASES[0]]
    worst_ms = max((row["worst_ms"] for row in since), default=0.0)
    worst = f"**{worst_ms:,.0f}**" if worst_ms > MAX_LATENCY_MS else f"{worst_ms:.0f}"
    return f"{max((row['p99_ms'] for row in since), default=0.0):,.0f} / {worst}"


def describe_slowness(rows: list[Row]) -> str:
    """Return a table of the store's medians before and during each fault, in ms, with a line for each run."""
    lines = []
    ours = [row for row in rows if row["side"] == STORE and "slow_s" in row]
    for (_, fault), of_fault in groupby(ours, key=itemgetter("run", "fault")):
        found, line = {(row["kind"], row["phase"]): row for row in of_fault}, [TITLES[fault]]
        for kind in (loads.READ, loads.ORDER):
            before, during = found[kind, "before"], found[kind, "during"]
            line += [f"{before['p50_ms']:.0f}", f"{during['p50_ms']:.0f}", str(during["slow_s"])]
        lines.append(line)
    slow = "seconds above twice that before"
    return harness.format_markdown(
        ("median, ms", "reads before", "during", slow, "orders before", "during", slow), lines
    )


def read_rows(path: Path) -> list[Row]:
    """Return the rows of a JSON file."""
    rows: list[Row] = json.loads(path.read_text(encoding="utf-8"))["rows"]
    return rows


def add_rows(path: Path, rows: list[Row]) -> None:
    """Add rows to those of a JSON file, if it exists."""
    harness.write_json(str(path), [*(read_rows(path) if path.exists() else []), *rows])
