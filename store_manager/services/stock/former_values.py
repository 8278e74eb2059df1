"""Fills the columns that servers of version 1.5.0 read, at the stock's plain average, until the upgrade is finished.

These servers erase the newer columns, so a paid or named cost goes into `value_delta`, as they would store it. The
rows pass their audit without a replay. Delete this module with the gate.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action, MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import flows
from store_manager.services.stock.lots import Lot, at_unit_cost, sum_lots

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.dao.stocks import StockChange
    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock, StockMovement
    from store_manager.services.stock.operations import Decision, Operation


class FormerValues:
    """The values of one stock while the rows of a batch are filled, oldest first."""

    def __init__(self, head: Stock | None) -> None:
        self._held = Lot(head.on_hand, head.value) if head else Lot(0, None)
        self._missing = Lot(*head.missing) if head and head.missing else Lot()
        self._sold_ahead = Lot(*head.sold_ahead) if head and head.sold_ahead else Lot()
        self._lost_at = head.lost_at if head else None

    def fill(self, change: StockChange, decision: Decision) -> Decision:
        """Fill the rows of a decision. Return the decision with the value that its units took or brought."""
        versions = filter(None, (decision.reserving, decision, decision.already_sold))
        for version, movement in zip(versions, change.movements, strict=True):
            self._fill_movement(movement, version)
        if change.movement.moved_value is not None:
            decision = replace(decision, value=change.movement.moved_value)
        if change.operation is not None:
            change.operation.moved_value = decision.value
        return decision

    def fill_head(self, head: Stock) -> Stock:
        """Return the balance with the values that the filled rows lead to."""
        missing = head.missing and (head.missing[0], self._missing.value)
        sold_ahead = head.sold_ahead and (head.sold_ahead[0], self._sold_ahead.value)
        return head.replace(value=self._held.value, lost_at=self._lost_at, missing=missing, sold_ahead=sold_ahead)

    def _fill_movement(self, movement: StockMovement, decision: Decision) -> None:
        movement.amount = movement.cost_named = None
        at_average = self._held.part(movement.delta) if self._held.units else None
        moved = self._move(movement, decision.operation)
        names_the_average = decision.operation.unit_cost is not None and movement.delta > 0 and moved == at_average
        parts = {flow: _share(moved, units) for flow, units in decision.parts.items()}
        if len(parts) > 1:  # the last part takes the odd cent
            *others, last = parts
            parts[last] = moved.minus(sum_lots(parts[flow] for flow in others))
        if movement.flows or names_the_average:
            movement.flows = {flow.value: (units, value) for flow, (units, value) in parts.items()}
        if parts.keys() & flows.LOSSES or movement.reason == MovementReason.CORRECTION:
            self._lost_at = movement.created_at
        missing = self._missing.minus(sum_lots(part for flow, part in parts.items() if flow in flows.MAY_TURN_UP))
        self._missing = Lot(missing.units, missing.value and max(missing.value, ZERO)) if missing.units > 0 else Lot()
        if units := decision.sold_ahead:
            movement.sold_ahead = units, self._owe(units, moved)

    def _owe(self, units: int, moved: Lot) -> Decimal:
        """Add units to those that are sold ahead, or take them off. Return their value."""
        is_found = units > 0 or not self._sold_ahead.units
        added = Lot(units, _share(moved, units).value or ZERO) if is_found else self._sold_ahead.part(units)
        owed = self._sold_ahead.plus(added)
        self._sold_ahead = owed if owed.units else Lot()
        return added.value or ZERO

    def _move(self, movement: StockMovement, operation: Operation) -> Lot:
        """Give a movement its amounts, and return its units with their value."""
        before, delta = self._held, movement.delta
        after, moved, opening = self._value(operation, delta)
        self._held = Lot(before.units + delta, after)
        if after is None:
            return Lot(delta, None)
        movement.value_delta = after - (before.value or ZERO)
        movement.opening_value = opening
        if operation.action is not Action.REVALUE:
            movement.correction_value = movement.value_delta - moved - (opening or ZERO) or None
        return Lot(delta, moved)

    def _value(self, operation: Operation, delta: int) -> tuple[Decimal | None, Decimal, Decimal | None]:
        """Return the stock's value afterwards, that of the moved units, and the first value of the units on hand."""
        held, product, given = self._held, operation.product, operation.value
        if operation.action is Action.REVALUE and product and operation.unit_cost is not None:
            named = at_unit_cost(product, held.units, operation.unit_cost)
            return named, ZERO, named if held.value is None else None
        if held.units and held.value is not None:
            at_average = held.part(delta).value or held.value * 0
            if given is None or not (delta or operation.action in (Action.ADD_FREIGHT, Action.CORRECT_COST)):
                return held.value + at_average, at_average, None
            return (
                (held.value + at_average, -given, None) if delta < 0 else (max(held.value + given, ZERO), given, None)
            )
        return self._value_first(operation, delta) if delta > 0 else (held.value, ZERO, None)

    def _value_first(self, operation: Operation, delta: int) -> tuple[Decimal | None, Decimal, Decimal | None]:
        """Do the same for units that come into a stock without units or without a value."""
        held, product, given = self._held, operation.product, operation.value
        if held.units and (given is None or operation.order_id):
            return None, ZERO, None
        if given is None and product and product.estimated_cost is not None:
            given = at_unit_cost(product, delta, product.estimated_cost)
        opening = Lot(delta, given).part(held.units).value if held.units else None
        return None if given is None else given + (opening or ZERO), given or ZERO, opening


def can_keep(stock: Stock, product: Product | None, unit_cost: Decimal) -> bool:
    """Tell whether a revaluation's cost can be read back from the value that it gives a stock."""
    if product is None or not stock.on_hand:
        return False
    return bool(at_unit_cost(product, stock.on_hand, unit_cost) * product.price_per == unit_cost * stock.on_hand)


def _share(moved: Lot, units: int) -> Lot:
    return moved.part(units) if moved.units else Lot(units)
