"""The check of a shop's node, on the files that a real node has left when it was killed."""

import shutil
import subprocess
import sys
from random import Random

import pytest

from store_manager.hosting.node import lifecycle
from store_manager.hosting.node.clusters import LocalCluster
from store_manager.maintenance.node_files import commit_logs, file_checksums, sstables
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.maintenance.node_files.file_checksums import Inventory
from tests.support.database import java_options
from tests.support.hosting import damages
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.nodes import talk_to
from tests.support.waiting import until


def cluster_in(home):
    return LocalCluster(home, 1, network="127.0.93", owned=True, jar_directory=ROOT / ".lab" / "jars")


@pytest.fixture(scope="module")
def killed(tmp_path_factory):
    """A node with five rows in an SSTable and five in the commit log. `outdated` lists SSTables that it has deleted."""
    cluster = cluster_in(tmp_path_factory.mktemp("killed"))
    node = cluster.node(1)
    with java_options.given(*java_options.NO_MBEANS):
        cluster.up()
    try:
        with talk_to(node.address) as session:
            session.execute("CREATE KEYSPACE shop WITH replication={'class':'SimpleStrategy','replication_factor':1}")
            for table in ("orders", "dropped", "emptied"):
                session.execute(f"CREATE TABLE shop.{table} (key int PRIMARY KEY)")
                for key in range(5):
                    session.execute(f"INSERT INTO shop.{table} (key) VALUES ({key})")
            session.execute("DROP TABLE shop.dropped")  # flushes all tables
            until(lambda: len(commit_logs.list_segments(node.directory)) == 2)
            cluster.check_files()
            shutil.copy(node.directory / "inventory", node.directory / "outdated")
            session.execute("TRUNCATE shop.emptied")
            until(lambda: not any(node.directory.glob("data/shop/emptied-*/*.db")))
            for key in (*range(5, 10), 0):
                session.execute(f"INSERT INTO shop.orders (key) VALUES ({key})")
    finally:
        lifecycle.kill(node, cluster.process(node))
    cluster.check_files()
    cluster.check_files()
    return cluster


@pytest.fixture
def node(killed, tmp_path):
    subprocess.run(["cp", "-R", killed.directory, tmp_path], check=True)
    yield cluster_in(tmp_path).node(1).directory
    shutil.rmtree(tmp_path)


def part_of(node, part):
    return next(node.glob(f"data/shop/orders-*/*-{part}"))


def active_segment(node):
    return sorted((node / "commitlog").iterdir())[-2]


@pytest.mark.parametrize("part", ["Data.db", "Index.db", "Statistics.db", "CompressionInfo.db", "segment"])
def test_a_damaged_file_is_named_until_it_is_put_back(node, part):
    path = active_segment(node) if part == "segment" else part_of(node, part)
    sound = path.read_bytes()
    for damage in damages.DAMAGES:
        damage(path, Random(1))
        with pytest.raises(DataDamaged, match=f"{path.name} .* `store-manager setup --restore"):
            Inventory(node).check_before_start()
        path.write_bytes(sound)
        Inventory(node).check_before_start()


@pytest.mark.parametrize("folders", [["data/shop/orders-*"], ["data"], ["commitlog"], ["data", "commitlog"]])
def test_a_lost_folder_is_noticed(node, folders):
    for pattern in folders:
        damages.lose(next(node.glob(pattern)))
    with pytest.raises(DataDamaged, match="is missing"):
        Inventory(node).check_before_start()


def test_what_cassandra_deleted_just_before_a_crash_is_told_from_a_loss(node):
    shutil.copy(node / "outdated", node / "inventory")
    Inventory(node).check_before_start()
    shutil.copy(node / "outdated", node / "inventory")
    damages.empty(part_of(node, "Data.db").parent)
    with pytest.raises(DataDamaged, match="orders"):
        Inventory(node).check_before_start()


def test_a_loss_while_the_node_runs_is_not_forgotten_at_its_stop(node):
    damages.empty(part_of(node, "Data.db").parent)
    with pytest.raises(DataDamaged):
        Inventory(node).update()
    (node / "commitlog" / "CommitLog-7-9999999999999.log").touch()
    with pytest.raises(DataDamaged):
        Inventory(node).check_before_start()


def test_a_large_file_is_read_after_the_start_and_a_large_index_for_a_backup(node, monkeypatch):
    monkeypatch.setattr(file_checksums, "MAX_BYTES_BEFORE_START", 0)
    damages.flip(part_of(node, sstables.INDEX), Random(1))
    inventory = Inventory(node)
    for check in (inventory.check_indexes, lambda: inventory.update(reads_all=True)):
        inventory.findings_path.unlink(missing_ok=True)
        inventory.check_before_start()
        for refusing in (check, inventory.check_before_start):
            with pytest.raises(DataDamaged):
                refusing()


@pytest.mark.parametrize("damage", damages.DAMAGES)
def test_without_an_inventory_the_checksums_of_cassandra_still_count(node, damage):
    damage(node / "inventory", Random(1))
    Inventory(node).check_before_start()
    damage(node / "inventory", Random(1))
    damage(part_of(node, "Data.db"), Random(1))
    with pytest.raises(DataDamaged):
        Inventory(node).check_before_start()


def test_only_the_last_marker_may_be_half_written(node):
    segment = active_segment(node)
    starts = damages.list_sections(segment)
    damages.overwrite(segment, starts[-2] + 4, bytes(4))
    Inventory(node).check_before_start()
    assert damages.list_sections(segment) == starts[:-1]
    damages.overwrite(segment, starts[2], bytes(8))
    with pytest.raises(DataDamaged):
        Inventory(node).check_before_start()


def test_after_a_power_cut_and_with_a_damaged_filter_all_rows_are_back(node, tmp_path):
    damages.cut_power(node)
    damages.overwrite(part_of(node, "Filter.db"), 8, bytes(16))
    cluster = cluster_in(tmp_path)
    with java_options.given(*java_options.NO_MBEANS):
        cluster.up()
    try:
        with talk_to(*cluster.addresses) as session:
            assert all(session.execute(f"SELECT * FROM shop.orders WHERE key = {key}").one() for key in range(10))
    finally:
        cluster.down()
    Inventory(node).check_before_start()


def test_a_shop_needs_no_lab(tmp_path):
    code = "import sys; sys.modules['store_manager.hosting.lab'] = None; from store_manager.cli import setup, run"
    subprocess.run([sys.executable, "-c", f"{code}; run.startup.deployments.choose(1)"], cwd=tmp_path, check=True)
