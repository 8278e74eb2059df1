"""`store-manager restore`: options and help. `store_manager.maintenance.backups.restore_dialog` does the work."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from store_manager.maintenance.backups import restore_dialog

if TYPE_CHECKING:
    from collections.abc import Callable


_OPTIONS = (
    click.option(
        "--key",
        type=click.Path(exists=True, dir_okay=False, path_type=Path),
        help="The file with the secret key of an encrypted backup. Without it, a terminal asks for the key.",
    ),
    click.option(
        "--keep-keys", is_flag=True, help="Leave the backup's keys, devices and PINs valid, also those revoked since."
    ),
    click.option(
        "--confirm", multiple=True, metavar="NAME", help="Confirm what a later migration asks, as in `schema sync`."
    ),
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
