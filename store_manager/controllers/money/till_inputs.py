"""Reads and checks the till and the location of a request."""

from __future__ import annotations

from typing import Any

from store_manager.errors import field_error
from store_manager.models.locations import ALL
from store_manager.services.money import shifts
from store_manager.services.shop import locations


def read_location(body: dict[str, Any]) -> str | None:
    """Return the location of a request's till, or else the one that it names, if any. It may be closed.

    Raises `RequestInvalid` if it is unknown, or if the two contradict each other.
    """
    named, till = body.get("location"), body.get("till")
    of_till = shifts.find_location(till) if till else None
    if of_till and named not in (None, of_till):
        raise field_error("location", f"must be {of_till}, where the till {till} is")
    return of_till or (named and locations.resolve(named, allows_closed=True))


def require_own_till(till: str) -> None:
    """Raise `OperationNotAllowed` unless the caller may work at a till's location. An unknown till passes."""
    if not locations.is_allowed(ALL) and (location := shifts.find_location(till)):
        locations.require_allowed(location)
