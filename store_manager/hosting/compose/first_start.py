"""Gives new nodes the store's keyspace and user, and replaces the superuser's default password.

All machines run this at every `docker compose up`, perhaps at the same time. Every statement can be repeated. The
superuser's password changes last, so a login with the new password proves that everything is done.
"""

from __future__ import annotations

import time
from contextlib import closing, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.database.connections import open_database
from store_manager.database.failures import DRIVER_ERRORS
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.cluster import replication
from store_manager.maintenance.cluster.errors import MaintenanceFailed
from store_manager.schema.agreements import require_agreement
from store_manager.schema.comparisons import create_keyspace
from store_manager.schema.errors import NodeAway, SchemaDisagreement

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

SUPERUSER = "cassandra"
"""The name of Cassandra's first user, and its default password."""

MAX_WAIT_S = 3600
RETRY_S = 5


def set_up(settings: Settings, superuser_password: str, on_wait: Callable[[str], None]) -> None:
    """Wait until the nodes are set up; `on_wait` gets each delay's reason. Raises MaintenanceFailed after an hour."""
    superuser = replace(settings, cassandra_username=SUPERUSER, cassandra_password=superuser_password)
    deadline_s = time.monotonic() + MAX_WAIT_S
    while time.monotonic() < deadline_s:
        with suppress(DatabaseUnavailable):
            open_database(superuser).close()
            return
        try:
            with closing(open_database(replace(superuser, cassandra_password=SUPERUSER))) as database:
                _create_all(database, settings, superuser_password)
        except (DatabaseUnavailable, MaintenanceFailed, NodeAway, SchemaDisagreement) as error:
            on_wait(error.message)
        except DRIVER_ERRORS as error:
            on_wait(f"A statement failed: {type(error).__name__}")  # its text may quote a password
        time.sleep(RETRY_S)
    raise MaintenanceFailed("The nodes were not ready within an hour: start all three machines, then run this again")


def _create_all(database: Database, settings: Settings, superuser_password: str) -> None:
    responding = {node.address for node in database.health().nodes if node.schema_version}
    if missing := sorted(set(settings.cassandra_hosts) - responding):
        raise MaintenanceFailed(
            f"The first start needs every machine, and there is no response from {', '.join(missing)}"
        )
    execute, user, keyspace = database.raw.execute, settings.cassandra_username, settings.cassandra_keyspace
    execute(create_keyspace(settings).cql)
    require_agreement(database)
    replication.apply(database, replication.plan(database, keyspace))
    execute("CREATE ROLE IF NOT EXISTS %s WITH LOGIN = true AND PASSWORD = %s", (user, settings.cassandra_password))
    for permission, name in (("ALL", keyspace), ("SELECT", "system_views"), ("SELECT", "system_traces")):
        execute(f"GRANT {permission} ON KEYSPACE {name} TO %s", (user,))
    execute("ALTER ROLE %s WITH PASSWORD = %s", (SUPERUSER, superuser_password))
