"""Three strategies to change a stock, with the interface of the store's own writers, which they can replace.

- compare-and-retry: each caller reads the head of the stock, writes it on condition of its version, and retries if
  another one was faster;
- lock: the same, but in each process only one caller at a time changes a product, and reuses the head that the last one
  wrote;
- combining: the strategy of the store (`store_manager.services.stock.group_commit`).

All of them write the same rows by the same conditional batch.
"""
# ruff: noqa: SLF001 - to compare nothing but the strategies, all of them use the store's own rows and batches

from __future__ import annotations

import threading
from collections import defaultdict
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Protocol
from uuid import UUID, uuid4, uuid5

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import stocks as stock_rows
from store_manager.errors import Contended
from store_manager.models import Product
from store_manager.models.stocks import HEAD, NO_OPERATION, Action, Stock, StockId, stock_id_of
from store_manager.services.stock import group_commit
from store_manager.services.stock.group_commit import CompletedOperation, GroupCommits
from store_manager.services.stock.operations import Balance, Operation
from store_manager.services.stock.rules import decide_all

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

PRODUCT = Product(product_id=uuid4(), created_at=clocks.now())
"""Stands for the row that whoever places an order has read."""


class Writers(Protocol):
    """Carry out operations on stocks."""

    def prefetch_heads(self, product_ids: Iterable[StockId], /) -> dict[StockId, Stock]:
        """Read the heads of stocks that will soon be changed."""

    def submit(self, product_id: StockId, operation: Operation, /) -> Future[CompletedOperation]:
        """Carry out an operation, now or later; the future has the outcome."""


class WithoutPrefetch:
    """Writers that read each head when they need it."""

    def prefetch_heads(self, _product_ids: Iterable[StockId], /) -> dict[StockId, Stock]:
        """Read nothing."""
        return {}


class CompareAndRetry(WithoutPrefetch):
    """Compare-and-retry in the caller's thread, with growing pauses."""

    def submit(self, product_id: StockId, operation: Operation, /) -> Future[CompletedOperation]:
        """Carry out an operation, and retry while others are faster."""
        return _do(lambda: self._carry_out(product_id, operation))

    def _carry_out(self, product_id: UUID, operation: Operation) -> CompletedOperation:
        for _ in conditional.attempts():
            attempt = try_once(product_id, operation, stock_rows.find(stock_id_of(product_id)))
            if attempt is not None:
                return attempt.done
        raise Contended("Others were faster each time.")


@dataclass
class _ProductLock:
    """The lock of a product, and the head that its last holder wrote."""

    lock: threading.Lock = field(default_factory=threading.Lock)
    head: Stock | None = None


class LockPerProduct(WithoutPrefetch):
    """A lock for each product in the process; its holder reuses the head that the last one wrote, instead of a read."""

    def __init__(self) -> None:
        self._locks: defaultdict[UUID, _ProductLock] = defaultdict(_ProductLock)

    def submit(self, product_id: StockId, operation: Operation, /) -> Future[CompletedOperation]:
        """Carry out an operation once this caller has the product's lock."""
        return _do(lambda: self._carry_out(product_id, operation))

    def _carry_out(self, product_id: UUID, operation: Operation) -> CompletedOperation:
        product = self._locks[product_id]
        with product.lock:
            for _ in conditional.attempts():
                attempt = try_once(product_id, operation, product.head or stock_rows.find(stock_id_of(product_id)))
                product.head = None if attempt is None else attempt.head
                if attempt is not None:
                    return attempt.done
        raise Contended("Other processes were faster each time.")


@dataclass(frozen=True)
class Attempt:
    """What was done, and the head that it wrote."""

    done: CompletedOperation
    head: Stock | None


def try_once(product_id: UUID, operation: Operation, head: Stock | None) -> Attempt | None:
    """Carry one operation out by a conditional batch of its own; None if the head was not as expected."""
    balance = Balance() if head is None else Balance(head.on_hand, head.reserved, head.version)
    known = group_commit._read_reservations(stock_id_of(product_id), [operation], is_serial=False)
    [decision] = decide_all(balance, [operation], known)
    if not decision.changes:
        return Attempt(CompletedOperation(decision, None), head)
    at = clocks.now()
    change = group_commit._build_change(stock_id_of(product_id), decision, at, known)
    after = Stock(
        product_id=product_id,
        kind=HEAD,
        sequence=0,
        operation_id=NO_OPERATION,
        on_hand=decision.after.on_hand,
        reserved=decision.after.reserved,
        version=decision.after.version,
        updated_at=at,
        drained=0 if head is None else head.drained,
    )
    return (
        Attempt(CompletedOperation(decision, change.movement), after)
        if stock_rows.commit(head, after, [change])
        else None
    )


def _do(carry_out: Callable[[], CompletedOperation]) -> Future[CompletedOperation]:
    future: Future[CompletedOperation] = Future()
    try:
        future.set_result(carry_out())
    except Exception as error:  # noqa: BLE001 - as the store's writers do
        future.set_exception(error)
    return future


PLENTIFUL_UNITS = 100_000_000
"""More than any benchmark sells."""

STRATEGIES: dict[str, Callable[[], Writers]] = {
    "compare-and-retry": CompareAndRetry,
    "lock": LockPerProduct,
    "combining": GroupCommits,
}


def new_sale() -> Operation:
    """Return the reservation of one unit for a new order, made as the store makes it."""
    order_id = uuid4()
    return Operation(Action.RESERVE, uuid5(order_id, "sale"), 1, order_id=order_id, product=PRODUCT)


def sell(writers: Writers, product_id: UUID) -> None:
    """Reserve one unit; raises StoreError if that fails."""
    decision = group_commit.await_completion(writers.submit(stock_id_of(product_id), new_sale())).decision
    if decision.refusal is not None:
        raise Contended(f"The sale was refused: {decision.refusal}.")
