"""A node that runs on a copy of a member's data, and never contacts the nodes that these data name."""

from __future__ import annotations

from dataclasses import dataclass

from store_manager.hosting.node.clusters import LocalCluster
from store_manager.hosting.node.nodes import Node

IGNORES_PEERS_FLAGS = (
    "-Dcassandra.load_ring_state=false",
    "-Dcassandra.allow_unsafe_join=true",  # else it would still ask its former peers whether its address is free
)


@dataclass(frozen=True)
class IsolatedNode(Node):
    """It is its own only seed. Its table of peers still names the others, so empty that before a driver reads it."""

    def _cassandra_flags(self) -> list[str]:
        return [*super()._cassandra_flags(), *IGNORES_PEERS_FLAGS]


class IsolatedCluster(LocalCluster):
    """The folder with the copy."""

    @property
    def nodes(self) -> list[Node]:
        """The one node. It has ports of its own on 127.0.0.1, at which no command and no other node looks for it."""
        return [IsolatedNode(**{**vars(super().nodes[0]), "on_localhost": True})]
