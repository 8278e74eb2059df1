"""Every verb of `store-manager schema`, as an operator types it, on a keyspace with one small table."""

import json
from functools import partial
from unittest.mock import Mock, patch

import pytest
from cassandra.cqlengine import columns

from store_manager import models
from store_manager.cli import schema as command
from store_manager.models.base import StoreModel
from store_manager.schema import backfills, locks
from store_manager.schema.agreements import refresh_schema
from store_manager.schema.comparisons import plan
from store_manager.schema.syncs import sync
from tests.support.database.schemas import new_keyspace, run_cli

pytestmark = pytest.mark.quick

COPY = '''"""Copy the labels."""


def migrate(step):
    step.fill("crates", "label", columns=["colour"], value=lambda row: row["colour"])
'''


class Crate(StoreModel):
    __table_name__ = "crates"

    crate_id = columns.Integer(partition_key=True)
    label = columns.Text()


class Operator:
    """Types commands for one keyspace, and remembers their verbs."""

    def __init__(self, settings):
        self.settings, self.keyspace, self.verbs = settings, settings.cassandra_keyspace, set()

    def __call__(self, verb, *arguments, status=0):
        done = run_cli(self.settings, verb, *map(str, arguments))
        assert done.exit_code == status, done.output
        self.verbs.add(verb)
        return done.stderr if status and not done.stdout else done.stdout


@pytest.fixture
def schema(settings, cluster, monkeypatch):
    monkeypatch.setattr(command, "plan", partial(plan, models=(Crate,)))
    monkeypatch.setattr(command, "sync", partial(sync, models=(Crate,)))
    with new_keyspace(settings, cluster) as own:
        yield Operator(own)


def test_every_verb_takes_part_in_the_life_of_a_keyspace(schema, cluster, tmp_path):
    """It is one test, because the keyspace takes seconds to create."""
    create_the_keyspace(schema)
    keep_the_column_of_a_version_that_was_rolled_back(schema, cluster)
    forget_to_list_a_model(schema)
    replace_a_column(schema, cluster, tmp_path)
    accept_a_missing_migration(schema)
    free_the_lock(schema, cluster)
    assert set(command.schema.commands) - schema.verbs == set(), "run these verbs in this test"


def create_the_keyspace(schema):
    assert f'CREATE TABLE IF NOT EXISTS {schema.keyspace}.products (\n    "product_id" uuid,\n' in schema("cql")
    assert "is not in line with the Models: 2 steps" in schema("check", status=1)
    assert f"CREATE TABLE IF NOT EXISTS {schema.keyspace}.crates" in schema("plan")
    assert f"Keyspace {schema.keyspace}: 2 steps in " in schema("sync")
    assert schema("check") == f"Keyspace {schema.keyspace} is in line with the Models: nothing to do\n"


def keep_the_column_of_a_version_that_was_rolled_back(schema, cluster):
    cluster.raw.execute(f"ALTER TABLE {schema.keyspace}.crates ADD colour text")
    synced = schema("sync")
    assert synced.startswith(f"Keyspace {schema.keyspace} still differs from the Models: 1 step, 1 only with --allow")
    assert "in line" not in synced
    for told in (synced, schema("plan"), schema("check", status=1)):
        assert "has 1 leftover that no Model declares" in told
        assert "--despite-leftovers" in told
    assert schema("check", "--despite-leftovers").endswith(" has all that the Models declare, and 1 leftover\n")


def forget_to_list_a_model(schema):
    with patch.object(models, "MODELS", tuple(model for model in models.MODELS if model is not models.Webhook)):
        planned = run_cli(schema.settings, "plan", "--json")
    assert (planned.exit_code, json.loads(planned.stdout)["pending"]) == (0, [])
    assert "Warning: A sync ignores the Model Webhook of store_manager.models.events" in planned.stderr


def replace_a_column(schema, cluster, folder):
    crates, own = f"{schema.keyspace}.crates", ("--migrations", folder)
    cluster.raw.execute(f"INSERT INTO {crates} (crate_id, colour) VALUES (1, 'red')")
    path = folder / "0001_copy_the_labels.py"
    assert schema("new", "Copy the labels", *own) == f"{path}\n"
    path.write_text(COPY)

    planned = json.loads(schema("plan", "--json", *own))
    assert [step["destroys"] for step in planned["steps"]] == ["column:crates.colour"]
    assert planned["pending"] == [path.stem]
    assert f"Pending: migration {path.stem}" in schema("check", *own, status=1)
    assert "--confirm servers-replaced" in schema("sync", *own, status=1)
    agreed = ("--confirm", "servers-replaced", "--allow", "column:crates.colour")
    with patch.object(backfills, "time", Mock(monotonic=lambda: 0)) as stopped_clock:
        assert f"Applied migration {path.stem}" in schema("sync", *own, *agreed, "--rows-per-s", 1)
    assert stopped_clock.sleep.called, "the back-fill is slowed down"
    assert list(cluster.raw.execute(f"SELECT * FROM {crates}")) == [{"crate_id": 1, "label": "red"}]
    last_event, _author = schema("history", "--limit", 1).splitlines()
    assert last_event.endswith(": drop column crates.colour")


def accept_a_missing_migration(schema):
    assert "0001_copy_the_labels.py is missing" in schema("plan", status=1)
    assert "nothing to do" in schema("plan", "--confirm", "0001_copy_the_labels")


def free_the_lock(schema, cluster):
    refresh_schema(cluster)  # other connections have made the lock's table, and the driver learns that seconds later
    with locks.hold(cluster, "a lost sync", lease_s=600, wait_s=0):
        assert "Is that process gone" in schema("unlock", status=1)
        assert locks.find_held(cluster)
        assert f"The lock of keyspace {schema.keyspace} is free" in schema("unlock", "--yes")
        assert locks.find_held(cluster) is None
