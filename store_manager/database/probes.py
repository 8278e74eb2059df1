"""Probes: a node that did not respond to a statement gets a trivial query again and again, until it responds.

So no request has to find out whether a frozen node is still frozen, and none waits for a node that was only slow.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager.database.failures import DRIVER_ERRORS

if TYPE_CHECKING:
    from store_manager.database.policies import Suspects

PAUSE_S = 0.2
"""The pause after a probe that failed at once. Meanwhile the driver may notice that the node is down."""

PROBE = "SELECT key FROM system.local"


class Prober:
    """Suspects nodes, and probes each until it responds or the driver considers it down."""

    def __init__(self, raw: Any, suspects: Suspects, timeout_s: float) -> None:
        self._raw = raw
        self._suspects = suspects
        self._timeout_s = timeout_s

    def suspect(self, host: Any) -> None:
        """Suspect a node, and start to probe it unless that has begun."""
        if self._suspects.add(host):
            self._raw.submit(self._probe, host)

    def _probe(self, host: Any) -> None:
        probe = SimpleStatement(PROBE, consistency_level=ConsistencyLevel.ONE)
        try:
            future = self._raw.execute_async(probe, host=host, timeout=self._timeout_s)
        except DRIVER_ERRORS:
            self._probe_again(host)
        else:
            future.add_callbacks(
                lambda _: self._suspects.record_probe_response(host), lambda _: self._probe_again(host)
            )

    def _probe_again(self, host: Any) -> None:
        if host.is_up is False:
            self._suspects.clear(host)  # the driver sends it nothing until it is up again
        else:
            self._suspects.record_missed_probe(host)
            self._raw.cluster.scheduler.schedule(PAUSE_S, self._probe, host)
