"""Sends a constant number of reads and orders a second, whether or not earlier ones are answered (an open-loop load).

So a stall delays every request that was due meanwhile: latencies are measured from the time when a request was due, not
from when it could be sent.
"""

from __future__ import annotations

import math
import statistics
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from itertools import cycle
from random import Random
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from benchmarks.histories.clients import UNKNOWN_OUTCOME_CODES, HttpServer, NoAnswerError
from benchmarks.histories.shoppers import create, create_shop
from store_manager.errors import KeySpent
from store_manager.http.requests import KEY_HEADER

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from concurrent.futures import Future

    from benchmarks.histories.shoppers import Shop

READ, ORDER = "reads", "orders"
READS_PER_ORDER = 4
"""They alternate: if it were left to chance, some seconds would have ten orders and others none."""

MAX_CONCURRENT_REQUESTS, SETTLE_THREADS, CAPACITY_THREADS = 64, 8, 8
PRODUCTS, USERS = 24, 8
PLENTIFUL_UNITS = 1_000_000
SETTLE_TIMEOUT_S = 60.0
RETRY_PAUSE_S = 0.1
CLIENT_TIMEOUT_S = 15.0
UNANSWERED_PREFIX = "unanswered:"
SLOW_FACTOR = 2


@dataclass(frozen=True)
class Sample:
    """One request: when it was due (monotonic), its latency from then on, and the code of its error, if any.

    The outcome of an `unknown` order is not known; `request` is sent again until it is `settled`.
    """

    kind: str
    due_s: float
    latency_s: float
    code: str = ""
    stale: bool = False
    unknown: bool = False
    settled: bool = True
    request: tuple[Any, dict[str, str]] | None = field(default=None, repr=False)


def create_plentiful_shop(server: HttpServer) -> Shop:
    """Create users, and products with more stock than any run sells; raises NoAnswerError if the store fails to."""
    shop = create_shop(server, uuid4().hex[:12], products=PRODUCTS, users=USERS)
    for product_id in shop.product_ids:
        create(server, "/stocks", {"product_id": product_id, "quantity": PLENTIFUL_UNITS})
    return shop


class LoadClient:
    """Sends reads and orders of random products; orders have a key, so that an unknown outcome can be settled."""

    def __init__(self, server: HttpServer, shop: Shop, seed: str) -> None:
        self.server = server
        self._shop = shop
        self._random = Random(seed)  # noqa: S311 - chooses products, keeps no secret
        self._lock = threading.Lock()
        self._kinds = cycle([*[READ] * READS_PER_ORDER, ORDER])

    def send_next(self, due_s: float | None = None) -> Sample:
        """Send one request, which is due now by default, and return its sample."""
        due_s = time.monotonic() if due_s is None else due_s
        with self._lock:
            kind = next(self._kinds)
            product_id = self._random.choice(self._shop.product_ids)
            user_id = self._random.choice(self._shop.user_ids)
            resource = self._random.choice(("products", "stocks"))
        if kind == ORDER:
            return self._order(due_s, product_id, user_id)
        return self._read(due_s, f"/{resource}/{product_id}")

    def _read(self, due_s: float, path: str) -> Sample:
        code, stale = self._send("GET", path, None, {}, HTTPStatus.OK)
        return Sample(READ, due_s, time.monotonic() - due_s, code, stale)

    def _order(self, due_s: float, product_id: str, user_id: str) -> Sample:
        body = {"user_id": user_id, "items": [{"product_id": product_id, "quantity": 1}]}
        headers = {KEY_HEADER: uuid4().hex}
        code, _ = self._send("POST", "/orders", body, headers, HTTPStatus.CREATED)
        is_unknown = code in UNKNOWN_OUTCOME_CODES or code.startswith(UNANSWERED_PREFIX)
        latency_s, request = time.monotonic() - due_s, (body, headers)
        return Sample(ORDER, due_s, latency_s, code, unknown=is_unknown, settled=not is_unknown, request=request)

    def settle(self, sample: Sample) -> Sample:
        """Repeat an unknown order under its key until its outcome is known, for `SETTLE_TIMEOUT_S` at most."""
        if sample.settled or sample.request is None:
            return sample
        deadline_s = time.monotonic() + SETTLE_TIMEOUT_S
        while time.monotonic() < deadline_s:
            code, _ = self._send("POST", "/orders", *sample.request, HTTPStatus.CREATED)
            if not code:
                return replace(sample, settled=True)
            if code == KeySpent.code:  # recovery has given up on the order, which is final
                return replace(sample, code=code, unknown=False, settled=True)
            time.sleep(RETRY_PAUSE_S)
        return sample

    def _send(self, method: str, path: str, body: Any, headers: dict[str, str], success: int) -> tuple[str, bool]:
        """Return the code of the error, empty for success, and whether the answer may be stale."""
        try:
            reply = self.server.send(method, path, body, headers)
        except NoAnswerError as error:
            return (f"{UNANSWERED_PREFIX} {error.code}" if error.was_sent else error.code), False
        code = "" if reply.status == success else str((reply.body or {}).get("code", reply.status))
        return code, reply.stale


def measure_capacity(client: LoadClient, seconds: float) -> float:
    """Return how many requests a second succeed when a few callers each wait for their answers."""
    end_s = time.monotonic() + seconds

    def send_repeatedly(_: int) -> int:
        succeeded = 0
        while time.monotonic() < end_s:
            succeeded += not client.send_next().code
        return succeeded

    with ThreadPoolExecutor(CAPACITY_THREADS) as pool:
        return sum(pool.map(send_repeatedly, range(CAPACITY_THREADS))) / seconds


@dataclass
class Load:
    """Sends `rate` requests a second between `start` and `stop`; afterwards `samples` has all of them."""

    client: LoadClient
    rate: float
    samples: list[Sample] = field(default_factory=list)
    _sent: list[Future[Sample]] = field(default_factory=list)
    _stopped: threading.Event = field(default_factory=threading.Event)
    _pool: ThreadPoolExecutor = field(
        default_factory=lambda: ThreadPoolExecutor(MAX_CONCURRENT_REQUESTS, thread_name_prefix="load")
    )

    def start(self) -> None:
        """Begin to send, in a thread of its own."""
        self._sender = threading.Thread(target=self._send_all, name="load")
        self._sender.start()

    def stop(self) -> None:
        """Send no more requests, and return when all are answered and settled."""
        self._stopped.set()
        self._sender.join()
        self._pool.shutdown()
        with ThreadPoolExecutor(SETTLE_THREADS) as pool:
            self.samples = list(pool.map(self.client.settle, [one.result() for one in self._sent]))

    def _send_all(self) -> None:
        due_s = time.monotonic()
        while not self._stopped.is_set():
            due_s += 1 / self.rate
            time.sleep(max(0.0, due_s - time.monotonic()))
            self._sent.append(self._pool.submit(self.client.send_next, due_s))


@dataclass(frozen=True)
class Figures:
    """What clients noticed in one phase of a measurement."""

    requests: int
    failures: int
    stale: int
    unknown: int
    unsettled: int
    p50_ms: float
    p99_ms: float
    worst_ms: float


def summarize(samples: Iterable[Sample], kind: str, is_in_phase: Callable[[float], bool]) -> Figures:
    """Return the figures of all requests of one kind that were due in a phase."""
    chosen = [one for one in samples if one.kind == kind and is_in_phase(one.due_s)]
    latencies_ms = sorted(one.latency_s * 1000 for one in chosen) or [0.0]
    return Figures(
        requests=len(chosen),
        failures=sum(bool(one.code) and not one.unknown for one in chosen),
        stale=sum(one.stale for one in chosen),
        unknown=sum(one.unknown for one in chosen),
        unsettled=sum(not one.settled for one in chosen),
        p50_ms=round(statistics.median(latencies_ms), 1),
        p99_ms=round(latencies_ms[int(0.99 * (len(latencies_ms) - 1))], 1),
        worst_ms=round(latencies_ms[-1], 1),
    )


def find_slow_s(samples: Iterable[Sample], kind: str, since_s: float) -> int:
    """Return in how many seconds from `since_s` on the median latency was more than twice the one before."""
    before, by_second = list[float](), defaultdict[int, list[float]](list)
    for one in samples:
        if one.kind == kind:
            (before if one.due_s < since_s else by_second[int(one.due_s - since_s)]).append(one.latency_s)
    limit_s = SLOW_FACTOR * statistics.median(before or [math.inf])
    return sum(statistics.median(latencies_s) > limit_s for latencies_s in by_second.values())
