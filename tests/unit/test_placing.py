"""Placing an order, without a database: what becomes of its lists when it is refused."""

from __future__ import annotations

from typing import Any
from uuid import UUID

import pytest

from store_manager.dao import orders as order_rows
from store_manager.errors import StockShort
from store_manager.models.orders import PENDING, Order, OrderRow
from store_manager.services.indexes import order_listings
from store_manager.services.orders import lifecycle, placing
from store_manager.services.stock.reservations import ShortProduct


@pytest.mark.parametrize(
    ("version", "is_listed", "is_removed"),
    [(placing.FIRST_VERSION, False, False), (placing.FIRST_VERSION, True, True), (2, False, True)],
)
def test_a_refused_order_leaves_its_lists_whichever_call_has_put_it_there(
    monkeypatch: pytest.MonkeyPatch, *, version: int, is_listed: bool, is_removed: bool
) -> None:
    product_id, removed = UUID(int=1), list[Order]()
    row = OrderRow(order_id=UUID(int=2), line=0, product_id=product_id, quantity=3, status=PENDING, version=version)

    def change_status(order: Order, *_: Any, **__: Any) -> Order:
        return order

    monkeypatch.setattr(order_rows, "change_status", change_status)
    monkeypatch.setattr(order_listings, "remove", removed.append)
    monkeypatch.setattr(lifecycle, "settle", lambda *_: True)
    with pytest.raises(StockShort):
        placing._reject(Order((row,)), [ShortProduct(product_id, 3, 1)], is_listed=is_listed)
    assert bool(removed) is is_removed
