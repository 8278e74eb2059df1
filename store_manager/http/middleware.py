"""What surrounds every request, in its order.

What a proxy forwarded, an id, a deadline, statistics, headers, a log line and metrics.
"""

from __future__ import annotations

import random
import re
import time
from contextvars import copy_context
from dataclasses import dataclass
from functools import partial
from http import HTTPMethod, HTTPStatus
from typing import TYPE_CHECKING, Any

import structlog

from store_manager import logs
from store_manager.database import context
from store_manager.database.stats import StatementStats
from store_manager.http import masks, metrics, origins, problems, proxies, rates
from store_manager.http.fields import DECIMAL_PLACES
from store_manager.http.metrics import UNKNOWN
from store_manager.http.operations import ATTEMPTS, COORDINATOR, KEY, REPLAYED, STALE
from store_manager.http.origins import REQUEST_ID
from store_manager.http.requests import LEVEL_HEADER
from store_manager.money import decimal_places
from store_manager.services.shop import regions

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from wsgiref.types import WSGIApplication

    from flask import Flask, Request

    from store_manager.services.requests.idempotency_keys import IdempotencyKey
    from store_manager.settings import Settings

Headers = list[tuple[str, str]]

_METHODS = frozenset(HTTPMethod)
_REQUEST_ID_FORM = re.compile(r"[A-Za-z0-9._-]{1,64}")

_DEFAULT_HEADERS = (
    ("Cache-Control", "no-store"),
    ("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"),
    ("Cross-Origin-Resource-Policy", "same-origin"),
    ("Referrer-Policy", "no-referrer"),
    ("X-Content-Type-Options", "nosniff"),
    ("X-Frame-Options", "DENY"),
)
"""Headers of every response that does not set them itself."""

_VARY = f"Accept, {masks.HEADER}"
"""What chooses the form of a response that has an ETag."""

log = structlog.get_logger(__name__)


def install(app: Flask, settings: Settings) -> None:
    """Surround every request of this application, errors included."""
    app.register_error_handler(Exception, problems.handle)
    surroundings = _Surroundings(
        timeout_s=settings.request_timeout_s,
        find_currency=partial(regions.currency_of, settings),
        allowed_origins=frozenset(settings.http_allowed_origins),
    )
    application: WSGIApplication = partial(_isolate, app.wsgi_app, surroundings)
    if settings.http_trusted_proxies:
        application = proxies.behind(settings.http_trusted_proxies, application)
    app.wsgi_app = application  # type: ignore[assignment, method-assign]


@dataclass(frozen=True)
class _Surroundings:
    """What is the same for all requests of an application."""

    timeout_s: float
    find_currency: Callable[[], str]
    allowed_origins: frozenset[str]


def _isolate(*arguments: Any) -> Iterable[bytes]:
    """Handle a request in a copy of the context, so that no context variable that it sets outlives it."""
    return copy_context().run(_surround, *arguments)


def _surround(
    application: Callable[..., Iterable[bytes]],
    same: _Surroundings,
    environ: dict[str, Any],
    start_response: Any,
) -> Iterable[bytes]:
    started_s, end_s = time.perf_counter(), time.monotonic() + same.timeout_s
    given_id = environ.get("HTTP_X_REQUEST_ID", "")
    # The id is no secret, and `os.urandom` would cost each request a thread switch.
    request_id = given_id if _REQUEST_ID_FORM.fullmatch(given_id) else random.randbytes(16).hex()  # noqa: S311
    environ[problems.REQUEST_ID] = request_id
    stats = StatementStats()
    DECIMAL_PLACES.set(decimal_places(same.find_currency()))

    def start(status: str, headers: Headers, *failed: Any) -> Any:
        """Begin the response: Flask's context is still there, and every statement has ended."""
        names = {name for name, _ in headers}
        headers += [header for header in _DEFAULT_HEADERS if header[0] not in names]
        headers += [(REQUEST_ID, request_id), *_describe_statements(stats)]
        headers += environ.get(rates.HEADERS, ())
        if "ETag" in names:
            _add_to_vary(headers)
        headers += origins.headers_for(environ, same.allowed_origins)
        key: IdempotencyKey | None = environ.get(KEY)
        code = int(status[:3])
        if key is not None and key.replayed and code < HTTPStatus.INTERNAL_SERVER_ERROR:
            headers.append((REPLAYED, "true"))  # the first outcome of a key, a refusal just as much as a success
        _log_and_count(environ["werkzeug.request"], code, time.perf_counter() - started_s, stats)
        return start_response(status, headers, *failed)

    logs.request_id.set(request_id)
    with context.statements(end_s=end_s, stats=stats):
        return application(environ, start)


def _add_to_vary(headers: Headers) -> None:
    for place, (name, value) in enumerate(headers):
        if name == "Vary":
            headers[place] = (name, f"{_VARY}, {value}")
            return
    headers.append(("Vary", _VARY))


def _describe_statements(stats: StatementStats) -> Headers:
    """Name the nodes and the levels of all statements of the request, in the order in which they first responded."""
    headers = [(STALE, "true")] if stats.may_miss else []
    if stats.responses:
        headers += [
            (COORDINATOR, ", ".join(stats.coordinators)),
            (LEVEL_HEADER, ", ".join(stats.levels)),
            (ATTEMPTS, str(stats.attempts)),
        ]
    return headers


def _log_and_count(request: Request, status: int, duration_s: float, stats: StatementStats) -> None:
    method, rule = request.method, request.url_rule
    route = UNKNOWN if rule is None else rule.rule
    if not (route == "/readyz" and logs.WATCH_HEADER in request.headers):
        log.info(
            "request",
            method=method,
            route=route,
            status=status,
            duration_ms=round(duration_s * 1000, 3),
            statements=stats.statements,
            statements_ms=round(stats.seconds * 1000, 3),
        )
    metrics.count_request(
        method if method in _METHODS else UNKNOWN,
        route,
        status,
        duration_s=duration_s,
        statements=stats.statements,
        statements_s=stats.seconds,
        responses=stats.responses,
    )
