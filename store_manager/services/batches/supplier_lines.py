"""The lines of a batch that create or change suppliers, or say from whom and how a product is bought."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from store_manager.dao import suppliers as supplier_rows
from store_manager.errors import Conflict, FieldError, RequestInvalid
from store_manager.models.batches import LineOutcome
from store_manager.models.consignments import PURCHASE_ORDER
from store_manager.services.batches.kinds import Batch, Kind, ProductName, RoutedKind, refuse_repeated
from store_manager.services.batches.product_value_lines import ProductValuesKind
from store_manager.services.batches.resources import (
    changed_since_error,
    compare_values,
    has_values,
    needs_change,
    refuse_changed_since_preview,
)
from store_manager.services.catalogue import suppliers
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.purchasing import queries
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from store_manager.models.products import Product
    from store_manager.models.suppliers import Supplier
    from store_manager.services.batches.lines import Line

DETAILS = ("contact", "email", "phone", "address", "lead_days")
"""What a line can say of a supplier."""

OFFER = ("supplier_sku", "purchase_cost", "pack_size")
"""What a line can say of how its product is bought."""


@dataclass(frozen=True)
class SupplierLine:
    """What a line says of a supplier, or of one of its products.

    `details` and `offer` have values by column. A column that is left out stays as it is, and None clears it.
    """

    supplier: str
    """The supplier's name."""
    details: Mapping[str, object]
    """For the supplier."""
    offer: Mapping[str, object]
    """For the product."""
    is_offer: bool
    """Whether the line names a product."""

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> SupplierLine:
        """Read the checked values of a line."""
        return cls(
            supplier=values["supplier"],
            details={column: values[column] for column in DETAILS if column in values},
            offer={column: values[column] for column in OFFER if column in values},
            is_offer=_names_product(values),
        )


def _names_product(values: Mapping[str, Any]) -> bool:
    return bool(ProductName.of(values).list_given())


def require_one_subject(lines: Sequence[SupplierLine]) -> None:
    """Raise `RequestInvalid` if an offer has a supplier's details, or if another line has the values of an offer."""
    errors = []
    for number, line in enumerate(lines):
        if line.is_offer:
            errors += [FieldError(f"lines[{number}].{name}", "needs a line without a product") for name in line.details]
        else:
            errors += [FieldError(f"lines[{number}].{name}", "needs a product") for name in line.offer]
    if errors:
        raise RequestInvalid("A line is either about a supplier or about one of its products.", errors)


def _is_offer(line: Line) -> bool:
    """Tell whether a given or recorded line is about a product."""
    return line.product_id is not None or _names_product(line.given)


class SupplierOrOfferKind(RoutedKind):
    """A line that names a product is an offer. Any other line is about the supplier itself."""

    def __init__(self) -> None:
        super().__init__(_is_offer, OfferKind(), otherwise=SupplierKind())

    def plan(self, lines: list[Line]) -> None:
        """Plan the offers, and then the suppliers. Raises `OperationNotAllowed`."""
        locations.require_everywhere()
        super().plan(lines)


class OfferKind(ProductValuesKind):
    """From whom and how products are bought. An offer makes its supplier that of a product."""

    def compare(self, line: Line, product: Product) -> None:
        """Note what differs. What a line leaves out ends with the former supplier."""
        given = SupplierLine.of(line.given)
        cleared = dict.fromkeys(OFFER) if _has_other_supplier(product, given.supplier) else {}
        compare_values(PRODUCTS, line, product, {"supplier": given.supplier, **cleared, **given.offer})


def _has_other_supplier(product: Product, name: str) -> bool:
    """Tell whether a product has a supplier, and not the one that has or had this name."""
    if not product.supplier or suppliers.id_of(product.supplier) == suppliers.id_of(name):
        return False
    supplier = suppliers.find_named([name]).get(name)
    return supplier is None or not suppliers.has_name(supplier, product.supplier)


class SupplierKind(Kind):
    """New suppliers, and new values for those whose name exists."""

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with its supplier."""
        given_lines = [SupplierLine.of(line.given) for line in lines]
        found = suppliers.find_named(given.supplier for given in given_lines)
        for line, given in zip(lines, given_lines, strict=True):
            _plan_supplier(line, given, found.get(given.supplier))
        refuse_changed_since_preview(lines)
        refuse_repeated(lines, lambda line: [line.planned_id])

    def preview(self, lines: list[Line]) -> None:
        """Tell what each line would do."""
        for line in lines:
            if line.before is None:
                line.outcome = LineOutcome.CREATED
            else:
                line.outcome = LineOutcome.CHANGED if line.before else LineOutcome.UNCHANGED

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
        supplier = _find_unused(batch, line)
        if supplier is None:
            return LineOutcome.UNCHANGED
        suppliers.retire(supplier.supplier_id, supplier.version)
        return LineOutcome.CHANGED

    def check_undo(self, batch: Batch, line: Line) -> str:
        """Tell whether the supplier is still as the line has left it."""
        if line.before is None:
            would_change = _find_unused(batch, line) is not None
        else:
            would_change = needs_change(suppliers.get(line.planned_id), _new_values(line), line.before)
        return LineOutcome.CHANGED if would_change else LineOutcome.UNCHANGED


def _find_unused(batch: Batch, line: Line) -> Supplier | None:
    """Return the supplier that a line has created, unless it is retired. Raises if others have changed or used it."""
    supplier = supplier_rows.find(line.planned_id, serial=True)
    if supplier is None or supplier.retired_at or supplier.request_id != batch.operation_id_of(line):
        return None
    if not has_values(supplier, dict.fromkeys(("contact", "email", "phone", "address")) | _new_values(line)):
        raise changed_since_error()
    if queries.find_page(PURCHASE_ORDER, limit=1, supplier_id=supplier.supplier_id).items:
        raise Conflict("The shop has ordered from this supplier; nothing was changed.")
    return supplier


def _plan_supplier(line: Line, given: SupplierLine, supplier: Supplier | None) -> None:
    """Note the details that a line changes. It creates a supplier that is unknown or retired."""
    if supplier is None or supplier.retired_at:
        values = {"name": given.supplier, **given.details}
        line.before = None
    else:
        values = {column: value for column, value in given.details.items() if getattr(supplier, column) != value}
        line.before = {column: getattr(supplier, column) for column in values}
    supplier_id = supplier.supplier_id if supplier else suppliers.id_of(given.supplier)
    line.after = {"supplier_id": str(supplier_id), **values}


def _new_values(line: Line) -> dict[str, Any]:
    return {name: value for name, value in (line.after or {}).items() if name != "supplier_id"}


def _replace(line: Line, before: dict[str, Any], after: dict[str, Any]) -> bool:
    """Change a supplier's values; return False if it has the new ones. Raises `VersionStale` if it has others."""
    supplier = suppliers.get(line.planned_id)
    if not needs_change(supplier, before, after):
        return False
    suppliers.change(supplier.supplier_id, after, supplier.version)
    return True
