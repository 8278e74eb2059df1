"""The keyspaces of `make retest`: a later run gets the same one, unless a Model has changed or another run uses it."""

from contextlib import closing
from functools import partial
from types import SimpleNamespace

from store_manager.database.connections import open_database
from store_manager.models import Claim, Lease
from store_manager.schema.comparisons import list_statements
from tests.support.database import kept_node
from tests.support.database.cassandra_fixtures import sync_new_keyspace
from tests.support.plugins.seeds import unique_suffix


def test_a_keyspace_stays_until_its_models_change(settings, monkeypatch, tmp_path):
    monkeypatch.setattr(kept_node, "PREFIX", prefix := f"try_{unique_suffix()}_")
    monkeypatch.setattr(kept_node, "CLUSTER", SimpleNamespace(directory=tmp_path))

    def declare(*models):
        monkeypatch.setattr(kept_node, "list_statements", partial(list_statements, models=models))
        monkeypatch.setattr(kept_node, "sync_new_keyspace", partial(sync_new_keyspace, models=models))

    with closing(open_database(settings)) as database:

        def list_table_ids():
            rows = database.raw.execute("SELECT keyspace_name, table_name, id FROM system_schema.tables")
            own = [row for row in rows if row["keyspace_name"].startswith(prefix)]
            return {(row["keyspace_name"], row["table_name"]): row["id"] for row in own}

        declare(Claim)
        with kept_node.borrowed_keyspace(settings) as first:
            created, claims = list_table_ids(), f"{first.cassandra_keyspace}.claims"
            # A table that is created again has the same id, but not this comment.
            database.raw.execute(f"ALTER TABLE {claims} WITH comment = 'of the first run'", timeout=120)
        with kept_node.borrowed_keyspace(settings) as again:
            assert (again.cassandra_keyspace, list_table_ids()) == (first.cassandra_keyspace, created)
            query = "SELECT comment FROM system_schema.tables WHERE keyspace_name = %s AND table_name = 'claims'"
            assert database.raw.execute(query, [again.cassandra_keyspace]).one()["comment"] == "of the first run"
            with kept_node.borrowed_keyspace(settings) as beside:
                assert beside.cassandra_keyspace != first.cassandra_keyspace

        declare(Claim, Lease)
        with kept_node.borrowed_keyspace(settings) as changed:
            assert (changed.cassandra_keyspace, "leases") in list_table_ids()
        left = {keyspace for keyspace, _ in list_table_ids()}
        assert left == {changed.cassandra_keyspace, beside.cassandra_keyspace}
        for keyspace in left:
            database.raw.execute(f"DROP KEYSPACE {keyspace}", timeout=120)
