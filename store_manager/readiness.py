"""Checks from the same machine or container whether the service is ready.

    python -m store_manager.readiness

exits with status 0 if it is, else 1. The health check of the image runs this every few seconds, so it imports very
little.
"""

from __future__ import annotations

import ssl
import sys
import urllib.request
from http.client import HTTPException
from typing import TYPE_CHECKING

from store_manager.settings import load

if TYPE_CHECKING:
    from store_manager.settings import Settings

MARGIN_S = 2.0
"""How much longer than `CASSANDRA_PROBE_TIMEOUT_S`, which the service waits for a frozen node, a response may take."""

_LOOPBACK_OF = {"0.0.0.0": "127.0.0.1", "[::]": "[::1]"}  # noqa: S104 - to connect to, not to listen on


def is_ready(settings: Settings, timeout_s: float | None = None) -> bool:
    """Tell whether `/readyz` responds with success in time."""
    try:
        fetch(settings, timeout_s)
    except OSError, HTTPException:
        return False
    return True


def fetch(settings: Settings, timeout_s: float | None = None) -> bytes:
    """Return the body of `/readyz`. Raises HTTPException and OSError, which is an HTTPError for a status of failure."""
    timeout_s = settings.cassandra_probe_timeout_s + MARGIN_S if timeout_s is None else timeout_s
    url = settings.http_url
    for wildcard, loopback in _LOOPBACK_OF.items():
        url = url.replace(f"//{wildcard}:", f"//{loopback}:")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the default one loads a megabyte of authorities at each call
    # The certificate is for the public name of the service, not for loopback.
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    # By default urllib asks the proxy of `http_proxy`, which can't reach this machine's loopback interface.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with opener.open(f"{url}/readyz", timeout=timeout_s) as response:
        return bytes(response.read())


if __name__ == "__main__":
    sys.exit(not is_ready(load()))
