"""The link by which the owner signs in on the first device."""

from __future__ import annotations

from contextlib import closing
from typing import TYPE_CHECKING

from store_manager.database import connections
from store_manager.hosting.network import interfaces
from store_manager.models.access_keys import DEVICE, LINK, SESSION
from store_manager.services.access import keys, staff
from store_manager.services.access.roles import OWNER

if TYPE_CHECKING:
    from store_manager.settings import Settings

NAME = "Owner"


def create(settings: Settings) -> str:
    """Return a new link, which works once."""
    with closing(connections.connect(settings)):
        return _create(settings)


def create_if_needed(settings: Settings) -> str | None:
    """Return a new link if no owner has signed in, or none since a restore.

    A store that `setup` did not prepare gets one only while nobody at all can get in.
    """
    with closing(connections.connect(settings)):
        valid = [key for key in keys.list_all() if key.revoked_at is None]
        if settings.store_address:
            has_pin = staff.has_owner(staff.list_all()) and any(key.kind == DEVICE for key in valid)
            is_needed = not (has_pin or any((key.kind, key.role) == (SESSION, OWNER) for key in valid))
        else:
            is_needed = all(key.kind == LINK for key in valid)
        return _create(settings) if is_needed else None


def _create(settings: Settings) -> str:
    """Return the link with its code in place of its secret, so that its QR code fits a terminal of 24 lines."""
    return f"{find_url(settings)}/sign-in#{keys.create_link(NAME, OWNER, is_closed=True).code}"


def find_url(settings: Settings) -> str:
    """Return the store's URL for a browser, which can't use an address such as 0.0.0.0."""
    if settings.store_address or settings.http_host not in (interfaces.EVERY_ADDRESS, "::"):
        return settings.store_url
    named = [host for host in settings.http_allowed_hosts if host != "*" and ":" not in host]
    host = interfaces.LOOPBACK if settings.is_local else (named or interfaces.list_addresses())[0]
    return f"{settings.http_url.partition(':')[0]}://{host}:{settings.http_port}"
