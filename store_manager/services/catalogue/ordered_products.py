"""Keeps the tracking of a product from being switched while open orders have it.

An order keeps the tracking that its products had. After a switch, its handover would not match the stock.

A switch announces itself, and then reads the open orders. An order is written and listed, and then reads the
announcements. So of two that run at the same time, at least one sees the other and is refused.
"""

from __future__ import annotations

from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

from store_manager.dao import products as product_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.order_money import read_pricing
from store_manager.models.orders import OrderStatus
from store_manager.services.documents import open_orders
from store_manager.services.system import leases

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator, Mapping
    from uuid import UUID

    from store_manager.errors import OrdersOpen
    from store_manager.models.orders import Order, OrderRow

ANNOUNCEMENT_S = 60
"""The announcement of a switch outlasts it, for the requests that had read the product before."""


def find_tracking_errors(wanted: Mapping[UUID, bool]) -> dict[UUID, OrdersOpen]:
    """Return the refusal for each of these products that can't get this `tracked` now. No index has their orders."""
    found: dict[UUID, list[Order]] = {}
    for order in open_orders.read_all() if wanted else ():
        for product_id, tracked in _list_needed(order):
            if wanted.get(product_id, tracked) != tracked:
                found.setdefault(product_id, []).append(order)
    reason = "The tracking of a product can't be switched while open orders have it."
    return {product_id: open_orders.orders_open_error(reason, orders) for product_id, orders in found.items()}


def _list_needed(order: Order) -> set[tuple[UUID, bool]]:
    """Return the products that an order has yet to hand over or is just adding, each with its tracking there."""
    may_be_adding = order.head.status == OrderStatus.CONFIRMED and not order.head.settled
    remaining = order.remaining
    return _list_tracking(line for line in order.lines if remaining[line.product_id] or may_be_adding)


def _list_tracking(lines: Iterable[OrderRow]) -> set[tuple[UUID, bool]]:
    return {(line.product_id, read_pricing(line.pricing).tracked) for line in lines}


@contextmanager
def switching(wanted: Mapping[UUID, bool]) -> Iterator[dict[UUID, OrdersOpen]]:
    """Keep new orders away from these products during a block. Yield the refusals of those that it must not switch."""
    announced_by_others = set()
    try:
        for product_id, tracked in wanted.items():
            name = _name_announcement(product_id, former=not tracked)
            if not leases.announce(name, ANNOUNCEMENT_S):
                announced_by_others.add(name)
        yield find_tracking_errors(wanted)
    finally:
        with suppress(DatabaseUnavailable, OutcomeUnknown):  # then the announcements expire
            _admit_orders(wanted, announced_by_others)


def _admit_orders(product_ids: Iterable[UUID], announced_by_others: Collection[str]) -> None:
    """Let orders have these products with their present tracking, unless another switch is under way."""
    for product_id in product_ids:
        product = product_rows.find(product_id, serial=True)
        name = product and _name_announcement(product_id, former=product.tracked)
        if name and name not in announced_by_others:
            leases.withdraw(name)


@contextmanager
def switching_one(product_id: UUID, *, tracked: bool) -> Iterator[None]:
    """Surround the switch of one product's tracking. Raises `OrdersOpen`."""
    with switching({product_id: tracked}) as errors:
        if errors:
            raise errors[product_id]
        yield


def has_switch(lines: Iterable[OrderRow], *, may_be_old: bool = False) -> bool:
    """Tell whether a product is losing the tracking that its line has. The lines must be stored, in a listed order.

    Lines that `may_be_old` are from an earlier request, so the announcement of their switch may have expired.
    """
    tracking = _list_tracking(lines)
    if leases.is_any_announced([_name_announcement(product_id, former=tracked) for product_id, tracked in tracking]):
        return True
    found = product_rows.find_many({product_id for product_id, _ in tracking}) if may_be_old else {}
    return any((product_id, not product.tracked) in tracking for product_id, product in found.items())


def _name_announcement(product_id: UUID, *, former: bool) -> str:
    return f"switch of {product_id} from {'tracked' if former else 'untracked'}"
