"""Lets a shop's node compact `system.paxos` by size tiers, and rewrites that table once a day.

The table has a copy of the last conditional write to each partition, for ten days. By default, Cassandra rewrites all
of it after each flush. Size tiers save that work, but a large old file may then wait for months, with the expired rows
of erased customers in it. So the daily rewrite removes each row within a day after it has expired.
The same task then lets `erased_files` clear the store's own tables.

CQL can't change this table, and the node forgets the change when it stops. So it is repeated for each new process.
"""

from __future__ import annotations

import threading
from contextlib import closing, contextmanager
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.database import connections
from store_manager.hosting.system import background_tasks
from store_manager.maintenance import erased_files
from store_manager.maintenance.cluster import management
from store_manager.utils import journald

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from datetime import datetime

    from store_manager.hosting.node.clusters import LocalCluster
    from store_manager.settings import Settings

KEYSPACE, TABLE = "system", "paxos"
SIZE_TIERS = {"class": "SizeTieredCompactionStrategy", "min_sstable_size": str(2**20)}

REWRITE_EVERY = timedelta(days=1)
RETRY_AFTER = timedelta(hours=1)
POLL_S = 30.0
"""A node has run for this long before its first rewrite, because its start needs the processors."""


@dataclass(frozen=True)
class Attempt:
    """An attempt to rewrite the table, for the node's process `pid`."""

    pid: int
    began_at: datetime
    has_succeeded: bool


def is_due(last: Attempt | None, pid: int, now: datetime) -> bool:
    """Tell whether the table is rewritten now. A clock that has gone back does not put that off."""
    if last is None or last.pid != pid:
        return True
    pause = REWRITE_EVERY if last.has_succeeded else RETRY_AFTER
    return not last.began_at <= now < last.began_at + pause


@contextmanager
def scheduled(cluster: LocalCluster, settings: Settings) -> Iterator[None]:
    """Look after the table of the cluster's only node while the block runs."""
    stopping = threading.Event()
    thread = threading.Thread(target=_rewrite_when_due, args=(cluster, settings, stopping), name="paxos", daemon=True)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()


def _rewrite_when_due(cluster: LocalCluster, settings: Settings, stopping: threading.Event) -> None:
    node = cluster.node(1)
    last: Attempt | None = None
    while True:
        process = cluster.process(node)
        if stopping.wait(POLL_S):
            return
        now = clocks.system_time()
        if process and process.is_running() and is_due(last, process.pid, now):
            has_succeeded = all(_await_task(one, node.jmx_port, settings, stopping) for one in (rewrite, purge_erased))
            last = Attempt(process.pid, now, has_succeeded)


def _await_task(work: Callable[..., None], jmx_port: int, settings: Settings, stopping: threading.Event) -> bool:
    """Run `work` in a child process, because Java would stay in this one. Tell whether it has succeeded."""
    try:
        with background_tasks.running(work, settings, jmx_port, log_level="ERROR") as task:
            while not task.has_ended():
                if stopping.wait(1):
                    return False
        failure = task.failure
    except OSError as error:
        failure = str(error)
    if failure:
        journald.say(f"Erased data stay on the disk until the next attempt, in an hour: {failure}")
    return not failure


def rewrite(_settings: Settings, _report: Callable[[float], None], jmx_port: int) -> None:
    """Remove the expired rows from the table's files, and then set size tiers. Raises ManagementError."""
    endpoint = management.Endpoint("127.0.0.1", jmx_port)
    with management.connect([endpoint], timeout_s=management.WORK_TIMEOUT_S) as [node]:
        node.flush(KEYSPACE, TABLE)
        node.compact(KEYSPACE, TABLE)
        node.set_compaction(KEYSPACE, TABLE, SIZE_TIERS)


def purge_erased(settings: Settings, _report: Callable[[float], None], jmx_port: int) -> None:
    """Remove erased customers from the node's files, if that is due. Raises ManagementError, DatabaseUnavailable."""
    endpoint = management.Endpoint("127.0.0.1", jmx_port)
    with (
        closing(connections.connect(settings)) as database,
        management.connect([endpoint], timeout_s=management.WORK_TIMEOUT_S) as [node],
    ):
        database.prepare()
        erased_files.purge_if_due(node, settings.cassandra_keyspace, clocks.now())
