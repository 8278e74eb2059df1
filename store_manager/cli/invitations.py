"""`store-manager machines invite`, and the part of `store-manager setup --join` that asks and tells."""

from __future__ import annotations

import os
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager.backups import marks
from store_manager.cli import own_nodes, setup_restores, starts
from store_manager.cli.progress import showing_steps
from store_manager.database import connections
from store_manager.members import admissions, channels, codes, guests, keepers, memberships, shared_settings
from store_manager.models.access_keys import LINK
from store_manager.node import resources
from store_manager.services.access import keys
from store_manager.services.upkeep import machine_states
from store_manager.settings import load
from store_manager.settings.declarations import is_loopback
from store_manager.setup import env_edits, names, networks, serving, switches, units

if TYPE_CHECKING:
    from store_manager.settings import Settings

MANUAL = "docs/how-to/grow-to-three-machines.md"


def invite(replaced: int | None) -> None:
    """Print the command for a new machine. The first time, the shop's node restarts on the network."""
    settings = load()
    _require_shop_that_grows(settings)
    if not memberships.exists():
        if replaced:
            raise click.ClickException("The shop has only this machine, so there is none to replace.")
        _require_keys(settings)
        _go_on_network(settings)
    request = {"call": "invite", "replace": replaced}
    code = channels.call(serving.find_host(settings), channels.make_context(), request)["code"]
    click.echo(f"Within {admissions.VALID_MINUTES} minutes, run this in a clone on the new machine. It works once.\n")
    click.echo(f'    make setup ARGS="--join {code}"\n')
    click.echo("Show it to nobody else: it hands over the shop's keys and data.")


def _require_shop_that_grows(settings: Settings) -> None:
    if not settings.store_address:
        raise click.ClickException("Only a shop with access keys and a name can grow. Run `make setup` first.")
    if not names.is_announced(settings.store_address):
        raise click.ClickException(
            f"The shop's fixed address, {settings.store_address}, can't move to another machine. See {MANUAL}."
        )
    is_one_node = own_nodes.list_shops() == [1] and len(own_nodes.find_cluster(1).nodes) == 1
    if not (own_nodes.are_used() and (is_one_node or memberships.exists())):
        raise click.ClickException(f"Only a shop with one node of its own can grow this way. See {MANUAL}.")
    shared_settings.require_quorum_levels(settings)
    if not (switches.is_store_running() and (memberships.exists() or serving.is_ready(settings))):
        raise click.ClickException("The store does not run in this folder. Start it, then invite again.")


def _require_keys(settings: Settings) -> None:
    with closing(connections.connect(own_nodes.point_at_shop(settings, 1))):
        if all(key.kind == LINK or key.revoked_at for key in keys.list_all()):
            raise click.ClickException("The shop has no access key yet. Sign in as its owner, then invite again.")


def _go_on_network(settings: Settings) -> None:
    if (address := keepers.choose_address(settings, None)) is None:
        raise click.ClickException("This machine is on no network. Connect it, then invite again.")
    if os.environ.get("LAB_NETWORK") is None and is_loopback(address):
        raise click.ClickException(f"HTTP_HOST is {address}, which no other machine reaches. Run `make setup` again.")
    if not is_loopback(address):  # there, the node itself has them
        for port in admissions.PORTS:
            resources.require_free_port(address, port)
    click.echo(
        "The store restarts once now, so that other machines can reach its database. Tills sell offline meanwhile."
    )
    try:
        with switches.working_alone(), switches.locking(switches.PAUSE):
            if not switches.await_pause():
                raise click.ClickException("The store did not stop, so nothing was changed. Invite again.")
            if not memberships.exists():
                memberships.found(address)
    except BlockingIOError:
        raise click.ClickException("An upgrade or another invitation runs in this folder. Wait for it.") from None
    with showing_steps("Starting the store"):
        if not starts.comes_back(settings):
            raise click.ClickException("The store did not start. Its log says why.")


def join(typed: str, before: Settings, *, is_running: bool) -> None:
    """Make this folder a machine of the inviting shop. Nothing is written before all checks have passed."""
    code, former = codes.Code.parse(typed), memberships.find()
    if not own_nodes.are_used():
        raise click.ClickException("CASSANDRA_HOSTS is set in this terminal. Unset it, then join again.")
    refusal = click.ClickException("This folder has a shop already. Join from a new clone, on another machine.")
    if former is None and own_nodes.list_shops():
        raise refusal
    is_own_host = os.environ.get("HTTP_HOST") or not is_loopback(before.http_host)
    own = {
        "HTTP_HOST": before.http_host if is_own_host else networks.EVERY_ADDRESS,
        "STORE_CERTIFICATES": before.store_certificates if before.store_address else _find_certificates(),
    }
    settings = env_edits.preview(before, own | {"STORE_ADDRESS": before.store_address or "new.local"})
    if (address := keepers.choose_address(settings, code.address)) is None:
        raise click.ClickException("This machine is on no network. Connect it, then join again.")
    guest = guests.Guest(code, address)
    if before.store_address not in ("", guest.shop):  # after a reset, a machine of this shop still has its name
        raise refusal
    if former and not (former.retirement or former.machine_id == guest.replaced):
        raise click.ClickException(
            "This folder has a shop already. Run the command on the new machine. Only if this machine's data may go, "
            "run `store-manager reset`, then join again."
        )
    if is_running and not units.is_active_for(Path.cwd()):
        raise click.ClickException("The store runs. Stop it with Ctrl-C in its terminal, then join again.")
    units.stop(Path.cwd())
    guest.check(settings, own_nodes.find_home().resolve())
    if former:
        setup_restores.set_aside(1)
    membership = guest.join(load(), own)
    own_nodes.remember_shop(1, None)
    marks.expect_disk(load().backup_to)
    click.echo(f"This is now {membership.member} of {load().store_address}.")


def _find_certificates() -> str:
    return str(own_nodes.find_home() / "certificates")


def start(*, autostart: bool) -> None:
    """Start the store of a machine that has just joined."""
    if not autostart:
        click.echo("`make run` or `store-manager run` starts it. The shop then does the rest by itself.")
        return
    with starts.started(1) as store:
        if units.is_active_for(Path.cwd()):  # in this terminal, the store itself shows the progress
            _show_copying(store.settings)


def _show_copying(settings: Settings) -> None:
    """Show the progress until the machines wait for another one, or are ready. Ctrl-C ends only the display."""
    said = ""
    with suppress(KeyboardInterrupt), showing_steps("The store has started") as report:
        while state := machine_states.find(settings):
            if state.describe() != said:
                report(said := state.describe())
            if state.may_fail or 1 < state.count < machine_states.ALL or serving.find_served_outage(settings):
                break
            time.sleep(1)
    click.echo(said)
