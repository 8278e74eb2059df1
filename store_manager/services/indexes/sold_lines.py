"""The lines of orders as the sums of sales keep them, so that a report can give each line its day's cost.

A stored line has no cost of the stock, so it stays right when that cost changes. Lines are kept as a text, because a
month has many: texts are added by joining them, and need a tenth of the memory of objects.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import orjson

if TYPE_CHECKING:
    from collections.abc import Iterator

MAX_JSON_NUMBER = 2**63 - 1

_END = ", "


class SoldLine(NamedTuple):
    """What the customer has kept of a line. Amounts are in 1/10,000."""

    quarter_hour: int
    clerk: str
    """The key in the totals by clerk."""
    units: int
    revenue: int
    written_off_units: int
    """The returned units that did not go back into the stock."""
    is_tracked: bool
    own_cost: int | None
    """What the `units` cost when they were ordered; None if that was unknown."""
    own_written_off: int


def write(line: SoldLine) -> str:
    """Return the text of one line."""
    fields = [str(one) if isinstance(one, int) and abs(one) > MAX_JSON_NUMBER else one for one in line]
    return orjson.dumps(fields).decode()[1:-1] + _END


def read(text: str) -> Iterator[tuple[Any, ...]]:
    """Yield the fields of each `SoldLine` in a text. An amount above `MAX_JSON_NUMBER` is a text of digits."""
    fields = iter(orjson.loads(f"[{text.removesuffix(_END)}]"))
    return zip(*[fields] * len(SoldLine._fields), strict=True)


def has_tracked(text: str) -> bool:
    """Tell whether any of these lines is tracked."""
    return "true" in text


def sort(text: str) -> str:
    """Return the same text for the same lines in any order."""
    return "".join(line + _END for line in sorted(text.split(_END)) if line)
