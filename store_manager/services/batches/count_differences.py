"""What the counts of a preview would change in the books: their units, their value, and the figure that gets them."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import stocks as stock_rows
from store_manager.models.batches import LineOutcome
from store_manager.models.stocks import stock_id_of
from store_manager.services.batches.lines import Line
from store_manager.services.valuation import rules, shown_values, valuations
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.ledgers import Ledger
from store_manager.services.valuation.movements import Documents
from store_manager.services.valuation.rules import Figure, Move, Place

if TYPE_CHECKING:
    from collections.abc import Iterator
    from decimal import Decimal

    from store_manager.services.batches.kinds import Batch
    from store_manager.services.valuation.rules import Costs


class Booking(StrEnum):
    """The figures of the books that a count can change."""

    INITIAL_STOCK = "initial_stock"
    LOSSES = "losses"
    SURPLUSES = "surpluses"


class Difference(NamedTuple):
    """The units that a count adds to the books. Their value is None while the product has no cost."""

    units: int
    value: Decimal | None
    booked_as: Booking


@dataclass
class DifferingLine(Line):
    """A count that would change its stock."""

    difference: Difference = field(kw_only=True)


def add_to(preview: Batch) -> Batch:
    """Return a preview of counts with their differences. A line that can't be valued in time has none."""
    lines = {line.number: line for line in preview.lines}
    with shown_values.unless_unavailable():
        for line in _value_lines([one for one in preview.lines if one.outcome == LineOutcome.CHANGED]):
            lines[line.number] = line
    return replace(preview, lines=list(lines.values()))


def _value_lines(lines: list[Line]) -> Iterator[DifferingLine]:
    basis, product_ids = Basis.of(), {line.planned_id for line in lines}
    rows = valuations.find(product_ids, basis, "ledger")
    costs = valuations.find_costs(product_ids, basis)
    stocks = stock_rows.find_many(stock_id_of(line.planned_id, line.location) for line in lines)
    documents = Documents()
    for line in lines:
        ledger = Ledger.unpack(rows[line.planned_id].ledger)
        units = (line.after or {})["quantity"] - (line.before or {})["quantity"]
        if stock := stocks.get(stock_id_of(line.planned_id, line.location)):
            ledger.catch_up(stock, basis, documents)  # the stored one may lack today's counts
            units += stock.units_sold_ahead
        yield DifferingLine(**vars(line), difference=_book(line, units, ledger, costs[line.planned_id], basis))


def _book(line: Line, units: int, ledger: Ledger, costs: Costs, basis: Basis) -> Difference:
    now = clocks.now()
    counted_at = line.given.get("counted_at") or now
    count = Move(basis.day_of(counted_at), Place(line.location), Figure.MISSING, units)
    first_day = ledger.find_initial_day(line.location, counted_at, now, basis, is_count=True)
    beyond = ledger.count_beyond_initial(line.location, count.day, units)
    if first_day and abs(beyond) <= abs(units - beyond):
        initial = count._replace(day=first_day, figure=Figure.INITIAL_STOCK)
        return Difference(units, shown_values.value_move(initial, costs, basis), Booking.INITIAL_STOCK)
    of_that_day = [move for move in ledger.moves if (move.day, move.place) == (count.day, count.place)]
    surplus = _count_surplus([*of_that_day, count]) - _count_surplus(of_that_day)
    is_mostly_surplus = abs(surplus) > abs(units - surplus)
    booking = Booking.SURPLUSES if is_mostly_surplus else Booking.LOSSES
    return Difference(units, shown_values.value_move(count, costs, basis), booking)


def _count_surplus(moves: list[Move]) -> int:
    return sum(move.units for move in rules.settle_recounts(rules.net(moves)) if move.figure is Figure.SURPLUSES)
