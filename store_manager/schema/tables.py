"""Tables: the columns that the Models declare, those that the cluster has, and what no ALTER can change."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid5

from store_manager.schema.errors import SchemaRefused

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from store_manager.models import StoreModel

TABLE_IDS = UUID("5d0f7a52-6c1e-4f7b-9d43-0a8c2b9e61f4")
"""The namespace of all tables' ids. It must never change, or every table would get another id."""


def table_id(keyspace: str, table: str) -> UUID:
    """Return the id with which every process creates this table.

    Processes that create it at the same time thus create one table. If the nodes chose the ids, it could get two, and
    lose rows. The price is that an id must never be used twice: when a keyspace was dropped and created again under its
    old name while a node was away, that node brought back all 300 of 300 old rows, and none under another name.
    """
    return uuid5(TABLE_IDS, f"{keyspace}.{table}")


def add_table_id(cql: str, keyspace: str, table: str) -> str:
    """Return a CREATE TABLE with the table's id, which cqlengine can't write."""
    return f"{cql} {'AND' if ') WITH ' in cql else 'WITH'} ID = {table_id(keyspace, table)}"


@dataclass(frozen=True)
class Column:
    """A column: its CQL type, and its role, which is its position and order in the key, or `static` or `plain`."""

    type: str
    role: str

    @property
    def is_key(self) -> bool:
        """Whether it belongs to the primary key."""
        return "key" in self.role

    @property
    def place(self) -> str:
        """Its position in the key without its order, or `no key`."""
        return self.role.partition(",")[0] if self.is_key else "no key"

    @property
    def is_static(self) -> bool:
        """Whether all rows of a partition share its value."""
        return self.role == "static"

    @property
    def is_counter(self) -> bool:
        """Whether it is a counter."""
        return self.type == "counter"

    def __str__(self) -> str:
        return f"{self.type} ({self.role})"


type Shape = dict[str, Column]
"""The columns of a table, by name."""


@dataclass(frozen=True)
class Table:
    """A table that one or more Models declare: `model` has the columns of all of them."""

    name: str
    model: type[StoreModel]
    owners: tuple[type[StoreModel], ...]
    shape: Shape

    @property
    def options(self) -> Mapping[str, Any]:
        """The options that its Models declare."""
        return self.model.__options__ or {}

    @property
    def indexed(self) -> tuple[str, ...]:
        """The columns on which its Models declare an index."""
        found = [column.db_field_name for column in self.model._columns.values() if column.index]  # noqa: SLF001
        return tuple(found)

    def column(self, name: str) -> Any:
        """Return the declaration of a column by its name in the table, which `db_field` may have set."""
        return next(one for one in map(self.model.column, self.model.columns_except()) if one.db_field_name == name)

    def owner_of(self, column: str) -> str:
        """Return the name of the first Model that declares the column."""
        return next(str(owner.__name__) for owner in self.owners if column in shape_of_model(owner))


@lru_cache(maxsize=8)
def declared_tables(models: tuple[type[StoreModel], ...]) -> tuple[Table, ...]:
    """Return the tables that the Models declare, each once, in the order of the Models.

    Raises SchemaRefused if Models that share a table contradict each other.
    """
    owners: dict[str, list[type[StoreModel]]] = {}
    for model in models:
        owners.setdefault(model._raw_column_family_name(), []).append(model)  # noqa: SLF001 - without quotes
    return tuple(_merge_models(name, sharing) for name, sharing in owners.items())


def shape_of_model(model: type[StoreModel]) -> Shape:
    """Return the columns that a Model declares."""
    # cqlengine has no public way to a Model's columns.
    parts = [column.db_field_name for column in model._partition_keys.values()]  # noqa: SLF001
    clustering = [column.db_field_name for column in model._clustering_keys.values()]  # noqa: SLF001
    shape = {}
    for column in model._columns.values():  # noqa: SLF001
        descending = (column.clustering_order or "ASC").upper() == "DESC"
        role = _find_role(column.db_field_name, parts, clustering, descending=descending, static=column.static)
        is_tuple = column.db_type.startswith("tuple<")  # Cassandra freezes a tuple by itself
        shape[column.db_field_name] = Column(f"frozen<{column.db_type}>" if is_tuple else column.db_type, role)
    return shape


def shape_of_table(metadata: Any) -> Shape:
    """Return the columns that a table has, from the driver's metadata."""
    parts = [column.name for column in metadata.partition_key]
    clustering = [column.name for column in metadata.clustering_key]
    shape = {}
    for name, column in metadata.columns.items():
        role = _find_role(name, parts, clustering, descending=column.is_reversed, static=column.is_static)
        shape[name] = Column(column.cql_type, role)
    return shape


def _find_role(name: str, parts: list[str], clustering: list[str], *, descending: bool, static: bool) -> str:
    if name in parts:
        return f"partition key {parts.index(name) + 1}"
    if name in clustering:
        return f"clustering key {clustering.index(name) + 1}, {'descending' if descending else 'ascending'}"
    return "static" if static else "plain"


@dataclass(frozen=True)
class ColumnDifference:
    """A column that is declared differently, or that is in only one of the two keys."""

    name: str
    existing: Column | None
    declared: Column | None

    def __str__(self) -> str:
        """Return the difference as a part of a sentence."""
        if self.existing is None:
            return f"column {self.name}, declared {self.declared}, is not in the table's key"
        if self.declared is None:
            return f"column {self.name} is {self.existing}, not declared"
        return f"column {self.name} is {self.existing}, declared {self.declared}"


def find_differences(declared: Shape, existing: Shape) -> list[ColumnDifference]:
    """Return each difference of keys, types, static columns or order, which no ALTER can change."""
    changed = [
        ColumnDifference(name, existing[name], column)
        for name, column in declared.items()
        if name in existing and existing[name] != column
    ]
    added = [
        ColumnDifference(name, None, column)
        for name, column in declared.items()
        if column.is_key and name not in existing
    ]
    removed = [
        ColumnDifference(name, column, None)
        for name, column in existing.items()
        if column.is_key and name not in declared
    ]
    return changed + added + removed


def _merge_models(name: str, sharing: Sequence[type[StoreModel]]) -> Table:
    first, *others = sharing
    for other in others:
        _refuse_contradictions(name, first, other)
    model = _merge_columns(name, sharing) if others else first
    return Table(name, model, tuple(sharing), shape_of_model(model))


def _refuse_contradictions(name: str, first: type[StoreModel], other: type[StoreModel]) -> None:
    found = [str(one) for one in find_differences(shape_of_model(other), shape_of_model(first))]
    if other.__options__ != first.__options__:
        found.append("the options differ")
    if found:
        message = f"{first.__name__} and {other.__name__} contradict each other about table {name}: {'; '.join(found)}"
        raise SchemaRefused(message, differences=found)


def _merge_columns(name: str, sharing: Sequence[type[StoreModel]]) -> type[StoreModel]:
    # Python refuses a base class that stands before its own subclass.
    bases = tuple(model for model in sharing if [other for other in sharing if issubclass(other, model)] == [model])
    merged: type[StoreModel] = type(name, bases, {"__table_name__": name, "__options__": sharing[0].__options__})
    declared = merged._columns  # noqa: SLF001 - `sync_table` adds columns in this order
    for last in [key for key, column in declared.items() if getattr(column, "is_added_last", False)]:
        declared[last] = declared.pop(last)
    return merged
