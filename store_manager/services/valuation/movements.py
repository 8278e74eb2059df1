"""Reads a stock's movements of any release as the moves of `rules`.

| A movement | Its moves |
|---|---|
| a sale or a return | sales; a return names the day of its sale, and may write units off |
| a count or an adjustment | by its reason, or initial stock |
| a step of a transfer | one at the stock, and the opposite in transit |
| a step of a purchase order, freight or a corrected cost | purchases or supplier returns, on the day of the goods |
| an undo | the opposite of what it undoes |

The ledger finds units before it sells them ahead, and takes them off again later. Neither is a move.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import lru_cache
from operator import attrgetter
from typing import TYPE_CHECKING

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.models.consignments import Consignment, StepAction
from store_manager.models.handovers import HandoverKind
from store_manager.models.orders import OrderStatus
from store_manager.models.stocks import Action, MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import consignment_moves, flows, late_costs
from store_manager.services.stock.flows import CostAdjustment, Flow
from store_manager.services.valuation.rules import Figure, Move, Place

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import date
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import ConsignmentRow
    from store_manager.models.stocks import Movement, Stock
    from store_manager.services.valuation.bases import Basis

PAGE_SIZE = 200
PAGES_KEPT = 50

_SELLING = (Action.FULFIL, Action.HAND_OVER, Action.RELEASE)


@dataclass
class StockState:
    """What the movements of one stock add up to."""

    version: int = 0
    on_hand: int = 0
    sold_ahead: int = 0
    stored_value: Decimal = ZERO
    """The value of version 1.5.0, whose revaluations have only their difference to it."""
    initial: dict[int, date] = field(default_factory=dict)
    """The day of each version that is initial stock."""
    beyond_initial: dict[int, int] = field(default_factory=dict)
    """The units of such a version that are a difference all the same, since initial stock is never negative."""
    at_average: list[int] = field(default_factory=list)
    """The versions of 1.5.0 whose units came without a cost, in their order."""


class History:
    """The movements of one stock by their version. It reads pages on demand, and one of them begins `after`."""

    def __init__(self, stock: Stock, after: int = 0, known: Iterable[Movement] = ()) -> None:
        self.stock = stock
        self._known = {movement.sequence: movement for movement in known}
        self._after = after
        self._read_page = lru_cache(PAGES_KEPT)(self._read)

    def get(self, version: int) -> Movement:
        """Return the movement of a version. Raises `DatabaseUnavailable` if it is missing or damaged."""
        movement = self._known.get(version) or self._read_page((version - self._after - 1) // PAGE_SIZE).get(version)
        movement = movement or stock_rows.find_movement(self.stock.stock_id, version)  # it was just being archived
        if movement is None or movement.delta is None:
            raise DatabaseUnavailable(
                f"Version {version} of the stock {self.stock.stock_id} can't be read. If this stays so, run "
                "`store-manager audit`."
            )
        return movement

    def walk_back(self, version: int | None = None) -> Iterator[Movement]:
        """Yield the movement of a version, by default the newest, and then the older ones."""
        return map(self.get, range(self.stock.version if version is None else version, 0, -1))

    def list_between(self, first: Movement, last: Movement) -> list[Movement]:
        """Return the movements after one and before another, oldest first."""
        return list(map(self.get, range(first.sequence + 1, last.sequence)))

    def _read(self, page: int) -> dict[int, Movement]:
        first = max(self._after + page * PAGE_SIZE + 1, 1)
        last = min(self._after + (page + 1) * PAGE_SIZE, self.stock.version)
        return {
            row.sequence: row for row in stock_rows.list_movements(self.stock, before=last + 1, limit=last - first + 1)
        }


class Documents:
    """Reads the consignments and orders that movements name. Products that are valued together share them.

    A document is written before its movements, so use this only for stocks that were read before it was made.
    """

    def __init__(self) -> None:
        self._routes: dict[UUID, ConsignmentRow | None] = {}
        self.find_consignment = lru_cache(PAGES_KEPT)(consignment_rows.find)
        self.find_order = lru_cache(PAGES_KEPT)(order_rows.find)
        self._group_rows = lru_cache(PAGES_KEPT)(self._read_rows_by_product)

    def _read_rows_by_product(self, consignment_id: UUID) -> dict[UUID | None, list[ConsignmentRow]]:
        consignment = self.find_consignment(consignment_id)
        rows: dict[UUID | None, list[ConsignmentRow]] = {}
        for row in consignment.rows if consignment else ():
            rows.setdefault(row.product_id, []).append(row)
        return rows

    def find_part(self, consignment_id: UUID, product_id: UUID) -> Consignment | None:
        """Return a consignment without the rows of its other products, or None."""
        rows = self._group_rows(consignment_id)
        own = sorted([*rows.get(None, ()), *rows.get(product_id, ())], key=attrgetter("step", "line"))
        return Consignment(tuple(own)) if own else None

    def read_routes(self, consignment_ids: Iterable[UUID]) -> None:
        """Read together the routes that `find_route` will be asked for."""
        self._routes.update(consignment_rows.find_routes(key for key in consignment_ids if key not in self._routes))

    def find_route(self, consignment_id: UUID) -> ConsignmentRow | None:
        """Return the route of a consignment, or None."""
        if consignment_id not in self._routes:
            self._routes[consignment_id] = consignment_rows.find_route(consignment_id)
        return self._routes[consignment_id]


class Reader:
    """Turns the movements of one stock into moves. `state` must have read those that it is given."""

    def __init__(self, history: History, basis: Basis, documents: Documents, state: StockState) -> None:
        self._history = history
        self._basis = basis
        self._documents = documents
        self._state = state
        self._product_id = history.stock.place.product_id
        self._place = Place(history.stock.place.location)

    def list_moves(self, movement: Movement) -> list[Move]:
        """Return what a movement means. The units at the stock are its `delta`, less what it records as sold ahead."""
        if movement.consignment_id:
            return self._list_consigned(movement)
        if movement.reason == Action.CORRECT_COST:
            delivery = self._history.get(movement.late_costs[0][0])
            later = [*self._history.list_between(delivery, movement), movement]
            return [*map(Move.negated, self._adjust(delivery, later[:-1])), *self._adjust(delivery, later)]
        if movement.order_id and movement.reason in (*_SELLING, Action.RETURN, MovementReason.DAMAGED):
            return self._list_sold(movement)
        return self._read_adjustment(movement) if count_units(movement) else []

    def _move(self, movement: Movement, figure: Figure, units: int, paid: Decimal | None = None) -> Move:
        cents = None if paid is None else self._basis.to_cents(paid)
        return Move(self._basis.day_of(movement.dated_at), self._place, figure, units, cents)

    # Counts and adjustments

    def _read_adjustment(self, movement: Movement) -> list[Move]:
        if original := self._find_undone(movement):
            return list(map(Move.negated, self._adjust(original, self._history.list_between(original, movement))))
        if count := self._find_corrected_count(movement):
            return [self._adjust(count, [])[-1]._replace(units=count_units(movement))]
        return self._adjust(movement, [])

    def _adjust(self, movement: Movement, later: list[Movement]) -> list[Move]:
        """Return the moves of a count or an adjustment, with the cost that it has after the `later` movements."""
        paid = late_costs.find_paid(movement, later, is_at_average=movement.sequence in self._state.at_average)
        move = self._move(movement, find_figure(movement, is_paid=paid is not None), count_units(movement), paid)
        day = self._state.initial.get(movement.sequence)
        if day is None:
            return [move]
        beyond = self._state.beyond_initial.get(movement.sequence, 0)
        initial = move._replace(day=day, figure=Figure.INITIAL_STOCK, units=move.units - beyond)
        return [initial, move._replace(units=beyond, paid=None)] if beyond else [initial]

    def _find_undone(self, undo: Movement) -> Movement | None:
        earlier = self._history.walk_back(undo.sequence - 1) if flows.is_undo(undo) else ()
        original = next((one for one in earlier if flows.undo_id_of(one.movement_id) == undo.movement_id), None)
        return original if original and count_units(original) == -count_units(undo) else None

    def _find_corrected_count(self, found: Movement) -> Movement | None:
        """Return the count that was wrong because a sale, an arrival or the reversal of one was entered too late."""
        if found.reason == MovementReason.ALREADY_COUNTED:
            earlier = self._history.walk_back(found.sequence - 1)
            return next((one for one in earlier if one.reason == Action.COUNT and count_units(one) > 0), None)
        if found.reason != MovementReason.FOUND or found.sold_ahead:
            return None
        counts = (one for one in self._history.walk_back(found.sequence - 1) if one.reason == Action.COUNT)
        if found.order_id:
            return (
                next((one for one in counts if one.dated_at == found.happened_at), None) if found.happened_at else None
            )
        following = map(
            self._history.get, range(found.sequence + 1, min(found.sequence + 2, self._history.stock.version) + 1)
        )
        is_for_reversal = any(one.consignment_id and one.operation_id == found.operation_id for one in following)
        return next((count for count in counts if count_units(count) < 0), None) if is_for_reversal else None

    # Orders

    def _list_sold(self, movement: Movement) -> list[Move]:
        if movement.reason in _SELLING:
            return [self._move(movement, Figure.SALES, movement.delta)]
        written_off = flows.written_off_of(movement)
        returned = self._move(movement, Figure.SALES, movement.delta + written_off)
        return [
            returned._replace(sold_on=self._find_sale_day(movement)),
            self._move(movement, Figure.DAMAGED, -written_off),
        ]

    def _find_sale_day(self, returned: Movement) -> date | None:
        """Return the day on which goods of the order last left before a return; None for a return without its sale."""
        order = self._documents.find_order(returned.order_id)
        if order is None or not order.demand.get(self._product_id):
            return None
        fulfilled_at = order.sold_offline_at or order.head.reached.get(OrderStatus.FULFILLED)
        times = [fulfilled_at] if fulfilled_at and order.remaining.get(self._product_id) else []
        for handover in order.handovers:
            has_product = any(item.product_id == self._product_id for item in handover.items)
            if has_product and handover.kind == HandoverKind.HANDED_OVER:
                times.append(handover.at)
        sold_at = max((at for at in times if at <= returned.created_at), default=None)
        return sold_at and self._basis.day_of(sold_at)

    # Transfers and purchase orders

    def _list_consigned(self, movement: Movement) -> list[Move]:
        route = self._documents.find_route(movement.consignment_id)
        if route and route.source:
            move = self._move(movement, Figure.TRANSFERS, movement.delta)
            return [move, move.negated()._replace(place=Place(route.source, is_transit=True))]
        if movement.reason == Action.RECEIVE:
            return [self._move(movement, Figure.PURCHASES, movement.delta, flows.paid_of(movement))]
        if movement.late_costs:
            return list(map(self._correct, map(CostAdjustment._make, movement.late_costs)))
        return self._list_by_step(movement)

    def _list_by_step(self, movement: Movement) -> list[Move]:
        """Return the moves that only their purchase order tells."""
        order, item = self._find_step(movement)
        if order is None or item is None:
            return [self._move(movement, Figure.SUPPLIER_RETURNS, movement.delta)]
        step = order.steps[-1]
        if step.is_reversal:
            return self._list_reversed(order)
        if step.is_outflow:
            return [self._move(movement, Figure.SUPPLIER_RETURNS, movement.delta, item.value and -item.value)]
        return list(map(self._correct, late_costs.list_of_last_step(order, item)))  # freight of version 1.2.0

    def _correct(self, cost: CostAdjustment) -> Move:
        return self._move(self._history.get(cost.version), Figure(cost.flow), cost.units, cost.value)

    def _find_step(self, movement: Movement) -> tuple[Consignment | None, ConsignmentRow | None]:
        """Return the order up to the step that made a movement, and the step's item as settling records it."""
        order = self._documents.find_part(movement.consignment_id, self._product_id)
        id_of = consignment_moves.sending_id_of if movement.reason == Action.SEND else flows.arrival_id_of
        for item in (item for step in order.steps for item in step.items) if order else ():
            if order and id_of(item.consignment_id, item.product_id, item.step) == movement.operation_id:
                if item.requested:
                    is_whole = item.requested == -movement.delta
                    item = item.replace(quantity=-movement.delta, value=item.value if is_whole else None)  # noqa: PLW2901
                return order.with_rows([item]).until(item.step), item
        return None, None

    def _list_reversed(self, order: Consignment) -> list[Move]:
        """Return what the last step of an order takes off its arrivals."""
        before = late_costs.value_arrivals(order.until(len(order.steps) - 1), self._product_id)
        after = late_costs.value_arrivals(order, self._product_id)
        return [
            self._move(self._history.get(version), Figure.PURCHASES, *after[version].minus(arrival))
            for version, arrival in before.items()
            if after[version] != arrival
        ]


def count_units(movement: Movement) -> int:
    """Return the units that have really come or left."""
    return int(movement.delta - (movement.sold_ahead[0] if movement.sold_ahead else 0))


def find_figure(movement: Movement, *, is_paid: bool = False) -> Figure:
    """Return the figure of a count or an adjustment that is no initial stock."""
    if movement.reason == Action.COUNT:
        return Figure.MISSING
    if movement.reason in flows.SETTLING:  # version 1.3.0 takes back the surplus that it had found for a sale
        return Figure.SURPLUSES
    if Flow.SUPPLIER_RETURNS in movement.flows:
        return Figure.SUPPLIER_RETURNS
    flow = flows.flow_of(movement.reason, movement.delta)
    was_there = flow is Flow.SURPLUSES and not is_paid and movement.reason != MovementReason.RETURNED
    return Figure.CORRECTED if was_there else Figure(flow)


def list_lost(transfer: Consignment, product_id: UUID, basis: Basis) -> Iterator[Move]:
    """Yield what a transfer was declared to have lost, and what has turned up since. No stock has moved for that."""
    place, is_lost = Place(transfer.head.source, is_transit=True), False
    for step, item in transfer.list_items(product_id):
        is_closing = step.row.action == StepAction.CLOSING
        is_lost |= is_closing
        if is_lost:
            yield Move(
                basis.day_of(step.row.made_at), place, Figure.LOST, -item.quantity if is_closing else item.quantity
            )
