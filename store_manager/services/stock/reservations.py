"""What an order does to the stock of its products: it reserves units, releases or takes them, and gives some back.

There is one reservation for each product. Its id is derived from both, so that it is made only once. The same holds for
each return.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import timedelta
from itertools import islice, takewhile
from typing import TYPE_CHECKING
from uuid import UUID, uuid5

import structlog

from store_manager import clocks
from store_manager.dao import products as product_rows
from store_manager.errors import Conflict, StoreError
from store_manager.models.locations import MAIN
from store_manager.models.orders import INTENT_TTL_S, OrderStatus
from store_manager.models.stocks import Action, MovementReason, StockPlace, stock_id_of
from store_manager.services.stock import balances, flows, shortages
from store_manager.services.stock.balances import GROUP_COMMITS, locate, read_back
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.operations import ANY_SHORTAGE, Finds, Operation, Refusal
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.handovers import Handover
    from store_manager.models.orders import Order
    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.services.stock.group_commit import CompletedOperation


MAX_MOVEMENTS_SINCE_SALE = 5_000
"""How many movements of a product are searched for a count, so that the search can't hold up an offline sale."""

log = structlog.get_logger(__name__)


@dataclass(frozen=True)
class ShortProduct:
    """A product with fewer available units than requested."""

    product_id: UUID
    requested: int
    available: int


def operation_id_of(order_id: UUID, product_id: UUID) -> UUID:
    """Return the id of an order's reservation of a product; it is the same in every process."""
    return uuid5(order_id, str(product_id))


def return_id_of(order_id: UUID, product_id: UUID, number: int) -> UUID:
    """Return the id by which the units of a product go back into the stock with an order's handover of this number."""
    return uuid5(order_id, f"{product_id} {number}")


def prefetch_stocks(demand: Mapping[UUID, int], location: str = MAIN) -> bool:
    """Read the stocks of these products ahead for their group commits; return whether each seems to have enough.

    The result may be outdated when the units are reserved, so no order is refused because of it.
    """
    wanted = {stock_id_of(product_id, location): quantity for product_id, quantity in demand.items()}
    try:
        heads = GROUP_COMMITS.prefetch_heads(wanted)
    except StoreError:
        return False
    return all(key in heads and heads[key].available >= quantity for key, quantity in wanted.items())


def reserve(
    order_id: UUID,
    demand: Mapping[UUID, int],
    made_by: str | None = None,
    location: str = MAIN,
    *,
    found: Mapping[UUID, Product] | None = None,
    allow_short: bool = False,
) -> list[ShortProduct]:
    """Reserve every product of an order; return the short ones. The caller then releases the other reservations.

    `made_by`, here and below, names the caller who gave the order the status that causes the change. It does not depend
    on the process that does it, so the movement of an order that a crash left to recovery has the right name as well.
    `found` are the products if the caller has just read them.
    Waits for every outcome. Raises the errors of the group commits, an unknown outcome first.
    """
    operations = _build_operations(order_id, Action.RESERVE, demand, made_by, allow_short=allow_short)
    if found is not None:
        operations = {key: replace(one, product=found.get(key)) for key, one in operations.items()}
    return _list_short(_run_operations(locate(operations, location)), demand)


def find_counted(heads: Mapping[UUID, Stock], since: datetime) -> dict[UUID, datetime]:
    """Return those of these products whose stock was counted after a time (naive UTC), with the next count's date.

    The first count of a product that was created after that time is left out: it can't lack units sold before.
    """
    counted = {}
    for product_id, stock in heads.items():
        movements = read_back(stock, since=since) if stock.updated_at > since else iter(())
        later = flows.without_undone(
            list(takewhile(lambda one: one.created_at > since, islice(movements, MAX_MOVEMENTS_SINCE_SALE)))
        )
        counts = (one for one in later if one.reason == Action.COUNT and one.dated_at > since)
        if missed := [one for one in counts if one.sequence > 1 or _existed_at(product_id, since)]:
            counted[product_id] = min(one.dated_at for one in missed)
    return counted


def _existed_at(product_id: UUID, at: datetime) -> bool:
    product = product_rows.find(product_id)
    return product is not None and product.created_at <= at


def reserve_sold(
    order: Order,
    demand: Mapping[UUID, int],
    counted: Mapping[UUID, datetime],
) -> dict[UUID, int]:
    """Reserve units that have already left the shop, and return how many of them were not available.

    All units of the `counted` products are missing, and are found as of that count. Idempotent, also in its result.
    """
    order_id, location, since = order.head.order_id, order.location, order.terms.received_at or order.head.created_at
    operations = _build_operations(
        order_id, Action.RESERVE, demand, order.name_for(OrderStatus.PENDING), allow_short=True
    )
    for key, operation in operations.items():
        sale = replace(operation, in_one_piece=True)
        if key in counted:
            operations[key] = replace(sale, finds=Finds.COUNTED_OFF, happened_at=counted[key])
        else:
            operations[key] = replace(sale, finds=Finds.SOLD_AHEAD, happened_at=order.sold_offline_at)
    lacking = {}
    for product_id, one in _run_operations(locate(operations, location)).items():
        found, after = one.decision.delta, one.decision.after
        if not one.decision.changes and (stock := balances.find(product_id, location, serial=True)):
            # An earlier attempt made the reservation.
            walk = shortages.walk_back(stock, read_back(stock, since=since - clocks.WORST_SKEW))
            made = ((row.delta, then) for row, _, then in walk if row.order_id == order_id and row.reserved_delta > 0)
            found, after = next(made, (found, after))
        if units := min(found + max(after.reserved - after.on_hand, 0), demand[product_id]):
            lacking[product_id] = units
    return lacking


def _list_short(completed: Mapping[UUID, CompletedOperation], demand: Mapping[UUID, int]) -> list[ShortProduct]:
    return [
        ShortProduct(product_id, demand[product_id], one.decision.after.available)
        for product_id, one in completed.items()
        if one.decision.refusal is Refusal.SHORT
    ]


def change(
    order: Order,
    demand: Mapping[UUID, int],
    made_by: str | None = None,
    location: str = MAIN,
    *,
    allow_short: bool = False,
) -> list[ShortProduct]:
    """Let an order have this many reserved units of each product, as of its version; return the short ones.

    A short product keeps the units that it has. Idempotent. What an earlier version of the order asks for later on has
    no effect.
    """
    order_id, version = order.head.order_id, order.head.version
    operations = locate(_build_operations(order_id, Action.CHANGE, demand, made_by, allow_short=allow_short), location)
    completed = _run_operations({key: replace(one, order_version=version) for key, one in operations.items()})
    return _list_short(completed, demand)


def release(order_id: UUID, product_ids: Iterable[UUID], made_by: str | None = None, location: str = MAIN) -> None:
    """Release an order's reservations, and make one impossible that is still on its way. Idempotent."""
    operations = _build_operations(order_id, Action.RELEASE, dict.fromkeys(product_ids, 0), made_by)
    _run_operations(locate(operations, location))


def fulfil(
    order_id: UUID,
    product_ids: Iterable[UUID],
    made_by: str | None = None,
    location: str = MAIN,
    sold_at: datetime | None = None,
) -> dict[UUID, Decimal]:
    """Take an order's reserved units from the stock on hand; return the value that left, where it is known.

    Idempotent, also in its result. Raises `Conflict` if the order has never reserved a product at this location.
    `sold_at` is the time of an offline sale.
    """
    operations = _build_operations(order_id, Action.FULFIL, dict.fromkeys(product_ids, 0), made_by)
    return _take({key: replace(one, happened_at=sold_at) for key, one in operations.items()}, location)


def take_sold(
    order_id: UUID,
    demand: Mapping[UUID, int],
    made_by: str | None,
    location: str = MAIN,
    sold_at: datetime | None = None,
) -> dict[UUID, Decimal]:
    """Do what `fulfil` does without reading first, for an order whose reservations have never changed."""
    operations = _build_operations(order_id, Action.FULFIL, demand, made_by)
    return _take(
        {key: replace(one, in_one_piece=True, happened_at=sold_at) for key, one in operations.items()}, location
    )


def hand_over(
    order_id: UUID, handover: Handover, remaining: Mapping[UUID, int], location: str = MAIN
) -> dict[UUID, Decimal]:
    """Take the units of a partial fulfilment from the stock on hand. The `remaining` units stay reserved.

    Returns and raises as `fulfil` does. Idempotent, and so is its result until the order changes again.
    """
    operations = {
        item.product_id: Operation(
            Action.HAND_OVER,
            operation_id_of(order_id, item.product_id),
            remaining[item.product_id],
            order_id=order_id,
            made_by=handover.by,
            order_version=handover.version,
        )
        for item in handover.items
    }
    return _take(operations, location)


def _take(operations: Mapping[UUID, Operation], location: str) -> dict[UUID, Decimal]:
    """Take reserved units, and return the known values that left."""
    taken = {}
    for product_id, one in _run_operations(locate(operations, location)).items():
        value = one.decision.value
        if one.decision.refusal is not None:
            value = _find_value_taken(StockPlace(product_id, location), operations[product_id])
        if value is not None:
            taken[product_id] = value
    return taken


def _find_value_taken(place: StockPlace, operation: Operation) -> Decimal | None:
    """Explain why a stock holds nothing for an order. Usually the units were taken, and the stock has forgotten it."""
    last = balances.find_last_movement(place, operation.operation_id)
    if last is None:
        raise Conflict(f"Order {operation.order_id} has not reserved product {place.product_id} at {place.location}.")
    if last.reason == Action.FULFIL:
        return last.moved_value if operation.action is Action.FULFIL else None
    if operation.action is Action.FULFIL:  # the audit reports it, too
        log.error("reservation_not_held", order_id=str(operation.order_id), stock_id=str(place.stock_id))
    return None


def return_items(
    order_id: UUID, returned: Handover, location: str = MAIN, values: Mapping[UUID, Decimal] | None = None
) -> None:
    """Put the units of a return that are not written off back into the stock, each product exactly once.

    `values` are for `former_values`.
    """
    operations = {
        product_id: Operation(
            Action.RETURN,
            return_id_of(order_id, product_id, returned.number),
            quantity,
            order_id=order_id,
            note=returned.note,
            made_by=returned.by,
            value=(values or {}).get(product_id),
        )
        for product_id, quantity in returned.restocked.items()
    }
    _run_return(operations, returned, location)


def write_off_returned(order_id: UUID, returned: Handover, units: Mapping[UUID, int]) -> None:
    """Record the units of a return that do not go back into the stock as a loss, each product exactly once."""
    if not upgrades.is_finished():  # the audit of 1.5.0 expects these units in the cost of sales
        return
    operations = {
        product_id: Operation(
            Action.RETURN,
            uuid5(return_id_of(order_id, product_id, returned.number), MovementReason.DAMAGED),
            order_id=order_id,
            reason=MovementReason.DAMAGED,
            note=returned.note,
            made_by=returned.by,
            flow=Flow.DAMAGED,
            written_off=quantity,
        )
        for product_id, quantity in units.items()
    }
    _run_return(operations, returned, returned.location)


def _run_return(operations: Mapping[UUID, Operation], returned: Handover, location: str) -> None:
    if clocks.now() - returned.at > timedelta(seconds=INTENT_TTL_S):  # its row in the stock may have expired
        since = returned.at - clocks.WORST_SKEW
        operations = {
            product_id: operation
            for product_id, operation in operations.items()
            if not balances.find_last_movement(StockPlace(product_id, location), operation.operation_id, since=since)
        }
    _run_operations(locate(operations, location))


def _build_operations(
    order_id: UUID, action: Action, quantities: Mapping[UUID, int], made_by: str | None, *, allow_short: bool = False
) -> dict[UUID, Operation]:
    """Return the operation by which an order's reservation of each product begins or ends."""
    return {
        product_id: Operation(
            action,
            operation_id_of(order_id, product_id),
            quantity,
            max_short=ANY_SHORTAGE if allow_short else 0,
            order_id=order_id,
            made_by=made_by,
        )
        for product_id, quantity in quantities.items()
    }


def _run_operations(operations: Mapping[UUID, Operation]) -> dict[UUID, CompletedOperation]:
    """Do the operations of an order. All of them pass here, where a test can keep the stocks in memory."""
    return balances.run_together(operations)
