"""Reads from a stock's movements how they have changed its shortage (ADR 053). Pure functions.

Units that are sold ahead come in by a movement `FOUND` just before they leave, so that the sale has a cost. The batch
that brings or frees units takes them off again: by `ALREADY_SOLD` after a delivery, and otherwise by `SETTLED`. An undo
brings back the shortage that its delivery or count had settled.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.stocks import Action
from store_manager.services.stock import flows
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Balance

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator
    from uuid import UUID

    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement


class Settled(NamedTuple):
    """By how many `units` some operations have lowered a shortage, and which of these were `sold_ahead`."""

    units: int = 0
    sold_ahead: Lot = Lot()


def walk_back(
    stock: Stock, newest_first: Iterable[StockMovement | LedgerMovement]
) -> Iterator[tuple[StockMovement | LedgerMovement, Balance, Balance]]:
    """Yield each movement, with the units on hand and reserved before it and after it."""
    after = Balance(stock.on_hand, stock.reserved)
    for one in newest_first:
        before = replace(after, on_hand=after.on_hand - one.delta, reserved=after.reserved - one.reserved_delta)
        yield one, before, after
        after = before


def find_settled(
    stock: Stock, newest_first: Iterable[StockMovement | LedgerMovement], operation_ids: Container[UUID]
) -> Settled:
    """Return the shortage that these operations have settled, unless a later count has replaced it."""
    units, sold_ahead, later_ids = 0, Lot(), set["UUID"]()
    for one, before, after in walk_back(stock, newest_first):
        if one.operation_id in operation_ids:
            ended = flows.sold_ahead_of(one).negated()
            units, sold_ahead = units + ended.units + before.short - after.short, sold_ahead.plus(ended)
        elif one.reason == Action.COUNT and flows.undo_id_of(one.movement_id) not in later_ids:
            break
        later_ids.add(one.movement_id)
    return Settled(max(units, 0), sold_ahead if sold_ahead.units > 0 else Lot())
