"""Warns when a repair of the cluster is overdue: deleted rows may reappear, and the state of Paxos grows.

The repairs themselves are run by `store_manager.maintenance.cluster`, which the service does not need.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import repairs as repair_rows

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.database.keyspace_ages import KeyspaceAge

FULL, PAXOS = "full", "paxos"
_ADVICE = (
    "Run `store-manager cluster repair{paxos}`; without Java, run `nodetool repair -full -pr{only}` on each node, then "
    "`store-manager cluster note-repair{paxos} --began` with the time when the first one began"
)


def find_overdue(age: KeyspaceAge | None, replication_factor: int, *, percent: int, paxos_hours: int) -> list[str]:
    """Return a warning for each overdue repair: a full one, and one of the Paxos state. Raises `DatabaseUnavailable`.

    A full repair is overdue after `percent` of `gc_grace_seconds`, one of Paxos after `paxos_hours`; 0 is never. A
    keyspace with one replica of each row needs no repair.
    """
    if age is None or replication_factor == 1 or percent == paxos_hours == 0:
        return []
    full, paxos, now = _find_last_start(FULL), _find_last_start(PAXOS), clocks.now()
    # A full repair also repairs the state of Paxos.
    latest = max((started_at for started_at in (full, paxos) if started_at), default=None)
    found = describe_overdue_full(age, full, percent, now), describe_overdue_paxos(age, latest, paxos_hours, now)
    return [warning for warning in found if warning]


def describe_overdue_full(age: KeyspaceAge, repaired_at: datetime | None, percent: int, now: datetime) -> str | None:
    """Return a warning if the last full repair, begun at `repaired_at`, is too long ago; 0 percent never warns."""
    elapsed = now - (repaired_at or age.created_at)
    if percent == 0 or elapsed < age.gc_grace * percent / 100:
        return None
    return (
        f"{_describe_last('full', repaired_at)} {_format_time(elapsed)} ago, more than {percent} % of gc_grace_seconds "
        f"({_format_time(age.gc_grace)}): deleted rows may reappear. {_ADVICE.format(paxos='', only='')}"
    )


def describe_overdue_paxos(age: KeyspaceAge, repaired_at: datetime | None, hours: int, now: datetime) -> str | None:
    """Return a warning if the last Paxos repair, begun at `repaired_at`, is too long ago; 0 hours never warns."""
    elapsed = now - (repaired_at or age.created_at)
    if hours == 0 or elapsed < timedelta(hours=hours):
        return None
    return (
        f"{_describe_last('Paxos', repaired_at)} {_format_time(elapsed)} ago, more than PAXOS_REPAIR_ALARM_HOURS "
        f"({hours}): the nodes keep the state of every conditional write, and `system.paxos` grows. "
        f"{_ADVICE.format(paxos=' --paxos', only=' --paxos-only')}"
    )


def _describe_last(kind: str, repaired_at: datetime | None) -> str:
    return f"The last {kind} repair began" if repaired_at else f"No {kind} repair since the keyspace was created"


def _find_last_start(kind: str) -> datetime | None:
    last = repair_rows.find_repair(kind)
    return last.started_at if last else None


def _format_time(time: timedelta) -> str:
    days = time.total_seconds() / 86_400
    return f"{days:.1f} days" if days >= 1 else f"{time.total_seconds() / 3600:.1f} hours"
