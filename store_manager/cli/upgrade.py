"""`store-manager upgrade` and `rollback`: options and help. `store_manager.hosting.upgrade` does the work."""

from __future__ import annotations

import click

from store_manager.cli.restore import keep_keys_option
from store_manager.hosting.upgrade import self_rollback, self_upgrade
from store_manager.utils import signals


@click.command()
@signals.exiting()
def upgrade() -> None:
    """Upgrade the shop of this git checkout to the newest commit of its branch.

    The store sells during the download, pauses for the check, and then starts again by itself. If the check fails or
    is interrupted, the store goes on with its present version.

    In a shop of three machines, run it on one machine after the other. The other two sell meanwhile.
    """
    self_upgrade.upgrade()


@click.command()
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@keep_keys_option
@signals.exiting()
def rollback(*, yes: bool, keep_keys: bool) -> None:
    """Go back to the version and the data from before the last upgrade. It first names what is lost, and asks.

    As after a restore, all access is revoked, erasures and voids stay, and the tills bring back their records.
    """
    self_rollback.roll_back(yes=yes, keep_keys=keep_keys)
