"""The functions that the files of `migrations/` may use.

A migration is run from its start until it has ended once. It passes over the steps that have a checkpoint, and every
step can be run twice. Each of its statements is run under the lock, is written to the history, and is agreed on by all
nodes.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from cassandra.metadata import protect_names

from store_manager.dao import conditional
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import products as product_rows
from store_manager.dao import words as word_rows
from store_manager.dao.indexes import IndexTable, microseconds_of
from store_manager.models.claims import ResourceState
from store_manager.models.products import Product
from store_manager.schema import fills, former_products, own_tables
from store_manager.schema.backfills import Backfill, Change, Create, Put, change, create, execute, put
from store_manager.schema.errors import TRANSIENT_ERRORS, ConfirmationMissing, MigrationFailed, MigrationInvalid
from store_manager.schema.steps import Step
from store_manager.schema.tables import add_table_id, shape_of_table
from store_manager.services.money import account_listing
from store_manager.services.text.normalization import normalize_category, normalize_code, normalize_email
from store_manager.services.upkeep.indexed import INDEXED_RESOURCES

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from store_manager.schema.backfills import Decide, Row
    from store_manager.schema.own_tables import Checkpoints
    from store_manager.schema.runner import StepRunner
    from store_manager.services.indexes.indexed_resources import IndexedResource

__all__ = [
    "Change",
    "Create",
    "Migrating",
    "Put",
    "change",
    "copy_product_details",
    "create",
    "identity_of",
    "identity_of_category",
    "identity_of_email",
    "put",
    "put_words",
]

# Migrations import these names, and a migration is never edited.
identity_of, identity_of_category, identity_of_email = normalize_code, normalize_category, normalize_email

_TABLE = r"\{keyspace\}\.(?P<table>[a-z]\w*)"
_FORMS = {
    rf"CREATE TABLE IF NOT EXISTS {_TABLE}\b.*": ("create table {table}", None),
    rf"ALTER TABLE {_TABLE} ADD IF NOT EXISTS (?P<column>[a-z]\w*) .*": ("add column {table}.{column}", None),
    rf"ALTER TABLE {_TABLE} DROP IF EXISTS (?P<column>[a-z]\w*)": (
        "drop column {table}.{column}",
        "column:{table}.{column}",
    ),
    rf"ALTER TABLE {_TABLE} WITH .*": ("set options of {table}", None),
    rf"DROP TABLE IF EXISTS {_TABLE}": ("drop table {table}", "table:{table}"),
    rf"CREATE INDEX IF NOT EXISTS (?P<index>[a-z]\w*) ON {_TABLE} .*": ("create index {index}", None),
    r"DROP INDEX IF EXISTS \{keyspace\}\.(?P<index>[a-z]\w*)": ("drop index {index}", "index:{index}"),
}
"""The statements that may be run twice: what each does, and the name of what it destroys."""


def put_words(table: str, row: Mapping[str, Any]) -> list[Put]:
    """Write the words by which a row of `products` or `users` is found, with the time of its last change.

    The row needs `state`, `created_at`, `updated_at` and the columns that are searched.
    """
    indexed = next(indexed for indexed in INDEXED_RESOURCES if indexed.name == table)
    one = indexed.model(**row)
    if one["state"] != ResourceState.ACTIVE or None in (one["created_at"], one["updated_at"]):
        return []  # a draft gets its words when it is finished, and the audit names a row that lacks a column
    return [
        put(word_rows.TABLE.name, term.primary_key | {"key": term.key}, written_at=microseconds_of(one["updated_at"]))
        for term in indexed.rows_of(one, word_rows.TABLE)
    ]


def copy_product_details(row: Mapping[str, Any]) -> None:
    """Write the details of a row of `products` from their JSON text to their columns."""
    conditional.retry_until_response(partial(former_products.copy_details, row["product_id"]), TRANSIENT_ERRORS)


def index_product(row: Mapping[str, Any]) -> None:
    """Write those index rows of a row of `products` that version 1.3.0 does not know."""

    def complete_indexes() -> None:
        former_products.complete_indexes(product_rows.find_many([row["product_id"]]).values())

    copy_product_details(row)  # version 1.0.0 may have changed the options since the first copy
    conditional.retry_until_response(complete_indexes, TRANSIENT_ERRORS)


def list_product(row: Mapping[str, Any]) -> None:
    """List a row of `products` under its supplier, or as retired. It needs those two columns, and its two times."""
    write = partial(former_products.list_by_supplier_or_state, Product(**row))
    conditional.retry_until_response(write, TRANSIENT_ERRORS)


def list_account(row: Mapping[str, Any]) -> None:
    """List a row of `gift_cards` if it is an account. The row needs `account_of`."""
    if row["account_of"]:
        conditional.retry_until_response(partial(account_listing.add_among, [row["card_id"]]), TRANSIENT_ERRORS)


def _rebuild_one(indexed: IndexedResource[Any], table: IndexTable, row: Mapping[str, Any]) -> None:
    conditional.retry_until_response(partial(indexed.rebuild, row[indexed.id_column], table), TRANSIENT_ERRORS)


@dataclass
class Migrating:
    """A running migration: the argument of its function `migrate(step)`."""

    name: str
    runner: StepRunner
    checkpoints: Checkpoints

    @property
    def keyspace(self) -> str:
        """The keyspace; in a statement it is written `{keyspace}`."""
        return self.runner.settings.cassandra_keyspace

    def ddl(self, cql: str) -> None:
        """Run one statement that changes the schema, unless it has a checkpoint.

        The statement must be one that can be run twice: `CREATE TABLE IF NOT EXISTS {keyspace}.…`, `ALTER TABLE
        {keyspace}.…` with `ADD IF NOT EXISTS`, `DROP IF EXISTS` of one column or `WITH`, `DROP TABLE IF EXISTS`,
        `CREATE INDEX IF NOT EXISTS name ON`, `DROP INDEX IF EXISTS`. A table gets its id from its name. A statement
        that destroys something needs the operator's `--allow`.
        """
        step = self._describe(" ".join(cql.split()).rstrip(";"))
        if self.checkpoints.is_done(step.cql):
            return
        if step.destroys is not None and step.destroys not in self.runner.options.allow:
            raise ConfirmationMissing(
                f"Migration {self.name} is about to {step.what}: allow it by --allow {step.destroys}",
                option="--allow",
                name=step.destroys,
                question=f"Migration {self.name} is about to {step.what}. Continue?",
            )
        self.runner.run(step)
        self.checkpoints.add(step.cql)

    def backfill(self, name: str, *, table: str, columns: Sequence[str], write: Decide, parts: int = 0) -> None:
        """Call `write` with every row of a table, and write what it returns: `put(…)`, `change(…)`, several, or None.

        A row is a dict of the table's key and of `columns`, which may be `WRITETIME(name) AS written_at`. `write` gets
        each row at least once, in no order, and is called by several threads. It may miss rows that are written
        meanwhile, so every service must write the new form before. The table is read in `parts`, each of which leaves
        a checkpoint; 0: as many as suit the size of the table.
        """
        Backfill(self.runner, self.checkpoints, name, table, columns, write, parts).run()

    def fill(self, table: str, column: str, *, columns: Sequence[str] = (), value: Callable[[Row], Any]) -> None:
        """Write `value(row)` where a column is null. A row has the table's key and `columns`.

        A value that a server writes meanwhile stays. Rows that expire are left out, because the value would outlive
        them. So are erased and refused rows.
        Unless the servers are stopped, the operator has to confirm `servers-replaced`.
        """
        fills.require_writable(table, column)
        existing = self.runner.database.cluster.metadata.keyspaces[self.keyspace].tables.get(table)
        shape = shape_of_table(existing) if existing else {}
        for name in (column, *columns):
            self.require(f"the keyspace has the column {table}.{name}", holds=name in shape)
        if not self.runner.options.servers_stopped:
            self.confirm("servers-replaced", f"every server that runs writes {table}.{column}")
        drops = self.read(fills.LAST_DROP, space=self.keyspace, table=table, column=column)
        selected, write = fills.plan_writes(table, shape, column, value, drops[0]["at_ms"] if drops else 0)
        self.backfill(f"{table}.{column}", table=table, columns=[*protect_names(columns), *selected], write=write)

    def rebuild(self, table: str) -> None:
        """Write every row that the services declare for an index table. The audit removes surplus rows."""
        found = {
            indexed: index.table
            for indexed in INDEXED_RESOURCES
            for index in indexed.indexes
            if index.table.name == table
        }
        if not found:
            raise MigrationInvalid(f"Migration {self.name} rebuilds {table}, but no service declares an index there")
        for indexed, index_table in found.items():
            write = partial(_rebuild_one, indexed, index_table)
            self.backfill(f"{table} of {indexed.name}", table=indexed.model.__table_name__, columns=(), write=write)

    def record_fact(self, name: str, value: str) -> None:
        """Record a metadata entry for the servers to read. A migration that is resumed keeps the first value."""
        if not self.checkpoints.is_done(step := f"fact {name}"):
            conditional.retry_until_response(partial(metadata_rows.record, name, value), TRANSIENT_ERRORS)
            self.checkpoints.add(step)

    def confirm(self, name: str, sentence: str) -> None:
        """Continue only if an operator has confirmed the sentence: by `--confirm NAME` or on a terminal, now or before.

        It is for facts that no program can see, above all that no process of an older version runs any more: a silent
        one may be frozen, and continue later.
        """
        step = f"confirm {name}"
        if self.checkpoints.is_done(step):
            return
        if name not in self.runner.options.confirmed:
            raise ConfirmationMissing(
                f"Migration {self.name} continues only if this is true: {sentence}. Confirm it by --confirm {name}",
                option="--confirm",
                name=name,
                question=f"{sentence}. Is this true?",
            )
        what, holder = f"{self.name}: {sentence}", self.runner.lease.holder
        own_tables.record_event(self.runner.database, own_tables.CONFIRMATION, what, holder)
        self.checkpoints.add(step)

    def require(self, sentence: str, *, holds: bool) -> None:
        """Continue only if a condition holds that the migration has checked; `sentence` states the condition."""
        if not holds:
            raise MigrationFailed(f"Migration {self.name} can't continue, because this is not true: {sentence}")

    def read(self, cql: str, **values: Any) -> list[dict[str, Any]]:
        """Return the rows of a SELECT, with `{keyspace}` and values as `%(name)s`; for a few rows, not for a table."""
        return conditional.retry_until_response(
            lambda: list(execute(self.runner.database, cql, values)), TRANSIENT_ERRORS
        )

    def _describe(self, cql: str) -> Step:
        for pattern, (what, destroys) in _FORMS.items():
            form = re.fullmatch(pattern, cql)
            if form is not None:
                names = {name: value for name, value in form.groupdict().items() if value}
                statement = cql.replace("{keyspace}", self.keyspace)
                if cql.startswith("CREATE TABLE"):
                    statement = add_table_id(statement, self.keyspace, names["table"])
                lost = None if destroys is None else destroys.format(**names)
                return Step(what.format(**names), statement, f"migration {self.name}", destroys=lost)
        raise MigrationInvalid(
            f"Migration {self.name} has a statement that can't be run twice, or that does not change the schema: {cql}"
        )
