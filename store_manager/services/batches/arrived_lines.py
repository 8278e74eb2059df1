"""The lines of a batch for units that have arrived already, as an invoice bills them after their delivery note.

Invariant: such a line moves no unit. It sets what one delivery cost, so repeating it changes nothing, and an undo sets
the former cost again.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from itertools import islice, takewhile
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import plain_deliveries as plain_delivery_rows
from store_manager.errors import Conflict, RequestInvalid, StoreError, field_error
from store_manager.models.batches import LineOutcome
from store_manager.models.consignments import PURCHASE_ORDER
from store_manager.models.stocks import Action, MovementReason, StockPlace
from store_manager.money import round_to_step
from store_manager.services.batches.kinds import Batch, Kind, find_products, refuse_repeated
from store_manager.services.batches.purchase_lines import COST_STEP
from store_manager.services.batches.resources import changed_since_error
from store_manager.services.catalogue import products
from store_manager.services.purchasing import cost_corrections, purchases, settling
from store_manager.services.stock import balances, late_costs
from store_manager.services.stock.flows import undo_id_of
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from datetime import date, datetime
    from decimal import Decimal

    from store_manager.models.consignments import Consignment, ConsignmentRow
    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, StockMovement
    from store_manager.services.batches.lines import Line

ARRIVED_AS = "arrived_as"
"""The field of a line that names the movement by which its units came."""

MAX_MOVEMENTS = 5_000
"""How many of a stock's latest movements are searched for deliveries."""


@dataclass(frozen=True)
class Billing:
    """What a line of a batch of adjustments says its units cost, and whether they have arrived already."""

    delta: int
    unit_cost: Decimal | None
    arrived_as: UUID | None
    """The movement by which the units came. Without it, the line is a plain adjustment."""
    value: Decimal | None
    """What all the units of that movement cost."""
    expires_on: date | None = None

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> Billing:
        """Read the checked values of a line."""
        return cls(
            values["delta"],
            values.get("unit_cost"),
            values.get(ARRIVED_AS),
            values.get("value"),
            values.get("expires_on"),
        )

    def require_arrival_for_value(self, line_number: int) -> None:
        """Raise `RequestInvalid` if a plain adjustment has a `value`, or units that have arrived get an expiry date."""
        if self.value is not None and self.arrived_as is None:
            raise field_error(f"lines[{line_number}].value", f"needs `{ARRIVED_AS}`")
        if self.expires_on and self.arrived_as:
            raise field_error(f"lines[{line_number}].expires_on", f"can't go with `{ARRIVED_AS}`: it adds no units")


class Receipt(NamedTuple):
    """The units of one product that a delivery brought, and that no undo has reversed."""

    movement: StockMovement | LedgerMovement
    location: str
    units: int
    name: str
    """The reference of the delivery, or an empty text."""
    order: Consignment | None = None
    item: ConsignmentRow | None = None
    """The item of that order's arrival."""


class Receipts:
    """Finds deliveries. It reads each purchase order once, however many products it has, so use it only briefly."""

    def __init__(self) -> None:
        self._find_order = cache(consignment_rows.find)

    def list_at(self, place: StockPlace, since: datetime | None = None) -> Iterator[Receipt]:
        """Yield the deliveries to a stock since a time (naive UTC), newest first."""
        seen = set[UUID]()
        movements = islice(balances.read_back(balances.find(*place), since=since), MAX_MOVEMENTS)
        for one in takewhile(lambda one: since is None or one.created_at >= since, movements):
            seen.add(one.movement_id)
            if (
                one.reason not in (MovementReason.RECEIVED, Action.RECEIVE)
                or one.delta <= 0
                or undo_id_of(one.movement_id) in seen
            ):
                continue
            if one.consignment_id is None:
                yield Receipt(one, place.location, one.delta, (one.note or "").partition(": ")[0])
            elif (order := self._find_order(one.consignment_id)) and order.head.kind == PURCHASE_ORDER:
                for item, units in order.list_arrivals(place.product_id):
                    if settling.operation_id_of(step := order.steps[item.step - 1], item) == one.operation_id:
                        yield Receipt(one, place.location, units, (step.row.note or "").partition(": ")[0], order, item)

    def find(self, line: Line) -> Receipt:
        """Return the delivery that a line names. Raises `Conflict`."""
        wanted = line.after[ARRIVED_AS] if line.after else str(Billing.of(line.given).arrived_as)
        receipts = self.list_at(_place_of(line))
        found = next((receipt for receipt in receipts if str(receipt.movement.movement_id) == wanted), None)
        if found is None:
            raise Conflict("This is no delivery of the product, or it was undone, or it is too long ago.")
        return found


def has_arrived(line: Line) -> bool:
    """Tell whether a given or a recorded line is of this kind."""
    return bool((line.given or line.after or {}).get(ARRIVED_AS))


class ArrivedKind(Kind):
    """`before` and `after` have the `cost` of a unit. For a delivery without an order, they also have its `value`."""

    def locations_of(self, line: Line) -> list[str]:
        """Return the location of the stock."""
        return [line.location]

    def plan(self, lines: list[Line]) -> None:
        """Find each delivery, and compare its cost."""
        receipts = Receipts()
        for line, product in zip(lines, find_products(lines), strict=True):
            try:
                if product is not None:
                    line.product_id = product.product_id
                    _plan(line, product, receipts.find(line))
            except (Conflict, RequestInvalid) as error:
                line.note_error(error)
        refuse_repeated(lines, lambda line: [Billing.of(line.given).arrived_as])

    def preview(self, lines: list[Line]) -> None:
        """Tell which costs differ."""
        for line in lines:
            line.outcome = _outcome_of(line)

    def do_all(self, batch: Batch, lines: list[Line]) -> None:
        """Correct the arrivals of orders, and then the other deliveries one by one."""
        for line in _correct_arrivals(lines, batch.describe()):
            line.outcome = LineOutcome.CHANGED
        super().do_all(batch, [line for line in lines if line.outcome != LineOutcome.CHANGED])

    def do(self, batch: Batch, line: Line) -> str:
        """Give the delivery its new cost. Without an order, a crash may have left that only in the stock."""
        if _outcome_of(line) == LineOutcome.CHANGED or "value" in (line.after or {}):
            _correct(line, Receipts().find(line), line.after or {}, batch.describe())
        return _outcome_of(line)

    def undo_together(self, batch: Batch, lines: list[Line]) -> None:
        """Give the arrivals of orders their former costs."""
        for line in _correct_arrivals(lines, batch.describe_undo(), is_undo=True):
            line.taken_back, line.problem = LineOutcome.CHANGED, None

    def undo(self, batch: Batch, line: Line) -> str:
        """Give the delivery its former cost, unless somebody has given it another one since."""
        _correct(line, _find_to_undo(line), line.before or {}, batch.describe_undo())
        return _outcome_of(line)

    def check_undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Tell whether the delivery still has the cost of the line."""
        _find_to_undo(line)
        return _outcome_of(line)


def _find_to_undo(line: Line) -> Receipt:
    """Return the delivery of a recorded line. Raises `Conflict` or `VersionStale` if its cost must stay."""
    receipt, before = Receipts().find(line), line.before or {}
    if receipt.item and None in before.values():
        raise Conflict("These units had no cost before; the new one stays.")
    present = _describe(line, receipt, products.get(line.planned_id))
    if not (_is_same(present, before) or _is_same(present, line.after or {})):
        raise changed_since_error()
    return receipt


def _place_of(line: Line) -> StockPlace:
    return StockPlace(line.planned_id, line.location)


def _correct_arrivals(lines: list[Line], note: str | None, *, is_undo: bool = False) -> Iterator[Line]:
    """Correct each arrival of an order by one step, because an order has room for few. Yield the lines that are done.

    The others meet their errors one by one.
    """
    receipts = Receipts()
    arrivals: dict[tuple[UUID, int], list[tuple[Line, Decimal]]] = {}
    for line in lines:
        before, after = line.before or {}, line.after or {}
        if "value" in after or _outcome_of(line) == LineOutcome.UNCHANGED or (is_undo and None in before.values()):
            continue
        with suppress(StoreError):
            receipt = receipts.find(line)
            if receipt.item and (not is_undo or receipt.item.unit_cost == after["cost"]):
                own = arrivals.setdefault((receipt.movement.consignment_id, receipt.item.step), [])
                own.append((line, (before if is_undo else after)["cost"]))
    for (order_id, step), own in arrivals.items():
        with suppress(StoreError):
            costs = {line.planned_id: cost for line, cost in own}
            cost_corrections.correct_costs(order_id, costs, step=step, note=note)
            yield from (line for line, _ in own)


def _describe(line: Line, receipt: Receipt, product: Product) -> dict[str, Any]:
    if receipt.item:
        return {"cost": receipt.item.unit_cost}
    value = late_costs.read_paid(balances.get(*_place_of(line)), receipt.movement)
    return {"cost": value and round_to_step(value * product.price_per / receipt.units, COST_STEP), "value": value}


def _plan(line: Line, product: Product, receipt: Receipt) -> None:
    """Note what a delivery has cost, and what it costs by its line. The line must bill all of its units by a value."""
    billing = Billing.of(line.given)
    value = billing.value
    if value is None or billing.unit_cost is not None or billing.delta != receipt.units:
        needs = f"needs a `value` in place of `unit_cost`, and the {receipt.units} units that arrived as `delta`"
        raise field_error(ARRIVED_AS, needs)
    upgrades.require_finished("Correcting a cost")
    line.before = _describe(line, receipt, product)
    line.after = {ARRIVED_AS: str(receipt.movement.movement_id)}
    if receipt.order and receipt.item:
        line.after["cost"] = _find_unit_cost(receipt.order, receipt.item, receipt.units, value)
    else:
        line.after |= {"cost": round_to_step(value * product.price_per / receipt.units, COST_STEP), "value": value}


def _find_unit_cost(order: Consignment, item: ConsignmentRow, units: int, value: Decimal) -> Decimal | None:
    """Return the cost at which an arrival's units that are not free have this value. It may need over four decimals."""
    cost: Decimal | None = item.unit_cost
    paid, price_per = units - (item.free or 0), order.lines[item.product_id].row.price_per
    for more_places in range(len(str(paid)) + 1) if paid > 0 else ():
        if cost is None or purchases.paid_for(order, item.replace(unit_cost=cost), units) != value:
            cost = round_to_step(value * price_per / paid, COST_STEP.scaleb(-more_places))
    return cost


def _is_same(one: dict[str, Any], other: dict[str, Any]) -> bool:
    name = "value" if "value" in one else "cost"
    return bool(one[name] == other[name])


def _outcome_of(line: Line) -> str:
    return LineOutcome.UNCHANGED if _is_same(line.before or {}, line.after or {}) else LineOutcome.CHANGED


def _correct(line: Line, receipt: Receipt, right: dict[str, Any], note: str | None) -> None:
    if receipt.item:
        costs = {line.planned_id: right["cost"]}
        cost_corrections.correct_costs(receipt.movement.consignment_id, costs, step=receipt.item.step, note=note)
    else:
        late_costs.correct_delivery(_place_of(line), receipt.movement, right["value"])
        plain_delivery_rows.set_value(receipt.movement.movement_id, receipt.movement.created_at, right["value"])
