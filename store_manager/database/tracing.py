"""Which nodes a traced statement was sent to, which one responded, and the id of Cassandra's trace.

Tracing is expensive, so it is only for single statements that somebody wants to see. `store_manager.dao.traces` reads
the traces.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.database.failures import explain

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.database.failures import Failure


@dataclass(frozen=True)
class TracedStatement:
    """A statement that was sent to the coordinators `asked`, in this order.

    `coordinator` is the one that responded, `trace_id` the id of its trace; both are None without a response.
    """

    asked: tuple[str, ...]
    coordinator: str | None
    trace_id: UUID | None
    took_s: float
    failure: Failure | None


def describe(future: Any, took_s: float, error: Exception | None) -> TracedStatement:
    """Return the record of a traced statement from the driver's future."""
    coordinator = future.coordinator_host
    return TracedStatement(
        asked=tuple(dict.fromkeys(str(host.address) for host in future.attempted_hosts)),
        coordinator=str(coordinator.address) if coordinator is not None else None,
        # The last response is the one that counts: what came before it was sent again.
        trace_id=future._query_traces[-1].trace_id if future._query_traces else None,
        took_s=took_s,
        failure=None if error is None else explain(error),
    )
