"""What a cancellation of paid units refunds. Nothing is written.

If the customer cancels a part, the rest costs what it would have cost alone. The lines stay as they were booked, so the
savings that the rest loses are kept from the refund. They come back when the rest is cancelled or returned.

Six bottles of 10.00 cost 48.00, with 20 % off from six:

    cancelled         by            rest alone  kept  refund
    one               the customer       50.00  8.00    0.00  (2.00 stay uncollected)
    then one more     the customer       40.00  1.60    8.00
    five at once      the customer       10.00  2.00   38.00
    one               the shop           50.00  0.00    8.00
    then one more     the customer       40.00  0.00    8.00

The customer loses only what this cancellation takes. A saving that the order's terms did not give before it stays: one
that the shop has waived, that an older version has computed, or whose promotion a restore has lost.
In a swap, the new goods count for the offers of the rest. So a bottle of another wine keeps the step.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.orders import LostSaving, Lot, Order
from store_manager.money import ZERO, minor_unit, share
from store_manager.services.orders import refunds, repricing, waiting
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.handovers import HandoverItem


class Cancellation(NamedTuple):
    """The `chosen` units, and the `items` with their refunds. If the rest loses savings, `repriced` records that."""

    chosen: Sequence[refunds.Units]
    items: list[HandoverItem]
    lost: LostSaving | None = None
    repriced: Order | None = None


def plan(
    order: Order, chosen: Sequence[refunds.Units], *, undeliverable: bool | None = None, instead: Order | None = None
) -> Cancellation:
    """Return the cancellation of these units. A swap orders other goods `instead`.

    `undeliverable` is that of `is_undeliverable`.
    """
    in_full = refunds.for_units(order, chosen)
    kept = refunds.count_kept(order, chosen)
    if not (any(kept.values()) and _may_lose_savings(order)):
        return Cancellation(chosen, in_full)
    alone, costs = repricing.with_quantities(order, kept), refunds.find_costs(order, kept)
    worth = _sum_payable(alone, kept)
    if instead:
        worth = min(worth, _price_beside(order, kept, instead))
    loss = _find_loss(order, chosen, worth - sum(costs.values()))
    if not loss:
        return Cancellation(chosen, in_full)
    amount = min(loss, sum((item.refund for item in in_full), ZERO))
    is_waived = is_undeliverable(order, chosen, said=undeliverable)
    uncollected = _find_uncollected(order) if is_waived else loss - amount
    lost = LostSaving(handover=len(order.handovers) + 1, amount=amount, is_waived=is_waived, uncollected=uncollected)
    recorded = order.replace(lost_savings=[*(order.head.lost_savings or ()), lost])
    if is_waived:
        return Cancellation(chosen, in_full, lost, recorded)
    repriced = _raise_costs(recorded, alone, costs, amount)
    return Cancellation(chosen, refunds.for_units_leaving(order, chosen, repriced), lost, repriced)


def is_undeliverable(order: Order, chosen: Sequence[refunds.Units], *, said: bool | None) -> bool:
    """Tell whether the shop can't deliver these units. Unless the caller has `said`, the order must wait for them."""
    if said is not None or not _may_lose_savings(order):
        return bool(said)
    units = Counter["UUID"]()
    for _, line, quantity in chosen:
        units[line.row.product_id] += quantity
    return units <= Counter(waiting.find(order))


def _may_lose_savings(order: Order) -> bool:
    """Servers of version 1.5.0 would never pay back what was kept, so nothing is kept beside them."""
    return any(line.pricing.savings for line in order.present_lines) and upgrades.is_finished()


def _sum_payable(priced: Order, lines: Mapping[int, int]) -> Decimal:
    return sum((line.payable for line in priced.present_lines if line.row.line in lines), ZERO)


def _price_beside(order: Order, kept: Mapping[int, int], new_order: Order) -> Decimal:
    """Return what the kept units add to the price of the new goods, if both are in one basket."""
    nothing = {row.line: 0 for row in order.lines}
    together = repricing.with_quantities(order, nothing | dict(kept), new_order)
    apart = repricing.with_quantities(order, nothing, new_order)
    added: Decimal = together.head.order_total - apart.head.order_total
    return added


def _find_uncollected(order: Order) -> Decimal:
    return order.head.lost_savings[-1].uncollected if order.head.lost_savings else ZERO


def _find_loss(order: Order, chosen: Sequence[refunds.Units], dearer_by: Decimal) -> Decimal:
    """Return what the rest loses by this cancellation, if alone it would be `dearer_by` so much.

    A difference that the rounding of each line and tax can explain is no loss.
    """
    roundings = (len({line.row.line for _, line, _ in chosen}) + 1) * (len(order.terms.rates) + 1)
    tolerance = roundings * minor_unit(order.head.currency)
    if dearer_by <= tolerance:
        return ZERO
    before = refunds.count_kept(order)
    alone_before = _sum_payable(repricing.with_quantities(order, before), before)
    granted = alone_before - sum(refunds.find_costs(order, before).values()) - _find_uncollected(order)
    loss = dearer_by - granted if granted > tolerance else dearer_by
    return loss if loss > tolerance else ZERO


def _raise_costs(order: Order, alone: Order, costs: Mapping[int, Decimal], amount: Decimal) -> Order:
    """Return the order with the lots that its rest has `alone`. Their `costs` rise by this amount in all."""
    payable = dict.fromkeys(costs, ZERO) | {line.row.line: line.payable for line in alone.present_lines}
    rises = [max(payable[line] - cost, ZERO) for line, cost in costs.items()]
    beyond = sum(payable[line] - cost for line, cost in costs.items()) - amount
    rows = list(order.lines)
    for line, reduction in zip(costs, share(beyond, rises, order.head.currency), strict=True):
        row, rest, cost = rows[line], alone.lines[line], payable[line] - reduction
        if not rest.quantity:
            rows[line] = row.replace(lots=None)
        elif row.lots or rest.lots or cost != costs[line]:
            rows[line] = row.replace(lots=rest.lots or [Lot(units=rest.quantity, saving=ZERO)], rest_cost=cost)
    return Order(tuple(rows))
