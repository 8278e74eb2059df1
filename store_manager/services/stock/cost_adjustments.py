"""Propagates a cost adjustment to the stocks, transfers and orders that its goods have reached (ADR 050).

Invariant: each write sets what a replay has found, on the condition of what the replay has read. So any process may
propagate the same adjustment again, and the work is done once a replay finds no difference.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from itertools import chain, islice, takewhile, tee
from typing import TYPE_CHECKING, TypeVar
from uuid import uuid4

from store_manager import clocks
from store_manager.dao import chunks, conditional
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import products as product_rows
from store_manager.dao import sales_sums as sum_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import OutcomeUnknown, StoreError, TooLateToCorrect
from store_manager.models.consignments import ConsignmentRow, Step
from store_manager.models.intents import Scope
from store_manager.models.stocks import MovementReason, StockId, stock_id_of
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.documents.intents import Intent
from store_manager.services.indexes import consignment_listings, periods, sales_sums
from store_manager.services.requests import outcomes
from store_manager.services.shop import shop
from store_manager.services.stock import balances, flows, replay_windows
from store_manager.services.stock.cost_replay import SELLING, Replay, Window
from store_manager.services.stock.flows import CostAdjustment
from store_manager.services.stock.group_commit import intend_replay
from store_manager.services.stock.operations import Action, Operation, Undo
from store_manager.services.system import upgrades
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.orders import Order
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement, StockPlace
    from store_manager.services.stock.moving_average import Lot

T = TypeVar("T")

MAX_ROUNDS = 30
"""How often a replay begins again, because other requests change the product's stocks or documents."""


def require_within_bound(product_id: UUID, since: datetime) -> None:
    """Raise `TooLateToCorrect` if a product has too many movements since a time (naive UTC) to replay them."""
    heads = _find_stocks(product_id)
    if sum(one.version for one in heads) <= replay_windows.MAX_MOVEMENTS or not upgrades.TO_1_3.is_finished():
        return
    moved = (takewhile(lambda one: one.created_at >= since, balances.read_back(head, since=since)) for head in heads)
    if next(islice(chain.from_iterable(moved), replay_windows.MAX_MOVEMENTS, None), None):
        raise TooLateToCorrect(
            f"Product {product_id} has over {replay_windows.MAX_MOVEMENTS:,} movements since these goods came; "
            "nothing was changed. Count or revalue its stocks instead.",
            product_id=str(product_id),
        )


def _find_stocks(product_id: UUID) -> list[Stock]:
    return list(
        stock_rows.find_many(stock_id_of(product_id, one.location) for one in shop.current().all_locations).values()
    )


def find_delivered(stock: Stock, delivery: StockMovement | LedgerMovement) -> Lot | None:
    """Return the units of an adjustment with their present value; None if they were reversed."""
    window = replay_windows.read(
        stock, balances.read_back(stock, since=None), clocks.now(), delivery.sequence, bool, lambda _: False
    )
    standing = next(one.standing for one in window.movements if one.movement.sequence == delivery.sequence)
    return standing.get(flows.flow_of(delivery.reason, delivery.delta))


def correct_delivery(place: StockPlace, delivery: StockMovement | LedgerMovement, value: Decimal) -> bool:
    """Give the units of an adjustment their right value; return False if they had it, or were reversed. Idempotent.

    Raises `UpgradeUnfinished`, `TooLateToCorrect`, `OutcomeUnknown`.
    """
    upgrades.TO_1_3.require_finished("The correction of a cost")
    require_within_bound(place.product_id, delivery.created_at)
    flow = flows.flow_of(delivery.reason, delivery.delta)
    for _ in conditional.attempts():
        stock = balances.get(*place)
        came = find_delivered(stock, delivery)
        if came is None or came.value == value:
            propagate_since(place, delivery.created_at)
            return False
        cost = CostAdjustment(delivery.sequence, flow.value, 0, value - (came.value or ZERO))
        operation = Operation(Action.CORRECT_COST, uuid4(), came.units, value=cost.value, late_costs=(cost,))
        if movement := _book(stock, operation):
            propagate(place, movement)
            return True
    raise _unfinished_error()


def recover(stock_id: UUID, since: datetime) -> bool:
    """Propagate a stock's cost adjustments since the time of an intent. A write that is still in flight will fail."""
    if stock := stock_rows.find(StockId(stock_id), serial=True):
        balances.fence(stock)
        propagate_since(stock.place, since)
    return True


def propagate_since(place: StockPlace, since: datetime) -> None:
    """Propagate a stock's cost adjustments since a time (naive UTC). The replay of the oldest includes the others."""
    since -= clocks.USUAL_SKEW
    movements = balances.read_back(balances.find(*place, serial=True), since=since)
    for oldest in [one for one in movements if one.created_at >= since and flows.needs_replay(one)][-1:]:
        propagate(place, oldest)


def propagate_to_sold_ahead(product_id: UUID, location: str) -> None:
    """Give the units that were sold before a delivery its cost. Recovery does it if this misses them."""
    with suppress(StoreError):
        stock = balances.get(product_id, location)
        latest = stock_rows.list_movements(stock, before=stock.version + 1, limit=1)
        propagate(stock.place, next((one for one in latest if one.reason == MovementReason.ALREADY_SOLD), None))


def propagate(place: StockPlace, cause: StockMovement | LedgerMovement | None) -> None:
    """Propagate the cost adjustment in a movement, if it has one. Raises `OutcomeUnknown`."""
    is_upgraded = upgrades.TO_1_3.is_finished()
    if cause is None or not flows.needs_replay(cause) or not (is_upgraded or flows.is_undo(cause)):
        return
    outcomes.locate(balances.path_of(place))
    for _ in islice(conditional.attempts(), MAX_ROUNDS):
        replay = _replay(place, cause)
        if (is_upgraded and _correct_stocks(place, replay, cause.happened_at)) or _correct_documents(replay):
            continue
        sold = order_rows.find_many(replay.orders).values()  # all: a cost may be back at its first value
        _run_each(sales_sums.note_change, list({periods.containing(one.head.created_at)[-1].start for one in sold}))
        if is_upgraded:
            parallel.run_in_background(intend_replay(place, cause).withdraw)
        return
    raise _unfinished_error()


def is_propagated(place: StockPlace, cause: StockMovement | LedgerMovement) -> bool:
    """Tell whether all orders have the cost that a replay gives them."""
    return not _list_wrong_orders(_replay(place, cause))


def _unfinished_error() -> OutcomeUnknown:
    return OutcomeUnknown("Other requests keep changing this product. Its cost will be corrected in a moment.")


def _replay(place: StockPlace, cause: StockMovement | LedgerMovement) -> Replay:
    stock = balances.find(*place, serial=True) or balances.get(*place)
    return replay_from(stock, partial(balances.read_back, since=None), cause)


def replay_from(
    stock: Stock,
    read_back: Callable[[Stock], Iterator[StockMovement | LedgerMovement]],
    cause: StockMovement | LedgerMovement,
) -> Replay:
    """Replay a product from what a movement of this stock corrects. During an upgrade, only that stock is replayed."""
    product_id, is_upgraded = stock.place.product_id, upgrades.TO_1_3.is_finished()
    others = [one for one in _find_stocks(product_id) if one.stock_id != stock.stock_id] if is_upgraded else []
    since, is_transfer = cause.created_at, cache(consignment_rows.is_transfer)
    read_so_far = {one.stock_id: tee(read_back(one))[0] for one in (stock, *others)}

    def read_window(head: Stock, start: datetime, first: int | None) -> Window:
        def is_in_reach(taken_off: StockMovement | LedgerMovement) -> bool:
            copies = {key: tee(one)[1] for key, one in read_so_far.items()}
            return replay_windows.reaches_its_sales(taken_off, copies.pop(head.stock_id), copies.values())

        return replay_windows.read(head, tee(read_so_far[head.stock_id])[1], start, first, is_transfer, is_in_reach)

    while True:  # goods may have left in the time by which a window has grown
        found = [read_window(stock, since, cause.sequence)]
        margin = min(since, found[0].movements[0].movement.created_at) - clocks.USUAL_SKEW
        found += [read_window(one, margin, None) for one in others]
        since = min(one.movements[0].movement.created_at for one in found if one.movements)
        if since >= margin:
            break
    moved = [one.movement for window in found for one in window.movements]
    order_ids = {one.order_id for one in moved if one.reason in SELLING and one.order_id and one.delta}
    sales = chain.from_iterable(map(sum_rows.find_orders, chunks.split(order_ids, sum_rows.MAX_KEYS)))
    sent = {one.consignment_id for one in moved if is_upgraded and one.consignment_id}
    transfers = {key: transfer for key in sent if is_transfer(key) and (transfer := consignment_rows.find(key))}
    product = product_rows.find(product_id)
    if product is None:
        raise OutcomeUnknown(f"Product {product_id} can't be read.")
    return Replay(product, found, {one.head.order_id: one for one in sales}, transfers)


def _correct_stocks(cause: StockPlace, replay: Replay, happened_at: datetime | None) -> bool:
    """Book a correction in each stock whose values differ from the replay; return whether any stock needed one.

    An undo that cancels its delivery out needs no correction yet. The undo of a count has the count's date, and so
    has the correction that it causes in its own stock.
    """
    planned = [(window.stock, operation) for window in replay.windows if (operation := _plan(window))]
    for stock_id in {cause.stock_id, *(stock.stock_id for stock, _ in planned)} if planned else ():
        Intent(Scope.RECOSTING, stock_id, clocks.now()).write()
    for stock, operation in planned:
        if not _book(stock, replace(operation, happened_at=happened_at if stock.place == cause else None)):
            break
    return bool(planned)


def _plan(window: Window) -> Operation | None:
    adjustments = tuple(window.list_cost_adjustments())
    right = Undo(
        flows.sum_cost_adjustments(adjustments), window.end.value if window.stock.on_hand else window.stock.value
    )
    is_needed = right.parts or any(not one.units for one in adjustments)  # a later replay may begin between two of them
    return Operation(Action.RECOST, uuid4(), undo=right, late_costs=adjustments) if is_needed else None


def _book(stock: Stock, operation: Operation) -> StockMovement | None:
    """Write a movement if the stock is as it was read."""
    operation = replace(operation, expected_version=stock.version, place=stock.place, made_by=callers.caller_name())
    return balances.run_together({stock.place.product_id: operation})[stock.place.product_id].movement


def _correct_documents(replay: Replay) -> bool:
    """Give transfers and orders their right values. Tell whether one lacked them, or may still bring a former value."""
    for transfer in replay.transfers.values():
        if transfer.rows[-1].corrects and not transfer.head.settled:  # the process that amended it may have died
            _settle_amendment(transfer)
    amended = [(one, rows) for one in replay.transfers.values() if (rows := _list_amendments(replay, one))]
    for transfer, rows in amended:
        if transfer.head.settled:
            _amend(transfer, rows)
    wrong = _list_wrong_orders(replay)
    _run_each(lambda order: _store_values(order, replay.correct_order(order)), wrong)
    is_busy = any(not order.head.settled and _has_changed(replay, key) for key, order in replay.orders.items())
    is_busy |= any(not one.head.settled and len(one.steps) == 1 for one in replay.transfers.values())
    return bool(amended or wrong or is_busy)


def _has_changed(replay: Replay, order_id: UUID) -> bool:
    return any(one.moved != one.movement.moved_value for one in replay.left[order_id])


def _list_wrong_orders(replay: Replay) -> list[Order]:
    return [
        one for one in replay.orders.values() if replay.correct_order(one).head.stock_values != one.head.stock_values
    ]


def _store_values(order: Order, right: Order) -> None:
    Intent(Scope.REVALUING, order.head.order_id, clocks.now()).write()
    order_rows.replace_stock_values(order, right.head.stock_values)


def _run_each(write: Callable[[T], object], items: Sequence[T]) -> None:
    parallel.run_each(write, items, at_once=8, pool="late costs")


def _list_amendments(replay: Replay, transfer: Consignment) -> list[ConsignmentRow]:
    """Return the rows that give a transfer its right values. Goods that have all arrived need none."""
    line, last, now = transfer.lines[replay.product.product_id], transfer.rows[-1], clocks.now()
    if transfer.head.settled and not (line.outstanding.units or transfer.was_closed_by_hand):
        return []
    wrong = [(item, value - item.value) for item, value in replay.value_steps(transfer) if value != item.value]
    common = {"consignment_id": last.consignment_id, "step": last.step, "quantity": 0, "moved_at": now}
    return [
        ConsignmentRow(line=number, product_id=item.product_id, corrects=item.step, value=more, **common)
        for number, (item, more) in enumerate(wrong, last.line + 1)
    ]


def _amend(transfer: Consignment, rows: list[ConsignmentRow]) -> None:
    head = transfer.head
    with Intent(Scope.CONSIGNING, head.consignment_id, clocks.now()).around(f"/transfers/{head.consignment_id}"):
        values = {"status": head.status, "closed_at": head.closed_at, "updated_at": rows[0].moved_at}
        if amended := consignment_rows.add_step(transfer, Step(rows[0], tuple(rows[1:])), values):
            _settle_amendment(amended)


def _settle_amendment(transfer: Consignment) -> None:
    consignment_listings.update_lists(transfer)
    consignment_rows.mark_settled(transfer, [])
