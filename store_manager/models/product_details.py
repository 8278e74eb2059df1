"""The JSON in which versions up to 1.5.0 stored a product's details. Only old drafts and the converter need it."""

from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from uuid import UUID

from store_manager.models.order_money import JsonValue

NO_DETAILS = "{}"


@dataclass
class ProductDetails(JsonValue):
    """The fields of the JSON. Each is also a column of `Product`; a new column does not belong here."""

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
