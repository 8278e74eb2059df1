"""`store-manager run`: the whole store on this machine, on Cassandra nodes of its own."""

from __future__ import annotations

import os
import sys
import threading
import time
from contextlib import ExitStack, closing
from typing import TYPE_CHECKING

import click

from store_manager import logs, readiness
from store_manager.database import connections
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.network import owner_links, presence, qr_codes
from store_manager.hosting.node import parent_watch
from store_manager.hosting.node.errors import MachineStopped
from store_manager.hosting.run import (
    clock_guard,
    local_nodes,
    member_node,
    outage_server,
    scheduled_audits,
    scheduled_backups,
)
from store_manager.hosting.server import main as server
from store_manager.hosting.system import restore_sheet, systemd, version_switch
from store_manager.maintenance.backups import files, restore_dialog, restoring, saving
from store_manager.maintenance.backups.errors import KeyspaceInUse
from store_manager.maintenance.cluster import replication
from store_manager.schema import advice
from store_manager.schema.errors import MigrationChanged, NodeAway
from store_manager.schema.runner import SyncOptions
from store_manager.schema.syncs import describe_progress, sync
from store_manager.services.indexes import legacy_search
from store_manager.services.samples import first_start
from store_manager.services.shop import regions
from store_manager.services.system import upgrades
from store_manager.services.upkeep import alarm_mails, currency_changes, finishing_upgrades
from store_manager.settings import Settings, load
from store_manager.settings.replication import replication_warnings
from store_manager.utils.progress import console, showing_steps

if TYPE_CHECKING:
    from pathlib import Path

    from store_manager.database.connections import Database
    from store_manager.hosting.high_availability.heartbeat import Heartbeat
    from store_manager.hosting.system.clock_monitor import Watch
    from store_manager.maintenance.backups.targets import Target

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
    """Carry out `store-manager run`."""
    _check_restore(address, has_options=bool(key or skip or keep_keys))
    address = None if os.environ.get(IS_RESTORED) else address
    if die_with_parent:
        parent_watch.die_with_parent(os.getppid())
    parent_watch.hang_up_with_terminal()
    is_on_terminal = sys.stderr.isatty()
    settings = load(log_format="console", log_level="WARNING") if is_on_terminal else load()
    # These can fail, so they come before the nodes, which take long to start.
    settings.check_certificate()
    server.find_address(settings.http_host, settings.http_port)
    backup_target = scheduled_backups.find_target(settings)
    with ExitStack() as stack, ExitStack() as fetched:
        watch = stack.enter_context(clock_guard.watched(settings, nodes))
        heartbeat = stack.enter_context(member_node.keeping(settings, nodes, watch))
        settings = stack.enter_context(presence.on_network(settings, heartbeat))
        stack.enter_context(alarm_mails.mailing(settings))
        backup = fetched.enter_context(restore_dialog.fetch(address, settings, key)) if address else None
        if backup:
            files.verify(backup)
        elif local_nodes.are_used():
            _mention_other_shops(nodes)
        stand_in = outage_server.StandIn(settings)

        def run_store() -> None:
            nonlocal backup, upgrade_backup
            if not (backup or heartbeat):
                local_nodes.require_same_shop(settings, nodes)
            with member_node.running(heartbeat, settings) if heartbeat else local_nodes.running(settings, nodes) as own:
                if backup:
                    restore_shop(own, nodes, backup, confirm, skip, keep_keys=keep_keys)
                    fetched.close()
                    version_switch.restart_variables[IS_RESTORED] = "1"
                    backup, upgrade_backup = None, False
                _serve(own, nodes, confirm, backup_target, stand_in, watch, heartbeat, upgrade_backup=upgrade_backup)

        if settings.store_address and not backup:
            stand_in.keep_trying(lambda: clock_guard.run_guarded(watch, settings, run_store))
        else:
            clock_guard.run_guarded(watch, settings, run_store)


def _check_restore(address: str | None, *, has_options: bool) -> None:
    if address is not None and not address.strip():
        raise click.BadParameter("is empty", param_hint="--restore")
    if not address and has_options:
        raise click.UsageError("--key, --keep-keys and --skip need --restore.")
    if address and local_nodes.are_used() and member_state.exists() and not os.environ.get(IS_RESTORED):
        raise click.UsageError("This machine is one of several. Use `store-manager setup --restore`.")


def _serve(
    settings: Settings,
    nodes: int,
    confirm: tuple[str, ...],
    backup_target: Target | None,
    stand_in: outage_server.StandIn,
    watch: Watch | None,
    heartbeat: Heartbeat | None,
    *,
    upgrade_backup: bool,
) -> None:
    """Prepare the store on its running nodes, and serve until it ends."""
    logs.configure("ERROR" if settings.log_level == "ERROR" else "WARNING", settings.log_format)
    if local_nodes.are_used() and nodes == 1:  # nobody chose that factor, and `_announce` says what it means
        logs.muted_warnings.update(replication_warnings(settings, nodes))
    try:
        if upgrade_backup:
            scheduled_backups.save_before_upgrade(settings, confirm)
        _prepare(settings, confirm)
    except (MigrationChanged, NodeAway) as error:
        if not member_state.is_shared():
            raise
        if isinstance(error, NodeAway):
            raise MachineStopped("This version has to change the shop's tables, which needs all machines.") from error
        click.echo(f"This machine serves without changing the shop's tables. {error.message}", err=True)
    clock_guard.heal(watch, settings)
    if sys.stderr.isatty():
        logs.muted_warnings.add("database_warning")  # each worker would repeat them when it connects
    link = owner_links.create_if_needed(settings) if _may_show_link(settings) else None
    if settings.store_address and local_nodes.are_used():
        local_nodes.remember_shop(nodes, settings.store_address)
    stand_in.make_way()
    own_watch = watch if member_state.has_only_node() else None  # else the sales of a wrong time may be the others'
    threading.Thread(target=_announce, args=(settings, link), daemon=True).start()
    with (
        scheduled_backups.scheduled(settings, backup_target),
        scheduled_audits.scheduled(settings, own_watch, heartbeat),
    ):
        server.serve(settings)


def _may_show_link(settings: Settings) -> bool:
    # A desktop's terminal may have systemd's INVOCATION_ID, too.
    is_unattended = os.environ.get(systemd.NO_LINK) or (os.environ.get("INVOCATION_ID") and not sys.stderr.isatty())
    return bool(settings.http_tls_cert) and not settings.is_local and not is_unattended


def _mention_other_shops(nodes: int) -> None:
    for other in local_nodes.list_shops():
        if other != nodes:
            click.echo(
                f"Another shop, a {other}-node one, is in {local_nodes.find_home()}/store-{other}. "
                f"This one has its own data. To move that shop here, back it up, then use `store-manager run --nodes "
                f"{nodes} --restore FILE --keep-keys`.",
                err=True,
            )


def restore_shop(
    settings: Settings,
    nodes: int,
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
                database, settings, backup, skip, servers_stopped=local_nodes.are_used(), confirmed=confirm
            )
        except KeyspaceInUse as error:
            if not local_nodes.are_used():
                raise
            raise KeyspaceInUse(
                f"{local_nodes.find_cluster(nodes).directory} has a shop already, so nothing was restored. Start it "
                "without --restore, or rename that folder first"
            ) from error
        restore_dialog.describe_backup(planned)
        restore_dialog.carry_out(planned, settings, confirm, skip, keep_keys=keep_keys)
        _replicate_system_keyspaces(database, settings)


def _replicate_system_keyspaces(database: Database, settings: Settings) -> None:
    if local_nodes.are_used() and len(settings.cassandra_hosts) > 1:
        with showing_steps("Replication of Cassandra's own keyspaces"):
            replication.apply(database, replication.plan(database, settings.cassandra_keyspace))


def _prepare(settings: Settings, confirmed: tuple[str, ...] = ()) -> None:
    """Sync the schema with the Models; a new shop on own nodes gets the sample data, unless `setup` made it."""
    with closing(connections.connect(settings)) as database:
        with showing_steps("Schema") as report:
            synced = sync(
                database,
                settings,
                # The server of own nodes starts later.
                options=SyncOptions(confirmed=confirmed, servers_stopped=local_nodes.are_all()),
                on_progress=lambda progress: report(f"Schema: {describe_progress(progress)}"),
            )
        if not synced.was_empty:
            for step in advice.look_for_values(database, synced.left):
                if step.advice and step.has_values is not False:
                    click.echo(" ".join([f"No Model declares {step.destroys}.", *step.advice]), err=True)
            _finish_upgrade()
            return
        if not local_nodes.are_used() and not settings.store_address:
            console.print("The store is empty. `store-manager sample` loads sample data.")
            return
        _replicate_system_keyspaces(database, settings)
        if settings.store_address:
            return
        database.prepare()
        currency_changes.prepare(settings)
        with showing_steps("Sample") as report:
            for line in first_start.load(regions.currency_of(settings)):
                report(f"Sample: {line}")


def _finish_upgrade() -> None:
    if upgrades.read():
        return
    if local_nodes.are_all():  # these nodes have no other server, so no old one
        legacy_search.catch_up()
        finishing_upgrades.finish()
    elif not local_nodes.are_used():  # else the leading machine finishes it, when all have upgraded
        console.print(finishing_upgrades.REMINDER)


def _announce(settings: Settings, link: str | None) -> None:
    """Print the store's address as soon as it is ready, and the owner's link if there is one."""
    url, started_s, is_slow = owner_links.find_url(settings), time.monotonic(), False
    while not readiness.is_ready(settings):
        if not is_slow and time.monotonic() - started_s >= SLOW_START_S:
            is_slow = True
            console.print(f"The store is still starting. {url}/readyz says what it waits for.", soft_wrap=True)
        time.sleep(SLOW_POLL_S if is_slow else POLL_S)
    console.print(f"The store is ready: [bold]{url}/[/bold]   (Ctrl-C stops it)", soft_wrap=True)
    if local_nodes.are_all() and not settings.backup_to:
        console.print("This machine has the only copy of the data.")
    if restore_sheet.PATH.exists() and not os.environ.get(systemd.NO_LINK):  # else `setup` says so
        console.print(f"{restore_sheet.PATH} has the backup's secret key. Print it, then delete it.")
    if link:
        qr_codes.show(settings, link)
    elif settings.store_address:
        console.print(f"A new device begins at {settings.first_page_url}", soft_wrap=True)
