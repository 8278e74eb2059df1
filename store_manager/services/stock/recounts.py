"""What a stock's latest counts and corrections have changed, so that the next one can reverse it. Pure functions.

Invariant: a recount that is corrected at once leaves the value that the right recount would have left. So a correction
reverses the newest change first, at the value that it moved. Only its further units follow the usual rules.

For example, a count has missed 3 units at 36.00. If the next one finds 2 more, they bring 24.00, whatever the average
is by then. The changes are then the loss of 1 unit at 12.00, and the gain of 2 units at 24.00.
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

_REVERSED_AS = {
    Flow.MISSING: Flow.RECOUNTED_LOSSES,
    Flow.CORRECTED: Flow.RECOUNTED_LOSSES,
    Flow.TURNED_UP: Flow.RECOUNTED_LOSSES,
    Flow.SURPLUSES: Flow.RECOUNTED_SURPLUSES,
}
"""By the flow of a change, the flow that reverses it."""


def reverse(recounts: Recounts, delta: int) -> Parts:
    """Return the parts by which a recount of `delta` units reverses changes. They may have fewer units."""
    reversals, _ = _reverse_newest(recounts, delta)
    return _sum(reversals)


def add(recounts: Recounts, parts: Parts) -> Recounts:
    """Return the changes after a movement with these parts, which are in the order in which they were valued.

    What it has reversed is a change too, because that may have been the mistake.
    """
    reversing_parts = {flow: part for flow, part in parts.items() if flow in flows.RECOUNTED and part.units}
    reversals, remaining = _reverse_newest(recounts, flows.total(reversing_parts).units)
    if _sum(reversals) != reversing_parts:  # a stock that was worth too little has given the units another value
        reversals = tuple(reversing_parts.items())
    new_changes = [(_REVERSED_AS[flow], part) for flow, part in parts.items() if flow in _REVERSED_AS and part.units]
    return (*remaining, *reversals, *new_changes)


def _reverse_newest(recounts: Recounts, delta: int) -> tuple[Recounts, Recounts]:
    """Reverse up to `delta` units of the changes that have the other sign.

    Returns the reversals, newest first, and the changes that remain, oldest first.
    """
    if not delta:
        return (), recounts
    reversals = []
    remaining = []
    for flow, change in reversed(recounts):
        reversal = change.reversal(delta)
        delta -= reversal.units
        if reversal.units:
            reversals.append((flow, reversal))
        rest = change.plus(reversal)
        if rest.units:
            remaining.append((flow, rest))
    return tuple(reversals), tuple(reversed(remaining))


def _sum(changes: Recounts) -> Parts:
    return flows.add_parts(*({flow: change} for flow, change in changes))


def to_stored(recounts: Recounts) -> dict[str, tuple[int, Decimal | None]]:
    """Return their entries in `Stock.flows`. Each key has the position and the flow."""
    return {f"{position} {flow}": (units, value) for position, (flow, (units, value)) in enumerate(recounts)}


def from_stored(stored: Mapping[str, tuple[int, Decimal]]) -> Recounts:
    """Return the changes in `Stock.reversible_recounts`."""
    return tuple((Flow(key.split()[1]), Lot(*change)) for key, change in sorted(stored.items()))
