"""The page of the mail that tells a customer that an order is ready."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.controllers.money import papers
from store_manager.controllers.money.paper_formats import Formats
from store_manager.http.html import read_texts
from store_manager.services.shop import locations, shop

if TYPE_CHECKING:
    from datetime import tzinfo

    from store_manager.models.orders import Order

TEXTS = read_texts("order-ready")


def render(order: Order, language: str, timezone: tzinfo) -> str:
    """Return the page, with the goods that are left to hand over. `timezone` is that of the store."""
    head, settings = order.head, shop.current()
    left = [(line, line.row.quantity - line.handed_over - line.given_up) for line in order.lines_as_sold]
    return papers.render(
        "order-ready",
        Formats(language, head.currency, settings.country),
        TEXTS[language],
        order=order,
        lines=[(line, units) for line, units in left if units > 0],
        day=clocks.day_of(head.created_at, locations.timezone_of(order.location, timezone)),
        shop=settings,
        place=settings.at(order.location),
        location=settings.find_location(order.location) if settings.is_chain else None,
    )
