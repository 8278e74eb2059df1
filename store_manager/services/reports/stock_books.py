"""The books of a stock for some days: its opening value, an entry for each change, and its closing value.

Invariant: opening + entries = closing. The two ends are those of the value report, which goes back from the balance.
The entries come from the flows of the movements, and from the steps of the transfers that left the stock. So a
movement or a step that no figure accounts for shows as a difference. Only estimates are brought up to date by an entry.

By event, an offline sale and a count have their own time. Each end then includes what was booked after it.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, replace
from datetime import datetime
from itertools import tee
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.models.consignments import StepAction
from store_manager.models.stocks import Action, StockPlace
from store_manager.money import ZERO
from store_manager.services.purchasing import transit
from store_manager.services.reports import day_ends
from store_manager.services.reports.holdings import Inventory
from store_manager.services.reports.initial_stock import INITIAL_STOCK, Dates, InitialStock
from store_manager.services.reports.sold_ahead import Owed, SoldAheadAccount
from store_manager.services.reports.stock_history import StockHistory
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement
    from store_manager.services.reports.estimates import Estimator
    from store_manager.services.reports.holdings import Holding
    from store_manager.services.reports.sales import DayRange

CHANGES = (INITIAL_STOCK, *dict.fromkeys(flow.amount for flow in Flow))
"""The figures between the opening and the closing value."""

ESTIMATE = "ESTIMATE"
"""The reason of an entry that books a changed or first cost, or drops the estimate of units that have got a value."""

ACCOUNT_OPENED = "ACCOUNT_OPENED"
"""The reason of the entries that move a shortage of version 1.4.0 into the account for goods sold ahead."""

OFFSET = "OFFSET"
"""The reason of the entries of `day_ends`."""

_SURPLUSES = Flow.SURPLUSES.amount
_BEFORE_ANY_STORE = datetime(1970, 1, 1)  # noqa: DTZ001 - naive UTC


@dataclass(frozen=True)
class Entry:
    """What a movement, or a step of a transfer, adds to one of `CHANGES`. What leaves is negative.

    The value of `unknown_units` is an estimate, or None without a cost. `booked_at` is set if it is after `at`.
    An entry that `is_sold_ahead` is a part of the surpluses that has an account of its own.
    """

    at: datetime
    figure: str
    reason: str
    units: int
    value: Decimal | None
    unknown_units: int = 0
    is_in_transit: bool = False
    made_by: str | None = None
    note: str | None = None
    order_id: UUID | None = None
    transfer_id: UUID | None = None
    purchase_order_id: UUID | None = None
    booked_at: datetime | None = None
    is_sold_ahead: bool = False

    @property
    def is_estimate(self) -> bool:
        """Whether its value is no part of the ledger."""
        return bool(self.unknown_units) or self.reason == ESTIMATE


class Amount(NamedTuple):
    """A value, the part of it that is an estimate, and the units whose value is unknown."""

    value: Decimal = ZERO
    estimate: Decimal = ZERO
    unknown_units: int = 0


class Account(NamedTuple):
    """The books of one stock. The entries are newest first. `sold_ahead` is what the shop owes for it at the end."""

    opening: Amount
    entries: list[Entry]
    closing: Amount
    sold_ahead: Decimal


class StockBooks:
    """The books of these days, up to a moment `until` (naive UTC), by default now."""

    def __init__(self, days: DayRange, until: datetime | None = None, *, by_event: bool = False) -> None:
        self._by_event = by_event
        self._timezone = days.timezone
        self.dates = Dates(days.timezone)
        start, end = (max(bound, _BEFORE_ANY_STORE) - clocks.TICK for bound in days.bounds)
        self.end, self.until = end, min(end, until or clocks.now())
        start = min(start, self.until)
        found = transit.list_transfers(start, days.location)
        self._closing, self._opening = (Inventory(days.location, at, found) for at in (self.until, start))
        self._since = start + clocks.TICK
        self._transfers = {one.head.consignment_id for one in found}
        self._in_transit: dict[StockPlace, list[Entry]] = defaultdict(list)
        self._sent_without_value: set[tuple[UUID, UUID]] = set()
        for transfer in found:
            for product_id, entry in _list_transit_entries(transfer):
                self._in_transit[StockPlace(product_id, transfer.head.source)].append(entry)
                if entry.unknown_units:
                    self._sent_without_value.add((transfer.head.consignment_id, product_id))

    def read(self, stock: Stock, estimator: Estimator, known: Sequence[StockMovement | LedgerMovement] = ()) -> Account:
        """Return the books of a stock. It reads the movements since the first day once, unless they are `known`."""
        history = StockHistory(stock, known)
        initial = InitialStock(history, self.dates)
        sold_ahead = SoldAheadAccount(history, estimator, self.dates.upgraded_at)
        owed_now = sold_ahead.balance
        to_opening, to_closing, movements = tee(history.walk_back(), 3)
        in_transit = self._in_transit.get(stock.place, [])
        opening = _sum_holding(self._opening.look_back(stock, estimator, to_opening), in_transit, self._opening.at)
        closing = _sum_holding(self._closing.look_back(stock, estimator, to_closing), in_transit, self.until)
        has_moved = stock.updated_at >= self._since
        found = list(self._list_moved(stock.place.product_id, movements, initial, sold_ahead)) if has_moved else []
        if self._by_event:
            found += [*self._list_offsets(stock, owed_now, found), *self._list_first_costs(found, estimator)]
        found += reversed(in_transit)
        if sold_ahead.begins_at > self.until:
            owed_now -= sold_ahead.balance
        elif sold_ahead.begins_at >= self._since:
            found += _list_opening_entries(sold_ahead.begins_at, *sold_ahead.find_opening(initial))
        owed = owed_now - sum(one.value or ZERO for one in found if one.is_sold_ahead and one.at > self.until)
        dated = [
            replace(one, value=estimator.value((one.units, None), one.at).value) if one.value is None else one
            for one in found
            if one.at <= self.until
        ]
        opening, closing = _add_late(opening, dated, self._opening.at), _add_late(closing, dated, self.until)
        entries = [one for one in dated if one.at >= self._since]
        entries += self._adjust_estimate(opening, entries, closing, initial)
        return Account(opening, sorted(entries, key=attrgetter("at"), reverse=True), closing, owed)

    def _list_moved(
        self,
        product_id: UUID,
        movements: Iterable[StockMovement | LedgerMovement],
        initial: InitialStock,
        sold_ahead: SoldAheadAccount,
    ) -> Iterator[Entry]:
        at = datetime.max  # noqa: DTZ901 - naive UTC
        for movement, parts in flows.split_since(movements, self._since, self._transfers):
            at = min(at, movement.created_at)  # as in the value report, if the clocks of two servers differ
            document_id, arrived = movement.consignment_id, parts.get(Flow.TRANSFERS)
            is_transfer, booked = document_id in self._transfers, parts
            if arrived and arrived.value and (document_id, product_id) in self._sent_without_value:
                first_value = {Flow.REVALUATIONS: Lot(0, arrived.value)}
                booked = flows.add_parts(parts | {Flow.TRANSFERS: Lot(arrived.units, None)}, first_value)
            owed = Owed()
            if at > sold_ahead.begins_at:
                owed, booked = sold_ahead.take_off(movement, booked)
            first, others = initial.split(movement, booked)
            named: list[tuple[str, Flow, Lot | Owed]] = [(INITIAL_STOCK, flow, part) for flow, part in first.items()]
            named += [(flow.amount, flow, part) for flow, part in others.items()]
            if any(owed):
                named.append((_SURPLUSES, Flow.SURPLUSES, owed))
            for figure, flow, part in named:
                # A first value replaces an estimate, which the value report shows until the booking.
                is_earlier = self._by_event and movement.happened_at and flow is not Flow.REVALUATIONS
                yield Entry(
                    min(movement.happened_at, at) if is_earlier else at,
                    figure,
                    movement.reason,
                    part.units,
                    part.value,
                    unknown_units=_count_unknown(part),
                    made_by=movement.created_by,
                    note=movement.note,
                    order_id=movement.order_id,
                    transfer_id=document_id if is_transfer else None,
                    purchase_order_id=None if is_transfer else document_id,
                    booked_at=at if is_earlier else None,
                    is_sold_ahead=part is owed,
                )

    def _list_offsets(self, stock: Stock, owed_now: Decimal, moved: list[Entry]) -> list[Entry]:
        """Return the entries that keep the days' ends possible, each with its reversal on the next day."""
        if not any(one.booked_at for one in moved):
            return []
        now = day_ends.Position(Lot(stock.on_hand, stock.value or ZERO), Lot(stock.units_sold_ahead, owed_now))
        changes = [
            day_ends.Change(
                one.at, one.booked_at or one.at, Lot(one.units, one.value or ZERO), one.is_sold_ahead, one.figure
            )
            for one in moved
        ]
        bounds = max(self._opening.at, self.dates.upgraded_at), self.until
        return [
            Entry(
                at,
                offset.figure_of(flow),
                OFFSET,
                *lot,
                booked_at=offset.booked_at,
                is_sold_ahead=flow is Flow.SURPLUSES,
            )
            for offset in day_ends.list_offsets(now, changes, bounds, self._timezone)
            for at, parts in ((offset.at + clocks.TICK, flows.negate(offset.parts)), (offset.at, offset.parts))
            for flow, lot in parts.items()
        ]

    def _list_first_costs(self, moved: list[Entry], estimator: Estimator) -> Iterator[Entry]:
        """Yield the late cost of units that had moved before their product's first cost, and were booked after it.

        No replay gives them a value, because they had an estimate when they were booked.
        """
        for entry in moved:
            if entry.value is not None or entry.booked_at is None or entry.booked_at <= self.dates.upgraded_at:
                continue
            if known_at := estimator.find_first_cost_time(entry.at, entry.booked_at):
                value = estimator.value((entry.units, None), known_at).value
                yield replace(entry, at=known_at, reason=ESTIMATE, units=0, value=value, unknown_units=0)

    def _adjust_estimate(
        self, opening: Amount, entries: list[Entry], closing: Amount, initial: InitialStock
    ) -> list[Entry]:
        """Return the entry for what the estimate has changed by without a movement, if it has."""
        estimated = [one for one in entries if one.is_estimate]
        value = closing.estimate - opening.estimate - sum(one.value or ZERO for one in estimated)
        units = closing.unknown_units - opening.unknown_units - sum(one.unknown_units for one in estimated)
        if not value and not units:
            return []
        figure = INITIAL_STOCK if initial.has_the_estimate else Flow.REVALUATIONS.amount
        revalued = [one.at for one in entries if one.is_estimate or one.figure == figure]
        at = max(revalued) if revalued and not closing.unknown_units else self.until
        return [Entry(at, figure, ESTIMATE, 0, value, unknown_units=units)]


def _count_unknown(part: Lot | Owed) -> int:
    if isinstance(part, Owed):
        return part.unknown_units
    return part.units if part.value is None else 0


def _list_opening_entries(at: datetime, of_initial_stock: Owed, of_surpluses: Owed) -> Iterator[Entry]:
    """Yield the entries that move a shortage out of the figures that have held it, and into its account."""
    for figure, (units, value, unknown) in ((INITIAL_STOCK, of_initial_stock), (_SURPLUSES, of_surpluses)):
        if units:
            yield Entry(at, figure, ACCOUNT_OPENED, -units, ZERO - value, -unknown)
            yield Entry(at, _SURPLUSES, ACCOUNT_OPENED, units, value, unknown, is_sold_ahead=True)


def _add_late(held: Amount, entries: list[Entry], at: datetime) -> Amount:
    """Return what a stock held at a moment, with what had happened by then and was booked afterwards."""
    late = [one for one in entries if one.booked_at and one.at <= at < one.booked_at]
    return Amount(
        held.value + sum(one.value or ZERO for one in late),
        held.estimate + sum(one.value or ZERO for one in late if one.is_estimate),
        held.unknown_units + sum(one.unknown_units for one in late),
    )


def _list_transit_entries(transfer: Consignment) -> Iterator[tuple[UUID, Entry]]:
    """Yield with their products the entries of a transfer's goods in transit, which count at its source."""
    is_lost = False
    for step in transfer.steps:
        row, is_closing = step.row, step.row.action == StepAction.CLOSING
        if is_closing:
            signs = {Flow.LOST: -1}
        else:  # goods that turn up after the closing are no loss any more
            signs = {Flow.LOST: 1, Flow.TRANSFERS: -1} if is_lost else {Flow.TRANSFERS: 1 if step.is_outflow else -1}
        is_lost |= is_closing
        for item, at in transit.list_dated(transfer, step):
            for flow, sign in signs.items():
                units = sign * item.quantity
                entry = Entry(
                    at,
                    flow.amount,
                    Action.RECOST if item.corrects else row.action,
                    units,
                    None if item.value is None else ZERO + sign * item.value,
                    unknown_units=units if item.value is None else 0,
                    is_in_transit=True,
                    made_by=row.made_by,
                    note=row.note,
                    transfer_id=row.consignment_id,
                )
                yield item.product_id, entry


def _sum_holding(holding: Holding | None, in_transit: list[Entry], at: datetime) -> Amount:
    """Return what the value report shows of a stock at a moment."""
    if holding is None:
        return Amount()
    on_hand, sent = holding.on_hand, holding.in_transit
    estimate, unknown = (on_hand.value or ZERO, on_hand.units) if on_hand.is_estimated else (ZERO, 0)
    if sent.is_estimated:
        so_far = [one for one in in_transit if one.at <= at]
        estimate += (sent.value or ZERO) - sum(one.value or ZERO for one in so_far)
        unknown += sum(one.unknown_units for one in so_far)
    return Amount((on_hand.value or ZERO) + (sent.value or ZERO), estimate, unknown)
