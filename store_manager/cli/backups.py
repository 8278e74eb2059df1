"""`store-manager backup` and `backup-key`: options and output. `store_manager.maintenance.backups` does the work."""

from __future__ import annotations

import threading
from contextlib import closing
from datetime import timedelta
from functools import partial
from pathlib import Path

import click

from store_manager import logs
from store_manager.database import connections, patience
from store_manager.errors import DatabaseUnavailable, StoreError
from store_manager.hosting.run import default_backups
from store_manager.hosting.system import backup_identity, key_handover, node_management, restore_sheet
from store_manager.maintenance.backups import disk_marker, encryption, key_confirmations, saving, storages
from store_manager.maintenance.backups.dated_backups import Retention
from store_manager.maintenance.backups.schedules import CHECK_EVERY_S, Schedule
from store_manager.maintenance.backups.targets import Target
from store_manager.settings import Settings, load, trials
from store_manager.utils import signals
from store_manager.utils.progress import showing_rows


@click.command()
@click.argument("address", metavar="[FILE]", required=False)
@click.option(
    "--keep",
    metavar="DAYS",
    type=click.IntRange(1),
    help="In a folder, keep one backup a day for this long.",
)
@click.option(
    "--every-hours", type=click.IntRange(1, 8760), help="Keep running: back up this often, and soon after work."
)
@click.option("--new-disk", is_flag=True, help="In a shop of `setup`, accept the disk that BACKUP_TO is on now.")
@signals.exiting()  # so that the partial file is removed
def backup(address: str | None, keep: int | None, every_hours: int | None, *, new_disk: bool) -> None:
    """Back up a running store into one verified file.

    FILE may be a folder or s3://BUCKET/FOLDER, and is BACKUP_TO by default. There, the backup gets a name with the date
    and time, and may be an increment (BACKUP_INCREMENTS).
    It contains the customers' data, and is encrypted once `store-manager backup-key` has confirmed a key.
    """
    logs.configure("ERROR", "console")
    settings = saving.with_long_timeouts(load())
    _refuse_trial()
    settings = settings if address else default_backups.with_default_of_only_shop(settings)
    if not (address or settings.backup_to):
        raise click.UsageError("Name a FILE, or set BACKUP_TO.")
    if (keep or every_hours) and address and not (storages.is_remote(address) or Path(address).is_dir()):
        raise click.BadParameter("must be an existing folder for --keep and --every-hours", param_hint="FILE")
    retention = Retention(keep) if keep else None
    target = Target.at(address or settings.backup_to, settings, retention, is_folder=not address)
    target = backup_identity.attach(target, settings)
    if new_disk:
        if not (target.watcher and isinstance(target.storage, storages.Folder)):
            raise click.UsageError("--new-disk is only for the folder BACKUP_TO of a shop of `setup`.")
        disk_marker.accept(target.storage, click.echo)
    if every_hours is None:
        _describe(_save(settings, target))
        return
    schedule = Schedule(settings, target, timedelta(hours=every_hours))
    while True:
        try:
            with showing_rows() as report:
                made = schedule.save_if_due(report)
            if made:
                _describe(made)
        except StoreError as error:
            click.echo(f"The backup failed, and is tried again in {CHECK_EVERY_S} s: {error.message}", err=True)
        schedule.follow_work(threading.Event())


def _save(settings: Settings, target: Target) -> saving.Saved:
    try:
        with (
            showing_rows("preparing the backup") as report,
            closing(connections.connect(settings)) as database,
            patience.waiting(database.session, partial(click.echo, err=True)),
        ):
            return saving.save(database, target, on_progress=report)
    except DatabaseUnavailable as error:
        if not node_management.is_one_of_three():
            raise
        advice = "If the shop's two other machines are lost, run `store-manager machines rescue FILE`."
        raise click.ClickException(f"{error.message}\n{advice}") from error


def _refuse_trial() -> None:
    if trials.is_here():
        raise click.ClickException(f"{trials.NOTICE}. It makes no backup, which could be taken for the shop's.")


def _describe(saved: saving.Saved) -> None:
    content = f"{saved.manifest.rows:,} rows of keyspace {saved.manifest.keyspace}, {saved.size_bytes:,} bytes"
    click.echo(f"{saved.address}: {content}, {'encrypted, ' if saved.is_encrypted else ''}verified")
    if not saved.is_encrypted and storages.is_remote(saved.address):
        click.echo(
            "It is not encrypted, so the storage's provider can read it. Run `store-manager backup-key`.", err=True
        )
    if saved.damage:
        click.echo(f"Warning: {saved.damage}. So this backup is a full one. Check the disk.", err=True)
    if saved.unsaved:
        click.echo(f"No Model declares these, so they are not in the backup: {', '.join(saved.unsaved)}", err=True)


@click.command("backup-key")
@click.argument("file", required=False, type=click.Path(dir_okay=False, path_type=Path))
@click.option("--confirm", "is_copy", is_flag=True, help="Create no key. Confirm your copy: the one in FILE, or typed.")
def backup_key(file: Path | None, *, is_copy: bool) -> None:
    """Create the key that encrypts backups, and confirm your copy of it. The store must run.

    It shows the secret key, or writes it into the restore sheet of a shop of `setup`, and then asks for your copy.
    Only a confirmed key encrypts. It replaces the one that this command has confirmed before.

    With FILE, best on a USB stick, it only writes the key there. Then confirm that file with --confirm.
    """
    if file and not is_copy:
        _write_key(file)
        return
    logs.configure("ERROR", "console")
    settings = load()
    with closing(connections.connect(settings)):
        public_key = _take_copy(settings, file) if is_copy else key_handover.hand_over(settings)
        if public_key is None:
            raise click.ClickException("No copy was confirmed. When you have one, add --confirm to this command.")
        key_confirmations.confirm(public_key)
    key_handover.finish()


def _write_key(file: Path) -> None:
    secret, public = encryption.create_key()
    encryption.write_key_file(file, secret, public)
    click.echo(
        f"Your secret key is in {file}.\n\n"
        "1. Keep two copies of it away from this machine. Without it, nobody can restore an encrypted backup.\n"
        "2. Run `store-manager backup-key --confirm COPY`. Or put this line into .env, and restart the store:\n\n"
        f"    BACKUP_PUBLIC_KEYS={public}"
    )


def _take_copy(settings: Settings, file: Path | None) -> str | None:
    expected = restore_sheet.find_public_key()
    if file:
        return key_handover.read_copy(settings, file, expected)
    return key_handover.ask_for_copy(settings, expected, "The backups will be encrypted for this key.")
