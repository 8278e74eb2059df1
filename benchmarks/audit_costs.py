"""Audits the store, and prints the cost of each check as JSON. `benchmarks.growth` runs this file with each version.

Arguments: after how many seconds it stops, and the process ids of the nodes, whose CPU time counts too. It fails at the
first finding.
"""

from __future__ import annotations

import json
import sys
import time
from contextlib import closing
from dataclasses import replace
from datetime import timedelta
from itertools import count
from typing import TYPE_CHECKING, Any
from unittest.mock import patch

import psutil

from store_manager import clocks, logs
from store_manager.database.connections import connect
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.maintenance.audit import findings, runs
else:
    try:  # up to version 1.3.0
        from store_manager.audit import findings, runs
    except ImportError:
        from store_manager.maintenance.audit import findings, runs

LAST_MONTH = "sales_sums of last month"


def _plan() -> Iterator[tuple[str, findings.Check[Any, Any]]]:
    """Yield the checks with their names. The days and quarter-hours of last month come first, as one check."""
    month = (clocks.now().date().replace(day=1) - timedelta(days=1)).replace(day=1)

    def name_of(place: Any) -> str:
        return LAST_MONTH if place[1] != "month" and place[2].replace(day=1) == month else "sales_sums"

    checks = runs.plan(findings.GracePeriod(timedelta(0)))
    [sums] = (one for one in checks if one.name == "sales_sums")
    pages = list(sums.pages())
    for name, check in ((LAST_MONTH, sums), *((one.name, one) for one in checks)):
        own = [replace(page, items=[one for one in page.items if name_of(one) == name]) for page in pages]
        with patch.object(sums, "pages", return_value=own):
            yield name, check


def measure(max_s: float, node_pids: list[int]) -> dict[str, list[float]]:
    """Return the seconds, the CPU seconds and the statements of each check. Each page counts as a statement."""
    processes, sent = [psutil.Process(), *map(psutil.Process, node_pids)], count()
    costs: dict[str, list[float]] = {}

    def read_meters() -> list[float]:
        return [time.perf_counter(), sum(sum(one.cpu_times()[:2]) for one in processes), next(sent)]

    with closing(connect(load())) as database:
        database.prepare()
        database.raw.add_request_init_listener(lambda _: next(sent))
        before = read_meters()
        end_s = before[0] + max_s
        for name, check in _plan():
            for event in runs.run([check]):
                if isinstance(event, findings.Finding):
                    sys.exit(f"The chain is not sound: {event}")
                if name != LAST_MONTH and time.perf_counter() > end_s:
                    break
            after = read_meters()
            seconds, cpu_s, statements = (end - start for start, end in zip(before, after, strict=True))
            costs[name], before = [seconds, cpu_s, statements - 1], after  # reading the counter has advanced it
            if after[0] > end_s:
                break
    return costs


if __name__ == "__main__":
    logs.configure("ERROR", "console")
    json.dump(measure(float(sys.argv[1]), list(map(int, sys.argv[2:]))), sys.stdout)
