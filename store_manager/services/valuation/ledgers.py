"""A product's facts, added up by day. A ledger remembers how far it has read each stock, and goes on from there."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.models.consignments import ConsignmentStatus
from store_manager.models.stocks import Action, MovementReason
from store_manager.models.valuations import PRODUCT_SOURCE, source_of_transfer
from store_manager.money import ZERO
from store_manager.services.indexes.sales_totals import EPOCH
from store_manager.services.requests import long_reports
from store_manager.services.stock import flows
from store_manager.services.stock.lots import share_of
from store_manager.services.system import past_upgrades
from store_manager.services.valuation import movements, packing, rules
from store_manager.services.valuation.movements import History, Reader, StockState
from store_manager.services.valuation.rules import RECOUNTS, Facts, Figure, Move, NamedCost, Place

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from store_manager.models.former_costs import FormerCost
    from store_manager.models.products import Product
    from store_manager.models.stocks import Movement, Stock
    from store_manager.services.valuation.bases import Basis
    from store_manager.services.valuation.movements import Documents

BOOKING_PERIOD = timedelta(days=7)
"""How long after the set-up its counts can be entered. A count that is dated further back could hide a theft."""

_FIRST_COST_NOTE = "The product's first cost"
"""Version 1.5.0 wrote a revaluation with this note. The product's own costs are the fact."""


@dataclass
class Ledger:
    """The facts of one product. `transfers` has the units in transit of those that may have lost some."""

    moves: list[Move] = field(default_factory=list)
    revaluations: list[NamedCost] = field(default_factory=list)
    stocks: dict[str, StockState] = field(default_factory=dict)
    transfers: dict[UUID, int] = field(default_factory=dict)
    counted_costs: list[NamedCost] = field(default_factory=list)
    """What version 1.1.0 valued each stock's first count at. It kept no other record of the product's cost then."""

    def state_of(self, location: str) -> StockState:
        """Return what was read of the stock at a location."""
        return self.stocks.get(location, StockState())

    def catch_up(self, stock: Stock, basis: Basis, documents: Documents, known: Iterable[Movement] = ()) -> None:
        """Add a stock's movements up to its version. Those that are `known` are not read again."""
        location = stock.place.location
        state = self.stocks.setdefault(location, StockState())
        history = History(stock, after=state.version, known=known)
        reader = Reader(history, basis, documents, state)
        for movement in map(history.get, range(state.version + 1, stock.version + 1)):
            self._note_initial(movement, location, basis)
            if _came_at_average(movement, state):
                state.at_average.append(movement.sequence)
            moves = reader.list_moves(movement)
            self.moves += moves
            self._note_sums(movement, location, basis)
            if moves and moves[-1].place.is_transit:
                self._note_transit(movement, documents)
            if not movement.sequence % movements.PAGE_SIZE:
                self.moves = rules.net(self.moves)
                long_reports.advance()

    def _note_initial(self, movement: Movement, location: str, basis: Basis) -> None:
        is_by_hand = movement.movement_id == movement.operation_id and not movement.order_id
        is_recount = movement.reason == Action.COUNT or (is_by_hand and movement.delta and not flows.is_undo(movement))
        if not is_recount or movements.find_figure(movement) not in RECOUNTS:
            return
        is_count = movement.reason == Action.COUNT
        if day := self.find_initial_day(location, movement.dated_at, movement.created_at, basis, is_count=is_count):
            state, units = self.stocks[location], movements.count_units(movement)
            state.initial[movement.sequence] = day
            if beyond := self.count_beyond_initial(location, basis.day_of(movement.dated_at), units):
                state.beyond_initial[movement.sequence] = beyond

    def count_beyond_initial(self, location: str, day: date, units: int) -> int:
        """Return what a recount misses beyond the initial stock, or what it finds of its own day's missing units."""
        own = [move for move in self.moves if move.place == (location, False)]
        if units < 0:
            initial = sum(move.units for move in own if move.figure is Figure.INITIAL_STOCK)
            return min(max(initial, 0) + units, 0)
        missed = -sum(move.units for move in own if move.figure in RECOUNTS and move.day == day)
        return min(max(missed, 0), units)

    def find_initial_day(
        self, location: str, dated_at: datetime, booked_at: datetime, basis: Basis, *, is_count: bool
    ) -> date | None:
        """Return the day of a stock's initial stock if a further recount belongs to it, and otherwise None.

        A recount of the set-up does, and so does the count that begins a stock. All have the first one's day.
        """
        day, last_day = basis.day_of(dated_at), dict(basis.set_up_days)[location]
        is_of_set_up = day <= last_day and basis.day_of(booked_at) - last_day <= BOOKING_PERIOD
        if not (is_of_set_up or is_count):
            return None
        own = rules.net(move for move in self.moves if move.place == (location, False))
        if not is_of_set_up and any(move.units > 0 for move in own):
            return None
        return min([day, *(move.day for move in own if move.figure is Figure.INITIAL_STOCK)])

    def _note_sums(self, movement: Movement, location: str, basis: Basis) -> None:
        state = self.stocks[location]
        state.version = movement.sequence
        is_valued_first_count = movement.sequence == 1 and movement.reason == Action.COUNT and movement.value_delta
        if is_valued_first_count and past_upgrades.TO_1_2.was_unfinished_at(movement.created_at):
            self.counted_costs.append(basis.name_cost(movement.created_at, movement.delta, movement.value_delta))
        state.on_hand += movement.delta
        state.stored_value += movement.value_delta or ZERO
        state.sold_ahead += movement.delta - movements.count_units(movement)
        if state.sold_ahead < 0:  # version 1.3.0 had sold these units ahead as a surplus, without a record
            self.moves.append(
                Move(basis.day_of(movement.dated_at), Place(location), Figure.SURPLUSES, state.sold_ahead)
            )
            state.sold_ahead = 0
        if movement.reason != Action.REVALUE:
            return
        if movement.cost_named:
            self.revaluations.append(basis.name_cost(movement.created_at, *movement.cost_named))
        elif state.on_hand and movement.note != _FIRST_COST_NOTE:
            self.revaluations.append(basis.name_cost(movement.created_at, state.on_hand, state.stored_value))

    def _note_transit(self, movement: Movement, documents: Documents) -> None:
        transfer_id, route = movement.consignment_id, documents.find_route(movement.consignment_id)
        self.transfers[transfer_id] = self.transfers.get(transfer_id, 0) - movement.delta
        may_have_turned_up = route and route.closed_at and route.updated_at > route.closed_at
        if not (self.transfers[transfer_id] or may_have_turned_up):
            del self.transfers[transfer_id]

    def list_facts(
        self, product: Product, former: Sequence[FormerCost], noted: Iterable[str], basis: Basis, documents: Documents
    ) -> tuple[Facts, dict[str, int]]:
        """Return all facts, and the version of each source. `noted` are the sources with a noted change."""
        self.moves = rules.net(self.moves)
        versions = {location: state.version for location, state in self.stocks.items()}
        versions[PRODUCT_SOURCE] = product.version
        lost: list[Move] = []
        closed_ids = {UUID(source[1:]) for source in noted if source[0] == "#" and source != PRODUCT_SOURCE}
        for transfer in filter(None, map(documents.find_consignment, {*self.transfers, *closed_ids})):
            transfer_id = transfer.head.consignment_id
            versions[source_of_transfer(transfer_id)] = len(transfer.steps)
            lost += movements.list_lost(transfer, product.product_id, basis)
            is_over = transfer.head.status == ConsignmentStatus.CLOSED and not transfer.was_closed_by_hand
            if is_over and self.transfers.get(transfer_id) == 0:
                del self.transfers[transfer_id]
        costs = sorted(self.counted_costs)[:1] + _list_product_costs(product, former, basis)
        return Facts([*self.moves, *lost], self.revaluations, costs, dict(basis.set_up_days)), versions

    def pack(self) -> str:
        """Return the ledger as JSON."""
        moves = [
            (day.toordinal(), *place, figure, units, paid, sold_on and sold_on.toordinal())
            for day, place, figure, units, paid, sold_on in self.moves
        ]
        stocks = {location: list(vars(state).values()) for location, state in self.stocks.items()}
        transfers = {key.hex: units for key, units in self.transfers.items()}
        return packing.dump([moves, self.revaluations, stocks, transfers, self.counted_costs])

    @classmethod
    def unpack(cls, text: str) -> Ledger:
        """Return the ledger that `pack` has made this text of."""
        moves, revaluations, stocks, transfers, counted_costs = json.loads(text)
        day_of, read_day = date.fromordinal, date.fromisoformat
        return cls(
            [
                Move(day_of(day), Place(location, is_transit), Figure(figure), units, paid, sold_on and day_of(sold_on))
                for day, location, is_transit, figure, units, paid, sold_on in moves
            ],
            _unpack_named(revaluations),
            {
                location: StockState(
                    version,
                    on_hand,
                    sold_ahead,
                    Decimal(value),
                    {int(key): read_day(day) for key, day in initial.items()},
                    {int(key): units for key, units in beyond.items()},
                    at_average,
                )
                for location, (version, on_hand, sold_ahead, value, initial, beyond, at_average) in stocks.items()
            },
            {UUID(key): units for key, units in transfers.items()},
            _unpack_named(counted_costs),
        )


def _came_at_average(movement: Movement, before: StockState) -> bool:
    """Tell whether version 1.5.0 has valued an adjustment at its stock's average, for lack of a cost.

    It stored `flows` to mark the exceptions: a cost that equals the average, and the last average of an empty stock.
    """
    stored = movement.moved_value
    is_adjustment = movement.movement_id == movement.operation_id and movement.reason != Action.COUNT
    if stored is None or movement.delta <= 0 or not is_adjustment:
        return False
    if not before.on_hand:
        return movement.reason == MovementReason.RECEIVED and bool(movement.flows)
    return not movement.flows and stored == share_of(before.stored_value, movement.delta, before.on_hand)


def _unpack_named(packed: list[tuple[str, str, int]]) -> list[NamedCost]:
    return [NamedCost(datetime.fromisoformat(at), date.fromisoformat(day), cost) for at, day, cost in packed]


def _list_product_costs(product: Product, former: Sequence[FormerCost], basis: Basis) -> list[NamedCost]:
    """Return each cost that a product has had, with the moment from which it had it, oldest first."""
    times = [EPOCH, *(one.held_until for one in former)]
    costs = [*(one.cost for one in former), product.estimated_cost]
    return [
        basis.name_cost(at, product.price_per, cost)
        for at, cost, before in zip(times, costs, [None, *costs], strict=False)
        if cost is not None and cost != before
    ]
