"""`store-manager run`: options and help. `store_manager.hosting.run.startup` does the work."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from store_manager.cli.restore import restore_options
from store_manager.hosting.node.nodes import MAX_NODES
from store_manager.hosting.run import startup
from store_manager.utils import signals

if TYPE_CHECKING:
    from pathlib import Path


@click.command()
@click.option(
    "--nodes", type=click.IntRange(1, MAX_NODES), default=1, show_default=True, help="Number of Cassandra nodes."
)
@click.option("--die-with-parent", is_flag=True, help="Exit when the parent process exits.")
@click.option(
    "--upgrade-backup/--no-upgrade-backup", default=True, help="Whether to back up the data before they are upgraded."
)
@click.option(
    "--restore",
    "address",
    metavar="FILE",
    help="Start a new shop from this backup, or from the newest one of a folder or s3://BUCKET/FOLDER.",
)
@restore_options
@signals.exiting()
@signals.remembering_stops()
def run(
    nodes: int,
    address: str | None = None,
    key: Path | None = None,
    confirm: tuple[str, ...] = (),
    skip: tuple[str, ...] = (),
    *,
    die_with_parent: bool,
    upgrade_backup: bool = True,
    keep_keys: bool = False,
) -> None:
    """Start the store with its own Cassandra nodes; Ctrl-C stops everything.

    It restarts a node that dies, and backs up into BACKUP_TO, by default into .lab/backups. With --nodes 3, one
    node may fail. With --nodes 5 and CASSANDRA_REPLICATION_FACTOR=5, two may. A shop of `setup` also audits itself,
    and keeps serving its pages while its node can't start.

    If CASSANDRA_HOSTS is set in the environment, the store uses that cluster instead, loads no sample data into it,
    and leaves it running. LAB_CASSANDRA=5.0 chooses Cassandra 5.0 for new nodes. On a terminal, it logs only warnings
    and errors, unless LOG_LEVEL is set.
    """
    if address is not None and not address.strip():
        raise click.BadParameter("is empty", param_hint="--restore")
    if not address and (key or skip or keep_keys):
        raise click.UsageError("--key, --keep-keys and --skip need --restore.")
    startup.run(
        nodes=nodes,
        address=address,
        key=key,
        confirm=confirm,
        skip=skip,
        die_with_parent=die_with_parent,
        upgrade_backup=upgrade_backup,
        keep_keys=keep_keys,
    )
