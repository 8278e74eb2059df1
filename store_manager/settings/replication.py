"""Warnings about failures that a data centre can't survive with its number of nodes and replicas."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from store_manager.settings.declarations import Settings

MIN_SAFE_REPLICATION_FACTOR = 3


def replication_warnings(settings: Settings, nodes: int, actual_factor: int | None = None) -> list[str]:
    """Return a sentence for each weakness of a data centre of `nodes` nodes.

    `actual_factor` is the replication factor of the keyspace, which counts instead of the setting once it exists.
    """
    wanted_factor, keyspace = settings.cassandra_replication_factor, settings.cassandra_keyspace
    factor = actual_factor or wanted_factor
    name = "CASSANDRA_REPLICATION_FACTOR"
    warnings = []
    if factor != wanted_factor:
        if not factor == nodes < wanted_factor:  # there can't be more replicas than nodes
            warnings.append(
                f"{name} is {wanted_factor}, but that of keyspace {keyspace} is {factor}, which applies: correct "
                "the setting, or change the keyspace by the steps of `store-manager schema plan`, each with its repair"
            )
        name = f"The replication factor of keyspace {keyspace}"
    if factor < MIN_SAFE_REPLICATION_FACTOR:
        warnings.append(f"{name} is {factor}: {_describe_loss(factor, stale_reads=settings.cassandra_stale_reads)}")
    if factor > nodes:
        warnings.append(
            f"{name} is {factor}, but the data centre has {nodes} node(s): a quorum is counted over {factor} replicas, "
            f"{factor - nodes} of which can't exist"
        )
    if nodes % 2 == 0:
        warnings.append(
            f"The data centre has {nodes} nodes, an even number: if the network splits them into halves, neither half "
            "has a majority"
        )
    return warnings


def _describe_loss(factor: int, *, stale_reads: bool) -> str:
    if factor == 1:
        return "while a node is down, its rows can't be read or written, and a lost disk loses them"
    lost = (
        "its rows can't be written, and only products and stocks can still be read"
        if stale_reads
        else "its rows can't be read or written"
    )
    return f"a quorum of 2 needs both replicas, so while a node is down, {lost}; with 3, everything keeps working"
