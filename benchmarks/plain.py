"""The baseline that the store is compared with: the same API with the driver's defaults.

cqlengine makes the connection itself, without the store's policies, timeouts and speculative executions. The
statements, the consistency level, the tables and the nodes are the store's.

    CASSANDRA_HOSTS=… HTTP_PORT=… python -m benchmarks.plain
"""

from __future__ import annotations

import multiprocessing
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from cassandra import ConsistencyLevel
from cassandra.cqlengine import connection
from cassandra.query import BatchStatement, BatchType
from granian import Granian
from granian.constants import Interfaces

from store_manager import app, logs
from store_manager.database.health import Availability, Coverage, Health, NodeHealth
from store_manager.database.statements import STATEMENTS, Kind, Rows
from store_manager.hosting.server import main as server
from store_manager.http.contexts import EXTENSION
from store_manager.services.upkeep import jobs
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from flask import Flask

    from store_manager.database.connections import Database
    from store_manager.database.statements import Statement
    from store_manager.settings import Settings


class PlainSession:
    """Sends the store's statements as the driver does by itself; its errors are the driver's."""

    def __init__(self, raw: Any, keyspace: str) -> None:
        self._raw = raw
        self._keyspace = keyspace
        self._prepared: dict[str, Any] = {}

    def prepare(self, statement: Statement) -> Any:
        """Return the driver's prepared statement."""
        if statement.cql not in self._prepared:
            self._prepared[statement.cql] = self._raw.prepare(statement.cql.replace("{keyspace}", self._keyspace))
        return self._prepared[statement.cql]

    def execute(
        self,
        statement: Statement,
        values: Sequence[Any] | Mapping[str, Any] = (),
        *,
        level: int | None = None,
        fetch_size: int | None = None,
    ) -> Rows:
        """Send a statement and return its rows."""
        bound = self.prepare(statement).bind(values)
        bound.consistency_level = level
        if fetch_size is not None:
            bound.fetch_size = fetch_size
        return self._send(bound, statement.kind)

    def execute_batch(self, parts: Iterable[tuple[Statement, Iterable[Any]]]) -> Rows:
        """Send writes as one unlogged batch."""
        batch, kinds = BatchStatement(BatchType.UNLOGGED), set()
        for statement, values in parts:
            batch.add(self.prepare(statement).bind(values))
            kinds.add(statement.kind)
        return self._send(batch, Kind.CONDITIONAL if Kind.CONDITIONAL in kinds else Kind.WRITE)

    def _send(self, query: Any, kind: Kind, paging_state: bytes | None = None) -> Rows:
        result = self._raw.execute(query, paging_state=paging_state)
        fetch = partial(self._send, query, kind)
        return Rows(result.current_rows, kind=kind, paging_state=result.paging_state, fetch=fetch)


class PlainDatabase:
    """The interface that the application needs of its database; it considers all nodes that the driver knows."""

    def __init__(self, session: PlainSession) -> None:
        self._session = session

    def prepare(self) -> None:
        """Prepare the store's statements, so that no request has to wait for that."""
        for statement in STATEMENTS:
            self._session.prepare(statement)

    def health(self) -> Health:
        """Return the state of each node as the driver sees it."""
        hosts = connection.get_cluster().metadata.all_hosts()
        skews = {host: 0.0 if host.is_up else None for host in hosts}
        return Health(tuple(NodeHealth(host.address, host.datacenter, host.is_up, skews[host], None) for host in hosts))

    def availability(self) -> Availability:
        """Report that everything can be reached."""
        return Availability(Coverage.ALL, Coverage.ALL)

    def replica_work(self) -> dict[tuple[str, Kind], int]:
        """Report no operations."""
        return {}


def create_app(settings: Settings) -> Flask:
    """Return the store's application on a connection that cqlengine makes."""
    logs.configure("CRITICAL", settings.log_format)
    server.exit_with_parent(settings)
    connection.setup(
        list(settings.cassandra_hosts), settings.cassandra_keyspace, consistency=ConsistencyLevel.LOCAL_QUORUM
    )
    own = connection.get_connection()
    own.session = PlainSession(own.session, settings.cassandra_keyspace)
    plain = app.create_app(settings, cast("Database", PlainDatabase(own.session)))
    store = plain.extensions[EXTENSION]
    jobs.start(jobs.list_jobs(settings, store.keys), store.connector.require)
    return plain


def main() -> None:
    """Serve until a signal."""
    settings = load()
    multiprocessing.set_start_method("spawn", force=True)
    plain = Granian(
        "benchmarks.plain:create_app",
        address=settings.http_host,
        port=settings.http_port,
        interface=Interfaces.WSGI,
        blocking_threads=settings.http_threads,
        log_enabled=False,
    )
    plain.serve(target_loader=partial(create_app, settings), wrap_loader=False)


if __name__ == "__main__":
    main()
