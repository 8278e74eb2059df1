"""The documents of the journal, and their sums."""

from __future__ import annotations

import zlib
from collections import Counter
from datetime import date, datetime
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from store_manager.dao import chunks
from store_manager.dao.caches import StoreCache
from store_manager.dao.indexes import microseconds_of
from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.models.journal import SHARDS, JournalDocument, JournalSum

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from decimal import Decimal

MAX_KEYS = 100
"""How many documents one statement reads by their positions."""

_ADD = prepare(JournalDocument.objects.insert())
_FIND_MANY = prepare(JournalDocument.objects.filter(**params("day", "shard"), position__in=param("positions")))
_WALK = prepare(
    JournalDocument.objects.filter(
        day=param(), shard__in=param("shards"), position__gt=param("after"), position__lt=param("before")
    ).per_partition_limit(param("limit"))
)

_SUM_KEY = ("year", "length", "start")
_ANNOUNCE = prepare(JournalSum.objects.insert(*_SUM_KEY))
_STORE = prepare(
    JournalSum.objects.timestamp(param()).insert(*_SUM_KEY, "figures", "untaxed", "summed_at", "untaxed_at")
)
_NOTE_CHANGE = prepare(JournalSum.objects.timestamp(param()).insert(*_SUM_KEY, "changed_at"))
_FIND_SUMS = prepare(
    JournalSum.objects.filter(
        year__in=param("years"), length=param(), start__gte=param("start"), start__lt=param("end")
    )
)
_FORGET_DAY = prepare(JournalSum.objects.insert(*_SUM_KEY, "summed_at", "changed_at"), at_start=False)
_FORGET_YEAR = prepare(JournalSum.objects.filter(year=param(), length__gt="day").delete(), at_start=False)

announced = StoreCache(set[datetime])
"""The days for which this process has written the day's row."""


def partition_of(position: str) -> tuple[date, int]:
    """Return the day and the shard of a document."""
    return date.fromisoformat(position[:10]), zlib.crc32(position.encode()) % SHARDS


def _sum_key(length: str, start: datetime) -> dict[str, Any]:
    return {"year": start.year, "length": length, "start": start}


def add(position: str, figures: str, received_at: datetime | None = None) -> None:
    """Write a document. The first one of a process and day also writes the row by which readers find the day.

    Consistency: the write level. Idempotent. Partitions: (day, shard), and (year).
    """
    day, shard = partition_of(position)
    row = JournalDocument(day=day, shard=shard, position=position, figures=figures, received_at=received_at)
    midnight = datetime.fromisoformat(position[:10])
    if midnight in announced.value:
        _ADD.run(row)
    else:
        run_batch([_ADD.part(row), _ANNOUNCE.part(**_sum_key("day", midnight))])
        announced.value.add(midnight)


def find_many(positions: Iterable[str]) -> dict[str, str]:
    """Return the figures of those of these documents that exist, by position.

    Consistency: the read level. Idempotent. Partitions: each (day, shard), one for each statement.
    """
    partitions: dict[tuple[date, int], list[str]] = {}
    for position in positions:
        partitions.setdefault(partition_of(position), []).append(position)
    return {
        row.position: row.figures
        for (day, shard), wanted in partitions.items()
        for some in chunks.split(wanted, MAX_KEYS)
        for row in _FIND_MANY.all(day=day, shard=shard, positions=some)
    }


def find(position: str) -> JournalDocument | None:
    """Return a document, or None.

    Consistency: the read level. Idempotent. Partition: (day, shard).
    """
    day, shard = partition_of(position)
    return _FIND_MANY.one(day=day, shard=shard, positions=[position])


def walk(day: date, after: str, before: str, rows_per_shard: int) -> Iterator[JournalDocument]:
    """Yield the documents of a UTC day between two positions, in order.

    Consistency: the read level. Idempotent. Partitions: all (day, shard).
    """
    while after < before:
        rows = _WALK.all(day=day, shards=list(range(SHARDS)), after=after, before=before, limit=rows_per_shard)
        seen, after = Counter[int](), before
        for row in sorted(rows, key=attrgetter("position")):
            yield row
            seen[row.shard] += 1
            if seen[row.shard] == rows_per_shard:  # this shard may have more rows before the next one of the others
                after = row.position
                break


def find_sums(length: str, start: datetime, end: datetime) -> list[JournalSum]:
    """Return the rows of the periods that begin from `start` until before `end`, in order.

    Consistency: the read level. Idempotent. Partitions: each (year).
    """
    years = list(range(start.year, end.year + 1))
    return sorted(_FIND_SUMS.all(years=years, length=length, start=start, end=end), key=attrgetter("start"))


def store_sums(sums: Iterable[tuple[str, datetime, str, Decimal]], summed_at: datetime) -> None:
    """Write sums of one day, each as length, start, figures and untaxed sales. The sum that was read last wins.

    Consistency: the write level. Idempotent. Partition: (year).
    """
    times: dict[str, Any] = {"summed_at": summed_at, "untaxed_at": summed_at, "timestamp": microseconds_of(summed_at)}
    run_batch(
        _STORE.part(**_sum_key(length, start), figures=figures, untaxed=untaxed, **times)
        for length, start, figures, untaxed in sums
    )


def note_change(periods: Iterable[tuple[str, datetime]], changed_at: datetime) -> None:
    """Note when periods of one day changed. The latest time wins.

    Consistency: the write level. Idempotent. Partition: (year).
    """
    timestamp = microseconds_of(changed_at)
    run_batch(_NOTE_CHANGE.part(**_sum_key(*period), changed_at=changed_at, timestamp=timestamp) for period in periods)


def forget_sums(start: datetime, end: datetime) -> None:
    """Remove the sums and the noted changes of these years. Each day keeps the row by which readers find it.

    Consistency: the read level, then the write level. Idempotent. Partitions: each (year).
    """
    days = [row.start for row in find_sums("day", start, end)]
    for day in days:
        _FORGET_DAY.run(**_sum_key("day", day), summed_at=None, changed_at=None)
    for year in {day.year for day in days}:
        _FORGET_YEAR.run(year=year)
