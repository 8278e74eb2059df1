"""HTTP clients of the store that retry as they should, and record every request and its outcome.

Each POST has an `Idempotency-Key`. If its outcome stays unknown, the client sends it again under the same key, to
another server.
"""

from __future__ import annotations

import time
from collections import deque
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Protocol
from uuid import UUID

import orjson
import urllib3
from urllib3.exceptions import HTTPError, NewConnectionError

from benchmarks.histories.histories import Attempt, OperationKind, OrderState, Outcome, make_order_state
from store_manager.http.operations import STALE
from store_manager.http.requests import KEY_HEADER
from store_manager.services.requests.idempotency_keys import derive_id

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from random import Random

RETRY_PAUSE_S = 0.2
"""The pause before the next attempt if the answer has no `Retry-After`."""

SWITCH_PROBABILITY = 0.1
"""How often a client changes to another server although the last one has answered."""

NOT_SENT = "NOT_SENT"
POSSIBLY_STALE = "POSSIBLY_STALE"
LINES_UNKNOWN = "LINES_UNKNOWN"
UNKNOWN_OUTCOME_CODES = frozenset({"OUTCOME_UNKNOWN", "IDEMPOTENCY_KEY_IN_USE", "INTERNAL_ERROR"})
"""Errors that do not tell whether the request took effect."""

TEMPORARY_REFUSALS = frozenset({NOT_SENT, "DATABASE_UNAVAILABLE", "CONTENDED", "OVERLOADED"})

REFUSAL_DETAILS = ("lines", "available", "reserved", "current", "order_status")
"""The fields of an error that tell the reason of a refusal."""


@dataclass(frozen=True)
class Reply:
    """An answer: its JSON body, the version in its ETag, its `Retry-After`, and whether it may be stale."""

    status: int
    body: Any
    version: int | None = None
    retry_after_s: float | None = None
    stale: bool = False


class NoAnswerError(Exception):
    """A request got no answer; `code` tells why, and `was_sent` is false if it certainly reached no server."""

    def __init__(self, code: str, *, was_sent: bool) -> None:
        super().__init__(code)
        self.code = code
        self.was_sent = was_sent


class Server(Protocol):
    """Answers requests."""

    def send(self, method: str, path: str, body: Any, headers: dict[str, str]) -> Reply:
        """Return the answer; raises NoAnswerError."""


class HttpServer:
    """A server of the store at an address."""

    def __init__(self, host: str, port: int, *, timeout_s: float, connections: int) -> None:
        self.url = f"http://{host}:{port}"
        self._pool = urllib3.HTTPConnectionPool(
            host, port, maxsize=connections, retries=False, timeout=urllib3.Timeout(connect=1.0, read=timeout_s)
        )

    def send(self, method: str, path: str, body: Any, headers: dict[str, str]) -> Reply:
        """Return the answer; raises NoAnswerError."""
        data = None if body is None else orjson.dumps(body)
        typed = headers if body is None else {**headers, "Content-Type": "application/json"}
        try:
            response = self._pool.request(method, path, body=data, headers=typed)
        except NewConnectionError as error:
            raise NoAnswerError(NOT_SENT, was_sent=False) from error
        except HTTPError as error:
            raise NoAnswerError(type(error).__name__, was_sent=True) from error
        return parse_reply(response.status, response.data, response.headers)

    def get_text(self, path: str) -> str:
        """Return the text of an answer, of whatever status."""
        return str(self._pool.request("GET", path).data, "utf-8")


def parse_reply(status: int, data: bytes, headers: Any) -> Reply:
    """Return the reply that an HTTP response holds."""
    etag, retry_after = headers.get("ETag"), headers.get("Retry-After")
    return Reply(
        status,
        orjson.loads(data) if data else None,
        int(etag.strip('"')) if etag and not etag.startswith("W/") else None,  # that of a list is no version
        float(retry_after) if retry_after else None,
        headers.get(STALE) == "true",
    )


@dataclass(frozen=True)
class _Request:
    """An HTTP request, with the values that are recorded of it; a `keyed` one has the operation's id as its key."""

    kind: OperationKind
    method: str
    path: str
    recorded: dict[str, Any]
    body: Any = None
    keyed: bool = False
    headers: dict[str, str] = field(default_factory=dict)

    def insisting(self) -> _Request:
        flag = {"allow_short": True}
        return replace(self, recorded=self.recorded | flag, body=(self.body or {}) | flag)


class Client:
    """One client; it retries until it knows the outcome of a request, for `retry_timeout_s` at most."""

    def __init__(
        self, servers: Sequence[Server], record: Callable[[Attempt], None], random: Random, *, retry_timeout_s: float
    ) -> None:
        self._servers = deque(random.sample(servers, len(servers)))
        self._record = record
        self._random = random
        self._retry_timeout_s = retry_timeout_s

    def place(
        self, user_id: str, items: list[tuple[str, int]], *, retry: bool = True, allow_short: bool = False
    ) -> Attempt:
        """Place an order of these products and quantities."""
        operation = self._new_id()
        recorded = {"order_id": order_id_of(operation), "user_id": user_id, "items": items}
        lines = [{"product_id": product_id, "quantity": quantity} for product_id, quantity in items]
        body = {"user_id": user_id, "items": lines}
        request = _Request(OperationKind.PLACE, "POST", "/orders", recorded, body, keyed=True)
        return self._send(
            request.insisting() if allow_short else request, operation, self._retry_timeout_s if retry else 0.0
        )

    def pay(self, order_id: str) -> Attempt:
        """Report the payment of an order."""
        path, recorded = f"/orders/{order_id}/payment", {"order_id": order_id}
        request = _Request(OperationKind.PAY, "POST", path, recorded, keyed=True)
        return self._send(request, self._new_id(), self._retry_timeout_s)

    def fulfil(self, order_id: str, *, allow_short: bool = False) -> Attempt:
        """Fulfil an order."""
        path, recorded = f"/orders/{order_id}/fulfilment", {"order_id": order_id}
        request = _Request(OperationKind.FULFIL, "POST", path, recorded, keyed=True)
        return self._send(request.insisting() if allow_short else request, self._new_id(), self._retry_timeout_s)

    def cancel(self, order_id: str) -> Attempt:
        """Cancel an order."""
        request = _Request(OperationKind.CANCEL, "DELETE", f"/orders/{order_id}", {"order_id": order_id})
        return self._send(request, self._new_id(), self._retry_timeout_s)

    def adjust(self, product_id: str, delta: int, reason: str, *, allow_short: bool = False) -> Attempt:
        """Adjust a stock; the movement's note is the operation's id."""
        operation = self._new_id()
        body = {"delta": delta, "reason": reason, "note": operation}
        recorded = {"product_id": product_id, "delta": delta, "note": operation}
        path = f"/stocks/{product_id}/adjustments"
        request = _Request(OperationKind.ADJUST, "POST", path, recorded, body, keyed=True)
        return self._send(request.insisting() if allow_short else request, operation, self._retry_timeout_s)

    def count(self, product_id: str, quantity: int, version: int | None) -> Attempt:
        """Set the quantity of a stock, if it still has this version; None: any version. Sent once, as it has no key."""
        headers = {} if version is None else {"If-Match": f'"{version}"'}
        recorded = {"product_id": product_id, "quantity": quantity, "if_match": version}
        body = {"quantity": quantity}
        request = _Request(OperationKind.COUNT, "PUT", f"/stocks/{product_id}", recorded, body, headers=headers)
        return self._send(request, self._new_id(), 0.0)

    def read_stock(self, product_id: str) -> Attempt:
        """Read a stock, without retries."""
        request = _Request(OperationKind.READ_STOCK, "GET", f"/stocks/{product_id}", {"product_id": product_id})
        return self._send(request, self._new_id(), 0.0)

    def read_order(self, order_id: str) -> Attempt:
        """Read an order, without retries."""
        request = _Request(OperationKind.READ_ORDER, "GET", f"/orders/{order_id}", {"order_id": order_id})
        return self._send(request, self._new_id(), 0.0)

    def sell(self, body: dict[str, Any], card_id: str | None, *, retry: bool = True) -> Attempt:
        """Make a sale in one call. `card_id` is the gift card or account that it loads or debits, if any."""
        operation = self._new_id()
        recorded = {"order_id": order_id_of(operation, "/sales"), "card_id": card_id, **body}
        request = _Request(OperationKind.SELL, "POST", "/sales", recorded, body, keyed=True)
        return self._send(request, operation, self._retry_timeout_s if retry else 0.0)

    def refund(self, order_id: str, product_id: str, till: str, *, retry: bool = True) -> Attempt:
        """Take back one unit of a sale; the return's note is the operation's id."""
        operation, path = self._new_id(), f"/orders/{order_id}/returns"
        body = {"items": [{"product_id": product_id, "quantity": 1}], "till": till, "note": operation}
        request = _Request(OperationKind.REFUND, "POST", path, {"order_id": order_id, **body}, body, keyed=True)
        return self._send(request, operation, self._retry_timeout_s if retry else 0.0)

    def close_shift(self, till: str, shift: int, counted: str) -> Attempt:
        """Close a shift; its note is the operation's id. A closing needs no key to be sent again."""
        operation, path = self._new_id(), f"/tills/{till}/shifts/{shift}/closing"
        body = {"counted": counted, "note": operation}
        request = _Request(OperationKind.CLOSE, "POST", path, {"till": till, "shift": shift, **body}, body)
        return self._send(request, operation, self._retry_timeout_s)

    def set_limit(self, user_id: str, limit: str) -> Attempt:
        """Set the limit of an account. Sent once, as it has no key."""
        body = {"limit": limit}
        request = _Request(OperationKind.SET_LIMIT, "PUT", f"/users/{user_id}/account", body, body)
        return self._send(request, self._new_id(), 0.0)

    def import_products(
        self, lines: list[dict[str, Any]], operation: str | None = None, *, retry: bool = True, twice: bool = False
    ) -> Attempt:
        """Create products by a batch, or repeat that `operation`. Its outcome is unknown while that of any line is."""
        body = {"lines": lines}
        request = _Request(OperationKind.IMPORT, "POST", "/batches/products", body, body, keyed=True)
        return self._send_once_or_twice(request, operation or self._new_id(), retry=retry, twice=twice)

    def make_step(
        self,
        kind: OperationKind,
        document_id: str | None,
        action: str,
        body: dict[str, Any] | None,
        *,
        retry: bool = True,
        twice: bool = False,
    ) -> Attempt:
        """Make a step of a transfer or a purchase order, or without an id its draft. The note is the operation's id."""
        operation, path = self._new_id(), "/transfers" if kind is OperationKind.TRANSFER else "/purchase-orders"
        path += f"/{document_id}/{action}" if document_id else ""
        recorded = {"document_id": document_id, "action": action, **(body or {})}
        request = _Request(
            kind, "POST", path, recorded, None if body is None else body | {"note": operation}, keyed=True
        )
        return self._send_once_or_twice(request, operation, retry=retry, twice=twice)

    def _send_once_or_twice(self, request: _Request, operation: str, *, retry: bool, twice: bool) -> Attempt:
        """Send a request. With `twice`, repeat it at the next server after a success, which must change nothing."""
        attempt = self._send(request, operation, self._retry_timeout_s if retry else 0.0)
        if twice and attempt.outcome is Outcome.OK:
            self._servers.rotate(-1)
            self._send(request, operation, 0.0)
        return attempt

    def _new_id(self) -> str:
        return UUID(int=self._random.getrandbits(128), version=4).hex

    def _send(self, request: _Request, operation: str, retry_timeout_s: float) -> Attempt:
        """Send a request until its outcome is known, each time to the next server; return the last attempt."""
        deadline_s = time.monotonic() + retry_timeout_s
        if self._random.random() < SWITCH_PROBABILITY:
            self._servers.rotate(-1)
        while True:
            attempt, pause_s = self._send_once(request, operation)
            self._record(attempt)
            if not _needs_retry(attempt):
                return attempt
            self._servers.rotate(-1)
            pause_s *= self._random.uniform(0.5, 1.5)
            if time.monotonic() + pause_s > deadline_s:
                return attempt
            time.sleep(pause_s)

    def _send_once(self, request: _Request, operation: str) -> tuple[Attempt, float]:
        """Send a request once; return the attempt, and the pause before the next one."""
        headers = {**request.headers, KEY_HEADER: operation} if request.keyed else request.headers
        started_s = time.monotonic()
        try:
            reply = self._servers[0].send(request.method, request.path, request.body, headers)
        except NoAnswerError as error:
            outcome = Outcome.UNKNOWN if error.was_sent else Outcome.FAIL
            return _make_attempt(request, operation, started_s, outcome, error.code, {}), RETRY_PAUSE_S
        if reply.stale:  # the answer makes no promise that could be checked against earlier answers
            return _make_attempt(request, operation, started_s, Outcome.FAIL, POSSIBLY_STALE, {}), 0.0
        if reply.status < HTTPStatus.BAD_REQUEST:
            response = _recorded_response(request.kind, reply)
            if request.kind is OperationKind.IMPORT and any(one["outcome"] == "unknown" for one in response["lines"]):
                return _make_attempt(
                    request, operation, started_s, Outcome.UNKNOWN, LINES_UNKNOWN, response
                ), RETRY_PAUSE_S
            return _make_attempt(request, operation, started_s, Outcome.OK, "", response), 0.0
        code = reply.body["code"]
        outcome = Outcome.UNKNOWN if code in UNKNOWN_OUTCOME_CODES else Outcome.FAIL
        details = {name: reply.body.get(name) for name in REFUSAL_DETAILS}
        pause_s = reply.retry_after_s or RETRY_PAUSE_S
        return _make_attempt(request, operation, started_s, outcome, code, details), pause_s


def _make_attempt(
    request: _Request, operation: str, started_s: float, outcome: Outcome, code: str, response: dict[str, Any]
) -> Attempt:
    return Attempt(
        kind=request.kind,
        operation=operation,
        started_s=started_s,
        ended_s=time.monotonic(),
        outcome=outcome,
        code=code,
        request=request.recorded,
        response=response,
    )


def _needs_retry(attempt: Attempt) -> bool:
    return attempt.outcome is Outcome.UNKNOWN or attempt.code in TEMPORARY_REFUSALS


def _recorded_response(kind: OperationKind, reply: Reply) -> dict[str, Any]:  # noqa: PLR0911
    body = reply.body
    match kind:
        case OperationKind.ADJUST:
            return {name: body[name] for name in ("version", "movement_id", "delta", "reserved_delta")}
        case OperationKind.COUNT | OperationKind.READ_STOCK:
            return {
                name: body[name] for name in ("version", "quantity", "reserved", "available", "short") if name in body
            }
        case OperationKind.SELL | OperationKind.REFUND:
            return {name: body.get(name) for name in ("order_id", "entries", "receipt_number")}
        case OperationKind.CLOSE | OperationKind.SET_LIMIT:
            return dict(body)
        case OperationKind.IMPORT:
            return {
                "lines": [{name: one[name] for name in ("outcome", "product_id", "problem")} for one in body["lines"]]
            }
        case OperationKind.TRANSFER | OperationKind.PURCHASE:
            return {"document_id": body.get("transfer_id") or body["purchase_order_id"], "steps": body["steps"]}
        case _:
            order = parse_order(reply)
            return {name: getattr(order, name) for name in ("status", "lines", "reached", "version")}


def parse_order(reply: Reply) -> OrderState:
    """Return the order that a reply holds."""
    return make_order_state(
        status=reply.body["status"],
        lines=((line["product_id"], line["quantity"]) for line in reply.body["lines"]),
        reached=(change["status"] for change in reply.body["history"]),
        version=reply.version or 0,
    )


def parse_sale(reply: Reply) -> dict[str, Any]:
    """Return the money of the order that a reply holds, and the number of its units."""
    money = {name: reply.body[name] for name in ("order_id", "status", "total", "taxes", "entries", "returns")}
    return {**money, "units": sum(line["quantity"] for line in reply.body["lines"])}


def order_id_of(key: str, path: str = "/orders") -> str:
    """Return the id of the order that is placed under this key; it lets a client find an order without an answer."""
    return str(derive_id(f"POST {path}", key))


def list_all(server: Server, path: str, name: str, query: str = "") -> Iterator[Any]:
    """Yield all items of a collection, page by page; `name` is the field that holds them."""
    cursor = ""
    while True:
        reply = get_until_answered(server, f"{path}?limit=100{query}{cursor}")
        yield from reply.body[name]
        if reply.body["next"] is None:
            return
        cursor = f"&cursor={reply.body['next']}"


def get_until_answered(server: Server, path: str, *, timeout_s: float = 60.0) -> Reply:
    """Repeat a GET until the answer is 200 or 404; raises NoAnswerError after the timeout."""
    return send_until_answered(server, "GET", path, timeout_s=timeout_s)


def send_until_answered(
    server: Server, method: str, path: str, body: Any = None, *, key: str | None = None, timeout_s: float = 60.0
) -> Reply:
    """Repeat a request until the answer is 200, 201 or 404, and not stale; raises NoAnswerError after the timeout."""
    deadline_s = time.monotonic() + timeout_s
    while True:
        try:
            reply = server.send(method, path, body, {KEY_HEADER: key} if key else {})
        except NoAnswerError:
            if time.monotonic() > deadline_s:
                raise
        else:
            if reply.status in (HTTPStatus.OK, HTTPStatus.CREATED, HTTPStatus.NOT_FOUND) and not reply.stale:
                return reply
            if time.monotonic() > deadline_s:
                raise NoAnswerError(POSSIBLY_STALE if reply.stale else reply.body["code"], was_sent=True)
        time.sleep(RETRY_PAUSE_S)
