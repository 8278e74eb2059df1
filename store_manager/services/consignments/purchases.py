"""Purchase orders: goods are ordered from a supplier, arrive in parts at their cost, and may go back."""

from __future__ import annotations

from fractions import Fraction
from typing import TYPE_CHECKING, Any

from store_manager import money
from store_manager.errors import PurchaseOrderNotFound, TooManyUnits, field_error
from store_manager.models.consignments import (
    ARRIVAL,
    CLOSED,
    CLOSING,
    DISPATCH,
    DRAFT,
    PURCHASE_ORDER,
    RETURN,
    SENT,
    ConsignmentRow,
)
from store_manager.services.catalogue import suppliers
from store_manager.services.consignments import steps
from store_manager.services.consignments.steps import ConsignmentKind, Item, Plan
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from datetime import date
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product
    from store_manager.services.common.idempotency_keys import IdempotencyKey

PURCHASE_ORDERS = ConsignmentKind(PURCHASE_ORDER, "purchase order", "/purchase-orders", PurchaseOrderNotFound)


def create(
    supplier_id: UUID,
    location: str | None,
    items: Sequence[Item],
    currency: str,
    *,
    key: IdempotencyKey | None = None,
    note: str | None = None,
    expected_on: date | None = None,
) -> Consignment:
    """Create a draft. An item without a cost or a pack size takes its product's.

    Raises `RequestInvalid`, `ReferenceInvalid`, `OperationNotAllowed`, and as `ConsignmentKind.create`.
    """

    def plan() -> list[ConsignmentRow]:
        head = ConsignmentRow(destination=locations.resolve_allowed(location), note=note, expected_on=expected_on)
        name = suppliers.require_active(supplier_id).name
        head = head.replace(supplier_id=supplier_id, supplier_name=name, currency=currency)
        return [head, *_plan_lines(head, items, {})]

    return PURCHASE_ORDERS.create(key, plan)


def change(order_id: UUID, version: int | None = None, items: Sequence[Item] = (), **values: Any) -> Consignment:
    """Replace the items of a draft, its `note` or its `expected_on`. An item keeps its line's cost and pack size."""

    def plan_lines(draft: Consignment) -> list[ConsignmentRow]:
        return _plan_lines(draft.head, items, {key: line.row for key, line in draft.lines.items()})

    return PURCHASE_ORDERS.change(order_id, version, values, plan_lines if items else None)


def _plan_lines(
    head: ConsignmentRow, items: Sequence[Item], old: Mapping[UUID, ConsignmentRow]
) -> list[ConsignmentRow]:
    usual = {key: old.get(key) or _build_usual_line(head, one) for key, one in steps.find_products(items).items()}
    sizes, costs = _choose(items, "pack_size", usual), _choose(items, "unit_cost", usual)
    for number, item in enumerate(items):
        if costs[item.product_id] is None:
            raise field_error(f"items[{number}].unit_cost", "is required, because the product has no cost")
    lines = [
        usual[key].replace(quantity=units, pack_size=sizes[key], unit_cost=costs[key])
        for key, units in steps.count_units(items, sizes).items()
    ]
    return [line.replace(value=_value_of(line, head.currency)) for line in lines]


def _build_usual_line(head: ConsignmentRow, product: Product) -> ConsignmentRow:
    """Return a line without units. A product's code, pack size and purchase cost hold only for its own supplier."""
    line = steps.build_line(product, 0).replace(unit_cost=product.cost)
    if product.supplier and suppliers.id_of(product.supplier) != head.supplier_id:
        return line
    cost = product.cost if product.purchase_cost is None else product.purchase_cost
    return line.replace(unit_cost=cost, pack_size=product.pack_size, supplier_sku=product.supplier_sku)


def _choose(items: Sequence[Item], name: str, lines: Mapping[UUID, ConsignmentRow]) -> dict[UUID, Any]:
    """Return a field of the items by product, or that of its line. Raises `RequestInvalid` if they differ."""
    chosen: dict[UUID, Any] = {}
    for number, item in enumerate(items):
        value = getattr(lines[item.product_id] if getattr(item, name) is None else item, name)
        if chosen.setdefault(item.product_id, value) != value:
            raise field_error(f"items[{number}].{name}", "must be the same in all items of one product")
    return chosen


def _value_of(line: ConsignmentRow, currency: str) -> Decimal:
    return money.round_amount(Fraction(line.unit_cost) * line.quantity / line.price_per, currency)


def dispatch(order_id: UUID, version: int | None = None, key: IdempotencyKey | None = None) -> Consignment:
    """Record that a draft was sent to the supplier. From now on its units count as incoming."""

    def plan(draft: Consignment) -> Plan:
        PURCHASE_ORDERS.require_status(draft, "dispatched", DRAFT)
        locations.resolve(draft.head.destination)
        suppliers.require_active(draft.head.supplier_id)
        return Plan(DISPATCH, SENT)

    return PURCHASE_ORDERS.advance(order_id, version, key, plan)


def receive(
    order_id: UUID,
    items: Sequence[Item],
    version: int | None = None,
    key: IdempotencyKey | None = None,
    *,
    freight: Decimal | None = None,
    allow_more: bool = False,
    note: str | None = None,
) -> Consignment:
    """Add goods to the stock at their cost, which an item may correct. The last ordered unit closes the order.

    With `allow_more`, more than was ordered may arrive, until somebody closes the order.
    Raises `TooManyUnits`, `RequestInvalid`, `ReferenceInvalid`, and as `ConsignmentKind.advance`.
    """

    def plan(order: Consignment) -> Plan:
        if order.head.status == DRAFT or order.was_closed_by_hand:
            PURCHASE_ORDERS.require_status(order, "received", SENT)
        location, units = locations.resolve(order.head.destination), steps.count_line_units(order, items)
        if not allow_more:
            message = "More units would arrive than were ordered. To accept them, send `allow_more`."
            steps.require_outstanding(order, items, message)
        costs = _choose(items, "unit_cost", {one: line.row for one, line in order.lines.items()})
        lines = [order.lines[one].row.replace(quantity=units[one], unit_cost=costs[one]) for one in units]
        arrived = value_arrival(lines, freight or money.ZERO, order.head.currency)
        return Plan(ARRIVAL, CLOSED if steps.completes(order, units) else SENT, location, arrived, note, freight)

    return PURCHASE_ORDERS.advance(order_id, version, key, plan)


def value_arrival(lines: Sequence[ConsignmentRow], freight: Decimal, currency: str) -> list[ConsignmentRow]:
    """Return the items of an arrival. They share the freight by value, or by quantity if all goods are free."""
    values = [_value_of(line, currency) for line in lines]
    weights = values if any(values) else [Fraction(line.quantity, line.price_per) for line in lines]
    return [
        ConsignmentRow(
            product_id=line.product_id,
            quantity=line.quantity,
            unit_cost=line.unit_cost,
            freight=part,
            value=value + part,
        )
        for line, value, part in zip(lines, values, money.share(freight, weights, currency), strict=True)
    ]


def return_items(
    order_id: UUID,
    items: Sequence[Item],
    version: int | None = None,
    key: IdempotencyKey | None = None,
    *,
    note: str | None = None,
    values: Mapping[UUID, Decimal] | None = None,
) -> Consignment:
    """Send goods that have arrived back to the supplier. They leave at the average cost, unless an undo gives `values`.

    Raises `TooManyUnits`, `StockShort`, `RequestInvalid`, `ReferenceInvalid`, and as `ConsignmentKind.advance`.
    """

    def plan(order: Consignment) -> Plan:
        PURCHASE_ORDERS.require_status(order, "returned", SENT, CLOSED)
        location, units = locations.resolve(order.head.destination), steps.count_line_units(order, items)
        named = [item.product_id for item in items]
        kept = {one: line.arrived.units - line.returned.units for one, line in order.lines.items()}
        steps.require_at_most(named, units, kept, TooManyUnits, "More units would go back than have arrived.")
        leaving = steps.plan_outflow(location, units, named)
        leaving = [one.replace(value=values[one.product_id]) for one in leaving] if values else leaving
        return Plan(RETURN, order.head.status, location, leaving, note)

    return PURCHASE_ORDERS.advance(order_id, version, key, plan)


def close(
    order_id: UUID, version: int | None = None, key: IdempotencyKey | None = None, *, note: str | None = None
) -> Consignment:
    """Expect no more goods, or give a draft up. An order that somebody has closed is returned as it is."""

    def plan(order: Consignment) -> Plan | None:
        return None if order.was_closed_by_hand else Plan(CLOSING, CLOSED, note=note)

    return PURCHASE_ORDERS.advance(order_id, version, key, plan)
