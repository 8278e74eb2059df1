"""Audit of the units that a stock has sold ahead, against its movements (ADR 053).

The rest of a shortage is reserved, and `maintenance.audit.reservations` compares that with the orders.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.models.stocks import Action, MovementReason
from store_manager.services.system import past_upgrades

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

    from store_manager.dao.scans import ScannedMovement


class SoldAhead:
    """Adds up what was sold ahead since a stock's last count. The movements come newest first."""

    def __init__(self) -> None:
        self._units = self._other_found = 0
        self._is_counted = self._has_for_sale = False
        self._first_at: datetime | None = None
        self._next_operation_id: UUID | None = None

    def add(self, movement: ScannedMovement) -> None:
        """Add the movement before those that were added so far."""
        self._is_counted |= movement.reason == Action.COUNT
        if self._is_counted:
            return
        units = movement.sold_ahead[0] if movement.sold_ahead else 0
        self._units += (movement.delta or 0) if movement.reason == MovementReason.ALREADY_SOLD else units
        if movement.reason == MovementReason.FOUND:
            self._first_at = movement.created_at
            self._other_found += (movement.delta or 0) - units
        is_adjustment = movement.order_id is None and movement.operation_id != self._next_operation_id
        self._has_for_sale |= units > 0 and movement.reason == MovementReason.FOUND and is_adjustment
        self._next_operation_id = movement.operation_id

    def judge(self, sold_ahead: int, available: int) -> str | None:
        """Return what is wrong with these figures of the stock.

        A debt from before the upgrade to 1.4 is excused. Older servers did not record which found units it has.
        """
        if sold_ahead != self._units:
            problem = (
                f"has sold {sold_ahead} units ahead, but its movements since the last count add up to {self._units}"
            )
        elif sold_ahead and available > 0 and not self._has_for_sale:
            problem = f"has sold {sold_ahead} units ahead, and yet offers {available}"
        else:
            return None
        is_older = self._first_at and past_upgrades.TO_1_4.was_unfinished_at(self._first_at - clocks.USUAL_SKEW)
        return None if is_older and 0 <= sold_ahead - self._units <= self._other_found else problem
