"""Prices other units of an order by that order's own terms: its promotions, its quote, its discounts and its taxes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import products as product_rows
from store_manager.services.orders import baskets, promotion_lines, quoted_baskets

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.models.order_money import Terms
    from store_manager.models.orders import Order, OrderRow


def with_quantities(order: Order, quantities: Mapping[int, int]) -> Order:
    """Return what an order would be with these units, by the number of their line. Nothing is written.

    A quantity counts as `OrderRow.quantity` does. A line that is not named keeps its units.
    """
    lines = [row.replace(quantity=quantities.get(row.line, row.quantity)) for row in order.lines]
    return price(order, lines, order.terms, promotion_lines.asked_by(order))


def price(order: Order, lines: list[OrderRow], terms: Terms, asked: promotion_lines.Asked | None) -> Order:
    """Return the order with these lines and terms, and the savings of its quote and of its promotions."""
    if asked or order.terms.promotions_version is not None:
        sold = product_rows.find_many({line.as_sold.product_id for line in lines if line.quantity}) if asked else {}
        if asked:
            asked = quoted_baskets.keep_savings_in_change(order, asked, lines, terms, sold)
        settings = promotion_lines.settings_of(order)
        lines, terms = promotion_lines.apply(asked, settings, order.head, lines, terms, found=sold, price=baskets.price)
    return baskets.price(lines, terms, order.head.currency)
