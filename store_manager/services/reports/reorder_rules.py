"""When a product is reordered, and how much of it. These functions read and write nothing."""

from __future__ import annotations

from typing import NamedTuple


class Levels(NamedTuple):
    """A stock with at most `point` units is filled up to `target`."""

    point: int
    target: int


def levels_from_sales(sold: int, days: int, *, lead_days: int, safety_days: int, cover_days: int) -> Levels:
    """Return the levels for a product that goes on selling as it did in these days."""
    waiting_days = lead_days + safety_days
    return Levels(_divide_up(sold * waiting_days, days), _divide_up(sold * (waiting_days + cover_days), days))


def raise_to_minimum(levels: Levels, minimum: int) -> Levels:
    """Return the levels at which a stock is also filled up once it is below a minimum."""
    return Levels(max(levels.point, minimum - 1), max(levels.target, minimum))


def count_packs(levels: Levels, available: int, incoming: int, pack_size: int) -> int:
    """Return how many whole packs to order; 0 while the stock is above the point."""
    units = available + incoming
    return max(0, _divide_up(levels.target - units, pack_size)) if units <= levels.point else 0


def _divide_up(dividend: int, divisor: int) -> int:
    return -(-dividend // divisor)
