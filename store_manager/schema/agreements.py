"""The present schema: whether all nodes respond and agree on it, and which tables it has.

Each node is asked itself, because the others would only repeat what a frozen node said before. Nothing here changes the
schema.
"""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from store_manager.database.failures import DRIVER_ERRORS
from store_manager.errors import DatabaseUnavailable
from store_manager.schema.errors import NodeAway, SchemaDisagreement
from store_manager.schema.replications import ClusterTopology
from store_manager.schema.table_options import options_of
from store_manager.schema.tables import Column

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping
    from uuid import UUID

    from store_manager.database.connections import Database
    from store_manager.database.health import NodeHealth

SILENCE_S = 10.0
"""How long a node may be silent before it counts as away: longer than a pause of its garbage collection."""

POLL_S = 0.05
"""A sync on several nodes waits at least once for each statement, so a longer pause adds up."""

_TABLES = "SELECT * FROM system_schema.tables WHERE keyspace_name = %s"
_DROPPED_COLUMNS = "SELECT * FROM system_schema.dropped_columns WHERE keyspace_name = %s"


def require_nodes(database: Database, without: Collection[str] = ()) -> None:
    """Return once every node responds, except those `without`; raises NodeAway, which names the others, after a while.

    The driver, too, gives up those that are left out and do not respond. Otherwise it would wait for each of them after
    each statement.
    """
    _require_responses(database, without)
    gone = [node.address for node in database.health().nodes if not node.schema_version and node.address in without]
    if gone:
        database.mark_down(gone)


def _require_responses(database: Database, without: Collection[str]) -> None:
    end_s = time.monotonic() + SILENCE_S
    while silent := [node.address for node in _ask_nodes(database, without) if not node.schema_version]:
        if time.monotonic() > end_s:
            raise NodeAway(
                f"No response from {', '.join(silent)}, so nothing more was run: start the node again and run the sync "
                "again. A node that is gone for good, or will be away for long, can be left out by its address "
                f"(--without {silent[0]}): it gets the schema from the others when it comes back",
                nodes=silent,
            )
        time.sleep(POLL_S)


def require_agreement(database: Database, without: Collection[str] = ()) -> None:
    """Return once every node, except those `without`, reports that it has the same schema as the others.

    Raises SchemaDisagreement, with the response of each node, if they don't agree within `SCHEMA_AGREEMENT_S`.
    """
    end_s = time.monotonic() + database.cluster.max_schema_agreement_wait
    while not _agree(nodes := _ask_nodes(database, without)):
        if time.monotonic() > end_s:
            raise _disagreement_error(nodes)
        time.sleep(POLL_S)


def refresh_schema(database: Database) -> None:
    """Let the driver read the schema again, once the nodes that are up agree on it.

    Raises SchemaDisagreement if they don't in time, DatabaseUnavailable if the connection is lost.
    """
    try:
        # Unlike `require_agreement`, the driver also asks about the nodes of other data centres.
        if not database.cluster.control_connection.wait_for_schema_agreement():
            raise _disagreement_error(_ask_nodes(database, ()))
        database.cluster.refresh_schema_metadata(max_schema_agreement_wait=0)
    except DRIVER_ERRORS as error:
        raise DatabaseUnavailable("The schema could not be read from the database") from error


def _disagreement_error(nodes: Collection[NodeHealth]) -> SchemaDisagreement:
    responses = ", ".join(
        f"{node.address} {f'has {node.schema_version}' if node.schema_version else 'does not respond'}"
        for node in nodes
    )
    return SchemaDisagreement(
        f"The nodes do not agree on one schema ({responses}), so nothing more was run: wait until they do, or "
        "restart the one that differs, then run the sync again; it continues from there",
    )


def _ask_nodes(database: Database, without: Collection[str]) -> list[NodeHealth]:
    return [node for node in database.health().nodes if node.address not in without]


def _agree(nodes: Collection[NodeHealth]) -> bool:
    return len({node.schema_version for node in nodes}) == 1 and all(node.schema_version for node in nodes)


@dataclass(frozen=True)
class ExistingTable:
    """A table of the cluster: the driver's metadata, and what only `system_schema` has.

    `dropped` are columns that it once had: Cassandra does not accept their names again with every type.
    """

    metadata: Any
    id: UUID
    options: Mapping[str, Any]
    dropped: Mapping[str, Column] = field(default_factory=dict)


@dataclass(frozen=True)
class ExistingKeyspace:
    """A keyspace of the cluster: the driver's metadata, and its tables by name."""

    metadata: Any
    tables: Mapping[str, ExistingTable]


@dataclass(frozen=True)
class ClusterState:
    """What a plan starts from: the keyspace, if it exists, the nodes, and the table options that they support."""

    keyspace: ExistingKeyspace | None
    topology: ClusterTopology
    supported_options: frozenset[str]


def read_cluster_state(database: Database, keyspace: str) -> ClusterState:
    """Return the present state of the cluster and of a keyspace, once all nodes that are up agree on the schema.

    Raises SchemaDisagreement if they don't, DatabaseUnavailable if they don't respond.
    """
    refresh_schema(database)
    metadata = database.cluster.metadata
    topology = ClusterTopology(tuple(metadata.all_hosts()), metadata.token_map)
    supported = frozenset(options_of(metadata.keyspaces["system_schema"].tables["tables"].columns))
    found = metadata.keyspaces.get(keyspace)
    existing = None if found is None else ExistingKeyspace(found, _read_tables(database, found))
    return ClusterState(existing, topology, supported)


def _read_tables(database: Database, keyspace: Any) -> dict[str, ExistingTable]:
    rows = {row["table_name"]: row for row in _query(database, _TABLES, keyspace.name)}
    dropped: dict[str, dict[str, Column]] = {}
    for row in _query(database, _DROPPED_COLUMNS, keyspace.name):
        role = "static" if row["kind"] == "static" else "plain"
        dropped.setdefault(row["table_name"], {})[row["column_name"]] = Column(row["type"], role)
    return {
        name: ExistingTable(table, rows[name]["id"], options_of(rows[name]), dropped.get(name, {}))
        for name, table in keyspace.tables.items()
        if name in rows  # it may have been dropped since
    }


def _query(database: Database, cql: str, keyspace: str) -> Iterable[dict[str, Any]]:
    try:
        rows: Iterable[dict[str, Any]] = database.raw.execute(cql, [keyspace])
    except DRIVER_ERRORS as error:
        raise DatabaseUnavailable("The schema could not be read from the database") from error
    return rows
