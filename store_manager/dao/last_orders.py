"""The newest orders of many customers, in few statements."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import chunks
from store_manager.dao.versioned import MAX_KEYS
from store_manager.database.queries import param, prepare
from store_manager.models import OrderRow, UserOrderListing, UserOrderListingDirectory

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from uuid import UUID

USERS_TOGETHER = 12
"""A statement reads each of its users on each of their days, so up to 144 partitions."""

_LAST_DAYS = prepare(
    UserOrderListingDirectory.objects.filter(scope__in=param("users")).only(["scope", "day"]).per_partition_limit(1)
)
_LAST_OF_DAYS = prepare(
    UserOrderListing.objects.filter(scope__in=param("users"), day__in=param("days"), shard=0)
    .only(["scope", "day", "key"])
    .per_partition_limit(1)
)
_HEADS = prepare(
    OrderRow.objects.filter(order_id__in=param("ids"))
    .only(["order_id", "user_id", "status", "created_at"])
    .per_partition_limit(1)
)


class Head(NamedTuple):
    """Whose an order is, its status, and when it was placed (naive UTC)."""

    order_id: UUID
    user_id: UUID | None
    status: str
    created_at: datetime


def find_last_listed(user_ids: Iterable[UUID]) -> dict[UUID, UUID | None]:
    """Return the id of the newest listed order of each user who has ever had one. It is None if that day has none left.

    Consistency: the read level. Idempotent. Partitions: the directory's (scope) of `MAX_KEYS` users a statement, then
    (scope, day, shard) of `USERS_TOGETHER` users a statement.
    """
    by_scope = {str(user_id): user_id for user_id in user_ids}
    days = {
        row["scope"]: row["day"] for some in chunks.split(by_scope, MAX_KEYS) for row in _LAST_DAYS.rows(users=some)
    }
    found: dict[UUID, UUID | None] = {by_scope[scope]: None for scope in days}
    for scopes in chunks.split(sorted(days, key=days.__getitem__), USERS_TOGETHER):
        rows = _LAST_OF_DAYS.rows(users=scopes, days=list({days[scope] for scope in scopes}))
        found |= {by_scope[row["scope"]]: row["key"] for row in rows if row["day"] == days[row["scope"]]}
    return found


def find_heads(order_ids: Iterable[UUID]) -> dict[UUID, Head]:
    """Return the heads of those of these orders that exist, by id.

    Consistency: the read level. Idempotent. Partitions: each (order_id), `MAX_KEYS` a statement.
    """
    rows = (row for ids in chunks.split(order_ids, MAX_KEYS) for row in _HEADS.rows(ids=ids))
    return {row["order_id"]: Head(**row) for row in rows}
