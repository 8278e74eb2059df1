"""The settings, the database connector and the access keys, which the composition root gives to the controllers."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, cast

from flask import current_app

from store_manager.services.shop import regions

if TYPE_CHECKING:
    from collections.abc import Mapping
    from zoneinfo import ZoneInfo

    from store_manager.database.connectors import DatabaseConnector
    from store_manager.services.access.callers import AccessKeys
    from store_manager.settings import Settings

EXTENSION = "store_manager"


@dataclass(frozen=True)
class StoreContext:
    """The settings, the connector that holds the connection to the database, the keys, and what each role may do."""

    settings: Settings
    connector: DatabaseConnector
    keys: AccessKeys
    roles: Mapping[str, frozenset[str]]

    @property
    def currency(self) -> str:
        """The currency of all prices."""
        return regions.currency_of(self.settings)

    @property
    def timezone(self) -> ZoneInfo:
        """The time zone of the store's days."""
        return regions.timezone_of(self.settings)


def store() -> StoreContext:
    """Return the context of the application that handles the current request."""
    return cast("StoreContext", current_app.extensions[EXTENSION])
