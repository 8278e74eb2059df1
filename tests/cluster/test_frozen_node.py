"""One of three nodes hangs: it closes no connection and answers nothing, which is harder to notice than a dead one."""

from __future__ import annotations

from contextlib import closing
from typing import TYPE_CHECKING

import pytest

from store_manager.database.connections import open_database
from tests.support.database.cassandra_fixtures import with_hosts
from tests.support.database.probe_rows import KEYS, readers, settle
from tests.support.hosting.nodes import states
from tests.support.waiting import until

if TYPE_CHECKING:
    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.settings import Settings

FROZEN = 3


def test_a_server_that_starts_while_a_node_hangs_uses_that_node_later(
    settings: Settings, three_nodes: Cluster, database: Database
) -> None:
    """The node thaws before the others declare it down, so no event tells the driver to try it again."""
    three_nodes.freeze(FROZEN)
    try:
        started = open_database(with_hosts(settings, three_nodes.node(1).address))
    finally:
        three_nodes.thaw(FROZEN)
    with closing(started):
        until(lambda: started.health().warnings == database.health().warnings == [], "all nodes respond")


@pytest.fixture(scope="module")
def frozen(three_nodes: Cluster) -> int:
    """The number of a node that hangs from now on."""
    three_nodes.freeze(FROZEN)
    return FROZEN


def test_a_node_that_freezes_costs_no_read_and_leaves_no_write_undecided(
    request: pytest.FixtureRequest, database: Database
) -> None:
    with readers() as failures:
        request.getfixturevalue("frozen")
        for key in KEYS:
            settle(key)
        until(lambda: not database.health().nodes[FROZEN - 1].up, "it is known to be away")
    assert failures == []


@pytest.mark.usefixtures("frozen")
def test_the_others_see_a_frozen_node_as_down(three_nodes: Cluster) -> None:
    until(lambda: states(three_nodes) == [("running", "UN"), ("running", "UN"), ("frozen", "DN")])


@pytest.fixture(scope="module")
def thawed(three_nodes: Cluster, frozen: int) -> None:
    three_nodes.thaw(frozen)


@pytest.mark.usefixtures("frozen")
def test_a_node_that_thaws_costs_no_read_and_is_up_again(
    request: pytest.FixtureRequest, three_nodes: Cluster, database: Database
) -> None:
    with readers() as failures:
        request.getfixturevalue("thawed")
        until(lambda: states(three_nodes) == [("running", "UN")] * 3)
        until(lambda: database.health().warnings == [], "the node is found again")
    assert failures == []
