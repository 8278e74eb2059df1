"""Copies a keyspace with its write times and TTLs, and loads the copy. It knows no Model, so it fits any release."""

import json
from collections import defaultdict

from cassandra.concurrent import execute_concurrent
from cassandra.metadata import protect_name

from store_manager import clocks
from tests.support.waiting import PATIENCE_S

PLACEHOLDER = "<keyspace>"
NO_TTL = 0


def describe(session, keyspace):
    """Return the statements that create the types and tables of a keyspace."""
    parts = session.execute(f"DESCRIBE KEYSPACE {keyspace}")
    return [part["create_statement"].replace(keyspace, PLACEHOLDER) for part in parts if part["type"] != "keyspace"]


def copy_rows(session, keyspace):
    """Return the writes that bring back the rows of each table: values, write time and remaining TTL."""
    session.cluster.refresh_schema_metadata()
    tables = session.cluster.metadata.keyspaces[keyspace].tables
    return {name: _copy_table(session, tables[name]) for name in sorted(tables)}


def _copy_table(session, table):
    partition_key = [column.name for column in table.partition_key]
    primary_key = [column.name for column in table.primary_key]
    static = [name for name, column in table.columns.items() if column.is_static]
    regular = [name for name in table.columns if name not in primary_key + static]
    types = session.cluster.metadata.keyspaces[table.keyspace_name].user_types
    selected = []
    for name, column in table.columns.items():
        selected.append(protect_name(name))
        has_many_cells = column.cql_type.startswith(("list<", "set<", "map<")) or column.cql_type in types
        if name not in primary_key and not has_many_cells:
            selected.append(f'WRITETIME({protect_name(name)}) AS "written {name}"')
            selected.append(f'TTL({protect_name(name)}) AS "ttl {name}"')
    query = f"SELECT JSON {', '.join(selected)} FROM {table.keyspace_name}.{protect_name(table.name)}"

    # Cassandra does not tell the times of a key or a collection.
    unknown_times = int(clocks.system_time().timestamp() * 1_000_000), table.options["default_time_to_live"]
    writes = {}
    for found in session.execute(query, timeout=PATIENCE_S):
        # As a float, a decimal would lose its places.
        row = {name.strip('"'): value for name, value in json.loads(found["[json]"], parse_float=str).items()}
        parts = []
        if any(row[name] is not None for name in static):
            parts += _split_by_time(row, partition_key, static, unknown_times)
        if row[primary_key[-1]] is not None:
            parts += _split_by_time(row, primary_key, regular, unknown_times)
        writes |= {json.dumps(part): part for part in parts}  # each row of a partition repeats the static values
    return list(writes.values())


def _split_by_time(row, key, names, unknown_times):
    filled = [name for name in names if row[name] is not None]
    times = {
        name: (row[f"written {name}"], row[f"ttl {name}"] or NO_TTL) for name in filled if f"written {name}" in row
    }
    latest = max(times.values(), default=unknown_times)
    cells = defaultdict(dict, {latest: {}})
    for name in filled:
        cells[times.get(name, latest)][name] = row[name]
    return [[{name: row[name] for name in key} | values, *when] for when, values in sorted(cells.items())]


def load(session, settings, schema, rows):
    """Write a copy into a keyspace, and create what is missing there. Each TTL goes on from where it was."""
    keyspace = settings.cassandra_keyspace
    replication = {
        "class": "NetworkTopologyStrategy",
        settings.cassandra_datacenter: settings.cassandra_replication_factor,
    }
    # Without durable writes, a truncation does not flush.
    creation = f"CREATE KEYSPACE {PLACEHOLDER} WITH replication = {replication} AND durable_writes = false"
    for statement in (creation, *schema):
        repeatable = statement.replace(f" {PLACEHOLDER}", f" IF NOT EXISTS {keyspace}", 1)
        session.execute(repeatable, timeout=PATIENCE_S)
    inserts = [_make_insert(keyspace, table, *write) for table, writes in rows.items() for write in writes]
    execute_concurrent(session, inserts, concurrency=16)


def _make_insert(keyspace, table, values, written_us, ttl_s):
    names = ", ".join(map(protect_name, values))
    marks = ", ".join(["fromJson(%s)"] * len(values))
    insert = f"INSERT INTO {keyspace}.{protect_name(table)} ({names}) VALUES ({marks}) USING TIMESTAMP %s AND TTL %s"
    return insert, [*map(json.dumps, values.values()), written_us, ttl_s]
