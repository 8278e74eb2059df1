"""What a stock's latest counts and corrections have changed, so that the next one can take it back. Pure functions.

Invariant: a recount that is corrected at once leaves the value that the right recount would have left. So a correction
takes back the newest change first, at the value that it moved. Only its further units follow the usual rules.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeAlias

from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow, Parts
from store_manager.services.stock.values import Lot

if TYPE_CHECKING:
    from collections.abc import Mapping
    from decimal import Decimal

Recounts: TypeAlias = tuple[tuple[Flow, Lot], ...]
"""The changes, oldest first, each with the flow that takes it back."""

MAX_CHANGES = 6
"""Every sale writes them with the balance. A recount makes at most two. A stored position has one digit."""

_TAKEN_BACK_AS = dict.fromkeys((Flow.MISSING, Flow.CORRECTED, Flow.TURNED_UP), Flow.RECOUNTED_LOSSES) | {
    Flow.SURPLUSES: Flow.RECOUNTED_SURPLUSES
}


def add(recounts: Recounts, parts: Parts) -> Recounts:
    """Append the parts of a movement that a recount can take back. They are in the order in which they were valued."""
    new = ((_TAKEN_BACK_AS[flow], part) for flow, part in parts.items() if flow in _TAKEN_BACK_AS and part.units)
    return (*recounts, *new)[-MAX_CHANGES:]


def take_back(recounts: Recounts, delta: int) -> tuple[Parts, Recounts]:
    """Return the parts by which a recount of `delta` units takes changes back, and the changes that are left."""
    parts, left = Parts(), list(recounts)
    while left and left[-1][1].units * delta < 0:
        flow, change = left.pop()
        back = change.part(min(delta, -change.units, key=abs))
        parts, delta = flows.add_parts(parts, {flow: back}), delta - back.units
        if (rest := change.plus(back)).units:
            left.append((flow, rest))
    return parts, tuple(left)


def to_stored(recounts: Recounts) -> dict[str, tuple[int, Decimal | None]]:
    """Return their entries in `Stock.flows`. Each key has the position and the flow."""
    return {f"{position} {flow}": (units, value) for position, (flow, (units, value)) in enumerate(recounts)}


def from_stored(stored: Mapping[str, tuple[int, Decimal]]) -> Recounts:
    """Return the changes in `Stock.flows`."""
    return tuple((Flow(key.split()[1]), Lot(*lot)) for key, lot in sorted(stored.items()) if key != Flow.SURPLUSES)
