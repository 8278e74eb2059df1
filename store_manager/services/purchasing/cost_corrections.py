"""The step of a purchase order that corrects what its goods or their freight cost (ADR 050)."""

from __future__ import annotations

from fractions import Fraction
from typing import TYPE_CHECKING

from store_manager import money
from store_manager.errors import ConsignmentStateConflict, field_error
from store_manager.models.consignments import ConsignmentRow, StepAction
from store_manager.money import ZERO
from store_manager.services.purchasing import purchases, steps
from store_manager.services.purchasing.purchases import PURCHASE_ORDERS
from store_manager.services.purchasing.steps import Item, Plan
from store_manager.services.shop import locations
from store_manager.services.stock.moving_average import Lot
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment, Step
    from store_manager.services.requests.idempotency_keys import IdempotencyKey


def correct_costs(
    order_id: UUID,
    unit_costs: Mapping[UUID, Decimal],
    version: int | None = None,
    key: IdempotencyKey | None = None,
    *,
    step: int | None = None,
    freight: Decimal | None = None,
    note: str | None = None,
) -> Consignment:
    """Give goods that have arrived their right unit costs, and an arrival or a bill for freight its right `freight`.

    Without a `step`, the costs are those of all arrivals. If nothing differs, the order is returned as it is.
    Raises `UpgradeUnfinished`, `TooLateToCorrect`, `RequestInvalid`, `ReferenceInvalid`, and as
    `ConsignmentKind.advance`.
    """

    def plan(order: Consignment) -> Plan | None:
        upgrades.TO_1_3.require_finished("The correction of a cost")
        if not unit_costs and freight is None:
            raise field_error("items", "or `freight` is required")
        steps.count_line_units(order, [Item(one, 1) for one in unit_costs])
        chosen = [
            one
            for one in order.steps
            if one.row.action in (StepAction.ARRIVAL, StepAction.FREIGHT) and step in (None, one.row.step)
        ]
        if not chosen and step is not None:
            raise field_error("step", "must be an arrival, or freight that was billed later")
        billed = [one for one in chosen if one.row.freight] or chosen
        if freight is not None and len(billed) > 1:
            raise field_error("step", "is required, because the freight may be that of several steps")
        numbers, amendments = {one.row.step for one in chosen}, list[ConsignmentRow]()
        arrivals = [one for key in order.lines for one in order.list_arrivals(key) if one[0].step in numbers]
        if not chosen or unit_costs.keys() - {item.product_id for item, _ in arrivals}:
            raise ConsignmentStateConflict("Only the cost of goods that have arrived can be corrected.")
        for one in chosen:
            right = freight if one is billed[0] else None
            if one.row.action == StepAction.ARRIVAL:
                own = [each for each in arrivals if each[0].step == one.row.step]
                amendments += _amend_arrival(order, own, unit_costs, right)
            elif right is not None:
                amendments += _amend_freight(order, one, right)
        if not amendments:
            return None
        rows = [row for product_id in order.lines for row in _list_rows(order, product_id, amendments)]
        purchases.require_within_bound(order, [row for row in rows if not row.corrects])
        return Plan(StepAction.COST, order.head.status, locations.resolve(order.head.destination), rows, note, freight)

    return PURCHASE_ORDERS.advance(order_id, version, key, plan)


def _amend_arrival(
    order: Consignment,
    arrived: list[tuple[ConsignmentRow, int]],
    unit_costs: Mapping[UUID, Decimal],
    freight: Decimal | None,
) -> Iterator[ConsignmentRow]:
    """Value the units of an arrival that were not reversed, and let them share its freight again."""
    if freight and not arrived:
        raise ConsignmentStateConflict("No goods of this arrival are left to bear its freight.")
    if freight is None and all(unit_costs.get(one.product_id, one.unit_cost) == one.unit_cost for one, _ in arrived):
        return
    costed = [(one.replace(unit_cost=unit_costs.get(one.product_id, one.unit_cost)), units) for one, units in arrived]
    lines = [
        one.replace(quantity=units, free=min(units, one.free or 0), price_per=order.lines[one.product_id].row.price_per)
        for one, units in costed
    ]
    total = sum((one.freight or ZERO for one, _ in arrived), ZERO) if freight is None else freight
    shares = purchases.value_arrival(lines, total, order.head.currency) if lines else []
    for (old, units), (new, _), share in zip(arrived, costed, shares, strict=True):
        more = share.freight - (old.freight or ZERO)
        value = purchases.paid_for(order, new, units) - purchases.paid_for(order, old, units) + more
        if more or new.unit_cost != old.unit_cost:
            yield _amendment(old, value, freight=more, unit_cost=new.unit_cost)


def _amend_freight(order: Consignment, step: Step, freight: Decimal) -> Iterator[ConsignmentRow]:
    """Share the right amount of a bill as the wrong one was shared."""
    shares = money.share(freight, [Fraction(one.value) for one in step.items], order.head.currency)
    for item, share in zip(step.items, shares, strict=True):
        if more := share - order.amend(item).value:
            if not order.list_arrivals(item.product_id):
                raise ConsignmentStateConflict("The goods of this freight were taken back. Receive them first.")
            yield _amendment(item, more, freight=more)


def _amendment(item: ConsignmentRow, value: Decimal, **more: Decimal) -> ConsignmentRow:
    return ConsignmentRow(product_id=item.product_id, corrects=item.step, quantity=0, value=value, **more)


def _list_rows(order: Consignment, product_id: UUID, amendments: list[ConsignmentRow]) -> list[ConsignmentRow]:
    """Return a product's item and amendments. Goods that went back to the supplier take their share of the change."""
    own = {one.corrects: one for one in amendments if one.product_id == product_id}
    if not own:
        return []
    kept, standing = Lot(), {item.step: units for item, units in order.list_arrivals(product_id)}
    for step, item in order.list_items(product_id):
        if step.is_outflow and not step.is_reversal:
            back = kept.part(min(item.quantity, kept.units))
            if back.value and item.value is not None:
                own[item.step] = _amendment(item, back.value)
            kept = kept.plus(Lot(back.units, own[item.step].value if item.step in own else ZERO).negated())
        else:
            kept = kept.plus(Lot(standing.get(item.step, 0), own[item.step].value if item.step in own else ZERO))
    cost = next((one.unit_cost for one in own.values() if one.unit_cost is not None), None)
    item = ConsignmentRow(product_id=product_id, quantity=sum(standing.values()), value=kept.value, unit_cost=cost)
    return [item, *own.values()]
