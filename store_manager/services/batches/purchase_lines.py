"""The lines of a batch that bring in purchase orders from another program, or book a delivery against an order.

Invariant: a line adds each unit once. It compares with the steps that its order has, and writes the next step only on
the version that it has read. So a repeated line finds what is left to do. Each step names its line in its key, by which
an undo finds it.

The ids for an imported number form a fixed sequence, and an import takes the first one that was not undone.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from hashlib import sha256
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4, uuid5

from store_manager.dao import conditional
from store_manager.dao import consignments as consignment_rows
from store_manager.errors import (
    Conflict,
    ConsignmentStateConflict,
    Contended,
    FieldError,
    ReferenceInvalid,
    RequestInvalid,
    TooManyUnits,
    VersionStale,
    field_error,
)
from store_manager.models.batches import MAX_LINES, LineOutcome
from store_manager.models.consignments import (
    PURCHASE_ORDER,
    UNDONE,
    WITHDRAWN,
    ConsignmentStatus,
    StepAction,
)
from store_manager.models.orders import number_of
from store_manager.money import ZERO, round_to_step
from store_manager.services.batches.kinds import Batch, Kind, fit_note, refuse_repeated
from store_manager.services.batches.resources import refuse_changed_since_preview
from store_manager.services.catalogue import products, suppliers
from store_manager.services.orders.numbers import read_number
from store_manager.services.purchasing import purchases, queries, settling
from store_manager.services.purchasing.purchases import PURCHASE_ORDERS
from store_manager.services.purchasing.steps import Item, count_line_units
from store_manager.services.requests.idempotency_keys import IdempotencyKey, derive_id
from store_manager.services.shop import locations
from store_manager.services.stock import balances
from store_manager.services.system import upgrades
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from store_manager.models.consignments import Consignment, Step
    from store_manager.models.products import Product
    from store_manager.services.batches.lines import Line

COST_STEP = Decimal("0.0001")


def find_order(number: str) -> Consignment | None:
    """Return the purchase order that has this number, or was imported under it, if the caller may see it."""
    own = read_number(number)
    listed = queries.find_page(PURCHASE_ORDER, limit=1, number=own).items if own else []
    order = listed[0] if listed else _find_imported([number])[number][1]
    return order if order and locations.is_allowed(order.head.destination) else None


def _find_imported(numbers: Iterable[str]) -> dict[str, tuple[UUID, Consignment | None]]:
    """Return for each number the id of its order, and the order if it is stored."""
    waiting = {number: derive_id("purchase import", normalization.normalize_code(number)) for number in numbers}
    found: dict[str, tuple[UUID, Consignment | None]] = {}
    while waiting:
        stored = consignment_rows.find_many(set(waiting.values()))
        found |= {number: (key, stored.get(key)) for number, key in waiting.items()}
        ended = {
            key
            for key, one in stored.items()
            if one.head.status == ConsignmentStatus.VOID or _steps_with(one, WITHDRAWN)
        }
        waiting = {number: uuid5(key, "again") for number, key in waiting.items() if key in ended}
    return found


class _OrderKind(Kind):
    """What both kinds share. `before` and `after` have the order's status, and the units that have arrived."""

    def preview(self, lines: list[Line]) -> None:
        """Tell what each line would do."""
        for line in lines:
            line.outcome = _outcome_of(line)

    def undo(self, batch: Batch, line: Line) -> str:
        """Send the units of a line back with their own value. Close the order if the line has created it."""
        if (
            found := consignment_rows.find(line.planned_id, serial=True)
        ) is None or found.head.status == ConsignmentStatus.VOID:
            return LineOutcome.UNCHANGED
        mark, is_new = _mark_of(batch, line), line.before is None
        undo_mark = f"{mark} {WITHDRAWN if is_new else UNDONE}"

        def step(order: Consignment) -> Consignment | None:
            key, version, note = _key_with(undo_mark), order.head.version, fit_note(f"Taken back: {batch.describe()}")
            own = _count(_steps_with(order, mark)) - _count(_steps_with(order, undo_mark))
            if is_new and _count_arrived(order) != own:
                raise Conflict("Other goods have arrived for this order since; nothing was changed.")
            if own:
                items = [Item(product_id, units) for product_id, units in own.items()]
                came, left = _sum_values(order, mark), _sum_values(order, undo_mark)
                values = {product_id: max(came[product_id] - left[product_id], ZERO) for product_id in own}
                return purchases.return_items(line.planned_id, items, version, key, note=note, values=values)
            if is_new and not _was_closed(order):
                return purchases.close(line.planned_id, version, key, note=note)
            return None

        order = _advance(PURCHASE_ORDERS.get(line.planned_id, serial=True), step)
        return LineOutcome.CHANGED if _steps_with(order, undo_mark) else LineOutcome.UNCHANGED


class PurchaseKind(_OrderKind):
    """Purchase orders. One that was imported before is moved on: sent, received or closed."""

    def locations_of(self, line: Line) -> list[str]:
        """Return where the goods go."""
        return [line.location]

    def plan(self, lines: list[Line]) -> None:
        """Find the suppliers and the products, and compare each order with the one that has its number."""
        upgrades.TO_1_1.require_finished("A purchase order")
        _find_products(lines)
        stored = _find_imported(line.given["number"] for line in lines)
        known = suppliers.find_named(line.given["supplier"] for line in lines)
        for line in lines:
            name = line.given["supplier"]
            order_id, order = stored[line.given["number"]]
            supplier = known.get(name)
            if line.problem is None and order is None and (supplier is None or supplier.retired_at):
                problem = FieldError("supplier", "names no supplier, or a retired one")
                advice = "Give the supplier's name, not its number. If it is new, add or import it first."
                line.note_error(ReferenceInvalid(f"There is no supplier {name}. {advice}", [problem]))
            if line.problem is None:
                try:
                    _plan_order(line, order_id, order)
                except (Conflict, RequestInvalid) as error:
                    line.note_error(error)
        refuse_repeated(lines, lambda line: [line.planned_id])

    def do(self, batch: Batch, line: Line) -> str:
        """Create the order, and take it through the steps that it lacks."""
        if _outcome_of(line) == LineOutcome.UNCHANGED:
            return LineOutcome.UNCHANGED
        given, mark = _complete(line), _mark_of(batch, line)

        def step(order: Consignment) -> Consignment | None:
            key, version = _key_with(mark), order.head.version
            if order.head.status == ConsignmentStatus.DRAFT and _status_of(given) != ConsignmentStatus.DRAFT:
                return purchases.dispatch(line.planned_id, version, key)
            arrived = _count_arrived(order)
            if arrivals := split_arrivals(_list_missing(given["items"], order)):
                freight = None if arrived else given.get("freight")
                return _receive(batch, order, arrivals[0], key, freight)
            if order.head.status == ConsignmentStatus.SENT and _status_of(given) == ConsignmentStatus.CLOSED:
                return purchases.close(line.planned_id, version, key)
            return None

        supplier = suppliers.find_named([given["supplier"]]).get(given["supplier"])
        order = purchases.create(
            supplier.supplier_id if supplier else suppliers.id_of(given["supplier"]),
            line.location,
            _list_ordered(given["items"]),
            batch.currency,
            key=IdempotencyKey(line.planned_id, _digest_of(line), timedelta(0)),
            note=fit_note(": ".join(filter(None, (given["number"], given.get("note"))))),
            expected_on=given.get("expected_on"),
        )
        _advance(order, step)
        return _outcome_of(line)


def _plan_order(line: Line, order_id: UUID, order: Consignment | None) -> None:
    given, status = line.given, _status_of(line.given)
    arrived = _count_arrived(order) if order else Counter()
    missing = sum((item.quantity or 0) + item.free for item in _list_missing(given["items"], order))
    if any(item.get("free", 0) > item.get("received", 0) for item in given["items"]):
        raise field_error("free", "must be at most `received`")
    if any(item.get("free") for item in given["items"]):
        upgrades.TO_1_2.require_finished("An arrival of free goods")
    if missing and status == ConsignmentStatus.DRAFT:
        raise field_error("status", "can't be DRAFT if goods were received")
    if given.get("freight") and not any(item.get("received") for item in given["items"]):
        raise field_error("freight", "needs received goods")
    if order is None:
        if lacking := [item["sku"] for item in given["items"] if not item["has_cost"]]:
            problem = FieldError("unit_cost", f"is required, because {lacking[0]} has no cost")
            message = f"{lacking[0]} has no cost. Give the product a cost, or add the cost to this order."
            raise RequestInvalid(message, [problem])
    elif not order.head.step_key.endswith(_digest_of(line)):
        raise Conflict(f"Order {given['number']} was imported before, with another supplier, location or items.")
    elif missing and _was_closed(order):
        raise ConsignmentStateConflict(f"Order {given['number']} is closed. Receive the rest as its delivery.")
    else:
        line.before = {"status": order.head.status, "received": arrived.total()}
        status = max(
            status,
            order.head.status,
            key=(ConsignmentStatus.DRAFT, ConsignmentStatus.SENT, ConsignmentStatus.CLOSED).index,
        )
    line.after = _describe(order_id, status, arrived.total() + missing)


def _status_of(given: dict[str, Any]) -> str:
    """Return the status that a line asks for. The last ordered unit closes an order."""
    received, ordered = Counter[UUID](), Counter[UUID]()
    for item in given["items"]:
        received[item["product_id"]] += (item.get("received") or 0) - item.get("free", 0)
        ordered[item["product_id"]] += item["quantity"]
    status: str = given.get("status") or (
        ConsignmentStatus.SENT if any(item.get("received") for item in given["items"]) else ConsignmentStatus.DRAFT
    )
    return ConsignmentStatus.CLOSED if status == ConsignmentStatus.SENT and received >= ordered else status


def _list_ordered(items: Sequence[dict[str, Any]]) -> list[Item]:
    """Return an item for each product. One that was ordered at several costs gets their average."""
    by_product: dict[UUID, list[dict[str, Any]]] = {}
    for item in items:
        by_product.setdefault(item["product_id"], []).append(item)
    ordered = []
    for product_id, same in by_product.items():
        units, priced = sum(one["quantity"] for one in same), [one for one in same if "unit_cost" in one]
        total, weight = (
            sum(one["unit_cost"] * one["quantity"] for one in priced),
            sum(one["quantity"] for one in priced),
        )
        ordered.append(Item(product_id, units, unit_cost=round_to_step(total / weight, COST_STEP) if priced else None))
    return ordered


def _list_missing(items: Sequence[dict[str, Any]], order: Consignment | None) -> list[Item]:
    """Return the received units of these items that the order does not have yet."""
    left, missing = _count_arrived(order) if order else Counter[UUID](), []
    left_free = Counter({key: line.free for key, line in order.lines.items()} if order else {})
    for item in items:
        product_id, received = item["product_id"], item.get("received") or 0
        booked = min(left[product_id], received)
        left[product_id] -= booked
        booked_free = min(left_free[product_id], item.get("free", 0))
        left_free[product_id] -= booked_free
        if received > booked:
            free = min(item.get("free", 0) - booked_free, received - booked)
            missing.append(Item(product_id, received - booked - free, unit_cost=item.get("unit_cost"), free=free))
    return missing


def split_arrivals(items: Iterable[Item]) -> list[list[Item]]:
    """Return the items as few arrivals. A repeated product goes into the next one, where it keeps its own cost."""
    arrivals: dict[int, list[Item]] = {}
    seen = Counter[UUID]()
    for item in items:
        arrivals.setdefault(seen[item.product_id], []).append(item)
        seen[item.product_id] += 1
    return list(arrivals.values())


def _digest_of(line: Line) -> str:
    items = sorted(f"{one.product_id} {one.quantity} {one.unit_cost}" for one in _list_ordered(line.given["items"]))
    return sha256(f"{suppliers.id_of(line.given['supplier'])} {line.location} {items}".encode()).hexdigest()


class ArrivalKind(_OrderKind):
    """Deliveries, each against a purchase order."""

    def locations_of(self, line: Line) -> list[str]:
        """Return where the goods went. Before the plan that is unknown, and only the caller's orders are found."""
        return [line.location] if line.after else []

    def plan(self, lines: list[Line]) -> None:
        """Find the orders and the products."""
        _find_products(lines)
        for line in lines:
            try:
                if line.problem is None:
                    _plan_arrival(line)
            except (Conflict, ReferenceInvalid, RequestInvalid) as error:
                line.note_error(error)
        refuse_changed_since_preview(lines)
        refuse_repeated(lines, lambda line: [line.planned_id])

    def do(self, batch: Batch, line: Line) -> str:
        """Book the arrivals that this line has not booked yet."""
        given, mark = _complete(line), _mark_of(batch, line)
        items = _list_delivered(given)
        arrivals = split_arrivals(items)

        def step(order: Consignment) -> Consignment | None:
            done = len(_steps_with(order, mark))
            if not done:
                _require_expected(order, items, allow_more=bool(given.get("allow_more")))
            if done == len(arrivals):
                return None
            return _receive(batch, order, arrivals[done], _key_with(mark), None if done else given.get("freight"))

        _advance(PURCHASE_ORDERS.get(line.planned_id, serial=True), step)
        return LineOutcome.CHANGED


def _plan_arrival(line: Line) -> None:
    if (order := find_order(line.given["number"])) is None:
        problem = FieldError("number", "names no purchase order")
        raise ReferenceInvalid(f"There is no purchase order {line.given['number']}.", [problem])
    if not order.was_dispatched:
        PURCHASE_ORDERS.require_status(order, "received", ConsignmentStatus.SENT)
    line.location = locations.resolve(order.head.destination)
    if others := [item["sku"] for item in line.given["items"] if item["product_id"] not in order.lines]:
        raise Conflict(f"The order {order.number} does not have {', '.join(others)}. Book that as a plain delivery.")
    units = _require_expected(order, _list_delivered(line.given), allow_more=bool(line.given.get("allow_more")))
    is_complete = all(one.outstanding.units <= units[key] for key, one in order.lines.items())
    arrived = _count_arrived(order).total()
    line.before = {"status": order.head.status, "received": arrived}
    line.after = _describe(
        order.head.consignment_id,
        ConsignmentStatus.CLOSED if is_complete else ConsignmentStatus.SENT,
        arrived + units.total(),
    )


def _list_delivered(given: dict[str, Any]) -> list[Item]:
    return [Item(item["product_id"], item["quantity"], unit_cost=item.get("unit_cost")) for item in given["items"]]


def _require_expected(order: Consignment, items: list[Item], *, allow_more: bool) -> Counter[UUID]:
    """Return the units by product. Raises `TooManyUnits`. Units of an undone delivery are expected again."""
    units = count_line_units(order, items)
    surplus = [order.lines[key].row.sku for key in units if units[key] > order.lines[key].lacking]
    if surplus and not allow_more:
        raise TooManyUnits(f"More of {', '.join(surplus)} would arrive than was ordered. To accept that, allow more.")
    return units


def _find_products(lines: list[Line]) -> None:
    """Give the items of these lines their `product_id` and `sku`, or note the problem of a line."""
    named = [item for line in lines for item in line.given["items"]]
    parts = (named[start : start + MAX_LINES] for start in range(0, len(named), MAX_LINES))
    found = (one for part in parts for one in products.find_named(part))
    for line in lines:
        pairs = [(item, next(found)) for item in line.given["items"]]
        try:
            line.given = line.given | {"items": [_with_product(*pair) for pair in pairs]}
        except ReferenceInvalid as error:
            line.note_error(error)


def _with_product(item: dict[str, Any], found: list[Product]) -> dict[str, Any]:
    if len(found) != 1:
        name = item.get("sku") or item.get("barcode") or item.get("product_id")
        problem = FieldError("sku", f"must name one product that is on sale: {name}")
        raise ReferenceInvalid(f"There is no product {name}, or the item names several.", [problem])
    [product] = found
    balances.require_tracked(product)
    has_cost = "unit_cost" in item or product.cost is not None or product.purchase_cost is not None
    return item | {"product_id": product.product_id, "sku": product.sku, "has_cost": has_cost}


def _complete(line: Line) -> dict[str, Any]:
    """Return the values of a line with their products. A line that is sent again was not planned by this call."""
    if line.was_tried:
        items = line.given["items"]
        line.given = line.given | {"items": list(map(_with_product, items, products.find_named(items)))}
    return line.given


def _advance(order: Consignment, step: Callable[[Consignment], Consignment | None]) -> Consignment:
    """Make steps until none is left, and return the settled order."""
    for _ in conditional.attempts(pause=False):  # a pause would only age the order that was just read
        with suppress(VersionStale):
            while changed := step(order):
                order = changed
            return settling.settle(order)
        order = PURCHASE_ORDERS.get(order.head.consignment_id, serial=True)
    raise Contended("Other requests keep changing this purchase order.")


def _receive(
    batch: Batch, order: Consignment, items: list[Item], key: IdempotencyKey, freight: Decimal | None
) -> Consignment:
    head = order.head
    return purchases.receive(
        head.consignment_id, items, head.version, key, freight=freight, allow_more=True, note=batch.describe()
    )


def _mark_of(batch: Batch, line: Line) -> str:
    return batch.operation_id_of(line).hex


def _key_with(mark: str) -> IdempotencyKey:
    """Return a key that only marks its step. The version of the order keeps the step from being repeated."""
    return IdempotencyKey(uuid4(), mark, timedelta(0))


def _steps_with(order: Consignment, mark: str | tuple[str, ...]) -> list[Step]:
    return [step for step in order.steps if (step.row.step_key or "").endswith(mark)]


def _count(steps: Iterable[Step]) -> Counter[UUID]:
    units = Counter[UUID]()
    for step in steps:
        for item in step.items:
            units[item.product_id] += item.quantity
    return units


def _sum_values(order: Consignment, mark: str) -> defaultdict[UUID, Decimal]:
    values = defaultdict[UUID, Decimal](Decimal)
    for step in _steps_with(order, mark):
        for item in step.items:
            values[item.product_id] += order.amend(item).value or ZERO
    return values


def _count_arrived(order: Consignment) -> Counter[UUID]:
    """Return the units that have arrived, without those that an undo has reversed."""
    arrivals = [step for step in order.steps if step.row.action == StepAction.ARRIVAL]
    return _count(arrivals) - _count(_steps_with(order, (UNDONE, WITHDRAWN)))


def _was_closed(order: Consignment) -> bool:
    return any(step.row.action == StepAction.CLOSING for step in order.steps)


def _describe(order_id: UUID, status: str, received: int) -> dict[str, Any]:
    return {"purchase_order_id": str(order_id), "number": number_of(order_id), "status": status, "received": received}


def _outcome_of(line: Line) -> str:
    if line.before is None:
        return LineOutcome.CREATED
    return LineOutcome.UNCHANGED if line.before.items() <= (line.after or {}).items() else LineOutcome.CHANGED
