"""A cluster cut in two: only the side that has a majority sells, and both agree once it is healed."""

from __future__ import annotations

from contextlib import contextmanager
from datetime import timedelta
from typing import TYPE_CHECKING

import pytest
from cassandra import ConsistencyLevel

from store_manager.hosting.lab import network_partitions
from store_manager.services.recovery import recovery
from store_manager.services.stock import balances
from tests.support import audits
from tests.support.hosting import partition_sides
from tests.support.hosting.nodes import talk_to
from tests.support.shop import shops

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.settings import Settings

INITIAL, SOLD = 10, 3
AT_ONCE = timedelta(0)


@contextmanager
def cut(cluster: Cluster, sides_of_it: str) -> Iterator[None]:
    """Cut the cluster in two; whatever happens, it is whole again afterwards."""
    cluster.cut(sides_of_it)
    try:
        yield
    finally:
        cluster.heal()


@pytest.mark.usefixtures("database")
@pytest.mark.skipif(
    network_partitions.missing_requirement() is not None,
    reason=f"a cluster can't be cut in two here: {network_partitions.missing_requirement()}",
)
def test_in_a_cluster_cut_in_two_only_the_majority_sells_and_both_sides_agree_once_it_is_healed(
    three_nodes: Cluster, settings: Settings
) -> None:
    product_id, user_id = shops.new_product(INITIAL).product_id, shops.new_user().user_id
    many, few = three_nodes.node(1), three_nodes.node(3)
    with cut(three_nodes, "1,2/3"):
        assert three_nodes.cut_sides == "1,2/3"
        majority = partition_sides.visit(many, settings, product_id, user_id, wanted=SOLD)
        minority = partition_sides.visit(few, settings, product_id, user_id, wanted=1)
    assert three_nodes.cut_sides is None
    assert majority["sold"] == ["CONFIRMED"] * SOLD
    assert majority["available"] == INITIAL - SOLD
    assert minority["sold"][0] in {"OutcomeUnknown", "DatabaseUnavailable", "Contended", "OrderGivenUp"}
    assert minority["available"] == "DatabaseUnavailable"
    assert minority["available_at_one"] == INITIAL, "what the majority sold has not come through"
    head = f"SELECT reserved FROM {settings.cassandra_keyspace}.stocks WHERE product_id = %s AND kind = 0"
    for node in three_nodes.nodes:
        with talk_to(node.address, level=ConsistencyLevel.QUORUM) as session:
            assert session.execute(head, [product_id]).one().reserved == SOLD, node.address
    # What the minority was asked for is nobody's any more: recovery gives it up, as it does by itself after a while.
    assert all(one.finished for one in recovery.recover(recovery.Limits(AT_ONCE, None)))
    assert audits.find_wrong() == []
    assert balances.get(product_id).available == INITIAL - SOLD
