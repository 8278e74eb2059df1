"""The two ports of a shop: HTTP_PORT for HTTPS, and the next one for the first page."""

from __future__ import annotations

from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

import psutil

from store_manager.hosting.network import port_holders
from store_manager.hosting.server.main import AddressError, PortForbidden, PortInUse, find_address
from store_manager.settings import Settings

if TYPE_CHECKING:
    from collections.abc import Iterator

FIRST_CHOICES = range(5000, 5060, 2)
"""Browsers refuse the ports 5060 and 5061."""

_EVERY_ADDRESS = ("0.0.0.0", "::")  # noqa: S104 - compared, not bound


def choose(settings: Settings, host: str, *, gets_unit: bool = True) -> int:
    """Return HTTP_PORT. Only a new shop with the default gets another one if that is in use. Raises AddressError.

    A shop that `gets_unit` may have a port that this user may not use, such as 443.
    """
    if not settings.store_address and settings.http_port == Settings().http_port:
        for port in FIRST_CHOICES:
            with suppress(AddressError):
                return _require_free(host, port)
    check = _require_free_for_unit if gets_unit else find_address
    with keeping(settings):
        check(host, settings.http_port)
        check(host, settings.first_page_port)
    return settings.http_port


def has_listener(host: str, port: int) -> bool:
    """Tell whether a program listens at this port of this machine's address. It needs no privilege."""
    listeners = [one.laddr for one in psutil.net_connections("tcp") if one.status == psutil.CONN_LISTEN]
    hosts = {one.ip for one in listeners if one.port == port}
    return bool(hosts) if host in _EVERY_ADDRESS else not hosts.isdisjoint((host, *_EVERY_ADDRESS))


def _require_free_for_unit(host: str, port: int) -> None:
    try:
        find_address(host, port)
    except PortForbidden as error:
        if has_listener(host, port):
            raise PortInUse(
                f"Cannot listen at {host}:{port}: the port is in use; stop what uses it, or change HTTP_PORT",
                host=host,
                port=port,
            ) from error


@contextmanager
def keeping(settings: Settings) -> Iterator[None]:
    """For a shop of `setup`, replace the advice to choose another port. The tills' offline data belong to this one."""
    try:
        yield
    except PortInUse as error:
        if not settings.store_address:
            raise
        host, port = error.details["host"], error.details["port"]
        raise PortInUse(
            f"Cannot listen at {host}:{port}: the port is in use by {port_holders.describe(host, port)}. "
            "Do not change HTTP_PORT, or the tills will not find the shop",
            **error.details,
        ) from error


def _require_free(host: str, port: int) -> int:
    find_address(host, port)
    find_address(host, port + 1)
    return port
