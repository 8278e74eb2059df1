"""Which expiry dates a request may name."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.errors import field_error
from store_manager.models.expiries import DatedUnits
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from datetime import date

LAST_YEAR = 2099
"""A later year is mistyped, and so is one before the last: `27-03-05` may have been read as a day of 2005."""


def date_units(day: date | None, units: int, param: str = "expires_on") -> list[DatedUnits] | None:
    """Return units with the day that a request names, or None without one. Units that leave are negative.

    Raises `RequestInvalid` and `UpgradeUnfinished`.
    """
    if day is None:
        return None
    first_year = clocks.now().year - 1
    if units > 0 and not first_year <= day.year <= LAST_YEAR:
        raise field_error(param, f"must be in the years {first_year} to {LAST_YEAR}, not in {day.year}")
    upgrades.require_finished("An expiry date")
    return [DatedUnits(day, abs(units))]
