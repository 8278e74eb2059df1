"""`store-manager machines`: options and output. `store_manager.hosting` does the work."""

from __future__ import annotations

import time
from contextlib import closing
from pathlib import Path
from typing import TextIO

import click

from store_manager import logs
from store_manager.cli import needing_packages
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, StoreError
from store_manager.hosting.compose import first_start, machine_folders
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import root_certificate as shop_roots
from store_manager.hosting.network.addresses import Addresses, parse_host
from store_manager.maintenance.cluster import repair_schedule
from store_manager.services.system.repair_alarms import FULL
from store_manager.settings import load
from store_manager.utils import signals

REPAIR_CHECK_S = 300
FOLDER = click.Path(path_type=Path, file_okay=False)


@click.group()
def machines() -> None:
    """Run a shop on three machines.

    A shop of `setup` grows by `invite`, and its last machine saves it by `rescue`. `resume` reverses a restore.
    The other commands are for Docker: see docs/how-to/three-machines.md.
    """


@machines.command()
@click.option(
    "--replace", "replaced", type=click.IntRange(1, 3), metavar="NUMBER", help="The dead or damaged machine that goes."
)
def invite(replaced: int | None) -> None:
    """Print the command that adds a machine to this running shop. With the third one, the data are copied.

    The first invitation restarts the store once. See docs/how-to/grow-to-three-machines.md.
    """
    logs.configure("CRITICAL", "console")
    with needing_packages("machines invite"):
        from store_manager.hosting.setup import invitations  # noqa: PLC0415 - the other commands run without the extra `lab`
    invitations.invite(replaced)


@machines.command()
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option("--keep-keys", is_flag=True, help="Leave this machine's keys, devices and PINs valid.")
def resume(*, yes: bool, keep_keys: bool) -> None:
    """Go on with this machine's data, although the shop was restored on another one. That one then stops.

    See docs/how-to/restore.md.
    """
    logs.configure("CRITICAL", "console")
    with needing_packages("machines resume"):
        from store_manager.hosting.setup import resuming  # noqa: PLC0415 - as in `invite`
    resuming.resume(yes=yes, keep_keys=keep_keys)


@machines.command()
@click.argument("file")
@signals.exiting()  # so that the copy is removed
def rescue(file: str) -> None:
    """On the last of three machines, save the shop into a new FILE for `setup --restore`.

    It reads a copy of this machine's data, which stay as they are. It says whether FILE or the last backup is newer.
    """
    logs.configure("CRITICAL", "console")
    with needing_packages("machines rescue"):
        from store_manager.hosting.setup import rescue as rescuing  # noqa: PLC0415 - as for `invite`
    rescuing.rescue(file)


@machines.command()
@click.argument("own", metavar="ADDRESS ADDRESS ADDRESS", nargs=-1, required=True)
@click.option("--shop-address", required=True, help="What clients use: a free IP address of the network, or a name.")
@click.option("--floating-address", help="The free IP address to which that name points.")
@click.option("--load-balancer", is_flag=True, help="A load balancer has the shop's address: run no keepalived.")
@click.option("--currency", default="", help="The shop's currency (ISO 4217). By default the owner chooses it.")
@click.option("--timezone", default="", help="The shop's time zone. By default the owner chooses it.")
@click.option("--root", type=FOLDER, help="Folder with the root.crt and root.key that the devices trust already.")
@click.option("--output", type=FOLDER, default="machines", show_default=True, help="The folder to create.")
def create(
    *,
    own: tuple[str, ...],
    shop_address: str,
    floating_address: str | None,
    load_balancer: bool,
    currency: str,
    timezone: str,
    root: Path | None,
    output: Path,
) -> None:
    """Write a folder for each of three machines, with its settings, passwords and certificates."""
    addresses = Addresses.parse(own, shop_address, floating_address, load_balancer=load_balancer)
    authority = machine_folders.create(output, addresses, root, currency=currency, timezone=timezone)
    click.echo(f"Copy the contents of each folder in {output} into compose/machine/ on the machine of that address.")
    click.echo("There, run: docker compose up --build --detach")
    click.echo(f"Keep {output} safe: it has the passwords, and you need it to replace a machine.")
    click.echo(f"SHA-256 of the shop's root certificate: {authority.fingerprint}")
    if addresses.floating and addresses.floating not in addresses.likely_subnet:
        click.echo(
            f"Warning: {addresses.floating} is outside {addresses.likely_subnet}, where the machines are. Clients can "
            f"reach it only if the machines' subnet includes it. If it does not, delete {output} and start again.",
            err=True,
        )


@machines.command("root-certificate")
@click.argument("shop_address")
@click.argument("storage", type=FOLDER)
@click.option("--replace", is_flag=True, help="Create a new root even if there is one.")
def root_certificate(shop_address: str, storage: Path, *, replace: bool) -> None:
    """Put a root that vouches only for the shop into Caddy's STORAGE, and print its fingerprint."""
    shop = parse_host(shop_address)
    try:
        root, is_new = shop_roots.provide(storage, shop, replace=replace)
    except OSError as error:
        raise DeploymentInvalid(f"{storage} can't be written: {error.strerror}.") from error
    if is_new:
        click.echo(f"Created a root certificate for {shop}: install it on each device.")
    if not shop_roots.is_limited_to(root, shop):
        click.echo("Warning: this root can vouch for any website. See docs/how-to/upgrade-an-older-version.md.")
    click.echo(f"SHA-256 of the shop's root certificate: {root.fingerprint}")


@machines.command("set-up")
@click.argument("superuser_password_file", type=click.File(encoding="utf-8"))
def set_up(superuser_password_file: TextIO) -> None:
    """Wait for new nodes, create the keyspace and CASSANDRA_USERNAME, and change the superuser's password."""
    logs.configure("CRITICAL", "console")
    settings, password = load(), superuser_password_file.read().strip()
    if not (password and settings.cassandra_password):
        raise DeploymentInvalid("Both the superuser and CASSANDRA_USERNAME need a password.")
    first_start.set_up(settings, password, lambda reason: click.echo(f"Waiting. {reason}"))
    click.echo("The nodes are set up.")


@machines.command()
@click.option("--survivors", is_flag=True, help="Only the nodes that are up, before a dead one is replaced.")
def repair(*, survivors: bool) -> None:
    """Repair the three nodes now, through the one on this machine."""
    logs.configure("CRITICAL", "console")
    with closing(connections.connect(settings := load())) as database:
        if survivors:
            repair_schedule.repair_survivors(database, settings)
        else:
            repair_schedule.repair(database, settings, FULL)
    click.echo("The repair is complete.")


@machines.command("schedule-repairs")
@click.option("--end-without-database", is_flag=True, help="End when no node responds, for a container's restart.")
def schedule_repairs(*, end_without_database: bool) -> None:
    """Repair Paxos every hour and all data every five or six days, until stopped."""
    logs.configure("CRITICAL", "console")
    settings = load()
    while True:
        try:
            with closing(connections.connect(settings)) as database:
                if kind := repair_schedule.repair_if_due(database, settings):
                    click.echo(f"The {kind} repair is complete.")
        except StoreError as error:
            click.echo(f"No repair now, next attempt in {REPAIR_CHECK_S} s: {error.message}", err=True)
            if end_without_database and isinstance(error, DatabaseUnavailable):
                time.sleep(REPAIR_CHECK_S)  # Docker can't restart it before the node's container runs again
                raise SystemExit(1) from error
        time.sleep(REPAIR_CHECK_S)
