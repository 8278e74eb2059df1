"""Many simultaneous buyers of one product, without a thread for each: callbacks start the next step of a sale.

Each sale is a whole one: a unit is reserved, then fulfilled, so that its rows may leave the stock partition.
"""

from __future__ import annotations

import threading
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from benchmarks.strategies import new_sale
from store_manager.models.stocks import Action, stock_id_of
from store_manager.services.stock.operations import Operation

if TYPE_CHECKING:
    from collections.abc import Callable
    from concurrent.futures import Future
    from uuid import UUID

    from benchmarks.strategies import Writers
    from store_manager.services.stock.group_commit import CompletedOperation


@dataclass
class Buyers:
    """`count` buyers of one product; each starts a sale when its last one has ended.

    `latencies_s` has the duration of each reservation, `errors` those of all steps. `on_sold` is called after each
    sale.
    """

    writers: Writers
    product_id: UUID
    count: int
    on_sold: Callable[[], object] = lambda: None
    latencies_s: list[float] = field(default_factory=list)
    errors: list[BaseException] = field(default_factory=list)
    _remaining_sales: int = 0
    _active_buyers: int = 0
    _lock: threading.Lock = field(default_factory=threading.Lock)
    _finished: threading.Event = field(default_factory=threading.Event)

    def sell(self, sales: int) -> float:
        """Sell this number of units, and return how many seconds it took."""
        self._remaining_sales, self._active_buyers = sales, self.count
        self._finished.clear()
        started_s = time.monotonic()
        for _ in range(self.count):
            self._start_sale()
        self._finished.wait()
        return time.monotonic() - started_s

    def _start_sale(self) -> None:
        with self._lock:
            if self._remaining_sales > 0:
                self._remaining_sales -= 1
            else:
                self._active_buyers -= 1
                if not self._active_buyers:
                    self._finished.set()
                return
        operation, started_s = new_sale(), time.monotonic()

        def on_reserved(future: Future[CompletedOperation]) -> None:
            if self._succeeded(future):
                self.latencies_s.append(time.monotonic() - started_s)
                self.writers.submit(stock_id_of(self.product_id), fulfilment_of(operation)).add_done_callback(
                    on_fulfilled
                )
            else:
                self._start_sale()

        def on_fulfilled(future: Future[CompletedOperation]) -> None:
            self._succeeded(future)
            self.on_sold()
            self._start_sale()

        self.writers.submit(stock_id_of(self.product_id), operation).add_done_callback(on_reserved)

    def _succeeded(self, future: Future[CompletedOperation]) -> bool:
        error = future.exception()
        if error is None and future.result().decision.refusal is None:
            return True
        self.errors.append(error or ValueError(future.result().decision.refusal))
        return False


def fulfilment_of(reservation: Operation) -> Operation:
    """Return the operation that fulfils a reservation."""
    return Operation(Action.FULFIL, reservation.operation_id, order_id=reservation.order_id)
