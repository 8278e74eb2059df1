"""`store-manager restore`: options and help. `store_manager.maintenance.backups.restore_dialog` does the work."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from store_manager.maintenance.backups import restore_dialog

if TYPE_CHECKING:
    from pathlib import Path


@click.command()
@click.argument("address", metavar="FILE")
@click.option("--yes", is_flag=True, help="Do not ask before writing.")
@restore_dialog.restore_options
def restore(
    address: str, key: Path | None, confirm: tuple[str, ...], skip: tuple[str, ...], *, yes: bool, keep_keys: bool
) -> None:
    """Restore a backup into CASSANDRA_KEYSPACE, which must be new or empty, and audit it. Stop its servers first.

    FILE may be in a storage (s3://BUCKET/FOLDER/NAME). Of a folder or s3://BUCKET/FOLDER, the newest backup is taken.

    All access keys, devices and PINs are revoked, because the backup can't know which ones were revoked after it.
    """
    restore_dialog.restore(address=address, key=key, confirm=confirm, skip=skip, yes=yes, keep_keys=keep_keys)
