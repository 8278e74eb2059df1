"""Expired Paxos rows leave the files of a real node, although it compacts them by size tiers."""

import os
import re

from store_manager.hosting.node.clusters import LocalCluster
from store_manager.hosting.run import paxos_compaction
from store_manager.settings import Settings
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.nodes import talk_to
from tests.support.waiting import eventually

KEYSPACE = "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
COLUMNS = "row_key, cf_id, most_recent_commit, most_recent_commit_at, most_recent_commit_version"
READ = f"SELECT {COLUMNS} FROM system.paxos WHERE row_key = %s"
LET_EXPIRE = f"INSERT INTO system.paxos ({COLUMNS}) VALUES (%s, %s, %s, %s, %s) USING TTL 1"
"""This stands for the ten days after which a row expires."""


def test_the_daily_rewrite_removes_expired_rows_from_the_disk_and_keeps_the_others(tmp_path, monkeypatch):
    monkeypatch.setenv("LAB_HOME", str(ROOT / ".lab"))  # for its Java
    monkeypatch.setattr(paxos_compaction, "POLL_S", 0.1)
    cluster = LocalCluster(
        tmp_path, 1, network="127.0.187", owned=True, jar_directory=ROOT / ".lab" / "jars", production_jit=True
    )
    node = cluster.node(1)
    erased, living = os.urandom(24), os.urandom(24)  # compression leaves random bytes as they are

    def read_files():
        try:
            return b"".join(path.read_bytes() for path in node.directory.glob("data/system/paxos-*/*-Data.db"))
        except FileNotFoundError:  # a compaction has just ended
            return read_files()

    def count_switches():
        return node.log_path.read_text().count("Switching local compaction strategy")

    def rewrite():
        before = count_switches()
        with paxos_compaction.scheduled(cluster, Settings()):
            assert eventually(lambda: count_switches() > before, 60)

    cluster.up()
    try:
        with talk_to(node.address) as session:
            session.execute(KEYSPACE)
            session.execute("CREATE TABLE shop.notes (name text PRIMARY KEY, note blob)")
            for name, note in (("erased", erased), ("living", living)):
                session.execute("INSERT INTO shop.notes (name, note) VALUES (%s, %s) IF NOT EXISTS", (name, note))
            rewrite()
            assert re.search("Switching local compaction .* to .*SizeTiered", node.log_path.read_text())
            assert erased in read_files()

            session.execute(LET_EXPIRE, tuple(session.execute(READ, (b"erased",)).one()))
            assert eventually(lambda: not any(row.most_recent_commit for row in session.execute(READ, (b"erased",))))
            rewrite()
            assert eventually(lambda: erased not in read_files())
            assert living in read_files()
    finally:
        cluster.down()
