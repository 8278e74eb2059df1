"""What a stock and its later movements would be worth if some deliveries had never been booked. Pure functions."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from store_manager.money import ZERO
from store_manager.services.stock import values
from store_manager.services.stock.rules import Action
from store_manager.services.stock.values import Lot

if TYPE_CHECKING:
    from collections.abc import Iterable
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, StockMovement

SELLING = (Action.FULFIL, Action.HAND_OVER)


class Booked(NamedTuple):
    """A movement, and the units and the value that the stock had before it. An unknown value counts as zero."""

    movement: StockMovement | LedgerMovement
    on_hand: int
    value: Decimal

    @property
    def before(self) -> Lot:
        """The stock before the movement."""
        one = self.movement
        is_unknown = one.value_delta is None or (one.opening_value is not None and one.delta >= 0)
        return Lot(self.on_hand, None if is_unknown else self.value)

    @property
    def is_at_average(self) -> bool:
        """Whether the units had no value of their own. That is not stored, so an equal value counts as none."""
        moved, units = self.movement.moved_value, abs(self.movement.delta)
        return moved is None or (self.on_hand > 0 and moved == self.before.part(units).value)


@dataclass
class Replay:
    """A stock that takes movements again. `moved` has the value of each by its version, never negative."""

    stock: Lot
    product: Product | None
    moved: dict[int, Decimal | None] = field(default_factory=dict)
    _sold: dict[UUID, Lot] = field(default_factory=dict)

    def run(self, oldest_first: Iterable[Booked]) -> Replay:
        """Take the movements. Units that left before the stock had them wait for the next delivery."""
        waiting = deque[Booked]()
        for one in oldest_first:
            if one.movement.delta < 0:
                waiting.append(one)
            elif one.movement.delta:
                self._add(one)
            else:
                self._revalue(one)
            while waiting and -waiting[0].movement.delta <= self.stock.units:
                self._take(waiting.popleft())
        return self

    def _take(self, one: Booked) -> None:
        movement, units = one.movement, -one.movement.delta
        valued = values.take(
            self.stock.value, self.stock.units, units, None if one.is_at_average else movement.moved_value
        )
        self.stock, self.moved[movement.sequence] = Lot(self.stock.units - units, valued.after), valued.moved
        if movement.reason in SELLING:
            self._sold[movement.order_id] = self._sold.get(movement.order_id, Lot()).plus(Lot(units, valued.moved))

    def _add(self, one: Booked) -> None:
        movement, (on_hand, value) = one.movement, self.stock
        brought = movement.moved_value
        if movement.order_id and movement.reason in (Action.RETURN, Action.RELEASE):
            brought = (
                self._sold[movement.order_id].part(movement.delta).value if movement.order_id in self._sold else brought
            )
        elif one.is_at_average and on_hand and not movement.consignment_id:
            brought = brought if value is None and movement.reason == "RECEIVED" else None
        valued = values.add(value, on_hand, movement.delta, brought, self.product)
        self.stock, self.moved[movement.sequence] = Lot(on_hand + movement.delta, valued.after), valued.moved

    def _revalue(self, one: Booked) -> None:
        (on_hand, value), change = self.stock, one.movement.value_delta
        if one.movement.reason == Action.REVALUE and one.on_hand:
            self.stock = Lot(on_hand, values.share_of(one.value + (change or ZERO), on_hand, one.on_hand))
        elif change and on_hand and value is not None:
            self.stock = Lot(on_hand, max(value + change, value * 0))
