"""What lets several nodes start quickly on one machine, and share its processors. A shop's node gets none of it."""

from store_manager.hosting.node.nodes import Node

FAST_START_FLAGS = (
    "-Dcassandra.skip_wait_for_gossip_to_settle=0",
    "-Dcassandra.ring_delay_ms=1000",
    "-Dcassandra.consistent.rangemovement=false",
    "-Dcassandra.migration_delay_ms=0",
    # By default twice the ring delay, so set it to what it is without this shortcut. A joining node that is silent for
    # half of this time is forgotten, and never receives what is written from then on.
    "-Dcassandra.gossip_quarantine_delay_ms=60000",
)
"""For the initial nodes: they start at the same time with fixed tokens, so nothing has to settle or to stream."""

SHARED_MACHINE_FLAGS = ("-Dcassandra.available_processors=1",)
SHARED_MACHINE_SETTINGS = {"memtable_flush_writers": 1, "concurrent_compactors": 1}
"""For nodes that share a machine: their background work should leave the processors to requests."""


class LabNode(Node):
    """A node with the lab's shortcuts."""

    def _cassandra_flags(self) -> list[str]:
        shortcuts = *(() if self._streams else FAST_START_FLAGS), *(() if self._is_single else SHARED_MACHINE_FLAGS)
        return [*super()._cassandra_flags(), *shortcuts]

    def _settings(self) -> dict[str, object]:
        return {**super()._settings(), **({} if self._is_single else SHARED_MACHINE_SETTINGS)}
