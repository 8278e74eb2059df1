"""The rules that every history has to keep, and the functions that check them: a history in, breaches out.

The store gives each change of a stock a version, which is in its movement and often in the answer. So nobody has to
search for an order of events that explains all answers: the movements, sorted by version, are the only one that is
possible.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from enum import StrEnum
from itertools import zip_longest
from typing import TYPE_CHECKING

from benchmarks.histories.goods_checks import GoodsRule, check_goods
from benchmarks.histories.histories import (
    CASHIER_KINDS,
    CLERK_KINDS,
    History,
    Movement,
    Operation,
    OperationKind,
    Outcome,
    StockState,
)
from benchmarks.histories.indexes import FOUND, RELEASED, RESERVED, SETTLING, TAKEN, VOIDED, build_index
from benchmarks.histories.money_checks import MoneyRule, check_money
from store_manager.models.orders import STATUSES, OrderStatus

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from benchmarks.histories.indexes import Balance, HistoryIndex, Ledger, OrderHistory
    from benchmarks.histories.invoicers import InvoiceRule
    from benchmarks.histories.stocktakers import BatchRule

MISSING = ""
"""The status of an order that does not exist."""

EXPECTED_MOVEMENTS: dict[str, tuple[list[str], ...]] = {
    OrderStatus.CONFIRMED: ([RESERVED],),
    OrderStatus.PAID: ([RESERVED],),
    OrderStatus.FULFILLED: ([RESERVED, TAKEN],),
    OrderStatus.CANCELLED: ([RESERVED, RELEASED],),
    OrderStatus.REJECTED: ([], [RESERVED, RELEASED]),
    MISSING: ([], [RESERVED, RELEASED]),
}
"""By the final status of an order, the movements that each of its products may have."""

MAY_HAVE_VOIDS = (OrderStatus.CANCELLED, OrderStatus.REJECTED, MISSING)
"""The statuses whose orders may also have VOID movements, which change nothing."""

REQUIRED_STEPS = {
    OrderStatus.CANCELLED: OperationKind.CANCEL,
    OrderStatus.FULFILLED: OperationKind.FULFIL,
    OrderStatus.PAID: OperationKind.PAY,
}
"""By status, the step that a client must have requested for an order to get it."""

ALLOWED_STATUSES = {
    OperationKind.CANCEL: (OrderStatus.CONFIRMED, OrderStatus.PAID, OrderStatus.CANCELLED),
    OperationKind.FULFIL: (OrderStatus.PAID,),
    OperationKind.PAY: (OrderStatus.CONFIRMED,),
}
"""By step, the statuses in which an order must not refuse it."""

EXPECTED_REFUSALS = frozenset(
    {
        "NOT_SENT",
        "POSSIBLY_STALE",
        "STOCK_SHORT",
        "ORDER_STATE_CONFLICT",
        "COUNT_BELOW_RESERVED",
        "VERSION_STALE",
        "IDEMPOTENCY_KEY_SPENT",
        "DATABASE_UNAVAILABLE",
        "CONTENDED",
        "OVERLOADED",
        "ORDER_GIVEN_UP",
        "INSUFFICIENT_BALANCE",
        "SHIFT_CLOSED",
        "TOO_MANY_UNITS",
        "CONSIGNMENT_STATE_CONFLICT",
    }
)
"""The errors that valid requests may get while other clients shop and nodes fail."""


class Rule(StrEnum):
    """A rule that every history has to keep."""

    ANSWERS = "no answer shows an error of the store itself"
    VERSIONS = "each version of a stock is made exactly once"
    BALANCE = "only a request with `allow_short` gets units that are not there, and a short stock offers nothing"
    HEAD = "the movements of a stock add up to its balance"
    ASKED = "every movement was requested by a client"
    ONCE = "an acknowledged change is in the ledger exactly once, as it was acknowledged"
    REFUSED = "a refused request has changed nothing"
    FOLLOWS = "the stock of each order is reserved once, then released or taken once, in full"
    READS = "reads of the same version return the same, correct values"
    FRESH = "a request sees everything that was acknowledged before it was sent"
    REASON = "the reason of a refusal was true while the request was answered"
    BOUNDS = "the final stock lies between what was certainly and what was possibly sold"
    READABLE = "every order that was answered by 201 can be read and is listed"
    LINES = "an order has the lines that were requested"
    STATUS = "the status of an order follows from the steps that were requested"
    DECIDED = "no order stays PENDING"


@dataclass(frozen=True)
class Breach:
    """A broken rule: the product, order or operation that it concerns, and what was found."""

    rule: Rule | MoneyRule | GoodsRule | InvoiceRule | BatchRule
    subject: str
    detail: str


def check(history: History) -> list[Breach]:
    """Return every breach of a rule; none if one order of events explains the whole history."""
    index = build_index(history)
    requested_ids = _find_requested_movements(index)
    return [
        *_check_answers(history.operations),
        *(breach for ledger in index.ledgers.values() for breach in _check_ledger(ledger, history, requested_ids)),
        *(breach for operation, rows in index.stock_changes for breach in _check_stock_change(operation, rows, index)),
        *(breach for order in index.orders.values() for breach in _check_order(order)),
        *_check_balances(index),
        *(breach for order in index.orders.values() for breach in _check_handover(order, index)),
        *_check_order_of_changes(index),
        *_check_stock_reads(history.operations, index),
        *_check_refusals([one for one in history.operations if one.kind not in CASHIER_KINDS + CLERK_KINDS], index),
        *_check_bounds(history, index),
        *(Breach(*found) for found in check_money(history)),
        *(Breach(*found) for found in check_goods(history)),
    ]


def _check_answers(operations: Iterable[Operation]) -> Iterator[Breach]:
    for operation in operations:
        for attempt in operation.attempts:
            unexpected = attempt.outcome is Outcome.FAIL and attempt.code not in EXPECTED_REFUSALS
            if unexpected or attempt.code == "INTERNAL_ERROR":
                yield Breach(Rule.ANSWERS, attempt.operation, f"{attempt.kind}: {attempt.code}")


def _find_requested_movements(index: HistoryIndex) -> set[str]:
    """Return the ids of all movements that an order, an adjustment or a count explains."""
    of_orders = (rows for order in index.orders.values() for rows in order.movements.values())
    of_changes = (rows for _, rows in index.stock_changes)
    return {row.movement_id for rows in (*of_orders, *of_changes) for row in rows}


def _check_ledger(ledger: Ledger, history: History, requested_ids: set[str]) -> Iterator[Breach]:
    for expected, row in enumerate(ledger.movements, start=1):
        if row.version != expected:
            detail = f"version {expected} is missing, or {row.version} exists twice"
            yield Breach(Rule.VERSIONS, ledger.product_id, detail)
            break
    for row, following in zip_longest(ledger.movements, ledger.movements[1:]):
        is_for_handover = row.reason == FOUND and following and following.reason == TAKEN
        if not (row.movement_id in requested_ids or is_for_handover or row.reason in SETTLING):
            yield Breach(Rule.ASKED, ledger.product_id, f"no client requested {row}")
    head = history.final.stocks[ledger.product_id]
    last = ledger.balances[-1]
    if head != StockState(
        quantity=last.on_hand, reserved=last.reserved, short=last.short, version=len(ledger.movements)
    ):
        yield Breach(Rule.HEAD, ledger.product_id, f"{head}, but {len(ledger.movements)} movements add up to {last}")


def _check_balances(index: HistoryIndex) -> Iterator[Breach]:
    """Check that only requests with the flag add to a shortage, and that units which come settle it first."""
    of_orders = ((order.placing, rows) for order in index.orders.values() for rows in order.movements.values())
    allowed = {row.movement_id for one, rows in (*of_orders, *index.stock_changes) if one.allows_short for row in rows}
    for product_id, ledger in index.ledgers.items():
        for position, (row, following) in enumerate(zip_longest(ledger.movements, ledger.movements[1:])):
            before, after = ledger.balances[position : position + 2]
            is_batch_over = row.reason != FOUND and not (following and following.reason in SETTLING)
            if (
                min(after.on_hand, after.promised, after.sold_ahead) < 0
                or (after.short > before.short and row.movement_id not in allowed)
                or (is_batch_over and after.sold_ahead and after.on_hand)
            ):
                yield Breach(Rule.BALANCE, product_id, f"{row} has turned {before} into {after}")


def _check_handover(order: OrderHistory, index: HistoryIndex) -> Iterator[Breach]:
    """Check that a handover without the flag had its units on hand at some time. They may break before they leave."""
    steps = [one for one in order.steps if one.kind is OperationKind.FULFIL]
    if not steps or any(one.allows_short for one in steps):
        return
    for product_id, rows in order.movements.items():
        first = index.timelines[product_id].newest_observed(min(one.started_s for one in steps))
        for row in (row for row in rows if row.reason == TAKEN):
            balances = index.ledgers[product_id].balances[first : row.version]
            if balances and all(one.on_hand - one.sold_ahead < -row.delta for one in balances):
                yield Breach(Rule.BALANCE, order.order_id, f"was handed over without the units of {product_id}")


def _check_stock_change(operation: Operation, movements: Sequence[Movement], index: HistoryIndex) -> Iterator[Breach]:
    """Compare an adjustment or a count with the movements that it made."""
    subject = f"{operation.kind} {operation.attempts[0].operation}"
    if operation.outcome is Outcome.FAIL and operation.kind is OperationKind.ADJUST and movements:
        yield Breach(Rule.REFUSED, subject, f"{operation.result.code}, but {movements}")
    if len(movements) > 1:
        yield Breach(Rule.ONCE, subject, f"is in the ledger {len(movements)} times: {movements}")
    if operation.outcome is not Outcome.OK:
        return
    request, response = operation.request, operation.result.response
    if not movements:
        yield Breach(Rule.ONCE, subject, f"is not in the ledger, but was answered {response}")
    elif operation.kind is OperationKind.ADJUST:
        row = movements[0]
        expected = {"version": row.version, "movement_id": row.movement_id, "delta": row.delta, "reserved_delta": 0}
        if response != expected or row.delta != request["delta"]:
            yield Breach(Rule.ONCE, subject, f"was answered {response}, but the ledger has {row}")
    else:
        yield from _check_count(operation, index.ledgers[request["product_id"]], subject)


def _check_count(operation: Operation, ledger: Ledger, subject: str) -> Iterator[Breach]:
    request, response = operation.request, operation.result.response
    if request["if_match"] is not None and response["version"] != request["if_match"] + 1:
        yield Breach(Rule.ONCE, subject, f"was applied to another version than {request['if_match']}: {response}")
    actual = ledger.balance_at(response["version"])
    if not actual or (actual.on_hand, actual.reserved) != (request["quantity"], response["reserved"]):
        yield Breach(Rule.ONCE, subject, f"was answered {response}, but the ledger has {actual}")


def _check_order(order: OrderHistory) -> Iterator[Breach]:
    yield from _check_presence(order)
    yield from _check_steps(order)
    yield from _check_lines(order)
    yield from _check_order_reads(order)
    for product_id, quantity in order.demand.items():
        yield from _check_order_movements(order, product_id, quantity)


def _check_presence(order: OrderHistory) -> Iterator[Breach]:
    status = _final_status(order)
    if order.placing.outcome is Outcome.OK:
        if order.final is None or not order.listed:
            yield Breach(Rule.READABLE, order.order_id, "is not listed" if order.final else "is lost")
        elif status == OrderStatus.REJECTED:
            yield Breach(Rule.STATUS, order.order_id, f"was answered by 201, but is {status}")
    if order.placing.outcome is Outcome.FAIL and status not in (MISSING, OrderStatus.REJECTED):
        yield Breach(Rule.REFUSED, order.order_id, f"was refused ({order.placing.result.code}), but is {status}")
    if status == OrderStatus.PENDING:
        yield Breach(Rule.DECIDED, order.order_id, f"is PENDING: {order.final}")


def _check_steps(order: OrderHistory) -> Iterator[Breach]:
    reached = order.final.reached if order.final else ()
    for status, kind in REQUIRED_STEPS.items():
        if order.was_acknowledged(kind) and status not in reached:
            yield Breach(Rule.STATUS, order.order_id, f"{kind} was acknowledged, but the order reached {reached}")
        if status in reached and not order.is_possible(kind):
            yield Breach(Rule.STATUS, order.order_id, f"is {status}, but no client requested that without a refusal")
    if reached and _final_status(order) != reached[-1]:
        yield Breach(Rule.STATUS, order.order_id, f"is {_final_status(order)}, but its history ends with {reached}")
    if OrderStatus.CANCELLED in reached and OrderStatus.FULFILLED in reached:
        yield Breach(Rule.STATUS, order.order_id, f"reached {reached}")


def _check_lines(order: OrderHistory) -> Iterator[Breach]:
    seen = [operation.result.response["lines"] for operation in _successes(order)]
    if order.final:
        seen.append(order.final.lines)
    for lines in seen:
        if tuple(tuple(line) for line in lines) != order.lines:
            yield Breach(Rule.LINES, order.order_id, f"has {lines}, but {order.lines} were requested")
            return


def _check_order_reads(order: OrderHistory) -> Iterator[Breach]:
    """Check that no answer is older than an earlier one, and that all answers of one version agree."""
    successes = sorted(_successes(order), key=lambda operation: operation.result.started_s)
    ended = sorted((operation.result.ended_s, operation.result.response["version"]) for operation in successes)
    statuses: dict[int, str] = {}
    newest, position = 0, 0
    for operation in successes:
        response = operation.result.response
        while ended[position][0] < operation.result.started_s:
            newest, position = max(newest, ended[position][1]), position + 1
        if response["version"] < newest:
            yield Breach(Rule.FRESH, order.order_id, f"version {response['version']} was returned after {newest}")
        if statuses.setdefault(response["version"], response["status"]) != response["status"]:
            detail = f"was {statuses[response['version']]} and is {response} at the same version"
            yield Breach(Rule.READS, order.order_id, detail)
    if order.final and ended and order.final.version < max(version for _, version in ended):
        yield Breach(Rule.FRESH, order.order_id, f"is back at version {order.final.version}")


def _successes(order: OrderHistory) -> list[Operation]:
    """Return the operations whose answer shows the order."""
    return [one for one in (order.placing, *order.steps, *order.reads) if one.outcome is Outcome.OK]


def _check_order_movements(order: OrderHistory, product_id: str, quantity: int) -> Iterator[Breach]:
    status = _final_status(order)
    actual = [(row.reason, row.delta, row.reserved_delta) for row in order.movements[product_id]]
    if status in MAY_HAVE_VOIDS:
        actual = [one for one in actual if one != (VOIDED, 0, 0)]
    allowed = [
        [_movement_for(reason, quantity) for reason in reasons] for reasons in EXPECTED_MOVEMENTS.get(status, ())
    ]
    if allowed and actual not in allowed:
        detail = f"{status or 'does not exist'}, {quantity} of product {product_id}: {actual}"
        yield Breach(Rule.FOLLOWS, order.order_id, detail)


def _movement_for(reason: str, quantity: int) -> tuple[str, int, int]:
    return {
        RESERVED: (RESERVED, 0, quantity),
        RELEASED: (RELEASED, 0, -quantity),
        TAKEN: (TAKEN, -quantity, -quantity),
    }[reason]


def _final_status(order: OrderHistory) -> str:
    return order.final.status if order.final else MISSING


def _check_order_of_changes(index: HistoryIndex) -> Iterator[Breach]:
    """Check that a change requested after an answer has a later version than the one in that answer."""
    for product_id, timeline in index.timelines.items():
        for started_s, version in timeline.possible:
            observed = timeline.newest_observed(started_s)
            if version <= observed:
                detail = f"version {version} was requested after version {observed} had been returned"
                yield Breach(Rule.FRESH, product_id, detail)


def _check_stock_reads(operations: Iterable[Operation], index: HistoryIndex) -> Iterator[Breach]:
    for operation in operations:
        if operation.kind is OperationKind.READ_STOCK and operation.outcome is Outcome.OK:
            product_id, response = operation.request["product_id"], operation.result.response
            version, balance = response["version"], index.ledgers[product_id].balance_at(response["version"])
            shown = response["quantity"], response["reserved"], response["available"], response.get("short", 0)
            if not balance or shown != (balance.on_hand, balance.reserved, balance.available, balance.short):
                yield Breach(Rule.READS, product_id, f"returned {response}, but the ledger has {balance}")
            observed = index.timelines[product_id].newest_observed(operation.started_s)
            if version < observed:
                yield Breach(Rule.FRESH, product_id, f"version {version} was read after {observed} had been returned")


def _check_refusals(operations: Iterable[Operation], index: HistoryIndex) -> Iterator[Breach]:
    for operation in operations:
        match operation.result.code:
            case "STOCK_SHORT" if operation.allows_short:
                yield from _check_refusal_despite_flag(operation, index)
            case "STOCK_SHORT" if operation.kind is OperationKind.FULFIL:
                yield from _check_waiting(operation, index)
            case "STOCK_SHORT":
                yield from _check_shortages(operation, index)
            case "COUNT_BELOW_RESERVED":
                yield from _check_count_below_reserved(operation, index)
            case "VERSION_STALE":
                yield from _check_stale_count(operation, index)
            case "ORDER_STATE_CONFLICT":
                yield from _check_refused_step(operation, index.orders[operation.request["order_id"]])


def _check_refusal_despite_flag(operation: Operation, index: HistoryIndex) -> Iterator[Breach]:
    """Check that the request was an adjustment which would have left less than nothing."""
    request = operation.request
    if operation.kind is not OperationKind.ADJUST or all(
        one.on_hand + request["delta"] >= 0 for one in _possible_balances(operation, request["product_id"], index)
    ):
        yield Breach(Rule.REASON, operation.attempts[0].operation, f"{operation.kind} refused despite `allow_short`")


def _check_waiting(operation: Operation, index: HistoryIndex) -> Iterator[Breach]:
    for line in operation.result.response["lines"]:
        if not any(one.short for one in _possible_balances(operation, line["product_id"], index)):
            yield Breach(Rule.REASON, operation.request["order_id"], f"waited for {line}, which was not short")


def _possible_balances(operation: Operation, product_id: str, index: HistoryIndex) -> list[Balance]:
    return [index.ledgers[product_id].balances[one] for one in _possible_versions(operation, product_id, index)]


def _check_shortages(operation: Operation, index: HistoryIndex) -> Iterator[Breach]:
    for product_id, requested, available in _list_shortages(operation):
        versions = _possible_versions(operation, product_id, index)
        if available >= requested or not index.ledgers[product_id].had_available(available, versions):
            detail = f"{requested} of product {product_id} refused with {available} available"
            yield Breach(Rule.REASON, operation.attempts[0].operation, detail)


def _list_shortages(operation: Operation) -> Iterator[tuple[str, int, int]]:
    """Yield each refused product with the units that were requested and those that were available."""
    request, response = operation.request, operation.result.response
    if operation.kind is OperationKind.ADJUST:
        yield request["product_id"], -request["delta"], response["available"]
        return
    demand = Counter[str]()
    for product_id, quantity in request["items"]:
        demand[product_id] += quantity
    for product_id, available in {line["product_id"]: line["available"] for line in response["lines"]}.items():
        yield product_id, demand[product_id], available


def _check_count_below_reserved(operation: Operation, index: HistoryIndex) -> Iterator[Breach]:
    """Check that the reserved units in the refusal were those of a version that the count was meant for."""
    request, reserved = operation.request, operation.result.response["reserved"]
    balances = index.ledgers[request["product_id"]].balances
    versions = _possible_versions(operation, request["product_id"], index)
    possible = {balances[version].reserved for version in versions if request["if_match"] in (None, version)}
    if request["quantity"] >= reserved or reserved not in possible:
        detail = f"a count of {request['quantity']} refused with {reserved} reserved, but possible were {possible}"
        yield Breach(Rule.REASON, operation.attempts[0].operation, detail)


def _check_stale_count(operation: Operation, index: HistoryIndex) -> Iterator[Breach]:
    """Check that the stock had the version in the refusal, and that the count was meant for another one."""
    request, current = operation.request, operation.result.response["current"]
    versions = _possible_versions(operation, request["product_id"], index)
    if request["if_match"] in (None, current) or current not in versions:
        detail = f"a count on version {request['if_match']} refused at version {current}, but possible were {versions}"
        yield Breach(Rule.REASON, operation.attempts[0].operation, detail)


def _possible_versions(operation: Operation, product_id: str, index: HistoryIndex) -> range:
    """Return the versions that a stock can have had during an operation."""
    timeline, newest = index.timelines[product_id], len(index.ledgers[product_id].movements)
    last = min(newest, timeline.newest_possible(operation.result.ended_s))
    return range(timeline.newest_observed(operation.started_s), last + 1)


def _check_refused_step(operation: Operation, order: OrderHistory) -> Iterator[Breach]:
    """Check that an order can have had the status for which it refused a step, and that this status forbids it."""
    refusal, status = operation.result, operation.result.response["order_status"]
    answers = [(one.result, STATUSES.index(one.result.response["status"])) for one in _successes(order)]
    first = max((position for answer, position in answers if answer.ended_s < refusal.started_s), default=0)
    last = min((position for answer, position in answers if answer.started_s > refusal.ended_s), default=len(STATUSES))
    reached = order.final.reached if order.final else ()
    possible = [one for one in reached if first <= STATUSES.index(one) <= last]
    # No client needs to request a cancellation: the store itself may cancel orders that are not paid in time.
    unrequested = status in (OrderStatus.PAID, OrderStatus.FULFILLED) and not order.is_possible(
        REQUIRED_STEPS[status], refusal.ended_s
    )
    if status in ALLOWED_STATUSES[operation.kind] or status not in possible or unrequested:
        detail = f"{operation.kind} refused because the order was {status}, but possible were {possible}"
        yield Breach(Rule.REASON, order.order_id, detail)


def _check_bounds(history: History, index: HistoryIndex) -> Iterator[Breach]:
    """Compare the final stock with what the answers to clients add up to, which needs no movements of orders."""
    minimum, maximum = Counter[str](), Counter[str]()
    for operation, _ in index.stock_changes:
        delta = _delta_of(operation, index)
        product_id = operation.request["product_id"]
        if operation.outcome is Outcome.OK:
            minimum[product_id] += delta
            maximum[product_id] += delta
        elif operation.outcome is Outcome.UNKNOWN:
            minimum[product_id] += min(0, delta)
            maximum[product_id] += max(0, delta)
    for order in index.orders.values():
        possibly_sold = order.placing.outcome is not Outcome.FAIL and not order.was_acknowledged(OperationKind.CANCEL)
        certainly_sold = order.placing.outcome is Outcome.OK and not order.is_possible(OperationKind.CANCEL)
        for product_id, quantity in order.demand.items():
            minimum[product_id] -= quantity * possibly_sold
            maximum[product_id] -= quantity * certainly_sold
    for product_id, stock in history.final.stocks.items():
        available = stock.quantity - stock.reserved - stock.short
        if not minimum[product_id] <= available <= maximum[product_id]:
            detail = f"{available} are available, but it must be {minimum[product_id]} to {maximum[product_id]}"
            yield Breach(Rule.BOUNDS, product_id, detail)


def _delta_of(operation: Operation, index: HistoryIndex) -> int:
    """Return by how many units an adjustment or a count changes what is on hand, if it takes effect."""
    request = operation.request
    if operation.kind is OperationKind.ADJUST:
        return int(request["delta"])
    version = operation.result.response.get("version", (request["if_match"] or 0) + 1)
    before = index.ledgers[request["product_id"]].balance_at(version - 1)
    return int(request["quantity"]) - (before.on_hand - before.sold_ahead if before else 0)
