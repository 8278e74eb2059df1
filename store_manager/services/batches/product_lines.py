"""The lines of a batch that create or change products, with their stock, or set prices."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Any

from store_manager.errors import Conflict, FieldError, RequestInvalid
from store_manager.models.batches import CHANGED, REFUSED, UNCHANGED
from store_manager.models.exposure import changeable_columns, exposure_of
from store_manager.models.product_details import DEFAULTS, FIXED
from store_manager.models.products import Product
from store_manager.services.batches import new_products, stock_lines
from store_manager.services.batches.lines import Batch, Line, find_products, refuse_repeated
from store_manager.services.batches.resources import ResourceKind, changed_since_error, has_values, refuse_overtaken
from store_manager.services.catalogue import products, rules
from store_manager.services.stock import balances
from store_manager.services.stock.balances import UnitsChange

if TYPE_CHECKING:
    from store_manager.services.common.idempotency_keys import IdempotencyKey

STOCK_FIELDS = ("quantity", "initial_quantity", "counted_at")
"""The fields of a product's line that are about its stock."""

MAX_PRICE = exposure_of(Product.column("price")).limits["maximum"]


class ProductKind(ResourceKind):
    """New products, and new values for those whose SKU exists.

    A line that is done by itself writes the product first and its stock second; an undo goes the other way. After a
    crash between the two, the line has no outcome, and the next call finds which step is left.
    """

    resource = products.PRODUCTS
    named_by = "sku"
    required = ("name", "price")
    changeable = (*changeable_columns(Product), *FIXED)
    foreign = STOCK_FIELDS

    def check(self, line: Line, row: Any) -> None:
        """Complete the values of a line, and raise if they don't fit together."""
        super().check(line, row)
        line.given = rules.complete(line.given, is_new=row is None)
        values = {name: value for name, value in line.given.items() if name not in STOCK_FIELDS}
        product = (row or Product()).replace(**values)
        rules.check(product, row)
        if len(values) < len(line.given):
            balances.require_tracked(product)

    def _compare(self, line: Line, row: Any) -> None:
        """Note what differs. A first price ends an open price, because the till would ignore it otherwise."""
        super()._compare(line, row)
        is_unpriced = row.open_price and not row.price and not row.scale_code
        if is_unpriced and line.given.get("price") and "open_price" not in line.given:
            line.before, line.after = (
                {**(line.before or {}), "open_price": True},
                {**(line.after or {}), "open_price": False},
            )

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with its product, and with the product's stock."""
        super().plan(lines)
        possible = [line for line in lines if line.problem is None]
        initial = [line for line in possible if "initial_quantity" in line.given]
        counted = balances.find_many(line.planned_id for line in initial if line.before is not None)
        for line in initial:
            if line.planned_id not in counted:
                _note_units(line, UnitsChange(0, line.given["initial_quantity"]))
        for line, expected in stock_lines.preview_units([line for line in possible if "quantity" in line.given]):
            if line.before is None or expected.before != expected.after:
                _note_units(line, expected)

    def do_all(self, batch: Batch, lines: list[Line]) -> None:
        """Create the new products together, and then do the other lines one by one."""
        new, known = [line for line in lines if line.before is None], [one for one in lines if one.before is not None]
        super().do_all(batch, new_products.create_all(batch, new) + known)
        for line in new:
            if line.outcome == REFUSED:  # its draft and the stock of that draft stay, but are no product
                line.product_id = None

    def do(self, batch: Batch, line: Line) -> str:
        """Create or change the product, then count its stock."""
        outcome = super().do(batch, _without_stock(line))
        if "quantity" not in (line.after or {}):
            return outcome
        try:
            _note_units(line, stock_lines.change_units(batch, line))
        except Conflict:  # the stock has changed since the plan, and a refused line must change nothing
            if outcome != UNCHANGED:
                super().undo(batch, _without_stock(line))
            raise
        return CHANGED if outcome == UNCHANGED else outcome

    def create(self, line: Line, batch: Batch, key: IdempotencyKey) -> Product:
        """Create a product in the store's currency."""
        return products.create(line.after or {}, batch.currency, key)

    def undo(self, batch: Batch, line: Line) -> str:
        """Restore the former values and stock; retire a new product that nobody has changed, stocked or ordered."""
        if line.before is not None and "quantity" not in line.before:
            return super().undo(batch, line)
        product, own = self.find_created(line), _without_stock(line)
        if product is None:  # it was retired since, or never created
            return UNCHANGED
        if own.before is not None:
            if not (has_values(product, own.after or {}) or has_values(product, own.before)):
                raise changed_since_error()
            has_moved = stock_lines.undo_units(batch, line)
            outcome = super().undo(batch, own)
            return CHANGED if has_moved else outcome
        created = dict.fromkeys(self.changeable) | DEFAULTS | (own.after or {})
        if product.updated_at != product.created_at and not has_values(product, created):
            raise changed_since_error()
        has_moved = stock_lines.undo_units(batch, line, must_be_unused=True)
        # Once its units are gone, it is too late to refuse. A restoration brings back what a colleague has just edited.
        products.retire(product.product_id, None if has_moved else product.version)
        return CHANGED


def _note_units(line: Line, change: UnitsChange) -> None:
    line.after = (line.after or {}) | {"quantity": change.after}
    if line.before is not None:
        line.before["quantity"] = change.before


def _without_stock(line: Line) -> Line:
    def of_product(values: dict[str, Any] | None) -> dict[str, Any] | None:
        return values and {name: value for name, value in values.items() if name != "quantity"}

    return replace(line, before=of_product(line.before), after=of_product(line.after))


class PriceKind(ProductKind):
    """New prices for products that exist."""

    changeable = ("price",)

    def plan(self, lines: list[Line]) -> None:
        """Find the products and their present prices."""
        for line, product in zip(lines, find_products(lines), strict=True):
            if product is not None:
                self._compare(line, product)
            if line.given["price"] > MAX_PRICE:  # a percentage can lead there
                problem = FieldError("price", f"must be at most {MAX_PRICE}")
                line.note_error(RequestInvalid(f"A price can be at most {MAX_PRICE}.", [problem]))
        refuse_overtaken(lines)
        refuse_repeated(lines, lambda line: [line.product_id])
