"""Runs one schema change at a time under the lock, for a sync and for its migrations."""

from __future__ import annotations

import re
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from cassandra import RequestValidationException
from cassandra.protocol import SyntaxException

from store_manager.database.failures import DRIVER_ERRORS
from store_manager.schema import late_columns, own_tables
from store_manager.schema.agreements import refresh_schema, require_agreement, require_nodes
from store_manager.schema.errors import SchemaRefused, SchemaStepFailed, StepRefused
from store_manager.schema.own_tables import APPLIED, FAILED, STEP, HistoryEntry

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator
    from datetime import datetime
    from pathlib import Path

    from store_manager.database.connections import Database
    from store_manager.schema.locks import Lease
    from store_manager.schema.steps import Step
    from store_manager.settings import Settings

type SyncProgress = "Step | BackfillProgress | str"
"""A step that is about to run, how far a back-fill is, or a sentence."""

_REFUSALS = (RequestValidationException, SyntaxException)
_CREATED_TABLE = re.compile(r"CREATE TABLE IF NOT EXISTS \w+\.\"?(\w+)")


@dataclass(frozen=True)
class BackfillProgress:
    """How far a back-fill is: `done` of its `parts`."""

    migration: str
    backfill: str
    done: int
    parts: int
    rows: int
    rows_per_s: float

    def __str__(self) -> str:
        """Return it as one line."""
        return (
            f"{self.migration}: {self.backfill}: {self.done / self.parts:.0%}, {self.rows:,} rows, "
            f"{self.rows_per_s:,.0f} rows/s"
        )


@dataclass(frozen=True)
class SyncOptions:
    """The options of `schema sync`.

    `allow` names what may be destroyed, `confirmed` what migrations ask to confirm, `without` the addresses of nodes
    that are known to be gone. `wait_s` limits the wait for the lock, `rows_per_s` the speed of back-fills; 0: no limit.
    `servers_stopped` promises that nothing else reads the keyspace during the sync.
    Only a restore gives `restored_until`: when the last booking of its backup was made, or later (naive UTC).
    """

    allow: Collection[str] = ()
    confirmed: Collection[str] = ()
    without: Collection[str] = ()
    wait_s: float = 600.0
    rows_per_s: int = 0
    migrations: Path | None = None
    servers_stopped: bool = False
    restored_until: datetime | None = None


@dataclass
class StepRunner:
    """Runs the steps of one sync while this process holds the lock; `done` are those that were executed."""

    database: Database
    settings: Settings
    lease: Lease
    options: SyncOptions
    on_progress: Callable[[SyncProgress], object]
    done: list[Step] = field(default_factory=list)

    def __post_init__(self) -> None:
        """Choose the node that gets all statements."""
        self._coordinator = self.database.cluster.get_control_connection_host()

    def run(self, step: Step) -> None:
        """Run a step, write it to the history, and return when all nodes have the new schema.

        Raises SchemaStepFailed if it failed or its outcome is unknown, NodeAway and SchemaDisagreement if not all nodes
        have it. Before anything is sent, it raises LockLost if another process may hold the lock, and ServersMustStop.
        """
        self._refuse_spent_name(step)
        require_nodes(self.database, self.options.without)
        self._refuse_late_column(step)
        self.on_progress(step)
        entry = HistoryEntry(self.database, STEP, step.what, self.lease.holder, cql=step.cql, destroys=step.destroys)
        self.lease.require()
        try:
            send(self.database, step, self._coordinator, self.options.without)
        except StepRefused:
            entry.end(FAILED)
            raise
        entry.end(APPLIED)
        self.done.append(step)

    def _refuse_late_column(self, step: Step) -> None:
        """Raise ServersMustStop if a step can damage a node. No plan shows the steps of a migration beforehand."""
        if self.options.servers_stopped or not late_columns.adds_column(step):
            return
        metadata = self.database.cluster.metadata
        if late_columns.list_nodes_at_risk(hosts := metadata.all_hosts()):
            refresh_schema(self.database)
            marked = late_columns.mark([step], metadata.keyspaces[self.settings.cassandra_keyspace].tables, hosts)
            late_columns.refuse(marked, hosts, f"The sync stopped before a step ({step.why})")

    def _refuse_spent_name(self, step: Step) -> None:
        """Raise SchemaRefused if a step creates a table whose name, and thus its id, belonged to a dropped table."""
        created = _CREATED_TABLE.match(step.cql)
        if created is None:
            return
        dropped = own_tables.find_destroyed(self.database).get(f"table:{created[1]}")
        if dropped is not None:
            raise SchemaRefused(
                f"Table {created[1]} was dropped at {dropped.began_at:%Y-%m-%d %H:%M:%S} UTC by {dropped.holder}. A "
                "new table of this name would have the same id, and a node that was away then would bring back the old "
                "rows: choose another name"
            )


def send(database: Database, step: Step, coordinator: Any, without: Collection[str] = ()) -> None:
    """Send a step to one node, and return when all nodes agree on the new schema; raises as `StepRunner.run` does."""
    try:
        with _no_wait_for_gossip(database.cluster):
            database.raw.execute(step.cql, host=coordinator)
    except _REFUSALS as error:
        raise StepRefused(f"Cassandra refused this step: {step.what} ({error})") from error
    except DRIVER_ERRORS as error:
        raise SchemaStepFailed(
            f"The outcome of this step is unknown: {step.what}. Once the nodes respond, run the sync again; it "
            "continues from there",
        ) from error
    require_agreement(database, without)
    if len({host.datacenter for host in database.cluster.metadata.all_hosts()}) > 1:
        refresh_schema(database)  # waits for the other data centres, whose nodes `require_agreement` does not ask


@contextmanager
def _no_wait_for_gossip(cluster: Any) -> Iterator[None]:
    """Keep the driver from waiting for a second until the nodes have heard of a change from each other.

    They have it sooner, and `require_agreement` asks each of them.
    """
    wait_s, cluster.max_schema_agreement_wait = cluster.max_schema_agreement_wait, 0
    try:
        yield
    finally:
        cluster.max_schema_agreement_wait = wait_s
