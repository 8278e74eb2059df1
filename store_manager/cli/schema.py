"""`store-manager schema`: options, questions and output. `store_manager.schema` does the work."""

from __future__ import annotations

import json
import re
import signal
import sys
import time
from contextlib import closing, contextmanager
from dataclasses import asdict, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
from rich.console import Console
from rich.table import Table

from store_manager import logs
from store_manager.cli import checking
from store_manager.database.connections import connect, open_database
from store_manager.schema import advice, conversion, fills, locks, migrations, own_tables, unlisted_models
from store_manager.schema.comparisons import list_statements, plan
from store_manager.schema.errors import ConfirmationMissing
from store_manager.schema.runner import BackfillProgress, SyncOptions
from store_manager.schema.steps import Plan, Safety
from store_manager.schema.syncs import SyncResult, describe_progress, join_results, sync
from store_manager.settings import load
from store_manager.utils import signals
from store_manager.utils.tables import print_table

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from store_manager.database.connections import Database
    from store_manager.schema.migrations import Migration
    from store_manager.schema.own_tables import SchemaEvent
    from store_manager.schema.runner import SyncProgress
    from store_manager.schema.steps import Step
    from store_manager.settings import Settings

PRINT_EVERY_S = 10.0
"""How often the progress of a back-fill is printed if no terminal can update it in place."""

out = Console(highlight=False, soft_wrap=True)
err = Console(stderr=True, highlight=False, soft_wrap=True)

as_json = click.option("--json", "as_json", is_flag=True, help="Print the result as one JSON object.")

migrations_option = click.option(
    "--migrations",
    "directory",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="Directory with your own migrations, instead of SCHEMA_MIGRATIONS.",
)

confirm_option = click.option(
    "--confirm",
    multiple=True,
    metavar="NAME",
    help="Confirm what a migration asks for, or that the applied migration NAME is gone or was changed; repeatable.",
)


class _CommandsInOrder(click.Group):
    """Lists the commands in the order in which a deployment needs them."""

    def list_commands(self, _ctx: click.Context) -> list[str]:
        """Return the commands in the order of this file."""
        return list(self.commands)


@click.group(cls=_CommandsInOrder)
def schema() -> None:
    """Synchronize a keyspace with the Models.

    \b
    To deploy a new version, from its checkout or its image:
    1. store-manager schema plan    show what would be run, how safe it is, and why
    2. store-manager schema sync    run it; after any interruption, run it again
    3. start the new version of the service, one server after the other

    The settings CASSANDRA_… choose the cluster and the keyspace (see `store-manager settings`). An error is one line on
    standard error and exit status 1.
    """  # noqa: D301 - how click is told not to wrap these lines


@schema.command("plan", short_help="Print what sync would run; change nothing.")
@confirm_option
@migrations_option
@as_json
def show_plan(*, confirm: tuple[str, ...], directory: Path | None, as_json: bool) -> None:
    """Print the exact CQL of every difference, in order, how safe each step is, and why; change nothing.

    Then list the pending migrations, which sync runs after the additions of the Models. Warn of a Model that MODELS
    lacks.

    \b
    safe                  done in a moment; sync runs it
    online but slow       nodes rewrite or read their data while the store works; sync runs it
    needs stopped servers a read meanwhile can damage a node; sync runs nothing without --servers-stopped
    destroys something    sync runs it only with --allow NAME; the plan prints the name, and looks for values
    needs a migration     no statement can change this
    refused               Cassandra refuses it: the Model or a setting has to change

    \b
    Exit status:
    0  nothing is blocked: sync can run
    1  a step needs a migration or is refused, or there was an error, which is one line on standard error
    2  wrong usage of the command
    """  # noqa: D301 - how click is told not to wrap these lines
    with _connected(with_models=True) as (database, settings):
        _warn_of_unlisted_models()
        planned = plan(database, settings)
        pending = migrations.find_pending(database, settings, directory, confirm)
        planned = replace(planned, steps=advice.look_for_values(database, planned.steps))
        if conversion.is_needed(database):
            planned = replace(planned, remarks=(*planned.remarks, conversion.advise(database)))
    if as_json:
        _print_json(settings, planned.steps, remarks=list(planned.remarks), pending=[one.name for one in pending])
    else:
        _print_plan(settings, planned, pending)
    if planned.blocked:
        raise SystemExit(1)


@schema.command("check", short_help="Exit with 1 if anything differs, or with 3 if the check fails.")
@click.option(
    "--despite-leftovers",
    is_flag=True,
    help="Ignore what no Model declares: other columns, indexes and tables, and options that were set by hand.",
)
@migrations_option
@as_json
def run_check(*, despite_leftovers: bool, directory: Path | None, as_json: bool) -> None:
    """Check whether the keyspace is in line with the Models and the settings, for pipelines; change nothing.

    A pending migration counts as a difference. So does a leftover, such as the column of a version that was rolled
    back, unless you pass --despite-leftovers.

    \b
    Exit status:
    0  it is in line
    1  it differs
    2  wrong usage of the command
    3  it could not be checked: the database does not respond, or another error, which is one line on standard error
    """  # noqa: D301 - how click is told not to wrap these lines
    with checking(), _connected() as (database, settings):
        _warn_of_unlisted_models()
        planned = plan(database, settings)
        pending = migrations.find_pending(database, settings, directory)
    steps = planned.lacking if despite_leftovers else planned.steps
    if as_json:
        in_line = not (steps or pending)
        _print_json(settings, steps, in_line=in_line, pending=[migration.name for migration in pending])
    elif steps:
        out.print(
            f"Keyspace {settings.cassandra_keyspace} is not in line with the Models: {_count(steps)}", markup=False
        )
        for step in steps:
            allow = f", only with --allow {step.destroys}" if step.destroys else ""
            out.print(f"  {step.what} ({_describe_safety(step)}{allow}): {step.why}", markup=False)
        _explain_leftovers(steps)
    elif planned.steps:
        leftovers = _count_leftovers(planned.steps)
        out.print(f"Keyspace {settings.cassandra_keyspace} has all that the Models declare, and {leftovers}")
    elif not pending:
        _print_in_line(settings)
    if not as_json:
        _print_pending(pending)
    if steps or pending:
        raise SystemExit(1)


@schema.command("sync", short_help="Run what plan prints, then the pending migrations.")
@click.option("--allow", multiple=True, metavar="NAME", help="Destroy this (column:products.colour); repeatable.")
@confirm_option
@click.option("--without", multiple=True, metavar="ADDRESS", help="Skip this unreachable node; repeatable.")
@click.option("--servers-stopped", is_flag=True, help="Confirm that no server or other reader uses the keyspace now.")
@click.option(
    "--wait-s", type=click.FloatRange(min=0), default=600, show_default=True, help="How long to wait for the lock."
)
@click.option(
    "--rows-per-s",
    type=click.IntRange(min=0),
    default=0,
    show_default=True,
    help="Maximum back-fill rate; 0: no limit.",
)
@migrations_option
@as_json
def run_sync(
    *,
    allow: tuple[str, ...],
    confirm: tuple[str, ...],
    without: tuple[str, ...],
    servers_stopped: bool,
    wait_s: float,
    rows_per_s: int,
    directory: Path | None,
    as_json: bool,
) -> None:
    """Run what `plan` prints: first the additions of the Models, then the pending migrations, in their order.

    One sync works at a time; others wait for it. All nodes agree on each statement before the next one. If nothing is
    missing, it does nothing. After any interruption, even Ctrl-C or kill -9, run it again: it continues from there.

    Nothing is destroyed unless --allow names it or you agree to it on a terminal; `plan` prints the names. Every node
    must respond, except those named by --without.

    A store from before version 1.5.0 is converted. That needs --servers-stopped, and older servers can't start
    afterwards.

    A new column that sorts to place 33 or later can damage a cluster of several nodes while the store is in use. Unless
    every node has Cassandra 4.1.12, 5.0.9 or later, stop all servers first, and pass --servers-stopped. If you also
    skip a node, keep the servers stopped until that node has the new schema, or is gone for good. The plan can't see
    such a column inside a migration, so the sync stops only when it reaches that statement.

    \b
    Exit status:
    0    every step has run, except for those that nobody has allowed
    1    an error, which is one line on standard error
    2    wrong usage of the command
    130  interrupted (143 by SIGTERM); run it again
    """  # noqa: D301 - how click is told not to wrap these lines
    options = SyncOptions(allow, confirm, without, wait_s, rows_per_s, directory, servers_stopped)
    started_s = time.monotonic()
    with _connected(with_models=True) as (database, settings), _interruptible(), _show_progress() as on_progress:
        _warn_of_unlisted_models()
        result = _sync_and_ask(database, settings, options, on_progress, ask=sys.stdin.isatty() and not as_json)
    duration_s = round(time.monotonic() - started_s, 3)
    if as_json:
        document = {"keyspace": settings.cassandra_keyspace, **asdict(result), "duration_s": duration_s}
        click.echo(json.dumps(document, indent=2))
    else:
        _print_result(settings, result, duration_s)
        destroyed = {step.destroys for step in result.steps}
        for name in allow:
            if name not in destroyed:
                out.print(f"--allow {name}: there was nothing of this name to destroy", markup=False)


@schema.command("history", short_help="Print what was done, when, by whom.")
@click.option("--limit", type=click.IntRange(min=1), default=50, show_default=True, help="Maximum number of events.")
@as_json
def show_history(*, limit: int, as_json: bool) -> None:
    """Print the changes of the schema, newest first: when, by which version, by whom, how long each took.

    An event that stays `begun` was interrupted: the change may have happened.
    """
    with _connected() as (database, settings):
        events, begun = own_tables.read_history(database, limit)
    if as_json:
        found = [_event_to_json(event) for event in events]
        click.echo(json.dumps({"keyspace": settings.cassandra_keyspace, "events": found, "begun": begun}, indent=2))
    else:
        _print_history(settings, events, begun)


@schema.command("unlock", short_help="Release the lock of a dead process.")
@click.option("--yes", is_flag=True, help="Do not ask.")
def unlock(*, yes: bool) -> None:
    """Release the lock of a dead process, so that the next sync does not wait until its lease is over.

    If the process still works, it stops before its next statement. A statement that it has sent can't be stopped.
    """
    with _connected() as (database, settings):
        if (lock := locks.find_held(database)) is None:
            out.print(f"Nobody holds the lock of keyspace {settings.cassandra_keyspace}")
            return
        holder = locks.describe_lock(lock)
        if not yes:
            click.confirm(f"{holder}. Is that process gone, so that the lock can be freed?", abort=True, err=True)
        locks.take_away(database, lock)
        out.print(f"The lock of keyspace {settings.cassandra_keyspace} is free ({holder})")


@schema.command("new", short_help="Write the skeleton of a migration.")
@click.argument("title")
@click.option("--fill", metavar="TABLE.COLUMN", help="Write a back-fill that gives old rows this column's default.")
@click.option("--from", "source", metavar="COLUMN", help="With --fill: copy the values of this column instead.")
@migrations_option
def write_migration(title: str, fill: str | None, source: str | None, directory: Path | None) -> None:
    """Write the skeleton of a migration, for a change that the Models can't make, and print its path.

    The back-fill of --fill leaves out erased customers, and rows that expire.
    """
    if source and not fill:
        raise click.UsageError("--from needs --fill.")
    body = "" if fill is None else fills.make_frame(fill, source)
    click.echo(migrations.write_skeleton(migrations.find_writable_directory(load(), directory), title, body))


@schema.command("cql", short_help="Print the whole schema, without a database.")
def show_cql() -> None:
    """Print the CQL of all that the Models declare, for a review. Each column has a line. It needs no database."""
    click.echo("\n\n".join(f"{_break_lines(cql)};" for cql in list_statements(load())))


def _break_lines(cql: str) -> str:
    created = re.fullmatch(r"(CREATE (?:TABLE|TYPE) [^(]+)\((.+?)(?:, (PRIMARY KEY .+?))?\)( WITH .+)?", cql, re.DOTALL)
    if created is None:
        return cql
    prefix, columns, key, options = created.groups("")
    lines = ",\n".join(f"    {line.strip()}" for line in (*re.split(r', (?="?\w+"? )', columns), key) if line)
    return f"{prefix}(\n{lines}\n){options}"


def _sync_and_ask(
    database: Database,
    settings: Settings,
    options: SyncOptions,
    on_progress: Callable[[SyncProgress], object],
    *,
    ask: bool,
) -> SyncResult:
    """Sync, and sync again with what the user agrees to; the lock is free while the user thinks."""
    results: list[SyncResult] = []
    while True:
        try:
            result = sync(database, settings, options=options, on_progress=on_progress)
        except ConfirmationMissing as missing:
            if not ask or not click.confirm(missing.details["question"], err=True):
                raise
            options = _add_confirmation(options, missing)
            continue
        results.append(replace(result, left=advice.look_for_values(database, result.left)))
        left = results[-1].left if ask else ()
        ask = False  # each question once
        allowed = [str(step.destroys) for step in left if _ask_to_destroy(step)]
        if not allowed:
            return join_results(results)
        options = replace(options, allow=(*options.allow, *allowed))


def _ask_to_destroy(step: Step) -> bool:
    return click.confirm(" ".join([f"About to {step.what} ({step.why}).", *step.advice, "Continue?"]), err=True)


def _add_confirmation(options: SyncOptions, missing: ConfirmationMissing) -> SyncOptions:
    name = missing.details["name"]
    if missing.details["option"] == "--allow":
        return replace(options, allow=(*options.allow, name))
    return replace(options, confirmed=(*options.confirmed, name))


@contextmanager
def _interruptible() -> Iterator[None]:
    """Let SIGTERM end the sync as Ctrl-C does: it frees the lock before it ends."""
    try:
        with signals.exiting():
            yield
    except KeyboardInterrupt:
        err.print("Interrupted; run it again: it continues from there")
        sys.exit(128 + signal.SIGINT)


@contextmanager
def _show_progress() -> Iterator[Callable[[SyncProgress], None]]:
    """Print each step as a line; on a terminal, update the progress of a back-fill in place."""
    printed_s = -PRINT_EVERY_S

    def print_line(update: SyncProgress) -> None:
        nonlocal printed_s
        if isinstance(update, BackfillProgress) and update.done not in {0, update.parts}:
            if time.monotonic() - printed_s < PRINT_EVERY_S:
                return
            printed_s = time.monotonic()
        err.print(f"  {describe_progress(update)}", markup=False)

    if not err.is_terminal:
        yield print_line
        return
    with err.status("") as status:
        yield lambda update: status.update(str(update)) if isinstance(update, BackfillProgress) else print_line(update)


@contextmanager
def _connected(*, with_models: bool = False) -> Iterator[tuple[Database, Settings]]:
    """Open the database; `with_models` also connects the DAOs, through which migrations rebuild indexes."""
    # The driver would log several lines about a node that is away; the error names it once.
    logs.configure("CRITICAL", "console")
    settings = load()
    with closing(connect(settings) if with_models else open_database(settings)) as database:
        database.require_version()
        for warning in database.warnings(len(database.health().nodes)):
            err.print(f"Warning: {warning}", markup=False)
        yield database, settings


def _print_plan(settings: Settings, planned: Plan, pending: Sequence[Migration]) -> None:
    if planned.is_in_line and not pending:
        _print_in_line(settings)
    if not planned.is_in_line:
        table = Table("", "step", "how safe", box=None, pad_edge=False)
        for number, step in enumerate(planned.steps, start=1):
            table.add_row(str(number), step.what, _describe_safety(step))
        print_table(table)
        for number, step in enumerate(planned.steps, start=1):
            _print_step(number, step)
        out.print()
    for remark in planned.remarks:
        out.print(f"Note: {remark}", markup=False)
    _explain_leftovers(planned.steps)
    if not planned.is_in_line:
        out.print(f"Keyspace {settings.cassandra_keyspace}: {_count(planned.steps)}", markup=False)
    _print_pending(pending)


def _warn_of_unlisted_models() -> None:
    for warning in unlisted_models.list_warnings():
        err.print(f"Warning: {warning}", markup=False)


def _explain_leftovers(steps: Sequence[Step]) -> None:
    if any(step.is_leftover for step in steps):
        out.print(
            f"Note: The keyspace has {_count_leftovers(steps)} that no Model declares. The store works with leftovers, "
            "but `schema check` exits with 1 unless you pass --despite-leftovers"
        )


def _count_leftovers(steps: Sequence[Step]) -> str:
    count = sum(step.is_leftover for step in steps)
    return f"{count} leftover{'' if count == 1 else 's'}"


def _print_pending(pending: Sequence[Migration]) -> None:
    for migration in pending:
        out.print(f"Pending: migration {migration.name}, {migration.title}", markup=False)


def _print_step(number: int, step: Step) -> None:
    out.print(f"\n{number}. {step.what}: {step.why}", markup=False)
    if step.cql:
        out.print(f"{step.cql};", markup=False)
    _print_advice(step)
    if step.destroys:
        # Not in the table, which would break long names that people copy.
        out.print(f"   only with --allow {step.destroys}", markup=False)
    if step.follow_up:
        out.print(f"   afterwards: {step.follow_up}", markup=False)


def _print_advice(step: Step) -> None:
    for line in step.advice:
        out.print(f"   {line}", markup=False)


def _describe_safety(step: Step) -> str:
    if not step.destroys or step.is_blocked:
        return step.safety
    return "destroys something" if step.safety is Safety.SAFE else f"destroys something, {step.safety}"


def _count(steps: Sequence[Step]) -> str:
    found = Plan(tuple(steps))
    stopped = sum(step.safety is Safety.STOPPED for step in steps)
    kinds = (
        (len(found.runnable) - stopped, "for sync to run"),
        (stopped, "only with --servers-stopped"),
        (len(found.destructive), "only with --allow"),
        (len(found.blocked), "blocked"),
    )
    counts = ", ".join(f"{number} {kind}" for number, kind in kinds if number)
    return f"{len(steps)} step{'' if len(steps) == 1 else 's'}, {counts}"


def _print_result(settings: Settings, result: SyncResult, duration_s: float) -> None:
    if result.did_nothing and result.left:
        out.print(f"Keyspace {settings.cassandra_keyspace} still differs from the Models: {_count(result.left)}")
    elif result.did_nothing:
        _print_in_line(settings)
    else:
        steps = f"{len(result.steps)} step{'' if len(result.steps) == 1 else 's'}"
        out.print(f"Keyspace {settings.cassandra_keyspace}: {steps} in {duration_s:.1f} s")
    for name in result.applied:
        out.print(f"Applied migration {name}")
    for name in result.not_needed:
        out.print(f"Migration {name} is not needed in a new keyspace")
    for step in result.steps:
        if step.advice and not step.destroys and not result.applied:  # a migration may have filled the column
            out.print(f"Done: {step.what}", markup=False)
            _print_advice(step)
        if step.follow_up:
            out.print(f"To do after {step.what}: {step.follow_up}", markup=False)
    for step in result.left:
        out.print(f"Not done: {step.what}, {step.why}; allow it by --allow {step.destroys}", markup=False)
        _print_advice(step)
    _explain_leftovers(result.left)


def _print_history(settings: Settings, events: Sequence[SchemaEvent], begun: dict[str, list[str]]) -> None:
    if not events:
        out.print(f"Keyspace {settings.cassandra_keyspace} has no history")
    for event in events:  # no table, which would break long lines that people copy
        took = "" if event.duration_s is None else f" in {event.duration_s:.1f} s"
        out.print(
            f"{event.began_at:%Y-%m-%d %H:%M:%S} UTC  {event.kind} {event.outcome}{took}: {event.what}", markup=False
        )
        out.print(f"    by {event.holder}, version {event.store_version}", markup=False)
    for name, lines in begun.items():
        out.print(f"\nMigration {name} was begun and has not ended")
        for line in lines:
            out.print(f"  {line}")


def _event_to_json(event: SchemaEvent) -> dict[str, Any]:
    return {
        "at": event.began_at.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
        "kind": event.kind,
        "what": event.what,
        "outcome": event.outcome,
        "cql": event.cql,
        "destroys": event.destroys,
        "store_version": event.store_version,
        "by": event.holder,
        "duration_s": event.duration_s,
    }


def _print_in_line(settings: Settings) -> None:
    out.print(f"Keyspace {settings.cassandra_keyspace} is in line with the Models: nothing to do")


def _print_json(settings: Settings, steps: Sequence[Step], **more: Any) -> None:
    document = {"keyspace": settings.cassandra_keyspace, "steps": [asdict(step) for step in steps], **more}
    click.echo(json.dumps(document, indent=2))
