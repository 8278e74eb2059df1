"""Refuses requests whose `Host` is none of the service's, and those that come past the proxy in front.

On a machine of its own, a store without access keys asks nobody who they are. A web page can't call an API of another
origin and read the response, but it can let its own name point to 127.0.0.1 (DNS rebinding). Then the browser calls the
store, with the name of the page as `Host`.
"""

from __future__ import annotations

import ipaddress
import re
from functools import lru_cache
from typing import TYPE_CHECKING

from flask import request

from store_manager.http.fields import make_printable
from store_manager.http.problems import HostNotAllowed, ProxyBypassed
from store_manager.http.proxies import came_by_proxy
from store_manager.http.representations import MAX_NAME_LENGTH
from store_manager.settings.declarations import is_loopback

if TYPE_CHECKING:
    from flask import Flask

    from store_manager.settings import Settings

PROBES = ("/livez", "/readyz")
"""What orchestrators ask at the address of the service itself, without a key."""

_HEADER = re.compile(r"(\[(?P<address>[0-9a-f:.]+)\]|(?P<name>[^:\[\]]+?)\.?)(:\d+)?")


def install(app: Flask, settings: Settings) -> None:
    """Refuse each request of this application whose `Host` the settings do not allow."""

    @lru_cache(maxsize=256)
    def is_known(header: str) -> bool:
        return is_allowed(header, settings)

    @app.before_request
    def require_known_host() -> None:
        header = request.environ.get("HTTP_HOST", "")
        if not is_known(header):
            raise HostNotAllowed(f"This service is not known as {make_printable(header, MAX_NAME_LENGTH)}.")

    if settings.is_local or settings.http_tls_cert:
        return

    @app.before_request
    def require_proxy() -> None:
        environ = request.environ
        if not (
            came_by_proxy(environ) or is_loopback(environ.get("REMOTE_ADDR", "")) or environ["PATH_INFO"] in PROBES
        ):
            raise ProxyBypassed(
                "Only the reverse proxy may use this address: other callers would send their keys unencrypted."
            )


def is_allowed(header: str, settings: Settings) -> bool:
    """Tell whether a request with this `Host` header is served; browsers always send one.

    A service that other machines reach is called, and probed, by any of its addresses.
    """
    parts = _HEADER.fullmatch(header.lower())
    if parts is None:
        return not header
    name = parts["address"] or parts["name"]
    allowed = {host.lower() for host in (settings.http_host, settings.store_address, *settings.http_allowed_hosts)}
    if is_loopback(name) or not allowed.isdisjoint((name, "*")):
        return True
    return not (is_loopback(settings.http_host) and settings.is_local) and _is_address(name)


def _is_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return False
    return True
