"""What a product's movements would be worth if each cost adjustment had been known on time (ADR 050).

These functions read and write nothing.

Invariant: the right parts of a stock's movements lead from its value before them to its right value. So the
differences that `Window.list_cost_adjustments` returns add up to the difference of the stock's value.
"""

from __future__ import annotations

from collections import defaultdict, deque
from dataclasses import dataclass, field
from typing import TYPE_CHECKING
from uuid import uuid5

from store_manager.models.consignments import StepAction
from store_manager.models.handovers import HandoverKind
from store_manager.models.order_values import value_goods
from store_manager.models.orders import FULFILMENT, SALE_STATUSES
from store_manager.models.stocks import MovementReason
from store_manager.money import ZERO, round_amount
from store_manager.services.stock import flows, moving_average, recounts
from store_manager.services.stock.flows import CostAdjustment, Flow, Parts, arrival_id_of
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Action, Balance
from store_manager.services.stock.reservations import return_id_of

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment, ConsignmentRow
    from store_manager.models.orders import Order
    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement

SELLING = (Action.FULFIL, Action.HAND_OVER)

MAX_PASSES = 50
"""Goods that go back and forth between locations need a further pass for each way back."""


@dataclass(eq=False)
class Booked:
    """A movement, and the stock as it was booked before it. `parts` include the cost adjustments that name it."""

    movement: StockMovement | LedgerMovement
    before: Lot
    parts: Parts
    standing: Parts
    """The parts without what was reversed."""
    right: Parts = field(default_factory=dict)
    moved: Decimal | None = None
    """The right value of its units; None if it is unknown."""

    @property
    def confirms_surplus(self) -> bool:
        """Whether it is a count that agrees."""
        return self.movement.reason == Action.COUNT and not self.movement.delta

    @property
    def is_at_average(self) -> bool:
        """Whether its units came without a cost. Where no `flows` tell, a value that equals the average says so."""
        one = self.movement
        if any(flow in one.flows for flow in flows.RECOUNTED):
            return not flows.is_undo(one)
        if one.consignment_id or not self.before.units or (one.flows and Flow.TURNED_UP not in one.flows):
            return False
        return bool(one.flows) or one.moved_value == self.before.part(one.delta).value


@dataclass
class Window:
    """A stock's latest movements, oldest first, and its right units and value before them."""

    stock: Stock
    start: Lot
    movements: list[Booked]
    end: Lot = field(default_factory=Lot)

    def list_cost_adjustments(self) -> list[CostAdjustment]:
        """Return what the movements lack of their right parts."""
        return [
            CostAdjustment(one.movement.sequence, flow.value, units, value or ZERO)
            for one in self.movements
            for flow, (units, value) in flows.add_parts(one.right, flows.negate(one.parts)).items()
        ]


class _Changes:
    """How much a replay has changed the value of units that were lost or found. Their reversal changes as much."""

    def __init__(self, window: Window) -> None:
        now, moved = Balance.of(window.stock), flows.add_parts(*(one.parts for one in window.movements))
        missing_before = max(now.missing.units + flows.total(moved, flows.ALL_MISSING).units, 0)
        found_before = max(now.found.units - flows.total(moved, flows.ALL_SURPLUSES).units, 0)
        is_confirmed = any(one.confirms_surplus for one in window.movements)  # the stock has then forgotten how many
        self._pools = defaultdict(Lot, {Flow.MISSING: Lot(-missing_before)})
        self._pools[Flow.SURPLUSES] = Lot(0 if is_confirmed else found_before)
        self._recounted, self._by_undo = recounts.Recounts(), dict["UUID", Parts]()

    def find_exact(self, one: Booked) -> Parts:
        """Return the changes of the parts that reverse particular movements: as their undo, or as a recount."""
        if one.movement.flows and flows.is_undo(one.movement):
            unchanged = {flow: Lot(part.units) for flow, part in one.standing.items()}
            return unchanged | self._by_undo.get(one.movement.movement_id, {})
        back = recounts.reverse(self._recounted, flows.total(one.standing, flows.RECOUNTED).units)
        return {flow: back.get(flow, Lot()) for flow in flows.RECOUNTED}

    def find_share(self, flow: Flow, part: Lot) -> Lot:
        """Return the change of a part that reverses some of all missing units, or of all found ones."""
        pool = self._pools[_pool_of(flow)]
        is_reversed = _is_reversal(flow, part) and pool.units * part.units < 0
        return pool.part(min(part.units, -pool.units, key=abs)) if is_reversed else Lot()

    def note_part(self, flow: Flow, change: Lot) -> None:
        """Add the change of one part to that of all missing units, or of all found ones."""
        pool = self._pools[_pool_of(flow)].plus(change)
        self._pools[_pool_of(flow)] = pool if pool.units and not _is_reversal(_pool_of(flow), pool) else Lot()

    def note_movement(self, one: Booked, changed: Parts) -> None:
        """Remember the changes of all parts of a movement, for a recount or an undo."""
        self._recounted = recounts.add(self._recounted, changed)
        if one.movement.delta < 0 and not one.movement.order_id:
            self._by_undo[flows.undo_id_of(one.movement.movement_id)] = flows.negate(changed)
        if one.confirms_surplus:
            self._pools[Flow.SURPLUSES] = Lot()


def version_of(order: Order, sale: StockMovement | LedgerMovement) -> int:
    """Return the key in an order's `stock_values` for a movement that took its units."""
    handed_over = (one.version for one in order.handovers if one.kind == HandoverKind.HANDED_OVER)
    versions = {uuid5(sale.operation_id, f"{Action.HAND_OVER} {one}"): one for one in handed_over}
    return versions.get(sale.movement_id, FULFILMENT)


class Replay:
    """Takes the movements of these windows again. A transfer that is not in `transfers` keeps its values."""

    def __init__(
        self,
        product: Product,
        windows: Sequence[Window],
        orders: Mapping[UUID, Order],
        transfers: Mapping[UUID, Consignment],
    ) -> None:
        self.product, self.windows, self.orders, self.transfers = product, windows, orders, transfers
        everything = [one for window in windows for one in window.movements]
        self.left = defaultdict["UUID", list[Booked]](list)
        """By order or transfer, the movements that took its units."""
        for one in everything:
            movement = one.movement
            if movement.delta < 0 and (movement.reason in SELLING or movement.reason == Action.SEND):
                self.left[movement.order_id or movement.consignment_id].append(one)
                one.moved = movement.moved_value
        for _ in range(MAX_PASSES):
            before = [one.moved for one in everything]
            for window in windows:
                self._run(window)
            if before == [one.moved for one in everything]:
                break

    def correct_order(self, order: Order) -> Order:
        """Return an order with the right values in the place of those that it has stored.

        An order from a till's record is settled before it has all its values. It gets the missing ones too.
        """
        is_sold, product_id = order.head.settled and order.head.status in SALE_STATUSES, self.product.product_id
        stored = {version: dict(by_product) for version, by_product in order.head.stock_values.items()}
        for one in self.left[order.head.order_id]:
            by_product = stored.setdefault(version_of(order, one.movement), {})
            was_stored = by_product.pop(product_id, None) is not None
            if one.moved is not None and (was_stored or is_sold):
                by_product[product_id] = one.moved
        return order.replace(stock_values={version: one for version, one in stored.items() if one})

    def value_steps(self, transfer: Consignment) -> Iterator[tuple[ConsignmentRow, Decimal]]:
        """Yield the product's items in the steps of a transfer, each with its right value."""
        for sent in self.left.get(transfer.head.consignment_id, ()):
            rest = Lot(-sent.movement.delta, sent.moved)
            for step, item in transfer.list_items(self.product.product_id):
                part = rest.part(item.quantity)
                if item.value is not None and part.value is not None:
                    yield item, part.value
                if not step.is_outflow and step.row.action != StepAction.CLOSING:
                    rest = rest.plus(part.negated())

    def _run(self, window: Window) -> None:
        """Units that left before the stock had them wait for the next delivery, unless their sale puts them back."""
        window.end, waiting, changes = window.start, deque[Booked](), _Changes(window)
        for one in window.movements:
            if flows.total(one.standing).units < 0:
                waiting.append(one)
            elif one.movement.reason == Action.RELEASE and (sale := _find_rejected(one, waiting)):
                waiting.remove(sale)
                for each in (sale, one):
                    each.right, each.moved = each.standing, sale.movement.moved_value
            else:
                self._apply(window, one, changes)
            while waiting and -flows.total(waiting[0].standing).units <= window.end.units:
                self._apply(window, waiting.popleft(), changes)

    def _apply(self, window: Window, one: Booked, changes: _Changes) -> None:
        movement, before, right = one.movement, window.end.value or ZERO, dict[Flow, Lot]()
        if movement.reason == Action.REVALUE and one.before.units:
            after = (one.before.value or ZERO) + (movement.value_delta or ZERO)
            window.end = Lot(window.end.units, moving_average.share_of(after, window.end.units, one.before.units))
        own = [(flow, part) for flow, part in one.standing.items() if flow is not Flow.REVALUATIONS]
        own.sort(key=lambda each: (each[1].units < 0, each[0] not in flows.RECOUNTED, not _is_reversal(*each)))
        exact, changed = changes.find_exact(one), Parts()
        for flow, part in own:
            change = exact[flow] if flow in exact else changes.find_share(flow, part)
            valued = self._value(window.end, one, flow, part.plus(Lot(0, change.value)))
            if part.units < 0 <= movement.delta and Flow.TURNED_UP in right and valued.after is not None:
                # A count has found that these units, which were sold ahead, are among those that turned up.
                left = window.end.plus(right[Flow.TURNED_UP].part(part.units))
                valued = moving_average.Valuation(part.plus(change).negated().value, left.value)
            window.end = Lot(window.end.units + part.units, valued.after)
            one.moved = valued.moved if self._may_have_value(one, flow) else None
            right[flow] = Lot(part.units, (one.moved or ZERO) * (-1 if part.units < 0 else 1))
            changed[flow] = right[flow].plus(Lot(0, part.value).negated())
            changes.note_part(flow, changed[flow])
        changes.note_movement(one, changed)
        revalued = (window.end.value or ZERO) - before - (flows.total(right).value or ZERO)
        one.right = flows.add_parts(right, {Flow.REVALUATIONS: Lot(0, revalued)})

    def _may_have_value(self, one: Booked, flow: Flow) -> bool:
        """Units without a value get one only if neither a transfer nor the reports' estimate would contradict it."""
        has_estimate = self.product.cost is not None or self.product.purchase_cost is not None
        return one.movement.value_delta is not None or not (has_estimate or flow is Flow.TRANSFERS)

    def _value(self, stock: Lot, one: Booked, flow: Flow, part: Lot) -> moving_average.Valuation:
        movement, (units, own) = one.movement, part
        own = round_amount(own or ZERO, self.product.currency)
        if not units:
            revalued = Lot() if movement.delta else one.standing.get(Flow.REVALUATIONS, Lot())
            if stock.value is None or not stock.units:
                return moving_average.Valuation(own, stock.value)
            return moving_average.Valuation(own, max(stock.value + own + (revalued.value or ZERO), stock.value * 0))
        if units > 0:
            brought = self._find_brought(stock, one, flow, None if movement.value_delta is None else abs(own))
            return moving_average.add(
                stock.value, stock.units, units, brought, None if brought is None else self.product
            )
        is_sold = movement.reason == MovementReason.ALREADY_SOLD  # its sales are out of reach, and keep their cost
        if flow in (Flow.SURPLUSES, *flows.RECOUNTED) and not is_sold:
            return moving_average.reverse(stock.value, stock.units, -units, abs(own))
        is_kept = flow is Flow.TRANSFERS and movement.consignment_id not in self.transfers
        if flow in (Flow.PURCHASES, Flow.SUPPLIER_RETURNS) or is_kept:
            return moving_average.take(stock.value, stock.units, -units, abs(own))._replace(moved=abs(own))
        valued = moving_average.take(stock.value, stock.units, -units)
        keeps_own = is_sold or (flow is Flow.TRANSFERS and valued.moved is None)
        return valued._replace(moved=abs(own)) if keeps_own else valued

    def _find_brought(self, stock: Lot, one: Booked, flow: Flow, own: Decimal | None) -> Decimal | None:
        """Return the value that units bring into a stock; None if they come at its average."""
        movement, product_id = one.movement, self.product.product_id
        if flow is Flow.TRANSFERS and (transfer := self.transfers.get(movement.consignment_id)):
            steps = self.value_steps(transfer)
            by_id = {arrival_id_of(item.consignment_id, product_id, item.step): value for item, value in steps}
            return by_id.get(movement.operation_id, own)
        if flow is Flow.COST_OF_SALES and (sold := self.left.get(movement.order_id)):
            if movement.reason == Action.RELEASE:
                return sold[0].moved
            order = self.orders.get(movement.order_id)
            goods = order and value_goods(self.correct_order(order)).get(product_id)
            for number, value in goods.restocked.items() if goods else ():
                if return_id_of(movement.order_id, product_id, number) == movement.operation_id:
                    return value
            return None if sold[0].moved is None else own
        is_bought = flow is Flow.PURCHASES and (stock.value is None or one.parts[flow].value != movement.moved_value)
        may_lack_cost = flow in (Flow.PURCHASES, Flow.SURPLUSES) and not is_bought
        return None if may_lack_cost and stock.units and one.is_at_average else own


def _find_rejected(release: Booked, sales: Sequence[Booked]) -> Booked | None:
    """Return the sale that this movement cancels out, in units and in value."""
    own = (one for one in sales if one.movement.order_id == release.movement.order_id)
    return next((one for one in own if not flows.add_parts(one.standing, release.standing)), None)


def _pool_of(flow: Flow) -> Flow:
    return Flow.MISSING if flow in flows.ALL_MISSING else Flow.SURPLUSES if flow in flows.ALL_SURPLUSES else flow


def _is_reversal(flow: Flow, part: Lot) -> bool:
    return (flow in flows.LOSSES and part.units > 0) or (flow is Flow.SURPLUSES and part.units < 0)
