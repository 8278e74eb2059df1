"""Every kind of drift: how a cluster comes to it, what `plan` says of it, and what plain `sync_table` does.

`tests/integration/schema/test_drift.py` makes each of them on a real Cassandra and holds all this against what happens
there.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.schema.steps import Safety
from store_manager.schema.tables import table_id

SAFE, SLOW, MIGRATION, REFUSED = Safety.SAFE, Safety.SLOW, Safety.MIGRATION, Safety.REFUSED


@dataclass(frozen=True)
class Planned:
    """What is said of a step: what an operator copies, and how it begins why a step is blocked."""

    safety: Safety
    cql: str = ""
    destroys: str | None = None
    follow_up: str | None = None
    why: str = ""


@dataclass(frozen=True)
class Drift:
    """A drift of one table: what an earlier version declared, what somebody did by hand, what is declared now.

    In all texts `{keyspace}` stands for the keyspace, `{table}` for the table with its keyspace, and `{id}` for the id
    that follows from both. `remark` is how what is told begins where nothing has to be done; `plain` is what
    `sync_table` does.
    """

    title: str
    table: str
    before: dict[str, Any] | None
    after: dict[str, Any] | None
    planned: tuple[Planned, ...]
    plain: str
    by_hand: tuple[str, ...] = ()
    remark: str = ""

    @property
    def model_before(self) -> type[StoreModel] | None:
        """The Model of the earlier version, if there was one."""
        return None if self.before is None else make_model(self.table, self.before)

    @property
    def model(self) -> type[StoreModel] | None:
        """The Model now, if there is one."""
        return None if self.after is None else make_model(self.table, self.after)


@dataclass(frozen=True)
class KeyspaceDrift:
    """A drift of a keyspace: the statement by which it was made (none: it was not), and what the settings want."""

    title: str
    name: str
    made: str
    planned: tuple[Planned, ...]
    plain: str
    replicas: int = 1
    datacenter: str = ""
    """Another data centre than that of the nodes."""


def fill_in(text: str, keyspace: str, table: str) -> str:
    """Return a text of a drift with the names of a keyspace and of a table."""
    filled = text.replace("{table}", f"{keyspace}.{table}").replace("{id}", str(table_id(keyspace, table)))
    return filled.replace("{keyspace}", keyspace)


def make_model(table: str, declared: dict[str, Any]) -> type[StoreModel]:
    """Return a Model with these columns and options."""
    return type(table.title().replace("_", ""), (StoreModel,), {"__table_name__": table, **declared})


def shelf(options: dict[str, Any] | None = None, **changed: Any) -> dict[str, Any]:
    """Return the columns of a table with a clustering key; None takes a column away."""
    declared = {
        "aisle": columns.Text(partition_key=True),
        "level": columns.Integer(primary_key=True),
        "label": columns.Text(),
        **changed,
    }
    return {"__options__": options or {}, **{name: column for name, column in declared.items() if column is not None}}


DRIFTS: tuple[Drift, ...] = (
    Drift(
        "a missing table",
        "table_missing",
        None,
        shelf(),
        (
            Planned(
                SAFE,
                (
                    'CREATE TABLE IF NOT EXISTS {table} ("aisle" text , "level" int , "label" text , '
                    'PRIMARY KEY (("aisle"), "level")) WITH CLUSTERING ORDER BY ("level" ASC) AND ID = '
                    "{id}"
                ),
            ),
        ),
        (
            'sends `CREATE TABLE {table} ("aisle" text , "level" int , "label" text , PRIMARY KEY '
            '(("aisle"), "level")) WITH CLUSTERING ORDER BY ("level" ASC)`'
        ),
    ),
    Drift(
        "a missing column",
        "column_missing",
        shelf(),
        shelf(colour=columns.Text()),
        (Planned(SAFE, 'ALTER TABLE {table} ADD IF NOT EXISTS "colour" text'),),
        'sends `ALTER TABLE {table} add "colour" text`',
    ),
    Drift(
        "The same, static",
        "static_missing",
        shelf(),
        shelf(keeper=columns.Text(static=True)),
        (Planned(SAFE, 'ALTER TABLE {table} ADD IF NOT EXISTS "keeper" text static'),),
        'sends `ALTER TABLE {table} add "keeper" text static`',
    ),
    Drift(
        "a missing column whose name once had another type",
        "name_taken",
        shelf(),
        shelf(colour=columns.Text()),
        (
            Planned(
                REFUSED,
                why=(
                    "a dropped column of this name was int (plain), and Cassandra does not accept the name "
                    "for text (plain): choose another one"
                ),
            ),
        ),
        'sends `ALTER TABLE {table} add "colour" text`, raises `InvalidRequest`',
        by_hand=("ALTER TABLE {table} ADD colour int", "ALTER TABLE {table} DROP colour"),
    ),
    Drift(
        "a static column in a table without clustering key",
        "static_alone",
        shelf(level=None),
        shelf(level=None, keeper=columns.Text(static=True)),
        (
            Planned(
                REFUSED,
                why=("it is static, and the table has no clustering column, so each partition has one row anyway"),
            ),
        ),
        'sends `ALTER TABLE {table} add "keeper" text static`, raises `InvalidRequest`',
    ),
    Drift(
        "a counter beside other columns",
        "counter_beside",
        shelf(),
        shelf(label=None, seen=columns.Counter()),
        (
            Planned(REFUSED, why="a table has counters or other columns, never both"),
            Planned(
                SAFE,
                "ALTER TABLE {table} DROP IF EXISTS label",
                "column:counter_beside.label",
                "never use this name for a column of another type",
            ),
        ),
        'sends `ALTER TABLE {table} add "seen" counter`, raises `ConfigurationException`',
    ),
    Drift(
        "a column, index, table or type that no Model declares",
        "column_left",
        shelf(colour=columns.Text()),
        shelf(),
        (
            Planned(
                SAFE,
                "ALTER TABLE {table} DROP IF EXISTS colour",
                "column:column_left.colour",
                "never use this name for a column of another type",
            ),
        ),
        "nothing",
    ),
    Drift(
        "The same, with an index on it",
        "indexed_column_left",
        shelf(colour=columns.Text(index=True)),
        shelf(),
        (
            Planned(SAFE, "DROP INDEX IF EXISTS {table}_colour_idx", "index:indexed_column_left_colour_idx"),
            Planned(
                SAFE,
                "ALTER TABLE {table} DROP IF EXISTS colour",
                "column:indexed_column_left.colour",
                "never use this name for a column of another type",
            ),
        ),
        "nothing",
    ),
    Drift(
        "another type of a column",
        "type_changed",
        shelf(),
        shelf(label=columns.Integer()),
        (Planned(MIGRATION, why="column label is text (plain), declared int (plain)"),),
        "warns",
    ),
    Drift(
        "The same, inside a collection",
        "collection_changed",
        shelf(marks=columns.Set(columns.Integer())),
        shelf(marks=columns.Set(columns.Text())),
        (Planned(MIGRATION, why="column marks is set<int> (plain), declared set<text> (plain)"),),
        "warns",
    ),
    Drift(
        "a column that became static or no longer is",
        "static_now",
        shelf(),
        shelf(label=columns.Text(static=True)),
        (Planned(MIGRATION, why="column label is text (plain), declared text (static)"),),
        "nothing",
    ),
    Drift(
        "The same, the other way round",
        "static_no_more",
        shelf(label=columns.Text(static=True)),
        shelf(),
        (Planned(MIGRATION, why="column label is text (static), declared text (plain)"),),
        "nothing",
    ),
    Drift(
        "another clustering order",
        "order_turned",
        shelf(),
        shelf(level=columns.Integer(primary_key=True, clustering_order="DESC")),
        (
            Planned(
                MIGRATION,
                why=("column level is int (clustering key 1, ascending), declared int (clustering key 1, descending)"),
            ),
        ),
        "nothing",
    ),
    Drift(
        "The same, of a key column",
        "key_type",
        shelf(),
        shelf(level=columns.Text(primary_key=True)),
        (
            Planned(
                MIGRATION,
                why=("column level is int (clustering key 1, ascending), declared text (clustering key 1, ascending)"),
            ),
        ),
        "warns",
    ),
    Drift(
        "another primary key",
        "key_added",
        shelf(),
        shelf(row=columns.Integer(primary_key=True)),
        (
            Planned(
                MIGRATION,
                why=(
                    "column level is int (clustering key 1, ascending), declared int (clustering key 2, "
                    "ascending); column row, declared int (clustering key 1, ascending), is not in the "
                    "table's key"
                ),
            ),
        ),
        "raises `CQLEngineException`",
    ),
    Drift(
        "The same, with a column less",
        "key_removed",
        shelf(row=columns.Integer(primary_key=True)),
        shelf(),
        (
            Planned(
                MIGRATION,
                why=(
                    "column level is int (clustering key 2, ascending), declared int (clustering key 1, "
                    "ascending); column row is int (clustering key 1, ascending), not declared"
                ),
            ),
        ),
        "raises `CQLEngineException`",
    ),
    Drift(
        "The same, with its columns in another order",
        "key_reordered",
        shelf(row=columns.Integer(primary_key=True)),
        shelf() | {"row": columns.Integer(primary_key=True)},
        (
            Planned(
                MIGRATION,
                why=(
                    "column level is int (clustering key 2, ascending), declared int (clustering key 1, ascending); "
                    "column row is int (clustering key 1, ascending), declared int (clustering key 2, ascending)"
                ),
            ),
        ),
        "raises `CQLEngineException`",
    ),
    Drift(
        "The same, with a clustering column in the partition key",
        "key_moved",
        shelf(),
        shelf(level=columns.Integer(partition_key=True)),
        (
            Planned(
                MIGRATION,
                why=(
                    "column level is int (clustering key 1, ascending), declared int (partition key 1); "
                    "column aisle is text (partition key 1), declared text (partition key 2)"
                ),
            ),
        ),
        "raises `CQLEngineException`",
    ),
    Drift(
        "a missing index",
        "index_missing",
        shelf(),
        shelf(label=columns.Text(index=True)),
        (Planned(SLOW, 'CREATE INDEX IF NOT EXISTS ON {table} ("label")'),),
        'sends `CREATE INDEX ON {table} ("label")`',
    ),
    Drift(
        "The same, for an index",
        "index_left",
        shelf(label=columns.Text(index=True)),
        shelf(),
        (Planned(SAFE, "DROP INDEX IF EXISTS {table}_label_idx", "index:index_left_label_idx"),),
        "nothing",
    ),
    Drift(
        "an index on another column",
        "index_moved",
        shelf(label=columns.Text(index=True), colour=columns.Text()),
        shelf(colour=columns.Text(index=True)),
        (
            Planned(SLOW, 'CREATE INDEX IF NOT EXISTS ON {table} ("colour")'),
            Planned(SAFE, "DROP INDEX IF EXISTS {table}_label_idx", "index:index_moved_label_idx"),
        ),
        'sends `CREATE INDEX ON {table} ("colour")`',
    ),
    Drift(
        "another `speculative_retry`",
        "retry_changed",
        shelf({"speculative_retry": "MIN(99p,50ms)"}),
        shelf({"speculative_retry": "MIN(99p,50ms)"}),
        (Planned(SAFE, "ALTER TABLE {table} WITH speculative_retry = 'MIN(99p,50ms)'"),),
        ("sends `ALTER TABLE {table} WITH speculative_retry = '''MIN(99p,50ms)'''`, raises `ConfigurationException`"),
        by_hand=("ALTER TABLE {table} WITH speculative_retry = '90p'",),
    ),
    Drift(
        "another `additional_write_policy`",
        "write_policy",
        shelf(),
        shelf({"additional_write_policy": "50ms"}),
        (
            Planned(
                MIGRATION,
                why=(
                    "additional_write_policy is '99p', not '50ms'; Cassandra 4.1 ignores a statement that "
                    "changes only this option of a table"
                ),
            ),
        ),
        ("sends `ALTER TABLE {table} WITH additional_write_policy = '''50ms'''`, raises `ConfigurationException`"),
    ),
    Drift(
        "The same, and another option too",
        "policy_and_more",
        shelf(),
        shelf({"additional_write_policy": "50ms", "read_repair": "NONE"}),
        (Planned(SAFE, "ALTER TABLE {table} WITH additional_write_policy = '50ms' AND read_repair = 'NONE'"),),
        (
            "sends `ALTER TABLE {table} WITH additional_write_policy = '''50ms''' AND read_repair "
            "= '''NONE'''`, raises `ConfigurationException`"
        ),
    ),
    Drift(
        "an `additional_write_policy` that was set by hand",
        "policy_left",
        shelf({"additional_write_policy": "50ms"}),
        shelf(),
        (),
        "nothing",
        remark="Table policy_left has an option that no Model declares",
    ),
    Drift(
        "a shorter `gc_grace_seconds`",
        "grace_shorter",
        shelf(),
        shelf({"gc_grace_seconds": 86400}),
        (
            Planned(
                SAFE,
                "ALTER TABLE {table} WITH gc_grace_seconds = 86400",
                follow_up="repair every node at least every 86400 s, or deleted rows come back",
            ),
        ),
        "sends `ALTER TABLE {table} WITH gc_grace_seconds = '86400'`",
    ),
    Drift(
        "a `gc_grace_seconds` or `read_repair` that was set by hand",
        "grace_by_hand",
        shelf(),
        shelf(),
        (Planned(SAFE, "ALTER TABLE {table} WITH gc_grace_seconds = 864000", "option:grace_by_hand.gc_grace_seconds"),),
        "nothing",
        by_hand=("ALTER TABLE {table} WITH gc_grace_seconds = 5",),
    ),
    Drift(
        "another `default_time_to_live`",
        "time_to_live",
        shelf(),
        shelf({"default_time_to_live": 86400}),
        (Planned(SAFE, "ALTER TABLE {table} WITH default_time_to_live = 86400"),),
        "sends `ALTER TABLE {table} WITH default_time_to_live = '86400'`",
    ),
    Drift(
        "another `compaction`",
        "compaction_changed",
        shelf(),
        shelf({"compaction": {"class": "LeveledCompactionStrategy", "sstable_size_in_mb": "64"}}),
        (
            Planned(
                SLOW,
                (
                    "ALTER TABLE {table} WITH compaction = {'class': 'LeveledCompactionStrategy', "
                    "'sstable_size_in_mb': '64'}"
                ),
            ),
        ),
        (
            "sends `ALTER TABLE {table} WITH compaction = {'class': 'LeveledCompactionStrategy', "
            "'sstable_size_in_mb': '64'}`"
        ),
    ),
    Drift(
        "The same, of which a part was set by hand",
        "compaction_by_hand",
        shelf({"compaction": {"class": "SizeTieredCompactionStrategy"}}),
        shelf({"compaction": {"class": "SizeTieredCompactionStrategy"}}),
        (Planned(SLOW, "ALTER TABLE {table} WITH compaction = {'class': 'SizeTieredCompactionStrategy'}"),),
        ("sends `ALTER TABLE {table} WITH compaction = {'class': 'SizeTieredCompactionStrategy'}`"),
        by_hand=(
            (
                "ALTER TABLE {table} WITH compaction = "
                "{'class': 'SizeTieredCompactionStrategy', 'tombstone_threshold': '0.9'}"
            ),
        ),
    ),
    Drift(
        "another `compression`",
        "compression_changed",
        shelf(),
        shelf({"compression": {"class": "ZstdCompressor"}}),
        (
            Planned(
                SAFE,
                "ALTER TABLE {table} WITH compression = {'class': 'ZstdCompressor'}",
                follow_up="`nodetool upgradesstables -a` on each node, to rewrite the data that is on its disk already",
            ),
        ),
        "sends `ALTER TABLE {table} WITH compression = {'class': 'ZstdCompressor'}`",
    ),
    Drift(
        "another `caching`",
        "caching_changed",
        shelf(),
        shelf({"caching": {"keys": "ALL", "rows_per_partition": "10"}}),
        (Planned(SAFE, "ALTER TABLE {table} WITH caching = {'keys': 'ALL', 'rows_per_partition': '10'}"),),
        ("sends `ALTER TABLE {table} WITH caching = {'keys': 'ALL', 'rows_per_partition': '10'}`"),
    ),
    Drift(
        "another `bloom_filter_fp_chance`",
        "filter_changed",
        shelf(),
        shelf({"bloom_filter_fp_chance": 0.001}),
        (
            Planned(
                SAFE,
                "ALTER TABLE {table} WITH bloom_filter_fp_chance = 0.001",
                follow_up="`nodetool upgradesstables -a` on each node, to rewrite the data that is on its disk already",
            ),
        ),
        "sends `ALTER TABLE {table} WITH bloom_filter_fp_chance = '0.001'`",
    ),
    Drift(
        "The same, for `read_repair`",
        "read_repair_by_hand",
        shelf(),
        shelf(),
        (Planned(SAFE, "ALTER TABLE {table} WITH read_repair = 'BLOCKING'", "option:read_repair_by_hand.read_repair"),),
        "nothing",
        by_hand=("ALTER TABLE {table} WITH read_repair = 'NONE'",),
    ),
    Drift(
        "another `comment`",
        "comment_changed",
        shelf(),
        shelf({"comment": "a shelf's key = {aisle"}),
        (Planned(SAFE, "ALTER TABLE {table} WITH comment = 'a shelf''s key = {aisle'"),),
        "raises `ValueError`",
    ),
    Drift(
        "The same `comment` is there, and a column is missing",
        "comment_there",
        shelf({"comment": "a shelf's key = {aisle"}),
        shelf({"comment": "a shelf's key = {aisle"}, colour=columns.Text()),
        (Planned(SAFE, 'ALTER TABLE {table} ADD IF NOT EXISTS "colour" text'),),
        'sends `ALTER TABLE {table} add "colour" text`, raises `ValueError`',
    ),
    Drift(
        "an unknown option",
        "option_unknown",
        shelf(),
        shelf({"colour": "red"}),
        (Planned(REFUSED, why="this cluster has no such option"),),
        "raises `KeyError`",
    ),
    Drift(
        "The same, for a table",
        "table_left",
        shelf(),
        None,
        (
            Planned(
                SAFE,
                "DROP TABLE IF EXISTS {table}",
                "table:table_left",
                (
                    "never create another table of this name in this keyspace: it would get the same id, and deleted "
                    "rows could return"
                ),
            ),
        ),
        "is never called: there is no Model",
    ),
    Drift(
        "The same, for a type",
        "type_left",
        shelf(),
        shelf(),
        (Planned(SAFE, "DROP TYPE IF EXISTS {table}", "type:type_left"),),
        "nothing",
        by_hand=("CREATE TYPE {keyspace}.type_left (width int)",),
    ),
    Drift(
        "a table with COMPACT STORAGE",
        "compact",
        None,
        shelf(level=None),
        (
            Planned(
                MIGRATION,
                why=("it has COMPACT STORAGE, which no Model can declare and no sync removes"),
            ),
        ),
        "nothing",
        by_hand=("CREATE TABLE {table} (aisle text PRIMARY KEY, label text) WITH COMPACT STORAGE",),
        remark="Table compact was made by something else",
    ),
    Drift(
        "a table whose id does not follow from its name",
        "other_id",
        None,
        shelf(),
        (),
        "nothing",
        by_hand=("CREATE TABLE {table} (aisle text, level int, label text, PRIMARY KEY (aisle, level))",),
        remark="Table other_id was made by something else",
    ),
)

SIMPLE = "CREATE KEYSPACE {keyspace} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
NETWORK = "CREATE KEYSPACE {keyspace} WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': %s}"

MADE_ANYWAY = "makes its tables in it"

KEYSPACE_DRIFTS: tuple[KeyspaceDrift, ...] = (
    KeyspaceDrift(
        "a missing keyspace",
        "missing",
        "",
        (
            Planned(
                SAFE,
                (
                    "CREATE KEYSPACE IF NOT EXISTS {keyspace} WITH replication = {'class': "
                    "'NetworkTopologyStrategy', 'dc1': '1'}  AND durable_writes = true"
                ),
            ),
        ),
        "raises `CQLEngineException`",
    ),
    KeyspaceDrift(
        "SimpleStrategy on one rack",
        "simple",
        SIMPLE,
        (
            Planned(
                SAFE, ("ALTER KEYSPACE {keyspace} WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': '1'}")
            ),
        ),
        MADE_ANYWAY,
    ),
    KeyspaceDrift(
        "`durable_writes` that is false",
        "not_durable",
        f"{NETWORK % 1} AND durable_writes = false",
        (Planned(SAFE, "ALTER KEYSPACE {keyspace} WITH durable_writes = true"),),
        MADE_ANYWAY,
    ),
    KeyspaceDrift(
        "one replica more than the settings say",
        "too_many",
        NETWORK % 2,
        (
            Planned(
                SLOW,
                ("ALTER KEYSPACE {keyspace} WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': '1'}"),
                "replicas:{keyspace}",
                "`nodetool repair -full {keyspace}` on every node, then `nodetool cleanup`; then `store-manager "
                "cluster replicate-system`, for Cassandra's own keyspaces",
            ),
        ),
        MADE_ANYWAY,
    ),
    KeyspaceDrift(
        "more replicas than a quorum can reach",
        "unreachable",
        NETWORK % 2,
        (
            Planned(
                REFUSED, why="there are 2, CASSANDRA_REPLICATION_FACTOR is 9: a quorum of 5 replicas can't be reached"
            ),
        ),
        MADE_ANYWAY,
        replicas=9,
    ),
    KeyspaceDrift(
        "a data centre without nodes",
        "elsewhere",
        NETWORK % 1,
        (Planned(REFUSED, why="no node is in dc9 (CASSANDRA_DATACENTER); nodes are in dc1"),),
        MADE_ANYWAY,
        datacenter="dc9",
    ),
)
