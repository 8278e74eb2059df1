"""`store-manager backup` and `restore`: options and output. `store_manager.backups` does the work."""

from __future__ import annotations

import signal
import sys
import time
from contextlib import closing, contextmanager
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

import click
from rich.console import Console
from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

from store_manager import logs
from store_manager.backups import restoring, saving
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.settings import Settings

CHECK_EVERY_S = 300
"""How often a schedule looks whether a backup is due, and so how soon it tries again after a failure."""

LINE_EVERY_S = 10
"""How often progress is printed if the output is not a terminal."""

TIMEOUT_S = 10.0
MAX_SHOWN = 20


@click.command()
@click.argument("target", metavar="FILE", type=click.Path(path_type=Path))
@click.option("--keep", type=click.IntRange(1), help="In a folder, delete all but this many backups afterwards.")
@click.option("--every-hours", type=click.IntRange(1, 8760), help="Keep running, and back up into a folder this often.")
def backup(target: Path, keep: int | None, every_hours: int | None) -> None:
    """Back up a running store into one verified file.

    If FILE is a folder, the backup gets a name with the date and time. It contains the customers' data, unencrypted.
    """
    if (keep or every_hours) and not target.is_dir():
        raise click.BadParameter("must be an existing folder for --keep and --every-hours", param_hint="FILE")
    settings = _load_settings()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # so that the partial file is removed
    if every_hours is None:
        _back_up(settings, target, keep)
        return
    while True:
        try:
            if saving.is_due(target, settings.cassandra_keyspace, timedelta(hours=every_hours)):
                _back_up(settings, target, keep)
        except StoreError as error:
            click.echo(f"The backup failed, and is tried again in {CHECK_EVERY_S} s: {error.message}", err=True)
        time.sleep(CHECK_EVERY_S)


def _back_up(settings: Settings, target: Path, keep: int | None) -> None:
    with closing(connections.connect(settings)) as database, _progress() as report:
        path, manifest = saving.save(database, target, keep=keep, on_progress=report)
        unsaved = saving.list_unsaved_tables(database)
    click.echo(
        f"{path}: {manifest.rows:,} rows of keyspace {manifest.keyspace}, {path.stat().st_size:,} bytes, verified"
    )
    if unsaved:
        click.echo(f"These tables have no Model, and are not in the backup: {', '.join(unsaved)}", err=True)


@click.command()
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--yes", is_flag=True, help="Do not ask before writing.")
@click.option(
    "--keep-keys", is_flag=True, help="Leave the backup's keys, devices and PINs valid, also those revoked since."
)
@click.option(
    "--confirm", multiple=True, metavar="NAME", help="Confirm what a later migration asks, as in `schema sync`."
)
@click.option(
    "--skip", multiple=True, metavar="NAME", help="Leave out what no Model declares any more, such as table:ratings."
)
def restore(file: Path, confirm: tuple[str, ...], skip: tuple[str, ...], *, yes: bool, keep_keys: bool) -> None:
    """Restore a backup into CASSANDRA_KEYSPACE, which must be new or empty, and audit it. Stop its servers first.

    All access keys, devices and PINs are revoked, because the backup can't know which ones were revoked after it.
    """
    settings = _load_settings()
    with closing(connections.connect(settings)) as database:
        planned = restoring.Restore(database, settings, file, skip)
        manifest, keyspace = planned.manifest, settings.cassandra_keyspace
        began = f"{manifest.began_at[:19].replace('T', ' ')} UTC"
        click.echo(f"{file}: {manifest.rows:,} rows of keyspace {manifest.keyspace} from {began}, verified")
        if not yes:
            click.confirm(f"Restore it into keyspace {keyspace} on {', '.join(settings.cassandra_hosts)}?", abort=True)
        with _progress() as report:
            restored = planned.run(report, keep_keys=keep_keys, confirmed=confirm)
    click.echo(f"Restored into keyspace {keyspace}. Audit: {len(restored.wrong):,} wrong")
    if skip:
        click.echo(f"These were left out: {', '.join(skip)}")
    names = ", ".join(sorted({f"{key.name} ({key.role or 'device'})" for key in restored.keys}))
    if names and keep_keys:
        click.echo(f"These access keys are valid, even if they were revoked after {began}: {names}")
    elif names:
        click.echo(f"These access keys were revoked: {names}. Create new ones with `store-manager keys create`")
    people = ", ".join(f"{member.name} ({member.role})" for member in restored.staff)
    if people and keep_keys:
        click.echo(f"These people have their PINs and recovery codes of {began}, even if they have left: {people}")
    elif people:
        click.echo(f"These people have no PIN now: {people}. Sign in by `store-manager keys link`, and set new ones")
    click.echo(f"Enter the sales since {began} again, and delete the customers who were deleted since")
    for finding in restored.wrong[:MAX_SHOWN]:
        click.echo(f"{finding.code} {finding.where}: {finding.what}", err=True)
    if restored.wrong:
        raise click.ClickException(
            "The store is restored, but the audit found errors. `store-manager audit` lists them"
        )


def _load_settings() -> Settings:
    """Return the settings with timeouts for whole pages and batches."""
    logs.configure("ERROR", "console")
    settings = load()
    return replace(
        settings,
        cassandra_read_timeout_s=max(settings.cassandra_read_timeout_s, TIMEOUT_S),
        cassandra_write_timeout_s=max(settings.cassandra_write_timeout_s, TIMEOUT_S),
    )


@contextmanager
def _progress() -> Iterator[Callable[[str, int], None]]:
    console = Console(stderr=True, highlight=False)
    pause_s, shown_s = 0.1 if console.is_terminal else LINE_EVERY_S, time.monotonic()
    columns = SpinnerColumn(), TimeElapsedColumn(), TextColumn("{task.description}")
    with Progress(*columns, console=console, transient=True, disable=not console.is_terminal) as bar:
        task = bar.add_task("")

        def report(step: str, rows: int) -> None:
            nonlocal shown_s
            if time.monotonic() - shown_s > pause_s or (console.is_terminal and not rows):
                text, shown_s = f"{step}, {rows:,} so far" if rows else step, time.monotonic()
                bar.update(task, description=text)
                if not console.is_terminal:
                    click.echo(f"In progress: {text}", err=True)

        yield report
