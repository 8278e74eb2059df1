"""Lists orders, and finds them by number, buyer, reference, note, receipt, time and status."""

from __future__ import annotations

from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.dao import listings as listing_rows
from store_manager.dao import order_numbers as order_number_rows
from store_manager.dao import order_search as order_search_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import recovery as checkpoint_rows
from store_manager.dao.listings import MAX_USERS
from store_manager.errors import (
    FieldError,
    RequestInvalid,
)
from store_manager.models.orders import (
    STATUSES_LISTED_APART,
    Order,
    OrderStatus,
)
from store_manager.services.access import callers
from store_manager.services.customers.users import find_users
from store_manager.services.indexes import order_listings, order_search
from store_manager.services.money import receipt_numbers
from store_manager.services.orders import web_shops
from store_manager.services.orders.numbers import read_id, read_number
from store_manager.services.requests.paging import Page, read_page
from store_manager.services.shop import locations
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.dao.listings import ListingTable


class _Source(NamedTuple):
    """A way to walk through candidates, and the test of whether an order is one that was asked for."""

    walk: Callable[..., listing_rows.Walk]
    has: Callable[[Order], bool]


def find_page(
    *,
    search: str | None = None,
    reference: str | None = None,
    receipt: tuple[str, int] | None = None,
    user_id: UUID | None = None,
    placed: tuple[datetime, datetime] | None = None,
    status: OrderStatus | None = None,
    location: str | None = None,
    oldest_first: bool = False,
    limit: int,
    cursor: str | None,
) -> Page[Order]:
    """Return a page of the orders that all filters accept, newest first or oldest first.

    `receipt` is a till and a number. `placed` is from when on and before when it was placed (naive UTC).
    Raises `RequestInvalid` if the words of `search` fit too many users, or if there are none.

    A caller who is limited to locations finds the orders of others only by a lookup, as for a return.
    """
    lookups = [
        *([_with_ids(receipt_numbers.find(*receipt))] if receipt else []),
        *([_with_reference(reference)] if reference else []),
        *([_search(search)] if search is not None else []),
        *([_of_buyers([user_id])] if user_id else []),
    ]
    is_lookup = bool(lookups)
    if location and not is_lookup:
        locations.require_allowed(location)

    def keep(order: Order) -> bool:
        has_status = order.head.status == status if status else order.head.status != OrderStatus.VOID
        is_there = order.location == location if location else is_lookup or locations.is_allowed(order.location)
        return bool(has_status and is_there and all(one.has(order) for one in lookups))

    if status == OrderStatus.PENDING:  # only calls that are under way and crashes of late have left any
        first, last = placed or (datetime.min, datetime.max)  # noqa: DTZ901 - naive UTC, too
        placed = max(first, checkpoint_rows.find_finished_until(checkpoint_rows.PENDING)), last
    walk = lookups[0].walk if lookups else partial(listing_rows.walk, *_listing_of(status))
    read = read_page if callers.web_shop() is None else web_shops.read_own_page
    return read(
        partial(walk, oldest_first=oldest_first),
        order_rows.find_many,
        cursor=cursor,
        limit=limit,
        keep=keep,
        between=placed,
        oldest_first=oldest_first,
    )


def _search(typed: str) -> _Source:
    """Return the order with this number or id. If there is none, return all that the text can mean otherwise."""
    if numbered := _find_by_number(typed):
        return _among(numbered)
    buyers = _find_buyers(typed)
    by_terms = _Source(
        partial(order_search_rows.walk, order_search.choose_terms(typed)), partial(order_search.matches, typed=typed)
    )
    return _any_of([by_terms, _with_ids(receipt_numbers.find_typed(typed)), *([_of_buyers(buyers)] if buyers else [])])


def _with_reference(reference: str) -> _Source:
    return _Source(
        partial(order_search_rows.walk, [order_search.term_of(reference)]),
        lambda order: normalize_code(order.head.reference or "") == normalize_code(reference),
    )


def _of_buyers(user_ids: list[UUID]) -> _Source:
    scope = list(map(str, user_ids)) if len(user_ids) > 1 else str(user_ids[0])
    return _Source(
        partial(listing_rows.walk, listing_rows.USER_ORDERS, scope), lambda order: order.head.user_id in user_ids
    )


def _with_ids(order_ids: list[UUID]) -> _Source:
    return _among(list(order_rows.find_many(order_ids).values()))


def _among(found: list[Order]) -> _Source:
    positions = {one.head.order_id: listing_rows.position_of(one.head.order_id, one.head.created_at) for one in found}

    def walk(*, after: str, before: str, oldest_first: bool, **_: int) -> listing_rows.Walk:
        entries = (
            listing_rows.Entry(position, key) for key, position in positions.items() if after < position < before
        )
        return listing_rows.Walk(sorted(entries, reverse=not oldest_first), None)

    return _Source(walk, lambda order: order.head.order_id in positions)


def _any_of(sources: list[_Source]) -> _Source:
    def walk(*, oldest_first: bool, **bounds: Any) -> listing_rows.Walk:
        """Merge the walks, as far as the one that has stopped first."""
        parts = [one.walk(oldest_first=oldest_first, **bounds) for one in sources]
        entries = sorted({entry for part in parts for entry in part.entries}, reverse=not oldest_first)
        if end := (min if oldest_first else max)((part.next for part in parts if part.next), default=None):
            entries = [one for one in entries if (one.position <= end if oldest_first else one.position >= end)]
        return listing_rows.Walk(entries, end)

    return _Source(walk, lambda order: any(one.has(order) for one in sources))


def _listing_of(status: OrderStatus | None) -> tuple[ListingTable, str]:
    """Return the smallest listing that has all these orders, and the scope."""
    if status in STATUSES_LISTED_APART:
        return listing_rows.OPEN_ORDERS, status
    return listing_rows.ORDERS, order_listings.scope_of(callers.web_shop())


def _find_by_number(typed: str) -> list[Order]:
    """Return the order whose number or id was typed; two orders may have the same number."""
    order_id, number = read_id(typed), read_number(typed)
    if order_id is not None:
        return list(order_rows.find_many([order_id]).values())
    rows = order_number_rows.find(
        {one for one in (number, typed.strip().upper()) if one}
    )  # an imported one has any form
    return list(order_rows.find_many(row.order_id for row in rows).values())


def _find_buyers(typed: str) -> list[UUID]:
    """Return the users who have all typed words."""
    found = find_users(typed, MAX_USERS + 1)
    if len(found) > MAX_USERS:
        message = f"matches more than {MAX_USERS} users; add a word of the name, or use `user_id`"
        raise RequestInvalid("The search matches too many users.", [FieldError("search", message)])
    return [user.user_id for user in found]
