"""The lines of a batch of products that retire one.

Such a line plans with the product's version, so it retires nothing that a colleague has changed since its preview.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.errors import ProductNotFound, field_error
from store_manager.models.batches import CHANGED, UNCHANGED
from store_manager.services.batches.kinds import find_products, refuse_repeated
from store_manager.services.batches.product_lines import ProductKind
from store_manager.services.batches.resources import refuse_changed_since_preview
from store_manager.services.catalogue import products
from store_manager.services.common import upgrades

if TYPE_CHECKING:
    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line

RETIRED_FIELD = "retired"


class ProductWithRetirementKind(ProductKind):
    """New products, new values for those that exist, and retirements."""

    def plan(self, lines: list[Line]) -> None:
        """Find the products to retire, and plan the other lines. Raises `UpgradeUnfinished`."""
        retiring = [line for line in lines if RETIRED_FIELD in line.given]
        if retiring:
            upgrades.TO_1_1.require_finished("Retiring by a batch")  # a server of 1.0.0 could not resume or undo it
            for line, product in zip(retiring, find_products(retiring), strict=True):
                if not line.given[RETIRED_FIELD] or line.given.keys() != {"sku", RETIRED_FIELD}:
                    line.note_error(field_error(RETIRED_FIELD, "must be true, in a line without other values"))
                elif product is not None:
                    line.product_id = product.product_id
                    line.before, line.after = {RETIRED_FIELD: False, "version": product.version}, {RETIRED_FIELD: True}
            refuse_changed_since_preview(retiring)
        super().plan([line for line in lines if RETIRED_FIELD not in line.given])
        refuse_repeated(lines, lambda line: [line.planned_id])

    def do(self, batch: Batch, line: Line) -> str:
        """Retire a product that still has the planned version."""
        if not (line.before and RETIRED_FIELD in line.before):
            return super().do(batch, line)
        try:
            products.retire(line.planned_id, line.before["version"])
        except ProductNotFound:  # unless an earlier call has retired it, a colleague has, and an undo must leave it
            return CHANGED if line.was_tried else UNCHANGED
        return CHANGED

    def undo(self, batch: Batch, line: Line) -> str:
        """Put a retired product on sale again."""
        if not (line.before and RETIRED_FIELD in line.before):
            return super().undo(batch, line)
        if self.resource.find(line.planned_id) is not None:
            return UNCHANGED
        products.restore(line.planned_id)
        return CHANGED
