"""A purchase order as a page for the supplier."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.controllers.money import papers
from store_manager.controllers.money.paper_formats import Formats
from store_manager.http.html import read_texts
from store_manager.models.consignments import StepAction
from store_manager.services.catalogue import suppliers
from store_manager.services.shop import locations, shop

if TYPE_CHECKING:
    from datetime import tzinfo

    from store_manager.models.consignments import Consignment

TEXTS = read_texts("purchase-order")


def render(order: Consignment, language: str, timezone: tzinfo) -> str:
    """Return the page, with the present addresses of the shop and the supplier. `timezone` is that of the store."""
    head, settings = order.head, shop.current()
    sent_at = next((step.row.made_at for step in order.steps if step.row.action == StepAction.DISPATCH), None)
    return papers.render(
        "purchase-order",
        Formats(language, head.currency, settings.country),
        TEXTS[language],
        order=order,
        is_sent=sent_at is not None,
        day=clocks.day_of(sent_at or head.updated_at, locations.timezone_of(head.destination, timezone)),
        shop=settings,
        destination=settings.at(head.destination),
        location=settings.find_location(head.destination) if settings.is_chain else None,
        supplier=suppliers.get(head.supplier_id),
    )
