"""Sorts a history by product and by order, so that each rule finds quickly what it compares."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from dataclasses import dataclass, field
from itertools import accumulate
from math import inf
from typing import TYPE_CHECKING
from uuid import UUID, uuid5

from benchmarks.histories.histories import History, Movement, Operation, OperationKind, OrderState, Outcome

if TYPE_CHECKING:
    from collections.abc import Iterable

RESERVED, RELEASED, TAKEN, VOIDED, COUNTED = "RESERVED", "RELEASED", "FULFILLED", "VOID", "COUNTED"
"""The reasons of the movements that orders and counts make."""

FOUND, SETTLING = "FOUND", ("ALREADY_SOLD", "SETTLED")
"""The reasons by which units that are sold ahead come into a stock, and are taken off later ones."""

MAX_VERSION = 2**63
"""More than any stock reaches."""


@dataclass(frozen=True, slots=True)
class Balance:
    """The units of a product that are on hand, promised to orders, and sold although they were not there."""

    on_hand: int
    promised: int
    sold_ahead: int = 0

    @property
    def reserved(self) -> int:
        """The promised units that are on hand."""
        return min(self.promised, self.on_hand)

    @property
    def short(self) -> int:
        """The units that were sold or promised, and are not there."""
        return self.sold_ahead + self.promised - self.reserved

    @property
    def available(self) -> int:
        """The units that can still be sold."""
        return self.on_hand - self.reserved


@dataclass
class Ledger:
    """The movements of one product by version, and the balance after each; `balances[0]` is that before the first."""

    product_id: str
    movements: list[Movement]
    balances: list[Balance] = field(init=False)
    by_id: dict[str, list[Movement]] = field(init=False)
    by_note: dict[str, list[Movement]] = field(init=False)
    _versions_by_available: dict[int, list[int]] = field(init=False)

    def __post_init__(self) -> None:
        """Sort the movements, and add them up."""
        self.movements = sorted(self.movements, key=lambda row: row.version)
        self.balances = list(accumulate(self.movements, _add, initial=Balance(0, 0)))
        self.by_id, self.by_note, self._versions_by_available = defaultdict(list), defaultdict(list), defaultdict(list)
        for row in self.movements:
            self.by_id[row.movement_id].append(row)
            if row.note is not None:
                self.by_note[row.note].append(row)
        for version, balance in enumerate(self.balances):
            self._versions_by_available[balance.available].append(version)

    def balance_at(self, version: int) -> Balance | None:
        """Return the balance of a version, None if the ledger does not have it."""
        return self.balances[version] if 0 <= version < len(self.balances) else None

    def had_available(self, available: int, versions: range) -> bool:
        """Tell whether exactly this many units were available at one of these versions."""
        matching = self._versions_by_available.get(available, [])
        position = bisect_left(matching, versions.start)
        return position < len(matching) and matching[position] in versions


def _add(balance: Balance, movement: Movement) -> Balance:
    sold_ahead = balance.sold_ahead + (movement.delta if movement.reason in (FOUND, *SETTLING) else 0)
    return Balance(
        balance.on_hand + movement.delta,
        balance.promised + movement.reserved_delta,
        0 if movement.reason == COUNTED else sold_ahead,
    )


@dataclass
class OrderHistory:
    """Everything about one order: the operations on it, its final state, and its movements by product.

    `steps` are its payments, fulfilments and cancellations.
    """

    placing: Operation
    steps: list[Operation] = field(default_factory=list)
    reads: list[Operation] = field(default_factory=list)
    final: OrderState | None = None
    listed: bool = False
    movements: dict[str, list[Movement]] = field(default_factory=dict)

    @property
    def order_id(self) -> str:
        """The order's id."""
        return str(self.placing.request["order_id"])

    @property
    def lines(self) -> tuple[tuple[str, int], ...]:
        """The lines that were requested."""
        return tuple((product_id, quantity) for product_id, quantity in self.placing.request["items"])

    @property
    def demand(self) -> dict[str, int]:
        """The units that were requested of each product, over all lines."""
        demand: dict[str, int] = defaultdict(int)
        for product_id, quantity in self.lines:
            demand[product_id] += quantity
        return demand

    def was_acknowledged(self, kind: OperationKind) -> bool:
        """Tell whether a step of this kind succeeded for any client."""
        return any(step.kind is kind and step.outcome is Outcome.OK for step in self.steps)

    def is_possible(self, kind: OperationKind, until_s: float = inf) -> bool:
        """Tell whether a step of this kind may have happened by then: a client requested it, and was not refused."""
        requested = (step for step in self.steps if step.kind is kind and step.started_s <= until_s)
        return any(step.outcome is not Outcome.FAIL for step in requested)


@dataclass
class Timeline:
    """The versions of one stock in time, as pairs of seconds and version.

    `observed` holds when a client had learned of a version, `possible` the earliest time at which it can have existed.
    """

    observed: list[tuple[float, int]] = field(default_factory=list)
    possible: list[tuple[float, int]] = field(default_factory=list)

    def sort(self) -> None:
        """Prepare the two methods below; call it once, when everything was added."""
        self.observed.sort()
        self.possible.sort()
        self._newest_observed = list(accumulate((version for _, version in self.observed), max))
        from_last = accumulate((version for _, version in reversed(self.possible)), min)
        self._oldest_possible = list(from_last)[::-1]

    def newest_observed(self, time_s: float) -> int:
        """Return the newest version that any client had learned of before this time, 0 if none."""
        position = bisect_left(self.observed, (time_s, -1))
        return self._newest_observed[position - 1] if position else 0

    def newest_possible(self, time_s: float) -> int:
        """Return the newest version that can have existed at this time: all later ones were requested after it."""
        position = bisect_right(self.possible, (time_s, MAX_VERSION))
        return self._oldest_possible[position] - 1 if position < len(self._oldest_possible) else MAX_VERSION


@dataclass(frozen=True)
class HistoryIndex:
    """A history by product (`ledgers`, `timelines`) and by order."""

    ledgers: dict[str, Ledger]
    orders: dict[str, OrderHistory]
    timelines: dict[str, Timeline]
    stock_changes: list[tuple[Operation, list[Movement]]]
    """Each adjustment and count, with the movements that it made."""


def build_index(history: History) -> HistoryIndex:
    """Sort a history by product and by order."""
    ledgers = {key: Ledger(key, rows) for key, rows in history.final.ledgers.items()}
    for product_id in history.final.stocks:
        ledgers.setdefault(product_id, Ledger(product_id, []))
    stock_changes = [
        (operation, _movements_of_change(operation, ledgers[operation.request["product_id"]]))
        for operation in history.operations
        if operation.kind in (OperationKind.ADJUST, OperationKind.COUNT)
    ]
    index = HistoryIndex(
        ledgers, _group_by_order(history, ledgers), {key: Timeline() for key in ledgers}, stock_changes
    )
    _add_reads_to_timelines(history.operations, index)
    for order in index.orders.values():
        _add_order_to_timelines(order, index)
    for operation, movements in stock_changes:
        # The movement of a count without an answer may be that of another count.
        if operation.kind is OperationKind.ADJUST or operation.outcome is Outcome.OK:
            product_id, started_s = operation.request["product_id"], operation.started_s
            _add_to_timeline(index, product_id, movements, started_s, _first_success_s([operation]))
    for timeline in index.timelines.values():
        timeline.sort()
    return index


def movement_id_of(order_id: str, product_id: str, reason: str) -> str:
    """Return the id of an order's movement; the store derives it in this way, so that each happens only once."""
    return str(uuid5(uuid5(UUID(order_id), product_id), reason))


def _group_by_order(history: History, ledgers: dict[str, Ledger]) -> dict[str, OrderHistory]:
    final = history.final
    placings = (one for one in history.operations if one.kind is OperationKind.PLACE)
    orders = {placing.request["order_id"]: OrderHistory(placing) for placing in placings}
    for order_id, order in orders.items():
        order.final = final.orders.get(order_id)
        order.listed = order_id in final.listed
        order.movements = {key: _movements_of_order(order_id, ledgers[key]) for key in order.demand}
    for operation in history.operations:
        if operation.kind in (OperationKind.PAY, OperationKind.FULFIL, OperationKind.CANCEL):
            orders[operation.request["order_id"]].steps.append(operation)
        elif operation.kind is OperationKind.READ_ORDER:
            orders[operation.request["order_id"]].reads.append(operation)
    return orders


def _movements_of_order(order_id: str, ledger: Ledger) -> list[Movement]:
    ids = [movement_id_of(order_id, ledger.product_id, reason) for reason in (RESERVED, RELEASED, TAKEN, VOIDED)]
    found = [row for movement_id in ids for row in ledger.by_id.get(movement_id, ())]
    return sorted(found, key=lambda row: row.version)


def _movements_of_change(operation: Operation, ledger: Ledger) -> list[Movement]:
    if operation.kind is OperationKind.ADJUST:
        return ledger.by_note.get(operation.request["note"], [])
    if operation.outcome is Outcome.FAIL:
        return []  # another count may have made the next version
    version = operation.result.response.get("version") or (operation.request["if_match"] or 0) + 1
    return [row for row in ledger.movements[version - 1 : version] if row.reason == COUNTED]


def _add_reads_to_timelines(operations: Iterable[Operation], index: HistoryIndex) -> None:
    for operation in operations:
        if operation.kind is OperationKind.READ_STOCK and operation.outcome is Outcome.OK:
            observed = (operation.result.ended_s, operation.result.response["version"])
            index.timelines[operation.request["product_id"]].observed.append(observed)


def _add_order_to_timelines(order: OrderHistory, index: HistoryIndex) -> None:
    """Add the versions that an order made: possible since it was placed, or since its end was first requested."""
    status = order.final.status if order.final else ""
    ending_kind = {"CANCELLED": OperationKind.CANCEL, "FULFILLED": OperationKind.FULFIL}.get(status)
    endings = [step for step in order.steps if step.kind is ending_kind]
    ending_started_s = min((step.started_s for step in endings), default=order.placing.started_s)
    for product_id, movements in order.movements.items():
        reserving = [row for row in movements if row.reason == RESERVED]
        ending = [row for row in movements if row.reason in (RELEASED, TAKEN)]
        _add_to_timeline(index, product_id, reserving, order.placing.started_s, _first_success_s([order.placing]))
        _add_to_timeline(index, product_id, ending, ending_started_s, _first_success_s(endings))


def _first_success_s(operations: Iterable[Operation]) -> float | None:
    """Return when a client first learned that one of these succeeded, None if none did."""
    return min((one.result.ended_s for one in operations if one.outcome is Outcome.OK), default=None)


def _add_to_timeline(
    index: HistoryIndex, product_id: str, movements: Iterable[Movement], started_s: float, observed_s: float | None
) -> None:
    timeline = index.timelines[product_id]
    for row in movements:
        timeline.possible.append((started_s, row.version))
        if observed_s is not None:
            timeline.observed.append((observed_s, row.version))
