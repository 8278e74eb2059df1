"""What a stock's latest counts and corrections have changed, so that the next one can reverse it. Pure functions.

Invariant: a recount that is corrected at once leaves the value that the right recount would have left. So a correction
reverses the newest change first, at the value that it moved. Only its further units follow the usual rules.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeAlias

from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow, Parts
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Mapping
    from decimal import Decimal

Recounts: TypeAlias = tuple[tuple[Flow, Lot], ...]
"""The changes, oldest first, each with the flow that reverses it."""

MAX_CHANGES = 10
"""How many a stock keeps. Every sale writes them with the balance, and a stored position has one digit."""

_REVERSED_AS = dict.fromkeys((Flow.MISSING, Flow.CORRECTED, Flow.TURNED_UP), Flow.RECOUNTED_LOSSES) | {
    Flow.SURPLUSES: Flow.RECOUNTED_SURPLUSES
}


def reverse(recounts: Recounts, delta: int) -> Parts:
    """Return the parts by which a recount of `delta` units reverses changes. They may have fewer units."""
    return _sum(_reverse(recounts, delta)[0])


def add(recounts: Recounts, parts: Parts) -> Recounts:
    """Return the changes after a movement with these parts, which are in the order in which they were valued.

    What it has reversed is a change too, because that may have been the mistake.
    """
    back = {flow: part for flow, part in parts.items() if flow in flows.RECOUNTED and part.units}
    reversals, left = _reverse(recounts, flows.total(back).units)
    new = ((_REVERSED_AS[flow], part) for flow, part in parts.items() if flow in _REVERSED_AS and part.units)
    # A stock that was worth too little has given the units another value.
    return (*left, *(reversals if _sum(reversals) == back else back.items()), *new)


def _reverse(recounts: Recounts, delta: int) -> tuple[Recounts, Recounts]:
    """Return the reversals of the newest changes with the other sign than `delta`, and the changes that are left."""
    if not delta:
        return (), recounts
    reversals, left = [], []
    for flow, change in reversed(recounts):
        back = change.part(min(delta, -change.units, key=abs) if change.units * delta < 0 else 0)
        delta -= back.units
        if back.units:
            reversals.append((flow, back))
        if (rest := change.plus(back)).units:
            left.append((flow, rest))
    return tuple(reversals), tuple(reversed(left))


def _sum(changes: Recounts) -> Parts:
    return flows.add_parts(*({flow: change} for flow, change in changes))


def to_stored(recounts: Recounts) -> dict[str, tuple[int, Decimal | None]]:
    """Return their entries in `Stock.flows`. Each key has the position and the flow."""
    return {f"{position} {flow}": (units, value) for position, (flow, (units, value)) in enumerate(recounts)}


def from_stored(stored: Mapping[str, tuple[int, Decimal]]) -> Recounts:
    """Return the changes in `Stock.flows`."""
    return tuple((Flow(key.split()[1]), Lot(*lot)) for key, lot in sorted(stored.items()) if key != Flow.SURPLUSES)
