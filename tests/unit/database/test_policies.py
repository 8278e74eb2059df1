"""Which node is asked, in which order, and what is sent again."""

from __future__ import annotations

import math
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

import pytest
from cassandra.policies import HostDistance, RetryPolicy, WriteType

from store_manager.database import policies
from store_manager.database.policies import (
    MAX_RETRIES,
    BudgetedSpeculation,
    IdempotentRetryPolicy,
    ReplicaPolicy,
    Suspects,
)

READ_TIMEOUT = {"consistency": 6, "required_responses": 2, "received_responses": 2, "data_retrieved": False}
WRITE_TIMEOUT = {
    "consistency": 6,
    "write_type": WriteType.BATCH_LOG,
    "required_responses": 2,
    "received_responses": 1,
}
UNAVAILABLE = {"consistency": 6, "required_replicas": 2, "alive_replicas": 1}


def decide(method: str, query: Any, retry_num: int) -> int:
    """Call the policy as the driver does."""
    policy = IdempotentRetryPolicy()
    if method == "on_request_error":
        decision, consistency = policy.on_request_error(query, 6, error=OSError(), retry_num=retry_num)
    else:
        info = {"on_read_timeout": READ_TIMEOUT, "on_write_timeout": WRITE_TIMEOUT, "on_unavailable": UNAVAILABLE}
        decision, consistency = getattr(policy, method)(query, retry_num=retry_num, **info[method])
    assert consistency is None
    return decision


METHODS = ["on_read_timeout", "on_write_timeout", "on_unavailable", "on_request_error"]


@pytest.mark.parametrize("method", METHODS)
def test_what_is_not_idempotent_is_never_sent_again(method: str) -> None:
    assert decide(method, SimpleNamespace(is_idempotent=False), 0) == RetryPolicy.RETHROW


@pytest.mark.parametrize("method", METHODS)
def test_what_is_idempotent_goes_to_the_next_node_twice(method: str) -> None:
    statement = SimpleNamespace(is_idempotent=True)
    decisions = [decide(method, statement, retry_num) for retry_num in range(MAX_RETRIES + 1)]
    assert decisions == [RetryPolicy.RETRY_NEXT_HOST, RetryPolicy.RETRY_NEXT_HOST, RetryPolicy.RETHROW]


def test_preparing_may_go_to_the_next_node() -> None:
    assert decide("on_request_error", None, 0) == RetryPolicy.RETRY_NEXT_HOST


HANGING, SLOW = math.inf, 0.0
"""For how long the nodes that are asked have answered nobody."""


def further(policy: BudgetedSpeculation, clock: list[float], silence_s: float) -> list[float]:
    """Ask as the driver does, whenever the time is over that it was told; return when a further node was sent to."""
    found: list[float] = []
    began_s, statement_plan = clock[0], policy.new_plan("ks", None)
    while (delay_s := statement_plan.next_execution(None)) >= 0 and clock[0] + delay_s < began_s + 2:
        clock[0] += delay_s
        if not statement_plan.extends_wait(silence_s):
            found.append(round(clock[0] - began_s, 3))
    return found


def spend_all(policy: BudgetedSpeculation, clock: list[float]) -> None:
    for _ in range(100):
        further(policy, clock, SLOW)


def test_a_statement_leaves_nodes_that_hang_after_the_delay_and_slow_ones_after_three(clock: list[float]) -> None:
    assert further(BudgetedSpeculation(0.25), clock, HANGING) == [0.25, 0.5]
    assert further(BudgetedSpeculation(0.25), clock, SLOW) == [0.75, 1.5]


def test_when_everything_is_slow_only_a_part_of_the_statements_goes_to_further_nodes(clock: list[float]) -> None:
    policy = BudgetedSpeculation(0.25)
    spend_all(policy, clock)
    sent = sum(len(further(policy, clock, SLOW)) for _ in range(1000))
    assert 90 <= sent <= 110


def test_a_node_that_hangs_is_left_also_when_everything_was_slow_before(clock: list[float]) -> None:
    policy = BudgetedSpeculation(0.25)
    spend_all(policy, clock)
    left = [further(policy, clock, HANGING) for _ in range(100)]
    assert all(len(times) == 2 and times[0] <= 0.75 for times in left)


def test_statements_that_are_answered_in_time_earn_what_others_need(clock: list[float]) -> None:
    policy = BudgetedSpeculation(0.25)
    spend_all(policy, clock)
    for _ in range(1000):
        policy.new_plan("ks", None).next_execution(None)
    assert sum(len(further(policy, clock, SLOW)) for _ in range(20)) == 40


@dataclass(eq=False)
class Node:
    """Stands for a host of the driver."""

    name: str
    datacenter: str = "dc1"
    is_up: bool = True


class Ring:
    """Stands for the driver's metadata: one list of replicas, shared by all that ask, as in the driver."""

    def __init__(self, hosts: list[Node], replicas: list[Node]) -> None:
        self.hosts = hosts
        self.replicas = replicas
        self.metadata = self

    def get_replicas(self, _keyspace: str, _key: bytes) -> list[Node]:
        return self.replicas


@pytest.fixture
def ring() -> Ring:
    hosts = [Node(name) for name in "abcde"]
    return Ring(hosts, hosts[:3])


def make_policy(ring: Ring, suspects: Suspects, *, spread: bool) -> ReplicaPolicy:
    policy = ReplicaPolicy("dc1", suspects, spread=spread)
    policy.populate(ring, ring.hosts)
    return policy


def plan(policy: ReplicaPolicy, routing_key: bytes | None = b"key") -> str:
    query = SimpleNamespace(routing_key=routing_key, keyspace="ks")
    return "".join(host.name for host in policy.make_query_plan(None, query))


def test_a_fixed_order_asks_the_replicas_in_their_order_every_time(ring: Ring) -> None:
    policy = make_policy(ring, Suspects(), spread=False)
    assert {plan(policy)[:3] for _ in range(20)} == {"abc"}


def test_spreading_asks_each_replica_first_at_times_and_others_only_after_them(ring: Ring) -> None:
    policy = make_policy(ring, Suspects(), spread=True)
    plans = [plan(policy) for _ in range(200)]
    assert {one[0] for one in plans} == set("abc")
    assert {"".join(sorted(one[:3])) for one in plans} == {"abc"}
    assert all(sorted(one) == list("abcde") for one in plans)


def test_spreading_leaves_the_fixed_order_of_others_alone(ring: Ring) -> None:
    fixed, spreading = (make_policy(ring, Suspects(), spread=spread) for spread in (False, True))
    for _ in range(50):
        plan(spreading)
        assert plan(fixed)[:3] == "abc"


def test_a_suspect_is_asked_last_until_it_has_answered_and_for_a_moment_more(ring: Ring, clock: list[float]) -> None:
    suspects = Suspects()
    policy = make_policy(ring, suspects, spread=False)
    assert suspects.add(ring.hosts[0])
    assert not suspects.add(ring.hosts[0]), "it is suspected already"
    clock[0] += 1000
    assert plan(policy)[:2] == "bc"
    assert plan(policy)[-1] == "a"
    suspects.record_probe_response(ring.hosts[0])
    assert plan(policy)[-1] == "a"
    clock[0] += policies.RECOVERED_SUSPECT_S
    assert plan(policy)[:3] == "abc"


@pytest.mark.parametrize(
    ("suspected", "answering", "down", "first"),
    [
        pytest.param("a", "a", "", "bca", id="one that is slow is asked last"),
        pytest.param("ab", "ab", "", "abc", id="when several are slow, none has to do the work of all"),
        pytest.param("ab", "b", "", "bca", id="one hangs: then one that is slow is needed"),
        pytest.param("b", "b", "a", "bc", id="one is down: then one that is slow is needed"),
        pytest.param("ab", "", "", "cab", id="two hang"),
    ],
)
def test_of_several_suspects_those_that_answer_others_meanwhile_keep_their_place(
    ring: Ring, clock: list[float], suspected: str, answering: str, down: str, first: str
) -> None:
    suspects = Suspects()
    for host in ring.hosts:
        suspects.last_responses.record(host)
    clock[0] += 1
    for host in ring.hosts:
        if host.name in suspected:
            suspects.add(host)
    clock[0] += 1
    for host in ring.hosts:
        if host.name in answering:
            suspects.last_responses.record(host)
    policy = make_policy(ring, suspects, spread=False)
    for host in ring.hosts:
        if host.name in down:
            host.is_up = False
            policy.on_down(host)
    order = [name for name in plan(policy) if name in "abc"]
    assert "".join(order) == first


def test_a_replica_that_is_down_is_left_out(ring: Ring) -> None:
    policy = make_policy(ring, Suspects(), spread=False)
    ring.hosts[0].is_up = False
    policy.on_down(ring.hosts[0])
    assert "a" not in plan(policy)


def test_nodes_of_another_data_centre_are_not_asked(ring: Ring) -> None:
    ring.hosts[1].datacenter = ring.hosts[4].datacenter = "dc2"
    policy = make_policy(ring, Suspects(), spread=False)
    assert sorted(plan(policy)) == list("acd")
    assert policy.distance(ring.hosts[4]) == HostDistance.IGNORED


def test_without_a_routing_key_every_node_is_asked_in_turn(ring: Ring) -> None:
    policy = make_policy(ring, Suspects(), spread=False)
    assert {plan(policy, routing_key=None)[0] for _ in range(10)} == set("abcde")
