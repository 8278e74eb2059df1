"""The traces that Cassandra keeps of single statements.

Cassandra writes them in the background, partly after it has responded to the statement, and deletes them after a day.
These statements are not prepared at the start, so that the service can run without the permission to read traces.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra import ConsistencyLevel

from store_manager.database.queries import param, prepare
from store_manager.models.traces import TraceEvent, TraceSession

if TYPE_CHECKING:
    from uuid import UUID

MAX_EVENTS = 1000

_FIND_SESSION = prepare(TraceSession.objects.filter(session_id=param()), at_start=False)
_LIST_EVENTS = prepare(TraceEvent.objects.filter(session_id=param()).limit(MAX_EVENTS), at_start=False)


def find_session(session_id: UUID) -> TraceSession | None:
    """Return the summary of a traced statement, or None if it is not written yet.

    Consistency: ONE, so that traces can be read while nodes are down. Idempotent. Partition: (session_id).
    """
    return _FIND_SESSION.one(session_id=session_id, level=ConsistencyLevel.ONE)


def list_events(session_id: UUID) -> list[TraceEvent]:
    """Return the events written so far for a traced statement, by the nodes' clocks, `MAX_EVENTS` at most.

    Consistency: ONE, so events may be missing that another replica has. Idempotent. Partition: (session_id).
    """
    return _LIST_EVENTS.all(session_id=session_id, level=ConsistencyLevel.ONE)
