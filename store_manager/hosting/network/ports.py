"""The two ports of a shop: HTTP_PORT for HTTPS, and the next one for the first page."""

from __future__ import annotations

from contextlib import suppress

from store_manager.hosting.server.main import AddressError, find_address
from store_manager.settings import Settings

FIRST_CHOICES = range(5000, 5060, 2)
"""Browsers refuse the ports 5060 and 5061."""


def choose(settings: Settings, host: str) -> int:
    """Return HTTP_PORT. Only a new shop with the default gets another one if that is in use. Raises AddressError."""
    if not settings.store_address and settings.http_port == Settings().http_port:
        for port in FIRST_CHOICES:
            with suppress(AddressError):
                return _require_free(host, port)
    return _require_free(host, settings.http_port)


def _require_free(host: str, port: int) -> int:
    find_address(host, port)
    find_address(host, port + 1)
    return port
