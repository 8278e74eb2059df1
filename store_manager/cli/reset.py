"""`store-manager reset`: deletes the shops of `store-manager run`."""

from __future__ import annotations

import sys

import click

from store_manager.hosting.high_availability import member_state
from store_manager.hosting.node.nodes import MAX_NODES
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import version_switch
from store_manager.services.system import alarms


@click.command()
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Only the data of `run` with this number of nodes.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option("--ask-if-sold", is_flag=True, help="Ask only on a terminal, and only if a shop may have sales.")
def reset(nodes: int | None, *, yes: bool, ask_if_sold: bool) -> None:
    """Delete all data of `store-manager run`; the downloaded Cassandra and the backups stay."""
    clusters = [local_nodes.find_cluster(count) for count in local_nodes.list_shops() if nodes in (None, count)]
    if member_state.exists() and nodes in (None, 1) and not any(cluster.node_count == 1 for cluster in clusters):
        clusters.append(local_nodes.find_cluster(1))
    if not clusters:
        local_nodes.remember_shop(nodes or 1, None)
        click.echo("There is no data to remove.")
        return
    sold = [cluster for cluster in clusters if local_nodes.may_have_sales(cluster)]
    if not yes and (not ask_if_sold or (sold and _is_on_terminal())):
        for cluster in sold:
            click.echo(f"The shop in {cluster.directory} may have real sales. Only a backup can bring them back.")
        click.confirm(f"Remove all data in {', '.join(str(cluster.directory) for cluster in clusters)}?", abort=True)
    for cluster in clusters:
        if cluster.node_count == 1 and member_state.exists() and version_switch.is_store_running():
            raise click.ClickException("The store runs in this folder. Stop it first.")
        cluster.destroy()
        if cluster.node_count == 1:
            _leave_shop()
        local_nodes.remember_shop(cluster.node_count, None)
        click.echo(f"Removed {cluster.directory}.")


def _leave_shop() -> None:
    if member_state.exists():
        alarms.write_note(member_state.WAS_MEMBER, "")
    member_state.forget()
    alarms.write_note(member_state.RESTORED, None)


def _is_on_terminal() -> bool:
    return sys.stdin.isatty()
