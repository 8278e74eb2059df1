"""The part of `store-manager setup --restore` that opens a backup, and puts its data on this machine."""

from __future__ import annotations

from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import clocks, machine_files
from store_manager.errors import StoreError
from store_manager.hosting.high_availability import discovery, member_alarms, member_state
from store_manager.hosting.node.errors import MachineAlone
from store_manager.hosting.run import local_nodes, removal
from store_manager.hosting.setup import backup_step
from store_manager.hosting.system import backup_identity, env_edits, systemd
from store_manager.maintenance.backups import (
    fetching,
    files,
    generations,
    marks,
    restore_dialog,
    storages,
)
from store_manager.maintenance.backups.errors import SecretKeyUnusable
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.services.system import alarms
from store_manager.settings import trials

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings
    from store_manager.utils.prompts import Questions


@dataclass(frozen=True)
class Found:
    """A verified backup, the shop that it carries, and the settings by which backups go on."""

    backup: files.OpenBackup
    shop: backup_identity.ShopCopy | None
    values: dict[str, str]
    began_at: str
    storage: str
    names: list[str]
    """The folder or bucket of the backup, and its files before the restore."""
    superseded_at: str


@contextmanager
def opening(questions: Questions, before: Settings, address: str, key: Path | None) -> Iterator[Found]:
    """Yield the backup at an address, or the newest one there. It changes nothing on this machine."""

    def read_key() -> bytes:
        if key is not None:
            return restore_dialog.read_key(key)
        if not questions.is_asking:
            raise SecretKeyUnusable(
                "The backup is encrypted. Name the sheet, or a file with its secret key: --key FILE"
            )
        return restore_dialog.ask_for_key()

    values = backup_step.ask_for_storage(questions, before, address)
    settings = env_edits.preview(before, values)
    storage, name = storages.locate(settings.backup_to, settings)
    names, choose = list[str](), restore_dialog.find_chooser(yes=not questions.is_asking)
    with suppress(StoreError):  # a key may read a file, and not list its folder
        names = storage.list_names()
    with fetching.fetch(settings.backup_to, settings, read_key, choose) as backup:
        manifest = files.verify(backup)
        shop = backup_identity.read(backup)
        values["BACKUP_TO"] = str(storage)
        if name and not storages.is_remote(address):  # a single file may be a copy, in any folder
            del values["BACKUP_TO"]
        yield Found(backup, shop, values, manifest.began_at, str(storage), names, discovery.read_superseding_time())


@contextmanager
def beginning_generation(found: Found, settings: Settings) -> Iterator[None]:
    """Begin a generation when the block has restored the backup, even if its audit has found errors."""
    names = found.names + ([] if settings.backup_to == found.storage else list_backup_files(settings))

    def begin() -> None:
        generations.begin(settings.cassandra_keyspace, names, [found.began_at, found.superseded_at])
        machine_files.SUPERSEDED.delete()

    try:
        yield
    except click.ClickException:
        begin()
        raise
    begin()


def list_backup_files(settings: Settings) -> list[str]:
    """Return the files in BACKUP_TO. If it can't be read, warn: the shop must come back all the same."""
    try:
        return storages.open_storage(settings.backup_to, settings).list_names() if settings.backup_to else []
    except StoreError as error:
        click.echo(f"Warning: {error.message}. So only this machine's clock dates the new generation.", err=True)
        return []


def confirm_replacement(questions: Questions, found: Found, nodes: int, *, is_running: bool) -> None:
    """Raise unless the shop here, if there is one, may make way. Its unit is then stopped."""
    if is_running and not systemd.is_active_for(Path.cwd()):
        raise click.ClickException("The store runs. Stop it with Ctrl-C in its terminal, then run the setup again.")
    click.echo("Keep this machine awake until the store runs: leave its lid open, and turn off automatic suspend.")
    if not local_nodes.are_used():
        return
    cluster = local_nodes.find_cluster(nodes)
    if cluster.directory.exists():
        is_unsold = not local_nodes.may_have_sales(cluster)
        click.echo(f"{cluster.directory} has a shop already, {'without' if is_unsold else 'which may have'} sales.")
        if is_damaged := cluster.is_damaged() or alarms.is_open(DataDamaged.code):
            click.echo("Its data are damaged.")
        if member_state.exists():
            click.echo(
                "It is one of several machines, and may lack sales that only the others had. The shop goes back to "
                f"{found.began_at[:19].replace('T', ' ')} UTC, on this machine alone. The tills bring later sales "
                "back. All other changes since then are lost, and the other machines stop when they find this one. "
                "If the other two are lost, `store-manager machines rescue FILE` first saves this machine's data "
                "for this restore."
            )
        is_lost = is_damaged or trials.is_here() or alarms.is_open(MachineAlone.code)
        if not questions.confirm("Set it aside, and restore the backup in its place?", default=is_unsold or is_lost):
            raise click.ClickException("Nothing was restored, because the shop here was not set aside.")
    systemd.stop(Path.cwd())


def set_aside(nodes: int) -> None:
    """Rename the folder of the stopped shop here, if there is one."""
    if local_nodes.are_used() and (folder := local_nodes.find_cluster(nodes).directory).exists():
        aside = machine_files.SET_ASIDE_SHOP.named(nodes, f"{clocks.system_time():%Y%m%dT%H%M%S.%f}")
        kept = folder.rename(folder.with_name(aside.name))
        click.echo(f"The former shop's data are now in {kept}.")
    if local_nodes.are_used() and nodes == 1:
        member_state.forget()
    removal.forget_origin()
    for code in (marks.ALARM, *alarms.OUTAGES, *member_alarms.ALARMS):
        alarms.discard(code)
