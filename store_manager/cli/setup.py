"""`store-manager setup`: the steps from a bare machine to a store that the shop's tablets can use."""

from __future__ import annotations

import os
import sys
from pathlib import Path

import click

from store_manager import clocks, logs
from store_manager.cli import invitations, own_nodes, restore, run, setup_backups, setup_restores, signals, starts
from store_manager.members import memberships
from store_manager.node import owners
from store_manager.node.nodes import MAX_NODES
from store_manager.services.common import alarms
from store_manager.settings import Settings, format_value, load
from store_manager.settings.declarations import is_loopback
from store_manager.settings.env_files import EnvFile
from store_manager.settings.names import NAMES
from store_manager.settings.printers import parse_printers
from store_manager.setup import (
    announcements,
    certificates,
    codes,
    env_edits,
    names,
    networks,
    owner_links,
    ports,
    serving,
    sheets,
    units,
)
from store_manager.setup.questions import Questions

ENV = Path(".env")


@click.command()
@click.option("--name", help='The shop\'s name. Devices find "Chez Léa" at chez-lea.local.')
@click.option("--address", help="A fixed IP address or DNS name, for a network that blocks multicast DNS.")
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Number of nodes; by default that of the shop here.")
@click.option("--autostart/--no-autostart", default=True, help="Whether to start the store, now and at every boot.")
@click.option("--yes", is_flag=True, help="Ask nothing, and keep the present settings.")
@click.option("--backup-to", metavar="PLACE", help="A folder or s3://BUCKET/FOLDER for the backups.")
@click.option("--restore", "source", metavar="PLACE", help="Bring a lost shop back from its backups, or from one file.")
@click.option("--join", "code", metavar="CODE", help="Join the shop whose `machines invite` has printed this code.")
@restore.restore_options
@signals.exiting()
def setup(
    *,
    name: str | None,
    address: str | None,
    nodes: int | None,
    autostart: bool,
    yes: bool,
    backup_to: str | None,
    source: str | None,
    code: str | None,
    key: Path | None,
    confirm: tuple[str, ...],
    skip: tuple[str, ...],
    keep_keys: bool,
) -> None:
    """Make this machine a shop's server, and print the QR codes for its first tablet.

    It writes .env, makes the shop's certificate, and installs a systemd unit, for which it uses sudo. Run it again to
    change an answer or to get a new link: data, keys and other settings stay.

    For a new place of the backups, it writes restore-sheet.txt. That sheet has all that --restore asks for.
    """
    _require_owner_on_linux()
    if source is not None and not source.strip():
        raise click.BadParameter("is empty", param_hint="--restore")
    if not source and (key or confirm or skip or keep_keys):
        raise click.UsageError("--key, --keep-keys, --confirm and --skip need --restore.")
    if code is not None and any(one is not None for one in (name, address, nodes, backup_to, source)):
        raise click.UsageError("With --join, the shop brings its own name, address, nodes and backups.")
    owners.hang_up_with_terminal()
    logs.configure("ERROR", "console")
    questions, nodes, before = Questions(is_asking=not yes), own_nodes.choose_nodes(nodes), load()
    serving.require_no_other_https(before)
    is_running = starts.Store(nodes).is_running()
    if code is not None:
        invitations.join(code, before, is_running=is_running)
        invitations.start(autostart=autostart)
        return
    if source:
        with setup_restores.opening(questions, before, source.strip(), key) as found:
            setup_restores.confirm_replacement(questions, found, nodes, is_running=is_running)
            settings = _take_over(questions, before, found, nodes, name, address)
            with own_nodes.running(settings, nodes) as own:
                run.restore_shop(own, nodes, found.backup, confirm, skip, keep_keys=keep_keys)
        alarms.write_note(memberships.RESTORED, clocks.now().isoformat())
        has_backups = found.shop is not None and bool(settings.backup_to)
        before, values, is_running = settings, {}, False
    else:
        if not before.store_address:
            _confirm_move(questions, before, is_running=is_running)
        values = _choose_network(before, is_running=is_running)
        values |= _keep_name(before, name, address) or _choose_address(questions, before, values, name, address)
        values["PRINTERS"] = _ask_for_printers(questions, before)
        has_backups = False
    choice = None
    if backup_to or not has_backups:
        choice = setup_backups.choose(questions, before, backup_to, needs_sheet=not before.store_address)
    if choice:  # the sheet comes first, so that no backup is ever encrypted for a key that nobody has
        values |= choice.values
        sheets.write(env_edits.preview(before, values), choice.secret_key)
    settings = _save(before, values) if values else before
    if autostart or starts.Store(nodes).is_up_to_date():
        _start(questions, settings, nodes, choice)
    else:
        setup_backups.hand_over_sheet(questions)
        verb = "Restart the store to use it" if is_running else "`make run` or `store-manager run` starts the store"
        click.echo(f"The shop is set up. {verb}{', which then makes a backup' if choice and choice.is_due else ''}.")


def _require_owner_on_linux() -> None:
    if sys.platform != "linux":
        raise click.ClickException("A shop's server needs Linux. To try the store here, use `make run`.")
    if os.geteuid() == 0 and os.environ.get("SUDO_USER", "root") != "root":
        raise click.UsageError("Run it without sudo, so that the shop's files are yours. It uses sudo by itself.")


def _start(questions: Questions, settings: Settings, nodes: int, choice: setup_backups.Choice | None) -> None:
    with starts.started(nodes) as store:
        if choice is None or setup_backups.try_backup(store.settings, choice):
            setup_backups.hand_over_sheet(questions)
        if serving.is_ready(settings):  # else this machine still waits for the shop's data
            codes.show(settings, owner_links.create(store.settings), may_pause=questions.is_asking)


def _take_over(
    questions: Questions, before: Settings, found: setup_restores.Found, nodes: int, name: str | None, fixed: str | None
) -> Settings:
    """Give this machine the address, the port and the root of a backup's shop. Nothing is written before all checks."""
    values = found.values | (found.shop.values if found.shop else {})
    if found.shop:
        address = values["STORE_ADDRESS"]
        if name is not None or fixed is not None:
            raise click.UsageError(f"The shop comes back as {address}, which its tills need. Give no name or address.")
        if not names.is_announced(address):
            names.read_fixed_address(address)
        shop = env_edits.preview(before, values)
        values |= _choose_network(shop, is_running=False) | _choose_certificates(before)
        announcements.require_free(env_edits.preview(before, values))
        certificates.save_root(env_edits.preview(before, values), found.shop.root)
        click.echo("The shop has its name and its certificate back. Its devices need only the second code.")
    else:
        click.echo("This backup has no name or certificate. Tills bring their sales only to the address that they had.")
        values |= _choose_network(before, is_running=False)
        values |= _choose_address(questions, before, values, name, fixed)
        if not before.backup_public_keys:  # the questions about backups follow the restore
            values.pop("BACKUP_TO", None)
    setup_restores.set_aside(nodes)
    return _save(load(), values)  # without the connection to the former nodes


def _confirm_move(questions: Questions, before: Settings, *, is_running: bool) -> None:
    """Warn the owner of a shop that `run` began: a browser keeps what it stores apart for each address."""
    if is_running and not units.is_active_for(Path.cwd()):
        raise click.ClickException("The store runs. Stop it with Ctrl-C in its terminal, then run the setup again.")
    if own_nodes.list_shops():
        click.echo(
            f"The shop here keeps its data and keys, but leaves {before.http_url}/. Sales that still wait in a "
            "browser at that address would stay there."
        )
        if not questions.confirm("Have all tills sent their sales?", default=True):
            raise click.Abort


def _choose_network(before: Settings, *, is_running: bool) -> dict[str, str]:
    host = networks.EVERY_ADDRESS if is_loopback(before.http_host) else before.http_host
    values = {
        "HTTP_HOST": host,
        "HTTP_PORT": str(before.http_port if is_running else ports.choose(before, host)),
    }
    return values | _choose_certificates(before)


def _choose_certificates(before: Settings) -> dict[str, str]:
    is_open = not before.store_address and before.store_certificates == Settings().store_certificates
    return {"STORE_CERTIFICATES": str(own_nodes.find_home() / "certificates")} if is_open else {}


def _keep_name(before: Settings, name: str | None, fixed: str | None) -> dict[str, str]:
    """Return the name, if this machine shares it with others."""
    present = before.store_address
    if not (present and memberships.exists()):
        return {}
    if fixed is not None or (name is not None and names.to_address(name) != present):
        raise click.UsageError(f"The shop's machines share the name {present}, so it can't change on one of them.")
    return {"STORE_ADDRESS": present}


def _choose_address(
    questions: Questions, before: Settings, values: dict[str, str], name: str | None, fixed: str | None
) -> dict[str, str]:
    def require_free(address: str) -> str:
        announcements.require_free(env_edits.preview(before, values | {"STORE_ADDRESS": address}))
        return address

    def check_name(typed: str) -> str:
        require_free(names.to_address(typed))
        return typed

    present = before.store_address
    if fixed is not None:
        address = require_free(names.read_fixed_address(fixed))
        if name is not None:
            click.echo("With --address, the store announces no name.")
    elif name is not None:
        address = require_free(names.to_address(name))
    elif present:
        address = require_free(present)
    elif questions.is_asking:
        address = names.to_address(name := questions.text("The shop's name", parse=check_name))
    else:
        raise click.UsageError("A new shop needs --name.")
    if present and address != present:
        click.echo(
            f"The store would move from {present} to {address}. Each device then needs a new certificate and a new "
            "enrolment, and can't send the sales that it still holds."
        )
        if questions.is_asking and not questions.confirm("Move it?", default=False):
            raise click.Abort
    return {"STORE_ADDRESS": address} | ({"STORE_NAME": " ".join(name.split())} if name else {})


def _ask_for_printers(questions: Questions, before: Settings) -> str:
    def read(typed: str) -> str:
        if typed.lower() in ("", "none", "no", "n"):
            return ""
        return ",".join(f"{name}={address}" for name, address in parse_printers(typed).items())

    question = "Receipt printers on the network, such as 192.168.1.30"
    return questions.text(question, format_value(before.printers) or "none", read)


def _save(before: Settings, values: dict[str, str]) -> Settings:
    """Write the root before `.env`: until that names the address, the store starts as before."""
    settings = env_edits.preview(before, values)
    is_new = not certificates.has_root(settings)
    certificates.provide_root(settings)
    certificates.renew(settings)
    if env_edits.update(ENV, values) and memberships.exists():
        click.echo("Copy the changed lines of .env to the shop's other machines, and restart them one at a time.")
    alarms.write_note(memberships.WAS_MEMBER, None)
    click.echo(f"The store's address is {settings.store_url}/")
    if is_new and settings.store_address == before.store_address:
        click.echo("The shop's root certificate was missing. Each device has to install the new one.")
    if is_loopback(settings.store_address):
        click.echo("Only this machine reaches that address.")
    written = EnvFile(ENV).data
    if exported := sorted(name for name in NAMES if os.environ.get(name, "") not in ("", written.get(name))):
        click.echo(f"These settings of this terminal overrule .env, but not at boot: {', '.join(exported)}", err=True)
    return settings
