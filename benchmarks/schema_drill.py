"""Checks on three nodes whether several processes can change the schema at once, among failures and under load.

- crowd: twenty processes sync an empty keyspace at the same moment: one works, the others find nothing to do, and
  every table has the same id on every node;
- killed, frozen: the same, but the holder of the lock is killed, or frozen for longer than its lease, in the middle;
- nodes: a sync with a node that is down, with one that is frozen, and with nodes that disagree on the schema;
- rollout: versions N and N+1 of the service run side by side, during a sync and a back-fill under load.

    python -m benchmarks.schema_drill                          everything, about twenty minutes
    python -m benchmarks.schema_drill crowd --times 10
    python -m benchmarks.schema_drill --short                  a small rollout, for CI

It exits with status 1 at the first promise that is not kept.
"""

from __future__ import annotations

import argparse
import shutil
import time
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from rich.console import Console
from rich.table import Table

from benchmarks import harness, rollouts
from benchmarks.concurrent_syncs import (
    DrillError,
    KeyspaceObserver,
    freeze,
    kill,
    start_syncs,
    thaw,
    wait_until_ended,
)
from store_manager import logs
from store_manager.database.connections import open_database
from store_manager.errors import StoreError
from store_manager.schema.runner import SyncOptions
from store_manager.schema.syncs import describe_progress, sync
from store_manager.settings import Settings

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from benchmarks.concurrent_syncs import SyncProcess
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.schema.runner import SyncProgress

RUN_DIRECTORY = harness.LAB / "schema-drill"
LEASE_S = 10.0
STEPS_BEFORE_FAULT = 3
COMEBACK_TIMEOUT_S = 120.0
POLL_S = 0.2

console = Console(highlight=False, soft_wrap=True)

Row = dict[str, Any]


@dataclass(frozen=True)
class Size:
    """How much each drill does: syncs at once, repetitions, rows to back-fill, and pauses under load."""

    syncs: int
    times: int
    rows: int
    calm_s: float


FULL = Size(syncs=20, times=10, rows=200_000, calm_s=10.0)
SHORT = Size(syncs=4, times=1, rows=400, calm_s=1.0)


def new_keyspace_settings(cluster: Cluster) -> Settings:
    """Return settings for a keyspace that does not exist yet."""
    return replace(
        Settings(),
        cassandra_hosts=tuple(cluster.addresses),
        cassandra_keyspace=f"drill_{uuid4().hex[:10]}",
        schema_lease_s=LEASE_S,
    )


@contextmanager
def observe(settings: Settings) -> Iterator[KeyspaceObserver]:
    """Watch a keyspace through a connection of its own."""
    observer = KeyspaceObserver(settings)
    try:
        yield observer
    finally:
        observer.close()


def drill_crowd(cluster: Cluster, size: Size) -> Iterator[Row]:
    """Let many processes sync at once."""
    for repetition in range(size.times):
        settings, started_s = new_keyspace_settings(cluster), time.monotonic()
        with start_syncs(settings, size.syncs, RUN_DIRECTORY / f"crowd-{repetition}") as syncs:
            wait_until_ended(syncs)
        with observe(settings) as observer:
            yield _check_syncs("crowd", observer, syncs, started_s)


def drill_killed(cluster: Cluster, size: Size) -> Iterator[Row]:
    """Kill the holder of the lock in the middle of its work."""
    yield from _drill_holder(cluster, size, "killed", kill)


def drill_frozen(cluster: Cluster, size: Size) -> Iterator[Row]:
    """Freeze the holder of the lock for longer than its lease, and thaw it when another process has taken over."""
    yield from _drill_holder(cluster, size, "frozen", freeze)


def _drill_holder(cluster: Cluster, size: Size, name: str, inject: Callable[[SyncProcess], None]) -> Iterator[Row]:
    for repetition in range(size.times):
        settings, started_s = new_keyspace_settings(cluster), time.monotonic()
        directory = RUN_DIRECTORY / f"{name}-{repetition}"
        with start_syncs(settings, size.syncs, directory) as syncs, observe(settings) as observer:
            observer.wait_for_steps(STEPS_BEFORE_FAULT)
            holder = observer.find_holder(syncs)
            inject(holder)
            others = [one for one in syncs if one is not holder]
            wait_until_ended(others)
            observer.require_complete()
            if not holder.killed:
                thaw(holder)
            wait_until_ended([holder])
            if not (holder.killed or holder.was_stopped):
                raise DrillError(f"The frozen process continued ({holder.process.exitcode}): {holder.error}")
            yield _check_syncs(name, observer, others, started_s, None if holder.killed else holder)


def _check_syncs(
    name: str, observer: KeyspaceObserver, syncs: list[SyncProcess], started_s: float, frozen: SyncProcess | None = None
) -> Row:
    """Raise DrillError unless all succeeded, exactly one of them worked, and no step was applied twice."""
    failed = [one.error for one in syncs if one.process.exitcode != 0]
    if failed:
        raise DrillError(f"{len(failed)} of {len(syncs)} failed: {failed[0]}")
    worked = [one for one in syncs if one.worked]
    if len(worked) != 1:
        raise DrillError(f"{len(worked)} of {len(syncs)} found something to do, not one")
    observer.require_complete()
    repeated = observer.list_repeated_steps(frozen)
    if repeated:
        raise DrillError(f"These steps were applied twice: {', '.join(repeated)}")
    return {
        "drill": name,
        "processes": len(syncs) + (name != "crowd"),
        "worked": len(worked),
        "waited": len(syncs) - len(worked),
        "steps": len(worked[0].report["steps"]),
        "tables": len(observer.find_table_ids()),
        "ids_a_table": 1,
        "duration_s": round(time.monotonic() - started_s, 1),
    }


def drill_nodes(cluster: Cluster, _size: Size) -> Iterator[Row]:
    """Sync with a node that is down, with one that is frozen, and with nodes that disagree on the schema."""
    yield _sync_without_a_node(cluster, "down", cluster.kill, cluster.start)
    yield _sync_without_a_node(cluster, "frozen", cluster.freeze, cluster.thaw)
    yield _sync_with_disagreement(cluster)


def _sync_without_a_node(
    cluster: Cluster, state: str, take_down: Callable[[int], None], bring_back: Callable[[int], None]
) -> Row:
    settings, last = new_keyspace_settings(cluster), cluster.nodes[-1]
    settings_without = new_keyspace_settings(cluster)
    take_down(last.number)
    try:
        refusal = _try_sync(settings)
        if last.address not in refusal:
            raise DrillError(f"A sync with a node {state} did not report that: {refusal or 'it succeeded'}")
        with observe(settings) as observer:
            if observer.find_table_ids():
                raise DrillError(f"A sync with a node {state} was half done: {observer.find_table_ids()}")
        failure = _try_sync(settings_without, without=(last.address,))
        if failure:
            raise DrillError(f"A sync without a node that was {state} failed: {failure}")
    finally:
        bring_back(last.number)
    duration_s = _sync_until_success(settings)
    for one in (settings, settings_without):
        with observe(one) as observer:
            _wait_until_complete(observer)
    return {"drill": f"node {state}", "said": refusal, "without_it": "worked", "once_it_was_back_s": duration_s}


def _sync_with_disagreement(cluster: Cluster) -> Row:
    settings, address = new_keyspace_settings(cluster), cluster.nodes[-1].address
    with observe(settings) as observer:
        host = next(one for one in observer.database.cluster.metadata.all_hosts() if one.address == address)
        observer.database.raw.execute(
            f"UPDATE system.local SET schema_version = {uuid4()} WHERE key = 'local'",  # noqa: S608
            host=host,
        )
        refusal = _try_sync(settings)
        if "do not agree" not in refusal or observer.find_table_ids():
            raise DrillError(f"A sync among nodes that disagree went on: {refusal} {observer.find_table_ids()}")
        # After any schema change, the node publishes its real version again.
        observer.database.raw.execute(
            f"CREATE KEYSPACE {settings.cassandra_keyspace}_aside WITH replication = "
            "{'class': 'NetworkTopologyStrategy', 'dc1': 3}"
        )
        duration_s = _sync_until_success(settings)
        _wait_until_complete(observer)
    return {"drill": "disagreement", "said": refusal, "once_it_was_back_s": duration_s}


def _try_sync(settings: Settings, without: tuple[str, ...] = ()) -> str:
    """Sync in this process; return the error message, empty for success."""
    database = open_database(settings)
    try:
        sync(database, settings, options=SyncOptions(without=without), on_progress=_print_progress)
    except StoreError as error:
        return error.message
    finally:
        database.close()
    return ""


def _print_progress(progress: SyncProgress) -> None:
    console.print(f"    {describe_progress(progress)}", markup=False)


def _sync_until_success(settings: Settings) -> float:
    """Return after how many seconds a sync succeeds; raises DrillError if that takes too long."""
    started_s = time.monotonic()
    while failure := _try_sync(settings):
        if time.monotonic() > started_s + COMEBACK_TIMEOUT_S:
            raise DrillError(f"The sync fails although every node is back: {failure}")
        time.sleep(POLL_S)
    return round(time.monotonic() - started_s, 1)


def _wait_until_complete(observer: KeyspaceObserver) -> None:
    deadline_s = time.monotonic() + COMEBACK_TIMEOUT_S
    while time.monotonic() < deadline_s:
        with suppress(StoreError):
            return observer.require_complete()
        time.sleep(POLL_S)
    return observer.require_complete()


def drill_rollout(cluster: Cluster, size: Size) -> Iterator[Row]:
    """Deploy version N+1 beside N under load."""
    yield rollouts.roll_out(
        replace(new_keyspace_settings(cluster), schema_lease_s=30.0),
        RUN_DIRECTORY,
        rows=size.rows,
        calm_s=size.calm_s,
        log=lambda line: console.print(f"    {line}", markup=False),
    )


DRILLS: dict[str, Callable[[Cluster, Size], Iterator[Row]]] = {
    "crowd": drill_crowd,
    "killed": drill_killed,
    "frozen": drill_frozen,
    "nodes": drill_nodes,
    "rollout": drill_rollout,
}

SHORT_DRILLS = ("rollout",)
"""What `--short` runs; the tests have small versions of the others."""


def main() -> None:
    """Run the chosen drills, and print their results."""
    logs.configure("CRITICAL", "console")
    options = _parse_arguments()
    size = SHORT if options.short else FULL
    changes = {name: value for name in ("syncs", "times", "rows") if (value := getattr(options, name))}
    size = replace(size, **changes)
    console.print(harness.format_run(), markup=False)
    shutil.rmtree(RUN_DIRECTORY, ignore_errors=True)
    rows: list[Row] = []
    try:
        with harness.new_cluster("schema-drill-nodes", 3, heap_mb=384) as cluster:
            for name in options.drills or (SHORT_DRILLS if options.short else DRILLS):
                console.print(name)
                for row in DRILLS[name](cluster, size):
                    rows.append(row)
                    console.print(f"  {_format(row)}", markup=False)
    finally:  # so that a failed drill does not lose the results before it
        if options.json:
            harness.write_json(options.json, rows)
    _show(rows)
    shutil.rmtree(RUN_DIRECTORY, ignore_errors=True)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("drills", nargs="*", choices=[*DRILLS, []], help="which drills to run; all by default")
    parser.add_argument("--short", action="store_true", help="a small rollout")
    parser.add_argument("--times", type=int, help="repetitions of crowd, killed and frozen")
    parser.add_argument("--comers", dest="syncs", type=int, metavar="NUMBER", help="how many processes sync at once")
    parser.add_argument("--rows", type=int, help="how many rows are back-filled")
    parser.add_argument("--json", metavar="FILE", help="where to write all results")
    return parser.parse_args()


def _format(row: Row) -> str:
    return ", ".join(f"{name} {value}" for name, value in row.items() if name != "drill")


def _show(rows: list[Row]) -> None:
    table = Table("drill", "what was seen", box=None, pad_edge=False)
    for row in rows:
        table.add_row(str(row["drill"]), _format(row))
    console.print(table)


if __name__ == "__main__":
    main()
