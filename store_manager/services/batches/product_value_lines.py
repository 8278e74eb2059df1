"""The lines of a batch that set some values of products that exist, such as their prices."""

from __future__ import annotations

from abc import abstractmethod
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.errors import FieldError, RequestInvalid
from store_manager.models.batches import LineOutcome
from store_manager.models.exposure import exposure_of
from store_manager.models.products import Product
from store_manager.services.batches import resources, waves
from store_manager.services.batches.kinds import Batch, Kind, find_products, refuse_repeated
from store_manager.services.batches.lines import VALUES
from store_manager.services.catalogue.products import PRODUCTS, prepare_change
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from collections.abc import Mapping
    from decimal import Decimal

    from store_manager.services.batches.lines import Line

MAX_PRICE = exposure_of(Product.column("price")).limits["maximum"]


class ProductValuesKind(Kind):
    """New values for products that exist. It creates none, and touches no stock."""

    def plan(self, lines: list[Line]) -> None:
        """Find the products and their present values."""
        for line, product in zip(lines, find_products(lines), strict=True):
            if product is not None:
                line.product_id, line.product = product.product_id, product
                self.compare(line, product)
            self.check(line)
        resources.refuse_changed_since_preview(lines)
        refuse_repeated(lines, lambda line: [line.product_id])

    @abstractmethod
    def compare(self, line: Line, product: Product) -> None:
        """Note which values of its product a line changes."""

    def check(self, line: Line) -> None:
        """Note a problem if a value is wrong for any product."""

    def preview(self, lines: list[Line]) -> None:
        """Tell which lines change something."""
        for line in lines:
            line.outcome = LineOutcome.CHANGED if line.after else LineOutcome.UNCHANGED

    def prepare(self, batch: Batch, lines: list[Line]) -> None:  # noqa: ARG002 - as other kinds
        """Prepare the new values."""
        waves.prepare_each(lines, prepare_values)

    def do(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Set the new values."""
        return resources.change_values(PRODUCTS, line)

    def undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Restore the former values."""
        return resources.restore_values(PRODUCTS, line)


@dataclass(frozen=True)
class _GivenPrices:
    """The new price of a product. A line of `runs.reprice` also has those that locations have of their own."""

    price: Decimal
    by_location: Mapping[str, Decimal]

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> _GivenPrices:
        return cls(values["price"], values.get("prices", {}))

    @property
    def by_column(self) -> dict[str, object]:
        """The values for the product."""
        return {"price": self.price, "prices": self.by_location} if self.by_location else {"price": self.price}


class PriceKind(ProductValuesKind):
    """New prices."""

    def compare(self, line: Line, product: Product) -> None:
        """Note whether the prices differ. Raises `OperationNotAllowed`."""
        locations.require_everywhere()
        prices = _GivenPrices.of(line.given)
        resources.compare_values(PRODUCTS, line, product, prices.by_column)
        end_open_price(line, product, prices.price)

    def check(self, line: Line) -> None:
        """Refuse a price that is too high: a percentage can lead there."""
        prices = _GivenPrices.of(line.given)
        if max([prices.price, *prices.by_location.values()]) > MAX_PRICE:
            problem = FieldError("price", f"must be at most {MAX_PRICE}")
            line.note_error(RequestInvalid(f"A price can be at most {MAX_PRICE}.", [problem]))


def prepare_values(line: Line) -> None:
    """Prepare the write of a line's new values, on the version that its plan has read."""
    if line.product is not None and line.after and (change := prepare_change(line.product, line.after)):
        line.prepared[VALUES] = change


def end_open_price(line: Line, product: Product, new_price: Decimal | None) -> None:
    """Let a line that gives a first price end the open price, because the till would ignore the price otherwise."""
    is_unpriced = product.open_price and not product.price and not product.scale_code
    if is_unpriced and new_price:
        line.before = {**(line.before or {}), "open_price": True}
        line.after = {**(line.after or {}), "open_price": False}
