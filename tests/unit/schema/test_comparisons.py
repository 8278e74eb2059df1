"""The plan of what can't be made on the Cassandra of the tests, the order of steps, and what of a plan may be run."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any
from uuid import uuid4

import pytest
from cassandra.cqlengine import columns
from cassandra.metadata import ColumnMetadata, IndexMetadata, NetworkTopologyStrategy, TableMetadataV3

from store_manager.cli.schema import show_plan
from store_manager.models.base import StoreModel
from store_manager.schema.agreements import ClusterState, ExistingKeyspace, ExistingTable
from store_manager.schema.comparisons import compare
from store_manager.schema.replications import ClusterTopology
from store_manager.schema.steps import Plan, Safety, Step
from store_manager.schema.table_options import DEFAULTS
from store_manager.schema.tables import Column, declared_tables, table_id
from store_manager.settings import Settings
from tests.support.database.drifts import DRIFTS, KEYSPACE_DRIFTS

SETTINGS = Settings(cassandra_keyspace="store", cassandra_replication_factor=3)


class Shelf(StoreModel):
    __table_name__ = "shelves"
    __options__ = {}  # noqa: RUF012 - cqlengine's own form

    aisle = columns.Text(partition_key=True)
    label = columns.Text()


def table(name: str, *more: str) -> ExistingTable:
    """A table as the nodes tell it, with the columns of `Shelf` and more."""
    metadata = TableMetadataV3("store", name, options=dict(DEFAULTS))
    metadata.columns = {one: ColumnMetadata(metadata, one, "text") for one in ("aisle", "label", *more)}
    metadata.partition_key = [metadata.columns["aisle"]]
    metadata.is_compact_storage = False
    return ExistingTable(metadata, table_id("store", name), dict(DEFAULTS))


def plan_of(*tables: ExistingTable, model: type[StoreModel] = Shelf, **more: Any) -> Plan:
    parts = {"views": {}, "user_types": {}, "functions": {}, "aggregates": {}} | more
    metadata = SimpleNamespace(
        name="store", durable_writes=True, replication_strategy=NetworkTopologyStrategy({"dc1": 3}), **parts
    )
    keyspace = ExistingKeyspace(metadata, {one.metadata.name: one for one in tables})
    ring = ClusterTopology(tuple(SimpleNamespace(datacenter="dc1") for _ in range(3)), None)
    return compare(SETTINGS, declared_tables((model,)), ClusterState(keyspace, ring, frozenset(DEFAULTS)))


def test_what_is_as_declared_needs_no_step_and_no_remark() -> None:
    assert plan_of(table("shelves")) == Plan()


def test_leftovers_are_taken_away_last_and_in_an_order_that_cassandra_takes() -> None:
    shelves = table("shelves", "colour")
    shelves.metadata.indexes = {
        "by_colour": IndexMetadata("store", "shelves", "by_colour", "COMPOSITES", {"target": "colour"})
    }
    shelves.metadata.views = {"by_label": object()}
    types = {"size": SimpleNamespace(field_types=["int"]), "tray": SimpleNamespace(field_types=["frozen<size>"])}
    left = {"views": {"by_label": object()}, "user_types": types}
    planned = plan_of(shelves, table("old_things"), **left)
    assert [(step.cql, step.destroys) for step in planned.steps] == [
        ("DROP MATERIALIZED VIEW IF EXISTS store.by_label", "view:by_label"),
        ("DROP INDEX IF EXISTS store.by_colour", "index:by_colour"),
        ("ALTER TABLE store.shelves DROP IF EXISTS colour", "column:shelves.colour"),
        ("DROP TABLE IF EXISTS store.old_things", "table:old_things"),
        ("DROP TYPE IF EXISTS store.tray", "type:tray"),
        ("DROP TYPE IF EXISTS store.size", "type:size"),
    ]
    assert planned.steps[2].why.endswith("; only after index:by_colour, view:by_label")
    assert planned.runnable == planned.blocked == planned.lacking == ()


def test_no_plan_looks_at_the_tables_of_the_tools() -> None:
    assert plan_of(table("shelves"), table("schema_lock")) == Plan()


def test_what_no_model_can_declare_is_remarked() -> None:
    shelves = table("shelves")
    shelves.metadata.triggers = {"on_write": object()}
    planned = plan_of(shelves, functions={"half(int)": object()}, aggregates={"sum(int)": object()})
    assert planned.is_in_line
    assert planned.remarks == (
        "Table shelves has triggers, which no Model declares: on_write",
        "Keyspace store has the function half(int), which no Model can declare",
        "Keyspace store has the aggregate sum(int), which no Model can declare",
    )


def test_a_table_that_somebody_else_made_is_remarked() -> None:
    shelves = table("shelves")
    planned = plan_of(ExistingTable(shelves.metadata, uuid4(), shelves.options))
    assert planned.is_in_line
    assert "Table shelves was made by something else" in planned.remarks[0]


def test_a_keyspace_that_is_missing_comes_before_its_tables() -> None:
    for nodes, steps in (
        (2, ["create keyspace store", "create table shelves"]),
        (1, ["keep 3 replicas of keyspace store in dc1"]),  # refused: no majority of them could ever answer
    ):
        ring = ClusterTopology((SimpleNamespace(datacenter="dc1"),) * nodes, None)
        planned = compare(SETTINGS, declared_tables((Shelf,)), ClusterState(None, ring, frozenset(DEFAULTS)))
        assert [step.what for step in planned.steps] == steps
        assert bool(planned.blocked) == (nodes == 1)


def test_a_destructive_step_runs_only_if_it_is_named_and_a_blocked_one_never() -> None:
    add, drop = Step("add", "ADD", "why"), Step("drop", "DROP", "why", destroys="column:a.b")
    move, change = Step("move", "", "why", Safety.MIGRATION), Step("change", "", "why", Safety.REFUSED)
    planned = Plan((add, move, change, drop))
    assert planned.runnable == (add,)
    assert planned.allowing({"column:a.b", "table:none"}) == (add, drop)
    assert planned.allowing({"column:a.c"}) == (add,)
    assert planned.destructive == (drop,)
    assert planned.blocked == (move, change)
    assert not planned.is_in_line


def test_the_help_of_the_plan_explains_every_kind_of_step() -> None:
    lines = [line.strip() for line in str(show_plan.help).splitlines()]
    for kind in (*Safety, "destroys something"):
        assert any(line.startswith(f"{kind} ") for line in lines), kind


def test_at_least_forty_drifts_are_tested() -> None:
    assert len(DRIFTS) + len(KEYSPACE_DRIFTS) >= 40


def test_other_replicas_are_no_leftover() -> None:
    more = Step("more", "ALTER", "why", Safety.SLOW, "replicas:store")
    reset = Step("reset", "ALTER", "why", destroys="option:a.comment")
    assert Plan((more, reset)).lacking == (more,)


def test_a_changed_type_names_a_new_column_and_the_command_that_fills_it():
    shelves = table("shelves")
    shelves.metadata.columns["label"].cql_type = "int"
    declare, copy = plan_of(shelves).blocked[0].advice
    assert declare.endswith('label = columns.Text(…, db_field="label_text")')
    assert copy.endswith("--fill shelves.label_text --from label")


def shelf_with(**declared: columns.Column) -> type[StoreModel]:
    return type("Shelf", (Shelf,), {"__table_name__": "shelves", **declared})


FILL = 'To fill them: store-manager schema new "Fill size" --fill shelves.size'


@pytest.mark.parametrize(
    ("column", "advice"),
    [
        (columns.Text(), ()),
        (columns.List(columns.Text), ()),
        (columns.Text(default="M"), ("Old rows will show null: the default applies only to new rows.", FILL)),
        (columns.Text(required=True), ("Old rows will show null: `required` applies only to new rows.", FILL)),
    ],
    ids=["optional", "list", "default", "required"],
)
def test_a_new_column_warns_of_null_only_where_its_declaration_promises_a_value(column, advice):
    [step] = plan_of(table("shelves"), model=shelf_with(size=column)).steps
    assert step.advice == advice


def test_only_a_new_column_of_the_same_type_is_taken_for_a_rename_and_only_a_dropped_one_has_lost_values():
    shelves = replace(table("shelves", "colour"), dropped={"size": Column("int", "plain")})
    planned = plan_of(shelves, model=shelf_with(color=columns.Text(), size=columns.Integer()))
    assert {step.what: step.advice for step in planned.steps} == {
        "add column shelves.color": (),
        "add column shelves.size": ("A column of this name was dropped. Its values do not come back.",),
        "drop column shelves.colour": (
            'Is color a rename of colour? Then keep the values: color = columns.Text(…, db_field="colour")',
        ),
    }
