"""Audit of the books of each product's stocks, over their whole life: no value comes or leaves unseen.

The roll-forward leads to the value report, its losses are the write-offs, and the margins explain its cost of sales.
The account for goods sold ahead is what the movements have added to the shortage.
Each revaluation has a named cause, and the cost adjustments that left one stock have reached another or a transfer.
A product that moves during each inspection is left to the next audit.
"""

from __future__ import annotations

from collections import defaultdict
from datetime import UTC, date
from decimal import Decimal
from functools import cached_property, partial
from operator import attrgetter
from threading import Lock
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager import clocks
from store_manager.dao import chunks
from store_manager.dao import products as product_rows
from store_manager.dao import sales_sums as sum_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import stocks as stock_rows
from store_manager.maintenance.audit.findings import (
    Check,
    Code,
    Finding,
    Severity,
    inspect_repeatedly,
    inspect_unchanged,
)
from store_manager.maintenance.audit.orders import find_missing_data
from store_manager.models.locations import ALL
from store_manager.models.order_values import is_return_without_sale, value_goods
from store_manager.models.orders import OrderStatus
from store_manager.models.products import Product
from store_manager.models.stocks import Action, MovementReason, stock_id_of
from store_manager.money import ZERO, round_amount
from store_manager.services.indexes.sales_totals import EPOCH, Dimension, to_money, total_order
from store_manager.services.reports import write_offs
from store_manager.services.reports.estimates import Estimator, Estimators
from store_manager.services.reports.sales import DayRange
from store_manager.services.reports.stock_books import StockBooks
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.stock import balances, cost_adjustments, flows
from store_manager.services.stock.flows import CostAdjustment, Flow, Parts
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.replay_windows import reaches_its_sales
from store_manager.services.system import past_upgrades

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
    from datetime import datetime

    from store_manager.dao.scans import ScanPage
    from store_manager.maintenance.audit.findings import GracePeriod
    from store_manager.models.orders import Order
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement, StockPlace

_ALL_DAYS = DayRange(date(1970, 1, 2), date(9000, 1, 1), UTC)


class History(NamedTuple):
    """A balance with all its movements."""

    stock: Stock
    newest_first: list[StockMovement | LedgerMovement]

    @property
    def is_whole(self) -> bool:
        """Whether the movements lead to the balance. `StockCheck` reports if they don't."""
        stock, moved = self
        return (
            [one.sequence for one in moved] == list(range(stock.version, 0, -1))
            and sum(one.delta or 0 for one in moved) == stock.on_hand
            and sum((one.value_delta or ZERO for one in moved), ZERO) == (stock.value or ZERO)
        )


class _Reports:
    """The roll-forward and the write-offs, with the transfers as they are at their first use."""

    @cached_property
    def books(self) -> StockBooks:
        return StockBooks(_ALL_DAYS)

    @cached_property
    def losses(self) -> write_offs.WriteOffs:
        return write_offs.WriteOffs(Scope(ALL), _ALL_DAYS)

    @cached_property
    def shortages_recorded_at(self) -> datetime:
        return past_upgrades.TO_1_4.find_finish_time()


class MarginSums:
    """By product, the margins' cost and write-offs of the orders that are over. It also notes their locations."""

    def __init__(self) -> None:
        self.costs: dict[UUID, Decimal] = defaultdict(Decimal)
        self._rounding: dict[UUID, Decimal] = defaultdict(Decimal)
        self.locations: set[str] = set()
        self._lock = Lock()

    def add(self, order: Order) -> set[UUID]:
        """Add a settled order, and return the products of which it knows the value that has moved."""
        head = order.head
        if head.status != OrderStatus.FULFILLED:
            return set()
        known, rounding = {key for key, goods in value_goods(order).items() if goods.value is not None}, ZERO
        # Version 1.1.0 gave a return without a receipt another cost than the stock.
        has_no_receipt = order.returns and is_return_without_sale(order)
        if has_no_receipt and not past_upgrades.TO_1_2.was_unfinished_at(head.created_at):
            known = {line.row.product_id for line in order.present_lines if line.pricing.tracked}
            rounding = len(order.lines) * _step_of(order) / 2  # the stock rounds each line's cost, the margins don't
        totals = total_order(order, EPOCH)[Dimension.PRODUCT] if known else {}
        with self._lock:
            self.locations.update(filter(None, (order.location, *(one.location for one in order.returns))))
            for key in known:
                if sold := totals.get(key.hex):
                    self.costs[key] += to_money(sold.cost) + to_money(sold.written_off)
                    self._rounding[key] += rounding
        return known

    def explains(self, product_id: UUID, value: Decimal) -> bool:
        """Tell whether the margins have this cost for a product."""
        return abs(self.costs.get(product_id, ZERO) - value) <= self._rounding.get(product_id, ZERO)


def _step_of(order: Order) -> Decimal:
    return Decimal(1).scaleb(int(round_amount(ZERO, order.head.currency).as_tuple().exponent))


class StockBooksCheck(Check[Product, UUID]):
    """Checks the books of every product, at all its locations together."""

    name = "stock_books"

    def __init__(self, grace: GracePeriod) -> None:
        super().__init__(grace)
        self.margins, self._first_reports = MarginSums(), _Reports()
        self._estimators, self._lock = Estimators(), Lock()
        self._sold: dict[UUID, Decimal] = defaultdict(Decimal)
        self._unarrived: dict[UUID, Decimal] = defaultdict(Decimal)
        self._suspected: set[UUID] = set()

    def note(self, sound: list[History], suspects: list[Stock]) -> None:
        """Judge the stocks that `StockCheck` has read, and add up their cost of sales by product."""
        self._suspected.update([one.place.product_id for one in suspects])
        estimators = self._estimators.find_many(one.stock.place.product_id for one in sound)
        for history in sound:
            key = history.stock.place.product_id
            if key not in estimators or any(_judge_stock(history, estimators[key], self._first_reports)):
                self._suspected.add(key)
            if any(_find_unexplained_revaluations(history, [history])):
                self._suspected.add(key)
            unarrived = _sum_unarrived(history, estimators[key], self._first_reports) if key in estimators else ZERO
            sold = sum(lot.value or ZERO for lot in _sum_sales([history]).values())
            with self._lock:
                self._sold[key] += sold
                self._unarrived[key] += unarrived

    def _is_cleared(self, key: UUID) -> bool:
        """Tell whether the notes show that a product's books close. Without any notes, every product is read."""
        is_suspected = key in self._suspected or self._unarrived.get(key)
        return bool(self._sold) and not is_suspected and self.margins.explains(key, self._sold.get(key, ZERO))

    def pages(self) -> Iterator[ScanPage[Product]]:
        """Yield the products."""
        return scanned_rows.scan_products()

    def select_suspects(self, items: list[Product]) -> Iterable[UUID]:
        """Return the products whose books don't close by the transfers that were read first."""
        keys = (one.product_id for one in items if not self._is_cleared(one.product_id))
        return [key for key in keys if self._judge(key, self._first_reports, self.margins, self._read(key))]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with the books of a product."""
        return inspect_repeatedly(
            lambda: inspect_unchanged(
                partial(self._read, key),
                lambda heads: tuple(one.version for one in heads),
                partial(self._judge, key, _Reports(), None),
            )
        )

    def _read(self, product_id: UUID) -> list[Stock]:
        """Return a product's stocks, also at a location that only orders still name."""
        locations = sorted({*Scope(ALL).locations, *self.margins.locations})
        found = stock_rows.find_many(stock_ids := [stock_id_of(product_id, location) for location in locations])
        return [one for one in map(found.get, stock_ids) if one and one.version and one.drained is not None]

    def _judge(
        self, product_id: UUID, reports: _Reports, scanned: MarginSums | None, heads: list[Stock]
    ) -> list[Finding]:
        if not heads or self.grace.judge_severity(*(one.updated_at for one in heads)) is Severity.IN_FLIGHT:
            return []
        histories = [History(head, list(balances.read_back(head, since=None))) for head in heads]
        product = product_rows.find(product_id)
        if product is None or not all(history.is_whole for history in histories):
            return []
        wrong_books = [
            Finding(Code.STOCK_BOOKS_WRONG, f"The stock {problem}", f"stocks {history.stock.stock_id}")
            for history in histories
            for problem in _judge_stock(history, Estimator(product), reports)
        ]
        unexplained = _find_unexplained_value(product, histories, reports)
        return [*wrong_books, *unexplained, *_compare_margins(product_id, histories, scanned)]


def _find_unexplained_value(product: Product, histories: list[History], reports: _Reports) -> list[Finding]:
    """Return the revaluations without a cause, and the late costs that have left one stock and reached no other."""
    problems = [problem for history in histories for problem in _find_unexplained_revaluations(history, histories)]
    unarrived = sum(_sum_unarrived(history, Estimator(product), reports) for history in histories)
    if unarrived:
        problems.append(f"Late costs have changed its transfers by {unarrived}, which no other stock shows")
    if not problems:
        return []
    repair = _plan_repair(histories)
    where = f"products {product.product_id}"
    return [Finding(Code.VALUE_UNEXPLAINED, problem, where, repair=repair) for problem in problems]


def _judge_stock(history: History, estimator: Estimator, reports: _Reports) -> Iterator[str]:
    yield from _compare_reports(history, estimator, reports)
    yield from _find_wrong_sold_ahead(history, reports)
    yield from _find_false_surplus(history)
    yield from _find_unnoted_loss(history)


def _compare_reports(history: History, estimator: Estimator, reports: _Reports) -> Iterator[str]:
    stock, movements = history
    opening, entries, closing, owed = reports.books.read(stock, estimator, movements)
    if (reached := opening.value + sum(one.value or ZERO for one in entries)) != closing.value:
        yield f"is worth {closing.value}, but its roll-forward leads to {reached}"
    sold_ahead = list(filter(attrgetter("is_sold_ahead"), entries))
    booked = sum((one.value or ZERO for one in sold_ahead), ZERO)
    has_right_units = sum(one.units for one in sold_ahead) == stock.units_sold_ahead  # `audit.shortages` reports others
    if has_right_units and booked != owed:
        yield f"owes {owed} for goods sold ahead, but its journal leads to {booked}"
    if stock.updated_at > reports.books.until:
        return
    line = reports.losses.describe(stock, estimator, movements) if reports.losses.may_have_line(stock) else None
    losses = -sum((one.value or ZERO for one in entries if one.figure == Flow.LOST.amount), ZERO)
    if losses != (written_off := (line and line.total.value) or ZERO) and not (line and line.total.is_estimated):
        yield f"has lost {losses}, but its write-offs show {written_off}"


def _find_wrong_sold_ahead(history: History, reports: _Reports) -> Iterator[str]:
    """Compare the value of each shortage with its movements. `audit.shortages` compares the units.

    Version 1.3.0 did not record what it sold ahead, so the units that it found are excused until the next count.
    """
    short = Lot()
    is_recorded = True
    for one in reversed(history.newest_first):
        if one.reason == MovementReason.FOUND and one.created_at - clocks.USUAL_SKEW <= reports.shortages_recorded_at:
            is_recorded = False
        short = short.plus(flows.sold_ahead_of(one))
        if is_recorded and short.value and not short.units:
            yield f"has no shortage after version {one.sequence}, but still owes {short.value} for goods sold ahead"
            return
        is_recorded |= one.reason == Action.COUNT
        if not short.units or one.reason == Action.COUNT:
            short = Lot()
    stored = Lot(*history.stock.sold_ahead or ())
    if is_recorded and stored.units == short.units and stored.value != short.value:
        yield f"owes {stored.value} for goods sold ahead, but its movements add up to {short.value}"


def _find_unnoted_loss(history: History) -> Iterator[str]:
    """Compare `lost_at`, by which the write-offs choose their stocks. Version 1.1.0 did not write it."""
    newest, noted_at = next(filter(flows.may_be_loss, history.newest_first), None), history.stock.lost_at
    is_noted = newest is None or (noted_at is not None and noted_at >= newest.created_at)
    if newest and not is_noted and not past_upgrades.TO_1_2.was_unfinished_at(newest.created_at - clocks.USUAL_SKEW):
        yield f"has not noted its loss in version {newest.sequence}, so the write-offs may lack it"


def _find_false_surplus(history: History) -> Iterator[str]:
    """Units that a count finds are the missing ones first. Version 1.1.0 did not know which were missing."""
    missing = 0
    for one in reversed(history.newest_first):
        parts = flows.split(one)
        lost = -flows.total(parts, flows.ALL_MISSING).units
        if lost > 0 and past_upgrades.TO_1_2.was_unfinished_at(one.created_at):
            continue
        missing = max(missing + lost, 0)
        if missing and one.reason == Action.COUNT and parts.get(Flow.SURPLUSES, Lot()).units > 0:
            yield f"has a surplus in version {one.sequence}, while {missing} units are written off"
            return


def _find_unexplained_revaluations(history: History, all_histories: Sequence[History]) -> Iterator[str]:
    """Yield the revaluations of a stock that have no named cause. `all_histories` are those of its product."""
    elsewhere = [other.newest_first for other in all_histories if other is not history]
    on_hand = 0
    lacks_value = False  # whether units are on hand that have no value yet
    for movement, parts in _list_present_parts(history):
        revalued = parts.pop(Flow.REVALUATIONS, Lot()).value
        moved = flows.total(parts)
        gives_first_value = lacks_value and moved.units > 0
        if revalued and not gives_first_value and not _may_revalue(movement, parts, history, elsewhere):
            location = history.stock.place.location
            yield f"Version {movement.sequence} at {location} has revalued {revalued} without a cause"
        on_hand += moved.units
        if not on_hand:
            lacks_value = False
        elif _leaves_unvalued_units(movement, moved):
            lacks_value = True
        elif revalued:
            lacks_value = False


def _list_present_parts(history: History) -> Iterator[tuple[StockMovement | LedgerMovement, Parts]]:
    """Yield the movements, oldest first, with their parts. A cost adjustment counts for the movement that it names."""
    by_version = defaultdict[int, list[CostAdjustment]](list)
    for movement in history.newest_first:
        for adjustment in map(CostAdjustment._make, movement.late_costs):
            by_version[adjustment.version].append(adjustment)
    for movement in reversed(history.newest_first):
        for_earlier = flows.sum_cost_adjustments(movement.late_costs)
        from_later = flows.sum_cost_adjustments(by_version.get(movement.sequence, ()))
        yield movement, flows.add_parts(flows.split(movement), flows.negate(for_earlier), from_later)


def _leaves_unvalued_units(movement: StockMovement | LedgerMovement, moved: Lot) -> bool:
    """Tell whether the stock's value is unknown after a movement, or units came that are worth nothing."""
    came_without_value = moved.units > 0 and not moved.value
    return came_without_value or not movement.leaves_known_value


def _may_revalue(
    movement: StockMovement | LedgerMovement,
    parts: Parts,
    history: History,
    elsewhere: list[list[StockMovement | LedgerMovement]],
) -> bool:
    """Tell whether a movement with these other parts has a cause to change the value of the units that stay.

    | Cause | Why it revalues |
    |---|---|
    | somebody has revalued the stock | that is its purpose |
    | its units have an unknown value | nothing else explains the change |
    | goods went back to the supplier | they leave at their price, and not at the average |
    | a count found that units sold ahead were missing ones | the two had different values |
    | settled units are too far from their sales | they keep their cost |
    | servers of 1.2.0 may have run | late costs were not replayed |
    """
    if movement.reason == Action.REVALUE or flows.total(parts).value is None or Flow.SUPPLIER_RETURNS in parts:
        return True
    own_parts = flows.split(movement)
    if Flow.TURNED_UP in own_parts and Flow.SURPLUSES in own_parts:
        return True
    if movement.reason in flows.SETTLING:
        upgraded_at = past_upgrades.TO_1_5.find_finish_time()
        is_replayed = movement.reason == MovementReason.ALREADY_SOLD or movement.created_at > upgraded_at
        if is_replayed and not reaches_its_sales(movement, history.newest_first, elsewhere, upgraded_at):
            return True
    return past_upgrades.TO_1_3.was_unfinished_at(movement.created_at - clocks.USUAL_SKEW)


def _sum_unarrived(history: History, estimator: Estimator, reports: _Reports) -> Decimal:
    """Return what cost adjustments have added to a stock's transfers. Over a product's stocks, the sum is zero."""
    if not any(one.late_costs for one in history.newest_first):
        return ZERO
    entries = reports.books.read(history.stock, estimator, history.newest_first).entries
    return sum(
        (one.value or ZERO for one in entries if (one.figure, one.reason) == (Flow.TRANSFERS, Action.RECOST)), ZERO
    )


def _list_causes(histories: list[History]) -> list[tuple[StockPlace, StockMovement | LedgerMovement]]:
    """Return each stock's newest cost adjustment, then its oldest.

    The replay of the oldest includes all others, but it may take longer than a repair is allowed to.
    """
    found = [(stock.place, list(filter(flows.needs_replay, moved))) for stock, moved in histories]
    newest = [(place, causes[0]) for place, causes in found if causes]
    return newest + [(place, causes[-1]) for place, causes in found if len(causes) > 1]


def _must_be_propagated(cause: StockMovement | LedgerMovement) -> bool:
    """Before the upgrade to 1.3.0, only an undo reached sales, and only those of its own stock."""
    return not past_upgrades.TO_1_3.was_unfinished_at(cause.created_at - clocks.USUAL_SKEW)


def _sum_sales(histories: list[History]) -> dict[UUID | None, Lot]:
    """Return what has left the stocks for each order. An undo names no order."""
    left: dict[UUID | None, Lot] = defaultdict(Lot)
    for one in (one for _, movements in histories for one in movements):
        if part := flows.split(one).get(Flow.COST_OF_SALES):
            left[one.order_id] = left[one.order_id].plus(part.negated())
    return left


def _compare_margins(product_id: UUID, histories: list[History], scanned: MarginSums | None) -> Iterator[Finding]:
    """Compare the cost of the orders that are over, and whose value is known. An undo's part is for all of them.

    The orders are read only if the sum of those that were `scanned` differs. If some orders can't be judged, an
    undo's part may be theirs. A difference then counts only if an undo is unfinished.
    """
    taken_by_order = _sum_sales(histories)
    undos = _list_causes(histories) if None in taken_by_order else []
    taken_by_undos = taken_by_order.pop(None, Lot()).value or ZERO
    known = {order_id: lot.value for order_id, lot in taken_by_order.items() if order_id and lot.value is not None}
    if scanned and scanned.explains(product_id, taken_by_undos + sum(known.values())):
        return
    margins, judged_ids = _read_margins(product_id, known)
    taken = sum((known[order_id] for order_id in judged_ids), taken_by_undos)
    if margins.explains(product_id, taken):
        return
    if not undos or len(judged_ids) == len(taken_by_order):
        shown = margins.costs[product_id].normalize()
        problem = f"Sales took {taken} from the stock, but the margins show {shown:f}"
    elif _are_propagated(undos):
        return
    else:
        problem = "A late cost or an undo has not reached all its sales"
    yield Finding(Code.COST_OF_SALES_WRONG, problem, f"products {product_id}", repair=_plan_repair(histories))


def _read_margins(product_id: UUID, order_ids: Collection[UUID]) -> tuple[MarginSums, list[UUID]]:
    """Return the margins of these orders, and the ids of those that are over and know this product's cost."""
    margins = MarginSums()
    judged_ids = []
    for some_ids in chunks.split(order_ids, sum_rows.MAX_KEYS):
        for order_id, order in scanned_rows.find_orders(some_ids).items():
            if not order.head.settled or any(find_missing_data(order)):
                continue
            valued_products = margins.add(order)
            if product_id in valued_products:
                judged_ids.append(order_id)
    return margins, judged_ids


def _are_propagated(causes: list[tuple[StockPlace, StockMovement | LedgerMovement]]) -> bool:
    return all(cost_adjustments.is_propagated(place, cause) for place, cause in causes if _must_be_propagated(cause))


def _plan_repair(histories: list[History]) -> Callable[[], None] | None:
    """Return the repair that propagates a product's cost adjustments again; None if it has none."""
    causes = _list_causes(histories)
    return partial(_propagate, causes) if causes else None


def _propagate(causes: list[tuple[StockPlace, StockMovement | LedgerMovement]]) -> None:
    for place, cause in causes:
        cost_adjustments.propagate(place, cause)
