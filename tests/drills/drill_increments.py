"""Increments in a real S3 storage, and between random requests: `make drill DRILLS=increments`."""

from contextlib import closing
from dataclasses import replace

from store_manager.database.connections import connect
from store_manager.maintenance.backups import files
from tests.support.database.cassandra_fixtures import settings_for, sync_new_keyspace
from tests.support.database.keyspaces import forget_buckets
from tests.support.increments import Chain
from tests.support.servers.s3_server import s3_server
from tests.support.shop import shops
from tests.support.stateful import machine


def test_the_increments_in_a_bucket_are_merged(cassandra, tmp_path):
    settings = settings_for(cassandra, replicas=1)
    forget_buckets()
    with s3_server(tmp_path / "s3") as storage, closing(connect(settings)) as database:
        sync_new_keyspace(database, settings)
        login = {name.lower(): value for name, value in storage.environment.items()}
        chain, stocked = Chain(database, replace(settings, **login), storage.address), set()
        for is_increment in (False, True, True):
            stocked.add(str(shops.new_product(5).product_id))
            assert chain.save() == is_increment
        database.raw.execute(f"DROP KEYSPACE {settings.cassandra_keyspace}")
        with chain.fetch() as merged:
            lines = files.read(merged, files.verify(merged))
            assert {rows[0][0]["product_id"] for table, rows in lines if table == "stocks"} == stocked


def test_an_increment_before_every_random_request_misses_nothing(cassandra, tmp_path, monkeypatch):
    """The intent that places an order can then hide no later write that has none."""
    settings, send = settings_for(cassandra, replicas=1), machine.StoreMachine.send
    forget_buckets()
    with closing(connect(settings)) as database:
        sync_new_keyspace(database, settings)
        chain = Chain(database, settings, tmp_path)

        def save_and_send(*arguments, **options):
            assert chain.save() == (len(chain.names) > 1)
            return send(*arguments, **options)

        monkeypatch.setattr(machine.StoreMachine, "send", save_and_send)
        machine.run(settings, database, shops=2, steps=40, seed=3, is_quick=True)
        assert chain.compare() == {}
        database.raw.execute(f"DROP KEYSPACE {settings.cassandra_keyspace}")
