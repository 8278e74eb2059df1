"""What the store says about its own node."""

from pathlib import Path
from unittest.mock import Mock

from store_manager.errors import NodeError
from store_manager.hosting.node import java, java_package
from store_manager.hosting.run import paxos_compaction
from store_manager.hosting.system import background_tasks
from store_manager.settings import Settings
from tests.support.warnings import produces


@produces("Java can't be downloaded. Until then, Cassandra runs on /old/java.")
def a_java_that_can_t_be_renewed(monkeypatch):
    monkeypatch.setattr(java, "_find_best", Mock(return_value=Path("/old/java")))
    monkeypatch.setattr(java, "_is_as_good", Mock(return_value=False))
    monkeypatch.setattr(java_package, "find_pinned", Mock())
    monkeypatch.setattr(java_package, "fetch", Mock(side_effect=NodeError("Java can't be downloaded.")))
    java.provide(Path("jars"))


@produces("Erased data stay on the disk until the next attempt, in an hour: No process can be started")
def a_paxos_table_that_is_not_rewritten(monkeypatch):
    monkeypatch.setattr(background_tasks, "running", Mock(side_effect=OSError("No process can be started")))
    paxos_compaction._await_task(paxos_compaction.rewrite, 0, Settings(), Mock())
