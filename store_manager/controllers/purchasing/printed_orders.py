"""A purchase order as a page for the supplier."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from flask import render_template

from store_manager import clocks, money
from store_manager.controllers.money.receipts import FRENCH_NUMBERS, write_quantity
from store_manager.http.html import read_texts
from store_manager.models.consignments import StepAction
from store_manager.services.catalogue import suppliers
from store_manager.services.shop import locations, shop

if TYPE_CHECKING:
    from datetime import tzinfo
    from decimal import Decimal

    from store_manager.models.consignments import Consignment

TEXTS = read_texts("purchase-order")


def render(order: Consignment, language: str, timezone: tzinfo) -> str:
    """Return the page, with the present addresses of the shop and the supplier. `timezone` is that of the store."""
    head, settings, places = order.head, shop.current(), money.decimal_places(order.head.currency)
    sent_at = next((step.row.made_at for step in order.steps if step.row.action == StepAction.DISPATCH), None)

    def write_amount(value: Decimal) -> str:
        needed = max(places, -int(value.normalize().as_tuple().exponent))
        return f"{value:,.{needed}f}".translate(FRENCH_NUMBERS if language == "fr" else {})

    return render_template(
        "purchase-order.html",
        order=order,
        is_sent=sent_at is not None,
        day=clocks.day_of(sent_at or head.updated_at, locations.timezone_of(head.destination, timezone)),
        shop=settings,
        destination=settings.at(head.destination),
        location=settings.find_location(head.destination) if settings.is_chain else None,
        supplier=suppliers.get(head.supplier_id),
        language=language,
        texts=TEXTS[language],
        money=write_amount,
        quantity=partial(write_quantity, language=language),
    )
