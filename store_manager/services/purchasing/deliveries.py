"""What a supplier has delivered or got back, at its present cost, and the bills that name it.

| Source | Its deliveries | Their ids |
|---|---|---|
| a purchase order | each arrival, each late freight and each return | the order's id and the step's number |
| a return without an order | the return | the same |
| the batches of one action | what they have received from the supplier | the action's id and its day |
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from datetime import date, datetime, time
from fractions import Fraction
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager.dao import bills as bill_rows
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import plain_deliveries as plain_delivery_rows
from store_manager.dao import products as product_rows
from store_manager.dao.consignments import LISTING
from store_manager.models.bills import Section
from store_manager.models.consignments import SUPPLIER_RETURN, StepAction
from store_manager.models.plain_deliveries import DeliveredLine
from store_manager.models.text_enums import TextEnum
from store_manager.money import ZERO, round_amount
from store_manager.services.indexes.consignment_listings import scope_of_returns, scope_of_supplier
from store_manager.services.purchasing import purchases, queries
from store_manager.services.requests import paging
from store_manager.services.shop import locations
from store_manager.services.stock.lots import share_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from decimal import Decimal

    from store_manager.models.bills import Bill
    from store_manager.models.consignments import Consignment, ConsignmentRow, Step
    from store_manager.models.plain_deliveries import PlainDelivery

_ID = re.compile(r"(?P<key>[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\.(?P<day>\d{4}-\d\d-\d\d)?\d*")


class DeliveryKind(TextEnum):
    """What a supplier charges or credits."""

    DELIVERY = "DELIVERY"
    FREIGHT = "FREIGHT"
    RETURN = "RETURN"


class DeliveredItem(NamedTuple):
    """Units of a product, and what they cost with their `freight`. The value is None if it is unknown."""

    product_id: UUID
    quantity: int
    value: Decimal | None
    unit_cost: Decimal | None = None
    freight: Decimal | None = None
    is_estimated: bool = False
    name: str | None = None
    unit: str | None = None
    price_per: int = 1
    movement_id: UUID | None = None
    location: str | None = None
    """These two are of a delivery without a purchase order, whose costs are corrected by the movement."""


@dataclass(frozen=True)
class Delivery:
    """A delivery, its late freight, or a return. `bills` are copies that have only their match with it."""

    delivery_id: str
    kind: DeliveryKind
    made_at: datetime
    locations: tuple[str, ...]
    items: tuple[DeliveredItem, ...]
    note: str | None
    number: str | None = None
    purchase_order_id: UUID | None = None
    supplier_return_id: UUID | None = None
    credit: Decimal = ZERO
    """What the supplier is to credit for a return, before any credit note."""
    bills: tuple[Bill, ...] = ()

    @property
    def value(self) -> Decimal:
        """What its items cost, as far as that is known."""
        return sum((item.value or ZERO for item in self.items), ZERO)

    @property
    def is_estimated(self) -> bool:
        """Whether nobody has named the cost of some of its items."""
        return any(item.is_estimated for item in self.items)

    @property
    def expected_credit(self) -> Decimal:
        """What the supplier has yet to credit."""
        matches = [match for bill in self.bills for match in bill.matches]
        if any(match.is_final for match in matches):
            return ZERO
        return max(self.credit - sum((match.credit or ZERO for match in matches), ZERO), ZERO)


def find_page(supplier_id: UUID, *, limit: int, cursor: str | None) -> paging.Page[Delivery]:
    """Return the deliveries of a supplier's next `limit` documents at the caller's locations, newest first."""
    before = paging.decode_cursor(cursor) or listing_rows.AFTER_ALL
    while True:
        found, before_next = _read_documents(supplier_id, before, limit)
        found = [delivery for delivery in found if delivery.items and _is_allowed(delivery)]
        if found or before_next is None:
            found.sort(key=attrgetter("made_at"), reverse=True)
            return paging.Page(add_bills(supplier_id, found), before_next and paging.encode_cursor(before_next))
        before = before_next


def _read_documents(supplier_id: UUID, before: str, limit: int) -> tuple[list[Delivery], str | None]:
    """Merge the next consignments and actions. Return their deliveries, and the position at which more may follow."""
    entries, walked_until = listing_rows.walk(LISTING, scope_of_supplier(supplier_id), before=before, limit=limit)
    plain = plain_delivery_rows.list_positions(supplier_id, before, limit)
    positions = sorted({*(entry.position for entry in entries), *plain}, reverse=True)
    ends = [walked_until, plain[-1] if len(plain) == limit else None]
    ends.append(positions[limit - 1] if len(positions) > limit else None)
    end = max(filter(None, ends), default=None)
    keys = [entry.key for entry in entries if entry.position >= (end or "")]
    found = _read(supplier_id, keys, {position for position in plain if position >= (end or "")})
    return found, end


def find_many(supplier_id: UUID, delivery_ids: Iterable[str]) -> dict[str, Delivery]:
    """Return those of these deliveries that the supplier has at the caller's locations, also the undone ones."""
    wanted = set(delivery_ids)
    keys, positions = set[UUID](), set[str]()
    for named in filter(None, map(_ID.fullmatch, wanted)):
        if named["day"]:
            positions.add(f"{named['day']}T00:00:00.000Z/{named['key']}")
        else:
            keys.add(UUID(named["key"]))
    found = [one for one in _read(supplier_id, keys, positions) if one.delivery_id in wanted and _is_allowed(one)]
    return {delivery.delivery_id: delivery for delivery in add_bills(supplier_id, found)}


def list_of_document(supplier_id: UUID, consignment_id: UUID) -> list[Delivery]:
    """Return the deliveries of one of the supplier's purchase orders or returns, newest first."""
    found = [one for one in _read(supplier_id, [consignment_id], ()) if one.items and _is_allowed(one)]
    return add_bills(supplier_id, found[::-1])


def list_uncredited(supplier_id: UUID) -> list[Delivery]:
    """Return the returns for which a credit is expected, oldest first. It reads none that one bill has settled."""
    returns_in = Counter(queries.list_keys(scope_of_returns(supplier_id)))
    credited = bill_rows.list_between([supplier_id], Section.CREDIT) if returns_in else []
    settled = {row.position for row in credited if row.matches[0].is_final}
    returns_in.subtract(UUID(delivery_id.partition(".")[0]) for delivery_id in settled)
    found = [one for one in _read(supplier_id, +returns_in, ()) if one.credit and _is_allowed(one)]
    return sorted((one for one in add_bills(supplier_id, found) if one.expected_credit), key=attrgetter("made_at"))


def add_bills(supplier_id: UUID, found: Sequence[Delivery]) -> list[Delivery]:
    """Return these deliveries with the bills that name them."""
    returns = [one.delivery_id for one in found if one.kind == DeliveryKind.RETURN]
    others = [one.delivery_id for one in found if one.kind != DeliveryKind.RETURN]
    bills = defaultdict[str, list["Bill"]](list)
    for section, delivery_ids in ((Section.CREDIT, returns), (Section.DELIVERY, others)):
        for row in bill_rows.list_at(supplier_id, section, delivery_ids):
            bills[row.position].append(row)
    return [replace(one, bills=tuple(bills[one.delivery_id])) for one in found]


def name_items(delivery: Delivery) -> Delivery:
    """Return a delivery whose items have their names and unit costs. Only a consignment stores these."""
    if delivery.number:
        return delivery
    products = product_rows.find_many({item.product_id for item in delivery.items})
    items = []
    for item in delivery.items:
        product = products[item.product_id]
        unit_cost = item.value and item.value * product.price_per / item.quantity
        items.append(
            item._replace(name=product.name, unit=product.unit, price_per=product.price_per, unit_cost=unit_cost)
        )
    return replace(delivery, items=tuple(items))


def _is_allowed(delivery: Delivery) -> bool:
    return all(map(locations.is_allowed, delivery.locations))


def _read(supplier_id: UUID, consignment_ids: Iterable[UUID], positions: Iterable[str]) -> list[Delivery]:
    consignments = consignment_rows.find_many(consignment_ids).values()
    own = [one for one in consignments if one.head.supplier_id == supplier_id]
    plain = _list_plain(plain_delivery_rows.find_many(supplier_id, sorted(positions)))
    return [*(delivery for one in own for delivery in list_of_consignment(one)), *plain]


# Purchase orders and returns


def list_of_consignment(consignment: Consignment) -> list[Delivery]:
    """Return the deliveries of a purchase order or a return, oldest first. One that was taken back has no items."""
    head = consignment.head
    is_return = head.kind == SUPPLIER_RETURN
    kept = _count_kept(consignment)
    found = []
    for step in consignment.steps:
        amended = [consignment.amend(item) for item in step.items if item.quantity]
        if step.row.action == StepAction.ARRIVAL:
            kind = DeliveryKind.DELIVERY
            units = [kept.get((item.step, item.product_id), 0) for item in amended]
            items = [_describe_arrived(consignment, *one) for one in zip(amended, units, strict=True) if one[1]]
        elif step.row.action == StepAction.FREIGHT:
            kind = DeliveryKind.FREIGHT
            items = [_describe(consignment, item) for item in amended]
        elif step.row.action == StepAction.RETURN and not step.is_reversal:
            kind = DeliveryKind.RETURN
            items = [] if consignment.was_recalled else [_describe_returned(consignment, item) for item in amended]
        else:
            continue
        found.append(
            Delivery(
                f"{head.consignment_id}.{step.row.step}",
                kind,
                step.row.made_at,
                consignment.locations,
                tuple(items),
                step.row.note,
                consignment.number,
                purchase_order_id=None if is_return else head.consignment_id,
                supplier_return_id=head.consignment_id if is_return else None,
                credit=_sum_credit(consignment, step, items),
            )
        )
    return found


def _count_kept(order: Consignment) -> dict[tuple[int, UUID], int]:
    """Return by step and product the units that no correction or undo has reversed."""
    kept = {(item.step, item.product_id): item.quantity for step in order.steps for item in step.items}
    for product_id in {item.product_id for step in order.steps if step.is_reversal for item in step.items}:
        kept |= {(step.row.step, product_id): 0 for step in order.steps}
        kept |= {(item.step, product_id): units for item, units in order.list_arrivals(product_id)}
    return kept


def _describe(order: Consignment, item: ConsignmentRow) -> DeliveredItem:
    line = order.line_rows[item.product_id]
    described = DeliveredItem(item.product_id, item.quantity, item.value, item.unit_cost, item.freight)
    return described._replace(name=line.name, unit=line.unit, price_per=line.price_per)


def _describe_arrived(order: Consignment, item: ConsignmentRow, units: int) -> DeliveredItem:
    """Return the units that are left of an arrival's item. Freight that was billed apart is no part of it."""
    goods = purchases.paid_for(order, item, units)
    return _describe(order, item)._replace(quantity=units, value=goods + (item.freight or ZERO))


def _describe_returned(order: Consignment, item: ConsignmentRow) -> DeliveredItem:
    """Return an item of a return. If a sale came first, fewer units have left, and their line gives their value."""
    line = order.line_rows[item.product_id]
    described = _describe(order, item)
    if item.value is not None:
        return described._replace(unit_cost=item.value * line.price_per / item.quantity)
    value = round_amount(Fraction(line.unit_cost or 0) * item.quantity / line.price_per, order.head.currency)
    return described._replace(value=value, unit_cost=line.unit_cost)


def _sum_credit(order: Consignment, step: Step, items: Sequence[DeliveredItem]) -> Decimal:
    """Return the credit for a return. Goods to be replaced earn one only if the order is closed without them."""
    if not step.row.expects_credit:
        return ZERO
    if not step.row.expects_more:
        return sum((item.value or ZERO for item in items), ZERO)
    credit = ZERO
    for item in items if order.was_closed_by_hand else ():
        unreplaced = min(order.lines[item.product_id].lacking, item.quantity)
        credit += share_of(item.value or ZERO, unreplaced, item.quantity)
    return credit


# Deliveries without a purchase order


def position_of_action(action_id: UUID, day: date) -> str:
    """Return the position of the batches that an action has sent on a day (UTC)."""
    return listing_rows.position_of(action_id, datetime.combine(day, time()))


def _list_plain(rows: Sequence[PlainDelivery]) -> Iterator[Delivery]:
    corrections = plain_delivery_rows.list_corrections(rows)
    undone = {row.movement_id for row in corrections if row.is_undone}
    values = {row.movement_id: row.value for row in corrections if row.value is not None}
    batches = defaultdict[str, list["PlainDelivery"]](list)
    for row in sorted(rows, key=attrgetter("made_at")):
        batches[row.position].append(row)
    for position, (first, *others) in batches.items():
        lines = [DeliveredLine(*line) for row in (first, *others) for line in row.lines]
        items = [
            DeliveredItem(
                line.product_id,
                line.units,
                values.get(line.movement_id, line.value),
                is_estimated=line.is_estimated and line.movement_id not in values,
                movement_id=line.movement_id,
                location=line.location,
            )
            for line in lines
            if line.movement_id not in undone
        ]
        yield Delivery(
            f"{position.partition('/')[2]}.{first.made_at.date()}",
            DeliveryKind.DELIVERY,
            first.made_at,
            tuple(dict.fromkeys(line.location for line in lines)),
            tuple(items),
            first.reference,
        )
