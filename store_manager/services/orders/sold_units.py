"""The units of a sale: it takes them by one conditional write for each product, and puts them back if it is rejected.

Invariant: a sale takes the units of a product at most once, and never after it has put them back. The row of its
operation ensures that, but archiving deletes the row. So each write names up to which stock version archiving can't
have deleted it unnoticed. At first that is the line's `stock_version`, which was read before the sale existed. If the
stock was archived further, the sale reads the movements since then, and tries again. No clock has a part in this.

A stored sale without a `stock_version` reserves its units instead. Releases up to 1.5.0 may have left one PENDING.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import conditional
from store_manager.errors import Contended, DatabaseUnavailable
from store_manager.models.order_money import read_pricing
from store_manager.models.orders import Order, OrderStatus
from store_manager.models.stocks import Action, MovementReason, OperationState, stock_id_of
from store_manager.services.stock import balances, reservations
from store_manager.services.stock.operations import ANY_SHORTAGE, Decision, History, Operation, Refusal, Reservation
from store_manager.services.stock.reservations import ShortProduct

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.services.orders.baskets import Basket


class Taken(NamedTuple):
    """The short products, the known values of the units that were taken, and the products that were not tried."""

    short: list[ShortProduct]
    values: dict[UUID, Decimal]
    untried: Collection[UUID] = ()


def read_stocks(basket: Basket) -> dict[UUID, Stock]:
    """Read the stocks of a sale that is not written yet, by product. Their group commits start from these balances."""
    return _read_stocks((item.product_id for item in basket.items), basket.location)


def _read_stocks(product_ids: Iterable[UUID], location: str) -> dict[UUID, Stock]:
    stock_ids = {product_id: stock_id_of(product_id, location) for product_id in product_ids}
    found = balances.GROUP_COMMITS.prefetch_heads(stock_ids.values(), skips_busy=False)
    return {product_id: found[key] for product_id, key in stock_ids.items() if key in found}


def note_stocks(order: Order, heads: Mapping[UUID, Stock]) -> tuple[Order, set[UUID]]:
    """Return a sale with the versions of the stocks from `read_stocks`, and its scarce products.

    The stocks may change before the units are taken, so no sale is refused because of that read.
    """
    if bases := {row.product_id for row in order.lines if read_pricing(row.pricing).pack_id} - heads.keys():
        heads = {**heads, **_read_stocks(bases, order.location)}  # the basket has named only their packs
    scarce = {key for key, units in order.stock_demand.items() if key not in heads or heads[key].available < units}
    versions = {product_id: head.version for product_id, head in heads.items()}
    head, *others = (row.replace(stock_version=versions.get(row.product_id, 0)) for row in order.lines)
    head.settled = None
    return Order((head, *others)), scarce


def take(
    order: Order,
    found: Mapping[UUID, Product] | None = None,
    *,
    first: Collection[UUID] = (),
    allow_short: bool = False,
) -> Taken:
    """Take the units of a PENDING sale from its stocks. Idempotent, also in the values.

    `found` are the products if the caller has just read them. If one of the products in `first` is short, the others
    are left alone. Raises the errors of the group commits.
    """
    demand, made_by = order.stock_demand, order.name_for(OrderStatus.PENDING)
    if not order.takes_at_once:
        return Taken(reservations.reserve(order.head.order_id, demand, made_by, order.location), {})
    decided: dict[UUID, Decision] = {}
    for some in (first, [product_id for product_id in demand if product_id not in first]):
        decided |= _run(order, Action.TAKE, {key: demand[key] for key in some}, made_by, found, allow_short=allow_short)
        if short := [key for key, one in decided.items() if one.refusal is Refusal.SHORT]:
            lacking = [ShortProduct(key, demand[key], decided[key].after.available) for key in short]
            return Taken(lacking, {}, demand.keys() - decided.keys())
    return Taken([], {key: one.value for key, one in decided.items() if one.value is not None})


def put_back(order: Order, product_ids: Iterable[UUID]) -> None:
    """Put back the units and the value that a REJECTED sale has taken, and keep a late taking out. Idempotent.

    A stock that was counted after the taking gets nothing: the count stands.
    """
    _run(order, Action.PUT_BACK, dict.fromkeys(product_ids, 0), order.name_for(OrderStatus.REJECTED))


def _run(
    order: Order,
    action: Action,
    units: Mapping[UUID, int],
    made_by: str | None,
    found: Mapping[UUID, Product] | None = None,
    *,
    allow_short: bool = False,
) -> dict[UUID, Decision]:
    """Do an action on the stock of each product. Where a stock may have forgotten the sale, read its movements."""
    if not units:
        return {}
    order_id, location = order.head.order_id, order.location
    versions = {row.product_id: row.stock_version for row in order.lines}
    waiting = {
        product_id: Operation(
            action,
            reservations.operation_id_of(order_id, product_id),
            quantity,
            max_short=ANY_SHORTAGE if allow_short else 0,
            order_id=order_id,
            made_by=made_by,
            history=History(read_until=versions[product_id], max_drained=versions[product_id]),
            product=found.get(product_id) if found else None,
        )
        for product_id, quantity in units.items()
    }
    decided: dict[UUID, Decision] = {}
    for _ in conditional.attempts():
        completed = balances.run_together(balances.locate(waiting, location))
        decided |= {product_id: one.decision for product_id, one in completed.items()}
        waiting = {
            product_id: replace(one, history=_read_on(one.history, one.operation_id, product_id, location))
            for product_id, one in waiting.items()
            if one.history and decided[product_id].refusal is Refusal.FORGOTTEN
        }
        if not waiting:
            return decided
    raise Contended("Other requests kept changing the stock of a product; send the request again.")


def _read_on(known: History, operation_id: UUID, product_id: UUID, location: str) -> History:
    """Return a history that includes the movements since `known`. Raises `DatabaseUnavailable` if one is missing."""
    stock = balances.find(product_id, location, serial=True)
    if stock is None:
        raise DatabaseUnavailable(f"The stock of product {product_id} can't be read.")
    last, movements = known.last, balances.read_back(stock, since=None)
    for version in range(stock.version, known.read_until, -1):
        movement = next(movements, None)
        if movement is None or movement.sequence != version:  # it might be the one that we look for
            raise DatabaseUnavailable(f"Version {version} of the stock of product {product_id} can't be read.")
        if movement.operation_id == operation_id and movement.reason != MovementReason.SETTLED:
            # The states of an ended operation are named like its movements.
            units = -movement.delta if movement.reason == OperationState.FULFILLED else 0
            last = Reservation(units, movement.reason, value=movement.moved_value, done_version=version)
            break
    return History(stock.version, stock.drained, last)
