"""The lines of a batch that create or change suppliers, or say from whom and how a product is bought."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager.dao import suppliers as supplier_rows
from store_manager.errors import Conflict
from store_manager.models.batches import LineOutcome
from store_manager.models.consignments import PURCHASE_ORDER
from store_manager.services.batches.kinds import NAMES, Batch, Kind, refuse_repeated
from store_manager.services.batches.product_value_lines import ProductValuesKind
from store_manager.services.batches.resources import (
    changed_since_error,
    compare_values,
    has_values,
    refuse_changed_since_preview,
)
from store_manager.services.catalogue import suppliers
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.purchasing import queries
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.shop import locations
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from typing import Any

    from store_manager.models.products import Product
    from store_manager.models.suppliers import Supplier
    from store_manager.services.batches.lines import Line

DETAILS = ("contact", "email", "phone", "address", "lead_days")
"""What a line can say of a supplier."""

OFFER = ("supplier_sku", "purchase_cost", "pack_size")
"""What a line can say of how its product is bought."""


def is_offer(given: dict[str, Any]) -> bool:
    """Tell whether a line names a product."""
    return any(given.get(name) is not None for name in NAMES)


def is_offer_line(line: Line) -> bool:
    """Tell whether a given or recorded line is about a product."""
    return line.product_id is not None or is_offer(line.given)


class OfferKind(ProductValuesKind):
    """From whom and how products are bought. An offer makes its supplier that of a product."""

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with its product."""
        upgrades.TO_1_1.require_finished("A supplier")
        locations.require_everywhere()
        super().plan(lines)

    def compare(self, line: Line, product: Product) -> None:
        """Note what differs. What a line leaves out ends with the former supplier."""
        name = line.given["supplier"]
        is_same = not product.supplier or suppliers.id_of(product.supplier) == suppliers.id_of(name)
        supplier = None if is_same else suppliers.find_named([name]).get(name)
        if not (is_same or (supplier and suppliers.has_name(supplier, product.supplier))):
            line.given = dict.fromkeys(OFFER) | line.given
        compare_values(PRODUCTS, line, product, ("supplier", *OFFER))


class SupplierKind(Kind):
    """New suppliers, and new values for those whose name exists."""

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with its supplier."""
        upgrades.TO_1_1.require_finished("A supplier")
        found = suppliers.find_named(line.given["supplier"] for line in lines)
        for line in lines:
            _plan_supplier(line, found.get(line.given["supplier"]))
        refuse_changed_since_preview(lines)
        refuse_repeated(lines, lambda line: [line.planned_id])

    def preview(self, lines: list[Line]) -> None:
        """Tell what each line would do."""
        for line in lines:
            line.outcome = (
                LineOutcome.CREATED
                if line.before is None
                else LineOutcome.CHANGED
                if line.before
                else LineOutcome.UNCHANGED
            )

    def do(self, batch: Batch, line: Line) -> str:
        """Create or change a supplier."""
        if line.before is None:
            key = IdempotencyKey(batch.operation_id_of(line), batch.head.request_digest, timedelta(0))
            suppliers.create(_new_values(line), key)
            return LineOutcome.CREATED
        has_changed = bool(line.before) and (_replace(line, line.before, _new_values(line)) or line.was_tried)
        return LineOutcome.CHANGED if has_changed else LineOutcome.UNCHANGED

    def undo(self, batch: Batch, line: Line) -> str:
        """Restore the former values. Retire a new supplier that nobody has changed or ordered from."""
        if line.before is not None:
            return LineOutcome.CHANGED if _replace(line, _new_values(line), line.before) else LineOutcome.UNCHANGED
        supplier = supplier_rows.find(line.planned_id, serial=True)
        if supplier is None or supplier.retired_at or supplier.request_id != batch.operation_id_of(line):
            return LineOutcome.UNCHANGED
        if not has_values(supplier, dict.fromkeys(("contact", "email", "phone", "address")) | _new_values(line)):
            raise changed_since_error()
        if queries.find_page(PURCHASE_ORDER, limit=1, supplier_id=supplier.supplier_id).items:
            raise Conflict("The shop has ordered from this supplier; nothing was changed.")
        suppliers.retire(supplier.supplier_id, supplier.version)
        return LineOutcome.CHANGED


def _plan_supplier(line: Line, supplier: Supplier | None) -> None:
    name = line.given["supplier"]
    values = {field: line.given[field] for field in DETAILS if field in line.given}
    if supplier is None or supplier.retired_at:
        line.before, values = None, {"name": name, **values}
    else:
        values = {field: value for field, value in values.items() if getattr(supplier, field) != value}
        line.before = {field: getattr(supplier, field) for field in values}
    line.after = {"supplier_id": str(supplier.supplier_id if supplier else suppliers.id_of(name)), **values}


def _new_values(line: Line) -> dict[str, Any]:
    return {name: value for name, value in (line.after or {}).items() if name != "supplier_id"}


def _replace(line: Line, before: dict[str, Any], after: dict[str, Any]) -> bool:
    """Change a supplier's values; return False if it has the new ones. Raises `VersionStale` if it has others."""
    supplier = suppliers.get(line.planned_id)
    if has_values(supplier, after):
        return False
    if not has_values(supplier, before):
        raise changed_since_error()
    suppliers.change(supplier.supplier_id, after, supplier.version)
    return True
