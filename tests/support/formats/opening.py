"""Opens a frozen store with today's code, as an operator does, and at the store's own date."""

import json
from base64 import b64decode
from contextlib import closing, contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import patch

from cassandra.cqlengine import connection, models
from click.testing import CliRunner

from store_manager import clocks
from store_manager.app import create_app
from store_manager.cli import main
from store_manager.dao import caches
from store_manager.database.connections import open_database
from store_manager.http.contexts import EXTENSION
from store_manager.maintenance.backups.restoring import Restore
from store_manager.settings.loading import to_environment
from tests.support.database import keyspaces
from tests.support.database.cassandra_fixtures import settings_for
from tests.support.formats import keyspace_copies
from tests.support.plugins.times import at
from tests.support.waiting import PATIENCE_S


class Operator:
    """Works on a keyspace of its own. Each command and each server connects by itself, as a new process does."""

    def __init__(self, settings, database):
        self._settings = settings
        self._database = database

    def load(self, store):
        """Give the keyspace the rows of a frozen store, and those of its tables that the keyspace lacks."""
        self._empty()
        keyspace_copies.load(self._database.raw, self._settings, store.schema, store.rows)

    def upgrade(self, store):
        with at(opening_time(store)):
            self._run("schema", "sync", "--servers-stopped")
            self._finish(store)

    def restore(self, store, folder):
        self._empty()
        for name, content in store.backups.items():
            (folder / name).write_bytes(b64decode(content))
        write_rows = Restore._write_rows

        def write_rows_before_they_expire(*arguments):
            with patch.object(clocks, "system_time", lambda: opening_time(store).replace(tzinfo=UTC)):
                write_rows(*arguments)

        with at(opening_time(store)), patch.object(Restore, "_write_rows", write_rows_before_they_expire):
            self._run("restore", str(folder / max(store.backups)), "--yes")
            self._finish(store)

    def _finish(self, store):
        self._run("recover")
        expected = list_expected_findings(store)
        audit = json.loads(self._run("audit", "--finish-upgrade", "--json", status=1 if expected else 0))
        assert [finding["code"] for finding in audit["findings"] if not finding["repaired"]] == expected
        assert audit["unfinished_upgrades"] == []

    def _run(self, *arguments, status=0):
        with self._as_new_process():
            environment = to_environment(self._settings)
            done = CliRunner().invoke(main, arguments, env=environment, catch_exceptions=False)
        assert done.exit_code == status, done.output
        return done.stdout

    @contextmanager
    def serving(self):
        """Yield the application. It checks the store as `serve` does, but has no background jobs."""
        with self._as_new_process():
            app = create_app(self._settings, has_jobs=False)
            with closing(app.extensions[EXTENSION].connector) as connector:
                connector.require()
                yield app
                keyspaces.finish_background_work()

    @contextmanager
    def _as_new_process(self):
        """Set aside the connection that other tests may have given the Models."""
        for cache in caches._caches:
            cache.by_keyspace.pop(self._settings.cassandra_keyspace, None)
        with (
            patch.dict(connection._connections, clear=True),
            patch.multiple(connection, cluster=None, session=None),
            patch.object(models, "DEFAULT_KEYSPACE", None),
        ):
            yield

    def _empty(self):
        keyspace, session = self._settings.cassandra_keyspace, self._database.raw
        tables = session.execute("SELECT table_name FROM system_schema.tables WHERE keyspace_name = %s", [keyspace])
        keyspaces._truncate_all(session, [f"{keyspace}.{table['table_name']}" for table in tables])


@contextmanager
def operating(cassandra):
    """Yield an operator whose keyspace does not exist yet, and drop the keyspace afterwards."""
    # Each connection first reads the tables of all keyspaces, which takes long while other tests create theirs.
    settings = replace(settings_for(cassandra, replicas=1), cassandra_connect_timeout_s=30)
    with closing(open_database(settings)) as database:
        database.cluster.schema_metadata_enabled = False  # the driver would read each new table twice
        try:
            yield Operator(settings, database)
        finally:
            database.raw.execute(f"DROP KEYSPACE IF EXISTS {settings.cassandra_keyspace}", timeout=PATIENCE_S)


def list_expected_findings(store):
    """The first release allowed the SKUs `abc` and `ABC`. The audit reports them until an owner changes one."""
    return ["SKU_ALIKE"] if "ABC" in store.ids else []


def opening_time(store):
    return datetime.fromisoformat(store.opened_at)
