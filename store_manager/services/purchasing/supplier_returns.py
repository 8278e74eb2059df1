"""Returns to a supplier without a purchase order. One is a consignment that is created with its step RETURN."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.errors import ConsignmentStateConflict, SupplierReturnNotFound
from store_manager.models.consignments import SUPPLIER_RETURN, ConsignmentRow, ConsignmentStatus, StepAction
from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import deliveries, purchases, steps
from store_manager.services.purchasing.costs import UsualCosts
from store_manager.services.purchasing.steps import ConsignmentKind, Item, Plan
from store_manager.services.shop import locations
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Sequence
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

SUPPLIER_RETURNS = ConsignmentKind(SUPPLIER_RETURN, "supplier return", "/supplier-returns", SupplierReturnNotFound)


def send_back(
    supplier_id: UUID,
    location: str | None,
    items: Sequence[Item],
    currency: str,
    *,
    key: IdempotencyKey | None = None,
    note: str | None = None,
    allow_short: bool = False,
) -> Consignment:
    """Take goods out of the stock, and expect their cost as a credit. The supplier and the products may be retired.

    An item without a cost takes that of a purchase order. With `allow_short`, reserved units may leave, too.
    Raises `StockShort`, `RequestInvalid`, `ReferenceInvalid`, `UpgradeUnfinished`, and as `ConsignmentKind.create`.
    """
    upgrades.require_finished("A return without a purchase order")

    def plan_draft() -> list[ConsignmentRow]:
        head = ConsignmentRow(destination=locations.resolve_allowed(location), note=note, currency=currency)
        supplier = suppliers.require_known(supplier_id)
        head = head.replace(supplier_id=supplier_id, supplier_name=supplier.name)
        return [head, *purchases.plan_lines(head, items, {}, UsualCosts(supplier), takes_retired=True)]

    def plan_return(draft: Consignment) -> Plan:
        units = {product_id: line.row.quantity for product_id, line in draft.lines.items()}
        named = [item.product_id for item in items]
        leaving = steps.plan_outflow(draft.head.destination, units, named, allow_short=allow_short)
        return Plan(
            StepAction.RETURN,
            ConsignmentStatus.CLOSED,
            draft.head.destination,
            [item.replace(value=draft.lines[item.product_id].row.value) for item in leaving],
            note,
            allow_short=allow_short,
            expects_credit=True,
        )

    return SUPPLIER_RETURNS.create(key, plan_draft, plan_return)


def recall(return_id: UUID, version: int | None = None, key: IdempotencyKey | None = None) -> Consignment:
    """Put the goods of a mistaken or refused return back into the stock. One that was recalled is returned as it is.

    Raises `ConsignmentStateConflict` while a bill credits it, `RequestInvalid`, and as `ConsignmentKind.advance`.
    """

    def plan(sent: Consignment) -> Plan | None:
        if sent.was_recalled:
            return None
        (delivery,) = deliveries.add_bills(sent.head.supplier_id, deliveries.list_of_consignment(sent))
        if delivery.bills:
            raise ConsignmentStateConflict(f"{delivery.bills[0].number} credits this return. Void that first.")
        left = [item for item in sent.steps[0].items if item.quantity]
        items = [ConsignmentRow(product_id=item.product_id, quantity=item.quantity, value=item.value) for item in left]
        return Plan(StepAction.RECALL, ConsignmentStatus.CLOSED, locations.resolve(sent.head.destination), items)

    return SUPPLIER_RETURNS.advance(return_id, version, key, plan)
