"""The steps of `store-manager run`, in their order. `deployments` has what depends on where the nodes are."""

from __future__ import annotations

import os
import sys
import threading
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import log_outages, logs, machine_files, readiness
from store_manager.database import connections
from store_manager.hosting.network import owner_links, qr_codes, short_address
from store_manager.hosting.node import parent_watch
from store_manager.hosting.run import (
    busy_ports,
    default_backups,
    deployments,
    outage_server,
    scheduled_audits,
    scheduled_backups,
)
from store_manager.hosting.server import early_worker, memory
from store_manager.hosting.server import main as server
from store_manager.hosting.system import restore_sheet, systemd, version_switch
from store_manager.maintenance.backups import files, restore_dialog, restoring, saving
from store_manager.maintenance.backups.errors import KeyspaceInUse
from store_manager.schema import advice
from store_manager.schema.errors import MigrationChanged, NodeAway
from store_manager.schema.runner import SyncOptions
from store_manager.schema.syncs import describe_progress, sync
from store_manager.services.system import upgrades
from store_manager.services.upkeep import alarm_mails
from store_manager.settings import Settings, load, trials
from store_manager.utils import journald
from store_manager.utils.progress import console, showing_steps

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.hosting.run.deployments import Deployment
    from store_manager.maintenance.backups.targets import Target
    from store_manager.schema.runner import SyncProgress

IS_RESTORED = "LAB_IS_RESTORED"
"""With this variable, the restart after an upgrade does not repeat --restore."""

SLOW_START_S = 60.0
POLL_S, SLOW_POLL_S = 0.2, 2.0


def run(
    nodes: int,
    address: str | None = None,
    key: Path | None = None,
    confirm: tuple[str, ...] = (),
    skip: tuple[str, ...] = (),
    *,
    die_with_parent: bool,
    upgrade_backup: bool = True,
    keep_keys: bool = False,
) -> None:
    """Start the nodes, restore the backup at `address` if there is one, and serve until the store is stopped."""
    memory.return_large_blocks()
    address = None if os.environ.get(IS_RESTORED) else address
    deployment = deployments.choose(nodes)
    if address:
        deployment.require_restorable()
    if die_with_parent:
        parent_watch.die_with_parent(os.getppid())
    parent_watch.hang_up_with_terminal()
    is_on_terminal = sys.stderr.isatty()
    settings = load(log_format="console", log_level="WARNING") if is_on_terminal else load()
    if journald.is_wanted():  # the start of the nodes logs, too
        _log_only_warnings(settings)
    if renewal := systemd.advise_renewal(Path.cwd(), settings):
        click.echo(f"Warning: {renewal}", err=True)
    # These can fail, so they come before the nodes, which take long to start.
    settings.check_certificate()
    busy_ports.require_free(settings)
    backup_target = scheduled_backups.find_target(default_backups.with_default(settings, nodes))
    with deployment.monitoring(settings) as settings, alarm_mails.mailing(settings), ExitStack() as fetched:
        backup = fetched.enter_context(restore_dialog.fetch(address, settings, key)) if address else None
        if backup:
            files.verify(backup)
        else:
            deployment.mention_other_shops()
        stand_in = outage_server.StandIn(settings)

        def run_store() -> None:
            nonlocal backup, upgrade_backup
            if not backup:
                deployment.require_same_shop(settings)
            log_outages.forget()
            with early_worker.started(settings) as worker, deployment.running_nodes(settings) as connected:
                if backup:
                    with_lists = default_backups.with_default_if_present(connected, nodes)
                    restore_shop(deployment, with_lists, backup, confirm, skip, keep_keys=keep_keys)
                    fetched.close()
                    version_switch.restart_variables[IS_RESTORED] = "1"
                    backup, upgrade_backup = None, False
                _prepare(deployment, connected, confirm, upgrade_backup=upgrade_backup)
                backed_up = default_backups.with_default(connected, nodes)
                default_backups.prepare(backed_up, nodes)
                _serve(deployment, backed_up, backup_target, stand_in, worker)

        if settings.store_address and not backup:
            stand_in.keep_trying(lambda: deployment.run_guarded(settings, run_store))
        else:
            deployment.run_guarded(settings, run_store)


def _prepare(deployment: Deployment, settings: Settings, confirm: tuple[str, ...], *, upgrade_backup: bool) -> None:
    """Bring the store on its running nodes up to this version."""
    _log_only_warnings(settings)
    deployment.mute_explained_warnings(settings)
    try:
        if upgrade_backup:
            scheduled_backups.save_before_upgrade(deployment, settings, confirm)
        sync_schema(deployment, settings, confirm)
    except (MigrationChanged, NodeAway) as error:
        deployment.handle_refused_sync(error)
    deployment.prepare_to_serve(settings)


def _serve(
    deployment: Deployment,
    settings: Settings,
    backup_target: Target | None,
    stand_in: outage_server.StandIn,
    worker: early_worker.EarlyWorker | None,
) -> None:
    """Serve the prepared store until it ends."""
    if sys.stderr.isatty():
        logs.muted_warnings.add("database_warning")  # each worker would repeat them when it connects
    link = owner_links.create_if_needed(settings) if _may_show_link(settings) else None
    stand_in.make_way()
    threading.Thread(target=_announce, args=(settings, link), daemon=True).start()
    with (
        scheduled_backups.scheduled(deployment, settings, backup_target),
        scheduled_audits.scheduled(deployment, settings),
        deployment.compacting(settings),
    ):
        server.serve(settings, worker)


def _log_only_warnings(settings: Settings) -> None:
    logs.configure("ERROR" if settings.log_level == "ERROR" else "WARNING", settings.log_format)


def _may_show_link(settings: Settings) -> bool:
    # A desktop's terminal may have systemd's INVOCATION_ID, too.
    is_unattended = os.environ.get(systemd.NO_LINK) or (os.environ.get("INVOCATION_ID") and not sys.stderr.isatty())
    return bool(settings.http_tls_cert) and not settings.is_local and not is_unattended


def restore_shop(
    deployment: Deployment,
    settings: Settings,
    backup: files.OpenBackup,
    confirm: tuple[str, ...],
    skip: tuple[str, ...],
    *,
    keep_keys: bool,
) -> None:
    """Restore a backup, unless there is a shop already."""
    logs.configure("ERROR", settings.log_format)  # the nodes would warn of each large batch
    settings = saving.with_long_timeouts(settings)
    with closing(connections.connect(settings)) as database:
        try:
            planned = restoring.Restore(
                database, settings, backup, skip, servers_stopped=deployment.is_only_server(), confirmed=confirm
            )
        except KeyspaceInUse as error:
            if (folder := deployment.find_data_folder()) is None:
                raise
            raise KeyspaceInUse(
                f"{folder} has a shop already, so nothing was restored. Start it without --restore, or rename that "
                "folder first"
            ) from error
        restore_dialog.describe_backup(planned)
        restore_dialog.carry_out(planned, settings, confirm, skip, keep_keys=keep_keys)
        deployment.replicate_system_keyspaces(database, settings)


def sync_schema(deployment: Deployment, settings: Settings, confirmed: tuple[str, ...] = ()) -> None:
    """Sync the schema with the Models. Then finish an upgrade, or offer a new store the sample data."""
    with closing(connections.connect(settings)) as database:
        with showing_steps("Checking the tables") as report:
            synced = sync(
                database,
                settings,
                # This store's own server starts later.
                options=SyncOptions(confirmed=confirmed, servers_stopped=deployment.is_only_server()),
                on_progress=_summarizing(report),
            )
        if synced.was_empty:
            deployment.replicate_system_keyspaces(database, settings)
            if not settings.store_address:  # a managed installation is a real shop
                deployment.load_sample(database, settings)
            return
        for step in advice.look_for_values(database, synced.left):
            if step.advice and step.has_values is not False:
                click.echo(" ".join([f"No Model declares {step.destroys}.", *step.advice]), err=True)
        if not upgrades.read():
            deployment.finish_upgrade(database, settings)


def _summarizing(report: Callable[[str], None]) -> Callable[[SyncProgress], None]:
    """Return what shows the progress of a sync. Where each step would be a line, all new tables and types share one."""
    has_tables = False

    def show(progress: SyncProgress) -> None:
        nonlocal has_tables
        text = describe_progress(progress)
        if console.is_terminal or not text.startswith(("create table ", "create type ")):
            report(f"Schema: {text}")
        elif not has_tables:
            has_tables = True
            report("Schema: create the tables")

    return show


def _announce(settings: Settings, link: str | None) -> None:
    """Print the store's address as soon as it is ready, and the owner's link if there is one."""
    url, started_s, is_slow = owner_links.find_url(settings), time.monotonic(), False
    while not readiness.is_ready(settings):
        if not is_slow and time.monotonic() - started_s >= SLOW_START_S:
            is_slow = True
            journald.say(f"The store is still starting. {url}/readyz says what it waits for.")
        time.sleep(SLOW_POLL_S if is_slow else POLL_S)
    memory.return_free_memory()
    hint = "" if journald.is_wanted() else "   (Ctrl-C stops it)"
    console.print(f"The store is ready: [bold]{url}/[/bold]{hint}", soft_wrap=True)
    if trials.is_here():
        console.print(f"{trials.NOTICE}, not the shop.")
    elif Path(settings.backup_to).parent == machine_files.BACKUPS.path.absolute():
        console.print(f"Its backups go to {settings.backup_to}. BACKUP_TO names another disk.", soft_wrap=True)
    if restore_sheet.PATH.exists() and not os.environ.get(systemd.NO_LINK):  # else `setup` says so
        console.print(f"{restore_sheet.PATH} has a secret key. Print it, then run `store-manager backup-key`.")
    if link:
        qr_codes.show(settings, link)
    elif settings.store_address:
        console.print(f"A new device begins at {short_address.find_first_page(settings)}", soft_wrap=True)
