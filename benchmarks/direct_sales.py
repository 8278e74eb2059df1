"""Sells without HTTP: worker processes, each with its own database connection, change stocks by one of the strategies.

The same processes measure the ceiling: how many conditional writes a second the cluster takes when each has a partition
of its own.
"""

from __future__ import annotations

import multiprocessing
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from benchmarks.strategies import PLENTIFUL_UNITS, STRATEGIES, new_sale, sell, try_once
from benchmarks.write_counters import WriteCounter
from store_manager import logs
from store_manager.database import connections
from store_manager.database.context import deadline
from store_manager.errors import Contended
from store_manager.hosting.server import memory
from store_manager.models.stocks import Action
from store_manager.services.stock.operations import Operation

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from threading import Barrier

    from benchmarks.strategies import Attempt
    from store_manager.models import Stock
    from store_manager.settings import Settings

SALE_TIMEOUT_S = 30.0

COUNTER = WriteCounter()
"""Counts what this process sends."""


@dataclass(frozen=True)
class Measurement:
    """The duration of each sale, the number of failed ones, and of the conditional writes that were sent."""

    latencies_s: list[float]
    failed: int
    conditional: int
    stock: int


def buy_repeatedly(seconds: float, buyers: int, buy: Callable[[], object]) -> tuple[list[float], int]:
    """Let each buyer call `buy` again and again; return the duration of each success, and the number of failures."""
    end_s = time.monotonic() + seconds

    def repeat(_: int) -> tuple[list[float], int]:
        latencies_s, failed = [], 0
        while (started_s := time.monotonic()) < end_s:
            try:
                buy()
            except Exception:  # noqa: BLE001 - a failed sale is counted, whatever the error
                failed += 1
            else:
                latencies_s.append(time.monotonic() - started_s)
        return latencies_s, failed

    with ThreadPoolExecutor(buyers) as pool:
        parts = list(pool.map(repeat, range(buyers)))
    return [latency_s for part, _ in parts for latency_s in part], sum(failed for _, failed in parts)


class Sellers:
    """Worker processes that sell at the same time."""

    def __init__(self, pool: Any, manager: Any) -> None:
        self._pool = pool
        self._manager = manager

    def sell(self, strategy: str, product_id: UUID, processes: int, buyers: int, seconds: float) -> Measurement:
        """Sell one product from this number of processes, with this number of buyers in each."""
        return self._run(_sell_for, strategy, product_id, buyers, seconds, processes=processes)

    def measure_ceiling(self, processes: int, threads: int, seconds: float) -> float:
        """Return how many conditional writes a second these threads complete in all, each on its own partition."""
        measured = self._run(_write_separately, threads, seconds, processes=processes)
        return len(measured.latencies_s) / seconds

    def _run(self, work: Callable[..., Measurement], *args: Any, processes: int) -> Measurement:
        start = self._manager.Barrier(processes)
        parts = self._pool.starmap(work, [(*args, start)] * processes, chunksize=1)
        return Measurement(
            latencies_s=[latency_s for part in parts for latency_s in part.latencies_s],
            failed=sum(part.failed for part in parts),
            conditional=sum(part.conditional for part in parts),
            stock=sum(part.stock for part in parts),
        )


@contextmanager
def start_sellers(settings: Settings, processes: int) -> Iterator[Sellers]:
    """Start the worker processes, and end them afterwards."""
    context = multiprocessing.get_context("spawn")
    with context.Manager() as manager, context.Pool(processes, _connect, (settings,)) as pool:
        yield Sellers(pool, manager)


def _connect(settings: Settings) -> None:
    """Set up a worker process."""
    logs.configure("CRITICAL", "console")
    database = connections.connect(settings)
    COUNTER.install(database)
    database.prepare()
    memory.tune_garbage_collector()


def _sell_for(strategy: str, product_id: UUID, buyers: int, seconds: float, start: Barrier) -> Measurement:
    writers = STRATEGIES[strategy]()
    sell(writers, product_id)

    def buy() -> None:
        with deadline(SALE_TIMEOUT_S):
            sell(writers, product_id)

    return _measure(seconds, buyers, buy, start)


def _write_separately(threads: int, seconds: float, start: Barrier) -> Measurement:
    """Let each thread sell a product of its own, with one conditional batch for each sale and without reads."""
    heads = [_create_stock() for _ in range(threads)]

    def write() -> None:
        head = heads.pop()  # `pop` and `append` are atomic, so each thread has a head of its own
        heads.append(_head_of(try_once(head.product_id, new_sale(), head)))

    return _measure(seconds, threads, write, start)


def _create_stock() -> Stock:
    return _head_of(try_once(uuid4(), Operation(Action.COUNT, uuid4(), PLENTIFUL_UNITS), None))


def _head_of(attempt: Attempt | None) -> Stock:
    if attempt is None or attempt.head is None:
        raise Contended("Another process writes to a product that only this one knows.")
    return attempt.head


def _measure(seconds: float, buyers: int, buy: Callable[[], object], start: Barrier) -> Measurement:
    start.wait()
    COUNTER.reset()
    latencies_s, failed = buy_repeatedly(seconds, buyers, buy)
    return Measurement(latencies_s, failed, **COUNTER.reset())
