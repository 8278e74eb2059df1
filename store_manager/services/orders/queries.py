"""Lists orders, and finds them by number, buyer, time and status."""

from __future__ import annotations

from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import listings, order_numbers, orders
from store_manager.dao import recovery as checkpoints
from store_manager.dao.listings import MAX_USERS
from store_manager.errors import (
    FieldError,
    RequestInvalid,
)
from store_manager.models.orders import (
    PENDING,
    STATUSES_LISTED_APART,
    VOID,
    Order,
)
from store_manager.services.customers.users import find_users
from store_manager.services.orders.numbers import read_id, read_number
from store_manager.services.requests.paging import Page, read_page
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.dao.listings import ListingTable


def find_page(
    *,
    search: str | None = None,
    user_id: UUID | None = None,
    placed: tuple[datetime, datetime] | None = None,
    status: str | None = None,
    location: str | None = None,
    oldest_first: bool = False,
    limit: int,
    cursor: str | None,
) -> Page[Order]:
    """Return a page of the orders that all filters accept, newest first or oldest first.

    `search` is the number or id of an order, or words of its buyer. `placed` is from when on and before when it was
    placed (naive UTC). Raises `RequestInvalid` if the words fit too many users, or if there are none.

    A caller who is limited to locations finds the orders of others only by `search` or `user_id`, as for a return.
    """
    is_lookup = search is not None or user_id is not None
    if location and not is_lookup:
        locations.require_allowed(location)

    def keep(order: Order) -> bool:
        has_status = order.head.status == status if status else order.head.status != VOID
        is_there = order.location == location if location else is_lookup or locations.is_allowed(order.location)
        return bool(has_status and is_there)

    if search is not None:
        numbered = _find_by_number(search)
        if numbered:
            first, last = placed or (datetime.min, datetime.max)  # noqa: DTZ901 - naive UTC, too
            found = [
                order
                for order in numbered
                if keep(order) and user_id in (None, order.head.user_id) and first <= order.head.created_at < last
            ]
            return Page(found, None)
    buyers = [] if search is None else _find_buyers(search)
    if search is not None and (not buyers or user_id not in (None, *buyers)):
        return Page([], None)
    if status == PENDING:  # only calls that are under way and crashes of late have left any
        first, last = placed or (datetime.min, datetime.max)  # noqa: DTZ901 - naive UTC, too
        placed = max(first, checkpoints.find_finished_until(checkpoints.PENDING)), last
    table, scope = _listing_of(user_id, buyers, status)
    return read_page(
        partial(listings.walk, table, scope, oldest_first=oldest_first),
        orders.find_many,
        cursor=cursor,
        limit=limit,
        keep=keep,
        between=placed,
        oldest_first=oldest_first,
    )


def _listing_of(user_id: UUID | None, buyers: list[UUID], status: str | None) -> tuple[ListingTable, str | list[str]]:
    """Return the smallest listing that has all these orders, and the scope."""
    if user_id is not None:
        return listings.USER_ORDERS, str(user_id)
    if buyers:
        return listings.USER_ORDERS, list(map(str, buyers))
    if status in STATUSES_LISTED_APART:
        return listings.OPEN_ORDERS, status
    return listings.ORDERS, listings.ALL


def _find_by_number(typed: str) -> list[Order]:
    """Return the order whose number or id was typed; two orders may have the same number."""
    order_id, number = read_id(typed), read_number(typed)
    if order_id is not None:
        return list(orders.find_many([order_id]).values())
    rows = order_numbers.find({one for one in (number, typed.strip().upper()) if one})  # an imported one has any form
    return list(orders.find_many(row.order_id for row in rows).values())


def _find_buyers(typed: str) -> list[UUID]:
    """Return the users who have all typed words."""
    found = find_users(typed, MAX_USERS + 1)
    if len(found) > MAX_USERS:
        message = f"matches more than {MAX_USERS} users; add a word of the name, or use `user_id`"
        raise RequestInvalid("The search matches too many users.", [FieldError("search", message)])
    return [user.user_id for user in found]
