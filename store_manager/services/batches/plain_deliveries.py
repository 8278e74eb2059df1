"""Records what a batch of adjustments has received for the pages and the bills of its suppliers.

It is written after the lines, and before their outcomes. So after a crash the lines are `unknown`, and the repeated
request writes it. A batch from before the upgrade has no action, and is not recorded.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.dao import plain_deliveries as plain_delivery_rows
from store_manager.dao import products as product_rows
from store_manager.dao import suppliers as supplier_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, field_error
from store_manager.models.batches import ADJUSTMENTS, LineOutcome
from store_manager.models.plain_deliveries import DeliveredLine, PlainDelivery
from store_manager.models.stocks import MovementReason
from store_manager.services.batches.arrived_lines import ARRIVED_AS, Billing, has_arrived
from store_manager.services.batches.stock_lines import movement_id_of
from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import deliveries
from store_manager.services.stock.lots import at_unit_cost
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from store_manager.models.products import Product
    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line

_NOT_RECORDED = "The stock has changed, but its supplier's deliveries may not show that yet. Send the request again."


def require_suppliers(lines: Sequence[Mapping[str, Any]]) -> None:
    """Raise `RequestInvalid` if a line names an unknown supplier, or is no delivery. Raises `UpgradeUnfinished`."""
    known = set[UUID]()
    for number, line in enumerate(lines):
        supplier_id, param = line.get("supplier_id"), f"lines[{number}].supplier_id"
        if supplier_id and (line["reason"] != MovementReason.RECEIVED or line.get(ARRIVED_AS)):
            raise field_error(param, "is only for units that are RECEIVED now")
        if supplier_id and supplier_id not in known:
            upgrades.require_finished("The supplier of a delivery")
            supplier = supplier_rows.find(supplier_id)
            if supplier is None or supplier.alias_of:
                raise field_error(param, "names no supplier")
            known.add(supplier_id)


def note_received(batch: Batch, todo: list[Line]) -> None:
    """Record the received lines for the supplier that they name, or else for that of each product.

    If that fails, the lines that this call has done become `unknown`.
    """
    if not _is_recorded(batch):
        return
    received = [line for line in batch.lines if _is_received(line)]
    try:
        plain_delivery_rows.insert(_build_rows(batch, received) if received else [])
    except DatabaseUnavailable, OutcomeUnknown:
        for line in filter(_is_received, todo):
            line.outcome = LineOutcome.UNKNOWN
            line.note_error(OutcomeUnknown(_NOT_RECORDED))


def note_undone(batch: Batch, todo: list[Line]) -> None:
    """Take the lines that this call has undone off their deliveries. If that fails, their undo becomes `unknown`."""
    undone = [line for line in todo if line.taken_back == LineOutcome.CHANGED and not has_arrived(line)]
    if not (undone and _is_recorded(batch)):
        return
    try:
        plain_delivery_rows.set_undone([movement_id_of(batch, line) for line in undone], batch.head.created_at)
    except DatabaseUnavailable, OutcomeUnknown:
        for line in undone:
            line.taken_back = LineOutcome.UNKNOWN
            line.note_error(OutcomeUnknown(_NOT_RECORDED))


def _is_recorded(batch: Batch) -> bool:
    return batch.head.kind == ADJUSTMENTS and batch.head.action_id is not None


def _is_received(line: Line) -> bool:
    is_done = line.outcome == LineOutcome.CHANGED
    return is_done and line.given.get("reason") == MovementReason.RECEIVED and not has_arrived(line)


def _build_rows(batch: Batch, lines: list[Line]) -> list[PlainDelivery]:
    head = batch.head
    products = {line.planned_id: line.product for line in lines if line.product}
    products |= product_rows.find_many({line.planned_id for line in lines} - products.keys())
    names = {products[line.planned_id].supplier for line in lines if not line.given.get("supplier_id")} - {None}
    known = {name: supplier.supplier_id for name, supplier in suppliers.find_named(names).items()}
    by_supplier = defaultdict[UUID, list[DeliveredLine]](list)
    for line in lines:
        product = products[line.planned_id]
        own_id = product.supplier and known.get(product.supplier, suppliers.id_of(product.supplier))
        if supplier_id := line.given.get("supplier_id") or own_id:
            by_supplier[supplier_id].append(_describe(batch, line, product))
    return [
        PlainDelivery(
            supplier_id=supplier_id,
            position=deliveries.position_of_action(head.action_id, head.created_at.date()),
            batch_id=head.batch_id,
            made_at=head.created_at,
            reference=head.reference,
            lines=[tuple(line) for line in delivered],
        )
        for supplier_id, delivered in by_supplier.items()
    ]


def _describe(batch: Batch, line: Line, product: Product) -> DeliveredLine:
    """Return a line at the cost that it names, or else at its product's usual cost, as an estimate."""
    billing = Billing.of(line.given)
    costs = (billing.unit_cost, product.purchase_cost, product.cost)
    unit_cost = next((cost for cost in costs if cost is not None), None)
    value = None if unit_cost is None else at_unit_cost(product, billing.delta, unit_cost)
    is_estimated = billing.unit_cost is None
    return DeliveredLine(
        movement_id_of(batch, line), product.product_id, line.location, billing.delta, value, is_estimated
    )
