"""Sample data to try the store with: products with pictures, stock, a user. Existing data is not changed."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.dao import photos as photo_rows
from store_manager.models.exposure import EXAMPLE_ID, EXAMPLE_USER_ID
from store_manager.models.photos import ProductPhoto
from store_manager.money import round_amount
from store_manager.services.catalogue import products
from store_manager.services.catalogue.sample_products import PRODUCTS, new_picture_id
from store_manager.services.customers import users
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import balances
from store_manager.services.upkeep import currency_changes

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from datetime import datetime

    from store_manager.models.products import Product
    from store_manager.models.users import User

USER = {"name": "John Roe", "email": "jr@example.ca"}


def load(currency: str, counted_at: datetime | None = None) -> Iterator[str]:
    """Create the sample data, and yield a line after each step; after an interruption, run it again.

    The stock is counted at `counted_at`, by default now.
    """
    for values, quantity in PRODUCTS:
        product, is_new = load_product(values, quantity, currency, counted_at)
        yield f"product {product.sku}, {quantity} in stock" if is_new else f"product {product.sku}: exists already"
    currency_changes.convert_samples()  # the owner may have chosen another currency meanwhile
    _, is_new = load_user(USER)
    yield f"user {USER['email']}" if is_new else f"user {USER['email']}: exists already"


def load_user(values: dict[str, str]) -> tuple[User, bool]:
    """Create a user unless the e-mail address is taken. Return the user, and whether this call has created it."""
    found = users.find_page(limit=1, cursor=None, email=values["email"]).items
    if found:
        return found[0], False
    return users.create(values, _key_for(EXAMPLE_USER_ID, users.USERS.rows.find) if values == USER else None), True


def load_product(
    values: dict[str, Any], quantity: int | None, currency: str, counted_at: datetime | None = None
) -> tuple[Product, bool]:
    """Create and count a product, unless that is done. Return it, and whether this call has counted it."""
    found = products.find_page(limit=1, cursor=None, sku=values["sku"]).items
    product = found[0] if found else _create_product(values, currency)
    if quantity is None or balances.find(product.product_id) is not None:
        return product, False
    balances.count(product.product_id, quantity, None, counted_at=counted_at)
    return product, True


def _create_product(values: dict[str, Any], currency: str) -> Product:
    from store_manager.services.samples import pictures  # noqa: PLC0415 - most processes never need Pillow

    picture = ProductPhoto(photo_id=new_picture_id(), jpeg=pictures.draw(values["sku"]))
    photo_rows.insert(picture)
    price = round_amount(values["price"], currency)
    key = _key_for(EXAMPLE_ID, products.PRODUCTS.rows.find) if values["sku"] == "MOUSE-1" else None
    return products.create(values | {"price": price, "photo_id": picture.photo_id}, currency, key)


def _key_for(example_id: str, find: Callable[..., object]) -> IdempotencyKey | None:
    """Return a key that gives a new row the id of Swagger's examples, or None if a former sample has that id."""
    wanted = UUID(example_id)
    return None if find(wanted, serial=True) else IdempotencyKey(wanted, "sample", timedelta(0), is_fresh=True)
