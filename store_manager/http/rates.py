"""Limits how often callers from other machines may ask: by their access key, or else by their address.

Each worker process counts in its own memory. Callers on this machine are not limited, nor is a service that only this
machine reaches.

Wrong keys, and requests without a key, are counted by address. When there were too many, the status is 429 instead of
401, but a valid key is let in all the same: nobody can guess 128 random bits, and everybody in a shop may have the same
address.

The headers `RateLimit` and `RateLimit-Policy` follow draft-ietf-httpapi-ratelimit-headers-11.
"""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING

from flask import current_app, request

from store_manager.errors import RecoveryCodeInvalid, SignInLinkSpent, TooManyRequests
from store_manager.settings.declarations import is_loopback

if TYPE_CHECKING:
    from flask import Flask

    from store_manager.errors import AccessKeyNeeded
    from store_manager.services.access.callers import Caller
    from store_manager.settings import Settings

EXTENSION = "store_manager.rates"

HEADERS = "store_manager.rate_headers"
"""The key, in the WSGI environment, of the headers that tell the caller how many more requests it may send."""

WINDOW_S = 10
"""A caller may send the requests of as many seconds at once."""

FAILURES_PER_S, FAILURES_AT_ONCE = 0.5, 20
"""How many wrong keys an address may try."""

MAX_CALLERS = 10_000
"""How many callers are remembered. Beyond that, those whose allowance is whole are forgotten, or else all."""


class Allowance:
    """How many requests each caller has left: `at_once`, and `per_s` more every second.

    Of each caller it keeps one number, the time at which the allowance will be whole again (GCRA). Threads that count
    at the same moment may count one request too few, which is cheaper than a lock.
    """

    def __init__(self, per_s: float, at_once: int) -> None:
        self.at_once = at_once
        self._interval_s = 1 / per_s
        self._whole_s: dict[object, float] = {}

    def take(self, caller: object) -> tuple[int, float]:
        """Take one request; return how many are left, -1 if there was none, and the seconds until there is one more.

        While some are left, these are the seconds until the allowance is whole.
        """
        now_s = time.monotonic()
        whole_s = max(self._whole_s.get(caller, now_s), now_s) + self._interval_s
        left = round(self.at_once - (whole_s - now_s) / self._interval_s, 6)
        if left < 0:
            return -1, -left * self._interval_s
        if len(self._whole_s) >= MAX_CALLERS and caller not in self._whole_s:
            self._forget(now_s)
        self._whole_s[caller] = whole_s
        return int(left), whole_s - now_s

    def _forget(self, now_s: float) -> None:
        recent = {caller: whole_s for caller, whole_s in list(self._whole_s.items()) if whole_s > now_s}
        self._whole_s = recent if len(recent) < MAX_CALLERS else {}


class Rates:
    """The allowances of an application's callers."""

    def __init__(self, per_s: int) -> None:
        self.requests = Allowance(per_s, per_s * WINDOW_S)
        self.failures = Allowance(FAILURES_PER_S, FAILURES_AT_ONCE)
        self.policy = f'"requests";q={per_s * WINDOW_S};w={WINDOW_S}'


def install(app: Flask, settings: Settings) -> None:
    """Limit the callers of this application, if others than this machine reach it."""
    is_limited = settings.http_requests_per_s and not settings.is_local
    app.extensions[EXTENSION] = Rates(settings.http_requests_per_s) if is_limited else None


def count_request(caller: Caller) -> None:
    """Count the present request for its caller, also if it is refused then. Raises TooManyRequests."""
    rates: Rates | None = current_app.extensions[EXTENSION]
    if rates is None or is_loopback(request.environ.get("REMOTE_ADDR", "")):
        return
    left, seconds = rates.requests.take(caller.key_id)
    request.environ[HEADERS] = [
        ("RateLimit-Policy", rates.policy),
        ("RateLimit", f'"requests";r={max(left, 0)};t={math.ceil(seconds)}'),
    ]
    if left < 0:
        raise TooManyRequests("You send more requests than this service takes from one caller.", math.ceil(seconds))


def count_failure(error: AccessKeyNeeded) -> AccessKeyNeeded | TooManyRequests:
    """Return the error that a caller without a valid key gets: another one after too many wrong keys, or requests."""
    rates: Rates | None = current_app.extensions[EXTENSION]
    environ = request.environ
    address = environ.get("REMOTE_ADDR", "")
    has_key = "HTTP_AUTHORIZATION" in environ or "store_session=" in environ.get("HTTP_COOKIE", "")
    has_tried = has_key or isinstance(error, SignInLinkSpent | RecoveryCodeInvalid)
    if rates is None or is_loopback(address):
        return error
    left, seconds = (rates.failures if has_tried else rates.requests).take(address)
    if left >= 0:
        return error
    many = "wrong access keys" if has_tried else "requests without an access key"
    return TooManyRequests(f"Too many {many} came from your address.", math.ceil(seconds))
