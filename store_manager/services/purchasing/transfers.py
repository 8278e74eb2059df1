"""Transfers: goods leave one location, and reach another in parts, come back, or are lost."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import valuations as valuation_rows
from store_manager.errors import TooManyUnits, TransferNotFound, field_error
from store_manager.models.consignments import (
    TRANSFER,
    ConsignmentRow,
    ConsignmentStatus,
    StepAction,
)
from store_manager.models.valuations import source_of_transfer
from store_manager.services.purchasing import counted_arrivals, dated_goods, steps
from store_manager.services.purchasing.steps import ConsignmentKind, DraftDetails, Item, Plan
from store_manager.services.requests import outcomes
from store_manager.services.shop import locations
from store_manager.services.stock.lots import share_of
from store_manager.services.system import upgrades
from store_manager.services.valuation import shown_values

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from datetime import date
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment, Goods
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

TRANSFERS = ConsignmentKind(TRANSFER, "transfer", "/transfers", TransferNotFound)


def create(
    source: str,
    destination: str,
    items: Sequence[Item],
    currency: str,
    *,
    key: IdempotencyKey | None = None,
    note: str | None = None,
    expected_on: date | None = None,
) -> Consignment:
    """Create a draft, which reserves nothing. Staff of either location may.

    Raises `RequestInvalid`, `ReferenceInvalid`, `OperationNotAllowed`, and as `ConsignmentKind.create`.
    """

    def plan() -> list[ConsignmentRow]:
        route = {"source": locations.resolve(source, "from"), "destination": locations.resolve(destination, "to")}
        if route["source"] == route["destination"]:
            raise field_error("to", "must be another location than `from`")
        locations.require_allowed(*route.values())
        return [ConsignmentRow(**route, currency=currency, note=note, expected_on=expected_on), *_plan_lines(items)]

    return TRANSFERS.create(key, plan)


def change(transfer_id: UUID, version: int | None, items: Sequence[Item], details: DraftDetails) -> Consignment:
    """Replace the items of a draft, its `note` or its `expected_on`."""
    return TRANSFERS.change(transfer_id, version, details, (lambda _: _plan_lines(items)) if items else None)


def _plan_lines(items: Sequence[Item]) -> list[ConsignmentRow]:
    lines = {key: steps.build_line(one, 0) for key, one in steps.find_products(items, takes_retired=True).items()}
    return [lines[key].replace(quantity=units) for key, units in steps.count_units(items, lines).items()]


def dispatch(transfer_id: UUID, version: int | None = None, key: IdempotencyKey | None = None) -> Consignment:
    """Take the goods of a draft out of the source's stock. Raises `StockShort`, and as `ConsignmentKind.advance`."""

    def plan(draft: Consignment) -> Plan:
        TRANSFERS.require_status(draft, "dispatched", ConsignmentStatus.DRAFT)
        source = locations.resolve_allowed(draft.head.source, "from")
        locations.resolve(draft.head.destination, "to")
        units = {product_id: line.row.quantity for product_id, line in draft.lines.items()}
        leaving = dated_goods.date_leaving(steps.plan_outflow(source, units, units), source)
        if upgrades.is_finished():  # until then, the items take the values that version 1.5.0 reads in the stock
            costs = shown_values.find_costs(units)
            leaving = [item.replace(value=costs[item.product_id].value(item.requested)) for item in leaving]
        return Plan(StepAction.DISPATCH, ConsignmentStatus.SENT, source, leaving)

    return TRANSFERS.advance(transfer_id, version, key, plan)


def receive(
    transfer_id: UUID,
    items: Sequence[Item],
    version: int | None = None,
    key: IdempotencyKey | None = None,
    *,
    location: str | None = None,
    note: str | None = None,
    require_recall: Callable[[], None] = lambda: None,
) -> Consignment:
    """Add goods in transit to the destination's stock, or to the source's if `location` names it.

    The last unit closes the transfer. Goods that were declared lost may still turn up.
    `require_recall` raises if the caller may not call goods back.
    Raises `TooManyUnits`, `RequestInvalid`, `ReferenceInvalid`, and as `ConsignmentKind.advance`.
    """

    def plan(transfer: Consignment) -> Plan:
        head = transfer.head
        is_late = any(line.lost.units for line in transfer.lines.values())
        if not is_late:
            TRANSFERS.require_status(transfer, "received", ConsignmentStatus.SENT)
        arrives_at = locations.resolve(location or head.destination)
        if arrives_at not in transfer.locations:
            raise field_error("location", f"must be {head.destination}, or {head.source} to call the goods back")
        locations.require_allowed(arrives_at)
        if arrives_at == head.source:
            require_recall()
        units = steps.count_line_units(transfer, items)
        left = {one: line.lost if is_late else line.outstanding for one, line in transfer.lines.items()}
        message = f"More units would arrive than {'were lost' if is_late else 'are in transit'}; nothing has arrived."
        limits = {one: goods.units for one, goods in left.items()}
        steps.require_at_most((one.product_id for one in items), units, limits, TooManyUnits, message)
        values = {one: share_value(left[one], units[one]) for one in units}
        arrived = [ConsignmentRow(product_id=one, quantity=units[one], value=values[one]) for one in units]
        arrived = dated_goods.date_arriving(arrived, transfer)
        status = ConsignmentStatus.CLOSED if steps.completes(transfer, units) else ConsignmentStatus.SENT
        action = StepAction.RECALL if arrives_at == head.source else StepAction.ARRIVAL
        return counted_arrivals.apply(transfer, items, Plan(action, status, arrives_at, arrived, note))

    return TRANSFERS.advance(transfer_id, version, key, plan)


def share_value(in_transit: Goods, units: int) -> Decimal | None:
    """Return the value of some of the units in transit. The last unit takes all that is left."""
    return None if in_transit.value is None else share_of(in_transit.value, units, in_transit.units)


def close(
    transfer_id: UUID, version: int | None = None, key: IdempotencyKey | None = None, *, note: str | None = None
) -> Consignment:
    """Declare lost what is still in transit, or give a draft up. A closed transfer is returned as it is."""

    def plan(transfer: Consignment) -> Plan | None:
        left = {product_id: line.outstanding for product_id, line in transfer.lines.items() if line.outstanding.units}
        lost = [ConsignmentRow(product_id=one, quantity=units, value=value) for one, (units, value) in left.items()]
        if transfer.head.status == ConsignmentStatus.CLOSED:
            return None
        with outcomes.preparing():  # no movement tells of a loss in transit
            valuation_rows.note_change(left, source_of_transfer(transfer_id), len(transfer.steps) + 1)
        return Plan(StepAction.CLOSING, ConsignmentStatus.CLOSED, items=lost, note=note)

    return TRANSFERS.advance(transfer_id, version, key, plan)
