"""Whether derived data was reset after a clock rollback. Rows may then have dates in the future (ADR 048)."""

from __future__ import annotations

from datetime import datetime, timedelta

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao.caches import StoreCache

_MAX_LEAD = timedelta(minutes=5)
"""Some removals are dated ahead on purpose, by less than this."""

_METADATA_NAME = "clock_set_back_from"
_known: StoreCache[str | None] = StoreCache(lambda: None)


def find_mark() -> str:
    """Return the latest time that the clock went back from, or "". Each reset changes it, while no server runs.

    Consistency: the read level, once a process. Idempotent. Partition: (name).
    """
    if _known.value is None:
        _known.value = metadata_rows.find(_METADATA_NAME) or ""
    return _known.value


def find_latest_date() -> datetime:
    """Return the latest date that a booking may have (naive UTC): now, unless the clock went back.

    Consistency: as `find_mark`. Idempotent. Partition: (name).
    """
    return max(clocks.now(), datetime.fromisoformat(mark)) if (mark := find_mark()) else clocks.now()


def record(latest: datetime) -> None:
    """Record that no write time is in the future any more, although rows may have dates up to `latest` (naive UTC).

    Consistency: the write level. Safe to send again. Partition: (name).
    """
    former = metadata_rows.find(_METADATA_NAME)
    _known.value = (max(latest, datetime.fromisoformat(former) + clocks.TICK) if former else latest).isoformat()
    metadata_rows.record(_METADATA_NAME, _known.value)


def is_left_behind(moment: datetime) -> bool:
    """Tell whether a date (UTC) is in the future only because the clock went back. Its call has ended long ago.

    Consistency: as `find_mark`, and only for a date in the future. Idempotent. Partition: (name).
    """
    moment, now = moment.replace(tzinfo=None), max(clocks.now(), clocks.system_time().replace(tzinfo=None))
    return moment > now + _MAX_LEAD and moment.isoformat() <= find_mark()
