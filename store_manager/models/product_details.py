"""A product's details as version 1.0.0 stores them: in one JSON text, the column `details_json`.

Every write keeps this text beside the typed columns, for servers of that version and for a rollback. Those servers
change only the text. So `copied_json` has the text as it was when the columns were last written, and while the two
differ, the text is the truth.
"""

from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any
from uuid import UUID

from store_manager.models.order_money import JsonValue

NO_DETAILS = "{}"
"""The `copied_json` of a plain product, whose `details_json` is null."""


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


DEFAULTS = vars(ProductDetails())
SETTABLE = tuple(name for name in DEFAULTS if name not in ("photo_id", "requested_claims"))
FIXED = ("unit", "price_per", "pack_of", "pack_units")
"""These never change, because stocks and orders count in them."""


def decode_details(text: str | None) -> dict[str, Any]:
    """Return the columns that a JSON text stands for."""
    details = vars(ProductDetails.decode(text or NO_DETAILS))
    details |= {name: details[name] or None for name in ("options", "barcodes", "requested_claims")}
    return details | {"option_names": list(details["options"] or ()) or None}


def encode_details(row: dict[str, Any]) -> dict[str, Any]:
    """Return the columns that are written together with the details of this row."""
    text = ProductDetails(**{name: row[name] for name in DEFAULTS}).encode()
    return {"details_json": text, "copied_json": text or NO_DETAILS, "option_names": list(row["options"] or ()) or None}
