"""The rows of the list of changes. The services decide in which scopes a change is listed."""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING

from store_manager.dao.listings import MAX_PARTITIONS, position_of
from store_manager.database.queries import BatchPart, param, params, prepare, run_batch
from store_manager.models.changes import Change

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import datetime
    from uuid import UUID


SHARDS = 4
"""Over how many partitions the changes of a scope and month are spread."""

MAX_POSITIONS = 100
"""How many changes one statement looks up."""

_ADD = prepare(Change.objects.insert())
_ADD_KEY = prepare(Change.objects.insert("scope", "day", "shard", "position", "key"))
_FIND = prepare(
    Change.objects.filter(scope__in=param("scopes"), day__in=param("months"), shard__in=list(range(SHARDS)))
    .filter(position__gt=param("after"), position__lt=param("before"))
    .defer(["scope", "day", "shard"])
    .order_by("-position")
    .per_partition_limit(param("limit"))
    .limit(param())
)
_FIND_POSITIONS = prepare(
    Change.objects.filter(**params("scope", "day", "shard"), position__in=param("positions")).only(["position"]),
    at_start=False,
)


def additions_of(change: Change, scopes: Iterable[str]) -> Iterator[BatchPart]:
    """Yield the statements that list a change in these scopes, for a batch."""
    change.day, change.shard = _month_of(change.position), change.key.int % SHARDS
    for scope in scopes:
        change.scope = scope
        yield _ADD.part(change)


def additions_of_key(key: UUID, at: datetime, scopes: Iterable[str]) -> list[BatchPart]:
    """Return the statements that list an order or a batch in these scopes, for a batch: it tells the rest itself."""
    month, shard, position = at.date().replace(day=1), key.int % SHARDS, position_of(key, at)
    return [_ADD_KEY.part(scope=scope, day=month, shard=shard, position=position, key=key) for scope in scopes]


def add(parts: Iterable[BatchPart]) -> None:
    """Send these additions.

    Consistency: the write level. Idempotent. Partitions: (scope, month, shard) of each; one may be written without
    another.
    """
    run_batch(parts)


def find(scopes: list[str], *, after: str, before: str, limit: int) -> list[Change]:
    """Return the newest changes of these scopes between two positions: fewer than `limit` only if there are no more.

    Consistency: the read level. Idempotent. Partitions: each (scope, month, shard), up to `MAX_PARTITIONS` a statement.
    """
    months, together = list(_months_between(after, before)), MAX_PARTITIONS // (len(scopes) * SHARDS)
    found: list[Change] = []
    for start in range(0, len(months), together):
        missing = limit - len(found)
        some = months[start : start + together]
        found += _FIND.all(scopes=scopes, months=some, after=after, before=before, limit=missing)
        if len(found) == limit:
            break
    return found


def find_missing(changes: Iterable[Change]) -> list[Change]:
    """Return those of these changes that are not listed among all of their kind.

    Consistency: the read level. Idempotent. Partitions: each (scope, month, shard), `MAX_POSITIONS` rows a statement.
    """
    wanted: dict[tuple[str, date, int], list[Change]] = {}
    for change in changes:
        partition = change.kind, _month_of(change.position), change.key.int % SHARDS
        wanted.setdefault(partition, []).append(change)
    missing: list[Change] = []
    for (scope, month, shard), of_partition in wanted.items():
        for start in range(0, len(of_partition), MAX_POSITIONS):
            some = of_partition[start : start + MAX_POSITIONS]
            rows = _FIND_POSITIONS.rows(scope=scope, day=month, shard=shard, positions=[one.position for one in some])
            there = {row["position"] for row in rows}
            missing += [one for one in some if one.position not in there]
    return missing


def _months_between(after: str, before: str) -> Iterator[date]:
    """Yield the first day of each month that may have changes between two positions, newest first."""
    month = _month_of(before)
    while month >= _month_of(after):
        yield month
        month = (month - timedelta(days=1)).replace(day=1)


def _month_of(position: str) -> date:
    return date.fromisoformat(position[:10]).replace(day=1)
