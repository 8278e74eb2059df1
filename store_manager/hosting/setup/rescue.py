"""`store-manager machines rescue`: the last of three machines saves the shop into a file for `setup --restore`.

Only a copy of its data runs. So the machine stays a member, and goes on as before if another one comes back after all.
"""

from __future__ import annotations

import shutil
import tempfile
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import asdict, replace
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import click

from store_manager import machine_files
from store_manager.dao import repairs as repair_rows
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.hosting.high_availability import member_state, peer_api
from store_manager.hosting.high_availability.cluster_view import Status
from store_manager.hosting.node import resources
from store_manager.hosting.node.isolated_node import IsolatedCluster
from store_manager.hosting.node.networked_node import MemberClient
from store_manager.hosting.node.nodes import DATA_CENTER
from store_manager.hosting.run import data_copies, local_nodes
from store_manager.hosting.setup.invitations import MANUAL
from store_manager.hosting.system import backup_identity, restore_sheet, version_switch
from store_manager.maintenance.backups import dated_backups, encryption, generations, last_replica, saving, storages
from store_manager.maintenance.backups.targets import Target
from store_manager.schema.replications import write_replication
from store_manager.services.system import backup_records
from store_manager.services.system.machine_states import FULL_COUNT, GrowthStep
from store_manager.services.system.repair_alarms import FULL
from store_manager.settings import load
from store_manager.utils.clock_records import to_moment
from store_manager.utils.progress import showing_rows, showing_steps

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime

    from store_manager.hosting.high_availability.member_state import Membership
    from store_manager.settings import Settings

_INCOMPLETE = "This machine does not have all of the shop's data. Rescue another one, or follow the restore sheet."
_TIME = "%Y-%m-%d %H:%M:%S UTC"


class Advice(NamedTuple):
    """How the file compares with the backups, and whether it is the one to restore."""

    text: str
    restores_file: bool = True


def rescue(address: str) -> None:
    """Back up a copy of this machine's data into a new file, and say what to restore."""
    settings, membership = saving.with_long_timeouts(load()), _require_survivor()
    file = _require_new_file(address, settings)
    key_file = machine_files.RESCUE_KEY.inside(machine_files.HOME.path.resolve()).path
    _require_lost_partners(membership)
    with _paused(), _running_copy(settings) as own, closing(connections.connect(own)) as database:
        if not has_rows_from_before_growth(membership):
            raise click.ClickException(_INCOMPLETE)
        keys = encryption.parse_public_keys([*settings.backup_public_keys, _provide_key(key_file)])
        target = backup_identity.attach(Target(storages.Folder(file.parent), file.name, keys), settings)
        target = target.with_confirmed_key()
        with showing_rows() as report:
            saved = last_replica.save(database, target, report)
        advice = compare_with_backups(settings, saved.written_until, backup_records.find_time(), generations.read())
        unsaved = saving.list_unsaved(database)
    click.echo(f"{file}: {saved.rows:,} rows until {saved.written_until:{_TIME}}, encrypted, verified")
    click.echo("It lacks what only the other machines saved: after that time, or while this one was off or cut off.")
    if missed_since_s := membership.find_missed_since_s():
        click.echo(
            f"Warning: this machine has missed writes since {to_moment(missed_since_s):{_TIME}}. So any backup after "
            "that time may have sales that this file lacks, deleted data may return, and the audit may find errors."
        )
    for table, count in saved.fragments.items():
        click.echo(f"Warning: {count:,} of the {table} are left out, because this machine missed their creation.")
    if unsaved:
        click.echo(f"No Model declares these, so they are not in the file: {', '.join(unsaved)}")
    click.echo("After a restore, the tills bring back their sales, but no invoices and no changes in the back office.")
    click.echo(f"The file's secret key is in {key_file}. Delete both when the restored shop has a backup.\n")
    click.echo(advice.text)
    if advice.restores_file:
        arguments = restore_sheet.quote_arguments("--restore", str(file), "--key", str(key_file))
        click.echo(f"To restore this file, run:\n\n    make setup ARGS={arguments}\n")
        click.echo("For another machine, copy the file and its key, and switch this one off first.")
        click.echo(f"If the restore's audit finds errors, see {MANUAL}.")


def _require_survivor() -> Membership:
    membership = member_state.find()
    if reason := membership.retirement if membership else member_state.describe_supersession():
        raise click.ClickException(reason)
    if not (membership or local_nodes.list_shops()):
        raise click.ClickException("This folder has no shop. Run the command in the store's folder.")
    if membership is None or (not membership.roster.is_shared and membership.member == membership.roster.members[0]):
        raise click.ClickException("This machine needs no other one. Start its store, and use `store-manager backup`.")
    has_tables = any(local_nodes.find_cluster(1).node(1).directory.glob("data/*/orders-*"))
    if not (membership.roster.is_shared and membership.has_node and has_tables):
        raise click.ClickException(_INCOMPLETE)
    return membership


def has_rows_from_before_growth(membership: Membership) -> bool:
    """Tell whether the copy has the rows from before the growth. The third machine gets them by its last repair."""
    if membership.roster.step != GrowthStep.FACTOR_3 or membership.member != membership.roster.members[-1]:
        return True
    return (repair := repair_rows.find_repair(FULL)) is not None and repair.nodes == FULL_COUNT


def _require_new_file(address: str, settings: Settings) -> Path:
    file = Path(address).expanduser().resolve()
    if storages.is_remote(address) or address.endswith("/"):
        raise click.ClickException("Name a file, such as ~/shop.backup, and no folder or bucket.")
    for folder in filter(None, (settings.backup_to, str(machine_files.HOME.path))):
        if file.is_relative_to(Path(folder).expanduser().resolve()):
            raise click.ClickException(f"The store manages the files in {folder}. Name a file in another folder.")
    try:
        if file.exists():
            raise click.ClickException(f"{file} exists. Name a new file.")
        tempfile.TemporaryFile(dir=file.parent).close()
    except OSError as error:
        raise click.ClickException(f"{file} can't be written: {error.strerror}.") from error
    return file


def _require_lost_partners(membership: Membership) -> None:
    """Ask the other machines' stores. One that can't sell may be damaged, so it only gets a warning."""
    request = {
        "call": "exchange",
        "status": asdict(Status(membership.machine_id, membership.address, membership.roster)),
    }
    for address in set(membership.addresses.values()):
        with suppress(StoreError):
            status = Status.parse(peer_api.call(address, peer_api.make_context(), request, peer_api.TIMEOUT_S))
            if status.machine_id == membership.machine_id:
                continue
            newest = max(membership.roster, status.roster, key=lambda one: one.rank)
            if reason := replace(membership, roster=newest).retirement:
                raise click.ClickException(reason)
            if status.can_sell:
                raise click.ClickException(
                    f"The shop still sells at {address}, so it needs no rescue. Use `store-manager backup` there."
                )
            click.echo(f"Warning: the machine at {address} responds. If its store and this one work, restore nothing.")


@contextmanager
def _paused() -> Iterator[None]:
    """Keep the store from starting its node. The store resumes by itself, even if this process is killed."""
    with ExitStack() as stack:
        try:
            stack.enter_context(version_switch.working_alone())
        except BlockingIOError:
            raise click.ClickException("An upgrade or another rescue runs in this folder. Wait for it.") from None
        except OSError as error:
            raise click.ClickException(f"{error.filename} can't be written: {error.strerror}.") from error
        if version_switch.is_store_running():
            click.echo("The store pauses meanwhile, and the tills go on selling offline.")
        stack.enter_context(version_switch.locking(version_switch.PAUSE))
        cluster = local_nodes.find_cluster(1)
        if not version_switch.await_pause() or cluster.process(cluster.node(1)):
            raise click.ClickException("The store or its node did not stop. Stop it, then try again.")
        yield


@contextmanager
def _running_copy(settings: Settings) -> Iterator[Settings]:
    """Yield the settings of a copy that is its own only replica, and delete that copy afterwards."""
    try:
        cluster = _copy()
        with local_nodes.started(cluster):
            cluster.check_files(reads_all=True)
            node, keyspace = cluster.node(1), settings.cassandra_keyspace
            with closing(MemberClient(node)) as client:
                changes = "TRUNCATE system.peers", "TRUNCATE system.peers_v2"
                refusal = "".join(map(client.change_schema, (*changes, write_replication(keyspace, {DATA_CENTER: 1}))))
                if not (ring := client.read_ring(keyspace)) or ring.factor != 1 or ring.owners:
                    advice = refusal or "Check this machine's clock, then try again."
                    raise click.ClickException(f"The copy of the data can't work alone. {advice}")
            yield replace(local_nodes.point_at(cluster, settings), cassandra_port=node.cql_port)
    finally:
        version_switch.remove(data_copies.find_trial())


def _copy() -> IsolatedCluster:
    own = local_nodes.find_cluster(1)
    try:
        version_switch.remove(data_copies.find_trial())  # a killed rescue leaves it
        needed_mb = sum(one.stat().st_size for one in own.node(1).directory.rglob("*")) // 2**20 + resources.DISK_MB
        if shutil.disk_usage(own.home).free < needed_mb * 2**20:
            raise click.ClickException(f"The copy of the data needs {needed_mb:,} MB free in {own.home}. Make room.")
        with showing_steps("Copying this machine's data"):
            return IsolatedCluster(**{**vars(own), "home": data_copies.make_trial(), "production_jit": False})
    except OSError as error:
        raise click.ClickException(f"{own.directory} can't be copied. Check the disk: {error!s:.400}") from error


def _provide_key(file: Path) -> str:
    """Return the public key of the secret one in this file. It stays the same, because an earlier rescue needs it."""
    if not (file.exists() and file.stat().st_size):
        file.unlink(missing_ok=True)
        encryption.write_key_file(file, *encryption.create_key())
    return str(encryption.parse_secret_keys(file.read_bytes())[0].to_public())


def compare_with_backups(
    settings: Settings, written_until: datetime, recorded_at: datetime | None, generation: generations.Generation
) -> Advice:
    """Say whether the file or the last backup is newer. `recorded_at` is the last backup that the data know of."""
    known = "This machine knows of no backup."
    if recorded_at:
        known = f"This file is newer than the last backup that this machine knows of, from {recorded_at:{_TIME}}."
    if not settings.backup_to:
        return Advice(f"Without BACKUP_TO, the backups are in .lab/backups on each of the machines. {known}")
    known += " Another machine may have made a later one.\nIf the backups are lost, restore with --backup-to PLACE."
    try:
        storage = storages.open_storage(settings.backup_to, settings)
        present = storage.list_names()
    except StoreError as error:
        return Advice(f"{error.message}.\n{known}")
    if generation.find_newer(present, settings.cassandra_keyspace):
        return Advice(
            f"{storage} shows that the shop was restored on another machine. This file lacks all that was saved "
            "there, so restore it only if that restore was a mistake.",
            restores_file=False,
        )
    if not (names := dated_backups.select_all(present, settings.cassandra_keyspace)):
        return Advice(f"{storage} has no backup here. Its disk may be at another machine.\n{known}")
    began_at, last = dated_backups.time_of(names[0]), storage.address_of(names[0])
    lack = f"{last} lacks everything after {began_at:{_TIME}}."
    if began_at <= written_until:
        return Advice(f"This file is newer than the last backup. {lack}")
    return Advice(
        f"The last backup is newer than this file. {lack}\nUnless the shop still runs elsewhere, follow the restore "
        "sheet. Keep this file until that has worked.",
        restores_file=False,
    )
