"""The items of a line that brings in a purchase order or a delivery, and their products."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.errors import FieldError, ReferenceInvalid
from store_manager.models.batches import MAX_LINES
from store_manager.services.batches.kinds import ProductName, find_named
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from datetime import date
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.services.batches.lines import Line


@dataclass(frozen=True)
class GivenItem:
    """Units of a product that were ordered, or that a delivery brings."""

    product: Product
    quantity: int
    unit_cost: Decimal | None
    received: int
    """Of an order: the units that have arrived so far."""
    free: int
    """Of an order: how many of the received units cost nothing."""
    expires_on: date | None = None

    @property
    def product_id(self) -> UUID:
        """The id of its product."""
        product_id: UUID = self.product.product_id
        return product_id

    @property
    def has_cost(self) -> bool:
        """Whether the item or its product says what the units cost."""
        return any(cost is not None for cost in (self.unit_cost, self.product.cost, self.product.purchase_cost))


def find_products(lines: list[Line]) -> None:
    """Give each of these lines the products of its items, or note its problem."""
    names_by_line = [_list_names(line) for line in lines]
    all_names = [name for names in names_by_line for name in names]
    parts = (all_names[start : start + MAX_LINES] for start in range(0, len(all_names), MAX_LINES))
    all_found = (found for part in parts for found in find_named(part))
    for line, names in zip(lines, names_by_line, strict=True):
        found_by_item = [next(all_found) for _ in names]
        try:
            line.item_products = list(map(_require_one_product, names, found_by_item, strict=True))
        except ReferenceInvalid as error:
            line.note_error(error)


def find_products_again(line: Line) -> None:
    """Find the products of a line that an earlier call has planned. Raises `ReferenceInvalid`."""
    if line.was_tried:
        names = _list_names(line)
        line.item_products = list(map(_require_one_product, names, find_named(names), strict=True))


def list_items(line: Line) -> list[GivenItem]:
    """Return the items of a line whose products were found."""
    return [
        GivenItem(
            product,
            quantity=values["quantity"],
            unit_cost=values.get("unit_cost"),
            received=values.get("received") or 0,
            free=values.get("free") or 0,
            expires_on=values.get("expires_on"),
        )
        for values, product in zip(line.given["items"], line.item_products, strict=True)
    ]


def _list_names(line: Line) -> list[ProductName]:
    """Return how a line's items name their products. A line that is planned again names those that it has found."""
    names = [ProductName.of(values) for values in line.given["items"]]
    if not line.item_products:
        return names
    return [
        ProductName(product.product_id, product.sku, name.barcode)
        for name, product in zip(names, line.item_products, strict=True)
    ]


def _require_one_product(name: ProductName, found: list[Product]) -> Product:
    """Return the product that an item names. Raises `ReferenceInvalid` unless there is exactly one, with a stock."""
    if len(found) != 1:
        shown = name.sku or name.barcode or name.product_id
        problem = FieldError("sku", f"must name one product that is on sale: {shown}")
        raise ReferenceInvalid(f"There is no product {shown}, or the item names several.", [problem])
    [product] = found
    balances.require_tracked(product)
    return product
