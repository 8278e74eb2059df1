"""The step of a purchase order that corrects what its goods or their freight cost.

Earlier steps never change. An *amendment* is a row that adds a difference to one of their items. For example, 10 units
arrived at 5.00 each, and 2 went back to the supplier. If the right cost is 6.00, the arrival is amended by 10.00 and
the return by 2.00. The step's own item adds 8.00 to the goods that were kept.
"""

from __future__ import annotations

from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from store_manager import money
from store_manager.errors import ConsignmentStateConflict, field_error
from store_manager.models.consignments import ConsignmentRow, StepAction
from store_manager.money import ZERO
from store_manager.services.purchasing import purchases, steps
from store_manager.services.purchasing.purchases import PURCHASE_ORDERS
from store_manager.services.purchasing.steps import Item, Plan
from store_manager.services.shop import locations
from store_manager.services.stock.lots import Lot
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
    Raises `UpgradeUnfinished`, `RequestInvalid`, `ReferenceInvalid`, and as `ConsignmentKind.advance`.
    """

    def plan(order: Consignment) -> Plan | None:
        if not unit_costs and freight is None:
            raise field_error("items", "or `freight` is required")
        steps.count_line_units(order, [Item(product_id, 1) for product_id in unit_costs])  # refuses other products
        amendments = _list_amendments(order, _choose_steps(order, step), unit_costs, freight)
        if not amendments:
            return None
        rows = [row for product_id in order.lines for row in _list_rows(order, product_id, amendments)]
        upgrades.require_finished("Correcting a cost")
        return Plan(StepAction.COST, order.head.status, locations.resolve(order.head.destination), rows, note, freight)

    return PURCHASE_ORDERS.advance(order_id, version, key, plan)


class _Arrived(NamedTuple):
    """An item of an arrival, and those of its units that were not reversed."""

    item: ConsignmentRow
    units: int


def _choose_steps(order: Consignment, number: int | None) -> list[Step]:
    """Return the arrival or the bill for freight with this number, or all of them. Raises `RequestInvalid`."""
    with_costs = [step for step in order.steps if step.row.action in (StepAction.ARRIVAL, StepAction.FREIGHT)]
    if number is None:
        return with_costs
    chosen = [step for step in with_costs if step.row.step == number]
    if not chosen:
        raise field_error("step", "must be an arrival, or freight that was billed later")
    return chosen


def _choose_freight_step(chosen: list[Step]) -> Step | None:
    """Return the only step that has freight, or else the only step. Raises `RequestInvalid` if there are several."""
    with_freight = [step for step in chosen if step.row.freight]
    candidates = with_freight or chosen
    if len(candidates) > 1:
        raise field_error("step", "is required, because the freight may be that of several steps")
    return candidates[0] if candidates else None


def _list_arrived(order: Consignment, chosen: list[Step]) -> list[_Arrived]:
    """Return what these steps have brought, in the order of the lines."""
    numbers = {step.row.step for step in chosen}
    return [
        _Arrived(item, units)
        for product_id in order.lines
        for item, units in order.list_arrivals(product_id)
        if item.step in numbers
    ]


def _list_amendments(
    order: Consignment, chosen: list[Step], unit_costs: Mapping[UUID, Decimal], freight: Decimal | None
) -> list[ConsignmentRow]:
    """Return what the items of these steps lack of the right costs. The freight is that of one of the steps."""
    freight_step = None if freight is None else _choose_freight_step(chosen)
    all_arrived = _list_arrived(order, chosen)
    not_arrived = unit_costs.keys() - {arrived.item.product_id for arrived in all_arrived}
    if not chosen or not_arrived:
        raise ConsignmentStateConflict("Only the cost of goods that have arrived can be corrected.")
    amendments: list[ConsignmentRow] = []
    for step in chosen:
        right_freight = freight if step is freight_step else None
        if step.row.action == StepAction.ARRIVAL:
            of_step = [arrived for arrived in all_arrived if arrived.item.step == step.row.step]
            amendments += _amend_arrival(order, of_step, unit_costs, right_freight)
        elif right_freight is not None:
            amendments += _amend_freight(order, step, right_freight)
    return amendments


def _amend_arrival(
    order: Consignment, arrived: list[_Arrived], unit_costs: Mapping[UUID, Decimal], freight: Decimal | None
) -> Iterator[ConsignmentRow]:
    """Value the units of an arrival that were not reversed, and let them share its freight again.

    A `freight` of None keeps the total. Its shares follow the goods' values, so they may still change.
    """
    if not arrived:
        if freight:
            raise ConsignmentStateConflict("No goods of this arrival are left to bear its freight.")
        return
    corrected = [_with_right_cost(booked, unit_costs) for booked in arrived]
    if freight is None:
        if all(new.item.unit_cost == old.item.unit_cost for old, new in zip(arrived, corrected, strict=True)):
            return
        freight = sum((item.freight or ZERO for item, _ in arrived), ZERO)
    shares = _share_freight(order, corrected, freight)
    for (old, units), (new, _), share in zip(arrived, corrected, shares, strict=True):
        more_freight = share - (old.freight or ZERO)
        more_paid = purchases.paid_for(order, new, units) - purchases.paid_for(order, old, units)
        if more_freight or new.unit_cost != old.unit_cost:
            yield _amendment(old, more_paid + more_freight, freight=more_freight, unit_cost=new.unit_cost)


def _with_right_cost(arrived: _Arrived, unit_costs: Mapping[UUID, Decimal]) -> _Arrived:
    item = arrived.item
    unit_cost = unit_costs.get(item.product_id, item.unit_cost)
    return _Arrived(item.replace(unit_cost=unit_cost), arrived.units)


def _share_freight(order: Consignment, arrived: list[_Arrived], freight: Decimal) -> list[Decimal]:
    """Return each item's share of the freight, as if only these units had arrived."""
    lines = []
    for item, units in arrived:
        price_per = order.lines[item.product_id].row.price_per
        lines.append(item.replace(quantity=units, free=min(units, item.free or 0), price_per=price_per))
    return [line.freight for line in purchases.value_arrival(lines, freight, order.head.currency)]


def _amend_freight(order: Consignment, step: Step, freight: Decimal) -> Iterator[ConsignmentRow]:
    """Share the right amount of a bill as the wrong one was shared."""
    shares = money.share(freight, [Fraction(item.value) for item in step.items], order.head.currency)
    for item, share in zip(step.items, shares, strict=True):
        if more := share - order.amend(item).value:
            if not order.list_arrivals(item.product_id):
                raise ConsignmentStateConflict("The goods of this freight were taken back. Receive them first.")
            yield _amendment(item, more, freight=more)


def _amendment(item: ConsignmentRow, value: Decimal, **more: Decimal) -> ConsignmentRow:
    return ConsignmentRow(product_id=item.product_id, corrects=item.step, quantity=0, value=value, **more)


def _list_rows(order: Consignment, product_id: UUID, amendments: list[ConsignmentRow]) -> list[ConsignmentRow]:
    """Return a product's item and amendments. Goods that went back to the supplier take their share of the change."""
    by_step = {amendment.corrects: amendment for amendment in amendments if amendment.product_id == product_id}
    if not by_step:
        return []
    arrived_units = {item.step: units for item, units in order.list_arrivals(product_id)}
    kept = Lot()  # the units that the shop has kept, and by how much their value changes
    for step, item in order.list_items(product_id):
        is_return = step.is_outflow and not step.is_reversal
        if is_return:
            returned = kept.part(min(item.quantity, kept.units))
            if returned.value and item.value is not None:
                by_step[item.step] = _amendment(item, returned.value)
            kept = kept.minus(Lot(returned.units, _value_added(by_step, item)))
        else:
            kept = kept.plus(Lot(arrived_units.get(item.step, 0), _value_added(by_step, item)))
    unit_costs = (amendment.unit_cost for amendment in by_step.values() if amendment.unit_cost is not None)
    own_item = ConsignmentRow(
        product_id=product_id, quantity=sum(arrived_units.values()), value=kept.value, unit_cost=next(unit_costs, None)
    )
    return [own_item, *by_step.values()]


def _value_added(amendments_by_step: Mapping[int, ConsignmentRow], item: ConsignmentRow) -> Decimal:
    amendment = amendments_by_step.get(item.step)
    return amendment.value if amendment else ZERO
