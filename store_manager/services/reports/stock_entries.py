"""The movements behind the roll-forward of one stock.

Invariant: the lines of a figure add up to its amount. What no single movement explains, such as the share of another
location's delivery or an odd cent, is one more line for its day.
"""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import dataclass
from itertools import takewhile
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import valuations as valuation_rows
from store_manager.models.month_closings import next_month
from store_manager.money import ZERO
from store_manager.services.reports.roll_forward import AMOUNTS
from store_manager.services.requests import paging
from store_manager.services.shop.values import SOLD_AHEAD
from store_manager.services.stock import balances
from store_manager.services.stock.lots import Lot
from store_manager.services.valuation import packing, shown_values, valuations
from store_manager.services.valuation.accounts import Accounts
from store_manager.services.valuation.movements import Documents, History, Reader
from store_manager.services.valuation.rules import RECOUNTS, Figure

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date, datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.stocks import Movement, StockPlace
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.valuation.accounts import Account
    from store_manager.services.valuation.rules import Costs, Move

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

    @property
    def unknown_units(self) -> int:
        """Its units, if their value is unknown."""
        return self.units if self.value is None else 0


class _Known(NamedTuple):
    """The costs of a closed month or of the open days, and the last version of the stock that they include."""

    costs: Costs
    version: int


def find_page(
    days: DayRange, place: StockPlace, figure: str | None, *, limit: int, cursor: str | None
) -> paging.Page[Line]:
    """Return a page of the lines of one stock for this amount, or for all, newest first. Raises `ReportNotReady`."""
    start, accounts = int(paging.decode_cursor(cursor, _OFFSET) or 0), Accounts(days.start, days.end)
    account = accounts.read([place.product_id], [place.location])[place.product_id].get(place.location)
    moved = list(_list_moved(accounts, account, place)) if account else []
    every = [*_list_rests(accounts, account, moved), *moved] if account else []
    lines = [line for line in every if figure in (None, line.figure) or (figure == SOLD_AHEAD and line.is_sold_ahead)]
    lines.sort(key=attrgetter("at"), reverse=True)
    has_more = len(lines) > start + limit
    return paging.Page(lines[start : start + limit], paging.encode_cursor(str(start + limit)) if has_more else None)


def _list_moved(accounts: Accounts, account: Account, place: StockPlace) -> Iterator[Line]:
    """Yield the moves of these days that the books have, newest first."""
    product_id, location = place
    basis, state = accounts.basis, valuations.find_state(place, accounts.basis)
    by_month = {
        closed.month: _Known(packing.unpack_costs(closed.costs), closed.versions.get(location, 0))
        for closed in valuation_rows.find_closed(accounts.closed_months, [product_id], "costs")
    }
    known_now = _Known(valuations.find_costs([product_id], basis)[product_id], state.version)
    first_open = next_month(accounts.closing.month) if accounts.closing else accounts.first
    with_surplus = {entry.day for entry, _ in account.entries if entry.figure is Figure.SURPLUSES}
    history, documents = History(balances.get(*place)), Documents()
    reader, since = (
        Reader(history, basis, documents, state.initial),
        clocks.bounds_of_day(accounts.first, basis.timezone)[0],
    )
    newest = state.version if accounts.has_open_days else max((one.version for one in by_month.values()), default=0)
    for movement in takewhile(lambda one: since - one.created_at < clocks.USUAL_SKEW, history.walk_back(newest)):
        for move in reader.list_moves(movement):
            known = known_now if move.day >= first_open else by_month.get(move.day.replace(day=1))
            is_own = move.place.location == location and accounts.first <= move.day <= accounts.last
            if known and is_own and movement.sequence <= known.version and (move.units or move.paid):
                is_surplus = move.figure in RECOUNTS and move.units > 0 and move.day in with_surplus
                costs = known_now.costs if move.sold_on and move.sold_on < move.day.replace(day=1) else known.costs
                value = None if known.costs.first is None else shown_values.value_move(move, costs, basis)
                yield _describe(
                    movement, move._replace(figure=Figure.SURPLUSES) if is_surplus else move, value, accounts
                )


def _describe(movement: Movement, move: Move, value: Decimal | None, accounts: Accounts) -> Line:
    at = movement.dated_at if accounts.basis.day_of(movement.dated_at) == move.day else _start_of(move.day, accounts)
    is_transfer = move.figure is Figure.TRANSFERS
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
        transfer_id=movement.consignment_id if is_transfer else None,
        purchase_order_id=None if is_transfer else movement.consignment_id,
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
