"""The customers of each group, newest first. A group is named by its normalized form."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session

from store_manager.dao.indexes import IndexRow, IndexTable
from store_manager.dao.listings import Entry, Walk, position_of
from store_manager.database.queries import param, prepare
from store_manager.database.statements import Statement
from store_manager.models.users import GroupMember

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

SHARDS = 8
"""Over how many partitions a group is spread."""

TABLE = IndexTable(GroupMember, is_dated=True)

_WALK = prepare(
    GroupMember.objects.filter(customer_group=param(), shard__in=list(range(SHARDS)))
    .filter(position__gt=param("after"), position__lt=param("before"))
    .only(["position", "key"])
    .order_by("-position")
    .per_partition_limit(param("limit"))
    .limit(param())
)
_FIRST_ROWS = Statement(f"SELECT customer_group, position, key FROM {GroupMember.table_name()} PER PARTITION LIMIT 1")


def row_of(group: str, user_id: UUID, created_at: datetime) -> IndexRow:
    """Return the row that lists a customer in a group."""
    return IndexRow(TABLE, (group, user_id.int % SHARDS, position_of(user_id, created_at), user_id))


def walk(group: str, *, after: str, before: str, limit: int) -> Walk:
    """Return up to `limit` customers of a group between two positions, newest first.

    Consistency: the read level. Idempotent. Partitions: each (customer_group, shard), by one statement.
    """
    found = [Entry(**row) for row in _WALK.rows(customer_group=group, after=after, before=before, limit=limit)]
    return Walk(found, found[-1].position if len(found) == limit else None)


def find_newest() -> dict[str, UUID]:
    """Return the newest listed customer of each group.

    Consistency: the read level. Idempotent. Partitions: all of the table, the first row only.
    """
    oldest_first = sorted(get_session().execute(_FIRST_ROWS), key=lambda row: row["position"])
    return {row["customer_group"]: row["key"] for row in oldest_first}
