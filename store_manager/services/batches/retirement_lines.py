"""The lines of a batch of products that retire one.

Such a line plans with the product's version, so it retires nothing that a colleague has changed since its preview.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.errors import ProductNotFound, field_error
from store_manager.models.batches import LineOutcome
from store_manager.services.batches.kinds import Kind, find_products
from store_manager.services.batches.resources import refuse_changed_since_preview, require_free_values
from store_manager.services.catalogue import products
from store_manager.services.shop import locations
from store_manager.services.unique_values import lookups

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line

RETIRED_FIELD = "retired"


@dataclass(frozen=True)
class _Retirement:
    """What a line with the field `retired` says. It may only name its product by SKU."""

    retired: bool
    has_other_values: bool

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> _Retirement:
        return cls(values[RETIRED_FIELD], has_other_values=values.keys() != {"sku", RETIRED_FIELD})


def is_retirement(line: Line) -> bool:
    """Tell whether a given or recorded line retires its product."""
    return RETIRED_FIELD in line.given or RETIRED_FIELD in (line.before or {})


class RetirementKind(Kind):
    """Retirements of products."""

    def plan(self, lines: list[Line]) -> None:
        """Find the products to retire."""
        if not lines:
            return
        locations.require_everywhere()
        for line, product in zip(lines, find_products(lines), strict=True):
            retirement = _Retirement.of(line.given)
            if not retirement.retired or retirement.has_other_values:
                line.note_error(field_error(RETIRED_FIELD, "must be true, in a line without other values"))
            elif product is not None:
                line.product_id = product.product_id
                line.before = {RETIRED_FIELD: False, "version": product.version}
                line.after = {RETIRED_FIELD: True}
        refuse_changed_since_preview(lines)

    def preview(self, lines: list[Line]) -> None:
        """Tell that each line would retire its product."""
        for line in lines:
            line.outcome = LineOutcome.CHANGED

    def do(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Retire a product that still has the planned version."""
        try:
            products.retire(line.planned_id, (line.before or {})["version"])
        except ProductNotFound:  # unless an earlier call has retired it, a colleague has, and an undo must leave it
            return LineOutcome.CHANGED if line.was_tried else LineOutcome.UNCHANGED
        return LineOutcome.CHANGED

    def undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Put a retired product on sale again."""
        if lookups.find(products.PRODUCTS, line.planned_id) is not None:
            return LineOutcome.UNCHANGED
        locations.require_everywhere()
        products.restore(line.planned_id)
        return LineOutcome.CHANGED

    def check_undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Tell whether the product is still retired, and its codes are still free."""
        if line.product is not None:
            return LineOutcome.UNCHANGED
        locations.require_everywhere()
        require_free_values(products.PRODUCTS, products.PRODUCTS.read(line.planned_id))
        return LineOutcome.CHANGED
