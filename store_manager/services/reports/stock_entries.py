"""The movements behind the roll-forward of one stock.

Invariant: the lines of a figure add up to its amount. What no single movement explains, such as the share of another
location's delivery or an odd cent, is one more line for its day.
"""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import dataclass, replace
from functools import cache, partial
from itertools import takewhile
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import valuations as valuation_rows
from store_manager.models.consignments import PURCHASE_ORDER, SUPPLIER_RETURN, TRANSFER, StepAction
from store_manager.money import ZERO
from store_manager.services.purchasing import transit
from store_manager.services.reports.roll_forward import AMOUNTS
from store_manager.services.requests import paging
from store_manager.services.shop.values import SOLD_AHEAD
from store_manager.services.stock import balances
from store_manager.services.stock.lots import Lot
from store_manager.services.valuation import packing, shown_values, valuations
from store_manager.services.valuation.accounts import Accounts
from store_manager.services.valuation.ledgers import Ledger
from store_manager.services.valuation.movements import Documents, History, Reader, list_lost
from store_manager.services.valuation.rules import RECOUNTS, Figure, Move, Place

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date, datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.stocks import Movement, StockPlace
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.valuation.accounts import Account
    from store_manager.services.valuation.bases import Basis
    from store_manager.services.valuation.movements import StockState
    from store_manager.services.valuation.rules import Costs

AVERAGED, CLOSED_MONTHS = "AVERAGED", "CLOSED_MONTHS"
"""The reasons of the rest of a day, and of a correction of closed months."""

_OFFSET = re.compile(r"\d{1,9}")


@dataclass(frozen=True)
class Line:
    """What a movement adds to an amount of the roll-forward. `booked_at` is set if it is after `at` (naive UTC)."""

    at: datetime
    figure: str
    reason: str
    units: int
    value: Decimal | None
    is_in_transit: bool
    is_sold_ahead: bool = False
    made_by: str | None = None
    note: str | None = None
    order_id: UUID | None = None
    transfer_id: UUID | None = None
    purchase_order_id: UUID | None = None
    booked_at: datetime | None = None
    supplier_return_id: UUID | None = None

    @property
    def unknown_units(self) -> int:
        """Its units, if their value is unknown."""
        return self.units if self.value is None else 0


class _Known(NamedTuple):
    """The costs of a closed month or of the open days, the last version of the stock in them, and their settings."""

    costs: Costs
    version: int
    basis: Basis


def find_page(
    days: DayRange, place: StockPlace, figure: str | None, *, limit: int, cursor: str | None
) -> paging.Page[Line]:
    """Return a page of the lines of one stock for this amount, or for all, newest first. Raises `ReportNotReady`."""
    start, accounts = int(paging.decode_cursor(cursor, _OFFSET) or 0), Accounts(days.start, days.end)
    account = accounts.read([place.product_id], [place.location])[place.product_id].get(place.location)
    if account is None:
        return paging.Page([], None)
    moves = _Moves(accounts, account, place)
    moved = [*moves.list_own(), *moves.list_ended_in_transit()]
    every = [*_list_rests(accounts, account, moved), *moved]
    lines = [line for line in every if figure in (None, line.figure) or (figure == SOLD_AHEAD and line.is_sold_ahead)]
    lines.sort(key=attrgetter("at"), reverse=True)
    has_more = len(lines) > start + limit
    return paging.Page(lines[start : start + limit], paging.encode_cursor(str(start + limit)) if has_more else None)


class _Moves:
    """Lists the moves of a stock that its account has, each at the costs that the books have for its day."""

    def __init__(self, accounts: Accounts, account: Account, place: StockPlace) -> None:
        product_id, location = self._place = place
        self._accounts = accounts
        self._basis = basis = accounts.basis
        self._state = valuations.find_ledger(product_id, basis).state_of(location)
        self._closed = {
            row.month: _Known(
                packing.unpack_costs(row.costs), row.versions.get(location, 0), accounts.find_basis(location, row.month)
            )
            for row in valuation_rows.find_closed(accounts.closed_months, [product_id], "costs")
        }
        self._open = _Known(valuations.find_costs([product_id], basis)[product_id], self._state.version, basis)
        self._find_closed_costs = cache(partial(accounts.find_closed_costs, product_id))
        self._days_with_surplus = {entry.day for entry, _ in account.entries if entry.figure is Figure.SURPLUSES}
        self._since = _start_of(accounts.first, accounts)

    def list_own(self) -> Iterator[Line]:
        """Yield what the stock's own movements add. A closed month reads them with the set-up that it had."""
        history = History(balances.get(*self._place))
        oldest_first = [*self._closed.values(), *([self._open] if self._accounts.has_open_days else [])]
        last_versions = {one.basis: one.version for one in oldest_first}
        for basis, version in last_versions.items():
            yield from self._list_read_with(basis, history, version)

    def _read_state(self, basis: Basis, history: History, version: int) -> StockState:
        if basis == self._basis:
            return self._state
        ledger = Ledger()
        ledger.catch_up(history.stock.replace(version=version), basis, Documents())
        return ledger.state_of(self._place.location)

    def _list_read_with(self, basis: Basis, history: History, version: int) -> Iterator[Line]:
        """Yield the lines of the days that have these settings, from a version back."""
        documents = Documents()
        reader = Reader(history, basis, documents, self._read_state(basis, history, version))
        newest_first = history.walk_back(version)
        for movement in takewhile(lambda one: self._since - one.created_at < clocks.USUAL_SKEW, newest_first):
            for move in reader.list_moves(movement):
                known = self._find_known(move.day)
                if known and known.basis == basis and self._is_included(move, movement.sequence):
                    is_surplus = move.figure in RECOUNTS and move.units > 0 and move.day in self._days_with_surplus
                    shown = move._replace(figure=Figure.SURPLUSES) if is_surplus else move
                    yield _describe(movement, shown, self._value(move), self._accounts, documents)

    def list_ended_in_transit(self) -> Iterator[Line]:
        """Yield what the stock's transfers have delivered elsewhere or lost. The stock has no movement for that."""
        product_id, location = self._place
        for transfer in transit.list_transfers(self._since, location):
            place = Place(transfer.head.source, is_transit=True)
            moves = [(StepAction.CLOSING, move) for move in list_lost(transfer, product_id, self._basis)]
            for step, item in transfer.list_items(product_id):
                if step.row.action == StepAction.ARRIVAL and item.moved_at:
                    arrived = Move(self._basis.day_of(item.moved_at), place, Figure.TRANSFERS, -item.quantity)
                    moves.append((StepAction.ARRIVAL, arrived))
            for action, move in moves:
                if self._is_included(move):
                    at, amount = _start_of(move.day, self._accounts), AMOUNTS[move.figure]
                    line = Line(at, amount, action, move.units, self._value(move), is_in_transit=True)
                    yield replace(line, transfer_id=transfer.head.consignment_id)

    def _find_known(self, day: date) -> _Known | None:
        closing = self._accounts.closing
        return self._closed.get(day.replace(day=1)) if closing and day <= closing.last_day else self._open

    def _is_included(self, move: Move, version: int = 0) -> bool:
        known = self._find_known(move.day)
        is_own = move.place.location == self._place.location and self._accounts.first <= move.day <= self._accounts.last
        return bool(known and is_own and version <= known.version and (move.units or move.paid))

    def _value(self, move: Move) -> Decimal | None:
        known = self._find_known(move.day) or self._open
        costs = known.costs
        if costs.first is None:
            return None
        if move.sold_on and known is not self._open:  # a closed month has only its own costs
            costs = self._find_closed_costs(move.sold_on.replace(day=1)) or costs
        return shown_values.value_move(move, costs, self._basis)


def _describe(movement: Movement, move: Move, value: Decimal | None, accounts: Accounts, documents: Documents) -> Line:
    at = movement.dated_at if accounts.basis.day_of(movement.dated_at) == move.day else _start_of(move.day, accounts)
    route = documents.find_route(movement.consignment_id) if movement.consignment_id else None
    ids = {route.kind: route.consignment_id} if route else {}
    return Line(
        at,
        AMOUNTS[move.figure],
        movement.reason,
        move.units,
        value,
        move.place.is_transit,
        made_by=movement.created_by,
        note=movement.note,
        order_id=movement.order_id,
        transfer_id=ids.get(TRANSFER),
        purchase_order_id=ids.get(PURCHASE_ORDER),
        supplier_return_id=ids.get(SUPPLIER_RETURN),
        booked_at=movement.created_at if movement.created_at > at else None,
    )


def _list_rests(accounts: Accounts, account: Account, moved: list[Line]) -> Iterator[Line]:
    """Yield what the books have beyond these movements."""
    rests = defaultdict[tuple["date", str, str, bool, bool], Lot](Lot)
    for entry, has_cost in account.entries:
        reason = CLOSED_MONTHS if entry.is_correction else AVERAGED
        key = entry.day, AMOUNTS[entry.figure], reason, entry.place.is_transit, entry.figure is Figure.SOLD_AHEAD
        rests[key] = rests[key].plus(Lot(entry.units, accounts.basis.to_money(entry.value) if has_cost else None))
    for line in moved:
        key = accounts.basis.day_of(line.at), line.figure, AVERAGED, line.is_in_transit, False
        rests[key] = rests[key].minus(Lot(line.units, line.value))
    for (day, figure, reason, is_in_transit, is_sold_ahead), (units, value) in rests.items():
        if units or (value or ZERO):
            yield Line(_start_of(day, accounts), figure, reason, units, value, is_in_transit, is_sold_ahead)


def _start_of(day: date, accounts: Accounts) -> datetime:
    return clocks.bounds_of_day(day, accounts.basis.timezone)[0]
