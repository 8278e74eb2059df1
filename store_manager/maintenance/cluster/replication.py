"""The replication of Cassandra's own keyspaces, which by default have one or two copies, whatever the store has.

With one copy of `system_auth`, a single dead node can stop logins; with one copy of `system_traces`, it loses traces.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from cassandra import RequestValidationException

from store_manager.database.failures import DRIVER_ERRORS
from store_manager.maintenance.cluster.errors import MaintenanceFailed
from store_manager.schema.agreements import refresh_schema, require_agreement, require_nodes
from store_manager.schema.errors import NodeAway

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from store_manager.database.connections import Database

SYSTEM_KEYSPACES = ("system_auth", "system_distributed", "system_traces")
"""Those that are replicated; the others belong to each node alone."""


@dataclass(frozen=True)
class ReplicationChange:
    """A keyspace with another replication than the store's, and the CQL that changes it."""

    keyspace: str
    cql: str
    why: str
    is_needed: bool = True
    """False if the keyspace has enough replicas, and only its strategy differs."""


def plan(database: Database, keyspace: str) -> list[ReplicationChange]:
    """Return the changes that give the system keyspaces the replication of this one; none if they have it.

    Raises MaintenanceFailed if this keyspace does not exist.
    """
    try:
        rows = database.raw.execute("SELECT keyspace_name, replication FROM system_schema.keyspaces")
        found = {row["keyspace_name"]: dict(row["replication"]) for row in rows}
    except DRIVER_ERRORS as error:
        raise MaintenanceFailed("The keyspaces could not be read from the database") from error
    wanted = found.get(keyspace)
    if wanted is None:
        raise MaintenanceFailed(f"There is no keyspace {keyspace}: run `store-manager schema sync` first")
    return [
        ReplicationChange(
            name,
            _alter(name, wanted),
            f"it has {_describe(found[name])}, {keyspace} has {_describe(wanted)}",
            is_needed=not _has_enough_replicas(found[name], wanted),
        )
        for name in SYSTEM_KEYSPACES
        if name in found and found[name] != wanted
    ]


def _has_enough_replicas(present: Mapping[str, str], wanted: Mapping[str, str]) -> bool:
    """Tell whether the factor that `default_keyspace_rf` gives a keyspace is that of a store in one data centre."""
    factors = [factor for name, factor in wanted.items() if name != "class"]
    return factors == [present.get("replication_factor")]


def warnings(database: Database, keyspace: str) -> list[str]:
    """Return a sentence if system keyspaces have other replicas than this one; none if that is unknown."""
    try:
        changes = [change for change in plan(database, keyspace) if change.is_needed]
    except MaintenanceFailed:
        return []
    names = ", ".join(change.keyspace for change in changes)
    verb = "`store-manager cluster replicate-system`"
    return [f"Other replication than that of {keyspace}: {names}; run {verb}"] if changes else []


def apply(
    database: Database,
    changes: list[ReplicationChange],
    on_change: Callable[[ReplicationChange], object] = lambda _change: None,
) -> None:
    """Make the changes one by one, and wait after each until all nodes agree on it; `on_change` gets each before.

    Raises MaintenanceFailed or SchemaDisagreement at the first failure; then run it again.
    """
    coordinator = database.cluster.get_control_connection_host()
    for change in changes:
        _require_nodes(database)
        on_change(change)
        try:
            database.raw.execute(change.cql, host=coordinator)
        except RequestValidationException as error:
            raise MaintenanceFailed(f"Cassandra refused to change {change.keyspace} ({error})") from error
        except DRIVER_ERRORS as error:
            raise MaintenanceFailed(f"It is unknown whether {change.keyspace} was changed: run it again") from error
        require_agreement(database)


def add_datacenter(database: Database, keyspace: str, datacenter: str, replicas: int) -> None:
    """Give this keyspace and the system keyspaces replicas in another data centre, where they are empty at first.

    Raises MaintenanceFailed if it has another number of replicas there already, and as `apply`.
    """
    known = database.cluster.metadata.keyspaces.get(keyspace)
    factors = getattr(known and known.replication_strategy, "dc_replication_factors", None)
    if not factors:
        raise MaintenanceFailed(f"{keyspace} is not replicated by data centre: run `store-manager schema sync` first")
    if factors.get(datacenter, replicas) != replicas:
        raise MaintenanceFailed(
            f"{datacenter} has {factors[datacenter]} replicas already: see `store-manager schema plan`"
        )
    wanted = {"class": "NetworkTopologyStrategy", **factors, datacenter: replicas}
    why = f"{datacenter} is new"
    apply(database, [ReplicationChange(name, _alter(name, wanted), why) for name in (keyspace, *SYSTEM_KEYSPACES)])
    refresh_schema(database)  # also waits for the nodes of the other data centre


def _require_nodes(database: Database) -> None:
    try:
        require_nodes(database)
    except NodeAway as error:
        silent = ", ".join(error.details["nodes"])
        raise MaintenanceFailed(
            f"No response from {silent}, so nothing more was changed: start the node again, then run this again"
        ) from error


def _alter(keyspace: str, replication: Mapping[str, Any]) -> str:
    values = ", ".join(f"'{name}': '{value}'" for name, value in sorted(replication.items()))
    return f"ALTER KEYSPACE {keyspace} WITH replication = {{{values}}}"


def _describe(replication: Mapping[str, Any]) -> str:
    return ", ".join(
        f"{name.removeprefix('replication_')} {str(value).rpartition('.')[2]}" for name, value in replication.items()
    )
