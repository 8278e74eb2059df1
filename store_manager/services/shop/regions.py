"""The currency and the time zone that apply: the setting of this process if it is set, else the owner's choice.

Only this module and the start of a process read the two settings. A process first calls
`currency_changes.prepare`, so that nothing here sends a statement.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from zoneinfo import ZoneInfo

from store_manager.dao.caches import StoreCache
from store_manager.errors import Conflict
from store_manager.services.shop import currencies, shop

if TYPE_CHECKING:
    from store_manager.settings import Settings

SETTING, CHOICE, DEFAULT, PRICES = "SETTING", "CHOICE", "DEFAULT", "PRICES"

_timezone_setting = StoreCache[str](lambda: "")
"""The `STORE_TIMEZONE` of this process."""


def currency_of(settings: Settings) -> str:
    """Return the currency of all prices."""
    return settings.store_currency or currencies.current()


def timezone_of(settings: Settings) -> ZoneInfo:
    """Return the time zone of the store's days. A location may have its own."""
    return ZoneInfo(settings.store_timezone or shop.remembered().chosen_timezone or "UTC")


def remember_timezone(settings: Settings) -> None:
    """Keep the setting of this process for `timezone_of_process`."""
    _timezone_setting.value = settings.store_timezone


def timezone_of_process() -> ZoneInfo:
    """Return `timezone_of` the settings of this process, for work that recovery may do in the place of a request."""
    return ZoneInfo(_timezone_setting.value or shop.current().chosen_timezone or "UTC")


def require_choosable(settings: Settings, currency: str | None, timezone: str | None) -> None:
    """Raise `Conflict` if a setting would overrule one of these choices."""
    for name, value, chosen in (
        ("STORE_CURRENCY", settings.store_currency, currency),
        ("STORE_TIMEZONE", settings.store_timezone, timezone),
    ):
        if value and chosen and chosen != value:
            raise Conflict(f"The server has the setting {name}={value}. Remove it and restart, then choose {chosen}.")


def find_currency_lock(settings: Settings) -> str | None:
    """Return what keeps the owner from changing the currency, SETTING or PRICES, or None."""
    if currencies.is_fixed():
        return PRICES
    return SETTING if settings.store_currency else None


def needs_opening(settings: Settings) -> bool:
    """Tell whether the pages must ask for the currency before any price. Their form stores it with the country.

    A store that only this machine reaches is for trying things out, so it sells its samples at once.
    """
    return not (settings.is_local or find_currency_lock(settings) or shop.remembered().country)


def find_timezone_source(settings: Settings) -> str:
    """Return where the time zone comes from: SETTING, CHOICE or DEFAULT."""
    if settings.store_timezone:
        return SETTING
    return CHOICE if shop.remembered().chosen_timezone else DEFAULT
