"""The fields for the details of a product, where the type of a column does not say enough."""

from __future__ import annotations

from copy import copy
from typing import Any

from flask_restx import fields as restx

from store_manager.controllers.catalogue.facets import name_field
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.http.column_types import MapField, field_of
from store_manager.http.fields import IdField, ObjectField, TextField
from store_manager.http.pagination import named_entries
from store_manager.http.representations import Fields, fields_on_create, given_field
from store_manager.models import Product
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.exposure import RARELY_SET, exposure_of
from store_manager.models.products import BY_LOCATION, DETAIL_DEFAULTS, FIXED, MAX_TAGS
from store_manager.services.shop.facets import TAG
from store_manager.services.text import normalization, tag_lists

MAX_BARCODES = 20
MAX_OPTIONS = 10


class OptionsField(ObjectField):
    """The options of a variant: texts by name."""

    expects = f'an object with 1 to {MAX_OPTIONS} different names, such as {{"Size": "M"}}'
    _TEXT = TextField(limits={"minLength": 1, "maxLength": 200, "format": "code"})

    def convert(self, given: Any) -> Any:
        """Return the options without spaces around their names and values."""
        if isinstance(given, dict) and 1 <= len(given) <= MAX_OPTIONS:
            options = {self._TEXT.read(name): self._TEXT.read(value) for name, value in given.items()}
            if len(set(map(normalization.normalize_code, options))) == len(given):
                return options
        return super().convert(given)


class ByLocationField(MapField):
    """A value of 0 or more for each of some locations, by their codes."""

    expects = 'an object with the codes of locations, such as {"main": 10}'

    def __init__(self, column: Any, **options: Any) -> None:
        super().__init__(column, **options)
        self.parts = [LocationField(), field_of(column.value_col, limits={"minimum": 0, "maximum": MAX_QUANTITY})]

    def convert(self, given: Any) -> Any:
        """Return the values, or None if there are none."""
        return super().convert(given) or None


# As it is typed: products of version 0.1.0 may differ by a space alone.
_SKU = given_field(Product.column("sku"), required=False, nullable=False, format=None, maxLength=100)
NAMED_PRODUCTS: Fields = {
    "sku": _SKU,
    "skus": named_entries(_SKU, "SKUs"),
    "ids": named_entries(IdField(), "product ids"),
}
"""The filters by which a list is limited to some products."""


class _DetailList(restx.List):
    def schema(self) -> dict[str, Any]:
        """Return the list as Swagger documents it."""
        return {**super().schema(), "x-nullable": True, **RARELY_SET}


class _TagList(_DetailList):
    join_in_tables = staticmethod(tag_lists.join)


def _field_of(name: str) -> restx.Raw:
    """Return the field of a detail. It takes null unless its column has a default."""
    column = Product.column(name)
    mark = exposure_of(column)
    if name == "barcodes":
        item = given_field(Product.column("barcode"))
        item.attribute = None
        return _DetailList(item, max_items=MAX_BARCODES, nullable=True, description=mark.description)
    if name == "tags":
        return _TagList(
            name_field(TAG, "A tag, without a semicolon", "Autumn"),
            max_items=MAX_TAGS,
            nullable=True,
            description=mark.description,
        )
    marked: dict[str, Any] = {"description": mark.description, "example": mark.example, "limits": mark.limits}
    if name == "options":
        return OptionsField(nullable=True, **marked)
    if name in BY_LOCATION:
        return ByLocationField(column, nullable=True, **marked)
    return field_of(column, nullable=not column.has_default, **marked)


_FIELDS = {name: _field_of(name) for name in DETAIL_DEFAULTS}
DETAILS: Fields = {name: _FIELDS[name] for name in fields_on_create(Product) if name in _FIELDS}
"""The details that callers may give for a new product."""
CHANGEABLE_DETAILS: Fields = {name: field for name, field in DETAILS.items() if name not in FIXED}


def shown_details(*only: str, under: str = "", only_with: str = "has_details", required: bool = False) -> Fields:
    """Return response fields for these details, by default for all. `under` is the attribute that has them.

    A response omits them if its attribute `only_with` is false. If they are `required`, it then has their defaults.
    """
    shown = {name: copy(_FIELDS[name]) for name in only or _FIELDS}
    for name, field in shown.items():
        field.attribute = f"{under}.{name}" if under else name
        field.only_with = only_with
        field.required = required
        field.otherwise = DETAIL_DEFAULTS[name]
    return shown
