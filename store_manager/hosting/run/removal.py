"""Deletes the shops of `store-manager run`, for `store-manager reset`. `machine_files` marks what goes with them."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

import click

from store_manager import machine_files
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import version_switch
from store_manager.machine_files import Reset
from store_manager.settings import trials
from store_manager.settings.env_files import EnvFile

if TYPE_CHECKING:
    from store_manager.hosting.node.clusters import LocalCluster


def list_clusters(nodes: int | None) -> list[LocalCluster]:
    """Return the shops with this number of nodes, or all for None. A member counts even if it has no data yet."""
    clusters = [local_nodes.find_cluster(count) for count in local_nodes.list_shops() if nodes in (None, count)]
    if member_state.exists() and nodes in (None, 1) and not any(cluster.node_count == 1 for cluster in clusters):
        clusters.append(local_nodes.find_cluster(1))
    return clusters


def is_managed(cluster: LocalCluster) -> bool:
    """Tell whether a shop may be a managed installation, also if `.env` is lost or has a wrong setting."""
    if trials.is_here():
        return False
    is_member = cluster.node_count == 1 and member_state.exists()
    if is_member or machine_files.SHOP_ADDRESS.named(cluster.node_count).path.exists():
        return True
    values = EnvFile(machine_files.ENV_FILE.path).data
    return bool(os.environ.get("STORE_ADDRESS") or values.get("STORE_ADDRESS"))


def remove(cluster: LocalCluster) -> None:
    """Delete a stopped shop. A member also leaves its shop. Raises ClickException and NodeError."""
    if cluster.node_count == 1 and member_state.exists() and version_switch.is_store_running():
        raise click.ClickException("The store runs in this folder. Stop it first.")
    cluster.destroy()
    if cluster.node_count == 1:
        if member_state.exists():
            machine_files.WAS_MEMBER.write_or_log("")
        member_state.forget()
        machine_files.remove_marked(Reset.WITH_ONE_NODE_SHOP)
    forget_shop(cluster.node_count)


def forget_shop(nodes: int) -> None:
    """Delete what the machine has noted outside the folder of a shop that is gone."""
    machine_files.remove_marked(Reset.WITH_SHOP, nodes)
    forget_origin()


def forget_origin() -> None:
    """Once no shop is left here, forget that it was a trial, was superseded, or had begun a generation."""
    if not local_nodes.list_shops():
        machine_files.remove_marked(Reset.WITH_LAST_SHOP)
