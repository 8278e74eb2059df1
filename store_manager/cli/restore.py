"""`store-manager restore` and `restore-snapshot`: options and help. `maintenance.backups` does the work."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.maintenance.backups import restore_dialog, saving, snapshots
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Callable


keep_keys_option = click.option(
    "--keep-keys", is_flag=True, help="Leave the earlier keys, devices and PINs valid, also those revoked since."
)
_confirm_option = click.option(
    "--confirm", multiple=True, metavar="NAME", help="Confirm what a later migration asks, as in `schema sync`."
)
_OPTIONS = (
    click.option(
        "--key",
        type=click.Path(exists=True, dir_okay=False, path_type=Path),
        help="The file with the secret key of an encrypted backup. Without it, a terminal asks for the key.",
    ),
    keep_keys_option,
    _confirm_option,
    click.option(
        "--skip",
        multiple=True,
        metavar="NAME",
        help="Leave out what no Model declares any more, such as table:ratings.",
    ),
)


def restore_options[Command: "Callable[..., Any]"](command: Command) -> Command:
    """Give a command the options of a restore."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return command


@click.command()
@click.argument("address", metavar="FILE")
@click.option("--yes", is_flag=True, help="Do not ask before writing.")
@restore_options
def restore(
    address: str, key: Path | None, confirm: tuple[str, ...], skip: tuple[str, ...], *, yes: bool, keep_keys: bool
) -> None:
    """Restore a backup into CASSANDRA_KEYSPACE, which must be new or empty, and audit it. Stop its servers first.

    FILE may be in a storage (s3://BUCKET/FOLDER/NAME). Of a folder or s3://BUCKET/FOLDER, the newest backup is taken.

    All access keys, devices and PINs are revoked, because the backup can't know which ones were revoked after it.
    """
    restore_dialog.restore(address=address, key=key, confirm=confirm, skip=skip, yes=yes, keep_keys=keep_keys)


@click.group("restore-snapshot")
def restore_snapshot() -> None:
    """Begin and finish the restore of a snapshot. In between, put its files back on the nodes."""


@restore_snapshot.command()
def begin() -> None:
    """Save the list of erased customers and voided cards. No server starts from now until `finish` has ended."""
    logs.configure("ERROR", "console")
    settings = saving.with_long_timeouts(load())
    with closing(connections.connect(settings)):
        for problem in snapshots.begin_restore(settings):
            click.echo(f"Warning: {problem}", err=True)
    click.echo("Now stop every server, and restore the files. Then run `store-manager restore-snapshot finish`")


@restore_snapshot.command()
@keep_keys_option
@_confirm_option
def finish(confirm: tuple[str, ...], *, keep_keys: bool) -> None:
    """Run later migrations, finish interrupted orders, and revoke, erase and void as a restore does."""
    logs.configure("ERROR", "console")
    settings = saving.with_long_timeouts(load())
    with closing(connections.connect(settings)) as database:
        told = snapshots.finish_restore(database, settings, keep_keys=keep_keys, confirmed=confirm)
    click.echo("\n".join(told))
