"""What a case took, and the table of all cases with the worst first."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from benchmarks.harness import format_markdown

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

PAGE_S, CLOSED_MONTH_S, OPEN_MONTH_S, BULK_WRITE_S, CATALOGUE_S = 1.5, 1.5, 5.0, 1.0, 5.0
"""What the large shop may take on an idle machine."""

MAX_FAILURE_LENGTH = 100


class Measurement(NamedTuple):
    """A case in one shop. After a `failure`, the time is how long it took to fail, or to succeed in spite of it."""

    case: str
    seconds: float
    statements: int | None
    limit_s: float | None = None
    failure: str = ""

    @property
    def is_too_slow(self) -> bool:
        """Whether it took longer than its limit."""
        return self.limit_s is not None and self.seconds > self.limit_s


def describe(by_size: Mapping[str, Sequence[Measurement]], max_rows: int | None = None) -> str:
    """Return a table: failures, then cases over their limits, then the others, each with the slowest first.

    The sizes come in ascending order, and the last one decides the order.
    """
    cases: dict[str, dict[str, Measurement]] = {}
    for size, measurements in by_size.items():
        for one in measurements:
            cases.setdefault(one.case, {})[size] = one
    ordered = sorted(cases.values(), key=_rank, reverse=True)
    failed = sum(_rank(one)[0] for one in ordered)
    too_slow = sum(_rank(one)[1] for one in ordered)
    sizes = " → ".join(by_size)
    headings = ("case", f"seconds, {sizes}", "growth", "statements", "limit, s", "verdict")
    rows = [_list_cells(one, list(by_size)) for one in ordered[:max_rows]]
    summary = f"{len(rows)} of {len(ordered)} cases are shown. Failed: {failed}. Over the limit: {too_slow}."
    return f"{format_markdown(headings, rows)}\n\n{summary}"


def _rank(by_size: Mapping[str, Measurement]) -> tuple[bool, bool, float]:
    *_, largest = by_size.values()
    return any(one.failure for one in by_size.values()), largest.is_too_slow, largest.seconds


def _list_cells(by_size: Mapping[str, Measurement], sizes: Sequence[str]) -> list[str]:
    measured = list(by_size.values())
    smallest, largest = measured[0], measured[-1]
    found = [by_size.get(size) for size in sizes]
    failures = [
        f"FAILED ({size}): {' '.join(one.failure.split())[:MAX_FAILURE_LENGTH]}"
        for size, one in by_size.items()
        if one.failure
    ]
    has_growth = len(by_size) > 1 and smallest.seconds > 0 and not failures
    return [
        largest.case,
        " → ".join(f"{one.seconds:.2f}" if one else "none" for one in found),
        f"{largest.seconds / smallest.seconds:.1f}" if has_growth else "",
        " → ".join("?" if one is None or one.statements is None else f"{one.statements:,}" for one in found),
        "" if largest.limit_s is None else f"{largest.limit_s:g}",
        "; ".join(failures) or ("TOO SLOW" if largest.is_too_slow else ""),
    ]
