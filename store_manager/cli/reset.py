"""`store-manager reset`: options, questions and output. `store_manager.hosting.run.removal` does the work."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

import click

from store_manager.hosting.node.nodes import MAX_NODES
from store_manager.hosting.run import local_nodes, removal
from store_manager.settings import trials

if TYPE_CHECKING:
    from store_manager.hosting.node.clusters import LocalCluster


@click.command()
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Only the data of `run` with this number of nodes.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option(
    "--ask-if-sold",
    is_flag=True,
    help="Ask only on a terminal, and only if a shop may have sales. A shop of `setup` always needs a confirmation.",
)
def reset(nodes: int | None, *, yes: bool, ask_if_sold: bool) -> None:
    """Delete all data of `store-manager run`; the downloaded Cassandra and the backups stay."""
    clusters = removal.list_clusters(nodes)
    if not clusters:
        removal.forget_shop(nodes or 1)
        click.echo("There is no data to remove.")
        return
    if not yes and (not ask_if_sold or _needs_question(clusters)):
        _confirm(clusters)
    for cluster in clusters:
        removal.remove(cluster)
        click.echo(f"Removed {cluster.directory}.")


def _needs_question(clusters: list[LocalCluster]) -> bool:
    """Tell whether `--ask-if-sold` asks. Raises ClickException for a managed installation if nobody can answer."""
    managed = list(filter(removal.is_managed, clusters))
    if _is_on_terminal():
        return bool(managed) or any(map(local_nodes.may_have_sales, clusters))
    if managed:
        raise click.ClickException(
            f"{managed[0].directory} has a shop of `make setup`, so nothing was removed. To erase that shop and its "
            "sales, run this on a terminal, or run `store-manager reset --yes`."
        )
    return False


def _confirm(clusters: list[LocalCluster]) -> None:
    if trials.is_here():
        click.echo(f"{trials.NOTICE}. Removing it does not affect the real shop.")
    else:
        for cluster in clusters:
            if local_nodes.may_have_sales(cluster) or removal.is_managed(cluster):
                click.echo(f"The shop in {cluster.directory} may have real sales. Only a backup can bring them back.")
    click.confirm(f"Remove all data in {', '.join(str(cluster.directory) for cluster in clusters)}?", abort=True)


def _is_on_terminal() -> bool:
    return sys.stdin.isatty()
