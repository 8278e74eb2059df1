"""Which replicas of a row can be reached, as far as this process knows.

It combines what the driver knows (a broken connection, a failed heartbeat) with the missed probes. That is faster
than the failure detection of the nodes, and may be wrong. So it decides only how long to wait for a response and what
an error says; `CircuitBreaker` decides whether to ask at all.
"""

from __future__ import annotations

import math
import threading
import time
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.database.levels import required_replicas

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.database.policies import Suspects

MAX_FAILURES = 16
"""After this many failed statements the circuit breaker opens, and refuses the others."""

TRIAL_INTERVAL_S = 0.25
"""An open circuit breaker lets one statement through in each interval, as a trial."""

RESET_AFTER_S = 5.0
"""Without a failure for this long, the circuit breaker closes."""

MAX_UNNOTICED_S = 45.0
"""For how long other nodes may consider a failed node up: usually 18 s, and twice that soon after its start."""


@dataclass(frozen=True)
class Shortage:
    """Fewer replicas can be reached than a statement requires.

    `is_certain` is false if the statement may concern only rows whose replicas can be reached.
    """

    required: int
    alive: int
    is_certain: bool = True


class CircuitBreaker:
    """Refuses statements that too few replicas can serve, once several of them have failed.

    A statement that can't be served occupies a thread of its coordinator for seconds, long after the caller has given
    up, and a coordinator without free threads serves nobody. Statements without a certain shortage always pass.
    """

    def __init__(self) -> None:
        self._failures = 0
        self._failed_s = self._next_trial_s = -math.inf
        self._lock = threading.Lock()

    def allows(self, shortage: Shortage | None) -> bool:
        """Return whether to send a statement with this shortage."""
        if not _is_certain(shortage):
            return True
        with self._lock:
            now_s = time.monotonic()
            if now_s > self._failed_s + RESET_AFTER_S:
                self._failures = 0
            if self._failures < MAX_FAILURES:
                return True
            if now_s < self._next_trial_s:
                return False
            self._next_trial_s = now_s + TRIAL_INTERVAL_S
            return True

    def record_failure(self, shortage: Shortage | None) -> None:
        """Record that a statement with this shortage got no response."""
        if not _is_certain(shortage):
            return
        with self._lock:
            self._failures += 1
            self._failed_s = time.monotonic()
            self._next_trial_s = self._failed_s + TRIAL_INTERVAL_S

    def record_success(self, shortage: Shortage | None) -> None:
        """Record that a statement with this shortage got a response: the shortage is over, or was wrong."""
        if _is_certain(shortage):
            with self._lock:
                self._failures = 0


def _is_certain(shortage: Shortage | None) -> bool:
    return shortage is not None and shortage.is_certain


class Replicas:
    """The replicas of each row in one data centre, and which of them can be reached now."""

    def __init__(self, metadata: Any, datacenter: str, suspects: Suspects) -> None:
        self._metadata = metadata
        self._datacenter = datacenter
        self._suspects = suspects
        self._failed_s: dict[Any, float] = {}

    def find_shortage(self, keyspace: str | None, routing_key: bytes | None, level: int) -> Shortage | None:
        """Return the shortage of replicas for a statement at this level, or None.

        Without a routing key the statement may concern several rows; then it is the shortage of the worst one.
        """
        hosts = self._local(self._metadata.all_hosts())
        reachable = list(filter(self._is_reachable, hosts))
        factor = None if len(reachable) == len(hosts) else self.factor_of(keyspace)
        if factor is None:
            return None  # nearly always, because all nodes can be reached
        alive, has_other_nodes = len(reachable), factor < len(hosts)
        if has_other_nodes:
            alive = min(self._count_reachable(keyspace, routing_key))
        required = required_replicas(level, factor)
        if alive >= required:
            return None
        return Shortage(required, alive, is_certain=not has_other_nodes or routing_key is not None)

    def can_spare_several(self, keyspace: str | None, level: int) -> bool:
        """Return whether a statement at this level can do without more than one replica."""
        factor = self.factor_of(keyspace) or 0
        return factor - required_replicas(level, factor) > 1

    def have_several_just_failed(self) -> bool:
        """Return whether more than one node is down or may hang, and the other nodes may not have noticed yet."""
        now_s, hosts = time.monotonic(), self._local(self._metadata.all_hosts())
        failed = [host for host in hosts if host.is_up is False or self._suspects.may_hang(host)]
        self._failed_s = {host: self._failed_s.get(host, now_s) for host in failed}
        return sum(now_s - failed_s < MAX_UNNOTICED_S for failed_s in self._failed_s.values()) > 1

    def list_quiet(self, seconds: float) -> list[Any]:
        """Return the nodes that count as up, but have responded to no statement for so long."""
        hosts = self._local(self._metadata.all_hosts())
        return [host for host in hosts if host.is_up and self._suspects.last_responses.silence_s(host) >= seconds]

    def _count_reachable(self, keyspace: str | None, routing_key: bytes | None = None) -> list[int]:
        """Return the number of reachable replicas of the row with this routing key, or of each token range."""
        ring = self._metadata.token_map
        if routing_key is not None:
            found = [self._metadata.get_replicas(keyspace, routing_key)]
        else:
            found = [ring.get_replicas(keyspace, token) for token in ring.ring]
        return [sum(map(self._is_reachable, self._local(replicas))) for replicas in found]

    def count_ranges(self, keyspace: str, level: int) -> tuple[int, int]:
        """Return how many token ranges have enough reachable replicas for this level, and how many exist.

        Both are 0 before the keyspace is known.
        """
        factor = self.factor_of(keyspace)
        if self._metadata.token_map is None or factor is None:
            return 0, 0
        required = required_replicas(level, factor)
        reachable = self._count_reachable(keyspace)
        return sum(alive >= required for alive in reachable), len(reachable)

    def factor_of(self, keyspace: str | None) -> int | None:
        """Return the keyspace's replication factor in the data centre, or None if it is not known."""
        known = self._metadata.keyspaces.get(keyspace)
        factors = getattr(known.replication_strategy, "dc_replication_factors", {}) if known else {}
        factor = factors.get(self._datacenter)
        return None if factor is None else int(factor)

    def _local(self, hosts: Iterable[Any]) -> list[Any]:
        return [host for host in hosts if host.datacenter == self._datacenter]

    def _is_reachable(self, host: Any) -> bool:
        return host.is_up is not False and not self._suspects.is_silent(host)
