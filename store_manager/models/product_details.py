"""A product's details as version 1.0.0 stores them: in one JSON text, the column `details_json`.

Every write keeps this text beside the typed columns, for servers of that version and for a rollback. Those servers
change only the text. So `copied_json` has the text as it was when the columns were last written, and while the two
differ, the text is the truth.
"""

from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, Self
from uuid import UUID

from cassandra.cqlengine import columns

from store_manager.models.base import UniqueModel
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
"""The columns that the JSON has too, with the values that it leaves out."""

COPIED = (*DEFAULTS, "option_names")
"""The columns that follow from the JSON."""


class WithJsonCopy(UniqueModel):
    """The base of `Product`, which keeps the JSON and the columns alike. `Product` declares these columns itself."""

    __abstract__ = True

    details_json: columns.Text
    copied_json: columns.Text

    def __init__(self, **values: Any) -> None:
        if text := values.get("details_json"):
            values = decode_details(text) | values
        super().__init__(**values)
        self.__dict__.update(encode_details(self.__dict__))

    @classmethod
    def from_row(cls, row: dict[str, Any]) -> Self:
        """Return a stored product. If its columns are outdated, its attributes come from the JSON."""
        product = super().from_row(row)
        if "details_json" in product.__dict__ and product.has_outdated_columns:
            product.__dict__.update(decode_details(product.details_json))
        return product

    @property
    def has_outdated_columns(self) -> bool:
        """Whether a server of 1.0.0 has written the details after the stored columns. The attributes are current."""
        return vars(self).get("copied_json") != (self.details_json or NO_DETAILS)

    def list_outdated_columns(self) -> list[str]:
        """Return the stored columns that may differ from the JSON."""
        if not self.has_outdated_columns:
            return []
        if self.copied_json is None:  # they were never copied, so all of them are null
            return [name for name in COPIED if getattr(self, name) is not None]
        return list(COPIED)

    def add_json_copy(self, changes: dict[str, Any]) -> tuple[dict[str, Any], list[str]]:
        """Return these changes with the JSON that they need, and the stored columns that are outdated.

        A write of both leaves current columns, also after a server of 1.0.0 has written the product.
        """
        outdated = self.list_outdated_columns()
        if not outdated and DEFAULTS.keys().isdisjoint(changes):
            return changes, outdated
        # If the caller has written a detail since it read the product, only the attribute shows it.
        if encode_details(vars(self))["details_json"] != self.details_json:
            outdated.append("details_json")
        return changes | encode_details(vars(self) | changes), outdated


def decode_details(text: str | None) -> dict[str, Any]:
    """Return the columns that a JSON text stands for."""
    details = vars(ProductDetails.decode(text or NO_DETAILS))
    details |= {name: details[name] or None for name in ("options", "barcodes", "requested_claims")}
    return details | {"option_names": list(details["options"] or ()) or None}


def encode_details(row: dict[str, Any]) -> dict[str, Any]:
    """Return the columns that are written together with the details of this row."""
    text = ProductDetails(**{name: row[name] for name in DEFAULTS}).encode()
    return {"details_json": text, "copied_json": text or NO_DETAILS, "option_names": list(row["options"] or ()) or None}
