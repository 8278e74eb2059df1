"""Nodes as tests look at them: each by itself, and all as they say that they are."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

from cassandra import ConsistencyLevel
from cassandra.cluster import EXEC_PROFILE_DEFAULT, ExecutionProfile, Session
from cassandra.cluster import Cluster as Driver
from cassandra.policies import WhiteListRoundRobinPolicy

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.lab.clusters import Cluster


@contextmanager
def talk_to(*addresses: str, level: int = ConsistencyLevel.LOCAL_ONE, timeout_s: float = 10) -> Iterator[Session]:
    """A session that talks to these nodes only."""
    profile = ExecutionProfile(WhiteListRoundRobinPolicy(addresses), consistency_level=level, request_timeout=timeout_s)
    driver = Driver(
        addresses, execution_profiles={EXEC_PROFILE_DEFAULT: profile}, protocol_version=5, connect_timeout=timeout_s
    )
    try:
        yield driver.connect()
    finally:
        driver.shutdown()


def states(cluster: Cluster) -> list[tuple[str, str]]:
    return [(node.process, node.gossip) for node in cluster.status()]
