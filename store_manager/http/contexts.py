"""The settings, the database connector and the access keys, which the composition root gives to the controllers."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, cast

from flask import current_app

if TYPE_CHECKING:
    from collections.abc import Mapping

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


def store() -> StoreContext:
    """Return the context of the application that handles the current request."""
    return cast("StoreContext", current_app.extensions[EXTENSION])
