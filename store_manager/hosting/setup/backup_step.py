"""The part of `store-manager setup` that chooses where backups go, and tries that."""

from __future__ import annotations

import io
import secrets
import time
from contextlib import closing
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import clocks, machine_files
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.hosting.run import local_nodes, scheduled_backups
from store_manager.hosting.setup import disk_step
from store_manager.hosting.system import attached_disks, env_edits, key_handover, restore_sheet
from store_manager.maintenance.backups import (
    dated_backups,
    disk_marker,
    encryption,
    files,
    generations,
    saving,
    storages,
)
from store_manager.maintenance.backups.errors import BackupFailed
from store_manager.services.system import backup_records
from store_manager.utils.progress import showing_rows

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.settings import Settings
    from store_manager.utils.prompts import Questions

SCHEDULE_TIMEOUT_S = 120.0
POLL_S = 0.5


@dataclass(frozen=True)
class Choice:
    """The settings of new backups, and their secret key. If one `is_due`, the store makes it when it starts."""

    values: dict[str, str]
    secret_key: str
    is_due: bool
    made_at: datetime


def choose(
    questions: Questions, settings: Settings, given: str | None, *, shop_address: str, needs_sheet: bool
) -> Choice | None:
    """Return a storage that has accepted a file, or None if the backups stay as they are. It saves no setting."""
    present = settings.backup_to
    is_settled = given is None and present and not needs_sheet
    if is_settled:
        disk_step.look_after(questions, present)
    if is_settled and not questions.confirm(f"Backups go to {present}. Change that, or the sheet?", default=False):
        return None
    while True:
        address, disks = (given.strip(), []) if given else _ask_for_place(questions, present)
        if address.lower() in disk_step.NONE:
            if present:
                click.echo(f"Backups still go to {present}. BACKUP_TO in .env says so.")
            else:
                click.echo(f"The backups stay on this machine's disk, in {machine_files.BACKUPS.path.absolute()}.")
                click.echo("So a fire, a theft or a dead disk costs all products, sales and gift cards.")
            return None
        try:
            disk = None if given else disk_step.read_number(address, disks)
            if disk:
                address = str(disk_step.provide_folder(questions, disk, shop_address, present))
            elif not storages.is_remote(address):
                address = str(disk_step.prepare_folder(questions, Path(address).expanduser().absolute()))
            return _try_storage(settings, ask_for_storage(questions, settings, address))
        except StoreError as error:
            if not questions.is_asking:
                raise
            click.echo(error.message)
            given = None


def _ask_for_place(questions: Questions, present: str) -> tuple[str, list[attached_disks.Disk]]:
    """Return the answer, and the disks that a number in it refers to."""
    if not questions.is_asking:
        return present, []
    while True:
        disks = disk_step.show_disks(attached_disks.list_disks())
        if not disks:
            click.echo("To back up to a USB disk, connect it now, and answer `list`.")
        places = "A disk's number, a folder" if disks else "A folder on another disk"
        answer = questions.text(f"Where do backups go? {places}, s3://BUCKET/FOLDER, or none", present or "none")
        if answer.lower() != "list":
            return answer, disks


def ask_for_storage(questions: Questions, settings: Settings, address: str) -> dict[str, str]:
    """Return the settings that reach a folder or a bucket."""
    if not storages.is_remote(address):
        return {"BACKUP_TO": str(Path(address).expanduser().absolute())}

    def ask(name: str, label: str) -> str:
        def check(typed: str) -> str:
            env_edits.preview(settings, {name: typed})
            return typed

        return questions.text(label, getattr(settings, name.lower()) or None, check, secret="SECRET" in name)

    values = {"BACKUP_TO": address} | {name: ask(name, label) for name, label in restore_sheet.BUCKET_QUESTIONS.items()}
    if settings.backup_s3_tls_ca:
        values["BACKUP_S3_TLS_CA"] = settings.backup_s3_tls_ca
    return values


def _try_storage(before: Settings, values: dict[str, str]) -> Choice:
    settings = env_edits.preview(before, values)
    storage, keyspace = storages.open_storage(settings.backup_to, settings), settings.cassandra_keyspace
    present = storage.list_names()
    if dated_backups.select(present, keyspace) and local_nodes.are_used() and not local_nodes.list_shops():
        raise BackupFailed(
            f"{storage} has the backups of a shop. To bring it back, use `setup --restore {storage}`. For a new shop, "
            "choose another folder"
        )
    probe = f".{keyspace}-{secrets.token_hex(4)}{files.PARTIAL}"
    storage.put(probe, io.BytesIO(b"Store Manager"))
    storage.delete(probe)
    if isinstance(storage, storages.Folder):
        disk_marker.accept(storage, click.echo)
    secret, _ = restore_sheet.provide_key()
    is_due = dated_backups.is_due(present, keyspace, timedelta(hours=settings.backup_every_hours))
    if is_restored := bool(generations.find_unrecorded().id):  # its generation must be above those here, too
        generations.begin(keyspace, present)
    return Choice(values, secret, is_due or is_restored, clocks.now())


def try_backup(settings: Settings, choice: Choice) -> None:
    """See that the running store has a backup in the new place, or warn."""

    def is_made() -> bool:
        began_at = backup_records.find_time()
        return began_at is not None and began_at >= choice.made_at

    deadline_s = time.monotonic() + (SCHEDULE_TIMEOUT_S if choice.is_due else 0)
    try:
        with closing(connections.connect(saving.with_long_timeouts(settings))) as database, showing_rows() as report:
            report("the first backup", 0)
            while not (is_made() or backup_records.find_file_and_failure()[1]) and time.monotonic() < deadline_s:
                time.sleep(POLL_S)
            if not is_made() and (target := scheduled_backups.find_target(settings)):
                saving.save(database, target, on_progress=report)
            address = backup_records.find_file_and_failure()[0]
    except StoreError as error:
        click.echo(f"Warning: the backup failed. {error.message}. Correct that, then run the setup again.", err=True)
        return
    steps = "made, encrypted" if address and address.endswith(encryption.SUFFIX) else "made without encryption,"
    click.echo(f"A backup was {steps} and read back: {address}")


def hand_over_sheet(questions: Questions, settings: Settings) -> dict[str, str]:
    """Return the setting that encrypts backups for the sheet here, if its owner shows her copy of it."""
    if not restore_sheet.PATH.exists():
        return {}
    public_key = key_handover.ask_for_sheet(settings, is_asking=questions.is_asking)
    if public_key is None:
        return {}
    return {"BACKUP_PUBLIC_KEYS": ",".join(dict.fromkeys([*settings.backup_public_keys, public_key]))}
