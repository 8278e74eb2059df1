"""`schema sync`: bring a keyspace in line with the Models, then run the pending migrations.

`sync` finds out what there is to do, `_run_all` does it while this process holds the lock, and `StepRunner.run` runs
one statement. After any interruption, the next sync compares again and continues from there.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.models import MODELS
from store_manager.schema import conversion, late_columns, locks, migrations, own_tables
from store_manager.schema.agreements import refresh_schema, require_agreement, require_nodes
from store_manager.schema.comparisons import create_keyspace, plan
from store_manager.schema.errors import SchemaRefused
from store_manager.schema.own_tables import OWN_MODELS
from store_manager.schema.recorded_ddl import table_ddl
from store_manager.schema.runner import StepRunner, SyncOptions, SyncProgress, send
from store_manager.schema.steps import Step
from store_manager.schema.tables import add_table_id, declared_tables

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Sequence

    from store_manager.database.connections import Database
    from store_manager.models import StoreModel
    from store_manager.schema.migrations import Migration
    from store_manager.schema.steps import Plan
    from store_manager.settings import Settings

PURPOSE = "schema sync"
"""For what the lock is held, as others see it."""


def describe_progress(progress: SyncProgress) -> str:
    """Return the progress of a sync as one line."""
    return progress.what if isinstance(progress, Step) else str(progress)


@dataclass(frozen=True)
class SyncResult:
    """The result of a sync: the `steps` and migrations that it ran, and the steps that nobody has allowed (`left`).

    `was_empty` means that it created all tables, so that the migrations in `not_needed` did not have to run.
    """

    steps: tuple[Step, ...] = ()
    applied: tuple[str, ...] = ()
    not_needed: tuple[str, ...] = ()
    left: tuple[Step, ...] = ()
    was_empty: bool = False

    @property
    def did_nothing(self) -> bool:
        """Whether there was nothing to do."""
        return not (self.steps or self.applied or self.not_needed)


def join_results(results: Sequence[SyncResult]) -> SyncResult:
    """Return the result of several syncs in a row as one."""
    return SyncResult(
        steps=tuple(step for result in results for step in result.steps),
        applied=tuple(name for result in results for name in result.applied),
        not_needed=tuple(name for result in results for name in result.not_needed),
        left=results[-1].left,
        was_empty=any(result.was_empty for result in results),
    )


def sync(
    database: Database,
    settings: Settings,
    models: tuple[type[StoreModel], ...] = MODELS,
    *,
    options: SyncOptions | None = None,
    on_progress: Callable[[SyncProgress], object] = lambda _progress: None,
) -> SyncResult:
    """Bring the keyspace of the settings in line with the Models, and run the pending migrations.

    Several processes may do this at once: one works, the others wait for it and find nothing to do. Raises
    SchemaRefused or ServersMustStop before anything is run if the plan has such a step or the store has an older
    format. Also raises MigrationChanged, MigrationInvalid, LockHeld, LockLost, MigrationFailed, ConfirmationMissing,
    and what `StepRunner.run` raises at the first step that fails.
    """
    if database.session.keyspace != settings.cassandra_keyspace:
        raise ValueError(f"This connection is for {database.session.keyspace}, not {settings.cassandra_keyspace}")
    options = options or SyncOptions()
    known = migrations.read_all(settings, options.migrations)
    conversion.refuse_beside_servers(database, options)
    planned = _plan(database, settings, models, options)
    recorded = own_tables.find_migrations(database)
    pending = migrations.choose_pending(known, recorded, options.confirmed)
    changed = migrations.find_changed(known, recorded)
    if not (own_tables.is_keyspace_empty(database) or planned.allowing(options.allow) or pending or changed):
        return SyncResult(left=planned.destructive)
    _require_one_schema(database, options.without)  # only a change needs every node
    created = _create_own_tables(database, settings, options, on_progress)
    lease_s, wait_s = settings.schema_lease_s, options.wait_s
    with locks.hold(database, PURPOSE, lease_s=lease_s, wait_s=wait_s, on_progress=on_progress) as lease:
        return _run_all(StepRunner(database, settings, lease, options, on_progress), models, known, created)


def _run_all(
    runner: StepRunner, models: tuple[type[StoreModel], ...], known: list[Migration], created: list[Step]
) -> SyncResult:
    """Add what the Models declare, run the pending migrations, then drop what the operator has allowed.

    `created` are the steps that made the keyspace and the tools' own tables, before there was a lock.
    """
    database, settings, options = runner.database, runner.settings, runner.options
    _require_one_schema(database, options.without)  # another process may have done the work while this one waited
    recorded = own_tables.find_migrations(database)
    pending = migrations.choose_pending(known, recorded, options.confirmed)
    for name, file in migrations.find_changed(known, recorded).items():
        migrations.accept_change(recorded[name], file, runner)
    not_needed: list[Migration] = []
    was_empty = own_tables.is_keyspace_empty(database)
    if was_empty:
        # Recorded before the first table is created: if this sync is interrupted, the keyspace is no longer empty.
        not_needed, pending = pending, []
        for migration in not_needed:
            migrations.skip(migration, runner)
        runner.done += [step for step in created if step.what.startswith("create keyspace")]
    planned = _plan(database, settings, models, options)
    for step in planned.runnable:
        runner.run(step)
    for migration in pending:
        migrations.run(migration, runner)
    # Dropped last, because a migration may read it. The migrations may have changed tables, so compare again.
    planned = _plan(database, settings, models, options) if pending else planned
    for step in planned.allowing(options.allow):
        if pending or step.destroys:
            runner.run(step)
    refresh_schema(database)
    return SyncResult(
        steps=tuple(runner.done),
        applied=tuple(migration.name for migration in pending),
        not_needed=tuple(migration.name for migration in not_needed),
        left=tuple(step for step in planned.destructive if step.destroys not in options.allow),
        was_empty=was_empty,
    )


def _require_one_schema(database: Database, without: Collection[str]) -> None:
    """Return once every node has the same schema, and the driver knows it."""
    require_nodes(database, without)
    require_agreement(database, without)
    refresh_schema(database)


def _plan(database: Database, settings: Settings, models: tuple[type[StoreModel], ...], options: SyncOptions) -> Plan:
    planned = plan(database, settings, models)
    if planned.blocked:
        differences = [f"{step.what}: {step.why}" for step in planned.blocked]
        next_steps = dict.fromkeys(line.rstrip(".") for step in planned.blocked for line in step.advice)
        raise SchemaRefused(
            f"Keyspace {settings.cassandra_keyspace} differs from the Models in a way that no statement can change, so "
            f"nothing was run: {'. '.join(['; '.join(differences), *next_steps])}",
            differences=differences,
        )
    if not options.servers_stopped:
        late_columns.refuse(planned.steps, database.cluster.metadata.all_hosts(), "Nothing was run")
    return planned


def _create_own_tables(
    database: Database, settings: Settings, options: SyncOptions, on_progress: Callable[[SyncProgress], object]
) -> list[Step]:
    """Create the keyspace and the tables in which the tools keep the lock and the history; return the steps.

    Without them there is no lock. So several processes may run these statements at the same time; they make one
    keyspace, which has no id, and one table of each name, whose id follows from its name.
    """
    coordinator = database.cluster.get_control_connection_host()
    steps = _plan_own_tables(database, settings)
    for step in steps:
        require_nodes(database, options.without)
        on_progress(step)
        send(database, step, coordinator, options.without)
    return steps


def _plan_own_tables(database: Database, settings: Settings) -> list[Step]:
    keyspace = settings.cassandra_keyspace
    known = database.cluster.metadata.keyspaces.get(keyspace)
    steps = [create_keyspace(settings)] if known is None else []
    for table in declared_tables(OWN_MODELS):
        existing = None if known is None else known.tables.get(table.name)
        for cql in table_ddl(keyspace, table.model, existing):
            if existing is None:
                what, statement = f"create table {table.name}", add_table_id(cql, keyspace, table.name)
            else:
                what, statement = f"add to table {table.name}", cql
            steps.append(Step(what, statement, "needed by schema sync itself"))
    return steps
