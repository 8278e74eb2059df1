"""Goods on their way, for reports. All sums come from purchase orders and transfers."""

from __future__ import annotations

from collections import Counter, defaultdict
from decimal import Decimal
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager.models.consignments import (
    PURCHASE_ORDER,
    TRANSFER,
    StepAction,
    sum_goods,
)
from store_manager.models.locations import ALL
from store_manager.money import ZERO
from store_manager.services.purchasing import queries
from store_manager.services.requests import long_reports

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime

    from store_manager.models.consignments import Consignment, ConsignmentRow, Step


class TransferredGoods(NamedTuple):
    """Units of one product in a transfer. The value is None if their stock had none."""

    transfer: Consignment
    product_id: UUID
    quantity: int
    value: Decimal | None


def count_incoming(location: str) -> Counter[UUID]:
    """Return by product the units that were sent to a location or ordered for it, and have not arrived."""
    incoming = Counter[UUID]()
    for one in chain(queries.list_open(TRANSFER, location), queries.list_open(PURCHASE_ORDER, location)):
        if location in (one.head.destination, ALL):
            incoming += Counter({key: line.outstanding.units for key, line in one.lines.items()})
    return incoming


def count_sent(location: str, since: datetime) -> Counter[UUID]:
    """Return by product the units that a location has sent to others from a time on (naive UTC), and not recalled."""
    sent = Counter[UUID]()
    for transfer in queries.list_unended(TRANSFER, location, since) if location != ALL else ():
        if transfer.head.source == location and transfer.steps and transfer.steps[0].row.made_at >= since:
            sent += Counter({key: line.sent.units - line.recalled.units for key, line in transfer.lines.items()})
    return sent


def sum_purchases(location: str, since: datetime, before: datetime) -> dict[UUID, Decimal]:
    """Return by supplier the value, with freight, of what arrived at a location in a range (naive UTC).

    A return, a correction and late freight count with the order's latest arrival before them.
    """
    bought: dict[UUID, Decimal] = defaultdict(Decimal)
    for order in queries.list_unended(PURCHASE_ORDER, location, since):
        long_reports.advance()
        if location not in (order.head.destination, ALL):
            continue
        counts = False
        for step in order.steps:
            counts = since <= step.row.made_at < before if step.row.action == StepAction.ARRIVAL else counts
            if counts and step.row.action in (
                StepAction.ARRIVAL,
                StepAction.FREIGHT,
                StepAction.COST,
                StepAction.RETURN,
                StepAction.CORRECTION,
            ):
                value = sum((item.value or ZERO for item in step.items), ZERO)
                bought[order.head.supplier_id] += -value if step.is_outflow else value
    return bought


def list_deliveries(location: str, since: datetime) -> dict[UUID, list[tuple[datetime, UUID]]]:
    """Return by product its arrivals at a location from a time on (naive UTC) with their suppliers, oldest first."""
    found = defaultdict[UUID, list[tuple["datetime", UUID]]](list)
    for order in queries.list_unended(PURCHASE_ORDER, location, since):
        long_reports.advance()
        for key in order.product_ids if location in (order.head.destination, ALL) else ():
            times = (order.steps[item.step - 1].row.made_at for item, _ in order.list_arrivals(key))
            found[key] += ((at, order.head.supplier_id) for at in times if at >= since)
    return {key: sorted(some) for key, some in found.items()}


def list_transfers(moment: datetime, location: str) -> list[Consignment]:
    """Return a location's transfers that had not ended at a moment (naive UTC), and perhaps others."""
    return list(queries.list_unended(TRANSFER, location, moment))


def list_dated(transfer: Consignment, step: Step) -> Iterator[tuple[ConsignmentRow, datetime]]:
    """Yield the items of a step that have taken effect, and their amendments, each with its time (naive UTC)."""
    for item in step.items:
        at = step.row.made_at if step.row.action == StepAction.CLOSING else item.moved_at
        if at and item.quantity:
            yield item, at
            yield from ((one, one.moved_at) for one in transfer.amendments_of(item))


def in_transit_at(moment: datetime, transfers: list[Consignment]) -> Iterator[TransferredGoods]:
    """Yield what had left one stock at a moment (naive UTC), and had neither reached another nor been declared lost.

    `transfers` are those of `list_transfers` for this moment or an earlier one.
    """
    for transfer in transfers:
        items: dict[tuple[UUID, bool], list[ConsignmentRow]] = defaultdict(list)
        for step in transfer.steps:
            for item, at in list_dated(transfer, step):
                if at <= moment:
                    items[item.product_id, step.is_outflow].append(item)
            if step.row.action == StepAction.CLOSING:  # what turns up later was no longer in transit
                break
        for product_id in transfer.product_ids:
            left = sum_goods(items[product_id, True]).less(sum_goods(items[product_id, False]))
            if left.units:
                yield TransferredGoods(transfer, product_id, *left)
