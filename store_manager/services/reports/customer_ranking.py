"""Pages of the customers in the order of an amount, such as their debt.

Most customers have no amount. So the list has three parts: those above zero, the others as the plain list has them, and
those below zero. A cursor names a part, and a place in it.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal
from functools import cached_property, partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import chunks
from store_manager.dao import users as user_rows
from store_manager.dao.versioned import MAX_KEYS
from store_manager.services.customers import users
from store_manager.services.requests import paging
from store_manager.services.requests.paging import MAX_EXAMINED, Page

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from store_manager.models.users import User

_CURSOR = re.compile(r"[0-2]/[\w-]*")
"""The number of a part, and its own cursor."""

_RANK = re.compile(r"-?\d{1,40}(\.\d{1,40})?/[0-9a-f]{32}")
"""An amount and a customer."""


@dataclass(frozen=True)
class Ranking:
    """The customers whom `search` and `customer_group` find, in the order of their `amounts`."""

    amounts: Mapping[UUID, Decimal]
    highest_first: bool
    search: str | None = None
    customer_group: str | None = None

    def find_page(self, *, limit: int, cursor: str | None) -> Page[User]:
        """Return a page, which may be short although more follow. Raises `RequestInvalid`."""
        first, _, place = (paging.decode_cursor(cursor, _CURSOR) or "0/").partition("/")
        parts = (
            partial(self._read_ranked, self._before_zero),
            self._read_others,
            partial(self._read_ranked, self._after_zero),
        )
        items: list[User] = []
        own_cursor = place or None
        for number in range(int(first), len(parts)):
            if len(items) == limit:
                return Page(items, paging.encode_cursor(f"{number}/"))
            page = parts[number](limit - len(items), own_cursor)
            items += page.items
            if page.next is not None:
                return Page(items, paging.encode_cursor(f"{number}/{page.next}"))
            own_cursor = None
        return Page(items, None)

    @cached_property
    def _ranks(self) -> list[tuple[Decimal, UUID]]:
        """The candidates that have an amount, in their order. For the highest first, the amounts change their sign."""
        sign = -1 if self.highest_first else 1
        return sorted((sign * self.amounts[one], one) for one in self._list_candidates() if self.amounts.get(one))

    @property
    def _before_zero(self) -> list[tuple[Decimal, UUID]]:
        return [rank for rank in self._ranks if rank[0] < 0]

    @property
    def _after_zero(self) -> list[tuple[Decimal, UUID]]:
        return [rank for rank in self._ranks if rank[0] > 0]

    def _list_candidates(self) -> list[UUID]:
        """Return all that the filters find, if those are few. Otherwise, return all who have an amount."""
        if self.search is None and self.customer_group is None:
            return list(self.amounts)
        found = self._find(limit=MAX_EXAMINED, cursor=None)
        return list(self.amounts) if found.next else [user.user_id for user in found.items]

    @property
    def _find(self) -> Callable[..., Page[User]]:
        return partial(users.find_page, search=self.search, customer_group=self.customer_group)

    def _read_others(self, limit: int, cursor: str | None) -> Page[User]:
        return self._find(limit=limit, cursor=cursor, is_wanted=lambda user: not self.amounts.get(user.user_id))

    def _read_ranked(self, ranks: list[tuple[Decimal, UUID]], limit: int, cursor: str | None) -> Page[User]:
        if position := paging.decode_cursor(cursor, _RANK):
            amount, _, key = position.partition("/")
            last = (Decimal(amount), UUID(key))
            ranks = [rank for rank in ranks if rank > last]
        items: list[User] = []
        for some in chunks.split(ranks[:MAX_EXAMINED], MAX_KEYS):
            found = user_rows.find_many(user_id for _, user_id in some)
            for rank in some:
                if rank[1] in found and self._accepts(found[rank[1]]):
                    items.append(found[rank[1]])
                if len(items) == limit:
                    return Page(items, None if rank == ranks[-1] else _cursor_of(*rank))
        return Page(items, _cursor_of(*ranks[MAX_EXAMINED - 1]) if len(ranks) > MAX_EXAMINED else None)

    def _accepts(self, user: User) -> bool:
        is_found = self.search is None or users.SEARCH.matches(user, self.search)
        return is_found and users.is_shown(user, self.customer_group)


def _cursor_of(amount: Decimal, user_id: UUID) -> str:
    return paging.encode_cursor(f"{amount:f}/{user_id.hex}")
