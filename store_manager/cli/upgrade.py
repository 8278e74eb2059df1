"""`store-manager upgrade`: options and help. `store_manager.hosting.upgrade.self_upgrade` does the work."""

from __future__ import annotations

import click

from store_manager.hosting.upgrade import self_upgrade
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
