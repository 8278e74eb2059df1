"""Business rules that several routes share. Each has one table of examples, and an adapter for each route.

`tests/unit/http/test_rules_by_route.py` gives the whole table to the pure rule. It also fails for an operation that
uses a rule, judging by its fields, and has neither an adapter nor a reason in `left_out`.
`tests/integration/http/test_rules_by_route.py` sends the examples that differ in kind through every adapter.

An example expects figures, which are texts by name, such as `{"line.1.discount": "0.87"}`. An adapter gets what the
rule has prepared for the example, sends it by its route, and returns the figures that the store shows.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import Any, NamedTuple


class Example(NamedTuple):
    given: dict[str, Any]
    expected: dict[str, Any]


@dataclass(frozen=True)
class Adapter:
    operation: str
    send: Callable
    takes: Callable[[dict], bool]
    """Tells whether the route can express what an example gives."""
    lacks: tuple[str, ...]
    """Patterns of the figures that the route does not show."""

    @property
    def name(self):
        return self.send.__name__

    def expect(self, example):
        """Return the figures that this route must show for an example. There are none if it can't send it."""
        if not self.takes(example.given):
            return {}
        is_lacking = {name: any(fnmatchcase(name, pattern) for pattern in self.lacks) for name in example.expected}
        return {name: figure for name, figure in example.expected.items() if not is_lacking[name]}


@dataclass(frozen=True)
class Rule:
    name: str
    examples: dict[str, Example]
    by_route: tuple[str, ...]
    """The names of the examples that differ in kind. Each costs some requests for every route."""
    compute: Callable[[dict], dict] | None
    """The pure rule, if there is one. It returns the figures for what an example gives."""
    prepare: Callable
    """A context manager that takes a `TillClient` and what an example gives. The adapters get its value."""
    is_used_by: Callable[[set[str]], bool]
    """Tells by the fields of an operation whether it uses the rule."""
    left_out: dict[str, str] = field(default_factory=dict)
    """Why such an operation has no adapter."""
    adapters: list[Adapter] = field(default_factory=list)

    def adapter(self, operation, *, takes=lambda _: True, lacks=()):
        """Register a function as an adapter of an operation. An operation with several modes may have several."""

        def register(send):
            self.adapters.append(Adapter(operation, send, takes, lacks))
            return send

        return register


def without(*names):
    """Return a `takes` for the examples that give none of these."""
    return lambda given: not any(name in given for name in names)


def read_refusal(problem):
    """Return the first field that a problem names, without the list that has it."""
    if problem["code"] == "PRODUCT_NOT_FOUND":  # the product of the path
        return {"refused": "product_id"}
    return {"refused": problem["errors"][0]["param"].rpartition(".")[2]}
