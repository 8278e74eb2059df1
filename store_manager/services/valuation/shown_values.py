"""The values that responses show beside stocks and movements. They never make a request fail, or wait for long."""

from __future__ import annotations

from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from fractions import Fraction
from itertools import takewhile
from typing import TYPE_CHECKING, NamedTuple

import structlog

from store_manager import money
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, ReportNotReady
from store_manager.models.stocks import Action
from store_manager.services.stock import balances
from store_manager.services.valuation import valuations
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.movements import Documents, History, Reader, StockState
from store_manager.services.valuation.rules import FINE, Figure

if TYPE_CHECKING:
    from collections.abc import Collection, Container, Iterator, Sequence
    from uuid import UUID

    from store_manager.models.stocks import Movement, Stock, StockPlace
    from store_manager.services.valuation.rules import Costs, Move

UNIT_COST_STEP = Decimal("0.0001")

log = structlog.get_logger(__name__)


class PresentCost(NamedTuple):
    """A product's cost as of now; None if it is unknown."""

    basis: Basis
    cost: int | None
    sources: Container[str] = ()
    """Among them are the locations at which the product has a stock."""

    def value(self, units: int) -> Decimal | None:
        """Return what these units are worth."""
        return self.basis.value(units, self.cost)

    def per(self, units: int) -> Decimal | None:
        """Return the cost of these units as a unit cost. It is only shown or suggested."""
        if self.cost is None:
            return None
        return money.round_to_step(Fraction(self.cost * units, FINE) * Fraction(self.basis.to_money(1)), UNIT_COST_STEP)


@contextmanager
def unless_unavailable() -> Iterator[None]:
    """Allow half of the request's time. The first valuation of a long history may need more, and then goes on."""
    left_s = context.remaining_s()
    try:
        with context.deadline(left_s / 2) if left_s else context.statements():
            yield
    except (DatabaseUnavailable, ReportNotReady) as error:
        log.info("value_not_shown", reason=error.message)


def find_costs(product_ids: Collection[UUID]) -> dict[UUID, PresentCost]:
    """Return the present cost of each product. One that can't be read in time is unknown."""
    basis, rows = Basis.of(), {}
    with unless_unavailable():
        rows = valuations.find(product_ids, basis)
    return dict.fromkeys(product_ids, PresentCost(basis, None)) | {
        key: PresentCost(basis, row.cost, row.versions) for key, row in rows.items()
    }


def value_stocks(stocks: Sequence[Stock]) -> list[Stock]:
    """Return these stocks, each with its units times its product's cost as its `value`. Whole packs have none."""
    costs = find_costs({stock.place.product_id for stock in stocks if stock.version})

    def value(stock: Stock) -> Decimal | None:
        cost = costs.get(stock.place.product_id)
        return cost.value(stock.on_hand) if cost and stock.place.location in cost.sources else None

    return [stock.replace(value=value(stock)) for stock in stocks]


def value_movements(place: StockPlace, movements: Sequence[Movement]) -> list[Movement]:
    """Return these movements of a stock, each with its derived `value_delta`."""
    values = {one.sequence: one.amount for one in movements if one.amount is not None and not one.consignment_id}
    if others := [one for one in movements if one.sequence not in values]:
        with unless_unavailable():
            values |= _derive_values(place, others)
    return [
        one.replace(value_delta=values.get(one.sequence), opening_value=None, correction_value=None)
        for one in movements
    ]


def _derive_values(place: StockPlace, movements: list[Movement]) -> Iterator[tuple[int, Decimal | None]]:
    basis, versions = Basis.of(), [movement.sequence for movement in movements]
    costs = valuations.find_costs([place.product_id], basis)[place.product_id]
    stock = balances.get(*place)
    stock.version = max(stock.version, *versions)  # a replica may be behind
    history = History(stock, after=min(versions) - 1, known=movements)
    has_adjustments = any(movement.movement_id == movement.operation_id for movement in movements)
    state = (
        valuations.find_ledger(place.product_id, basis).state_of(place.location) if has_adjustments else StockState()
    )
    reader = Reader(history, basis, Documents(), state)
    for movement in movements if costs.first is not None else ():
        if movement.reason == Action.REVALUE:
            yield movement.sequence, _value_revaluation(movement, history, costs, basis)
        else:
            moves = (move for move in reader.list_moves(movement) if not move.place.is_transit)
            values = (value_move(move, costs, basis) or money.ZERO for move in moves)
            yield movement.sequence, sum(values, basis.to_money(0))


def value_move(move: Move, costs: Costs, basis: Basis) -> Decimal | None:
    """Return what was paid for a move, or else its units at their day's cost."""
    if move.paid is not None:
        return basis.to_money(move.paid)
    if move.figure is Figure.INITIAL_STOCK:  # it comes before its day's deliveries
        return basis.value(move.units, costs.after(move.day - timedelta(days=1)))
    return basis.value(move.units, costs.on(move.sold_on or move.day))


def _value_revaluation(revaluation: Movement, history: History, costs: Costs, basis: Basis) -> Decimal | None:
    """Return what the stock's units gain at the end of the day. Only its last revaluation of that day shows this."""
    day = basis.day_of(revaluation.created_at)
    on_hand = history.stock.on_hand
    for later in takewhile(lambda one: one.sequence > revaluation.sequence, history.walk_back()):
        if basis.day_of(later.created_at) > day:
            on_hand -= later.delta
        elif later.reason == Action.REVALUE:
            return basis.to_money(0)
    return basis.value(on_hand, (costs.after(day) or 0) - (costs.on(day) or 0))
