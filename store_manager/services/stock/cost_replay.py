"""What a product's movements would be worth if each cost adjustment had been known on time (ADR 050).

These functions read and write nothing. What is *booked* is stored, and what is *right* is the result of the replay.

For example, 10 units came for 100.00, and 4 were sold at 40.00. Then freight of 20.00 is billed. In the replay, the
units come for 120.00, so the sale takes 48.00 and the stock ends at 72.00.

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
from store_manager.models.order_values import is_return_without_sale, value_goods
from store_manager.models.orders import FULFILMENT, SALE_STATUSES
from store_manager.models.stocks import Action, MovementReason
from store_manager.money import ZERO, round_amount
from store_manager.services.stock import flows, moving_average, recounts, value_rules
from store_manager.services.stock.flows import CostAdjustment, Flow, Parts, arrival_id_of
from store_manager.services.stock.moving_average import Lot, Valuation, at_least_zero
from store_manager.services.stock.operations import Balance
from store_manager.services.stock.reservations import return_id_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence
    from datetime import datetime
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
    is_of_1_4: bool = False
    """Whether it was booked before the upgrade to 1.5 was finished."""
    adjusted_at: datetime | None = None
    """When the latest cost adjustment that names it was booked."""
    right: Parts = field(default_factory=dict)
    moved: Decimal | None = None
    """The right value of its units; None if it is unknown."""
    after: Lot = field(default_factory=Lot)
    """The right stock after it."""

    @property
    def adjustment(self) -> Parts:
        """What it lacks of its right parts."""
        return flows.add_parts(self.right, flows.negate(self.parts))

    def has_changed_since(self, at: datetime) -> bool:
        """Tell whether an earlier replay or this one has changed it since a time. Settling alone changes nothing."""
        changes = [flow for flow, part in self.adjustment.items() if flow is not Flow.SURPLUSES or not part.units]
        return bool(changes) or (self.adjusted_at is not None and self.adjusted_at >= at)

    @property
    def moves_units_for_sale(self) -> bool:
        """Whether it finds units for a sale, or takes such units off again."""
        return bool(flows.sold_ahead_of(self.movement).units * self.movement.delta > 0)

    @property
    def confirms_surplus(self) -> bool:
        """Whether the stock has no unconfirmed surplus after it."""
        movement = self.movement
        return value_rules.confirms_surplus(movement.reason, self.before.units, movement.delta, as_1_4=self.is_of_1_4)

    @property
    def is_at_average(self) -> bool:
        """Whether its units came without a cost. Where no `flows` tell, a value that equals the average says so."""
        movement = self.movement
        if any(flow in movement.flows for flow in flows.RECOUNTED):
            return not flows.is_undo(movement)
        if movement.consignment_id or not self.before.units:
            return False
        if movement.flows:
            return Flow.TURNED_UP in movement.flows
        return movement.moved_value == self.before.part(movement.delta).value

    @property
    def is_at_last_average(self) -> bool:
        """Whether its units came into an empty stock without a cost. Such a delivery says so by storing its `flows`."""
        movement = self.movement
        if movement.reason == MovementReason.RECEIVED:
            return bool(movement.flows) and not self.before.units
        is_for_sale = movement.reason == MovementReason.FOUND and bool(movement.sold_ahead)
        return (is_for_sale or movement.reason == Action.COUNT) and not self.before.units

    @property
    def standing_units(self) -> int:
        """The units of its standing parts; negative if they leave."""
        return flows.total(self.standing).units


@dataclass
class Window:
    """A stock's latest movements, oldest first, and its right units and value before them."""

    stock: Stock
    start: Lot
    movements: list[Booked]
    end: Lot = field(default_factory=Lot)
    former_average: Lot = field(default_factory=Lot)
    """Some units with their value at the average that the stock had before it was empty, if the window needs that."""

    @property
    def needs_former_average(self) -> bool:
        """Whether it starts empty, and has units that were reversed. Others may have come at their average."""
        if self.start.units or self.start.value is None:
            return False
        return any(one.movement.delta > 0 and not one.standing_units for one in self.movements)

    @property
    def has_lost_its_value(self) -> bool:
        """Whether the stock's value is unknown, although one of these movements was booked with a value."""
        return self.stock.value is None and any(one.movement.value_delta is not None for one in self.movements)

    def keeps_revaluation(self, booked: Booked) -> bool:
        """Tell whether a movement is a revaluation that holds. One that corrects the counts replaces earlier ones."""
        if booked.movement.reason != Action.REVALUE:
            return False
        later = (one.movement for one in self.movements if one.movement.sequence > booked.movement.sequence)
        return not any(movement.reason == Action.REVALUE and movement.late_costs for movement in later)

    def has_named_cost(self, booked: Booked) -> bool:
        """Tell whether somebody has corrected what a movement's units cost."""
        corrections = (one.movement for one in self.movements if one.movement.reason != Action.RECOST)
        return any(version == booked.movement.sequence for one in corrections for version, *_ in one.late_costs)

    def had_no_average(self, booked: Booked) -> bool:
        """Tell whether the stock has never had a value before a movement."""
        first = self.movements[0].movement.sequence
        earlier = self.movements[: booked.movement.sequence - first]
        return first == 1 and all(one.movement.value_delta is None for one in earlier)

    def sum_sold_ahead_change(self) -> Decimal:
        """Return what the cost adjustments add to the value of the units that are still sold ahead."""
        newest_first = [booked.movement for booked in reversed(self.movements)]
        return flows.sum_shortage_change(newest_first, self.stock.units_sold_ahead, self.list_cost_adjustments())

    def sum_surplus_change(self) -> Decimal:
        """Return what the cost adjustments add to the unconfirmed surplus. A stock's first units are no part of it."""
        change = ZERO
        was_counted = not self.movements or self.movements[0].movement.sequence > 1
        for booked in self.movements:
            brings_first_units = not was_counted and not booked.before.units
            was_counted |= booked.movement.reason == Action.COUNT
            if booked.confirms_surplus:
                change = ZERO
            elif not brings_first_units and not booked.moves_units_for_sale:
                change += flows.total(booked.adjustment, flows.ALL_SURPLUSES).value or ZERO
        return change

    def list_cost_adjustments(self) -> list[CostAdjustment]:
        """Return what the movements lack of their right parts."""
        return [
            CostAdjustment(booked.movement.sequence, flow.value, units, value or ZERO)
            for booked in self.movements
            for flow, (units, value) in booked.adjustment.items()
        ]


class _Changes:
    """How much a replay has changed the value of units that were lost or found. Their reversal changes as much.

    If 3 missing units now take 6.00 more than was booked, one of them that turns up brings 2.00 more. A *pool* has all
    missing units, or all found ones, with the sum of these differences as its value. As in the ledger, units that were
    found for a sale have a pool of their own.
    """

    def __init__(self, window: Window) -> None:
        now = Balance.of(window.stock)
        moved = flows.add_parts(*(booked.parts for booked in window.movements))
        missing_before = max(now.missing.units + flows.total(moved, flows.ALL_MISSING).units, 0)
        found_before = max(now.found.units - flows.total(moved, flows.ALL_SURPLUSES).units, 0)
        if any(booked.confirms_surplus for booked in window.movements):
            found_before = 0  # the stock has forgotten how many
        self._pools = defaultdict(Lot, {Flow.MISSING: Lot(-missing_before), Flow.SURPLUSES: Lot(found_before)})
        self._pools_for_sale = defaultdict[Flow, Lot](Lot)
        self._recounted: recounts.Recounts = ()
        self._by_undo_id: dict[UUID, Parts] = {}

    def find_exact(self, booked: Booked) -> Parts:
        """Return the changes of the parts that reverse particular movements: as their undo, or as a recount."""
        if booked.movement.flows and flows.is_undo(booked.movement):
            unchanged = {flow: Lot(part.units) for flow, part in booked.standing.items()}
            return unchanged | self._by_undo_id.get(booked.movement.movement_id, {})
        reversals = recounts.reverse(self._recounted, flows.total(booked.standing, flows.RECOUNTED).units)
        return {flow: reversals.get(flow, Lot()) for flow in flows.RECOUNTED}

    def _pools_of(self, booked: Booked, flow: Flow) -> defaultdict[Flow, Lot]:
        return self._pools_for_sale if self._is_for_sale(booked, flow) else self._pools

    def _is_for_sale(self, booked: Booked, flow: Flow) -> bool:
        """Tell whether a part changes the shortage. A count's part may do so although the count finds units."""
        if flow is not Flow.SURPLUSES or booked.is_of_1_4:
            return False
        return flows.sold_ahead_of(booked.movement).units * booked.standing[flow].units > 0

    def find_share(self, booked: Booked, flow: Flow, part: Lot) -> Lot:
        """Return the change of a part that reverses some of all missing units, or of all found ones."""
        if not _is_reversal(flow, part):
            return Lot()
        return self._pools_of(booked, flow)[_pool_of(flow)].reversal(part.units)

    def note_part(self, booked: Booked, flow: Flow, change: Lot) -> None:
        """Add the change of one part to that of all missing units, or of all found ones."""
        name = _pool_of(flow)
        pools = self._pools_of(booked, flow)
        pool = pools[name].plus(change)
        is_used_up = not pool.units or _is_reversal(name, pool)
        pools[name] = Lot() if is_used_up else pool

    def note_movement(self, booked: Booked, changed: Parts) -> None:
        """Remember the changes of all parts of a movement, for a recount or an undo."""
        movement = booked.movement
        of_recounts = {flow: change for flow, change in changed.items() if not self._is_for_sale(booked, flow)}
        self._recounted = recounts.add(self._recounted, of_recounts)
        if movement.reason == Action.COUNT:  # it ends the shortage
            self._pools_for_sale.clear()
        if movement.delta < 0 and not movement.order_id:
            self._by_undo_id[flows.undo_id_of(movement.movement_id)] = flows.negate(changed)
        if booked.confirms_surplus:
            self._pools[Flow.SURPLUSES] = Lot()


def version_of(order: Order, sale: StockMovement | LedgerMovement) -> int:
    """Return the key in an order's `stock_values` for a movement that took its units."""
    versions = [handover.version for handover in order.handovers if handover.kind == HandoverKind.HANDED_OVER]
    by_movement_id = {uuid5(sale.operation_id, f"{Action.HAND_OVER} {version}"): version for version in versions}
    return by_movement_id.get(sale.movement_id, FULFILMENT)


class Replay:
    """Takes the movements of these windows again. A transfer that is not in `transfers` keeps its values.

    `find_cost` returns the product's known cost at a time. `upgraded_at` is when the last server of 1.4.0 had stopped.
    What was booked until then is replayed as that version does.
    """

    def __init__(
        self,
        product: Product,
        windows: Sequence[Window],
        orders: Mapping[UUID, Order],
        transfers: Mapping[UUID, Consignment],
        find_cost: Callable[[datetime], Decimal | None],
        upgraded_at: datetime,
    ) -> None:
        self.product = product
        self._find_cost = find_cost
        self._upgraded_at = upgraded_at
        self._stocks_at_guess: dict[Booked, Lot] = {}
        self.windows = windows
        self.orders = orders
        self.transfers = transfers
        self.outflows: defaultdict[UUID, list[Booked]] = defaultdict(list)
        """By order or transfer, the movements that took its units. `run` fills it."""
        self._returns_without_sale: dict[UUID, Booked] = {}

    def run(self) -> None:
        """Give every movement its right parts, and every window its end. It repeats until no value changes."""
        everything = [booked for window in self.windows for booked in window.movements]
        self._note_outflows(everything)
        self._returns_without_sale = {one.movement.order_id: one for one in everything if self._lacks_its_sale(one)}
        for _ in range(MAX_PASSES):
            values_before = [booked.moved for booked in everything]
            for window in self.windows:
                self._replay_window(window)
            if values_before == [booked.moved for booked in everything]:
                break

    def _note_outflows(self, movements: list[Booked]) -> None:
        """Note what was sold or sent. It has its booked value until a pass reaches it."""
        for booked in movements:
            movement = booked.movement
            if movement.delta < 0 and movement.reason in (*SELLING, Action.SEND):
                self.outflows[movement.order_id or movement.consignment_id].append(booked)
                booked.moved = movement.moved_value

    def _lacks_its_sale(self, booked: Booked) -> bool:
        """Tell whether a movement is a return without a sale. One of version 1.4.0 keeps its value."""
        order = self.orders.get(booked.movement.order_id)
        return order is not None and not booked.is_of_1_4 and is_return_without_sale(order)

    def correct_order(self, order: Order) -> Order:
        """Return an order with the right values in the place of those that it has stored.

        An order from a till's record is settled before it has all its values. It gets the missing ones too.
        A return without a sale has a value only while that differs from the booked one.
        """
        product_id = self.product.product_id
        is_sold = order.head.settled and order.head.status in SALE_STATUSES
        values = {version: dict(by_product) for version, by_product in order.head.stock_values.items()}
        for sale in self.outflows[order.head.order_id]:
            by_product = values.setdefault(version_of(order, sale.movement), {})
            was_stored = by_product.pop(product_id, None) is not None
            if sale.moved is not None and (was_stored or is_sold):
                by_product[product_id] = sale.moved
        if returned := self._returns_without_sale.get(order.head.order_id):
            values.setdefault(FULFILMENT, {}).pop(product_id, None)
            if returned.moved not in (None, returned.movement.moved_value):
                values[FULFILMENT][product_id] = -returned.moved
        return order.replace(stock_values={version: by_product for version, by_product in values.items() if by_product})

    def value_steps(self, transfer: Consignment) -> Iterator[tuple[ConsignmentRow, Decimal]]:
        """Yield the product's items in the steps of a transfer, each with its right value."""
        for sent in self.outflows.get(transfer.head.consignment_id, ()):
            not_arrived = Lot(-sent.movement.delta, sent.moved)
            for step, item in transfer.list_items(self.product.product_id):
                part = not_arrived.part(item.quantity)
                if item.value is not None and part.value is not None:
                    yield item, part.value
                if not step.is_outflow and step.row.action != StepAction.CLOSING:
                    not_arrived = not_arrived.minus(part)

    def _replay_window(self, window: Window) -> None:
        """Take a stock's movements once, oldest first.

        Units that left before the stock had them wait for the next ones that come, unless they are put back.
        A return of a waiting sale waits with it, so that the sale does not take its cost from its own return.
        """
        window.end = window.start
        waiting: deque[Booked] = deque()
        returns: defaultdict[Booked, list[Booked]] = defaultdict(list)
        changes = _Changes(window)
        for booked in window.movements:
            now = booked.movement.created_at
            if booked.standing_units < 0:
                waiting.append(booked)
            elif outflow := self._find_cancelled(booked, waiting):
                waiting.remove(outflow)
                for cancelled in (outflow, booked):
                    cancelled.right = cancelled.standing
                    cancelled.moved = outflow.movement.moved_value
            elif now > self._upgraded_at and (sale := _find_returned_sale(booked, waiting)):
                returns[sale].append(booked)
            else:
                self._apply(window, booked, changes, now)
            while (
                waiting and -sum(one.standing_units for one in (waiting[0], *returns[waiting[0]])) <= window.end.units
            ):
                sale = waiting.popleft()
                if returns[sale]:
                    self._guess_cost(sale, window.end)
                for returned in returns[sale]:
                    self._apply(window, returned, changes, now)
                self._apply(window, sale, changes, now)

    def _find_cancelled(self, booked: Booked, outflows: Sequence[Booked]) -> Booked | None:
        """Return the outflow that a movement cancels out in units and value: a rejected sale, or what it undoes."""
        movement = booked.movement
        if movement.reason == Action.RELEASE:
            named = [sale for sale in outflows if sale.movement.order_id == movement.order_id]
        elif flows.is_undo(movement) and movement.created_at > self._upgraded_at:
            named = [one for one in outflows if flows.undo_id_of(one.movement.movement_id) == movement.movement_id]
        else:
            return None
        return next((outflow for outflow in named if not flows.add_parts(outflow.standing, booked.standing)), None)

    def _guess_cost(self, sale: Booked, stock: Lot) -> None:
        """Begin a sale that waits with its returns at the stock's average. While that stays, passes settle cents."""
        if self._stocks_at_guess.get(sale) != stock and stock.units and stock.value is not None:
            self._stocks_at_guess[sale] = stock
            sale.moved = stock.part(-sale.standing_units).value

    def _apply(self, window: Window, booked: Booked, changes: _Changes, now: datetime) -> None:
        """Add a movement to the end of its window, part by part, and note its right parts. It may have waited."""
        value_before = window.end.value or ZERO
        if booked.before.units and window.keeps_revaluation(booked):
            window.end = _revalue(window.end, booked)
        exact_changes = changes.find_exact(booked)
        right = Parts()
        changed = Parts()
        for flow, part in _sort_for_valuing(booked.standing):
            change = exact_changes[flow] if flow in exact_changes else changes.find_share(booked, flow, part)
            if change.value is None:
                change = Lot(change.units, self._find_change_to_average(window, booked, part))
            valuation = self._value_part(window, booked, flow, part.plus(Lot(0, change.value)))
            if _was_among_turned_up(booked, part, right) and valuation.after is not None:
                # These units leave the stock at the value at which they have just turned up.
                stock_after = window.end.plus(right[Flow.TURNED_UP].part(part.units))
                valuation = Valuation(part.plus(change).negated().value, stock_after.value)
            window.end = Lot(window.end.units + part.units, valuation.after)
            booked.moved = valuation.moved if self._may_have_value(booked, flow, now) else None
            right[flow] = _with_sign_of_units(part.units, booked.moved)
            if booked.moved is None and flow is Flow.COST_OF_SALES:
                right[flow] = _with_sign_of_units(part.units, self._find_excess(booked, valuation.moved, now))
            changed[flow] = right[flow].minus(Lot(0, part.value))
            if booked.movement.value_delta is None and not booked.is_of_1_4:
                changed[flow] = Lot(part.units, None)  # as in the ledger, its reversal is at the average
            changes.note_part(booked, flow, changed[flow])
        changes.note_movement(booked, changed)
        revalued = (window.end.value or ZERO) - value_before - (flows.total(right).value or ZERO)
        booked.right = flows.add_parts(right, {Flow.REVALUATIONS: Lot(0, revalued)})
        booked.after = window.end

    def _may_have_value(self, booked: Booked, flow: Flow, now: datetime) -> bool:
        """Units without a value get one only if neither a transfer nor the reports' estimate would contradict it."""
        if booked.movement.value_delta is not None:
            return True
        is_of_1_4 = now <= self._upgraded_at
        estimate = self.product.estimated_cost if is_of_1_4 else self._find_cost(booked.movement.created_at)
        return estimate is None and flow is not Flow.TRANSFERS

    def _find_excess(self, sale: Booked, right_value: Decimal | None, now: datetime) -> Decimal | None:
        """Return what a sale costs beyond its estimate, if it has waited for its goods since before the upgrade.

        The estimate stays in the sale's period, which may have been exported.
        """
        sold_at = sale.movement.created_at
        if right_value is None or not sold_at <= self._upgraded_at < now:
            return None
        cost = self._find_cost(sold_at) or ZERO
        return right_value - moving_average.at_unit_cost(self.product, -sale.standing_units, cost)

    def _find_product(self, stock: Lot, booked: Booked, brought: Decimal | None) -> Product | None:
        """Return the product with the cost that values what has none, when units come into this stock."""
        at = booked.movement.created_at
        if stock.units and stock.value is not None:
            return self.product
        if at <= self._upgraded_at:
            return moving_average.limit_to_1_4(self.product, brought)
        return self.product.replace(cost=self._find_cost(at), purchase_cost=None)

    def _find_change_to_average(self, window: Window, booked: Booked, part: Lot) -> Decimal:
        """Return what a part lacks of the average, if it reverses units that had no value."""
        at_average = self._find_average(window, booked, part)
        return ZERO if at_average is None else at_average - (part.value or ZERO)

    def _follows_average(self, window: Window, booked: Booked, flow: Flow) -> bool:
        """Tell whether units follow the average at which they came, because nobody has named their cost."""
        if flow is Flow.COST_OF_SALES:
            return booked.movement.order_id in self._returns_without_sale
        if flow not in (Flow.PURCHASES, Flow.SURPLUSES) or booked.is_of_1_4:
            return False
        return (booked.is_at_average or booked.is_at_last_average) and not window.has_named_cost(booked)

    def _find_average(self, window: Window, found: Booked, came: Lot) -> Decimal | None:
        """Return the right value of units at their stock's average, else at its last one, else at another location's.

        It is None if that average is unknown, or if all units with it were undone. A former average holds as it was
        booked, unless the movements that led to it have changed since.
        """
        if window.end.units:
            return window.end.part(came.units).value
        earlier = self._list_earlier(window, found)
        sources = [one for one in earlier if one.movement.delta > 0 or one.movement.reason == Action.REVALUE]
        if not sources or not any(one.has_changed_since(found.movement.created_at) for one in earlier):
            return came.value
        origins = self._list_origins(window, found)
        stocks = [one.former_average for one in origins]
        stocks += [one.start for one in origins]
        stocks += [one.after for one in sources]
        averages = [stock for stock in stocks if stock.units and stock.value is not None]
        return averages[-1].part(came.units).value if averages else None

    def _list_origins(self, window: Window, found: Booked) -> list[Window]:
        """Return where an empty stock's average came from: its own window, else those of the other locations."""
        if window.had_no_average(found):
            return [other for other in self.windows if other is not window]
        return [window]

    def _list_earlier(self, window: Window, found: Booked) -> list[Booked]:
        """Return the movements that led to an empty stock's average."""
        if not window.had_no_average(found):
            return [one for one in window.movements if one.movement.sequence < found.movement.sequence]
        others = (one for other in self._list_origins(window, found) for one in other.movements)
        return [one for one in others if one.movement.created_at <= found.movement.created_at]

    def _find_first_cost(self, window: Window, uncosted: Booked, units: int) -> Decimal | None:
        """Return what units that came without any cost are worth at the first cost that the stock got afterwards."""
        for later in window.movements[uncosted.movement.sequence - window.movements[0].movement.sequence + 1 :]:
            movement = later.movement
            if window.keeps_revaluation(later) and (value := self._value_as_revalued(later, units)) is not None:
                return value
            if movement.value_delta is None or later.standing_units <= 0:
                continue
            if (cost := self._find_cost(movement.created_at)) is not None:
                return moving_average.at_unit_cost(self.product, units, cost)
            is_at_own_average = later.is_at_average or (later.is_at_last_average and not window.had_no_average(later))
            if not is_at_own_average and Flow.COST_OF_SALES not in later.standing:
                came = flows.total(later.standing, set(Flow) - {Flow.REVALUATIONS})
                return moving_average.share_of(
                    round_amount(came.value or ZERO, self.product.currency), units, came.units
                )
        return None

    def _value_as_revalued(self, revaluation: Booked, units: int) -> Decimal | None:
        """Value units at a revaluation's cost. If that is the product's, it is exact even if few or none were left."""
        movement = revaluation.movement
        on_hand = revaluation.before.units
        cost = self._find_cost(movement.created_at)
        if cost is not None and movement.opening_value == moving_average.at_unit_cost(self.product, on_hand, cost):
            return moving_average.at_unit_cost(self.product, units, cost)
        return _revalue(Lot(units), revaluation).value if on_hand else None

    def _value_part(self, window: Window, booked: Booked, flow: Flow, part: Lot) -> Valuation:
        """Value one part of a movement at the end of its window."""
        stock = window.end
        own_value = round_amount(part.value or ZERO, self.product.currency)
        if not part.units:
            return _value_without_units(stock, booked, own_value)
        if part.units < 0:
            return self._value_leaving(stock, booked, flow, -part.units, abs(own_value))
        known_value = None if booked.movement.value_delta is None else abs(own_value)
        if known_value is not None and self._follows_average(window, booked, flow):
            known_value = self._find_average(window, booked, Lot(part.units, known_value))
        brought = self._find_brought(stock, booked, flow, known_value)
        product = self._find_product(stock, booked, brought)
        valuation = moving_average.add(stock.value, stock.units, part.units, brought, product)
        if valuation.moved is None and not booked.is_of_1_4:
            brought = self._find_first_cost(window, booked, part.units)
            return moving_average.add(stock.value, stock.units, part.units, brought, product)
        return valuation

    def _value_leaving(self, stock: Lot, booked: Booked, flow: Flow, units: int, own_value: Decimal) -> Valuation:
        """Value units that leave, by the first case that fits.

        | The units | The stock loses | They are worth |
        |---|---|---|
        | reverse a surplus or a recount, and are not ALREADY_SOLD | their own value | what it loses |
        | go back to the supplier, or leave by a transfer that is not replayed | their own value | their own value |
        | are ALREADY_SOLD: their sales are out of reach, and keep their cost | the average | their own value |
        | leave by a transfer from a stock of unknown value | | their own value |
        | are any others, such as sold or lost ones | the average | the average |
        """
        movement = booked.movement
        is_already_sold = movement.reason == MovementReason.ALREADY_SOLD
        if flow in (Flow.SURPLUSES, *flows.RECOUNTED) and not is_already_sold:
            return moving_average.reverse(stock.value, stock.units, units, own_value)
        is_unreplayed_transfer = flow is Flow.TRANSFERS and movement.consignment_id not in self.transfers
        if flow in (Flow.PURCHASES, Flow.SUPPLIER_RETURNS) or is_unreplayed_transfer:
            return moving_average.take(stock.value, stock.units, units, own_value)._replace(moved=own_value)
        at_average = moving_average.take(stock.value, stock.units, units)
        is_unvalued_transfer = flow is Flow.TRANSFERS and at_average.moved is None
        if is_already_sold or is_unvalued_transfer:
            return at_average._replace(moved=own_value)
        return at_average

    def _find_brought(self, stock: Lot, booked: Booked, flow: Flow, own_value: Decimal | None) -> Decimal | None:
        """Return the value that units bring into a stock; None if they come at its average.

        | The units | They bring |
        |---|---|
        | arrive by a replayed transfer | their share of the right value that was sent |
        | come back from a replayed sale | their share of the sale's right value |
        | were booked at the average | None |
        | are any others | their own value |
        """
        movement = booked.movement
        if flow is Flow.TRANSFERS and movement.consignment_id in self.transfers:
            return self._value_arrivals(self.transfers[movement.consignment_id]).get(movement.operation_id, own_value)
        if flow is Flow.COST_OF_SALES and self.outflows.get(movement.order_id):
            return self._find_returned_value(movement, own_value)
        return None if _comes_at_average(stock, booked, flow) else own_value

    def _value_arrivals(self, transfer: Consignment) -> dict[UUID, Decimal]:
        """Return the right values of a transfer's items, by the id of the operation by which each would arrive."""
        product_id = self.product.product_id
        return {
            arrival_id_of(item.consignment_id, product_id, item.step): value
            for item, value in self.value_steps(transfer)
        }

    def _find_returned_value(
        self, movement: StockMovement | LedgerMovement, own_value: Decimal | None
    ) -> Decimal | None:
        """Return the right value of units that a rejected sale puts back, or that a customer returns."""
        first_sale = self.outflows[movement.order_id][0]
        if movement.reason == Action.RELEASE:
            return first_sale.moved
        product_id = self.product.product_id
        order = self.orders.get(movement.order_id)
        goods = value_goods(self.correct_order(order)).get(product_id) if order else None
        restocked = goods.restocked if goods else {}
        for number, value in restocked.items():
            if return_id_of(movement.order_id, product_id, number) == movement.operation_id:
                return value
        return None if first_sale.moved is None else own_value


def _revalue(stock: Lot, revaluation: Booked) -> Lot:
    """Give a stock's right units the average that a revaluation gave its booked ones."""
    booked_value = (revaluation.before.value or ZERO) + (revaluation.movement.value_delta or ZERO)
    return Lot(stock.units, moving_average.share_of(booked_value, stock.units, revaluation.before.units))


def _sort_for_valuing(parts: Parts) -> list[tuple[Flow, Lot]]:
    """Return the parts but the revaluation: those that come, then those that leave.

    On each side, reversed recounts are first, and other reversals are second.
    """

    def rank(entry: tuple[Flow, Lot]) -> tuple[bool, bool, bool]:
        flow, part = entry
        return part.units < 0, flow not in flows.RECOUNTED, not _is_reversal(flow, part)

    return sorted(((flow, part) for flow, part in parts.items() if flow is not Flow.REVALUATIONS), key=rank)


def _was_among_turned_up(booked: Booked, part: Lot, earlier_parts: Parts) -> bool:
    """Tell whether a part has units that were sold ahead, and that a count has found to be missing ones."""
    leaves_within_a_gain = part.units < 0 and booked.movement.delta >= 0
    return leaves_within_a_gain and Flow.TURNED_UP in earlier_parts


def _with_sign_of_units(units: int, moved: Decimal | None) -> Lot:
    """Return units with their value, which is negative if they leave. An unknown value counts as zero."""
    sign = -1 if units < 0 else 1
    return Lot(units, (moved or ZERO) * sign)


def _value_without_units(stock: Lot, booked: Booked, value: Decimal) -> Valuation:
    """Value a part that has only a value, such as freight. An empty stock, or one of unknown value, gains nothing."""
    if stock.value is None or not stock.units:
        return Valuation(value, after=stock.value)
    revalued = Lot() if booked.movement.delta else booked.standing.get(Flow.REVALUATIONS, Lot())
    after = stock.value + value + (revalued.value or ZERO)
    return Valuation(value, after=at_least_zero(after, places_of=stock.value))


def _comes_at_average(stock: Lot, booked: Booked, flow: Flow) -> bool:
    """Tell whether units that were bought or found have no cost of their own, so that they follow the average."""
    if flow not in (Flow.PURCHASES, Flow.SURPLUSES) or not stock.units:
        return False
    if flow is Flow.PURCHASES:
        was_cost_corrected = booked.parts[flow].value != booked.movement.moved_value
        if was_cost_corrected or stock.value is None:
            return False
    return booked.is_at_average


def _find_returned_sale(returned: Booked, sales: Sequence[Booked]) -> Booked | None:
    """If a movement is a customer's return, return the first of these sales that is of its order."""
    order_id = returned.movement.order_id
    if order_id is None or returned.movement.reason != Action.RETURN:
        return None
    return next((sale for sale in sales if sale.movement.order_id == order_id), None)


def _pool_of(flow: Flow) -> Flow:
    if flow in flows.ALL_MISSING:
        return Flow.MISSING
    if flow in flows.ALL_SURPLUSES:
        return Flow.SURPLUSES
    return flow


def _is_reversal(flow: Flow, part: Lot) -> bool:
    """Tell whether lost units come back, or a surplus leaves."""
    if flow in flows.LOSSES:
        return part.units > 0
    return flow is Flow.SURPLUSES and part.units < 0
