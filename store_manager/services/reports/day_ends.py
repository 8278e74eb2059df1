"""At the end of a day, a stock has goods or owes some, and never both. An empty one is worth nothing.

An offline sale or a count that is booked on a later day can break that, because it has met the stock of that later day.
For example, 1 unit is there on Monday, and 3 are sold offline. On Tuesday the unit breaks, and the sale arrives and
finds 3. Monday would end with 1 unit on hand and 3 owed. An offset takes 1 off both, and is reversed on Tuesday.

An offset also keeps the average of that later day out of the goods that are left.
"""

from __future__ import annotations

from datetime import timedelta
from functools import reduce
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow, Parts
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from datetime import datetime, tzinfo


class Position(NamedTuple):
    """What a stock has, and what it owes because it has sold it ahead."""

    held: Lot = Lot()
    owed: Lot = Lot()

    def plus(self, changes: Iterable[Change], sign: int = 1) -> Position:
        """Return the position with these changes, or with the `sign` -1 without them."""
        held, owed = self
        for change in changes:
            lot = change.lot if sign > 0 else change.lot.negated()
            held = held.plus(lot)
            if change.is_sold_ahead:
                owed = owed.plus(lot)
        return Position(held, owed)

    @property
    def net(self) -> Lot:
        """What it has, less what it owes."""
        return self.held.minus(self.owed)

    def find_offset(self, before: Position, taken: Lot) -> Parts:
        """Return what empties the smaller side. Its surpluses change both sides, and a value that is left was sold.

        The late bookings have changed the position `before`, and have `taken` some units at a later day's average.
        Units that are left keep the average of their own day, or after a shortage the one at which they came.
        Lacking units are owed at the later one.
        """
        held, owed = self
        if held.units < 0 < taken.units:
            lacking = taken.part(-held.units)
            return {Flow.SURPLUSES: lacking, Flow.COST_OF_SALES: held.plus(lacking).negated()}
        if held.units < owed.units:
            return {Flow.SURPLUSES: held.negated()}
        left = self.net
        has_own_average = left.units < before.net.units and before.net.value
        kept = before.net.part(left.units) if has_own_average or not left.units else left
        if before.net.units < 0 < left.units:
            kept = left.minus(before.net).part(left.units)
        return {Flow.SURPLUSES: owed.negated(), Flow.COST_OF_SALES: kept.minus(left)}


class Change(NamedTuple):
    """Units and value that a stock has gained, when that happened, and when it was booked (naive UTC)."""

    at: datetime
    booked_at: datetime
    lot: Lot
    is_sold_ahead: bool
    figure: str


class Offset(NamedTuple):
    """What a late booking makes necessary in the last moment of a day. `figure` is that of the booking."""

    at: datetime
    booked_at: datetime
    parts: Parts
    figure: str

    def figure_of(self, flow: Flow) -> str:
        """Return the figure that one of its parts changes."""
        return self.figure if flow is Flow.COST_OF_SALES else flow.amount


def list_offsets(
    now: Position, changes: Sequence[Change], bounds: tuple[datetime, datetime], timezone: tzinfo
) -> Iterator[Offset]:
    """Yield the offsets of the days that end within the bounds. `changes` has all that were booked since the first."""
    late = sorted((change for change in changes if change.at < change.booked_at), key=attrgetter("booked_at"))
    if not late or bounds[0] > bounds[1]:
        return
    first = max(bounds[0], min(change.at for change in late))
    for day_end in _list_day_ends(first, min(bounds[1], late[-1].booked_at), timezone):
        of_this_day = [change for change in late if change.at <= day_end < change.booked_at]
        if not of_this_day:
            continue
        before = now.plus((change for change in changes if change.booked_at > day_end), -1)
        position = before
        so_far = Parts()
        taken = Lot()
        for booked_at, group in groupby(of_this_day, attrgetter("booked_at")):
            together = list(group)
            position = position.plus(together)
            taken = reduce(Lot.minus, (change.lot for change in together if change.lot.units < 0), taken)
            offset = position.find_offset(before, taken)
            if added := flows.add_parts(offset, flows.negate(so_far)):
                largest_outflow = min(together, key=lambda change: (change.is_sold_ahead, change.lot.units))
                yield Offset(day_end, booked_at, added, largest_outflow.figure)
            so_far = offset


def _list_day_ends(first: datetime, last: datetime, timezone: tzinfo) -> Iterator[datetime]:
    day = clocks.day_of(first, timezone)
    while (day_end := clocks.bounds_of_day(day, timezone)[1] - clocks.TICK) <= last:
        yield day_end
        day += timedelta(days=1)
