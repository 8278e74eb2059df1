"""Where `store-manager run` backs up while BACKUP_TO is empty: into a folder of LAB_HOME, one for each store.

That folder outlasts a mistake, damaged data and `reset`, but not its disk. The pages say so.
"""

from __future__ import annotations

from contextlib import closing, suppress
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING

import click

from store_manager import clocks, machine_files
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.hosting.run import data_copies, local_nodes
from store_manager.maintenance.backups import dated_backups, disk_marker, storages
from store_manager.services.system import backup_records
from store_manager.settings import trials
from store_manager.utils import clock_records, journald

if TYPE_CHECKING:
    from pathlib import Path

    from store_manager.settings import Settings

TIME_IN_NAME = "%Y%m%dT%H%M%S.%f"


def find_folder(settings: Settings, nodes: int) -> Path:
    """Return the default folder of the shop with this number of nodes, or of the keyspace in another cluster."""
    store = machine_files.SHOP.named(nodes).name if local_nodes.are_used() else settings.cassandra_keyspace
    return machine_files.DEFAULT_BACKUPS.named(store).path.absolute()


def with_default(settings: Settings, nodes: int) -> Settings:
    """Return the settings with the default folder, unless they name a place. A trial makes no backups."""
    if settings.backup_to or trials.is_here():
        return settings
    return replace(settings, backup_to=str(find_folder(settings, nodes)))


def with_default_if_present(settings: Settings, nodes: int) -> Settings:
    """Do the same for a restore, which applies the list of erased customers that a former store has left there."""
    return with_default(settings, nodes) if find_folder(settings, nodes).is_dir() else settings


def with_default_of_only_shop(settings: Settings) -> Settings:
    """Do the same for a command beside `run`. With several shops here, it can't know which one runs."""
    shops = local_nodes.list_shops() if local_nodes.are_used() else []
    return with_default(settings, shops[0]) if len(shops) == 1 else settings


def prepare(settings: Settings, nodes: int) -> None:
    """Create the default folder, if the running store uses it. A failure is told, because the store must sell."""
    folder = find_folder(settings, nodes)
    if settings.backup_to != str(folder):
        return
    try:
        if _has_backups_of_earlier_store(folder, settings):
            _set_aside(folder, settings)
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        # Without the mark, a machine would take the backups of its partners for a sign that a disk is missing.
        disk_marker.put_mark(storages.Folder(folder))
    except (OSError, StoreError) as error:
        journald.say(f"The backups' folder {folder} can't be prepared: {error}")


def _set_aside(folder: Path, settings: Settings) -> None:
    name = machine_files.SET_ASIDE_BACKUPS.named(folder.name, clocks.system_time().strftime(TIME_IN_NAME)).name
    aside = folder.rename(folder.with_name(name))
    click.echo(
        f"The backups of the store that was here before are now in {aside}. "
        f"They are deleted in {_find_time_kept(settings).days} days, unless you move that folder.",
        err=True,
    )


def _find_time_kept(settings: Settings) -> timedelta:
    return max(timedelta(days=settings.backup_keep), data_copies.KEPT_FOR)


def remove_expired(settings: Settings) -> None:
    """Delete old folders that were set aside, because they keep erased customers. A suspected clock error keeps all."""
    oldest = (clocks.system_time() - _find_time_kept(settings)).strftime(TIME_IN_NAME)
    for folder in machine_files.SET_ASIDE_BACKUPS.named("*", "????????T??????.??????").list_matches():
        if folder.name[-len(oldest) :] < oldest and not clock_records.find_suspected_error():
            machine_files.SET_ASIDE_BACKUPS.at(folder).delete()


def _has_backups_of_earlier_store(folder: Path, settings: Settings) -> bool:
    """Tell whether the folder has backups, although this store has neither made nor restored one."""
    if not (folder.is_dir() and dated_backups.list_keyspaces(storages.Folder(folder).list_names())):
        return False
    with suppress(StoreError), closing(connections.connect(settings)):  # else the backup itself refuses to bury them
        return backup_records.find_time() is None
    return False
