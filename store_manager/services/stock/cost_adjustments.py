"""Propagates a cost adjustment to the stocks, transfers and orders that its goods have reached (ADR 050).

Invariant: each write sets what a replay has found, on the condition of what the replay has read. So any process may
propagate the same adjustment again, and the work is done once a replay finds no difference.
"""

from __future__ import annotations

from contextlib import contextmanager, suppress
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
from store_manager.models.products import Product
from store_manager.models.stocks import Action, StockId, stock_id_of
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.documents import follow_ups
from store_manager.services.documents.intents import Intent
from store_manager.services.indexes import consignment_listings, periods, sales_sums
from store_manager.services.requests import outcomes
from store_manager.services.shop import currencies, shop
from store_manager.services.stock import balances, first_values, flows, replay_windows
from store_manager.services.stock.cost_replay import SELLING, Replay, Window
from store_manager.services.stock.flows import CostAdjustment
from store_manager.services.stock.group_commit import intend_replay
from store_manager.services.stock.known_costs import FormerCosts
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Operation, Undo
from store_manager.services.system import past_upgrades
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.orders import Order
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement, StockPlace

T = TypeVar("T")

MAX_ROUNDS = 30
"""How often a replay begins again, because other requests change the product's stocks or documents."""


def require_within_bound(product_id: UUID, since: datetime) -> None:
    """Raise `TooLateToCorrect` if a product has too many movements since a time (naive UTC) to replay them."""
    heads = _find_stocks(product_id)
    if sum(one.version for one in heads) <= replay_windows.MAX_MOVEMENTS:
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


def read_window(stock: Stock, newest_first: Iterable[StockMovement | LedgerMovement], version: int) -> Window:
    """Return the movements of one stock from a version on, each with what is left of its parts."""
    reader = _WindowReader({stock.stock_id: iter(newest_first)})
    return reader.read(stock, clocks.now(), version)


def find_delivered(stock: Stock, delivery: StockMovement | LedgerMovement) -> Lot | None:
    """Return the units of an adjustment with their present value; None if they were reversed."""
    window = read_window(stock, balances.read_back(stock, since=None), delivery.sequence)
    standing = next(one.standing for one in window.movements if one.movement.sequence == delivery.sequence)
    return standing.get(flows.flow_of(delivery.reason, delivery.delta))


def correct_delivery(place: StockPlace, delivery: StockMovement | LedgerMovement, value: Decimal) -> bool:
    """Give the units of an adjustment their right value; return False if they had it, or were reversed. Idempotent.

    Raises `TooLateToCorrect`, `OutcomeUnknown`.
    """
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
        _finish(stock.place, since)
    return True


@contextmanager
def propagating_late_costs() -> Iterator[None]:
    """Surround a request, or a line of a batch. The costs that it has brought then correct the earlier sales."""
    with follow_ups.collecting() as intents:
        yield
    with suppress(StoreError):  # recovery does the rest
        for intent in intents:
            if stock := stock_rows.find(StockId(intent.document_id), serial=True):
                _finish(stock.place, intent.at)
            parallel.run_in_background(intent.withdraw)


def _finish(place: StockPlace, since: datetime) -> None:
    """Book a stock's first value if it is due, and propagate its cost adjustments since a time (naive UTC)."""
    for _ in conditional.attempts():
        stock = balances.find(*place, serial=True) or balances.get(*place)
        product = product_rows.find(place.product_id, serial=True) if stock.value is None else None
        if product is None or not first_values.is_due(stock, product) or _book_product_cost(stock, product):
            propagate_since(place, since)
            return
    raise _unfinished_error()


def _book_product_cost(stock: Stock, product: Product) -> StockMovement | None:
    note = "The product's first cost"
    return _book(
        stock, Operation(Action.REVALUE, uuid4(), note=note, unit_cost=product.estimated_cost, product=product)
    )


def propagate_since(place: StockPlace, since: datetime) -> None:
    """Propagate a stock's cost adjustments since a time (naive UTC). The replay of the oldest includes the others."""
    since -= clocks.USUAL_SKEW
    movements = balances.read_back(balances.find(*place, serial=True), since=since)
    causes = [movement for movement in movements if movement.created_at >= since and flows.needs_replay(movement)]
    if causes:
        propagate(place, causes[-1])


def propagate(place: StockPlace, cause: StockMovement | LedgerMovement | None) -> None:
    """Propagate the cost adjustment in a movement, if it has one. Raises `OutcomeUnknown`."""
    if cause is None or not flows.needs_replay(cause):
        return
    outcomes.locate(balances.path_of(place))
    for _ in islice(conditional.attempts(), MAX_ROUNDS):
        replay = _replay(place, cause)
        if _correct_stocks(place, replay, cause.happened_at):
            continue
        if _correct_documents(replay) or _replace_lost_value(replay):
            continue
        _note_changed_sales(replay)
        parallel.run_in_background(intend_replay(place, cause).withdraw)
        return
    raise _unfinished_error()


def _replace_lost_value(replay: Replay) -> bool:
    """Give the product's cost to each stock whose value an undo has taken back; return whether any needed it."""
    stocks = (window.stock for window in replay.windows if window.has_lost_its_value)
    due = [stock for stock in stocks if first_values.is_due(stock, replay.product)]
    for stock in due:
        _book_product_cost(stock, replay.product)
    return bool(due)


def _note_changed_sales(replay: Replay) -> None:
    """Have the sums of sales made again for all replayed orders, because a cost may be back at its first value."""
    orders = order_rows.find_many(replay.orders).values()
    period_starts = {periods.containing(order.head.created_at)[-1].start for order in orders}
    _run_each(sales_sums.note_change, list(period_starts))


def is_propagated(place: StockPlace, cause: StockMovement | LedgerMovement) -> bool:
    """Tell whether all orders have the cost that a replay gives them."""
    return not _list_wrong_orders(_replay(place, cause))


def _unfinished_error() -> OutcomeUnknown:
    return OutcomeUnknown("Other requests keep changing this product. Its cost will be corrected in a moment.")


def _replay(place: StockPlace, cause: StockMovement | LedgerMovement) -> Replay:
    stock = balances.find(*place, serial=True) or balances.get(*place)
    return replay_from(stock, partial(balances.read_back, since=None), cause, follows_transfers=True)


def replay_from(
    stock: Stock,
    read_back: Callable[[Stock], Iterator[StockMovement | LedgerMovement]],
    cause: StockMovement | LedgerMovement,
    *,
    follows_transfers: bool,
) -> Replay:
    """Replay a product from what a movement of this stock corrects. `read_back` yields movements, newest first.

    With `follows_transfers`, the product's other stocks and its transfers are replayed too.
    """
    product_id = stock.place.product_id
    others = []
    if follows_transfers:
        others = [other for other in _find_stocks(product_id) if other.stock_id != stock.stock_id]
    reader = _WindowReader({head.stock_id: read_back(head) for head in (stock, *others)})
    windows = reader.read_all(stock, others, cause)
    movements = [booked.movement for window in windows for booked in window.movements]
    transfers = _find_transfers(movements, reader.is_transfer) if follows_transfers else {}
    product = _find_product(product_id)
    find_cost = partial(FormerCosts([product_id]).find_cost, product)
    replay = Replay(product, windows, _find_sales(movements), transfers, find_cost, reader.upgraded_at)
    replay.run()
    return replay


def _find_product(product_id: UUID) -> Product:
    """Return a stock's product. A till can bring back sales of one that the backup lacks, and that has no cost."""
    found = product_rows.find(product_id) or product_rows.find(product_id, serial=True)
    return found or Product(product_id=product_id, currency=currencies.current(), updated_at=clocks.now())


class _WindowReader:
    """Reads windows of a product's stocks. It reads each movement and each consignment's kind only once."""

    def __init__(self, newest_first: dict[StockId, Iterator[StockMovement | LedgerMovement]]) -> None:
        self._unread_copies = {stock_id: tee(movements)[0] for stock_id, movements in newest_first.items()}
        self.is_transfer = cache(consignment_rows.is_transfer)
        self.upgraded_at = past_upgrades.TO_1_5.find_finish_time()

    def read_all(self, stock: Stock, others: list[Stock], cause: StockMovement | LedgerMovement) -> list[Window]:
        """Return the window of the stock that has the cause, then those of the others, all from the same time on.

        A window may have to begin earlier. Goods may have left another stock in that time, so all are then read again.
        The others begin earlier by the clocks' skew. What they sent in that time needs its arrival in the first window.
        """
        since = cause.created_at
        while True:
            own = self.read(stock, since, cause.sequence)
            own_since = min(since, _start_of(own))
            others_since = own_since - clocks.USUAL_SKEW
            windows = [own, *(self.read(other, others_since, None) for other in others)]
            dispatched_at = [at for window in windows for at in self._list_dispatch_times(window)]
            since = min(dispatched_at + [_start_of(window) for window in windows if window.movements])
            if since >= others_since and all(at >= own_since for at in dispatched_at):
                return windows

    def _list_dispatch_times(self, window: Window) -> list[datetime]:
        sent = (booked.movement for booked in window.movements if booked.movement.reason == Action.SEND)
        return [movement.created_at for movement in sent if self.is_transfer(movement.consignment_id)]

    def read(self, stock: Stock, since: datetime, cause: int | None) -> Window:
        """Return the window of one stock, as `replay_windows.read` does."""
        is_in_reach = partial(self._reaches_its_sales, stock.stock_id)
        movements = self._read_back(stock.stock_id)
        return replay_windows.read(stock, movements, since, cause, self.is_transfer, is_in_reach, self.upgraded_at)

    def _reaches_its_sales(self, stock_id: StockId, taken_off: StockMovement | LedgerMovement) -> bool:
        elsewhere = [self._read_back(other_id) for other_id in self._unread_copies if other_id != stock_id]
        return replay_windows.reaches_its_sales(taken_off, self._read_back(stock_id), elsewhere, self.upgraded_at)

    def _read_back(self, stock_id: StockId) -> Iterator[StockMovement | LedgerMovement]:
        """Return a stock's movements from the newest one again. `tee` keeps those that were read before."""
        return tee(self._unread_copies[stock_id])[1]


def _start_of(window: Window) -> datetime:
    oldest_at: datetime = window.movements[0].movement.created_at
    return oldest_at


def _find_sales(movements: list[StockMovement | LedgerMovement]) -> dict[UUID, Order]:
    """Return the orders for which these movements took units or brought some back, by id."""
    sales = [movement for movement in movements if movement.reason in (*SELLING, Action.RETURN) and movement.delta]
    order_ids = {sale.order_id for sale in sales if sale.order_id}
    orders = chain.from_iterable(map(sum_rows.find_orders, chunks.split(order_ids, sum_rows.MAX_KEYS)))
    return {order.head.order_id: order for order in orders}


def _find_transfers(
    movements: list[StockMovement | LedgerMovement], is_transfer: Callable[[UUID], bool]
) -> dict[UUID, Consignment]:
    """Return the transfers that made some of these movements, by id."""
    transfers = {}
    for consignment_id in {movement.consignment_id for movement in movements if movement.consignment_id}:
        transfer = consignment_rows.find(consignment_id) if is_transfer(consignment_id) else None
        if transfer:
            transfers[consignment_id] = transfer
    return transfers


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
    loses_its_value = window.end.value is None  # so that its next value is a first value
    value = window.end.value if window.stock.on_hand or loses_its_value else window.stock.value
    right = Undo(flows.sum_cost_adjustments(adjustments), value)
    is_needed = right.parts or any(not one.units for one in adjustments)  # a later replay may begin between two of them
    if not is_needed:
        return None
    sold_ahead = Lot(0, window.sum_sold_ahead_change())
    right = replace(right, surplus_change=window.sum_surplus_change())
    return Operation(Action.RECOST, uuid4(), undo=right, late_costs=adjustments, sold_ahead=sold_ahead)


def _book(stock: Stock, operation: Operation) -> StockMovement | None:
    """Write a movement if the stock is as it was read."""
    operation = replace(operation, expected_version=stock.version, place=stock.place, made_by=callers.caller_name())
    return balances.run_together({stock.place.product_id: operation})[stock.place.product_id].movement


def _correct_documents(replay: Replay) -> bool:
    """Give transfers and orders their right values. Tell whether one lacked them, or may still bring a former value."""
    had_wrong_transfers = _correct_transfers(replay)
    wrong_orders = _list_wrong_orders(replay)
    _run_each(lambda order: _store_values(order, replay.correct_order(order)), wrong_orders)
    return had_wrong_transfers or bool(wrong_orders) or _may_store_former_value(replay)


def _correct_transfers(replay: Replay) -> bool:
    """Amend the settled transfers whose values are wrong. Tell whether any transfer had wrong values."""
    for transfer in replay.transfers.values():
        if transfer.rows[-1].corrects and not transfer.head.settled:  # the process that amended it may have died
            _settle_amendment(transfer)
    planned = [(transfer, _list_amendments(replay, transfer)) for transfer in replay.transfers.values()]
    for transfer, amendments in planned:
        if amendments and transfer.head.settled:
            _amend(transfer, amendments)
    return any(amendments for _, amendments in planned)


def _may_store_former_value(replay: Replay) -> bool:
    """Tell whether an order or a dispatch is still settling, and may yet copy a booked value from the stock."""
    if any(not order.head.settled and _has_changed(replay, order_id) for order_id, order in replay.orders.items()):
        return True
    return any(not transfer.head.settled and len(transfer.steps) == 1 for transfer in replay.transfers.values())


def _has_changed(replay: Replay, order_id: UUID) -> bool:
    return any(sale.moved != sale.movement.moved_value for sale in replay.outflows[order_id])


def _list_wrong_orders(replay: Replay) -> list[Order]:
    orders = replay.orders.values()
    return [order for order in orders if replay.correct_order(order).head.stock_values != order.head.stock_values]


def _store_values(order: Order, right: Order) -> None:
    Intent(Scope.REVALUING, order.head.order_id, clocks.now()).write()
    order_rows.replace_stock_values(order, right.head.stock_values)


def _run_each(write: Callable[[T], object], items: Sequence[T]) -> None:
    parallel.run_each(write, items, at_once=8, pool="late costs")


def _list_amendments(replay: Replay, transfer: Consignment) -> list[ConsignmentRow]:
    """Return the rows that give a transfer its right values. Goods that have all arrived need none."""
    line = transfer.lines[replay.product.product_id]
    last = transfer.rows[-1]
    now = clocks.now()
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
