"""The expiry dates of the goods that a transfer carries, and of those that a purchase order takes back."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.consignments import StepAction
from store_manager.models.expiries import DatedUnits, read_expiries
from store_manager.services.stock import balances, expiries

if TYPE_CHECKING:
    from collections.abc import Sequence
    from uuid import UUID

    from store_manager.models.consignments import Consignment, ConsignmentRow, Step


def date_leaving(items: Sequence[ConsignmentRow], location: str) -> list[ConsignmentRow]:
    """Return the items of a dispatch with the days of the oldest units at its location."""
    stocks = balances.find_many((item.product_id for item in items), location)
    shelves = {product_id: expiries.on_shelf(stock) for product_id, stock in stocks.items()}
    return [
        item.replace(expiries=expiries.if_dated(expiries.keep_oldest(shelves.get(item.product_id, []), item.requested)))
        for item in items
    ]


def date_arriving(items: Sequence[ConsignmentRow], transfer: Consignment) -> list[ConsignmentRow]:
    """Return the items of a transfer's arrival with the days of the oldest units that have not arrived yet."""
    dispatches = (step for step in transfer.steps if step.row.action == StepAction.DISPATCH)
    sent = {item.product_id: read_expiries(item.expiries) for step in dispatches for item in step.items}
    dated = []
    for item in items:
        until_now = expiries.keep_oldest(
            sent.get(item.product_id, []), transfer.lines[item.product_id].arrived.units + item.quantity
        )
        dated.append(item.replace(expiries=expiries.if_dated(expiries.keep_newest(until_now, item.quantity))))
    return dated


def find_taken_back(order: Consignment, reversal: Step) -> dict[UUID, list[DatedUnits] | None]:
    """Return the days of the units that a step reverses, for the products that came with a day."""
    dated_ids = {row.product_id for row in order.rows if row.expiries}
    items = [item for item in reversal.moving if item.product_id in dated_ids]
    before = order.until(reversal.row.step - 1)
    after = order.until(reversal.row.step).with_rows(item.replace(quantity=item.requested) for item in items)
    found = {}
    for item in items:
        kept = {arrival.step: units for arrival, units in after.list_arrivals(item.product_id)}
        taken = []
        for arrival, units in before.list_arrivals(item.product_id):
            came = expiries.keep_oldest(read_expiries(arrival.expiries) or [DatedUnits(None, units)], units)
            taken += expiries.keep_newest(came, units - kept.get(arrival.step, 0))
        found[item.product_id] = read_expiries(expiries.if_dated(taken)) or None
    return found
