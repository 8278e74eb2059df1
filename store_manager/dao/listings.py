"""The listings: keys in time order, read in either direction from the buckets of several days at once and merged."""

from __future__ import annotations

import threading
import time
from contextlib import suppress
from datetime import UTC, date, datetime, timedelta
from itertools import accumulate, groupby
from operator import attrgetter, itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID

from cassandra import ConsistencyLevel
from cassandra.cqlengine.connection import get_session
from cassandra.query import UNSET_VALUE
from cassandra.util import Date

from store_manager.database import context
from store_manager.database.statements import build, declare, run_batch
from store_manager.errors import DatabaseUnavailable
from store_manager.models import (
    CategoryListing,
    CategoryListingDirectory,
    OrderIntent,
    OrderIntentDirectory,
    OrderListing,
    OrderListingDirectory,
    OrdersByStatus,
    OrdersByStatusDirectory,
    ProductListing,
    ProductListingDirectory,
    UserListing,
    UserListingDirectory,
    UserOrderListing,
    UserOrderListingDirectory,
)

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.database.statements import Statement
    from store_manager.models.listings import Listing, ListingDirectory

ALL = "all"
"""The scope of a listing that has only one."""

MAX_ANNOUNCED = 10_000

MAX_PARTITIONS = 144
"""How many partitions one statement reads. Only days with few rows are read together, so that most are empty.

They are 18 days with eight shards each: two statements list 100 products of a shop that has three new ones a day.
"""

MERGE_EVERY = 512
"""After about how many removals the deletions of a bucket are merged."""

SETTLED_S = 120
"""After how long a write has arrived or failed: longer than any request, and than clocks may differ."""
MAX_USERS = 50
"""Of how many users the orders are read together."""

BEFORE_ALL, AFTER_ALL = date.min.isoformat(), f"{date.max.isoformat()}~"
"""Sort before and after every position, so that a first page has the same statements as the others."""

ORDERS_OF_TIME = NEWEST_FIRST, OLDEST_FIRST = "DESC", "ASC"

Bucket = tuple[date, int]
"""A day and a shard."""


FORGOTTEN_AFTER = timedelta(days=2)
"""After how many days a directory may forget a day without rows."""

ANNOUNCED_BEFORE = timedelta(hours=1)
"""A bucket that was announced later is not forgotten: its first row may be on its way."""


REMEMBERED_S = 5.0
"""For how long a process remembers the days of a listing whose first page everybody reads."""

LISTED_WITHIN = timedelta(minutes=1)
"""How far from the present a key's creation may be when it is listed: a request takes time, and clocks differ."""


class ListingTable:
    """A listing, its directory, and their statements; `shards` is over how many partitions a day's rows are spread.

    With `forgets_days` the directory forgets past days that have no rows any more (`forget_done_days`). `is_popular`
    says that everybody reads the first page, and that keys are listed when they are created (`_recall_days`).
    """

    def __init__(
        self,
        rows: type[Listing],
        directory: type[ListingDirectory],
        *,
        shards: int,
        forgets_days: bool = False,
        is_popular: bool = False,
    ) -> None:
        self.rows, self.directory, self.shards, self.forgets_days = rows, directory, shards, forgets_days
        self.is_popular = is_popular
        self.remembered: dict[tuple[Any, ...], tuple[float, list[dict[str, Any]]]] = {}
        self.announced: set[tuple[str, str, date, int]] = set()
        """The keyspaces, scopes and buckets that this process has put into the directory."""
        self.lock = threading.Lock()

        self.add = declare(
            rows, "INSERT INTO {table} (scope, day, shard, position, key) VALUES (?, ?, ?, ?, ?) USING TIMESTAMP ?"
        )
        self.remove = declare(
            rows, "DELETE FROM {table} USING TIMESTAMP ? WHERE scope = ? AND day = ? AND shard = ? AND position = ?"
        )
        self.announce = declare(directory, "INSERT INTO {table} (scope, day, shard) VALUES (?, ?, ?)")
        days = (
            "SELECT day, count(shard) AS shards FROM {table} WHERE scope = ? AND day >= ? AND day <= ? "
            "GROUP BY day ORDER BY day"
        )
        entries = (
            "SELECT position, key FROM {table} WHERE scope = ? AND day IN ? AND shard IN ? AND position > ? "
            "AND position < ? ORDER BY position"
        )
        self.days = {order: declare(directory, f"{days} {order} LIMIT ?") for order in ORDERS_OF_TIME}
        self.entries = {
            order: declare(rows, f"{entries} {order} PER PARTITION LIMIT ? LIMIT ?") for order in ORDERS_OF_TIME
        }


PRODUCTS = ListingTable(ProductListing, ProductListingDirectory, shards=8, is_popular=True)
CATEGORIES = ListingTable(CategoryListing, CategoryListingDirectory, shards=8)
USERS = ListingTable(UserListing, UserListingDirectory, shards=4)
ORDERS = ListingTable(OrderListing, OrderListingDirectory, shards=8, is_popular=True)
USER_ORDERS = ListingTable(UserOrderListing, UserOrderListingDirectory, shards=1)
OPEN_ORDERS = ListingTable(OrdersByStatus, OrdersByStatusDirectory, shards=8, forgets_days=True)
INTENTS = ListingTable(OrderIntent, OrderIntentDirectory, shards=4)

_DAYS_OF_USERS = {
    order: declare(
        UserOrderListingDirectory,
        "SELECT day FROM {table} WHERE scope IN ? AND day >= ? AND day <= ? "
        f"ORDER BY day {order} PER PARTITION LIMIT ? LIMIT ?",
    )
    for order in ORDERS_OF_TIME
}
_ORDERS_OF_USERS = {
    order: declare(
        UserOrderListing,
        "SELECT position, key FROM {table} WHERE scope IN ? AND day IN ? AND shard = 0 AND position > ? "
        f"AND position < ? ORDER BY position {order} PER PARTITION LIMIT ? LIMIT ?",
    )
    for order in ORDERS_OF_TIME
}
_OPEN_BUCKETS = declare(OrdersByStatusDirectory, "SELECT day, shard FROM {table} WHERE scope = ? AND day <= ?")
_FORGET_OPEN_BUCKET = declare(
    OrdersByStatusDirectory, "DELETE FROM {table} USING TIMESTAMP ? WHERE scope = ? AND day = ? AND shard = ?"
)
_INTENT_DAYS = declare(OrderIntentDirectory, "SELECT day, shard FROM {table} WHERE scope = ? AND day >= ?")
_INTENTS_UPWARDS = declare(
    OrderIntent,
    "SELECT position, key FROM {table} WHERE scope = ? AND day = ? AND shard = ? AND position > ? AND position <= ? "
    "ORDER BY position ASC LIMIT ?",
)


Place = tuple[ListingTable, str]
"""A listing and a scope of it."""

BatchPart = tuple["Statement", "list[Any]"]
"""A statement of a batch, with its values."""


class Entry(NamedTuple):
    """A key of a listing and its position, from which a later walk can go on."""

    position: str
    key: UUID


def position_of(key: UUID, created_at: datetime) -> str:
    """Return the place of a key in time order: the same text for the same key and time (naive UTC), always."""
    return f"{time_of(created_at)}/{key}"


def time_of(moment: datetime) -> str:
    """Return the position before all keys of a moment (naive UTC), and after all earlier ones."""
    return f"{moment.isoformat(timespec='milliseconds')}Z"


def moment_of(position: str) -> datetime:
    """Return the time (naive UTC) of a position."""
    return datetime.fromisoformat(position.partition("Z")[0])


def bucket_of(table: ListingTable, key: UUID, created_at: datetime) -> Bucket:
    """Return in which bucket of its scope a key stands: the same for the same key and time (naive UTC), always."""
    return created_at.date(), key.int % table.shards


def add(table: ListingTable, scope: str, key: UUID, created_at: datetime) -> None:
    """List a key in one listing, as `add_to_all` does.

    Consistency: the write level. Idempotent. Partitions: as there.
    """
    add_to_all([(table, scope)], key, created_at)


def add_to_all(
    places: Iterable[Place],
    key: UUID,
    created_at: datetime,
    *,
    as_of: datetime | None = None,
    others: Iterable[BatchPart] = (),
) -> None:
    """List a key in several listings by one statement, which makes `others` as well; all times are naive UTC.

    What may come back after it was taken off is listed and taken off `as_of` the times of its changes: then the later
    change counts, whichever write comes last.
    Consistency: the write level. Idempotent: plain writes of values that never change. Partitions: the directory's
    (scope) once a process, then (scope, day, shard) of each listing; one may be written without another. Whether enough
    replicas are up is looked up for the first listing only.
    """
    position, written_at = position_of(key, created_at), _timestamp(as_of)
    buckets = [(table, scope, *bucket_of(table, key, created_at)) for table, scope in places]
    _announce(buckets)
    rows = [(table.add, [scope, day, shard, position, key, written_at]) for table, scope, day, shard in buckets]
    run_batch([*rows, *others])


NOTHING = UUID(int=0)
"""What an intent names whose call did nothing."""


def note_intent(scope: str, order_id: UUID, at: datetime, call_id: UUID, *, others: Iterable[BatchPart] = ()) -> None:
    """Note that a call may work on an order from now on (naive UTC), by one statement, which makes `others` as well.

    Consistency: the write level. Idempotent: each call has its own row. Partitions: as `add_to_all`.
    """
    day, shard = bucket_of(INTENTS, order_id, at)
    _announce([(INTENTS, scope, day, shard)])
    intent = [scope, day, shard, position_of(call_id, at), order_id, UNSET_VALUE]
    if others:
        run_batch([(INTENTS.add, intent), *others])
    else:
        INTENTS.add.run(*intent)


def forget_intent(scope: str, order_id: UUID, at: datetime, call_id: UUID) -> None:
    """Note that a call which has ended did nothing to the order, whether or not its intent was written.

    The row names nothing from now on: a deletion would leave a tombstone, which walks can't go on from.
    Consistency: any one replica, for an intent that was refused may be on one, too; the others get a hint. Idempotent.
    Partition: the intent's.
    """
    day, shard = bucket_of(INTENTS, order_id, at)
    position = position_of(call_id, at)
    INTENTS.add.run(scope, day, shard, position, NOTHING, UNSET_VALUE, level=ConsistencyLevel.LOCAL_ONE)


def _announce(buckets: Iterable[tuple[ListingTable, str, date, int]]) -> None:
    """Have these buckets in their directories from now on."""
    keyspace, yesterday = get_session().keyspace, datetime.now(UTC).date() - timedelta(days=1)
    new = [
        (table, scope, day, shard)
        for table, scope, day, shard in buckets
        if (keyspace, scope, day, shard) not in table.announced or (table.forgets_days and day < yesterday)
    ]
    if not new:
        return
    run_batch((table.announce, [scope, day, shard]) for table, scope, day, shard in new)
    for table, *bucket in new:
        table.remembered.clear()
        with table.lock:
            if len(table.announced) >= MAX_ANNOUNCED:
                table.announced.clear()
            table.announced.add((keyspace, *bucket))


def forget_done_days(scope: str) -> None:
    """Take the buckets of past days that have no rows out of the directory of the open orders.

    No process relies on having announced them: for a day before yesterday, each row announces its bucket again.
    Consistency: the read level, then the write level. Idempotent. Partitions: the directory's (scope), and (scope, day,
    shard) of each bucket.
    """
    now = datetime.now(UTC).replace(tzinfo=None)
    announced_before = microseconds_of(now - ANNOUNCED_BEFORE)
    known = _OPEN_BUCKETS.all(scope, now.date() - FORGOTTEN_AFTER)
    for day, of_one_day in groupby(known, key=attrgetter("day")):
        shards = {bucket.shard for bucket in of_one_day}
        first = OPEN_ORDERS.entries[NEWEST_FIRST].rows(scope, [day], shards, BEFORE_ALL, AFTER_ALL, 1, len(shards))
        for shard in shards - {row["key"].int % OPEN_ORDERS.shards for row in first}:
            _FORGET_OPEN_BUCKET.run(announced_before, scope, day, shard)


def _timestamp(as_of: datetime | None) -> Any:
    """Return the time (UTC) by which Cassandra shall order a write: without one, that of the sending."""
    return UNSET_VALUE if as_of is None else microseconds_of(as_of)


def microseconds_of(moment: datetime) -> int:
    """Return a time (UTC) as Cassandra orders writes by it."""
    return int(moment.replace(tzinfo=UTC).timestamp() * 1_000_000)


def remove(table: ListingTable, scope: str, key: UUID, created_at: datetime) -> None:
    """Take a key off one listing, as `remove_from_all` does.

    Consistency: the write level. Idempotent. Partitions: as there.
    """
    remove_from_all([(table, scope)], key, created_at)


def remove_from_all(
    places: Iterable[Place],
    key: UUID,
    created_at: datetime,
    *,
    as_of: datetime | None = None,
    for_good: bool = False,
    others: Iterable[BatchPart] = (),
) -> None:
    """Take a key off several listings, unless it was listed as of a later time; their buckets stay in the directory.

    `for_good` is for a key that never comes back: for `SETTLED_S`, no late write can list it again. The same statement
    makes `others` as well.
    Consistency: the write level. Idempotent. Partitions: (scope, day, shard) of each listing.
    """
    position = position_of(key, created_at)
    written_at = _timestamp(datetime.now(UTC) + timedelta(seconds=SETTLED_S) if for_good else as_of)
    partitions = [(table, (scope, *bucket_of(table, key, created_at))) for table, scope in places]
    rows = [(table.remove, [written_at, *partition, position]) for table, partition in partitions]
    run_batch([*rows, *others])
    if as_of is None:
        for table, partition in partitions:
            _merge_now_and_then(table, partition, position, key)


def _merge_now_and_then(table: ListingTable, partition: tuple[str, date, int], position: str, key: UUID) -> None:
    if key.int // table.shards % MERGE_EVERY == 0:
        with suppress(DatabaseUnavailable):  # a later removal does it
            merge_deletions(table, partition, position)


def merge_deletions(table: ListingTable, partition: tuple[str, date, int], position: str) -> None:
    """Put one deletion in the place of all those around a position, as far as the next entries on both sides.

    Cassandra reads over each deletion for ten days, and refuses a read that meets 100,000 of them. What was written
    within the last `SETTLED_S` is left alone, because entries may be on their way that no read finds yet.
    Consistency: reads every replica, then the write level. Idempotent. Partition: the given one.
    """
    until = microseconds_of(datetime.now(UTC)) - SETTLED_S * 1_000_000
    where = "{table} WHERE scope = ? AND day = ? AND shard = ? AND position"
    ends = []
    for side, order, none in (("<", "DESC", BEFORE_ALL), (">", "ASC", AFTER_ALL)):
        nearest = build(table.rows, f"SELECT position FROM {where} {side} ? ORDER BY position {order} LIMIT 1")
        rows = list(nearest.rows(*partition, position, level=ConsistencyLevel.ALL))
        ends.append(rows[0]["position"] if rows else none)
    merge = build(table.rows, f"DELETE FROM {where.replace('WHERE', 'USING TIMESTAMP ? WHERE')} > ? AND position < ?")
    merge.run(until, *partition, *ends)


class Walk(NamedTuple):
    """What a walk found, in its order; `next` is the position to go on from, or None at the end of the listing."""

    entries: list[Entry]
    next: str | None


def walk(
    table: ListingTable,
    scope: str | list[str],
    *,
    after: str = BEFORE_ALL,
    before: str = AFTER_ALL,
    limit: int,
    oldest_first: bool = False,
) -> Walk:
    """Return up to `limit` entries between two positions, newest first or oldest first.

    If many buckets of the directory are empty by now, it may find fewer entries and still name a `next`. Of
    `USER_ORDERS` it takes several scopes, at most `MAX_USERS`, and returns the orders of all these users.
    Consistency: the read level. Idempotent. Partitions: the directory's (scope), then (scope, day, shard) of as many
    days as the entries will take, up to `MAX_PARTITIONS` by one statement.
    """
    order = OLDEST_FIRST if oldest_first else NEWEST_FIRST
    if isinstance(scope, list):
        return _walk_users(scope, after, before, limit, order)
    first, last = (date.fromisoformat(position[:10]) for position in (after, before))
    max_days = limit + 2  # the first one may be read already, the last one tells that there are more
    if table.is_popular and (order, after, before) == (NEWEST_FIRST, BEFORE_ALL, AFTER_ALL):
        days = _recall_days(table, scope, max_days)
    else:
        days = list(table.days[order].rows(scope, first, last, max_days))
    cut_at = days.pop()["day"] if len(days) == max_days else None
    # A day has at least as many entries as shards with rows. If every shard has some, it may have any number: at first
    # it is taken to have enough, later to have as many as the days that were read.
    a_full_day = limit if table.shards > 1 else 1
    entries: list[Entry] = []
    done = 0
    while done < len(days) and len(entries) < limit:
        missing = limit - len(entries)
        expected = (a_full_day if day["shards"] == table.shards else day["shards"] for day in days[done:])
        needed = 1 + sum(total < missing for total in accumulate(expected))
        some = days[done : done + min(needed, MAX_PARTITIONS // table.shards)]
        entries += (
            Entry(row["position"], row["key"])
            for row in table.entries[order].rows(
                scope, [day["day"] for day in some], range(table.shards), after, before, missing, missing
            )
        )
        done += len(some)
        a_full_day = max(1, len(entries) // done)
    if len(entries) == limit:
        return Walk(entries, entries[-1].position)
    return Walk(entries, None if cut_at is None else str(cut_at if oldest_first else days[-1]["day"]))


def _recall_days(table: ListingTable, scope: str, limit: int) -> list[dict[str, Any]]:
    """Return the newest days of a directory, which is read again after `REMEMBERED_S`.

    Meanwhile the present day may have got its first row, so it is always among them. Any other day gets its first row
    only when something is repaired, which is found these seconds later.
    """
    terms, now_s, now = context.current(), time.monotonic(), datetime.now(UTC)
    asked = get_session().keyspace, scope, limit, terms.read_level
    read_s, days = table.remembered.get(asked, (0.0, []))
    if not read_s or now_s > read_s + REMEMBERED_S:
        days = list(table.days[NEWEST_FIRST].rows(scope, date.min, date.max, limit))
        if terms.stats is not None and not terms.stats.may_miss:
            table.remembered[asked] = now_s, days
    else:
        present = {Date((now + difference).date()) for difference in (-LISTED_WITHIN, LISTED_WITHIN)}
        unknown = [{"day": day, "shards": 0} for day in present - {row["day"] for row in days}]
        days = sorted([*unknown, *days], key=itemgetter("day"), reverse=True)[:limit] if unknown else days
    return list(days)


def _walk_users(users: list[str], after: str, before: str, limit: int, order: str) -> Walk:
    """Walk the orders of several users."""
    first, last = (date.fromisoformat(position[:10]) for position in (after, before))
    rows = list(_DAYS_OF_USERS[order].rows(users, first, last, MAX_PARTITIONS, MAX_PARTITIONS))
    days = list(dict.fromkeys(row["day"] for row in rows))
    complete = len(days) - (len(rows) == MAX_PARTITIONS)  # of the last day, some users may be missing
    done = min(complete, MAX_PARTITIONS // len(users))
    if not done:
        return Walk([], None)
    found = _ORDERS_OF_USERS[order].rows(users, days[:done], after, before, limit, limit)
    entries = [Entry(row["position"], row["key"]) for row in found]
    if len(entries) == limit:
        return Walk(entries, entries[-1].position)
    return Walk(entries, None if done == len(days) else str(days[done - 1] if order == NEWEST_FIRST else days[done]))


def list_intent_days(scope: str, shard: int, *, since: date) -> list[date]:
    """Return the days from `since` on that have intents in a shard, oldest first.

    Consistency: the read level. Idempotent. Partition: the directory's (scope).
    """
    return sorted(row.day for row in _INTENT_DAYS.all(scope, since) if row.shard == shard)


def list_intents(scope: str, bucket: Bucket, *, after: str, until: str, limit: int) -> list[Entry]:
    """Return up to `limit` intents of one bucket after a position and up to another, oldest first.

    Consistency: the read level. Idempotent. Partition: (scope, day, shard).
    """
    return [Entry(row.position, row.key) for row in _INTENTS_UPWARDS.all(scope, *bucket, after, until, limit)]
