"""What a proxy in front says of a request: who sent it, to which name, by which scheme, and under which path.

Only proxies that the settings name are believed: anybody else could write the same headers. That is why this is not
werkzeug's ProxyFix, which counts proxies and does not ask who they are.
"""

from __future__ import annotations

import ipaddress
import re
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from flask import request

if TYPE_CHECKING:
    from collections.abc import Iterable
    from wsgiref.types import StartResponse, WSGIApplication

SCHEMES = ("http", "https")

_BY_PROXY = "store_manager.by_proxy"
_PREFIX = re.compile(r"((?:/[A-Za-z0-9._~-]+)+)/?")


def behind(proxies: Iterable[str], app: WSGIApplication) -> WSGIApplication:
    """Wrap an application, so that it sees each request from one of these proxies as its caller sent it."""
    networks = [ipaddress.ip_network(proxy, strict=False) for proxy in proxies]

    @lru_cache(maxsize=256)
    def is_proxy(address: str) -> bool:
        try:
            parsed = ipaddress.ip_address(address)
        except ValueError:
            return False
        plain = getattr(parsed, "ipv4_mapped", None) or parsed
        return any(plain in network for network in networks)

    def read_forwarded(environ: dict[str, Any], start_response: StartResponse) -> Iterable[bytes]:
        if not is_proxy(environ.get("REMOTE_ADDR", "")):
            return app(environ, start_response)
        environ[_BY_PROXY] = True
        if given := environ.get("HTTP_X_FORWARDED_FOR"):
            addresses = [address.strip() for address in given.split(",")]
            while len(addresses) > 1 and is_proxy(addresses[-1]):
                addresses.pop()
            environ["REMOTE_ADDR"] = addresses[-1]  # the caller may have written what stands before it
        if host := environ.get("HTTP_X_FORWARDED_HOST"):
            environ["HTTP_HOST"] = host
        if (scheme := environ.get("HTTP_X_FORWARDED_PROTO")) in SCHEMES:
            environ["wsgi.url_scheme"] = scheme
        if prefix := _PREFIX.fullmatch(environ.get("HTTP_X_FORWARDED_PREFIX", "")):
            environ["SCRIPT_NAME"] = prefix[1]
        return app(environ, start_response)

    return read_forwarded


def came_by_proxy(environ: dict[str, Any]) -> bool:
    """Tell whether a named proxy sent this request."""
    return _BY_PROXY in environ


def locate(path: str) -> str:
    """Return the path by which the caller of the present request reaches a path of the API."""
    prefix: str = request.environ.get("SCRIPT_NAME", "")
    return prefix + path
