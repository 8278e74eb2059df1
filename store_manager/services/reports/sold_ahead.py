"""The account for goods sold ahead: what a shop owes for units that it sold before the stock had them.

The ledger books such units as a surplus, and each movement stores what it adds to `Stock.sold_ahead`. The reports take
that amount off the surplus. So the account follows the stock's shortage, and is zero without one.

The account begins when the upgrade to 1.5 was finished. What was short until then is moved into it by one entry.

To clear the account of an archived or untracked product, restore it or track its stock again, and then count it.
"""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.stocks import Action, MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow, Parts
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.replay_windows import MAX_MOVEMENTS

if TYPE_CHECKING:
    from datetime import datetime
    from decimal import Decimal

    from store_manager.services.reports.estimates import Estimator
    from store_manager.services.reports.initial_stock import InitialStock
    from store_manager.services.reports.stock_history import Movement, StockHistory


class Owed(NamedTuple):
    """Units that were sold ahead, and their value. It is an estimate for the `unknown_units`."""

    units: int = 0
    value: Decimal = ZERO
    unknown_units: int = 0


class SoldAheadAccount:
    """The account of one stock, which is walked back from its balance.

    A shortage of version 1.4.0 may have no value. It keeps its estimate of the time when the account `begins_at`.
    """

    def __init__(self, history: StockHistory, estimator: Estimator, begins_at: datetime) -> None:
        self._history = history
        self._estimator = estimator
        self.begins_at = begins_at
        self._short = Lot(*history.stock.sold_ahead or ())
        self._version = history.stock.version

    @property
    def balance(self) -> Decimal:
        """What the shop owed before the movements that were taken off."""
        return self._estimator.value(self._short, self.begins_at).value or ZERO

    def take_off(self, movement: Movement, parts: Parts) -> tuple[Owed, Parts]:
        """Step back over a movement. Return what it adds to the account, and its parts without that."""
        self._version = movement.sequence - 1
        added = flows.sold_ahead_of(movement)
        if not (added.units or added.value):
            return Owed(), parts
        balance_after = self.balance
        before = self._short.minus(added)
        self._short = before if before.units else Lot()
        value = balance_after - self.balance
        is_estimated = parts.get(Flow.SURPLUSES, Lot()).value is None
        rest = flows.add_parts(parts, {Flow.SURPLUSES: Lot(added.units, value).negated()})
        return Owed(added.units, value, added.units if is_estimated else 0), rest

    def find_opening(self, initial: InitialStock) -> tuple[Owed, Owed]:
        """Return the shortage with which the account begins: what was initial stock, and what was a surplus.

        All later movements must have been taken off.
        """
        short = self._short
        if not short.units:
            return Owed(), Owed()
        initial_units = min(max(self._count_initial_units(initial), 0), short.units)
        whole = Lot(short.units, self.balance)
        of_initial = whole.part(initial_units)
        return self._to_owed(of_initial), self._to_owed(whole.minus(of_initial))

    def _to_owed(self, lot: Lot) -> Owed:
        return Owed(lot.units, lot.value or ZERO, lot.units if self._short.value is None else 0)

    def _count_initial_units(self, initial: InitialStock) -> int:
        """Add up what the movements of the shortage have booked as initial stock."""
        unexplained = self._short.units
        initial_units = 0
        for movement in islice(self._history.walk_back_from(self._version), MAX_MOVEMENTS):
            added = flows.sold_ahead_of(movement).units
            if added or movement.late_costs or movement.reason == MovementReason.FOUND:
                initial_parts, _ = initial.split(movement, flows.split(movement))
                initial_units += initial_parts.get(Flow.SURPLUSES, Lot()).units
            unexplained -= added
            if unexplained <= 0 or movement.reason == Action.COUNT:
                break
        return initial_units
