"""The plan: which statements bring a keyspace in line with the Models, in order, and why.

Nothing here changes the cluster. `replications` compares the replication, `table_options` the options of tables,
and `user_types` the user types.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from cassandra.metadata import protect_name

from store_manager.models import MODELS
from store_manager.schema import advice, late_columns, own_tables, table_options
from store_manager.schema.agreements import read_cluster_state
from store_manager.schema.packaged import RETIRED_TABLES
from store_manager.schema.recorded_ddl import keyspace_ddl, table_ddl
from store_manager.schema.replications import compare_replication, refuse_factor
from store_manager.schema.steps import Plan, Safety, Step
from store_manager.schema.tables import (
    add_table_id,
    declared_tables,
    find_differences,
    shape_of_table,
    table_id,
)
from store_manager.schema.user_types import compare_types, declared_types, list_undeclared_types, remark_on_types

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator, Mapping

    from store_manager.database.connections import Database
    from store_manager.models import StoreModel
    from store_manager.schema.agreements import ClusterState, ExistingKeyspace, ExistingTable
    from store_manager.schema.tables import Column, ColumnDifference, Shape, Table
    from store_manager.settings import Settings

_READ_AS = {
    ("bigint", "timestamp"),
    ("timestamp", "bigint"),
    ("ascii", "text"),
    ("timeuuid", "uuid"),
    *(
        (simple, "blob")
        for simple in ("ascii", "date", "decimal", "duration", "inet", "smallint", "text", "time", "tinyint", "varint")
    ),
}
"""Pairs of the type that a dropped column had, and another type with which Cassandra accepts its name again.

Each pair was tried on Cassandra 4.1.
"""

_NOT_ALONE = "Cassandra 4.1 ignores a statement that changes only this option of a table"

_NAME_IS_SPENT = (
    "never create another table of this name in this keyspace: it would get the same id, and deleted rows could return"
)


def plan(database: Database, settings: Settings, models: tuple[type[StoreModel], ...] = MODELS) -> Plan:
    """Return the steps that bring the keyspace of the settings in line with the Models; none if it already is.

    What the Models add or change comes first, what they no longer declare last. Raises SchemaRefused if the Models
    contradict each other, SchemaDisagreement if the nodes have different schemas, DatabaseUnavailable if they don't
    respond.
    """
    return compare(settings, declared_tables(models), read_cluster_state(database, settings.cassandra_keyspace))


def compare(settings: Settings, tables: tuple[Table, ...], state: ClusterState) -> Plan:
    """Return the steps from the present state of the cluster to the declared tables."""
    name, keyspace = settings.cassandra_keyspace, state.keyspace
    types = declared_types(tables)
    if keyspace is None:
        steps = [step for table in tables for step in _create_table(name, table, state.supported_options)]
        wanted, nodes = settings.cassandra_replication_factor, state.topology.nodes[settings.cassandra_datacenter]
        if wanted // 2 + 1 > nodes:
            return Plan((refuse_factor(name, 0, settings, state.topology),))
        return Plan((create_keyspace(settings), *compare_types(name, types, {}), *steps))
    steps, remarks = compare_replication(keyspace.metadata, settings, state.topology)
    steps += compare_types(name, types, keyspace.metadata.user_types)
    remarks += remark_on_types(types, keyspace.metadata.user_types)
    for table in tables:
        existing = keyspace.tables.get(table.name)
        if existing is None:
            steps += _create_table(name, table, state.supported_options)
        else:
            steps += _change_table(name, table, existing, state.supported_options)
            remarks += _remark_on_table(name, table, existing)
    remarks += _remark_on_functions(keyspace)
    steps = late_columns.mark(
        steps, {name: one.metadata for name, one in keyspace.tables.items()}, state.topology.hosts
    )
    if explanation := late_columns.explain(steps, state.topology.hosts):
        remarks.append(explanation)
    return Plan((*steps, *_drop_undeclared(keyspace, tables, types)), tuple(remarks))


def create_keyspace(settings: Settings) -> Step:
    """Return the step that creates the keyspace of the settings."""
    keyspace = settings.cassandra_keyspace
    cql = keyspace_ddl(keyspace, {settings.cassandra_datacenter: settings.cassandra_replication_factor})
    return Step(f"create keyspace {keyspace}", cql, "there is none of this name")


def list_statements(settings: Settings, models: tuple[type[StoreModel], ...] = MODELS) -> list[str]:
    """Return the CQL that creates the keyspace and all that the Models declare. It needs no database."""
    name, tables = settings.cassandra_keyspace, declared_tables(models)
    steps = [create_keyspace(settings), *compare_types(name, declared_types(tables), {})]
    steps += [_describe(name, table, cql) for table in tables for cql in table_ddl(name, table.model, None)]
    return [step.cql for step in steps]


def _create_table(keyspace: str, table: Table, supported_options: Collection[str]) -> list[Step]:
    refused = [*_refuse_columns(table, {}), *_refuse_options(table, supported_options)]
    return refused or [_describe(keyspace, table, cql) for cql in table_ddl(keyspace, table.model, None)]


def _change_table(
    keyspace: str, table: Table, existing: ExistingTable, supported_options: Collection[str]
) -> list[Step]:
    """Return the steps that give an existing table all that its Models declare."""
    shape = shape_of_table(existing.metadata)
    blocked = list(_find_blocked(table, existing, shape))
    if _key_of(shape) != _key_of(table.shape):
        return blocked  # a table with another key has to replace it
    refused = {step.what: step for step in _refuse_columns(table, shape, existing.dropped)}
    statements = table_ddl(keyspace, table.model, existing.metadata)
    additions = [_describe(keyspace, table, cql, existing.dropped) for cql in statements]
    return [
        *blocked,
        *(refused.get(step.what, step) for step in additions),
        *_refuse_options(table, supported_options, existing.options),
        *_set_options(keyspace, table, existing),
    ]


def _remark_on_table(keyspace: str, table: Table, existing: ExistingTable) -> list[str]:
    """Return a sentence for each difference that needs no change."""
    remarks = []
    if existing.id != table_id(keyspace, table.name):
        remarks.append(
            f"Table {table.name} was made by something else: its id is {existing.id}, not the one that a sync derives "
            "from the name. It works like any other table, and no statement changes an id"
        )
    remarks += [
        f"Table {table.name} has an option that no Model declares: {change}, the default; {_NOT_ALONE}"
        for change in table_options.find_undeclared(table.options, existing.options)
        if change.name == table_options.IGNORED_ALONE
    ]
    if existing.metadata.triggers:
        names = ", ".join(sorted(existing.metadata.triggers))
        remarks.append(f"Table {table.name} has triggers, which no Model declares: {names}")
    return remarks


def _remark_on_functions(keyspace: ExistingKeyspace) -> list[str]:
    """Return a sentence for each function and aggregate: no Model can declare one."""
    return [
        f"Keyspace {keyspace.metadata.name} has the {kind} {signature}, which no Model can declare"
        for kind, found in (("function", keyspace.metadata.functions), ("aggregate", keyspace.metadata.aggregates))
        for signature in sorted(found)
    ]


def _drop_undeclared(keyspace: ExistingKeyspace, tables: Iterable[Table], types: Mapping[str, Any]) -> list[Step]:
    """Return the steps that drop what no Model declares, in an order that Cassandra accepts."""
    declared = {table.name: table for table in tables}
    name, found = protect_name(keyspace.metadata.name), keyspace.tables
    present = {table: one for table, one in found.items() if table in declared}
    others = found.keys() - declared.keys() - RETIRED_TABLES
    undeclared = [table for table in others if not table.startswith(own_tables.PREFIX)]
    return [
        *(_drop(name, "MATERIALIZED VIEW", view) for view in sorted(keyspace.metadata.views)),
        *(step for table, one in present.items() for step in _drop_indexes(name, declared[table], one)),
        *(step for table, one in present.items() for step in _drop_columns(name, declared[table], one)),
        *(step for table, one in present.items() for step in _reset_options(name, declared[table], one)),
        *(_drop(name, "TABLE", table, follow_up=_NAME_IS_SPENT) for table in sorted(undeclared)),
        *(_drop(name, "TYPE", type_name) for type_name in list_undeclared_types(types, keyspace.metadata.user_types)),
    ]


def _find_blocked(table: Table, existing: ExistingTable, shape: Shape) -> Iterator[Step]:
    if existing.metadata.is_compact_storage:
        why = "it has COMPACT STORAGE, which no Model can declare and no sync removes"
        yield _migrate(f"remove COMPACT STORAGE from table {table.name}", why)
    differences = find_differences(table.shape, shape)
    if _key_of(shape) != _key_of(table.shape):
        yield _migrate(f"give table {table.name} another key", "; ".join(map(str, differences)))
    else:
        for difference in differences:
            yield _migrate(_name_change(table, difference), str(difference), advice.on_difference(table, difference))


def _migrate(what: str, why: str, next_steps: Iterable[str] = (advice.MOVE_ROWS,)) -> Step:
    return Step(what, "", why, Safety.MIGRATION, advice=tuple(next_steps))


def _name_change(table: Table, difference: ColumnDifference) -> str:
    existing, declared, column = difference.existing, difference.declared, f"{table.name}.{difference.name}"
    if existing is None or declared is None or existing.type != declared.type:
        return f"change the type of column {column}"
    if declared.is_key:
        return f"reverse the order of column {column}"
    return f"make column {column} {declared.role}"


def _key_of(shape: Shape) -> Mapping[str, str]:
    return {name: column.place for name, column in shape.items() if column.is_key}


def _describe(keyspace: str, table: Table, cql: str, dropped: Collection[str] = ()) -> Step:
    if cql.startswith("CREATE TABLE"):
        owners = ", ".join(owner.__name__ for owner in table.owners)
        return Step(f"create table {table.name}", add_table_id(cql, keyspace, table.name), f"declared by {owners}")
    column = re.findall(r'"(\w+)"', cql)[0]
    if cql.startswith("CREATE INDEX"):
        why = f"declared by {table.owner_of(column)}; every node reads all rows that it holds"
        return Step(f"index column {table.name}.{column}", cql, why, Safety.SLOW)
    next_steps = tuple(advice.on_addition(table, column, was_dropped=column in dropped))
    return Step(_name_addition(table, column), cql, f"declared by {table.owner_of(column)}", advice=next_steps)


def _name_addition(table: Table, column: str) -> str:
    return f"add column {table.name}.{column}"


def _refuse_columns(table: Table, shape: Shape, dropped: Mapping[str, Column] | None = None) -> list[Step]:
    """Return a step for each column that Cassandra would refuse; `shape` has the table's columns, if it exists."""
    reasons = {
        name: _find_obstacle(table, column, shape, (dropped or {}).get(name))
        for name, column in table.shape.items()
        if name not in shape
    }
    return [Step(_name_addition(table, name), "", why, Safety.REFUSED) for name, why in reasons.items() if why]


def _find_obstacle(table: Table, column: Column, shape: Shape, dropped: Column | None) -> str | None:
    if column.is_static and not any("clustering" in one.role for one in table.shape.values()):
        return "it is static, and the table has no clustering column, so each partition has one row anyway"
    if shape and column.is_counter != any(one.is_counter for one in shape.values()):
        return "a table has counters or other columns, never both"
    if dropped is None or _may_reuse_name(column, dropped):
        return None
    return (
        f"a dropped column of this name was {dropped}, and Cassandra does not accept the name for {column}: choose "
        "another one"
    )


def _may_reuse_name(column: Column, dropped: Column) -> bool:
    same = column.type == dropped.type or (dropped.type, column.type) in _READ_AS
    return same and column.is_static == dropped.is_static


def _refuse_options(table: Table, supported: Collection[str], existing: Mapping[str, Any] | None = None) -> list[Step]:
    reasons = {name: "this cluster has no such option" for name in table.options if name not in supported}
    if existing is not None:
        disabled = "the nodes would ignore it: cdc_enabled is off in their configuration"
        reasons |= {
            name: disabled for name in table.options if table_options.is_disabled(name, table.options, existing)
        }
    return [Step(f"set {name} of {table.name}", "", why, Safety.REFUSED) for name, why in reasons.items()]


def _set_options(keyspace: str, table: Table, existing: ExistingTable) -> list[Step]:
    changes = table_options.find_changed(table.options, existing.options)
    if not changes:
        return []
    why = "; ".join(map(str, changes))
    if [change.name for change in changes] == [table_options.IGNORED_ALONE]:
        return [_migrate(f"set {table_options.IGNORED_ALONE} of {table.name}", f"{why}; {_NOT_ALONE}")]
    names = ", ".join(change.name for change in changes)
    values = table_options.write_options({change.name: change.wanted for change in changes})
    safety = Safety.SLOW if any(change.safety is Safety.SLOW for change in changes) else Safety.SAFE
    follow_up = "; ".join(dict.fromkeys(change.follow_up for change in changes if change.follow_up)) or None
    cql = f"ALTER TABLE {keyspace}.{protect_name(table.name)} WITH {values}"
    return [Step(f"set {names} of {table.name}", cql, why, safety, None, follow_up)]


def _reset_options(keyspace: str, table: Table, existing: ExistingTable) -> list[Step]:
    return [
        Step(
            f"reset {change.name} of {table.name}",
            f"ALTER TABLE {keyspace}.{protect_name(table.name)} "
            f"WITH {table_options.write_options({change.name: change.wanted})}",
            f"set by hand: {change}, the default, and no Model declares it",
            change.safety,
            f"option:{table.name}.{change.name}",
            change.follow_up,
        )
        for change in table_options.find_undeclared(table.options, existing.options)
        if change.name != table_options.IGNORED_ALONE
    ]


def _drop_indexes(keyspace: str, table: Table, existing: ExistingTable) -> list[Step]:
    wanted = {target for name in table.indexed for target in (protect_name(name), f"values({protect_name(name)})")}
    return [
        _drop(
            keyspace,
            "INDEX",
            name,
            why=f"no Model declares an index on {index.index_options['target']} of {table.name}",
        )
        for name, index in sorted(existing.metadata.indexes.items())
        if index.index_options["target"] not in wanted
    ]


def _drop_columns(keyspace: str, table: Table, existing: ExistingTable) -> list[Step]:
    shape = shape_of_table(existing.metadata)
    if _key_of(shape) != _key_of(table.shape):
        return []  # a table with another key has to replace it
    return [
        Step(
            f"drop column {table.name}.{name}",
            f"ALTER TABLE {keyspace}.{protect_name(table.name)} DROP IF EXISTS {protect_name(name)}",
            f"no Model declares it, {column}{_name_dependents(name, existing.metadata)}",
            destroys=f"column:{table.name}.{name}",
            follow_up="never use this name for a column of another type",
            advice=tuple(advice.on_drop(table, name, shape)),
        )
        for name, column in shape.items()
        if name not in table.shape
    ]


def _name_dependents(column: str, metadata: Any) -> str:
    """Return what has to be dropped before the column, as the end of a sentence."""
    indexes = [
        f"index:{name}"
        for name, index in sorted(metadata.indexes.items())
        if column in re.findall(r"\w+", index.index_options["target"])
    ]
    dependents = indexes + [f"view:{name}" for name in sorted(metadata.views)]
    return f"; only after {', '.join(dependents)}" if dependents else ""


def _drop(keyspace: str, kind: str, name: str, why: str = "no Model declares it", follow_up: str | None = None) -> Step:
    short = kind.rpartition(" ")[2].lower()
    return Step(
        f"drop {kind.lower()} {name}",
        f"DROP {kind} IF EXISTS {keyspace}.{protect_name(name)}",
        why,
        destroys=f"{short}:{name}",
        follow_up=follow_up,
    )
