"""Sends the requests of the cases to a server, and measures each one."""

from __future__ import annotations

import json
import re
import time
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import urlencode

import urllib3
from urllib3.exceptions import HTTPError

from benchmarks.width.measurements import Measurement

if TYPE_CHECKING:
    from collections.abc import Mapping

_STATEMENTS = re.compile(r'^store_cql_statements_total\{(?!.*route="/metrics").* (\S+)$', re.MULTILINE)


class Request(NamedTuple):
    """A request. A `body` that is no text is sent as JSON. By default, any status below 400 is a success."""

    method: str
    path: str
    query: Mapping[str, object] = {}
    body: Any = None
    headers: Mapping[str, str] | None = None
    """By default, those with the client's access key."""
    status: int | None = None


class Outcome(NamedTuple):
    """What a request took, and its response unless that was another one than expected."""

    measurement: Measurement
    response: urllib3.BaseHTTPResponse | None


class Client:
    """A caller of one server with one worker. It gives up on a case after `max_s`."""

    def __init__(self, url: str, max_s: float) -> None:
        self.url, self.max_s = url, max_s
        self.access_key = ""
        self._pool = urllib3.PoolManager(retries=False)
        self._counted = 0
        """The last count of statements, or 0 if this client has sent a request since. Counting takes its time."""

    @property
    def key_headers(self) -> dict[str, str]:
        """The header with the access key, once the store has one."""
        return {"Authorization": f"Bearer {self.access_key}"} if self.access_key else {}

    def count_statements(self) -> int:
        """Return how many statements the server has sent for requests so far."""
        metrics = self._pool.request("GET", f"{self.url}/metrics", headers=self.key_headers)
        self._counted = round(sum(map(float, _STATEMENTS.findall(metrics.data.decode()))))
        return self._counted

    def send(self, request: Request, timeout_s: float | None = None) -> urllib3.BaseHTTPResponse:
        """Return the whole response. Raises urllib3's `HTTPError`."""
        self._counted = 0
        headers = dict(self.key_headers if request.headers is None else request.headers)
        body = request.body
        if body is not None and not isinstance(body, str):
            body, headers["Content-Type"] = json.dumps(body), "application/json"
        url = f"{self.url}{request.path}?{urlencode(request.query)}".rstrip("?")
        return self._pool.request(request.method, url, body=body, headers=headers, timeout=timeout_s or self.max_s)

    def measure(self, case: str, request: Request, limit_s: float | None = None, max_s: float = 0) -> Outcome:
        """Send a request. A report that is not ready has failed, but is asked for again, to learn how long it takes."""
        before = self._counted or self.count_statements()
        began_s = time.perf_counter()
        end_s = began_s + (max_s or self.max_s)
        not_ready = 0
        try:
            while _is_not_ready(response := self.send(request, max(end_s - time.perf_counter(), 0.001))):
                not_ready += 1
        except HTTPError as error:
            seconds = time.perf_counter() - began_s
            failure = f"{not_ready} times 503, then {type(error).__name__}"
            return Outcome(Measurement(case, seconds, None, limit_s, failure), None)
        seconds = time.perf_counter() - began_s
        problem = _find_problem(request, response)
        failure = problem or (f"{not_ready} times 503" if not_ready else "")
        # Some requests revoke the key by which the metrics are read.
        statements = after - before if (after := self.count_statements()) >= before else None
        return Outcome(Measurement(case, seconds, statements, limit_s, failure), None if problem else response)


def _is_not_ready(response: urllib3.BaseHTTPResponse) -> bool:
    return response.status == HTTPStatus.SERVICE_UNAVAILABLE and b"REPORT_NOT_READY" in response.data


def _find_problem(request: Request, response: urllib3.BaseHTTPResponse) -> str:
    """Return what is wrong with a response, or with a line of its batch."""
    is_expected = response.status == request.status if request.status else response.status < HTTPStatus.BAD_REQUEST
    is_json = "json" in response.headers.get("Content-Type", "")
    if not is_expected:
        return f"{response.status} {response.json().get('detail', '') if is_json else ''}"
    lines = response.json().get("lines", ()) if is_json and request.path.startswith("/batches/") else ()
    return next((f"line {one['line']}: {one['problem'].get('detail')}" for one in lines if one.get("problem")), "")
