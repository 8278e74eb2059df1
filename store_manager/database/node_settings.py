"""Finds the settings of Cassandra's nodes that weaken what the store promises."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from cassandra import ConsistencyLevel, Unauthorized
from cassandra.query import SimpleStatement

from store_manager.database.failures import DRIVER_ERRORS

if TYPE_CHECKING:
    from collections.abc import Collection

RULES = {
    "commitlog_sync": (("batch", "group"), "a crash can lose acknowledged orders"),
    "paxos_variant": (("v2",), "conditional writes are less safe, for example while a node joins"),
    "dynamic_snitch": (("false",), "reads can go to replicas that are down"),
}
"""For each setting, its safe values with the recommended one first, and the risk of any other."""

UNREADABLE = "unreadable"

_NAMES = ", ".join(f"'{name}'" for name in RULES)
_QUERY = f"SELECT name, value FROM system_views.settings WHERE name IN ({_NAMES})"  # noqa: S608 - constants


class UnsafeSetting(NamedTuple):
    """A setting of a node, or `UNREADABLE` if the store may not read them."""

    node: str
    name: str
    value: str = ""

    @property
    def warning(self) -> str:
        """What is wrong, and what to do."""
        if self.name == UNREADABLE:
            return (
                f"The settings of node {self.node} can't be checked: GRANT SELECT ON KEYSPACE system_views to the user"
            )
        safe, risk = RULES[self.name]
        return f"Node {self.node} has `{self.name}: {self.value}`, so {risk}: set it to `{safe[0]}` in cassandra.yaml"


def find_unsafe(raw: Any, addresses: Collection[str], timeout_s: float) -> list[UnsafeSetting]:
    """Ask these nodes in parallel. A node that does not respond is left out, because its health reports that."""
    query = SimpleStatement(_QUERY, consistency_level=ConsistencyLevel.ONE, fetch_size=None)
    hosts = [host for host in raw.cluster.metadata.all_hosts() if str(host.address) in addresses]
    found = []
    for node, future in [(str(host.address), raw.execute_async(query, host=host, timeout=timeout_s)) for host in hosts]:
        try:
            values = {row["name"]: row["value"] for row in future.result()}
        except Unauthorized:
            found.append(UnsafeSetting(node, UNREADABLE))
        except DRIVER_ERRORS:
            continue
        else:
            found += [UnsafeSetting(node, name, value) for name, value in values.items() if value not in RULES[name][0]]
    return sorted(found)
