"""What `store-manager run` does about a wrong clock, in a shop with one local node (ADR 048).

Invariant: the store serves only while no write time, checkpoint or sum is later than the clock.
"""

from __future__ import annotations

import fcntl
import gzip
import os
import shutil
import signal
import time
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from datetime import UTC
from pathlib import Path
from typing import TYPE_CHECKING
from uuid import uuid4

import click

from store_manager import clocks, machine_files
from store_manager.database import connections
from store_manager.database.failures import DRIVER_ERRORS
from store_manager.errors import NodeError
from store_manager.hosting.node.errors import AlreadyRunning, DiskFull, translate_file_errors
from store_manager.hosting.run import local_nodes, timestamp_rewrite
from store_manager.hosting.system import clock_monitor
from store_manager.maintenance import clock_reset
from store_manager.maintenance.backups import saving
from store_manager.services.events import watermark
from store_manager.utils import journald, signals
from store_manager.utils.clock_records import read_clocks, to_moment

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.hosting.node.clusters import LocalCluster
    from store_manager.settings import Settings

MAX_WAIT_S = 90
"""The store waits for a clock that is no further behind, because a copy of its data would take about as long."""


class _ClockWentBack(Exception):
    """Ends a start, so that the next one rewrites the data."""


@contextmanager
def watched(settings: Settings, *, is_member: bool = False) -> Iterator[clock_monitor.Watch]:
    """Watch the clock of a machine with one node. Raises `AlreadyRunning`."""
    cluster = local_nodes.find_cluster_to_start(1)
    with ExitStack() as stack:
        with translate_file_errors(cluster.home):
            cluster.home.mkdir(parents=True, exist_ok=True)
            lock = stack.enter_context(machine_files.CLOCK_LOCK.inside(cluster.home).open())
        try:  # a rewrite stops the node, so only the lock keeps a second `run` away
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise AlreadyRunning(f"The store in {cluster.directory} is already running; nothing was changed.") from None
        clock_monitor.await_network_time()
        watch = clock_monitor.Watch(settings, machine_files.CLOCK.inside(cluster.directory))
        watch.is_new = watch.is_new and not is_member
        with watch.watching():
            yield watch


def run_guarded(
    watch: clock_monitor.Watch, settings: Settings, run_store: Callable[[], None], *, may_rewrite: Callable[[], bool]
) -> None:
    """Run the store, and again after each clock rollback. It must call `reset_after_rollback` before it serves."""
    on_interrupt = signal.getsignal(signal.SIGINT)
    while not signals.was_told_to_stop():  # the rewrite can wait for the next start
        if not may_rewrite():  # a rewrite would not reach the other nodes, so the heartbeat stops this one
            run_store()
            return
        _catch_up(watch, settings)
        watch.is_armed, watch.has_stopped_store = True, False
        try:
            with signals.exiting():
                run_store()
        except _ClockWentBack:
            continue
        except SystemExit:
            if not watch.has_stopped_store:
                raise
        finally:
            watch.is_armed = False
            signal.signal(signal.SIGINT, on_interrupt)
        if not watch.has_stopped_store:
            return


def _catch_up(watch: clock_monitor.Watch, settings: Settings) -> None:
    """Return when no write on the stopped node is later than the clock."""
    cluster = replace(local_nodes.find_cluster_to_start(1), production_jit=False, is_hidden=True)
    with translate_file_errors(cluster.home):
        _tidy_up(cluster)
        while lag_s := watch.measure_lag_s():
            if lag_s <= MAX_WAIT_S:
                time.sleep(clock_monitor.POLL_S)
                continue
            journald.say("The clock went back, so the store rewrites its data. The tills sell offline.")
            with watch.changing() as record:
                record.set_back_from_s, watch.peak_s = max(record.set_back_from_s, record.written_s), 0
            try:
                _rewrite(cluster, saving.with_long_timeouts(local_nodes.point_at(cluster, settings)), record.written_s)
            finally:
                _tidy_up(cluster)
            with watch.changing():
                record.written_s = watch.peak_s
                record.repairs_due += 1


def _rewrite(cluster: LocalCluster, settings: Settings, latest_s: float) -> None:
    """Copy the rows to a new node. It has none of the old one's ballots and deletions, which may be in the future.

    The new node is made in the old one's place, because Cassandra's files may name each other by absolute paths.
    """
    former = _find_former_node(cluster)
    size = sum(one.stat().st_size for one in cluster.node(1).directory.glob("data/*/*/*.db"))
    if shutil.disk_usage(cluster.directory).free < 2 * size:
        raise DiskFull(f"The disk of {cluster.home} needs {2 * size // 10**6:,} MB to rewrite the data: make room.")
    former.parent.mkdir(mode=0o700)
    path = machine_files.REWRITTEN_ROWS.inside(former.parent).path
    with _opened(cluster, settings) as database, gzip.open(path, "wt", 1, "utf-8") as file:
        digest = timestamp_rewrite.save(database, file, latest_s)
    cluster.check_files(reads_all=True)  # a damaged index could have hidden rows
    cluster.node(1).directory.rename(former)
    os.sync()
    with _opened(cluster, settings) as database, gzip.open(path, "rt", encoding="utf-8") as file:
        timestamp_rewrite.load(database, file)
        with Path(os.devnull).open("w") as nowhere:
            if timestamp_rewrite.save(database, nowhere, latest_s) != digest:
                raise NodeError("The copy differs from the data, which stay as they were. Check the disk.")
    os.sync()
    if any(former.glob("data/*/*/snapshots/*")) or any(former.glob("replaced-*")):
        kept = former.rename(machine_files.FORMER_NODE.named(uuid4().hex[:8]).inside(cluster.directory).path)
        click.echo(f"The former node has snapshots, so it stays in {kept}.", err=True)
    else:
        former.rename(machine_files.REPLACED_NODE.inside(former.parent).path)
    os.sync()


def _find_former_node(cluster: LocalCluster) -> Path:
    """Return the folder that has the shop's data during a rewrite. The node's own folder then has only a part."""
    rewriting = machine_files.REWRITING.inside(cluster.directory).path
    return machine_files.NODE_BEFORE_REWRITE.inside(rewriting).path


def _tidy_up(cluster: LocalCluster) -> None:
    """Put the former node back if a rewrite has not finished, and delete what a rewrite has left."""
    former, present = _find_former_node(cluster), cluster.node(1).directory
    if former.exists():
        shutil.rmtree(present, ignore_errors=True)
        former.rename(present)
        os.sync()
    shutil.rmtree(former.parent, ignore_errors=True)


@contextmanager
def _opened(cluster: LocalCluster, settings: Settings) -> Iterator[connections.Database]:
    cluster.up()
    try:
        with closing(connections.open_database(replace(settings, cassandra_port=cluster.node(1).cql_port))) as database:
            yield database
    except DRIVER_ERRORS as error:
        raise NodeError(f"The data were not rewritten, and are as they were: {error}. Try again.") from error
    finally:
        cluster.down()


def reset_after_rollback(watch: clock_monitor.Watch, settings: Settings) -> None:
    """Reset the derived data if the clock went back. The node runs, and no server does."""
    if not (watch.is_new or watch.record.set_back_from_s):
        return
    with closing(connections.connect(saving.with_long_timeouts(settings))) as database:
        if watch.is_new:  # without a record, the watermark tells when the store ran last
            last = watermark.find_time() or clocks.now()
            with watch.changing() as record:
                watch.is_new, record.seen_s = False, last.replace(tzinfo=UTC).timestamp()
                record.written_s = max(record.written_s, record.seen_s)
                record.observe(*read_clocks(), was_off=True)
                if watch.measure_lag_s():
                    watch.is_armed = False
            if not watch.is_armed:
                raise _ClockWentBack
        if watch.record.set_back_from_s:
            clock_reset.reset_derived_data(database, to_moment(watch.record.set_back_from_s))
            with watch.changing() as record:
                record.set_back_from_s = 0
