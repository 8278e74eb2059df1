"""`store-manager machines invite`, and the part of `store-manager setup --join` that asks and tells."""

from __future__ import annotations

import os
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import machine_files
from store_manager.database import connections
from store_manager.hosting.high_availability import (
    heartbeat,
    join_client,
    join_codes,
    join_server,
    member_state,
    peer_api,
    shared_settings,
)
from store_manager.hosting.network import host_names, interfaces, presence, short_address
from store_manager.hosting.node import resources
from store_manager.hosting.run import local_nodes
from store_manager.hosting.setup import launcher, restore_step
from store_manager.hosting.system import env_edits, systemd, version_switch
from store_manager.maintenance.backups import disk_marker
from store_manager.models.access_keys import LINK
from store_manager.services.access import keys
from store_manager.services.system import machine_states
from store_manager.settings import load
from store_manager.settings.declarations import is_loopback
from store_manager.utils.progress import showing_steps

if TYPE_CHECKING:
    from store_manager.settings import Settings

MANUAL = "docs/how-to/grow-to-three-machines.md"


def invite(replaced: int | None) -> None:
    """Print the command for a new machine. The first time, the shop's node restarts on the network."""
    settings = load()
    _require_shop_that_grows(settings)
    if not member_state.exists():
        if replaced:
            raise click.ClickException("The shop has only this machine, so there is none to replace.")
        _require_keys(settings)
        _go_on_network(settings)
    request = {"call": "invite", "replace": replaced}
    code = peer_api.call(presence.find_host(settings), peer_api.make_context(), request)["code"]
    click.echo(f"Within {join_server.VALID_MINUTES} minutes, run this in a clone on the new machine. It works once.\n")
    click.echo(f'    make setup ARGS="--join {code}"\n')
    click.echo("Show it to nobody else: it hands over the shop's keys and data.")
    if not settings.backup_to:
        click.echo(
            "Warning: the shop's backups stay on its machines, and a fire or a theft can take them all. To choose "
            "where backups go, run `make setup` before the new machine joins. Then invite again.",
            err=True,
        )


def _require_shop_that_grows(settings: Settings) -> None:
    if not settings.store_address:
        raise click.ClickException("Only a shop with access keys and a name can grow. Run `make setup` first.")
    if not host_names.is_announced(settings.store_address):
        raise click.ClickException(
            f"The shop's fixed address, {settings.store_address}, can't move to another machine. See {MANUAL}."
        )
    is_one_node = local_nodes.list_shops() == [1] and len(local_nodes.find_cluster(1).nodes) == 1
    if not (local_nodes.are_used() and (is_one_node or member_state.exists())):
        raise click.ClickException(f"Only a shop with one node of its own can grow this way. See {MANUAL}.")
    shared_settings.require_quorum_levels(settings)
    if not (version_switch.is_store_running() and (member_state.exists() or presence.is_ready(settings))):
        raise click.ClickException("The store does not run in this folder. Start it, then invite again.")


def _require_keys(settings: Settings) -> None:
    with closing(connections.connect(local_nodes.point_at_shop(settings, 1))):
        if all(key.kind == LINK or key.revoked_at for key in keys.list_all()):
            raise click.ClickException("The shop has no access key yet. Sign in as its owner, then invite again.")


def _go_on_network(settings: Settings) -> None:
    if (address := heartbeat.choose_address(settings, None)) is None:
        raise click.ClickException("This machine is on no network. Connect it, then invite again.")
    if os.environ.get("LAB_NETWORK") is None and is_loopback(address):
        raise click.ClickException(f"HTTP_HOST is {address}, which no other machine reaches. Run `make setup` again.")
    if not is_loopback(address):  # there, the node itself has them
        for port in join_server.PORTS:
            resources.require_free_port(address, port)
    click.echo(
        "The store restarts once now, so that other machines can reach its database. Tills sell offline meanwhile."
    )
    try:
        with version_switch.working_alone(), version_switch.locking(version_switch.PAUSE):
            if not version_switch.await_pause():
                raise click.ClickException("The store did not stop, so nothing was changed. Invite again.")
            if not member_state.exists():
                member_state.found(address)
    except BlockingIOError:
        raise click.ClickException("An upgrade or another invitation runs in this folder. Wait for it.") from None
    with showing_steps("Starting the store"):
        if not launcher.comes_back(settings):
            raise click.ClickException("The store did not start. `make status` says why.")


def join(typed: str, before: Settings, *, is_running: bool) -> None:
    """Make this folder a machine of the inviting shop. Nothing is written before all checks have passed."""
    code, former = join_codes.Code.parse(typed), member_state.find()
    if not local_nodes.are_used():
        raise click.ClickException("CASSANDRA_HOSTS is set in this terminal. Unset it, then join again.")
    refusal = click.ClickException("This folder has a shop already. Join from a new clone, on another machine.")
    is_superseded = member_state.describe_supersession() is not None
    if former is None and local_nodes.list_shops() and not is_superseded:
        raise refusal
    is_own_host = os.environ.get("HTTP_HOST") or not is_loopback(before.http_host)
    own = {
        "HTTP_HOST": before.http_host if is_own_host else interfaces.EVERY_ADDRESS,
        "STORE_CERTIFICATES": before.store_certificates if before.store_address else _find_certificates(),
    }
    settings = env_edits.preview(before, own | {"STORE_ADDRESS": before.store_address or "new.local"})
    if (address := heartbeat.choose_address(settings, code.address)) is None:
        raise click.ClickException("This machine is on no network. Connect it, then join again.")
    joining = join_client.JoiningMachine(code, address)
    if before.store_address not in ("", joining.shop):  # after a reset, a machine of this shop still has its name
        raise refusal
    if former and not (former.retirement or former.machine_id == joining.replaced):
        raise click.ClickException(
            "This folder has a shop already. Run the command on the new machine. Only if this machine's data may go, "
            "run `store-manager reset`, then join again."
        )
    if is_running and not systemd.is_active_for(Path.cwd()):
        raise click.ClickException("The store runs. Stop it with Ctrl-C in its terminal, then join again.")
    systemd.stop(Path.cwd())
    joining.check(settings, machine_files.HOME.path.resolve())
    own |= short_address.choose(joining.preview(settings))
    if former or is_superseded:
        restore_step.set_aside(1)  # this deletes the certificates that `settings` name
    membership = joining.join(load(), own)
    machine_files.SHOP_ADDRESS.named(1).delete()
    disk_marker.expect_disk(load().backup_to)
    click.echo(f"This is now {membership.member} of {load().store_address}.")


def _find_certificates() -> str:
    return str(machine_files.CERTIFICATES.path)


def start(*, autostart: bool) -> None:
    """Start the store of a machine that has just joined."""
    if not autostart:
        click.echo("`make run` or `store-manager run` starts it. The shop then does the rest by itself.")
        return
    with launcher.started(1) as store:
        if systemd.is_active_for(Path.cwd()):  # in this terminal, the store itself shows the progress
            _show_copying(store.settings)


def _show_copying(settings: Settings) -> None:
    """Show the progress until the machines wait for another one, or are ready. Ctrl-C ends only the display."""
    said = ""
    with suppress(KeyboardInterrupt), showing_steps("The store has started") as report:
        while state := machine_states.find(settings):
            if state.describe() != said:
                report(said := state.describe())
            if state.may_fail or 1 < state.count < machine_states.FULL_COUNT or presence.find_served_outage(settings):
                break
            time.sleep(1)
    click.echo(said)
