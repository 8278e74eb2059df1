"""Lets web pages of named origins call the API and read its responses (CORS).

Browsers let no page do that unless the response names its origin. Such pages send an access key in a header, never a
cookie, so credentials are not allowed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.http import approvals, masks, store_ids
from store_manager.http.operations import ATTEMPTS, COORDINATOR, REPLAYED, STALE
from store_manager.http.requests import KEY_HEADER, LEVEL_HEADER

if TYPE_CHECKING:
    from collections.abc import Collection

REQUEST_ID = "X-Request-ID"

SENT = (
    *("Authorization", "Content-Type", "If-Match", "If-None-Match"),
    *(KEY_HEADER, LEVEL_HEADER, REQUEST_ID, masks.HEADER, store_ids.HEADER, approvals.HEADER),
)
"""The headers that a page may send."""

READ = (
    *("ETag", "Link", "Location", "Retry-After", "RateLimit", "RateLimit-Policy", "Allow", "Content-Disposition"),
    *(REQUEST_ID, REPLAYED, COORDINATOR, LEVEL_HEADER, ATTEMPTS, STALE, store_ids.HEADER),
)
"""The headers that a page may read, beside those that browsers always show."""

PREFLIGHT_S = 600
"""How long a browser may remember what it was allowed."""

_EXPOSED = ("Access-Control-Expose-Headers", ", ".join(READ))
_PREFLIGHT = [
    ("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE"),
    ("Access-Control-Allow-Headers", ", ".join(SENT)),
    ("Access-Control-Max-Age", str(PREFLIGHT_S)),
]


def headers_for(environ: dict[str, Any], allowed: Collection[str]) -> list[tuple[str, str]]:
    """Return the headers by which a response lets the page that asked for it read it, if its origin is allowed."""
    if not allowed:
        return []
    headers = [("Vary", "Origin")]
    origin = environ.get("HTTP_ORIGIN", "")
    if origin in allowed:
        headers += [("Access-Control-Allow-Origin", origin), _EXPOSED]
        if environ["REQUEST_METHOD"] == "OPTIONS":
            headers += _PREFLIGHT
    return headers
