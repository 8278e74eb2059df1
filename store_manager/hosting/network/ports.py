"""The two ports of a shop: HTTP_PORT for HTTPS, and the next one for the first page."""

from __future__ import annotations

from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

import psutil

from store_manager.hosting.node import resources
from store_manager.hosting.server.main import AddressError, PortInUse, find_address
from store_manager.settings import Settings

if TYPE_CHECKING:
    from collections.abc import Iterator

FIRST_CHOICES = range(5000, 5060, 2)
"""Browsers refuse the ports 5060 and 5061."""


def choose(settings: Settings, host: str) -> int:
    """Return HTTP_PORT. Only a new shop with the default gets another one if that is in use. Raises AddressError."""
    if not settings.store_address and settings.http_port == Settings().http_port:
        for port in FIRST_CHOICES:
            with suppress(AddressError):
                return _require_free(host, port)
    if not settings.store_address:
        return _require_free(host, settings.http_port)
    for port in (settings.http_port, settings.first_page_port):
        with keeping(host, port):
            find_address(host, port)
    return settings.http_port


@contextmanager
def keeping(host: str, port: int) -> Iterator[None]:
    """Replace the advice to choose another port, because the tills' address and offline data belong to this one."""
    try:
        yield
    except PortInUse as error:
        raise PortInUse(
            f"Cannot listen at {host}:{port}: the port is in use by {_describe_listener(host, port)}. Stop that "
            "program. Do not change HTTP_PORT, or the tills will not find the shop"
        ) from error


def _describe_listener(host: str, port: int) -> str:
    with suppress(psutil.Error):
        if pid := resources.find_listener(host, port):
            return f"{psutil.Process(pid).name()} (process {pid})"
    return f"another program, which `sudo ss -ltnp sport = {port}` names"


def _require_free(host: str, port: int) -> int:
    find_address(host, port)
    find_address(host, port + 1)
    return port
