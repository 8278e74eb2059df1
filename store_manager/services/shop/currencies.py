"""The currency of the store, and whether it can still change.

Invariant: every product, order, transfer and purchase order is written in the store's currency. The first one of them
fixes the currency before it is written, by a conditional write of the version that a change of currency also needs. So
either the price or the change is refused. A process that has seen the currency fixed sends no further statement.
Untouched sample products fix nothing: `upkeep.currency_changes` takes them along.
"""

from __future__ import annotations

from typing import NamedTuple

from store_manager.dao import conditional
from store_manager.dao import shop_versions as shop_version_rows
from store_manager.dao.caches import StoreCache
from store_manager.database import context
from store_manager.errors import Contended
from store_manager.models.text_enums import TextEnum

DEFAULT = "CAD"


class CurrencyState(TextEnum):
    """Whether the currency can still be chosen."""

    OPEN = "OPEN"
    CHANGING = "CHANGING"
    """Some sample products may still have the former currency."""
    FIXED = "FIXED"


class State(NamedTuple):
    """The store's currency, and its stage."""

    currency: str
    stage: str


_known = StoreCache[State | None](lambda: None)
"""The last state other than CHANGING that this process has read."""


def current() -> str:
    """Return the currency from memory."""
    known = _known.value
    return known.currency if known else DEFAULT


def is_fixed() -> bool:
    """Tell whether this process has seen the currency fixed."""
    known = _known.value
    return known is not None and known.stage == CurrencyState.FIXED


def read(*, serial: bool = False) -> State | None:
    """Read the state from the database, and remember it. A store has none before its first start."""
    row = shop_version_rows.find_newest(serial=serial, scope=shop_version_rows.CURRENCY)
    state = State(row.currency, row.currency_stage) if row else None
    if state and state.stage != CurrencyState.CHANGING:
        _known.value = state
    return state


def read_code() -> str:
    """Return the currency as the database has it now."""
    state = read(serial=True)
    return state.currency if state else DEFAULT


def advance(before: State | None, after: State) -> State | None:
    """Store a state if the present one is `before`. Return the state that the store has afterwards."""
    row = shop_version_rows.find_newest(serial=True, scope=shop_version_rows.CURRENCY)
    if before == (State(row.currency, row.currency_stage) if row else None) and before != after:
        version = row.version + 1 if row else 1
        shop_version_rows.insert(
            version, scope=shop_version_rows.CURRENCY, currency=after.currency, currency_stage=after.stage
        )
    return read(serial=True)


def fix(currency: str) -> None:
    """Fix the currency before a price in it is written. Idempotent. Raises `Contended` if the store has another."""
    fixed = State(currency, CurrencyState.FIXED)
    if _known.value == fixed:
        return
    with context.statements(stats=None):  # once for each process, so no cost of this request
        state = read(serial=True)
        for _ in conditional.attempts(pause=False):  # each round is a step, and no retry
            if state not in (None, State(currency, CurrencyState.OPEN)):
                break
            state = advance(state, fixed)
    if state != fixed:
        raise Contended(
            f"The shop's currency was changed to {state.currency if state else currency}, so nothing was stored. "
            "Check the amounts, and send them again."
        )
