"""What the tests of the use cases share: a product with stock, a user, many at once. All keys are new."""

from __future__ import annotations

import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.database.context import deadline
from store_manager.errors import StoreError
from store_manager.services.catalogue import products
from store_manager.services.customers import users
from store_manager.services.stock import balances, ledger_archive

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    import pytest

    from store_manager.models import Product, User


CURRENCY = "CAD"
PATIENCE_S = 30.0

AWKWARD_PRICE, AWKWARD_COST = "10.37", "1.13"
"""Taxes, percentages and shares of them leave a remainder."""


def new_key() -> str:
    return uuid.uuid4().hex


def new_product(quantity: int | None = None, **values: Any) -> Product:
    product = products.create({"name": "Mouse", "sku": new_key().upper(), "price": Decimal("29.99")} | values, CURRENCY)
    if quantity is not None:
        balances.count(product.product_id, quantity, None)
    return product


def new_user(**values: Any) -> User:
    return users.create({"name": "Jane", "email": f"{new_key()}@example.ca"} | values)


def drain(monkeypatch: pytest.MonkeyPatch, product_id: UUID) -> None:
    """Let the movements of a product leave for the ledger."""
    with monkeypatch.context() as quick:
        quick.setattr(ledger_archive, "MIN_AGE", timedelta(0))
        quick.setattr(ledger_archive, "MIN_MOVEMENTS", 4)
        quick.setattr(ledger_archive, "ARCHIVE_SIZE", 4)
        quick.setattr(ledger_archive, "PAUSE_S", 0.0)
        end_s = time.monotonic() + PATIENCE_S
        while not balances.get(product_id).drained and time.monotonic() < end_s:
            balances.adjust(product_id, balances.Adjustment(delta=1, reason="RECEIVED"))


def at_once[T](times: int, act: Callable[[int], T], *, patience_s: float = PATIENCE_S) -> list[T | StoreError]:
    """Act many times at the same moment; return each result, or the store's error."""

    def one(number: int) -> T | StoreError:
        with deadline(patience_s):
            try:
                return act(number)
            except StoreError as error:
                return error

    with ThreadPoolExecutor(times) as pool:
        return list(pool.map(one, range(times)))


def find_product(sku: str) -> Product:
    [product] = products.find_page(limit=5, cursor=None, sku=sku).items
    return product


def is_sold(sku: str) -> bool:
    return bool(products.find_page(limit=5, cursor=None, sku=sku).items)
