"""The history: what clients requested and how it was answered, and the final state of the store.

It is a file with one JSON object a line. The outcome of a request is *ok*, *fail* (it did nothing, and never will) or
*unknown*. An operation is one thing that a client wants to do; it may take several attempts, all under the same key.
"""

from __future__ import annotations

import threading
from collections import defaultdict
from dataclasses import asdict, dataclass, field
from enum import StrEnum
from functools import cached_property
from typing import TYPE_CHECKING, Any, Self

import orjson

if TYPE_CHECKING:
    from collections.abc import Iterable
    from pathlib import Path


class OperationKind(StrEnum):
    """What a client can do."""

    PLACE = "place"
    PAY = "pay"
    FULFIL = "fulfil"
    CANCEL = "cancel"
    ADJUST = "adjust"
    COUNT = "count"
    READ_STOCK = "read stock"
    READ_ORDER = "read order"
    SELL = "sell"
    REFUND = "refund"
    CLOSE = "close shift"
    SET_LIMIT = "set limit"
    IMPORT = "import"
    TRANSFER = "transfer"
    PURCHASE = "purchase"


CASHIER_KINDS = (OperationKind.SELL, OperationKind.REFUND, OperationKind.CLOSE, OperationKind.SET_LIMIT)
CLERK_KINDS = (OperationKind.TRANSFER, OperationKind.PURCHASE)
"""Each operation of these kinds is one step of a document."""


class Outcome(StrEnum):
    """What a client knows about a request."""

    OK = "ok"
    FAIL = "fail"
    UNKNOWN = "unknown"


CONCLUSIVE_REFUSALS = frozenset(
    {"STOCK_SHORT", "ORDER_STATE_CONFLICT", "IDEMPOTENCY_KEY_SPENT", "ORDER_GIVEN_UP", "COUNT_BELOW_RESERVED"}
)
"""Refusals that also tell the outcome of earlier attempts without an answer: those did nothing, and never will.

Not so for an adjustment, a step of a document, or a handover that lacks its goods. Its refusal leaves nothing that an
attempt could find which arrives later, as from the buffers of a server that was frozen: that one is decided anew.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Attempt:
    """One HTTP request, with the times at which it was sent and answered, in seconds of one clock.

    All attempts at one thing have the same `operation`. `code` is that of the error, or what happened to the
    connection; it is empty for *ok*. `request` and `response` hold the values that the checker needs.
    """

    kind: OperationKind
    operation: str
    started_s: float
    ended_s: float
    outcome: Outcome
    code: str
    request: dict[str, Any]
    response: dict[str, Any]


@dataclass(frozen=True)
class Operation:
    """One thing that a client wanted to do, with all attempts at it, in their order."""

    attempts: tuple[Attempt, ...]

    @property
    def kind(self) -> OperationKind:
        """What the client wanted to do."""
        return self.attempts[0].kind

    @property
    def request(self) -> dict[str, Any]:
        """The values that were sent, the same in every attempt."""
        return self.attempts[0].request

    @property
    def allows_short(self) -> bool:
        """Whether the client has asked for units even if they are not there."""
        return bool(self.request.get("allow_short"))

    @property
    def started_s(self) -> float:
        """When the first attempt was sent: the operation can't have taken effect before."""
        return self.attempts[0].started_s

    @cached_property
    def result(self) -> Attempt:
        """The first attempt that succeeded, else the last one."""
        return next((one for one in self.attempts if one.outcome is Outcome.OK), self.attempts[-1])

    @property
    def outcome(self) -> Outcome:
        """What the client knows at the end: most refusals do not tell what became of an earlier, unknown attempt."""
        is_conclusive = self.result.code in CONCLUSIVE_REFUSALS and self.kind not in (
            OperationKind.ADJUST,
            *CLERK_KINDS,
        )
        is_conclusive &= (self.kind, self.result.code) != (OperationKind.FULFIL, "STOCK_SHORT")
        if self.result.outcome is Outcome.FAIL and self.was_unknown and not is_conclusive:
            return Outcome.UNKNOWN
        return self.result.outcome

    @property
    def was_unknown(self) -> bool:
        """Whether the outcome of any attempt was unknown."""
        return any(one.outcome is Outcome.UNKNOWN for one in self.attempts)


@dataclass(frozen=True, slots=True, kw_only=True)
class StockState:
    """The stock of a product."""

    quantity: int
    reserved: int
    version: int
    short: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Movement:
    """One row of a product's ledger."""

    version: int
    movement_id: str
    delta: int
    reserved_delta: int
    reason: str
    note: str | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class OrderState:
    """An order: its lines as (product, quantity), and every status that it has had."""

    status: str
    lines: tuple[tuple[str, int], ...]
    reached: tuple[str, ...]
    version: int


@dataclass
class Books:
    """The money of the cashiers at the end, in the API's JSON.

    `cards` has the balance of each gift card. `accounts` has the debits less the credits since the history began.
    `customer_account` also has the `first_limit`, with which it was opened.
    """

    sales: dict[str, dict[str, Any]] = field(default_factory=dict)
    shifts: list[dict[str, Any]] = field(default_factory=list)
    receipts: list[dict[str, Any]] = field(default_factory=list)
    cards: dict[str, str] = field(default_factory=dict)
    customer_account: dict[str, Any] = field(default_factory=dict)
    accounts: dict[str, str] = field(default_factory=dict)


@dataclass
class Goods:
    """The goods of the cashiers, the clerks and the importer at the end, in the API's JSON.

    `tills` has the location of each till. `first_counts` has the units and the cost with which a product began at
    each location. A stock has its `movements`. `documents` are the transfers and purchase orders by their ids.
    """

    tills: dict[str, str] = field(default_factory=dict)
    first_counts: dict[str, tuple[int, str]] = field(default_factory=dict)
    imported: list[dict[str, Any]] = field(default_factory=list)
    stocks: list[dict[str, Any]] = field(default_factory=list)
    documents: dict[str, dict[str, Any]] = field(default_factory=dict)


@dataclass
class FinalState:
    """What the store holds at the end: stocks and ledgers by product, and every readable order by its id.

    `listed` are the orders that are in their users' lists.
    """

    stocks: dict[str, StockState] = field(default_factory=dict)
    ledgers: dict[str, list[Movement]] = field(default_factory=dict)
    orders: dict[str, OrderState] = field(default_factory=dict)
    listed: set[str] = field(default_factory=set)
    books: Books = field(default_factory=Books)
    goods: Goods = field(default_factory=Goods)


@dataclass
class History:
    """All operations, and the final state of the store."""

    operations: list[Operation]
    final: FinalState

    @classmethod
    def of(cls, attempts: Iterable[Attempt], final: FinalState) -> Self:
        """Group the attempts by operation, in the order in which they were sent."""
        groups: dict[str, list[Attempt]] = defaultdict(list)
        for attempt in attempts:
            groups[attempt.operation].append(attempt)
        ordered = (tuple(sorted(group, key=lambda one: one.started_s)) for group in groups.values())
        return cls([Operation(group) for group in ordered], final)


class Journal:
    """Writes a history to a file while many threads make it.

    `orders` maps the id of every order that a client tried to place to the code of the last answer, empty for *ok*;
    `sales` does the same for sales in one call; `unknown` counts the requests whose outcome is unknown.
    """

    def __init__(self, path: Path) -> None:
        """Begin a new file."""
        self.orders: dict[str, str] = {}
        self.sales: dict[str, str] = {}
        self.unknown = 0
        self._file = path.open("wb")
        self._lock = threading.Lock()

    def write(self, attempt: Attempt) -> None:
        """Record one request."""
        with self._lock:
            if attempt.kind is OperationKind.PLACE:
                self.orders[attempt.request["order_id"]] = attempt.code
            elif attempt.kind is OperationKind.SELL:
                self.sales[attempt.request["order_id"]] = attempt.code
            self.unknown += attempt.outcome is Outcome.UNKNOWN
            self._write("attempt", attempt)

    def close(self, final: FinalState) -> None:
        """Record the final state, and close the file."""
        for product_id, stock in final.stocks.items():
            self._write("stock", {"product_id": product_id, **asdict(stock)})
        for product_id, ledger in final.ledgers.items():
            for movement in ledger:
                self._write("movement", {"product_id": product_id, **asdict(movement)})
        for order_id, order in final.orders.items():
            self._write("order", {"order_id": order_id, **asdict(order)})
        for order_id in sorted(final.listed):
            self._write("listed", {"order_id": order_id})
        self._write("books", final.books)
        self._write("goods", final.goods)
        self._file.close()

    def _write(self, name: str, record: Any) -> None:
        self._file.write(orjson.dumps({name: record}, option=orjson.OPT_APPEND_NEWLINE))


def read_history(path: Path) -> History:
    """Read the file that a `Journal` has written."""
    attempts: list[Attempt] = []
    final = FinalState()
    with path.open("rb") as lines:
        for line in lines:
            [(name, record)] = orjson.loads(line).items()
            if name == "attempt":
                record |= {"kind": OperationKind(record["kind"]), "outcome": Outcome(record["outcome"])}
                attempts.append(Attempt(**record))
            elif name == "books":
                final.books = Books(**record)
            elif name == "goods":
                final.goods = Goods(**record)
            else:
                _add_to_final_state(final, name, record)
    return History.of(attempts, final)


def _add_to_final_state(final: FinalState, name: str, record: dict[str, Any]) -> None:
    key = record.pop("order_id" if name in ("order", "listed") else "product_id")
    match name:
        case "stock":
            final.stocks[key] = StockState(**record)
        case "movement":
            final.ledgers.setdefault(key, []).append(Movement(**record))
        case "order":
            final.orders[key] = make_order_state(**record)
        case "listed":
            final.listed.add(key)


def make_order_state(
    *, status: str, lines: Iterable[Iterable[Any]], reached: Iterable[str], version: int
) -> OrderState:
    """Return the state of an order whose lines and statuses come as JSON has them."""
    return OrderState(
        status=status,
        lines=tuple((product_id, quantity) for product_id, quantity in lines),
        reached=tuple(reached),
        version=version,
    )
