"""A shop's `cluster.json` is written again if it is damaged."""

from random import Random

import pytest

from store_manager.hosting.node.cluster_file import ClusterRecord
from store_manager.hosting.run import local_nodes
from tests.support.hosting.damages import DAMAGES


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_shop_keeps_its_address_and_its_release(tmp_path, monkeypatch, damage):
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    node, path = local_nodes.find_cluster(1, "127.0.64").node(1), tmp_path / "store-1" / "cluster.json"
    node.write_files()
    (node.directory / "data" / "system_schema" / "column_masks-1").mkdir(parents=True)
    for seed in range(20):
        ClusterRecord(1, "127.0.64", 512, cassandra="5.0").write(path)
        damage(path, Random(seed))
        cluster = local_nodes.find_cluster(1)
        assert (cluster.addresses, cluster.release.name) == (["127.0.64.1"], "5.0")
        assert local_nodes.may_have_sales(cluster)
