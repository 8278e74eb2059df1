"""The node of `make retest`, which stays up between runs. `python -m tests.support.database.kept_node` removes it.

It has its own folder and ports, so it shares nothing with `make run`. Runs at the same time get a keyspace each.
"""

import fcntl
import hashlib
from contextlib import closing, contextmanager
from dataclasses import replace
from itertools import count

from store_manager.database.connections import open_database
from store_manager.schema.comparisons import list_statements
from store_manager.schema.packaged import PACKAGED
from store_manager.settings import Settings
from tests.support.database import java_options
from tests.support.database.cassandra_fixtures import LAB, LocalhostCluster, Place, kill_and_destroy, sync_new_keyspace
from tests.support.waiting import PATIENCE_S

PREFIX = "kept_"
CLUSTER = LocalhostCluster(LAB, 1, name="test-kept", network="127.0.79", heap_mb=2048)


def find_or_start():
    """Return the node. The first caller starts it, without the data of an earlier one, which were never flushed."""
    LAB.mkdir(exist_ok=True)
    with (LAB / f"{CLUSTER.name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not CLUSTER.process(CLUSTER.node(1)):
            CLUSTER.destroy()
            with java_options.given(*java_options.DISPOSABLE, *java_options.LONG_LIVED):
                CLUSTER.up()
    return Place(tuple(CLUSTER.addresses), CLUSTER.node(1).cql_port)


@contextmanager
def borrowed_keyspace(settings):
    """Yield settings for a keyspace that has the tables of the present Models, and that no other run uses now."""
    schema = "\n".join((*list_statements(Settings()), *PACKAGED))
    with _free_slot() as (slot, finished):
        own = replace(settings, cassandra_keyspace=f"{PREFIX}{slot}_{hashlib.sha256(schema.encode()).hexdigest()[:12]}")
        if finished.read_text() != own.cassandra_keyspace:
            finished.write_text("")
            _replace_keyspace(own, f"{PREFIX}{slot}_")
            finished.write_text(own.cassandra_keyspace)
        yield own


@contextmanager
def _free_slot():
    """Lock the first free slot. Yield its number, and the file that names its finished keyspace."""
    for slot in count():
        with (path := CLUSTER.directory / f"slot-{slot}").open("a") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            yield slot, path
            return


def _replace_keyspace(settings, prefix):
    with closing(open_database(settings)) as database:
        for name in [one for one in database.cluster.metadata.keyspaces if one.startswith(prefix)]:
            database.raw.execute(f"DROP KEYSPACE IF EXISTS {name}", timeout=PATIENCE_S)
        sync_new_keyspace(database, settings)


if __name__ == "__main__":
    kill_and_destroy(CLUSTER)
