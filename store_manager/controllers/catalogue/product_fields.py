"""The fields for the details of a product (`store_manager.models.product_details`)."""

from __future__ import annotations

from copy import copy
from typing import Any

from flask_restx import fields as restx

from store_manager.http.fields import (
    CostField,
    FlagField,
    IdField,
    MoneyField,
    ObjectField,
    TextField,
    TimeField,
    WholeField,
)
from store_manager.http.representations import Fields, given_field
from store_manager.models import Product
from store_manager.models.exposure import RARELY_SET, exposure_of
from store_manager.models.product_details import FIXED, UNITS, USUAL_PRICE_PER
from store_manager.services.common import texts

MAX_BARCODES = 20
MAX_OPTIONS = 10

_NAME: dict[str, Any] = {"minLength": 1, "maxLength": 200, "format": "code"}
_PRICE = exposure_of(Product.column("price")).limits


class OptionsField(ObjectField):
    """The options of a variant: texts by name."""

    expects = f'an object with 1 to {MAX_OPTIONS} different names, such as {{"Size": "M"}}'
    _TEXT = TextField(limits=_NAME)

    def convert(self, given: Any) -> Any:
        """Return the options without spaces around their names and values."""
        if isinstance(given, dict) and 1 <= len(given) <= MAX_OPTIONS:
            options = {self._TEXT.read(name): self._TEXT.read(value) for name, value in given.items()}
            if len(set(map(texts.identity_of, options))) == len(given):
                return options
        return super().convert(given)


class _BarcodeList(restx.List):
    def schema(self) -> dict[str, Any]:
        """Return the list as Swagger documents it."""
        return {**super().schema(), "x-nullable": True, **RARELY_SET}


def _rare(description: str, example: Any = None, *, nullable: bool = True, **limits: Any) -> dict[str, Any]:
    return {"description": description, "example": example, "nullable": nullable, "limits": limits | RARELY_SET}


DETAILS: Fields = {
    "family": TextField(**_rare("The name that the variants of one article share", "T-shirt", **_NAME)),
    "options": OptionsField(**_rare("The options that distinguish this variant in its family", {"Size": "M"})),
    "unit": TextField(**_rare("What its quantities count; null for pieces", "g", enum=list(UNITS))),
    "price_per": WholeField(
        **_rare(
            f"How many units the price and the cost are for; with a `unit`, {USUAL_PRICE_PER} by default",
            USUAL_PRICE_PER,
            nullable=False,
            minimum=1,
            maximum=1_000_000,
        )
    ),
    "tracked": FlagField(**_rare("False for an item without stock, such as a service", nullable=False)),
    "open_price": FlagField(**_rare("True if each sale names the `unit_price`, which a clerk may do", nullable=False)),
    "barcodes": _BarcodeList(
        given_field(Product.column("barcode")), max_items=MAX_BARCODES, nullable=True, description="Its other barcodes"
    ),
    "scale_code": TextField(
        **_rare("The digits that begin its scale labels", "2100042", format="code", pattern="^2[0-9]{5,6}$")
    ),
    "cost": CostField(**_rare("What the shop pays for it, without taxes", "12.50", **_PRICE)),
    "supplier": TextField(**_rare("The name of its supplier", "Acme", **_NAME)),
    "sale_price": MoneyField(**_rare("Replaces `price` from `sale_from` until `sale_until`", "24.99", **_PRICE)),
    "sale_from": TimeField(**_rare("When the sale price begins; null for at once")),
    "sale_until": TimeField(**_rare("When the regular price applies again; null for never")),
}
DETAILS["barcodes"].container.attribute = None
CHANGEABLE_DETAILS = {name: field for name, field in DETAILS.items() if name not in FIXED}

_SHOWN = DETAILS | {"photo_id": IdField(description="Changes with each new photo; null without one", nullable=True)}


def shown_details(*only: str, under: str = "details") -> Fields:
    """Return response fields for the details in this attribute. A response omits them where the attribute is None."""
    shown = {name: copy(_SHOWN[name]) for name in only or _SHOWN}
    for name, field in shown.items():
        field.attribute, field.only_with = f"{under}.{name}", under
    return shown
