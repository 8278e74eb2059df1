"""Plan and sync on a real cluster: what the Models declare comes into being, once, and nothing else happens."""

from __future__ import annotations

import json
import time
from functools import partial
from typing import TYPE_CHECKING

import pytest
from cassandra.cqlengine import columns

from store_manager.database.keyspace_ages import read_keyspace_age
from store_manager.models import MODELS
from store_manager.models.base import TABLE_OPTIONS, StoreModel
from store_manager.models.claims import Claim
from store_manager.schema import syncs
from store_manager.schema.comparisons import plan
from store_manager.schema.errors import NodeAway, SchemaRefused, SchemaStepFailed
from store_manager.schema.steps import Plan, Step
from store_manager.schema.syncs import SyncResult, describe_progress, sync
from store_manager.schema.tables import declared_tables
from tests.support import shipped
from tests.support.database.schemas import (
    SMALL,
    find_ids,
    new_keyspace,
    run_cli,
    sync_at_once,
    write_and_read_every_column,
)

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database
    from store_manager.schema.runner import SyncProgress
    from store_manager.settings import Settings


class ColouredClaim(Claim):
    """A Model to which somebody has added one line."""

    __table_name__ = "claims"
    colour = columns.Text()


class HastyClaim(Claim):
    """A Model with a value that no plan can know to be wrong."""

    __table_name__ = "claims"
    __options__ = {**TABLE_OPTIONS, "default_time_to_live": -1}  # noqa: RUF012 - cqlengine's own form


class Shelf(StoreModel):
    """A table of which the cluster has other versions in these tests."""

    __table_name__ = "shelves"

    aisle = columns.Text(partition_key=True)
    level = columns.Integer(primary_key=True, clustering_order="DESC")
    connector = columns.Text(static=True)
    label = columns.Text()


@pytest.fixture
def own(settings: Settings, cluster: Database) -> Iterator[Settings]:
    """Settings for a keyspace that does not exist and never has."""
    with new_keyspace(settings, cluster) as own:
        yield own


def test_an_empty_cluster_gets_every_table_and_then_nothing_is_left_to_do(own: Settings, cluster: Database) -> None:
    synced = sync(cluster, own)
    tables = declared_tables(MODELS)
    assert "create type promotion" in {step.what for step in synced.steps}
    assert [step.what for step in synced.steps if not step.what.startswith("create type ")] == [
        f"create keyspace {own.cassandra_keyspace}",
        *(f"create table {table.name}" for table in tables),
    ]
    assert synced.was_empty
    for table in declared_tables(shipped.MODELS):
        write_and_read_every_column(cluster, own.cassandra_keyspace, table.name)
    assert plan(cluster, own) == Plan()
    assert sync(cluster, own) == SyncResult()


def test_only_a_change_needs_every_node(own: Settings, cluster: Database, monkeypatch: pytest.MonkeyPatch) -> None:
    """A store that was stopped while a node is dead has to start again, and its deployment syncs first."""
    sync(cluster, own, (Claim,))

    def miss_a_node(*_: object) -> None:
        raise NodeAway("No answer from 10.0.0.2", nodes=["10.0.0.2"])

    monkeypatch.setattr(syncs, "require_nodes", miss_a_node)
    assert sync(cluster, own, (Claim,)) == SyncResult()
    with pytest.raises(NodeAway):
        sync(cluster, own, (ColouredClaim,))


def test_a_keyspace_does_not_grow_younger_when_a_table_changes(own: Settings, cluster: Database) -> None:
    keyspace = own.cassandra_keyspace
    sync(cluster, own, SMALL)
    made = read_keyspace_age(cluster.session, keyspace)
    time.sleep(0.1)
    cluster.raw.execute(f"ALTER TABLE {keyspace}.claims WITH comment = 'changed'")
    assert made is not None
    assert read_keyspace_age(cluster.session, keyspace) == made
    cluster.raw.execute(f"TRUNCATE {keyspace}.schema_history")
    young = read_keyspace_age(cluster.session, keyspace)
    assert young is not None
    assert young.created_at > made.created_at, "without a history only Cassandra's own time is left"


def test_the_keyspace_is_replicated_as_the_settings_say(own: Settings, cluster: Database) -> None:
    sync(cluster, own, (Claim,))
    strategy = cluster.cluster.metadata.keyspaces[own.cassandra_keyspace].replication_strategy
    assert strategy.export_for_schema() == (
        f"{{'class': 'NetworkTopologyStrategy', '{own.cassandra_datacenter}': '{own.cassandra_replication_factor}'}}"
    )


def test_a_column_added_by_one_line_is_planned_and_after_the_sync_usable(own: Settings, cluster: Database) -> None:
    sync(cluster, own, SMALL)
    changed = (ColouredClaim, *SMALL[1:])
    cql = f'ALTER TABLE {own.cassandra_keyspace}.claims ADD IF NOT EXISTS "colour" text'
    assert plan(cluster, own, changed).steps == (Step("add column claims.colour", cql, "declared by ColouredClaim"),)
    sync(cluster, own, changed)
    assert "colour" in cluster.cluster.metadata.keyspaces[own.cassandra_keyspace].tables["claims"].columns
    write_and_read_every_column(cluster, own.cassandra_keyspace, "claims")
    assert plan(cluster, own, changed) == Plan()


def test_a_version_that_knows_fewer_columns_changes_nothing(own: Settings, cluster: Database) -> None:
    sync(cluster, own, (ColouredClaim,))
    assert plan(cluster, own, (Claim,)).lacking == ()
    sync(cluster, own, (Claim,))
    assert "colour" in cluster.cluster.metadata.keyspaces[own.cassandra_keyspace].tables["claims"].columns


def test_a_table_that_three_models_share_has_the_columns_of_all(own: Settings, cluster: Database) -> None:
    sync(cluster, own, SMALL)
    made = cluster.cluster.metadata.keyspaces[own.cassandra_keyspace].tables["stocks"].columns
    declared = {name for model in SMALL[1:] for name in model._columns}
    assert set(made) == declared
    write_and_read_every_column(cluster, own.cassandra_keyspace, "stocks")


def test_an_option_that_was_changed_by_hand_is_set_again(own: Settings, cluster: Database) -> None:
    sync(cluster, own, (Claim,))
    table = f"{own.cassandra_keyspace}.claims"
    cluster.raw.execute(f"ALTER TABLE {table} WITH speculative_retry = '90p' AND comment = 'a = {{b'")
    (step,) = sync(cluster, own, (Claim,)).steps
    assert step.what == "set speculative_retry of claims"
    assert step.cql == f"ALTER TABLE {table} WITH speculative_retry = '{TABLE_OPTIONS['speculative_retry']}'"
    assert step.why == f"speculative_retry is '90p', not '{TABLE_OPTIONS['speculative_retry']}'"
    assert [step.destroys for step in plan(cluster, own, (Claim,)).steps] == ["option:claims.comment"]


@pytest.mark.parametrize(
    ("columns_and_key", "order", "said"),
    [
        ("aisle text, level int, connector text static, label int, PRIMARY KEY (aisle, level)", "DESC", "column label"),
        ("aisle text, level int, connector text, label text, PRIMARY KEY (aisle, level)", "DESC", "column connector"),
        ("aisle text, level int, connector text static, label text, PRIMARY KEY (aisle, level)", "ASC", "column level"),
        ("aisle text, level int, label text, PRIMARY KEY ((aisle, label), level)", "DESC", "column label"),
    ],
    ids=["type", "static", "order", "key"],
)
def test_what_cannot_be_changed_in_place_is_refused_and_nothing_is_run(
    own: Settings, cluster: Database, columns_and_key: str, order: str, said: str
) -> None:
    sync(cluster, own, (Claim,))
    cluster.raw.execute(
        f"CREATE TABLE {own.cassandra_keyspace}.shelves ({columns_and_key}) WITH CLUSTERING ORDER BY (level {order})"
    )
    with pytest.raises(SchemaRefused, match=f"{said} is .*, declared ") as refusal:
        sync(cluster, own, (ColouredClaim, Shelf))
    assert len(refusal.value.details["differences"]) == 1
    assert "colour" not in cluster.cluster.metadata.keyspaces[own.cassandra_keyspace].tables["claims"].columns


def test_a_step_that_cassandra_refuses_ends_the_sync_and_names_the_step(own: Settings, cluster: Database) -> None:
    sync(cluster, own, (Claim,))
    told: list[SyncProgress] = []
    with pytest.raises(SchemaStepFailed, match="set default_time_to_live of claims"):
        sync(cluster, own, (HastyClaim, Shelf), on_progress=told.append)
    assert [describe_progress(news) for news in told] == ["set default_time_to_live of claims"]
    assert "shelves" not in {name for name, _ in find_ids(cluster, own.cassandra_keyspace)}


def test_six_first_comers_at_once_make_each_table_once(own: Settings, cluster: Database) -> None:
    sync_at_once(cluster, [own] * 6)


def test_the_commands_print_the_exact_cql_then_run_it_then_have_nothing_to_do(
    own: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("store_manager.cli.schema.plan", partial(plan, models=SMALL))
    monkeypatch.setattr("store_manager.cli.schema.sync", partial(sync, models=SMALL))
    planned = json.loads(run_cli(own, "plan", "--json").stdout)
    read = run_cli(own, "plan")
    assert read.exit_code == 0
    offline = "".join(run_cli(own, "cql").stdout.split())
    assert planned["keyspace"] == own.cassandra_keyspace
    for step in planned["steps"]:
        assert f"\n{step['cql']};\n" in read.stdout
        assert "".join(step["cql"].split()) in offline
    synced = run_cli(own, "sync", "--json")
    assert json.loads(synced.stdout)["steps"] == planned["steps"]
    assert [step["what"] in synced.stderr for step in planned["steps"]] == [True] * len(planned["steps"])
    again = run_cli(own, "sync")
    assert again.exit_code == 0
    assert "nothing to do" in again.stdout


def test_a_refusal_is_one_line_on_standard_error_and_status_1(own: Settings, cluster: Database) -> None:
    sync(cluster, own, (Shelf,))
    cluster.raw.execute(f"CREATE TABLE {own.cassandra_keyspace}.claims (kind text PRIMARY KEY)")
    refused = run_cli(own, "sync")
    assert refused.exit_code == 1
    assert refused.stdout == ""
    error = [line for line in refused.stderr.splitlines() if not line.startswith("Warning: ")]
    assert len(error) == 1
    assert error[0].startswith(f"Error: Keyspace {own.cassandra_keyspace} differs from the Models")
