"""The details that only some products have. They share one JSON column, so a plain product stays cheap to read."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from functools import lru_cache
from typing import Any, ClassVar
from uuid import UUID

from store_manager.models.order_money import JsonValue

UNITS = ("g", "ml", "mm")
USUAL_PRICE_PER = 1000


@dataclass
class ProductDetails(JsonValue):
    """The details of a product. `store_manager.controllers.catalogue.product_fields` describes each of them."""

    family: str | None = None
    options: dict[str, str] | None = None
    unit: str | None = None
    price_per: int = 1
    tracked: bool = True
    open_price: bool = False
    barcodes: list[str] | None = None
    scale_code: str | None = None
    cost: Decimal | None = None
    supplier: str | None = None
    sale_price: Decimal | None = None
    sale_from: datetime | None = None
    sale_until: datetime | None = None
    photo_id: UUID | None = None
    requested_claims: list[list[str]] | None = None
    """The kinds and values that an unfinished change is claiming."""

    readers: ClassVar = {
        "cost": Decimal,
        "sale_price": Decimal,
        "sale_from": datetime.fromisoformat,
        "sale_until": datetime.fromisoformat,
        "photo_id": UUID,
    }


DEFAULTS = vars(ProductDetails())
SETTABLE = tuple(name for name in DEFAULTS if name not in ("photo_id", "requested_claims"))
FIXED = ("unit", "price_per")
"""These never change, because stocks and orders count in them."""


@lru_cache(maxsize=4096)
def read_details(text: str | None) -> ProductDetails:
    """Return the details in a product's column."""
    return ProductDetails.decode(text or "{}")


def to_columns(values: dict[str, Any], stored: str | None) -> dict[str, Any]:
    """Return the values with the details among them merged into the stored column."""
    given = {name: None if value == [] else value for name, value in values.items() if name in DEFAULTS}
    if not given:
        return values
    merged = ProductDetails(**vars(read_details(stored)) | given)
    return {name: value for name, value in values.items() if name not in given} | {"details_json": merged.encode()}


class Detail:
    """Lets a product's detail be read like a column."""

    def __set_name__(self, _model: type, name: str) -> None:
        self._name = name

    def __get__(self, product: Any, _model: type) -> Any:
        return self if product is None else getattr(read_details(product.details_json), self._name)
