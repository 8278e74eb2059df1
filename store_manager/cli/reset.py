"""`store-manager reset`: options, questions and output. `store_manager.hosting.run.removal` does the work."""

from __future__ import annotations

import sys

import click

from store_manager.hosting.node.nodes import MAX_NODES
from store_manager.hosting.run import local_nodes, removal
from store_manager.settings import trials


@click.command()
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Only the data of `run` with this number of nodes.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option("--ask-if-sold", is_flag=True, help="Ask only on a terminal, and only if a shop may have sales.")
def reset(nodes: int | None, *, yes: bool, ask_if_sold: bool) -> None:
    """Delete all data of `store-manager run`; the downloaded Cassandra and the backups stay."""
    clusters = removal.list_clusters(nodes)
    if not clusters:
        removal.forget_shop(nodes or 1)
        click.echo("There is no data to remove.")
        return
    sold = [cluster for cluster in clusters if local_nodes.may_have_sales(cluster)]
    if not yes and (not ask_if_sold or (sold and _is_on_terminal())):
        if trials.is_here():
            click.echo(f"{trials.NOTICE}. Removing it does not affect the real shop.")
            sold = []
        for cluster in sold:
            click.echo(f"The shop in {cluster.directory} may have real sales. Only a backup can bring them back.")
        click.confirm(f"Remove all data in {', '.join(str(cluster.directory) for cluster in clusters)}?", abort=True)
    for cluster in clusters:
        removal.remove(cluster)
        click.echo(f"Removed {cluster.directory}.")


def _is_on_terminal() -> bool:
    return sys.stdin.isatty()
