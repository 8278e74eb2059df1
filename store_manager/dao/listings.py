"""The listings: keys in time order, read in either direction from the buckets of several days at once and merged."""

from __future__ import annotations

import time
from contextlib import suppress
from datetime import date, datetime, timedelta
from itertools import accumulate, groupby
from operator import attrgetter, itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from cassandra import ConsistencyLevel
from cassandra.cqlengine.connection import get_session
from cassandra.util import Date

from store_manager import clocks
from store_manager.dao.caches import StoreCache
from store_manager.dao.indexes import SETTLED_S, IndexRow, IndexTable, microseconds_of
from store_manager.database import context
from store_manager.database.queries import BatchPart, Query, param, params, prepare
from store_manager.database.statements import STATEMENTS, Statement
from store_manager.errors import DatabaseUnavailable
from store_manager.models import (
    FacetListing,
    FacetListingDirectory,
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
    from collections.abc import Callable, Sequence
    from uuid import UUID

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

MAX_USERS = 50
"""Of how many users the orders are read together."""

BEFORE_ALL, AFTER_ALL = date.min.isoformat(), f"{date.max.isoformat()}~"
"""Sort before and after every position, so that a first page has the same statements as the others."""

ORDERS_OF_TIME = NEWEST_FIRST, OLDEST_FIRST = "-", ""
"""What `order_by` takes before the name of a column."""

Bucket = tuple[date, int]
"""A day and a shard."""

Partition = tuple[str, date, int]
"""A scope and one of its buckets."""


FORGOTTEN_AFTER = timedelta(days=2)
"""After how many days a directory may forget a day without rows."""

ANNOUNCED_BEFORE = timedelta(hours=1)
"""A bucket that was announced later is not forgotten: its first row may be on its way."""


REMEMBERED_S = 5.0
"""For how long a process remembers the days of a listing whose first page everybody reads."""

LISTED_WITHIN = timedelta(minutes=1)
"""How far from the present a key's creation may be when it is listed: a request takes time, and clocks differ."""


class ListingTable(IndexTable):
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
        is_dated: bool = False,
    ) -> None:
        super().__init__(rows, is_dated=is_dated)
        self.directory = directory
        self.shards, self.forgets_days, self.is_popular = shards, forgets_days, is_popular
        self.remembered = StoreCache(dict[tuple[Any, ...], tuple[float, list[dict[str, Any]]]])
        self.announced = StoreCache(set[Partition])
        """The scopes and buckets that this process has put into the directory."""
        self.announce = prepare(directory.objects.insert())
        self.announcement = prepare(directory.objects.filter(**params("scope", "day", "shard")), at_start=False)
        self.entries = _prepare_walks(rows, scope=param(), shard__in=param("shards"))
        self.days = {
            order: Statement(  # cqlengine can't count in groups
                f"SELECT day, count(shard) AS shards FROM {directory.table_name()} WHERE scope = ? AND day >= ? "
                f"AND day <= ? GROUP BY day ORDER BY day {keyword} LIMIT ?"
            )
            for order, keyword in ((NEWEST_FIRST, "DESC"), (OLDEST_FIRST, "ASC"))
        }
        STATEMENTS.extend(self.days.values())

    def row(self, scope: str, key: UUID, created_at: datetime) -> IndexRow:
        """Return the row that lists a key in a scope."""
        return IndexRow(self, (scope, *bucket_of(self, key, created_at), position_of(key, created_at), key))

    def find_announcement(self, row: IndexRow, /) -> BatchPart | None:
        """Return the write that puts the bucket of a row into the directory, unless it is known to be there."""
        scope, day, shard = row.values[:3]
        may_be_forgotten = self.forgets_days and day < clocks.system_time().date() - timedelta(days=1)
        if (scope, day, shard) in self.announced.value and not may_be_forgotten:
            return None
        return self.announce.part(scope=scope, day=day, shard=shard)

    def note_announced(self, row: IndexRow, /) -> None:
        """Remember that the directory has the bucket of a row."""
        self.remembered.value.clear()
        announced = self.announced.value
        if len(announced) >= MAX_ANNOUNCED:
            announced.clear()
        announced.add(row.values[:3])

    def note_removed(self, row: IndexRow, /) -> None:
        """Merge the deletions of a bucket now and then; in a dated table, that could hide a row that comes back."""
        if not self.is_dated and row.key.int // self.shards % MERGE_EVERY == 0:
            with suppress(DatabaseUnavailable):  # a later removal does it
                merge_deletions(row)


def _prepare_walks(rows: type[Listing], **where: Any) -> dict[str, Query[Listing]]:
    """Return the reads of the entries of several days, by order of time."""
    query = rows.objects.filter(
        **where, day__in=param("days"), position__gt=param("after"), position__lt=param("before")
    )
    query = query.only(["position", "key"]).per_partition_limit(param("each")).limit(param())
    return {order: prepare(query.order_by(f"{order}position")) for order in ORDERS_OF_TIME}


PRODUCTS = ListingTable(ProductListing, ProductListingDirectory, shards=8, is_popular=True)
FACETS = ListingTable(FacetListing, FacetListingDirectory, shards=8, is_dated=True)
USERS = ListingTable(UserListing, UserListingDirectory, shards=4)
ORDERS = ListingTable(OrderListing, OrderListingDirectory, shards=8, is_popular=True)
USER_ORDERS = ListingTable(UserOrderListing, UserOrderListingDirectory, shards=1)
OPEN_ORDERS = ListingTable(OrdersByStatus, OrdersByStatusDirectory, shards=8, forgets_days=True)

_DAYS_OF_USERS = {
    order: prepare(
        UserOrderListingDirectory.objects.filter(
            scope__in=param("users"), day__gte=param("first"), day__lte=param("last")
        )
        .only(["day"])
        .order_by(f"{order}day")
        .per_partition_limit(param("limit"))
        .limit(param())
    )
    for order in ORDERS_OF_TIME
}
_ORDERS_OF_USERS = _prepare_walks(UserOrderListing, scope__in=param("users"), shard=0)
_OPEN_BUCKETS = prepare(OrdersByStatusDirectory.objects.filter(scope=param(), day__lte=param("last")))
_FORGET_OPEN_BUCKET = prepare(
    OrdersByStatusDirectory.objects.filter(**params("scope", "day", "shard")).timestamp(param()).delete()
)


class Entry(NamedTuple):
    """A key of a listing and its position, from which a later walk can go on."""

    position: str
    key: UUID


def position_of(key: UUID, created_at: datetime) -> str:
    """Return the position of a key in time order: the same text for the same key and time (naive UTC), always."""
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


def forget_done_days(scope: str) -> None:
    """Take the buckets of past days that have no rows out of the directory of the open orders.

    No process relies on having announced them: for a day before yesterday, each row announces its bucket again.
    Consistency: the read level, then the write level. Idempotent. Partitions: the directory's (scope), and (scope, day,
    shard) of each bucket.
    """
    now = clocks.system_time()
    announced_before = microseconds_of(now - ANNOUNCED_BEFORE)
    known = _OPEN_BUCKETS.all(scope=scope, last=now.date() - FORGOTTEN_AFTER)
    for day, of_one_day in groupby(known, key=attrgetter("day")):
        shards = {bucket.shard for bucket in of_one_day}
        first = OPEN_ORDERS.entries[NEWEST_FIRST].rows(
            scope=scope, days=[day], shards=shards, after=BEFORE_ALL, before=AFTER_ALL, each=1, limit=len(shards)
        )
        for shard in shards - {row["key"].int % OPEN_ORDERS.shards for row in first}:
            _FORGET_OPEN_BUCKET.run(scope=scope, day=day, shard=shard, timestamp=announced_before)


def merge_deletions(row: IndexRow) -> None:
    """Replace all deletions around a row by one, as far as the next entries on both sides.

    Cassandra reads over each deletion for ten days, and refuses a read that meets 100,000 of them. What was written
    within the last `SETTLED_S` is left alone, because entries may be on their way that no read finds yet.
    Consistency: reads every replica, then the write level. Idempotent. Partition: that of the row.
    """
    until = microseconds_of(clocks.system_time()) - SETTLED_S * 1_000_000
    partition = row.primary_key
    position = partition.pop("position")
    bucket = row.table.model.objects.filter(**params(*partition))
    older, newer = (
        prepare(side.limit(1), at_start=False).one(**partition, level=ConsistencyLevel.ALL)
        for side in (bucket.filter(position__lt=position), bucket.filter(position__gt=position).order_by("position"))
    )
    between = bucket.filter(
        position__gt=older["position"] if older else BEFORE_ALL, position__lt=newer["position"] if newer else AFTER_ALL
    )
    prepare(between.timestamp(param()).delete(), at_start=False).run(**partition, timestamp=until)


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
        days = list(get_session().execute(table.days[order], [scope, first, last, max_days]))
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
        some = [day["day"] for day in days[done : done + min(needed, MAX_PARTITIONS // table.shards)]]
        found = table.entries[order].rows(
            scope=scope, days=some, shards=range(table.shards), after=after, before=before, each=missing, limit=missing
        )
        entries += (Entry(**row) for row in found)
        done += len(some)
        a_full_day = max(1, len(entries) // done)
    if len(entries) == limit:
        return Walk(entries, entries[-1].position)
    return Walk(entries, None if cut_at is None else str(cut_at if oldest_first else days[-1]["day"]))


def merge(walks: Sequence[Callable[..., Walk]]) -> Callable[..., Walk]:
    """Return a walk through the entries of several walks, each once, as far as the one that has stopped first."""

    def walk_all(*, limit: int, oldest_first: bool = False, **bounds: Any) -> Walk:
        parts = [take(oldest_first=oldest_first, limit=limit, **bounds) for take in walks]
        entries = sorted({entry for part in parts for entry in part.entries}, reverse=not oldest_first)
        if end := (min if oldest_first else max)((part.next for part in parts if part.next), default=None):
            entries = [kept for kept in entries if (kept.position <= end if oldest_first else kept.position >= end)]
        if len(entries) > limit:
            return Walk(entries[:limit], entries[limit - 1].position)
        return Walk(entries, end)

    return walk_all


def _recall_days(table: ListingTable, scope: str, limit: int) -> list[dict[str, Any]]:
    """Return the newest days of a directory, which is read again after `REMEMBERED_S`.

    Meanwhile the present day may have got its first row, so it is always among them. Any other day gets its first row
    only when something is repaired, which is found these seconds later.
    """
    terms, now_s, now = context.current(), time.monotonic(), clocks.now()
    asked = scope, limit, terms.read_level
    read_s, days = table.remembered.value.get(asked, (0.0, []))
    if not read_s or now_s > read_s + REMEMBERED_S:
        days = list(get_session().execute(table.days[NEWEST_FIRST], [scope, date.min, date.max, limit]))
        if terms.stats is not None and not terms.stats.may_miss:
            table.remembered.value[asked] = now_s, days
    else:
        present = {Date((now + difference).date()) for difference in (-LISTED_WITHIN, LISTED_WITHIN)}
        unknown = [{"day": day, "shards": 0} for day in present - {row["day"] for row in days}]
        days = sorted([*unknown, *days], key=itemgetter("day"), reverse=True)[:limit] if unknown else days
    return list(days)


def _walk_users(users: list[str], after: str, before: str, limit: int, order: str) -> Walk:
    """Walk the orders of several users."""
    first, last = (date.fromisoformat(position[:10]) for position in (after, before))
    rows = list(_DAYS_OF_USERS[order].rows(users=users, first=first, last=last, limit=MAX_PARTITIONS))
    days = list(dict.fromkeys(row["day"] for row in rows))
    complete = len(days) - (len(rows) == MAX_PARTITIONS)  # of the last day, some users may be missing
    done = min(complete, MAX_PARTITIONS // len(users))
    if not done:
        return Walk([], None)
    found = _ORDERS_OF_USERS[order].rows(
        users=users, days=days[:done], after=after, before=before, each=limit, limit=limit
    )
    entries = [Entry(row["position"], row["key"]) for row in found]
    if len(entries) == limit:
        return Walk(entries, entries[-1].position)
    return Walk(entries, None if done == len(days) else str(days[done - 1] if order == NEWEST_FIRST else days[done]))
