"""Java options that spare the nodes of tests some work.

`tests/lab/test_lab.py`, the drills on three nodes and the benchmarks use nodes without them.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

import pytest

from store_manager.hosting.node.nodes import MODEST_INLINING
from store_manager.schema.agreements import require_agreement

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database

NO_SYSTEM_FLUSH = (
    "-Dcassandra.unsafesystem=true",
    # With a schema that is not flushed, a node may count 1 MiB for each prepared statement. Its default cache then
    # holds nine of them, and nearly every request has to prepare its statements again.
    "-Dcassandra.config.allow_system_properties=true",
    "-Dcassandra.settings.prepared_statements_cache_size=1024MiB",
)
"""The node does not flush its own tables after each change, which is half the work of creating a table.

It needs them flushed to start again: see `flush`.
"""

NO_MBEANS = ("-Dorg.apache.cassandra.disable_mbean_registration=true",)
"""The node registers nothing with JMX, where each table has hundreds of metrics. `cluster repair` does not work."""

NO_FSYNC = ("-Dcassandra.skip_sync=true",)
"""The node does not wait for the disk. For nodes that no test kills."""

QUICK_LOGIN = ("-Dcassandra.superuser_setup_delay_ms=0", "-Dcassandra.auth_bcrypt_gensalt_log2_rounds=4")
"""The node creates its first user at once, not after ten seconds, and hashes passwords cheaply."""

NO_THREAD_NAMES = ("-Dcassandra.set_sep_thread_name=false",)
"""A worker thread keeps its name, instead of taking that of each stage for which it works."""

DISPOSABLE = (*NO_SYSTEM_FLUSH, *NO_MBEANS, *NO_FSYNC, *NO_THREAD_NAMES)
"""For a node that only answers CQL, and is never started again."""

LONG_LIVED = (
    "-XX:TieredStopAtLevel=4",
    *MODEST_INLINING,
    *("-Xms512M", "-Xmn192M"),
)
"""Java's second compiler works too, but inlines little, and garbage is collected less often.

That costs a node 7 s of CPU time at first, and saves 30 % after some 200 tests.
"""


@contextmanager
def given(*options: str) -> Iterator[None]:
    """Give these options to the nodes that start meanwhile. They override those of a node's command line."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("_JAVA_OPTIONS", " ".join(options), prepend=" ")
        yield


def flush(database: Database) -> None:
    """Let all nodes flush all tables, so that they still have the present schema after a kill.

    CQL has no statement for that, but Cassandra does it when a table is dropped.
    """
    table = f"{database.keyspace}.dropped"
    for cql in (f"CREATE TABLE {table} (key int PRIMARY KEY)", f"DROP TABLE {table}"):
        database.raw.execute(cql)
        require_agreement(database)  # a node that gets both changes at once drops nothing
