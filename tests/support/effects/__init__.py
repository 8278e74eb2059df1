"""Cases which show that each request field has an effect. `tests/integration/http/test_field_effects.py` runs them.

Each module of this package has the cases of one area. A case prepares a `Shop` and returns a `Call`, or a list of them.

`vary` names a field of the body, a nested one such as `items.quantity`, or a query parameter such as `?limit`. The
`Shop` has stock at two locations, and a till at `north`. Its orders have a second line, unless the case names the
`items`.
"""

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

CASES = defaultdict(list)
"""The cases of each operation, by its name in Swagger."""

LONG_AGO, FAR_AHEAD = "2020-01-01", "2099-01-01"


def case(*operations):
    """Register a function as a case of these operations."""

    def register(prepare):
        for operation in operations:
            CASES[operation].append(prepare)
        return prepare

    return register


@dataclass
class Call:
    """A request that succeeds, and for some of its fields a value that must change the result."""

    url: str
    body: Any = None
    """JSON, or the bytes of a file."""
    vary: dict[str, Any] = field(default_factory=dict)
    """By field: `note`, `items.quantity` for the first item of a list, `?limit` for a query parameter."""
    read: str | None = None
    """The URL that shows the result. By default the response's `Location`, or else the response is the result."""
    headers: dict[str, str] = field(default_factory=dict)
    ignore: tuple[str, ...] = ()
    """Fields of the result that differ by chance, or only repeat the request."""
    only: tuple[str, ...] = ()
    """The only fields of the result to compare."""


@dataclass
class Refused:
    """A value whose effect is that the request is refused with this error code."""

    value: Any
    code: str
