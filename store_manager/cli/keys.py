"""`store-manager keys`: options and output. `store_manager.services.access.keys` does the work."""

from __future__ import annotations

import json
import sys
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING

import click
from rich.table import Table

from store_manager import clocks, logs
from store_manager.database import connections
from store_manager.errors import FieldError, RequestInvalid
from store_manager.models.access_keys import LASTING
from store_manager.services.access import callers, first_key, leaks, roles, staff
from store_manager.services.access import keys as access_keys
from store_manager.services.shop import locations
from store_manager.services.system import upgrades
from store_manager.settings import load
from store_manager.utils.tables import print_table

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from store_manager.models import AccessKey, StaffMember
    from store_manager.settings import Settings


@contextmanager
def _connected(settings: Settings) -> Iterator[None]:
    logs.configure("ERROR", "console")
    with closing(connections.connect(settings)):
        yield


def _read_roles(settings: Settings) -> dict[str, frozenset[str]]:
    from store_manager.app import roles_of  # noqa: PLC0415 - it imports the whole API, which only new keys need

    return roles_of(settings)


def _check(name: str, role: str, known_roles: Collection[str]) -> str:
    """Return the name of a new key in the form in which the API would keep it. Raises BadParameter."""
    from store_manager.controllers.access.keys import LINK_NEW  # noqa: PLC0415 - as in `_read_roles`

    if role not in known_roles:
        raise click.BadParameter(f"must be one of {', '.join(known_roles)}", param_hint="--role")
    errors: list[FieldError] = []
    given = LINK_NEW.read({"name": name, "role": role}, errors)
    for error in errors:
        raise click.BadParameter(error.message, param_hint=error.param.upper())
    return str(given["name"])


def _read_limit(named: tuple[str, ...]) -> set[str]:
    """Return the codes of the locations to which a key is limited. Raises BadParameter."""
    try:
        return locations.resolve_limit(named)
    except RequestInvalid as error:
        raise click.BadParameter(error.fields[0].message, param_hint="--location") from error


_location_option = click.option(
    "--location", "named", multiple=True, metavar="CODE", help="Limit it to this location. May be repeated."
)


@click.group()
def keys() -> None:
    """Create, list and revoke access keys. Once the store has one, every request needs a key."""


@keys.command()
@click.argument("name")
@click.option("--role", required=True, help="viewer, clerk, manager, owner, monitor, webshop, or one of STORE_ROLES.")
@click.option(
    "--days",
    type=click.IntRange(1, access_keys.MAX_DAYS),
    default=access_keys.DEFAULT_DAYS,
    show_default=True,
    help="Days until it expires.",
)
@_location_option
def create(name: str, role: str, days: int, named: tuple[str, ...]) -> None:
    """Print a new key for a program or person.

    It is shown only once.
    """
    settings = load()
    name = _check(name, role, roles.of_keys(_read_roles(settings)))
    with _connected(settings):
        upgrades.require_servable()
        was_open = not any(key.kind in LASTING for key in access_keys.list_all())
        new = access_keys.create(name, role, days, _read_limit(named))
    if was_open:  # a running server must ask for a key before anybody is told that it does
        callers.await_servers()
    click.echo(
        f"{name} has access as {_describe_access(new.key)} until {new.key.ends_at:%Y-%m-%d}, with this key:", err=True
    )
    click.echo(new.secret)


@keys.command()
@click.argument("name")
@click.option("--role", required=True, help="As for `create`, except webshop.")
@click.option("--url", help="The address by which that device reaches the store.")
@_location_option
def link(name: str, role: str, url: str | None, named: tuple[str, ...]) -> None:
    """Print a link that signs NAME in on one device.

    Its QR code is for a phone.
    """
    import segno  # noqa: PLC0415 - only this command needs it

    settings = load()
    name = _check(name, role, _read_roles(settings))
    # Other settings have only the address of this machine or container.
    if url is None and not (settings.is_local or settings.store_address):
        raise click.UsageError("Add --url and the address by which that device reaches the store")
    with _connected(settings):
        upgrades.require_servable()
        new = access_keys.create_link(name, role, _read_limit(named), is_closed=bool(settings.store_address))
    address = access_keys.url_of(new, (url or settings.store_url).rstrip("/"))
    segno.make(address, error="l").terminal(out=sys.stderr, compact=True)
    click.echo(f"Within {access_keys.LINK_MINUTES} minutes, {name} types {new.code} on a device, or opens:", err=True)
    click.echo(address)


@keys.command()
def generate() -> None:
    """Print a random key for STORE_FIRST_KEY.

    It needs no database. The key works once a new store has started with that setting.
    """
    click.echo(callers.make_secret())


@keys.command("list")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def list_keys(*, as_json: bool) -> None:
    """Show every key, without its secret."""
    with _connected(load()):
        found = access_keys.list_all()
    if as_json:
        names = ("key_id", "kind", "name", "role", "created_at", "created_by", "ends_at", "revoked_at")
        shown = [{name: getattr(key, name) for name in names} | {"locations": sorted(key.locations)} for key in found]
        click.echo(json.dumps(shown, default=str, indent=2))
        return
    table = Table("id", "kind", "name", "role", "state", box=None, pad_edge=False)
    for key in found:
        table.add_row(str(key.key_id), key.kind.lower(), key.name, _describe_access(key), _state(key))
    print_table(table)


def _describe_access(key: AccessKey) -> str:
    return f"{key.role} at {', '.join(sorted(key.locations))}" if key.locations else key.role or ""


def _state(key: AccessKey) -> str:
    if key.revoked_at is not None:
        return f"revoked {key.revoked_at:%Y-%m-%d}"
    return f"{'ends' if key.ends_at > clocks.now() else 'ended'} {key.ends_at:%Y-%m-%d %H:%M} UTC"


@keys.command()
@click.argument("key")
@click.option("--cascade", is_flag=True, help="After a leak: also end the keys, devices and PINs that came from it.")
def revoke(key: str, *, cascade: bool) -> None:
    """Revoke a key by its id, or all of a name.

    The name's signed-in browsers are signed out, too. People with a PIN are removed in the back office.
    """
    with _connected(load()):
        valid = [one for one in access_keys.list_all() if key in (str(one.key_id), one.name) and not one.revoked_at]
        for one in valid:
            access_keys.revoke(one)
        ids = leaks.find_ids(key)
        made, people = leaks.revoke_suspects(ids) if cascade else leaks.find_suspects(ids)
        if not (valid or made or people):
            raise click.ClickException(f"No key has the id or the name {key}; `store-manager keys list` shows all")
        if valid or cascade:
            callers.await_servers()
        for one in valid + made if cascade else valid:
            click.echo(f"Revoked {one.key_id} ({one.kind.lower()}) of {one.name}.")
        if cascade:
            _report_pins(people)
        elif made or people:
            click.echo("These may have been made with it, and still work. To revoke them, repeat with --cascade:")
            for one in made:
                click.echo(f"  {one.key_id} ({one.kind.lower()}, {one.role or 'no role'}) of {one.name}")
            for member in people:
                click.echo(f"  the PIN of {member.name} ({member.role})")


def _report_pins(people: list[StaffMember]) -> None:
    for member in people:
        click.echo(f"Removed the PIN of {member.name} ({member.role}).")
    members = staff.list_all()
    if people:
        click.echo(
            "In /office, remove the strangers among them. Check the roles of the others, and give them new PINs."
        )
        if not staff.has_owner(members):
            click.echo("No owner has a PIN now. Sign in with `store-manager keys link NAME --role owner`.")
    if others := [member for member in members if member.has_pin]:
        click.echo("These people can still sign in. Check them, and the devices, in /office:")
        for member in others:
            click.echo(f"  {member.name} ({member.role})")


@keys.command()
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
def clear(*, yes: bool) -> None:
    """Remove all keys, devices and staff. After a restart, everybody on this machine may use the store again."""
    with _connected(load()):
        found = access_keys.list_all()
        if not yes:
            click.confirm(f"Remove all {len(found)} keys and devices, and the staff?", abort=True)
        if found:  # else STORE_FIRST_KEY could bring one of them back, even a revoked one
            first_key.spend()
        staff.remove_all()
        for one in found:
            access_keys.remove(one)
    click.echo(f"Removed {len(found)} keys. Restart the service to open it.")
