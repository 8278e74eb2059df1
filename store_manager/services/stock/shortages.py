"""Reads from a stock's movements how they have changed its shortage (ADR 053). Pure functions.

Units that are sold ahead come in by a movement `FOUND` just before they leave. The batch
that brings or frees units takes them off again: by `ALREADY_SOLD` after a delivery, and otherwise by `SETTLED`. An undo
brings back the shortage that its delivery or count had settled.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action
from store_manager.services.stock import flows
from store_manager.services.stock.operations import Balance

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator
    from uuid import UUID

    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement


def walk_back(
    stock: Stock, newest_first: Iterable[StockMovement | LedgerMovement]
) -> Iterator[tuple[StockMovement | LedgerMovement, Balance, Balance]]:
    """Yield each movement, with the units on hand and reserved before it and after it."""
    after = Balance(stock.on_hand, stock.reserved)
    for one in newest_first:
        before = replace(after, on_hand=after.on_hand - one.delta, reserved=after.reserved - one.reserved_delta)
        yield one, before, after
        after = before


def count_settled(
    stock: Stock, newest_first: Iterable[StockMovement | LedgerMovement], operation_ids: Container[UUID]
) -> int:
    """Return by how many units these operations have lowered a shortage, unless a later count has replaced it."""
    units, later_ids = 0, set["UUID"]()
    for one, before, after in walk_back(stock, newest_first):
        if one.operation_id in operation_ids:
            units += before.short - after.short - flows.sold_ahead_of(one)
        elif one.reason == Action.COUNT and flows.undo_id_of(one.movement_id) not in later_ids:
            break
        later_ids.add(one.movement_id)
    return max(units, 0)
