"""Runs `store-manager schema sync` in many processes at the same time, and checks the result.

The processes are forked from one that has imported everything, so that twenty of them can start at the same moment on
two cores.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import sys
import time
from collections import Counter
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import psutil

from store_manager.database.connections import open_database
from store_manager.database.failures import DRIVER_ERRORS
from store_manager.errors import StoreError
from store_manager.models import MODELS
from store_manager.schema import own_tables
from store_manager.schema.agreements import require_nodes
from store_manager.schema.tables import declared_tables, table_id
from store_manager.settings import to_environment

if TYPE_CHECKING:
    from collections.abc import Iterator
    from multiprocessing.context import ForkServerProcess
    from multiprocessing.synchronize import Barrier
    from pathlib import Path
    from uuid import UUID

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

CONTEXT = multiprocessing.get_context("forkserver")
CONTEXT.set_forkserver_preload(["store_manager.cli.schema"])

START_TIMEOUT_S = 120.0
END_TIMEOUT_S = 300.0
POLL_S = 0.05

STOP_REASONS = (
    "The schema lock was lost",
    "The outcome of this step is unknown",
    "The database did not respond",
    "The database did not say whether this was written",
    "so nothing more was run",
)
"""The errors of a process that was frozen for longer than its lease: one for each thing that it may have been doing."""


class DrillError(StoreError):
    """A promise about the schema was not kept, or the drill itself failed."""

    code = "DRILL"


@dataclass
class SyncProcess:
    """One process that syncs."""

    number: int
    process: ForkServerProcess
    directory: Path
    killed: bool = field(default=False)

    @property
    def pid(self) -> int:
        """Its process id."""
        return int(self.process.pid or 0)

    @property
    def error(self) -> str:
        """Its standard error."""
        return (self.directory / f"{self.number}.err").read_text(encoding="utf-8")

    @property
    def was_stopped(self) -> bool:
        """Whether it stopped because it had lost the lock, or its connections, while it was frozen."""
        return self.process.exitcode == 1 and any(reason in self.error for reason in STOP_REASONS)

    @property
    def report(self) -> dict[str, Any]:
        """Its report; empty if it failed."""
        text = (self.directory / f"{self.number}.out").read_text(encoding="utf-8")
        report: dict[str, Any] = json.loads(text) if text else {}
        return report

    @property
    def worked(self) -> bool:
        """Whether it changed the schema."""
        return bool(self.report.get("steps"))

    def is_named_by(self, holder: str) -> bool:
        """Whether it is the holder that the lock or the history names."""
        return f"process {self.pid}," in holder


@contextmanager
def start_syncs(settings: Settings, number: int, directory: Path, *options: str) -> Iterator[list[SyncProcess]]:
    """Start this number of syncs at the same moment; kill those that are left at the end."""
    directory.mkdir(parents=True, exist_ok=True)
    barrier = CONTEXT.Barrier(number + 1)
    with ExitStack() as stack:
        syncs = []
        for index in range(number):
            arguments = (index, directory, to_environment(settings), ["schema", "sync", "--json", *options], barrier)
            process = CONTEXT.Process(target=_sync, args=arguments, daemon=True)
            process.start()
            stack.callback(_end, process)
            syncs.append(SyncProcess(index, process, directory))
        barrier.wait(START_TIMEOUT_S)
        yield syncs


def wait_until_ended(syncs: list[SyncProcess]) -> None:
    """Return when all have ended; raises DrillError if one takes too long."""
    deadline_s = time.monotonic() + END_TIMEOUT_S
    for sync in syncs:
        sync.process.join(max(0.0, deadline_s - time.monotonic()))
        if sync.process.exitcode is None:
            raise DrillError(f"A sync does not end; its error output: {sync.error}")


def _end(process: ForkServerProcess) -> None:
    process.kill()
    process.join()


def _sync(number: int, directory: Path, environment: dict[str, str], arguments: list[str], barrier: Barrier) -> None:
    from store_manager.cli import main  # noqa: PLC0415 - already imported where this process was forked from

    for name, descriptor in (("out", 1), ("err", 2)):
        file = os.open(directory / f"{number}.{name}", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        os.dup2(file, descriptor)
    os.environ.update(environment)
    barrier.wait(START_TIMEOUT_S)
    sys.argv[1:] = arguments
    main()


class KeyspaceObserver:
    """Watches a keyspace through a connection of its own."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.database: Database = open_database(settings)

    def close(self) -> None:
        """Close the connection."""
        self.database.close()

    def wait_for_steps(self, number: int) -> None:
        """Return when this number of steps was applied."""
        deadline_s = time.monotonic() + END_TIMEOUT_S
        while self.count_steps() < number:
            if time.monotonic() > deadline_s:
                raise DrillError(f"There were never {number} steps")
            time.sleep(POLL_S)

    def find_holder(self, syncs: list[SyncProcess]) -> SyncProcess:
        """Return the process that holds the lock."""
        state = own_tables.find_lock(self.database)
        named = state.holder if state and state.holder_id and state.holder else ""
        for sync in syncs:
            if sync.is_named_by(named):
                return sync
        raise DrillError(f"None of these processes holds the lock: {state}")

    def find_table_ids(self) -> dict[str, set[UUID]]:
        """Return the ids of each table of the store, from all nodes that answer."""
        query = (
            "SELECT table_name, id FROM system_schema.tables "  # noqa: S608 - our own keyspace
            f"WHERE keyspace_name = '{self.settings.cassandra_keyspace}'"
        )
        found: dict[str, set[UUID]] = {}
        for host in self.database.cluster.metadata.all_hosts():
            with suppress(*DRIVER_ERRORS):
                for row in self.database.raw.execute(query, host=host):
                    found.setdefault(row["table_name"], set()).add(row["id"])
        return {name: ids for name, ids in found.items() if not name.startswith("schema_")}

    def require_complete(self) -> None:
        """Raise DrillError unless every node has every table, with the id that its first creation gives it."""
        require_nodes(self.database)
        keyspace = self.settings.cassandra_keyspace
        expected = {table.name: {table_id(keyspace, table.name)} for table in declared_tables(MODELS)}
        if self.find_table_ids() != expected:
            raise DrillError(f"The tables of {keyspace} are not what was declared: {self.find_table_ids()}")

    def count_steps(self) -> int:
        """Return how many steps were applied."""
        return len(self._list_applied_steps())

    def list_repeated_steps(self, frozen: SyncProcess | None = None) -> list[str]:
        """Return the steps that were applied twice, without the last step of a process that was frozen.

        A process that freezes between its check of the lease and its statement sends that statement when it wakes.
        """
        steps = self._list_applied_steps()
        last = next((step for step in steps if frozen and frozen.is_named_by(step.holder)), None)
        return [what for what, times in Counter(step.what for step in steps if step is not last).items() if times > 1]

    def _list_applied_steps(self) -> list[own_tables.SchemaEvent]:
        # Without a look at the driver's metadata, which may learn of new tables only after a short sync.
        try:
            events = own_tables.find_newest_events(self.database, 1000)
        except StoreError:
            return []  # the table is being created
        return [event for event in events if (event.kind, event.outcome) == (own_tables.STEP, own_tables.APPLIED)]


def freeze(sync: SyncProcess) -> None:
    """Suspend a process."""
    psutil.Process(sync.pid).suspend()


def thaw(sync: SyncProcess) -> None:
    """Resume a process."""
    psutil.Process(sync.pid).resume()


def kill(sync: SyncProcess) -> None:
    """Kill a process, as a power failure would."""
    sync.killed = True
    psutil.Process(sync.pid).kill()
