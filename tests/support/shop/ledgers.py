"""What a stock says and what its movements add up to, read at SERIAL."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.dao import stocks as stock_rows

if TYPE_CHECKING:
    from uuid import UUID


def balance(product_id: UUID) -> tuple[int, int]:
    """On hand and reserved."""
    head = stock_rows.find(product_id, serial=True)
    assert head is not None
    return head.on_hand, head.reserved


def movements_of(product_id: UUID) -> list[Any]:
    """All movements, the newest first."""
    head = stock_rows.find(product_id, serial=True)
    assert head is not None
    return list(stock_rows.list_movements(head, before=2**40, limit=1000))


def sums(product_id: UUID) -> tuple[int, int]:
    """What on hand and reserved are by the movements."""
    movements = movements_of(product_id)
    return sum(one.delta for one in movements), sum(one.reserved_delta for one in movements)
