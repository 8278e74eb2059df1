"""Restores a backup into an empty keyspace.

A metadata entry marks the keyspace from before the first row until after the audit. While it is there, no server starts
to serve and no backup is made. The next restore then empties the keyspace and begins again.
"""

from __future__ import annotations

from collections import deque
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from operator import itemgetter
from typing import TYPE_CHECKING, Any
from uuid import UUID

from cassandra.metadata import protect_name

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import table_copies as table_rows
from store_manager.database.failures import DRIVER_ERRORS
from store_manager.errors import OutcomeUnknown
from store_manager.maintenance import clock_reset
from store_manager.maintenance.audit import runs as audits
from store_manager.maintenance.audit.findings import Finding, GracePeriod
from store_manager.maintenance.backups import files, rolling_forward, tables, undeclared_data, ways_back
from store_manager.maintenance.backups.errors import BackupInvalid, KeyspaceInUse, RestoreRefused
from store_manager.models import ClosedStockSum, ProductDigest, Valuation
from store_manager.schema import fences, migrations, syncs
from store_manager.schema.own_tables import NOT_NEEDED
from store_manager.schema.runner import SyncOptions
from store_manager.services.access import callers
from store_manager.services.events import watermark
from store_manager.services.system import backup_records, upgrades
from store_manager.services.system.backup_records import RESTORING
from store_manager.utils.clock_records import to_moment

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator

    from store_manager.database.connections import Database
    from store_manager.database.statements import BatchPart
    from store_manager.settings import Settings

type SizedInsert = tuple[BatchPart, int]

MAX_BATCH_BYTES = 16_000
"""Of JSON. Cassandra refuses a batch of several partitions from 50 kB on, by its own measure."""

MAX_PARTITION_BATCH_BYTES = 64_000
"""A batch of one partition may be larger. It costs the node a single write."""

PARALLEL_BATCHES = 8
"""Up to 0.5 MB are on their way. A node with 512 MB of heap accepts 12 MB from one client before it pushes back."""

PAID_COSTS = "column:stocks.amount"

BOOKINGS = ("orders", "stocks")
"""The tables whose rows are judged by the release that has written them."""


@dataclass(frozen=True)
class Restored:
    """What to tell the operator, and what the audit could not repair."""

    told: list[str]
    wrong: list[Finding]


class Restore:
    """A verified backup, and a keyspace that can take it. Only `run` writes."""

    def __init__(
        self,
        database: Database,
        settings: Settings,
        backup: files.Source,
        skipped: Collection[str] = (),
        *,
        servers_stopped: bool = False,
        confirmed: Collection[str] = (),
    ) -> None:
        """Raise `BackupInvalid` or `RestoreRefused` unless the restore can be done without the `skipped` leftovers."""
        self._database, self._settings, self.backup = database, settings, backup
        self._servers_stopped = servers_stopped
        self._tables = tables.list_copiers()
        self._last_booking_us = 0
        self._skips_data = bool(skipped)
        self.manifest = files.verify(backup)
        if self.manifest.previous:
            raise BackupInvalid(f"{backup} is an increment, and was not merged with the backups that it needs")
        self._require_known_schema(self._require_paid_costs(set(skipped)), confirmed)
        self._require_empty()

    def run(
        self, on_progress: Callable[[str, int], object], *, keep_keys: bool = False, confirmed: Collection[str] = ()
    ) -> Restored:
        """Create the tables, write the rows, run later migrations, finish the upgrade, roll forward, and make safe."""
        began_at = datetime.fromisoformat(self.manifest.began_at)
        options = SyncOptions(confirmed=confirmed, servers_stopped=self._servers_stopped, restored_until=began_at)
        on_progress("tables", 0)
        self._require_empty()  # the operator may have taken long to answer
        # Empty tables too: a tombstone would hide a restored row. The table with the mark comes last.
        derived = {model.__table_name__ for model in (Valuation, ProductDigest, ClosedStockSum)}  # versions will repeat
        self._truncate(derived & tables.list_present(self._database).keys())
        self._truncate(sorted(self._list_present() - {"schema_migrations"}, key=lambda name: name == "store_facts"))
        syncs.sync(self._database, self._settings, options=options)
        self._truncate(["schema_migrations", "schema_marks", "store_facts"])  # the backup says what was migrated
        metadata_rows.record(RESTORING, self.manifest.began_at)
        self._write_rows(on_progress)
        on_progress("migrations", 0)
        options = replace(options, restored_until=max(began_at, to_moment(self._last_booking_us / 1_000_000)))
        syncs.sync(self._database, self._settings, options=options)
        fences.finish_upgrade(self._database, self._settings, options)
        on_progress("recent changes", 0)
        with callers.as_service():
            rolling_forward.outdate_sums(self.manifest.sold_at, self.manifest.booked_at)
            rolling_forward.roll_forward(map(UUID, self.manifest.recent_orders))
        if (latest := max(began_at, watermark.find_time() or began_at)) > clocks.now() + clocks.USUAL_SKEW:
            clock_reset.reset_derived_data(self._database, latest)
        wrong: list[Finding] = []

        def repair() -> None:
            wrong.extend(_repair(on_progress) and _repair(on_progress))  # a repair may have needed a later one

        places = [str(self.backup)]
        told = ways_back.make_safe(self._settings, began_at, keep_keys=keep_keys, places=places, repair=repair)
        backup_records.record_backup(began_at, str(self.backup))
        metadata_rows.record(RESTORING, "")
        return Restored(told, wrong)

    def _require_paid_costs(self, skipped: set[str]) -> set[str]:
        """Refuse what an older release has saved of an upgraded store. Return the other `skipped` names."""
        if not self._is_too_new_for_its_maker():
            return skipped
        if PAID_COSTS not in skipped:
            raise BackupInvalid(
                f"Version {self.manifest.version} made this backup after the upgrade to {upgrades.RELEASE}, so it "
                "lacks the closed months, and what was paid for goods since then. Restore a backup of the newer "
                f"version. To restore with wrong stock values, use {_name_options([PAID_COSTS])}"
            )
        return skipped - {PAID_COSTS}

    def _is_too_new_for_its_maker(self) -> bool:
        if not self.manifest.version.startswith("1.") or upgrades.MIGRATION not in self.manifest.migrations:
            return False
        partitions = self._read_partitions(("store_facts", "schema_migrations"))
        rows = {values["name"]: values for _, some in partitions for values, _, _ in some}
        has_fence = bool(rows.get(upgrades.OLDEST_RELEASE, {}).get("value"))
        return has_fence or rows[upgrades.MIGRATION]["outcome"] == NOT_NEEDED

    def _require_known_schema(self, skipped: set[str], confirmed: Collection[str]) -> None:
        known = {one.name: one.checksum for one in migrations.read_all(self._settings, None)}
        accepted = known.keys() & filter(migrations.may_be_confirmed, confirmed)  # changed files, not missing ones
        differing = sorted(self.manifest.migrations.items() - known.items())
        unknown = [f"migration {name}" for name, _ in differing if name not in accepted]
        gone = undeclared_data.find(self.backup, self.manifest, self._tables)
        lacking = ", ".join(unknown + [name.replace(":", " ") for name in sorted(gone - skipped)])
        if unknown:
            raise BackupInvalid(
                f"This installation lacks the backup's {lacking}. Restore it with release "
                f"{self.manifest.version}, and name the folder of your own migrations in SCHEMA_MIGRATIONS"
            )
        if lacking:
            raise BackupInvalid(
                f"No Model declares the backup's {lacking}. To keep these data, restore with the Models that made the "
                f"backup. To restore without them, use {_name_options(gone)}"
            )
        if skipped - gone:
            raise RestoreRefused(
                f"Leave out {_name_options(skipped - gone)}: only what the backup has and no Model declares is skipped"
            )

    def _list_present(self) -> set[str]:
        return self._tables.keys() & tables.list_present(self._database).keys()

    def _require_empty(self) -> None:
        present = self._list_present()
        if "store_facts" in present and metadata_rows.find(RESTORING):
            return
        if used := [
            name for name in self._tables if name in present - tables.MAINTENANCE and table_rows.has_rows(name)
        ]:
            raise KeyspaceInUse(
                f"Keyspace {self._settings.cassandra_keyspace} is not empty: table {used[0]} has rows. Nothing was "
                "written. Set CASSANDRA_KEYSPACE to a new name"
            )

    def _truncate(self, names: Iterable[str]) -> None:
        for name in names:
            try:
                self._database.raw.execute(f"TRUNCATE {self._settings.cassandra_keyspace}.{protect_name(name)}")
            except DRIVER_ERRORS as error:
                raise RestoreRefused(f"Table {name} can't be emptied. A restore needs every node: {error}") from error

    def _write_rows(self, on_progress: Callable[[str, int], object]) -> None:
        pending, done = deque[Future[None]](), 0
        with ThreadPoolExecutor(PARALLEL_BATCHES, thread_name_prefix="restore") as pool:
            for batch in pack_batches(self._read_inserts()):
                pending.append(pool.submit(table_rows.write, batch))
                if len(pending) > PARALLEL_BATCHES:
                    pending.popleft().result()
                on_progress("rows", done := done + len(batch))
            for one in pending:
                one.result()
        self._write_counters()

    def _write_counters(self) -> None:
        """Add each count once to its empty table. After an unknown outcome, the next restore empties it again."""
        counting = {name for name, table in self._tables.items() if table.counters and name in self.manifest.columns}
        for table, rows in self._read_partitions(counting) if counting else ():
            try:
                for values, _, _ in rows:
                    self._tables[table].add_counts(values)
            except OutcomeUnknown as error:
                raise RestoreRefused(f"A write to table {table} got no response. Run the restore again") from error

    def _read_partitions(self, names: Collection[str]) -> Iterator[tuple[str, list[Any]]]:
        """Yield the table and the rows of each partition, without leftovers. A row is values, write time and expiry."""
        for table, rows in files.read(self.backup, self.manifest, names):
            copier = self._tables[table]
            for row in rows if self._skips_data else ():
                row[0] = undeclared_data.remove(row[0], copier, set())
            for partition in copier.split_partitions(rows):
                yield table, partition

    def _read_inserts(self) -> Iterator[list[SizedInsert]]:
        """Yield the inserts of each partition, for its rows that have not expired."""
        now_s = int(clocks.system_time().timestamp())
        # If this clock is behind, a write time in its future would hide the store's next writes.
        latest_us = (now_s - 1) * 1_000_000
        plain = {name for name in self.manifest.columns.keys() & self._tables.keys() if not self._tables[name].counters}
        for table, rows in self._read_partitions(plain):
            if table == "store_facts" and rows[0][0]["name"] == RESTORING:
                continue
            if table in BOOKINGS:
                self._last_booking_us = max(self._last_booking_us, *(written_us for _, written_us, _ in rows))
            make_insert = self._tables[table].make_insert
            yield [
                make_insert(values, min(written_us, latest_us), expires_s - now_s if expires_s else 0)
                for values, written_us, expires_s in rows
                if not expires_s or expires_s > now_s
            ]


def pack_batches(partitions: Iterable[list[SizedInsert]]) -> Iterator[list[BatchPart]]:
    """Yield batches of the inserts. Small partitions share a batch, and a large one has batches of its own."""
    shared: list[BatchPart] = []
    shared_bytes = 0
    for inserts in partitions:
        size = sum(map(itemgetter(1), inserts))
        if size > MAX_BATCH_BYTES:
            yield from _split_partition(inserts)
            continue
        if shared_bytes + size > MAX_BATCH_BYTES:
            yield shared
            shared, shared_bytes = [], 0
        shared += map(itemgetter(0), inserts)
        shared_bytes += size
    if shared:
        yield shared


def _split_partition(inserts: list[SizedInsert]) -> Iterator[list[BatchPart]]:
    batch: list[BatchPart] = []
    batch_bytes = 0
    for part, size in inserts:
        if batch and batch_bytes + size > MAX_PARTITION_BATCH_BYTES:
            yield batch
            batch, batch_bytes = [], 0
        batch.append(part)
        batch_bytes += size
    yield batch


def _name_options(names: Iterable[str]) -> str:
    return " ".join(f"--skip {name}" for name in sorted(names))


def _repair(on_progress: Callable[[str, int], object]) -> list[Finding]:
    """Bring indexes, claims and sums in line with their sources. Return what is still wrong."""
    wrong = []
    for event in audits.run(audits.plan(GracePeriod(timedelta(0))), repair=True):
        if not isinstance(event, Finding):
            on_progress(f"audit of {event.check}", event.looked_at)
        elif not event.repaired:
            wrong.append(event)
    return wrong
