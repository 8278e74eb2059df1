"""Finds the part of each booking to which no tax applies.

A booking has the base of each tax, but two bases may cover the same goods. Where that is ambiguous, the order is read.
"""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import orders as order_rows
from store_manager.models.journal import Figure, Figures
from store_manager.money import ZERO
from store_manager.services.money import bookings, key_figures

if TYPE_CHECKING:
    from collections.abc import Iterator
    from decimal import Decimal

    from store_manager.services.money.bookings import Position

BOOKINGS_AT_ONCE = 200

_BASES = (Figure.TAXABLE, Figure.EXEMPT)


def add_to(booked: Iterator[tuple[Position, Figures]]) -> Iterator[tuple[Position, Figures]]:
    """Yield these rows of the journal, each with its figure `UNTAXED`."""
    while some := dict(islice(booked, BOOKINGS_AT_ONCE)):
        ambiguous = {UUID(position.source_id) for position, figures in some.items() if _is_ambiguous(figures)}
        exact = {
            booking.position: _sum_taxed(booking)
            for order in order_rows.find_many(ambiguous).values()
            for booking in bookings.of_order(order)
        }
        for position, figures in some.items():
            taxed = exact.get(position, max(_list_bases(figures), key=abs, default=ZERO))
            yield position, figures.add(Figure.UNTAXED, key_figures.revenue_of(figures) - taxed)


def _list_bases(figures: Figures) -> list[Decimal]:
    return [sum((figures.of(kind, name) for kind in _BASES), ZERO) for name in figures.names(*_BASES)]


def _is_ambiguous(figures: Figures) -> bool:
    bases = _list_bases(figures)
    return len(bases) > 1 and key_figures.revenue_of(figures) not in bases


def _sum_taxed(booking: bookings.Booking) -> Decimal:
    taxed = sum((item.amount - sum(item.taxes.values()) for item in booking.items if item.taxes), ZERO)
    return taxed if booking.kind == bookings.SALE else -taxed
