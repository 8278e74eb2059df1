"""*Order again*: a new order of the same goods, for the same customer, at today's prices.

It keeps the location, the address, the order's note, the notes of its items and their open prices. It drops serial
numbers, gift cards, fees, discounts, promotion codes, the reference and the pick-up time.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING
from uuid import uuid4

from store_manager.dao import order_addresses as address_rows
from store_manager.dao import products as product_rows
from store_manager.errors import ReferenceInvalid
from store_manager.models.orders import CARD_NOT_LOADED
from store_manager.services.orders import (
    baskets,
    cancellation_fees,
    lifecycle,
    line_notes,
    placing,
    promotion_lines,
    quoted_baskets,
)
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from datetime import datetime, tzinfo
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order, OrderLine
    from store_manager.models.products import Product
    from store_manager.services.requests.idempotency_keys import IdempotencyKey


@dataclass(frozen=True)
class Repetition:
    """A request to repeat an order. `currency` and `timezone` are the store's."""

    order_id: UUID
    currency: str
    timezone: tzinfo
    apply_promotions: bool = True
    expected_total: Decimal | None = None


def repeat(wanted: Repetition, key: IdempotencyKey | None = None) -> Order:
    """Place the new order. Raises `OrderNotFound`, `ReferenceInvalid`, and as `placing.place`."""
    former = lifecycle.get(wanted.order_id)
    basket = _fill_basket(former, wanted)
    address = address_rows.find_of(former)
    if former.has_address and address is None:
        return placing.submit(partial(_draft_with_missing_address, basket), key)
    return placing.place(basket, key, address)


def preview(wanted: Repetition) -> Order:
    """Return the order that `repeat` would place now. It writes nothing, and does not check the stock."""
    return baskets.quote(_fill_basket(lifecycle.get(wanted.order_id), wanted))


def list_goods(order: Order) -> list[OrderLine]:
    """Return the lines of an order that can be ordered again."""
    of_cards = (baskets.NO_PRODUCT, CARD_NOT_LOADED)
    sold = [line for line in order.lines_as_sold if line.row.quantity > 0 and line.row.product_id not in of_cards]
    return [line for line in sold if line.row.sku != cancellation_fees.SKU]


def _fill_basket(former: Order, wanted: Repetition) -> baskets.Basket:
    lines = list_goods(former)
    if not lines:
        raise ReferenceInvalid("The order has sold no products.", [])
    found = product_rows.find_many(line.row.product_id for line in lines)
    has_promotions = former.terms.promotions_version is not None or bool(shop.current().promotions)
    return baskets.Basket(
        [_repeat_item(line, found.get(line.row.product_id)) for line in lines],
        wanted.currency,
        wanted.timezone,
        user_id=former.head.user_id,
        expected_total=wanted.expected_total,
        note=former.head.note,
        location=former.location,
        promotions=promotion_lines.Asked() if wanted.apply_promotions and has_promotions else None,
    )


def _repeat_item(line: OrderLine, product: Product | None) -> baskets.Item:
    row = line.row
    price = row.unit_price if product and product.open_price else None
    # Only the serial numbers of several handovers make a note this long.
    is_serial = (product and product.asks_for_note) or len(row.line_note or "") > line_notes.MAX_ITEM_NOTE_LENGTH
    return baskets.Item(row.product_id, row.quantity, price, line.pricing.unit, None if is_serial else row.line_note)


def _draft_with_missing_address(basket: baskets.Basket, order_id: UUID, at: datetime) -> baskets.Draft:
    """Return a delivery whose address was lost in a restore. Its page and its slip then ask for the address."""
    draft = quoted_baskets.draft(basket, order_id, at)
    return draft._replace(order=draft.order.replace(address_id=uuid4()))
