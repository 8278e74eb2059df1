"""Stock writers: one for each stock in this process, which writes all waiting operations as one conditional batch.

A conditional write locks its partition for several round trips, so a hot product sells faster when many sales share one
write. Callers submit their operation and wait; a thread of the pool writes. Each batch is conditioned on the stock's
version: when several processes compete, the one that loses reads the new balance and tries again (`backoff`).

The balance and the reservations that a batch starts from may be outdated: they are left from the last batch, assumed,
or from a plain read. Then the batch does not apply. But no condition checks an operation that writes nothing. So an
operation is only refused, or found to be done already, by what was read at SERIAL.
"""

from __future__ import annotations

import copy
import math
import threading
import time
from collections import deque
from concurrent.futures import Future, ThreadPoolExecutor
from concurrent.futures import TimeoutError as FutureTimeout
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID, uuid5

import structlog

from store_manager import clocks
from store_manager.dao import commits, conditional, intents, products, stocks
from store_manager.dao.caches import StoreCache
from store_manager.database import context
from store_manager.database.stats import StatementStats
from store_manager.errors import Contended, DatabaseUnavailable, OutcomeUnknown, StoreError
from store_manager.models.events import STOCK
from store_manager.models.locations import MAIN
from store_manager.models.stocks import (
    DONE,
    HEAD,
    HELD,
    MOVEMENT,
    NO_OPERATION,
    OPERATION,
    VOID,
    Stock,
    StockId,
    StockMovement,
    StockOperation,
    StockPlace,
)
from store_manager.services.access import callers
from store_manager.services.catalogue import low_stock
from store_manager.services.common import outcomes, upgrades
from store_manager.services.common.versions import ABSENT
from store_manager.services.stock import averages, flows
from store_manager.services.stock.backoff import Backoff
from store_manager.services.stock.ledger_drains import MAX_REMEMBERED_PRODUCTS, Drains
from store_manager.services.stock.rules import (
    BY_HAND,
    Action,
    Balance,
    Decision,
    Operation,
    Reservation,
    decide_all,
    may_need_cost,
    needs_average,
)

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from datetime import datetime

MAX_BATCH_SIZE = 32
"""How many operations one batch contains at most."""

THREADS = 64
"""How many products this process can write at the same time."""

REGROUP_PAUSE_S = 0.001
MAX_REGROUP_PAUSES = 4

MIN_BATCH_TIMEOUT_S = 2.0
"""A batch may take this long even if its callers give up sooner: an unknown outcome costs more work later."""

CHANGE_RESERVATIONS = frozenset({Action.RELEASE, Action.FULFIL, Action.PUT_BACK, Action.CHANGE, Action.HAND_OVER})
"""What is done to a reservation that usually exists already."""

log = structlog.get_logger(__name__)


@dataclass(frozen=True)
class CompletedOperation:
    """The result of an operation, and its movement if it made a new version of the stock."""

    decision: Decision
    movement: StockMovement | None


class _Committed(NamedTuple):
    """The result of each operation, the new balance, and how often another process was faster."""

    completed: list[CompletedOperation]
    head: Stock | None
    lost_races: int


@dataclass(frozen=True)
class _QueuedOperation:
    operation: Operation
    end_s: float
    stats: StatementStats | None
    future: Future[CompletedOperation] = field(default_factory=Future)


class StockWriters:
    """The writers of this process. A product has one while operations wait."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._queues: dict[StockId, deque[_QueuedOperation]] = {}
        self._pool = ThreadPoolExecutor(THREADS, thread_name_prefix="stock-writer")
        self._prefetched: StoreCache[dict[StockId, Stock]] = StoreCache(dict)
        self._drains = Drains()
        self._backoff = Backoff()

    def prefetch_heads(self, stock_ids: Iterable[StockId], *, skips_busy: bool = True) -> dict[StockId, Stock]:
        """Read the balances of these products for writers that will start soon; raises as `dao.stocks.find_many`.

        With `skips_busy`, products that have a writer are left out: it knows their balance.
        """
        heads = stocks.find_many([key for key in stock_ids if not (skips_busy and key in self._queues)])
        with self._lock:
            if len(self._prefetched.value) > MAX_REMEMBERED_PRODUCTS:
                self._prefetched.value.clear()
            for stock_id, head in heads.items():
                known = self._prefetched.value.get(stock_id)
                if known is None or known.version < head.version:
                    self._prefetched.value[stock_id] = head
        return heads

    def submit(self, stock_id: StockId, operation: Operation) -> Future[CompletedOperation]:
        """Queue an operation for its product's writer; wait for the result with `await_completion`."""
        terms = context.current()
        queued = _QueuedOperation(operation, math.inf if terms.end_s is None else terms.end_s, terms.stats)
        with self._lock:
            queue = self._queues.get(stock_id)
            if queue is not None:
                queue.append(queued)
                return queued.future
            self._queues[stock_id] = deque([queued])
        try:
            self._pool.submit(self._run, stock_id)
        except RuntimeError as error:  # no thread can be started
            self._fail_queue(stock_id, error)
        return queued.future

    def _run(self, stock_id: StockId) -> None:
        """Write batches for a product until its queue is empty."""
        try:
            head = self._prefetched.value.pop(stock_id, None)
            # The same reading of the clock decides which operations have expired and how long the batch of the others
            # may take. With two readings, a process that was frozen in between would gain time for operations about
            # which recovery has decided meanwhile.
            while batch := self._dequeue(stock_id, started_s := time.monotonic()):
                end_s = max(started_s + MIN_BATCH_TIMEOUT_S, *(queued.end_s for queued in batch))
                if end_s == math.inf:  # a caller without a deadline
                    end_s = started_s + conditional.MAX_RETRY_S
                head = self._write_batch(stock_id, batch, head, end_s)
                if pause_s := self._backoff.choose_pause_s(stock_id):
                    time.sleep(pause_s)
                elif len(batch) > 1 or self._queues.get(stock_id):
                    self._regroup(stock_id, len(batch))
        except BaseException as error:
            self._fail_queue(stock_id, error)
            log.exception("stock_writer_failed", product_id=str(stock_id))

    def _fail_queue(self, stock_id: StockId, cause: BaseException) -> None:
        """Fail every queued operation of a product; the next one starts a new writer."""
        with self._lock:
            queue = self._queues.pop(stock_id, deque())
        for queued in queue:
            if queued.future.set_running_or_notify_cancel():
                error = DatabaseUnavailable("The writer of this product's stock has failed; nothing was changed.")
                error.__cause__ = cause
                queued.future.set_exception(error)

    def _regroup(self, stock_id: StockId, answered: int) -> None:
        """Give the callers that were just answered a moment to submit their next operation for the next batch.

        Otherwise the callers of a hot product split into two groups that take turns forever: each batch contains only
        one group, and each caller also waits for the batch of the other one.
        """
        queue = self._queues.get(stock_id, ())
        waiting = len(queue)
        everybody = min(waiting + answered, MAX_BATCH_SIZE)
        for _ in range(MAX_REGROUP_PAUSES):
            if waiting >= everybody:
                return
            time.sleep(REGROUP_PAUSE_S)
            before, waiting = waiting, len(queue)
            if waiting == before:
                return  # the missing callers have nothing more to submit

    def _dequeue(self, stock_id: StockId, now_s: float) -> list[_QueuedOperation]:
        """Take the next batch from a product's queue; an empty one ends the writer.

        Operations with the same id, such as a reservation and its release by recovery, go into different batches:
        Cassandra refuses a batch that both inserts a row and has a condition on it.
        """
        batch: list[_QueuedOperation] = []
        operation_ids: set[UUID] = set()
        with self._lock:
            # The pool may still run a writer whose thread could not be started; by then its queue is gone.
            queue = self._queues.get(stock_id, deque())
            while queue and len(batch) < MAX_BATCH_SIZE and queue[0].operation.operation_id not in operation_ids:
                queued = queue.popleft()
                if queued.end_s > now_s and queued.future.set_running_or_notify_cancel():
                    batch.append(queued)
                    operation_ids.add(queued.operation.operation_id)
            if not batch:
                self._queues.pop(stock_id, None)
        return batch

    def _write_batch(
        self, stock_id: StockId, batch: list[_QueuedOperation], head: Stock | None, end_s: float
    ) -> Stock | None:
        """Write a batch and answer its callers; return the new balance, None if it is not known."""
        started_s, is_shared = time.monotonic(), self._backoff.is_shared(stock_id)
        try:
            stats = StatementStats()
            with context.statements(end_s=end_s, stats=stats):
                operations = [queued.operation for queued in batch]
                copied = self._drains.copied.value.get(stock_id)
                completed, head, lost = _commit_operations(stock_id, operations, None if is_shared else head, copied)
        except BaseException as error:  # noqa: BLE001 - the callers must be told of any error
            for queued in batch:
                # Each caller adds details of its own to a StoreError; other errors can't always be copied.
                queued.future.set_exception(copy.copy(error) if isinstance(error, StoreError) else error)
            return None
        if batch[0].stats is not None:  # the callers share these statements, so only one of them counts them
            batch[0].stats.absorb(stats)
        for queued, one in zip(batch, completed, strict=True):
            queued.future.set_result(one)
        self._backoff.note_batch(stock_id, lost_races=lost, took_s=time.monotonic() - started_s)
        if head is not None:
            # Replace what was read before this batch, and keep the balance for a sale that takes its units next.
            prefetched = self._prefetched.value
            if stock_id in prefetched or any(one.is_sale and one.action is Action.RESERVE for one in operations):
                prefetched[stock_id] = head
            self._drains.consider(head, is_shared=self._backoff.is_shared(stock_id))
        return head


def await_completion(future: Future[CompletedOperation]) -> CompletedOperation:
    """Wait for the result of a submitted operation until the request's deadline.

    Raises `Contended` if the operation was not started by then, `OutcomeUnknown` if it was, and the writer's errors.
    """
    try:
        return future.result(context.remaining_s())
    except FutureTimeout:
        if future.cancel():
            raise Contended("Too many requests change the stock of this product; nothing was changed.") from None
        raise OutcomeUnknown("The database did not respond in time; the stock may have been changed.") from None


def _commit_operations(
    stock_id: StockId, operations: list[Operation], head: Stock | None, copied: stocks.LedgerCopy | None
) -> _Committed:
    """Write all changes of these operations. `head` is the balance to start from, None to read it."""
    is_serial = False  # whether to read at SERIAL
    failed_versions: set[int] = set()
    place = operations[0].place or StockPlace(stock_id)
    # A first count needs no read: its batch applies only if there is no stock yet.
    is_known = head is not None or operations[0].expected_version == ABSENT
    for pause_s in conditional.attempts(pause=False):
        if not is_known:
            head = stocks.find(stock_id, serial=is_serial)
        balance = Balance.of(head, is_plain=not upgrades.TO_1_2.is_finished())
        is_known = False
        if not is_serial and balance.version in failed_versions:  # no race was lost, or a replica is behind
            is_serial = True
            continue
        recorded = _read_reservations(stock_id, operations, is_serial=is_serial, is_retry=bool(failed_versions))
        decisions = decide_all(balance, operations, recorded)
        if not is_serial and not all(decision.changes for decision in decisions):
            is_serial = True
            continue
        befores = [balance, *(one.last for one in decisions)]
        if any(map(may_need_cost, befores, decisions)):
            average = averages.find(place, head) if any(map(needs_average, befores, decisions)) else None
            operations = [replace(one, average=average or one.average) for one in _add_product(place, operations)]
            decisions = decide_all(balance, _without_early_costs(operations), recorded)
        at, lost_races = clocks.now(), len(failed_versions - {balance.version})
        changes = [build_change(stock_id, one, at, recorded) if one.changes else None for one in decisions]
        written = [change for change in changes if change is not None]
        completed = [
            CompletedOperation(decision, change.movement if change else None)
            for decision, change in zip(decisions, changes, strict=True)
        ]
        if not written:
            return _Committed(completed, head, lost_races)
        last = decisions[-1].last
        product = next((operation.product for operation in operations if operation.product is not None), None)
        is_listed = head is not None or place.location == MAIN  # a branch lists only the stocks that it has
        if not is_listed or last.available < balance.available:
            low_stock.add_before_fall(place, product, balance.available if is_listed else None, last.available)
        drained = 0 if head is None else head.drained
        removed = copied if copied is not None and copied.drained == drained else None
        after = build_head(place, last, at, removed.last_version if removed else drained)
        has_loss = any(flows.may_be_loss(movement) for change in written for movement in change.movements)
        after.lost_at = at if has_loss else head and head.lost_at
        _note_intent(place, balance.version, operations)
        if stocks.commit(head, after, written, removed):
            commits.note(after)
            if is_listed and product is not None and last.available > balance.available:
                low_stock.remove_after_rise(product, place.location, balance.available, last.available, at)
            return _Committed(completed, after, lost_races)
        failed_versions.add(balance.version)
        time.sleep(pause_s)
    raise Contended("Other requests kept changing the stock of this product; nothing was changed.")


def _note_intent(place: StockPlace, version: int, operations: list[Operation]) -> None:
    """Write an intent for the event feed, unless the intents of documents cover all these operations.

    They do not cover the service's own operations: the audit repairs long after them.
    """
    if any(not (one.order_id or one.consignment_id) or one.made_by == callers.SERVICE.name for one in operations):
        with outcomes.unknown_as_unavailable():
            intents.note_versions(STOCK, [(place.product_id, version)], place.location)


def _add_product(place: StockPlace, operations: list[Operation]) -> list[Operation]:
    """Give every operation the product, which is read unless a caller has just read it."""
    product = next((one.product for one in operations if one.product is not None), None)
    product = product or products.find(place.product_id)
    return [replace(one, product=one.product or product) for one in operations]


def _without_early_costs(operations: list[Operation]) -> list[Operation]:
    """Keep a product's cost from giving a stock its first value while 1.0.0 may run, which would not update it.

    A value that exists or is given shows that the upgrade is finished, even if this process does not know it yet.
    """
    if upgrades.TO_1_1.is_finished():
        return operations
    return [replace(one, product=None) if one.value is None and one.unit_cost is None else one for one in operations]


def _read_reservations(
    stock_id: StockId, operations: list[Operation], *, is_serial: bool, is_retry: bool = False
) -> dict[UUID, Reservation]:
    """Return what is recorded of these operations.

    In the first attempt, a reservation is assumed to be new and not read. If it is not, the batch does not apply,
    because it inserts the reservation only if it does not exist. Likewise, the reservation that a sale has just made
    is assumed to be held.
    """
    reads_all = is_serial or is_retry
    assumed = {
        operation.operation_id: Reservation(operation.quantity, HELD)
        for operation in operations
        if operation.is_sale and operation.action is Action.FULFIL and not reads_all
    }
    operation_ids = [
        operation.operation_id
        for operation in operations
        if operation.operation_id not in assumed
        if operation.action in CHANGE_RESERVATIONS or (reads_all and operation.is_remembered)
    ]
    rows = stocks.find_operations(stock_id, operation_ids, serial=is_serial) if operation_ids else {}
    return assumed | {
        key: Reservation(row.held, row.operation_state, row.order_version, row.moved_value, row.done_version)
        for key, row in rows.items()
    }


def build_head(place: StockPlace, balance: Balance, at: datetime | None, drained: int = 0) -> Stock:
    """Return the first row of a stock with this balance."""
    is_main = place.location == MAIN
    return Stock(
        product_id=place.stock_id,
        kind=HEAD,
        sequence=0,
        operation_id=NO_OPERATION,
        on_hand=balance.on_hand,
        reserved=balance.reserved,
        version=balance.version,
        value=balance.value,
        updated_at=at,
        drained=drained,
        counted=balance.counted or None,
        missing=tuple(balance.missing) if balance.missing.units else None,
        sold_ahead=tuple(balance.sold_ahead) if balance.sold_ahead.units else None,
        branch=None if is_main else place.location,
        branch_product_id=None if is_main else place.product_id,
    )


def build_change(
    stock_id: StockId, decision: Decision, at: datetime, recorded: Mapping[UUID, Reservation]
) -> stocks.StockChange:
    """Return the rows to write for one operation: its movement, and the record of the operation if it needs one."""
    operation = decision.operation
    has_own_movement_id = operation.action not in BY_HAND
    reason = operation.reason or (VOID if decision.state == VOID else operation.action.value)
    # A reservation and its end have the same operation id, but are two movements; so are hand-overs in parts.
    name = reason if operation.order_version is None else f"{reason} {operation.order_version}"
    movement = StockMovement(
        product_id=stock_id,
        kind=MOVEMENT,
        sequence=decision.after.version,
        operation_id=operation.operation_id,
        movement_id=uuid5(operation.operation_id, name) if has_own_movement_id else operation.operation_id,
        delta=decision.delta,
        reserved_delta=decision.reserved_delta,
        reason=reason,
        note=operation.note,
        order_id=operation.order_id,
        created_at=at,
        created_by=operation.made_by,
        value_delta=decision.value_delta,
        opening_value=decision.opening_value,
        correction_value=decision.correction_value,
        flows={flow.value: tuple(part) for flow, part in (decision.parts or {}).items()},
        consignment_id=operation.consignment_id,
    )
    second = decision.already_sold
    already_sold = build_change(stock_id, second, at, {}).movement if second else None
    if decision.state is None:
        return stocks.StockChange(movement, already_sold=already_sold)
    record = StockOperation(
        product_id=stock_id,
        kind=OPERATION,
        sequence=0,
        operation_id=operation.operation_id,
        order_id=operation.order_id,
        held=decision.held,
        operation_state=decision.state,
        changed_at=at,
        request_digest=operation.digest,
        done_version=decision.after.version if decision.state == DONE or decision.reserving else None,
        order_version=operation.order_version,
        consignment_id=operation.consignment_id,
        moved_value=decision.value,
    )
    first = decision.reserving
    reserving = build_change(stock_id, replace(first, state=None), at, {}).movement if first else None
    return stocks.StockChange(movement, record, recorded.get(operation.operation_id), reserving, already_sold)
