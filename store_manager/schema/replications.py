"""The replication of a keyspace: how it differs from the settings, and the next step towards them.

The number of copies changes by one at a time. Then every majority of the new replicas shares a node with every majority
of the old ones, and a quorum still finds each acknowledged row. That holds only if a repair has brought the rows to all
replicas before the next change. Cassandra does not tell whether it has, so an operator has to allow each change.

Measured with 300 rows on three nodes, three times each, from one copy to three: in one step a quorum missed 50, 0 and
102 rows; by way of two copies without a repair 0, 97 and 63; with a repair after each step none.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from cassandra.metadata import NetworkTopologyStrategy, SimpleStrategy

from store_manager.schema.steps import REPLICAS, Safety, Step

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.settings import Settings

_FULL_REPAIR = "`nodetool repair -full {keyspace}` on every node"
_ONE_AT_A_TIME = "the number changes by one at a time, so that majorities of old and new replicas overlap"


@dataclass(frozen=True)
class ClusterTopology:
    """The nodes (the driver's hosts), and the driver's token map, which says who owns which token; None if unknown."""

    hosts: tuple[Any, ...]
    tokens: Any

    @property
    def nodes(self) -> Counter[str]:
        """The number of nodes in each data centre."""
        return Counter(str(host.datacenter) for host in self.hosts)

    def keeps_replicas(self, before: Any, after: Any) -> bool:
        """Tell whether each row stays on the same nodes with another replication strategy."""
        if self.tokens is None:
            return False
        old, new = (
            one.make_token_replica_map(self.tokens.token_to_host_owner, self.tokens.ring) for one in (before, after)
        )
        return all(set(old[token]) == set(new[token]) for token in self.tokens.ring)


def compare_replication(keyspace: Any, settings: Settings, topology: ClusterTopology) -> tuple[list[Step], list[str]]:
    """Return the steps from the replication of a keyspace (the driver's metadata) to that of the settings, and remarks.

    Of several steps in a row, only the first one is planned.
    """
    steps = [] if keyspace.durable_writes else [_make_durable(keyspace.name)]
    strategy = keyspace.replication_strategy
    if settings.cassandra_datacenter not in topology.nodes:
        return [*steps, _refuse_data_centre(keyspace.name, settings, topology)], []
    if isinstance(strategy, SimpleStrategy):
        factors = {settings.cassandra_datacenter: int(strategy.replication_factor)}
        steps.append(_replace_simple_strategy(keyspace.name, strategy, factors, topology))
        if steps[-1].destroys:  # a repair has to follow before the next step
            return steps, []
    elif isinstance(strategy, NetworkTopologyStrategy):
        factors = {name: int(factor) for name, factor in strategy.dc_replication_factors.items()}
    else:
        return [*steps, _refuse_strategy(keyspace.name, strategy)], []
    steps += _change_factor(keyspace.name, factors, settings, topology)
    remarks = _remark_on_few_nodes(keyspace.name, factors, settings, topology)
    return steps, remarks + _remark_on_other_data_centres(keyspace.name, factors, settings, topology)


def _make_durable(keyspace: str) -> Step:
    return Step(
        f"make writes of keyspace {keyspace} durable",
        f"ALTER KEYSPACE {keyspace} WITH durable_writes = true",
        "durable_writes is false: a node that stops loses acknowledged writes",
    )


def _replace_simple_strategy(
    keyspace: str, strategy: Any, factors: Mapping[str, int], topology: ClusterTopology
) -> Step:
    what = f"replicate keyspace {keyspace} by NetworkTopologyStrategy"
    cql = write_replication(keyspace, factors)
    if topology.keeps_replicas(strategy, NetworkTopologyStrategy(dict(factors))):
        return Step(what, cql, "SimpleStrategy ignores data centres and racks; each row stays where it is")
    return Step(
        what,
        cql,
        "SimpleStrategy ignores data centres and racks; rows get other replicas, and reads miss them until the repair",
        Safety.SLOW,
        _name_to_allow(keyspace),
        f"{_FULL_REPAIR.format(keyspace=keyspace)}, then `nodetool cleanup`",
    )


def _change_factor(keyspace: str, factors: dict[str, int], settings: Settings, topology: ClusterTopology) -> list[Step]:
    data_centre, wanted = settings.cassandra_datacenter, settings.cassandra_replication_factor
    present = factors.get(data_centre, 0)
    if present == wanted or present == topology.nodes[data_centre] < wanted:  # there can't be more copies than nodes
        return []
    if wanted > present and wanted // 2 + 1 > topology.nodes[data_centre]:
        return [refuse_factor(keyspace, present, settings, topology)]
    others = {name: factor for name, factor in factors.items() if name in topology.nodes and name != data_centre}
    if present == 0:
        return [_add_data_centre(keyspace, {**others, data_centre: wanted}, data_centre, sorted(others))]
    following = present + (1 if wanted > present else -1)
    return [_change_by_one(keyspace, {**others, data_centre: following}, data_centre, present, wanted)]


def _change_by_one(keyspace: str, factors: Mapping[str, int], data_centre: str, present: int, wanted: int) -> Step:
    following = factors[data_centre]
    effect = "reads below a quorum may miss rows until the repair" if following > present else "one replica is dropped"
    follow_up = _FULL_REPAIR.format(keyspace=keyspace)
    if following < present:
        follow_up += ", then `nodetool cleanup`"
    if following != wanted:
        follow_up += f"; only then plan again, for the next change of {abs(wanted - following)}"
    else:
        follow_up += "; then `store-manager cluster replicate-system`, for Cassandra's own keyspaces"
    return Step(
        f"keep {following} replicas of keyspace {keyspace} in {data_centre}",
        write_replication(keyspace, factors),
        f"there are {present}, CASSANDRA_REPLICATION_FACTOR is {wanted}; {_ONE_AT_A_TIME}; {effect}",
        Safety.SLOW,
        _name_to_allow(keyspace),
        follow_up,
    )


def _add_data_centre(keyspace: str, factors: Mapping[str, int], data_centre: str, others: list[str]) -> Step:
    source = f" -- {others[0]}" if others else ""
    return Step(
        f"replicate keyspace {keyspace} in {data_centre} too",
        write_replication(keyspace, factors),
        f"{data_centre} (CASSANDRA_DATACENTER) has no replicas, and reads there find nothing until the rebuild",
        Safety.SLOW,
        _name_to_allow(keyspace),
        f"`nodetool rebuild{source}` on every node of {data_centre}, before any service uses it",
    )


def _refuse_data_centre(keyspace: str, settings: Settings, topology: ClusterTopology) -> Step:
    existing = ", ".join(sorted(topology.nodes))
    return Step(
        f"replicate keyspace {keyspace} in {settings.cassandra_datacenter}",
        "",
        f"no node is in {settings.cassandra_datacenter} (CASSANDRA_DATACENTER); nodes are in {existing}",
        Safety.REFUSED,
    )


def refuse_factor(keyspace: str, present: int, settings: Settings, topology: ClusterTopology) -> Step:
    """Return the step that refuses a replication factor whose quorum the nodes can't reach."""
    wanted, nodes = settings.cassandra_replication_factor, topology.nodes[settings.cassandra_datacenter]
    return Step(
        f"keep {wanted} replicas of keyspace {keyspace} in {settings.cassandra_datacenter}",
        "",
        f"there are {present}, CASSANDRA_REPLICATION_FACTOR is {wanted}: a quorum of {wanted // 2 + 1} replicas can't "
        f"be reached on {nodes} node(s); add nodes first, or change the setting",
        Safety.REFUSED,
    )


def _refuse_strategy(keyspace: str, strategy: Any) -> Step:
    return Step(
        f"replicate keyspace {keyspace} by NetworkTopologyStrategy",
        "",
        f"it is replicated by {getattr(strategy, 'name', type(strategy).__name__)}, which this tool does not support",
        Safety.REFUSED,
    )


def _remark_on_few_nodes(
    keyspace: str, factors: Mapping[str, int], settings: Settings, topology: ClusterTopology
) -> list[str]:
    data_centre, wanted = settings.cassandra_datacenter, settings.cassandra_replication_factor
    present = factors.get(data_centre, 0)
    if not present == topology.nodes[data_centre] < wanted:
        return []
    reason = f"because {data_centre} has {present} node(s): plan again when there are more"
    return [f"Keyspace {keyspace} has {present} of {wanted} replicas (CASSANDRA_REPLICATION_FACTOR), {reason}"]


def _remark_on_other_data_centres(
    keyspace: str, factors: Mapping[str, int], settings: Settings, topology: ClusterTopology
) -> list[str]:
    others = {name: factor for name, factor in factors.items() if name != settings.cassandra_datacenter}
    return [
        f"Keyspace {keyspace} has {factor} replicas in data centre {name} too"
        + ("" if name in topology.nodes else ", which has no node: the next change of replication drops them")
        for name, factor in sorted(others.items())
    ]


def write_replication(keyspace: str, factors: Mapping[str, int]) -> str:
    """Return the statement that gives a keyspace these numbers of replicas, by data centre."""
    exported = NetworkTopologyStrategy(dict(factors)).export_for_schema()
    return f"ALTER KEYSPACE {keyspace} WITH replication = {exported}"


def _name_to_allow(keyspace: str) -> str:
    return f"{REPLICAS}:{keyspace}"
