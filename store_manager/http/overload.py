"""Refuses requests while more is asked of the service than it can do.

The application is not called for that: its part of a response would cost as much as a small request.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

import orjson
import structlog

from store_manager.http import metrics, origins
from store_manager.http.problems import MEDIA_TYPE, PROBLEM_TYPES

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.settings import Settings

CODE = "OVERLOADED"

LOG_S = 10.0
"""The log tells of refusals at most this often."""

log = structlog.get_logger(__name__)


def make_refuser(settings: Settings) -> Callable[[dict[str, Any], Any], list[bytes]]:
    """Return the WSGI application that refuses a request."""
    kind = PROBLEM_TYPES[CODE]
    body = orjson.dumps(
        {
            "type": f"/problems/{CODE}",
            "title": kind.title,
            "status": kind.status,
            "detail": "The service is overloaded, so this request was not started.",
            "code": CODE,
        }
    )
    headers = [("Content-Type", MEDIA_TYPE), ("Retry-After", str(kind.retry_after_s)), ("Cache-Control", "no-store")]
    allowed = frozenset(settings.http_allowed_origins)
    refused, logged_s = 0, 0.0

    def refuse(environ: dict[str, Any], start_response: Any) -> list[bytes]:
        nonlocal refused, logged_s
        refused += 1
        if (now_s := time.monotonic()) - logged_s > LOG_S:
            log.warning("overloaded", refused=refused)
            refused, logged_s = 0, now_s
        metrics.count_refusal(kind.status)
        start_response(f"{kind.status} Service Unavailable", [*headers, *origins.headers_for(environ, allowed)])
        return [body]

    return refuse
