"""The settings on which every value rests: the currency, the days of the main location, and the ends of set-up."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager import clocks, money
from store_manager.dao import month_closings as closing_rows
from store_manager.dao.caches import StoreCache
from store_manager.database import context
from store_manager.models.locations import MAIN
from store_manager.services.shop import locations, regions, set_up_days, shop
from store_manager.services.valuation import calendars
from store_manager.services.valuation.rules import FINE, NamedCost, divide, to_cents
from store_manager.settings import in_use

if TYPE_CHECKING:
    from collections.abc import Container
    from datetime import date, datetime, tzinfo

    from store_manager.services.shop.values import Shop

_last_read = StoreCache[dict["tzinfo", "tzinfo"]](dict)
"""The main location's present time zone, with that of its books."""


def _find_timezone(present: tzinfo, *, may_remember: bool) -> tzinfo:
    if may_remember and (remembered := _last_read.value.get(present)):
        return remembered
    with context.statements(stats=None):  # the read serves the process, so it is no cost of this request
        timezone = calendars.timezone_of(MAIN, present, closing_rows.list_valid())
    _last_read.value = {present: timezone}
    return timezone


@dataclass(frozen=True)
class Basis:
    """The settings of one valuation. `set_up_days` has every location, each with its last day of set-up."""

    currency: str
    timezone: tzinfo
    set_up_days: tuple[tuple[str, date], ...]

    @classmethod
    def of(cls, settings: Shop | None = None) -> Basis:
        """Return the basis of these settings and the valid closings, by default of those that were last read."""
        may_remember = settings is None
        settings, process = settings or shop.current(), in_use.get()
        present = locations.timezone_of(MAIN, regions.timezone_of(process))
        timezone = _find_timezone(present, may_remember=may_remember)
        return cls(
            regions.currency_of(process), timezone, tuple(set_up_days.list_last_days(settings, timezone).items())
        )

    @property
    def locations(self) -> list[str]:
        """The codes of all locations."""
        return [code for code, _ in self.set_up_days]

    def describe(self, codes: Container[str]) -> str:
        """Return a text that changes with anything on which the stocks at these locations rest."""
        days = (f"{code}={day}" for code, day in self.set_up_days if code in codes)
        return " ".join((self.currency, str(self.timezone), *days))

    def day_of(self, moment: datetime) -> date:
        """Return the day of a moment (naive UTC)."""
        return clocks.day_of(moment, self.timezone)

    def to_cents(self, amount: Decimal) -> int:
        """Return an amount in the minor unit."""
        return int(money.round_amount(amount, self.currency).scaleb(money.decimal_places(self.currency)))

    def to_money(self, cents: int) -> Decimal:
        """Return an amount of the minor unit in the currency."""
        return Decimal(cents).scaleb(-money.decimal_places(self.currency))

    def value(self, units: int, cost: int | None) -> Decimal | None:
        """Return what units are worth at a cost; None if it is unknown."""
        return None if cost is None else self.to_money(to_cents(units * cost))

    def to_cost(self, units: int, amount: Decimal) -> int:
        """Return the cost of one unit, if so many cost an amount."""
        cents, parts = amount.scaleb(money.decimal_places(self.currency)).as_integer_ratio()
        return divide(cents * FINE, parts * units)

    def name_cost(self, at: datetime, units: int, amount: Decimal) -> NamedCost:
        """Return the fact that somebody has said at a moment (naive UTC) what so many units cost."""
        return NamedCost(at, self.day_of(at), self.to_cost(units, amount))
