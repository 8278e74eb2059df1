"""Makes a backup: one file, or the next dated one in a folder or bucket."""

from __future__ import annotations

import os
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.dao import backup_chains as backup_chain_rows
from store_manager.database import work_notes
from store_manager.maintenance.backups import (
    chains,
    dated_backups,
    disk_marker,
    encryption,
    ending_lists,
    files,
    generations,
    marks,
    storages,
    tables,
    unverified_files,
)
from store_manager.maintenance.backups.errors import BackupDiskMissing, BackupFailed, StorageFailed
from store_manager.maintenance.backups.full_copy import StoreCopy
from store_manager.maintenance.backups.generations import Generation
from store_manager.maintenance.backups.incremental_copy import FullBackupNeeded, IncrementCopy
from store_manager.maintenance.backups.targets import Target
from store_manager.maintenance.node_files.file_checksums import Inventory
from store_manager.schema import own_tables
from store_manager.schema.tables import declared_tables
from store_manager.services.system import alarms, backup_keys, backup_records, kept_backups, upgrades
from store_manager.services.till_records import seals

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.database.connections import Database
    from store_manager.models import BackupChain
    from store_manager.settings import Settings

MARGIN_S = 30.0
"""How much earlier than its commit a write may be dated, by its duration and by the clocks of the nodes."""

TIMEOUT_S = 10.0
BUSY_NODE_S = 30.0

DAMAGE_SHOWN = timedelta(days=3)
"""How long a disk stays suspect after it has damaged a backup."""


@dataclass(frozen=True)
class Saved:
    """A verified backup. `unsaved` names the tables and columns that no Model declares."""

    address: str
    manifest: files.Manifest
    size_bytes: int
    unsaved: list[str]
    damage: str = ""
    """What is wrong with the backups before it. This one is then a full backup."""
    is_encrypted: bool = False


@dataclass(frozen=True)
class _Earlier:
    """The files that a new backup may replace, newest first, and those of them that were never verified."""

    names: list[str]
    unverified: set[str]

    @property
    def verified(self) -> list[str]:
        """The backups that count, newest first."""
        return [name for name in self.names if name not in self.unverified]


def with_long_timeouts(settings: Settings) -> Settings:
    """Return the settings with timeouts for whole pages and batches, and for a busy node.

    With a server's timeouts, a node that misses a heartbeat or three probes counts as lost. Each statement then gets
    only the short timeout of a shortage, in which a busy node never reads a page.
    """
    return replace(
        settings,
        cassandra_read_timeout_s=max(settings.cassandra_read_timeout_s, TIMEOUT_S),
        cassandra_write_timeout_s=max(settings.cassandra_write_timeout_s, TIMEOUT_S),
        cassandra_shortage_timeout_s=max(settings.cassandra_shortage_timeout_s, TIMEOUT_S),
        cassandra_probe_timeout_s=max(settings.cassandra_probe_timeout_s, TIMEOUT_S),
        cassandra_connect_timeout_s=max(settings.cassandra_connect_timeout_s, BUSY_NODE_S),
        cassandra_heartbeat_s=max(settings.cassandra_heartbeat_s, BUSY_NODE_S),
    )


def is_possible(database: Database) -> bool:
    """Tell whether the keyspace has a store that is recent enough for a backup."""
    return tables.list_present(database).keys() >= {"orders", "store_facts"}


@work_notes.deferring()  # its own records ask for no further backup
def save(database: Database, target: Target | Path, *, on_progress: Callable[[str, int], object]) -> Saved:
    """Back up the store. Older backups are deleted only after the new one was read back from its storage."""
    if isinstance(target, Path):
        target = Target(storages.Folder(target.parent), target.name)
    keyspace = database.session.keyspace
    _require_store(database)
    target = target.with_confirmed_key()
    seals.read_key()  # it must be in the backup, to open the records that tills get later
    _require_disk(target)
    generation = generations.record(keyspace) if target.is_recorded else Generation()
    earlier = _list_earlier(target, keyspace, generation)
    own = generation.select_own(earlier.verified)
    damage = _find_damage(database, target, own)
    # An unverified file has no record to build on. So a full backup follows it, and no chain has a number twice.
    base = None if damage else chains.find_base(database, target, generation.select_own(earlier.names))
    saved = None
    if base:
        with suppress(FullBackupNeeded):
            saved = _save(database, target, generation, earlier, base, on_progress)
    if saved is None:
        saved = _save(database, target, generation, earlier, None, on_progress)
    saved = replace(saved, damage=damage, is_encrypted=bool(target.recipients))
    if target.is_recorded and not target.name:
        backup_keys.record_form(has_left_machine=target.leaves_machine(), is_encrypted=saved.is_encrypted)
    if target.watcher:
        digest = target.storage.read_digest(Path(saved.address).name)
        machine_files.NEWEST_BACKUP_DIGEST.write_or_log(f"{saved.address}\n{digest}")
        _update_alarms(target.watcher, saved)
        backup_keys.update_alarm(target.watcher)
    if target.is_recorded:
        _list_endings(database, target, saved)
    return saved


def _list_endings(database: Database, target: Target, saved: Saved) -> None:
    """Bring the list beside the backups up to date, unless the store's tables still wait for their upgrade."""
    present, copiers = tables.list_present(database), tables.list_copiers()
    if not all(present.get(table, set()) >= copiers[table].columns.keys() for table in ("users", "gift_cards")):
        return
    may_be_remembered = bool(saved.manifest.previous) and upgrades.is_finished()
    try:
        ending_lists.write(target.storage, ending_lists.read_store(may_be_remembered=may_be_remembered))
    except (StorageFailed, BackupFailed) as error:
        raise BackupFailed(f"{saved.address} was written, but the list of erased customers was not: {error}") from error


def _require_store(database: Database) -> None:
    """Raise unless the keyspace has a whole store that is recent enough for a backup."""
    keyspace = database.session.keyspace
    present = tables.list_present(database)
    if "orders" not in present:
        raise BackupFailed(f"There is no store in keyspace {keyspace}: check CASSANDRA_KEYSPACE")
    if "store_facts" not in present:
        raise BackupFailed(f"Keyspace {keyspace} is too old for a backup: take a snapshot, or run `schema sync` first")
    backup_records.require_finished_restore()


def _require_disk(target: Target) -> None:
    """Begin the alarm and raise `BackupDiskMissing` if a managed installation's folder has lost its disk."""
    if target.watcher and isinstance(target.storage, storages.Folder):
        try:
            disk_marker.require_disk(target.storage)
        except BackupDiskMissing as error:
            alarms.begin(target.watcher, "BACKUP_DISK_MISSING", error.message)
            raise


def _find_damage(database: Database, target: Target, existing: list[str]) -> str:
    """Describe the damage of the newest backup or of its chain, if there is any."""
    if not existing:
        return ""
    newest = target.storage.address_of(existing[0])
    # A chain's record is found by the end of its last file, so only this note shows damage there.
    noted, _, digest = (machine_files.NEWEST_BACKUP_DIGEST.find() or "").partition("\n")
    if noted == newest and digest != target.storage.read_digest(existing[0]):
        return f"{newest} is damaged"
    last = chains.find_last(database, target, existing)
    is_broken = last and last.files_digest and not chains.is_intact(target, last, existing)
    return f"{newest}, or a backup that it needs, is damaged or gone" if is_broken else ""


def _update_alarms(settings: Settings, saved: Saved) -> None:
    kept_backups.write(machine_files.NEWEST_BACKUP, [saved.address])
    marks.mark_kept(settings)
    alarms.end(settings, "BACKUP_DISK_MISSING", "BACKUP_FAILED")
    if saved.damage:
        alarms.begin(settings, "BACKUP_DAMAGED", saved.damage)
        machine_files.BACKUP_DAMAGE_FOUND.write_or_log(clocks.now())
    elif not _was_damage_found_lately():
        alarms.end(settings, "BACKUP_DAMAGED")


def _was_damage_found_lately() -> bool:
    """Tell whether the disk is still suspect. A time in the future comes from a wrong clock, and does not count."""
    found_at = machine_files.BACKUP_DAMAGE_FOUND.find()
    return found_at is not None and clocks.now() - DAMAGE_SHOWN < found_at < clocks.now()


def _save(
    database: Database,
    target: Target,
    generation: Generation,
    earlier: _Earlier,
    base: BackupChain | None,
    on_progress: Callable[[str, int], object],
) -> Saved:
    """Write an increment on top of `base`, or else a full backup."""
    keyspace = database.session.keyspace
    began_at = clocks.now()
    manifest = files.Manifest(keyspace, began_at.isoformat())
    if base:
        manifest.previous = base.last_file
        manifest.previous_began_at = base.began_at.isoformat()
        dated_name = dated_backups.name_after(base.last_file, began_at)
    else:
        own = generation.select_own(earlier.names or _recall_last(target.storage))
        dated_name = dated_backups.name_of(keyspace, began_at, own, generation.id)
    name = _choose_file_name(target, dated_name)
    if not target.name:
        marks.mark_generation(target.storage, target.storage.list_names(), keyspace, generation)

    since_us = find_earliest_write_time_us(database)
    chain = chains.begin(database, target, name, since_us, timedelta(seconds=MARGIN_S))
    with ExitStack() as around_storing, writing(target, name, manifest) as writer:
        arguments = tables.list_copiers(tables.list_present(database)), writer, since_us, on_progress
        copy = IncrementCopy(*arguments, base) if base else StoreCopy(*arguments)
        copy.run()
        _require_sound_files(database)
        is_empty = manifest.columns.keys().isdisjoint({"products", "orders", "users"})
        if is_empty:
            _refuse_to_bury_data(target, keyspace, earlier.verified)
        # Only now, or the backup would have its own name as unverified. `writing` stores the file when it ends.
        around_storing.enter_context(unverified_files.storing(target, name))

    address = target.storage.address_of(name)
    if target.is_recorded:
        backup_records.record_backup(began_at, address, is_empty=is_empty)
    unverified_files.forget(target, name)
    duration = clocks.now() - began_at
    if target.is_recorded and not base:
        backup_records.record_duration(duration)
    if chain:
        chain.file_end = writer.file_end
        chain.began_at = began_at
        chain.open_shifts = copy.list_open_shifts()
        _record_chain(target, chain, base, duration)
    if not target.name:
        unverified_files.delete_abandoned(target, earlier.unverified)
        _delete_old(target, generation, name, earlier.verified)
    return Saved(address, manifest, writer.size_bytes, list_unsaved(database))


def _choose_file_name(target: Target, dated_name: str) -> str:
    """Return the name that the target gives, or else the dated one, with a suffix if the backup is encrypted."""
    if target.name:
        return target.name
    return dated_name + encryption.SUFFIX if target.recipients else dated_name


def find_earliest_write_time_us(database: Database) -> int:
    """Return the earliest write time that a write from now on may get: by the slowest node's clock, less the margin."""
    skew_s = min((node.clock_skew_s or 0 for node in database.health().nodes), default=0)
    return int((clocks.system_time().timestamp() + skew_s - MARGIN_S) * 1_000_000)


def _refuse_to_bury_data(target: Target, keyspace: str, existing: list[str]) -> None:
    """Raise `BackupFailed` for an empty store, unless there is no backup yet, or the newest is its own empty one."""
    storage = target.storage
    if existing and not backup_records.was_empty(storage.address_of(existing[0])):
        kept = storage.address_of(target.name) if target.name else storage
        raise BackupFailed(f"Keyspace {keyspace} has no products, orders or customers, so {kept} is left as it is")


def _record_chain(target: Target, chain: BackupChain, base: BackupChain | None, duration: timedelta) -> None:
    """Save the record on which the next increment builds. Its digest covers every file since the full backup."""
    chain.duration_s = duration.total_seconds() if base else 0.0
    earlier_digest = base.files_digest if base else ""
    chain.files_digest = chains.digest_files(target, [chain.last_file], earlier_digest)
    backup_chain_rows.save(chain)


def _recall_last(storage: storages.Storage) -> list[str]:
    """Return the store's last backup if it was here. A newer generation may have deleted it, but its era goes on."""
    address = backup_records.find_file_and_failure()[0] or ""
    name = Path(address).name
    return [name] if storage.address_of(name) == address else []


def _require_sound_files(database: Database) -> None:
    """Raise DataDamaged if the node of `run` has a damaged index, with which it may have left out rows."""
    cluster_folder = machine_files.CLUSTER.named(database.cluster.metadata.cluster_name).path
    Inventory(machine_files.NODE.named(1).inside(cluster_folder).path).check_indexes()


def _list_earlier(target: Target, keyspace: str, generation: Generation) -> _Earlier:
    """Return the files that a new backup may replace. Raises `BackupFailed` if it must not replace them."""
    if target.name:
        path = Path(target.storage.address_of(target.name))
        if path.exists() and not path.is_file():
            raise BackupFailed(f"{path} is neither a regular file nor a folder")
        return _Earlier([target.name] if path.exists() else [], set())
    backups = dated_backups.select(target.storage.list_names(), keyspace)
    unverified = unverified_files.find(target, generation.select_own(backups))
    others = [name for name in backups if name not in unverified]
    if others and target.retention and target.retention.days and target.is_recorded:
        _require_own(target.storage, generation.select_own(others))
    return _Earlier(list(filter(generation.includes, backups)), unverified)


def _require_own(storage: storages.Storage, existing: list[str]) -> None:
    """Keep a new store with the old settings, or a shop that was left behind by a move, from burying real backups."""
    if backup_records.find_time() is None:
        reason = "this one has never made any"
        advice = "If this store is to replace that one, restore the newest. If both go on, choose another folder"
    # One may be this store's own, if version 1.4.0 died before it recorded that backup.
    elif len(dated_backups.select_since(existing, backup_records.find_last_known_time())) > 1:
        reason = "they are newer than the last of this one"
        advice = "If the shop has moved to another machine, switch this one off. If both go on, choose another folder"
    else:
        return
    raise BackupFailed(
        f"{storage} has backups of another store, because {reason}. {advice}. "
        f"If only this store has the real sales, run `store-manager backup {storage}` once"
    )


@contextmanager
def writing(target: Target, name: str, manifest: files.Manifest) -> Iterator[files.Writer]:
    """Write a backup to its storage. If it is to be encrypted, no unencrypted byte gets there."""
    if not target.recipients and isinstance(target.storage, storages.Folder):
        path = Path(target.storage.address_of(name))
        with files.writing(path, manifest) as writer:
            yield writer
        writer.size_bytes, writer.file_end = path.stat().st_size, target.storage.read_end(name)
        return
    with files.open_scratch() as plain, files.open_scratch() as encrypted:
        with files.packing(plain, manifest, target.shop if target.recipients else None) as writer:
            yield writer
        files.verify(files.OpenBackup(name, plain))
        stored = plain
        if target.recipients:
            encryption.encrypt(plain, encrypted, target.recipients)
            stored = encrypted
        writer.size_bytes = stored.seek(0, os.SEEK_END)
        writer.file_end = files.read_end(stored)
        target.storage.put(name, stored)


def _delete_old(target: Target, generation: Generation, newest: str, existing: list[str]) -> None:
    """Delete abandoned files and expired backups, but none that a kept backup or one of another generation needs."""
    keyspace = dated_backups.keyspace_of(newest)
    names = target.storage.list_names() if target.retention else []
    backups = dated_backups.select_all(names, keyspace)
    interims = filter(generation.includes, filter(dated_backups.interim_number_of, backups))
    earlier = dated_backups.select_all({*existing, *interims} - {newest}, keyspace)
    expired = target.retention.choose_expired(newest, earlier) if target.retention and kept_backups.are_known() else []
    beside = set(backups) - {newest, *earlier}
    for kept in (kept_backups.list_names() | marks.list_kept(names) | beside).intersection(backups):
        chain = dated_backups.list_chain(kept, expired)
        expired = [name for name in expired if name not in chain or name > kept]
    try:
        for name in target.storage.list_abandoned(keyspace) + expired:
            target.storage.delete(name)
    except (StorageFailed, OSError) as error:
        written = target.storage.address_of(newest)
        raise BackupFailed(f"{written} was written, but an old backup can't be deleted: {error}") from error


def list_unsaved(database: Database) -> list[str]:
    """Return the tables and columns of the keyspace that no Model declares, as `schema plan` names them."""
    copiers, left_out = tables.list_copiers(), {table.name for table in declared_tables(tables.LEFT_OUT)}
    unsaved = []
    for table, columns in tables.list_present(database).items():
        if table in copiers:
            unsaved += [f"column:{table}.{name}" for name in columns - copiers[table].columns.keys()]
        elif table not in left_out and not table.startswith(own_tables.PREFIX):
            unsaved.append(f"table:{table}")
    return sorted(unsaved)
