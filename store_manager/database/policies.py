"""The driver's policies: which nodes a statement is sent to, when it is retried, and when a second node gets it too.

They repeat only statements that are marked as idempotent; `store_manager.database.sessions` sets the mark.
"""

from __future__ import annotations

import math
import random
import threading
import time
from collections import Counter
from typing import TYPE_CHECKING, Any

from cassandra.policies import (
    DCAwareRoundRobinPolicy,
    RetryPolicy,
    SpeculativeExecutionPlan,
    SpeculativeExecutionPolicy,
    TokenAwarePolicy,
)

if TYPE_CHECKING:
    from collections.abc import Iterator

MAX_RETRIES = 2
RECOVERED_SUSPECT_S = 2.0
"""How long a suspect stays last after it has responded to a probe.

A node that is cut off from the other nodes responds to probes, too.
"""


class IdempotentRetryPolicy(RetryPolicy):
    """Retries idempotent statements on another node, at most `MAX_RETRIES` times."""

    def _decide(self, query: Any, retry_num: int) -> tuple[int, None]:
        # Without a query the request prepares a statement, which is harmless to repeat.
        repeatable = query is None or query.is_idempotent
        return (self.RETRY_NEXT_HOST if repeatable and retry_num < MAX_RETRIES else self.RETHROW), None

    def on_read_timeout(self, query: Any, *_: Any, retry_num: int, **__: Any) -> tuple[int, None]:
        """Decide after too few replicas responded to the coordinator of a read."""
        return self._decide(query, retry_num)

    def on_write_timeout(self, query: Any, *_: Any, retry_num: int, **__: Any) -> tuple[int, None]:
        """Decide after too few replicas acknowledged a write to its coordinator."""
        return self._decide(query, retry_num)

    def on_unavailable(self, query: Any, *_: Any, retry_num: int, **__: Any) -> tuple[int, None]:
        """Decide after the coordinator considered too few replicas up."""
        return self._decide(query, retry_num)

    def on_request_error(self, query: Any, *_: Any, retry_num: int, **__: Any) -> tuple[int, None]:
        """Decide after the connection broke or the coordinator failed."""
        return self._decide(query, retry_num)


MAX_EXTRA_NODES = 2
"""How many more nodes may get a statement if the first one does not respond."""

MAX_MISSED_PROBES = 3
"""After this many missed probes in a row a node counts as unreachable. A node that is only slow would respond."""

HANGING_AFTER_S = 0.25
"""A node that takes longer to respond to a probe may hang."""

BUDGET_PER_STATEMENT, MAX_BUDGET = 0.1, 50.0
"""Each statement adds so much to the budget, up to the maximum; each speculative execution costs 1."""

MAX_DELAY_FACTOR = 3
"""The longest wait for a node, as a multiple of the configured delay."""


class BudgetedSpeculation(SpeculativeExecutionPolicy):
    """Speculative execution with a budget: sends an idempotent statement to a second node, then a third.

    When every node is slow, this would add load and make them slower, and copies of a conditional write would even
    block each other. So the policy waits longer for a node that responds to other statements, because it is only slow.
    And it stops once the budget is used up, except for a node that has not responded at all for long.
    """

    def __init__(self, delay_s: float) -> None:
        self.delay_s = delay_s
        self._budget = MAX_BUDGET
        self._lock = threading.Lock()

    def new_plan(self, _keyspace: str | None, _statement: Any) -> SpeculativeExecutionPlan:
        """Return the plan for one statement."""
        self._add(BUDGET_PER_STATEMENT)
        return _Plan(self)

    @property
    def has_budget(self) -> bool:
        """Whether another speculative execution is allowed."""
        return self._budget >= 1

    def spend(self) -> None:
        """Pay for a speculative execution."""
        self._add(-1)

    def _add(self, amount: float) -> None:
        with self._lock:
            self._budget = min(MAX_BUDGET, max(0.0, self._budget + amount))


class _Plan(SpeculativeExecutionPlan):
    """The speculative executions of one statement.

    The driver asks for the next delay when it sends the statement, and again whenever the delay is over.
    """

    def __init__(self, policy: BudgetedSpeculation) -> None:
        self._policy = policy
        self._asked = 0
        self._sent_s = 0.0
        self._rest_s = 0.0

    def next_execution(self, _host: Any) -> float:
        """Return after how many seconds the next node gets the statement, -1 for never."""
        delay_s = self._rest_s or self._policy.delay_s
        if not self._rest_s:
            if self._asked:
                self._policy.spend()
            self._asked += 1
            self._sent_s = time.monotonic()
        return delay_s if self._asked <= MAX_EXTRA_NODES else -1

    def extends_wait(self, silence_s: float) -> bool:
        """Return whether to wait longer for the current node, which has not responded at all for `silence_s`."""
        delay_s, waited_s = self._policy.delay_s, time.monotonic() - self._sent_s
        if self._policy.has_budget:
            rest_s = min(delay_s - silence_s, MAX_DELAY_FACTOR * delay_s - waited_s)
        else:
            rest_s = MAX_DELAY_FACTOR * delay_s - min(silence_s, waited_s)
        self._rest_s = max(0.0, rest_s)
        return self._rest_s > 0


class LastResponses:
    """When each node last responded to a statement for which it needed other nodes.

    A node that does so is neither down nor cut off, only slow.
    """

    def __init__(self) -> None:
        self._last_s: dict[Any, float] = {}

    def record(self, host: Any) -> None:
        """Record that this node responds now."""
        self._last_s[host] = time.monotonic()

    def silence_s(self, host: Any) -> float:
        """Return for how many seconds this node has not responded."""
        return time.monotonic() - self._last_s.get(host, -math.inf)


class Suspects:
    """The nodes that lately failed to respond to a statement: they may be frozen, or cut off from the other nodes.

    Suspects are asked last, and probed (`store_manager.database.probes`). A suspect is *silent* once it has missed
    several probes in a row. It is only *slow* if it has responded to other statements since.
    """

    def __init__(self) -> None:
        self.last_responses = LastResponses()
        self._since_s: dict[Any, float] = {}
        self._until_s: dict[Any, float] = {}
        self._probed_since_s: dict[Any, float] = {}
        self._missed_probes: Counter[Any] = Counter()
        self._lock = threading.Lock()

    def add(self, host: Any) -> bool:
        """Suspect this node from now on; return whether to start probing it, because it is not probed already."""
        with self._lock:
            is_probed = self._until_s.get(host) == math.inf
            self._since_s[host] = time.monotonic()  # before `_until_s`, because readers don't take the lock
            if not is_probed:
                self._probed_since_s[host] = self._since_s[host]
            self._until_s[host] = math.inf
            return not is_probed

    def record_missed_probe(self, host: Any) -> None:
        """Count a probe that this node did not respond to."""
        with self._lock:
            self._missed_probes[host] += 1

    def record_probe_response(self, host: Any) -> None:
        """Suspect this node only for a moment more, because it responded to a probe."""
        with self._lock:
            del self._missed_probes[host]
            self._until_s[host] = time.monotonic() + RECOVERED_SUSPECT_S

    def clear(self, host: Any) -> None:
        """Suspect this node no longer."""
        with self._lock:
            del self._missed_probes[host]
            self._until_s.pop(host, None)

    def __len__(self) -> int:
        return len(self._until_s)

    def is_silent(self, host: Any) -> bool:
        """Return whether this node does not respond to probes either."""
        return bool(self._missed_probes) and self._missed_probes[host] >= MAX_MISSED_PROBES

    def may_hang(self, host: Any) -> bool:
        """Return whether this node is late with the response to a probe. That is known seconds before `is_silent`."""
        return self._until_s.get(host) == math.inf and time.monotonic() - self._probed_since_s[host] > HANGING_AFTER_S

    def is_slow(self, host: Any) -> bool:
        """Return whether this suspect has responded to other statements since it became one."""
        return not self.is_silent(host) and self.last_responses.silence_s(host) < time.monotonic() - self._since_s[host]

    def __contains__(self, host: Any) -> bool:
        return self._until_s.get(host, 0.0) > time.monotonic()


class ReplicaPolicy(TokenAwarePolicy):
    """Asks the replicas in the local data centre first, then the other nodes, and suspects last.

    With `spread` the replicas are shuffled; otherwise their order is fixed. A slow suspect keeps its position if
    another replica is suspected or down, too: otherwise the remaining node would get the work of all, and become the
    slowest.
    """

    def __init__(self, datacenter: str, suspects: Suspects, *, spread: bool) -> None:
        super().__init__(DCAwareRoundRobinPolicy(datacenter))
        self._datacenter = datacenter
        self._suspects = suspects
        self._spread = spread

    def make_query_plan(self, working_keyspace: str | None = None, query: Any = None) -> Iterator[Any]:
        """Yield the nodes to ask, in order."""
        replicas = self._find_replicas(working_keyspace, query)
        up = [host for host in replicas if host.is_up]
        others = self._child_policy.make_query_plan(working_keyspace, query)
        if not self._suspects:  # nearly always
            yield from up
            yield from (host for host in others if host not in up)
            return
        plan = up + [host for host in others if host not in up]
        suspects = [host for host in plan if host in self._suspects]
        unreliable = [host for host in replicas or plan if host in suspects or not host.is_up]
        tolerated = [host for host in suspects if len(unreliable) > 1 and self._suspects.is_slow(host)]
        yield from sorted(plan, key=lambda host: host in suspects and host not in tolerated)

    def _find_replicas(self, working_keyspace: str | None, query: Any) -> list[Any]:
        if query is None or query.routing_key is None:
            return []
        keyspace = query.keyspace or working_keyspace
        found = self._cluster_metadata.get_replicas(keyspace, query.routing_key)
        # Shuffle a copy: all policies share the driver's list, and some need a fixed order.
        replicas = [host for host in found if host.datacenter == self._datacenter]
        if self._spread:
            random.shuffle(replicas)
        return replicas
