"""The base of every Model, and the limits that columns share.

A Model declares a table with cqlengine's columns, and has cqlengine's queries and writes. An instance is one row. Its
columns are plain attributes, so `vars(row)` has exactly the columns, and reading a row costs almost nothing.
"""

from __future__ import annotations

from copy import deepcopy
from operator import attrgetter
from typing import TYPE_CHECKING, Any, ClassVar, cast

from cassandra.cqlengine import CQLEngineException, columns
from cassandra.cqlengine.connection import NOT_SET
from cassandra.cqlengine.models import ColumnQueryEvaluator, Model, ModelMetaClass, QuerySetDescriptor
from cassandra.metadata import protect_name

from store_manager.database.querysets import StoreQuerySet
from store_manager.models.conversions import converter_of

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Literal, Self

MAX_QUANTITY = 1_000_000_000
"""The most units that one request may name and that a product may have on hand."""

TABLE_OPTIONS: dict[str, str | int] = {"speculative_retry": "50ms"}
"""Every table's options: a coordinator asks a second replica after 50 ms, so that a hung one does not stall a read.

With a percentile, even in `MIN(99p,50ms)`, a node waits 2.5 s for a table that it has not read since its start.
"""

QUICK_READ_OPTIONS = TABLE_OPTIONS | {"speculative_retry": "5ms"}
"""For the tables that tills read all the time. Nodes take 18 s to notice a dead replica, and ask it until then."""


class WriteRefused(CQLEngineException):
    """A direct write to a table that only its service may write."""


class _ModelType(ModelMetaClass):
    def __getattr__(cls, name: str) -> Any:  # noqa: N805 - a metaclass
        """Return a column for a comparison, as in `Product.objects.filter(Product.product_id == key)`."""
        if name not in vars(cls).get("_columns", ()):
            raise AttributeError(f"{cls.__name__} has no attribute {name}")
        return ColumnQueryEvaluator(cls._columns[name])


class _Objects(QuerySetDescriptor):
    def __get__[RowT](self, row: object, model: type[RowT]) -> StoreQuerySet[RowT]:
        return cast("StoreQuerySet[RowT]", super().__get__(row, model))


class _WriteState:
    """An attribute that cqlengine needs to write a row. It is kept in a slot, apart from the columns."""

    def __init__(self, default: Any = None) -> None:
        self._default = default

    def __set_name__(self, _model: type, name: str) -> None:
        self._name = name

    def __get__(self, row: object, _model: type) -> Any:
        return getattr(row, "write_state", {}).get(self._name, self._default)

    def __set__(self, row: Any, value: Any) -> None:
        row.write_state = {**getattr(row, "write_state", {}), self._name: value}  # a copied row shares the old dict


class StoreModel(Model, metaclass=_ModelType):
    """A cqlengine Model with plain attributes. A column that was not given has its default, or None."""

    __slots__ = ("write_state",)
    __abstract__ = True
    __options__ = TABLE_OPTIONS
    __queryset__ = StoreQuerySet

    __written_by__: ClassVar[str] = ""
    """The module of the service that owns the table by conditional writes. Direct writes are then refused."""

    __rows_with__: ClassVar[tuple[str, Any] | None] = None
    """If Models share a table: the column and value of this Model's rows. Queries that run at once filter by it."""

    __keeps_null__: ClassVar[frozenset[str]] = frozenset()
    """The collections that are read as None if they have no items. Others are then empty."""

    objects = _Objects()

    _converters: ClassVar[dict[str, Callable[[Any], Any]]] = {}
    """Converts the values for which the driver has a type of its own."""
    _nulls: ClassVar[dict[str, None]] = {}
    _with_default: ClassVar[dict[str, columns.Column]] = {}

    _ttl, _timestamp, _conditional, _batch = _WriteState(), _WriteState(), _WriteState(), _WriteState()
    _if_exists, _if_not_exists, _is_persisted = _WriteState(), _WriteState(), _WriteState()
    _connection, __consistency__, _timeout = _WriteState(), _WriteState(), _WriteState(NOT_SET)
    _stored = _WriteState({})
    """The values as they were last read or saved."""
    _implicit = _WriteState({})
    """The values that the caller has not set: defaults and stored values. An update does not write them."""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if cls._is_polymorphic:
            raise TypeError(f"{cls.__name__} can't have a discriminator column: use __rows_with__ to share a table")
        for name in cls._columns:
            delattr(cls, name)  # cqlengine's descriptor would come before the attribute, and check each access
        cls.pk = property(attrgetter(*cls._partition_keys)) if cls._partition_keys else None
        if "__table_name__" in vars(cls):
            cls._table_name = None  # cqlengine would use the name that it has cached for the parent
        cls._nulls = dict.fromkeys(cls._columns)
        cls._with_default = {name: column for name, column in cls._columns.items() if column.has_default}
        cls._converters = {name: convert for name, column in cls._columns.items() if (convert := converter_of(column))}

    def __init__(self, **values: Any) -> None:
        self.__dict__ = row = self._nulls | values
        if len(row) > len(self._nulls):
            self._require_columns(values)
        for name, column in self._with_default.items():
            if name not in values:
                row[name] = column.default() if callable(column.default) else deepcopy(column.default)
            elif row[name] is None:
                row[name] = column.to_python(None)  # a collection is empty, never null
        if not self.__written_by__:
            implicit = {name: value for name, value in row.items() if name not in values}
            self._implicit = deepcopy(implicit) if self._with_default else implicit

    def __len__(self) -> int:
        return len(self._columns)  # cqlengine would keep the number among the values

    def __bool__(self) -> Literal[True]:
        return True

    def __str__(self) -> str:
        # cqlengine prints the primary key, which `only()` may have left out.
        return super().__str__() if self._primary_keys.keys() <= vars(self).keys() else repr(self)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({', '.join(f'{name}={value!r}' for name, value in vars(self).items())})"

    @classmethod
    def from_row(cls, row: dict[str, Any]) -> Self:
        """Return a row of the driver as an instance, which takes the dict over; it has the columns that were read."""
        for stored_as, name in cls._db_map.items():
            if stored_as in row:
                row[name] = row.pop(stored_as)
        for name, convert in cls._converters.items():
            if row.get(name) is not None or (name not in cls.__keeps_null__ and name in row):
                row[name] = convert(row[name])
        instance = cls.__new__(cls)
        instance.__dict__ = row
        return instance

    @classmethod
    def table_name(cls) -> str:
        """Return the table as a statement names it."""
        return f"{cls.__keyspace__ or '{keyspace}'}.{cls.column_family_name(include_keyspace=False)}"

    @classmethod
    def column(cls, name: str) -> columns.Column:
        """Return the declaration of a column."""
        return cls._columns[name]

    @classmethod
    def columns_except(cls, *left_out: str) -> tuple[str, ...]:
        """Return the names of all columns but these."""
        return tuple(name for name in cls._columns if name not in left_out)

    @classmethod
    def cql_names(cls, *names: str) -> str:
        """Return these columns, by default all, as a list in CQL. `db_field` may have given them other names there."""
        return ", ".join(protect_name(cls.column(name).db_field_name) for name in names or cls._columns)

    @classmethod
    def partition_key_names(cls) -> tuple[str, ...]:
        """Return the names of the columns of the partition key."""
        return tuple(cls._partition_keys)

    def replace(self, **values: Any) -> Self:
        """Return a copy of the row with these values. Nothing is written."""
        self._require_columns(values)
        changed = self.__new__(type(self))
        changed.__dict__ = self.__dict__ | values
        return changed

    @classmethod
    def require_plain_writes(cls) -> None:
        """Raise `WriteRefused` if a service owns the table."""
        if cls.__written_by__:
            raise WriteRefused(
                f"{cls.__name__} is owned by conditional writes, and a direct write could undo one of them. "
                f"Call {cls.__written_by__} instead."
            )

    def validate(self) -> None:
        """Check and convert the value of each column that the row has. Raises `ValidationError`."""
        row = self.__dict__
        row.update({name: column.validate(row[name]) for name, column in self._columns.items() if name in row})

    def save(self) -> Self:
        """Insert a new row, or write the changed columns of a stored one."""
        self.require_plain_writes()
        return super().save()

    def update(self, **values: Any) -> Self:
        """Set these columns, and write the changed columns."""
        self.require_plain_writes()
        self._implicit = {name: value for name, value in self._implicit.items() if name not in values}
        return super().update(**values)

    def delete(self) -> None:
        """Delete the row."""
        self.require_plain_writes()
        super().delete()

    @classmethod
    def _require_columns(cls, values: dict[str, Any]) -> None:
        if unknown := values.keys() - cls._nulls.keys():
            raise TypeError(f"{cls.__name__} has no column {', '.join(sorted(unknown))}")

    @classmethod
    def _construct_instance(cls, values: dict[str, Any]) -> Self:
        row = cls.from_row(values)
        if not cls.__written_by__:
            cls._set_persisted(row)
        return row

    def _set_persisted(self) -> None:
        self._stored = self._implicit = deepcopy(self.__dict__)
        self._is_persisted = True

    @property
    def _values(self) -> dict[str, columns.BaseValueManager]:
        """What has changed in each column. cqlengine tracks this on every assignment; here only a write pays for it."""
        row, stored, implicit, managers = self.__dict__, self._stored, self._implicit, {}
        for name, column in self._columns.items():
            manager = managers[name] = column.value_manager(self, column, row.get(name))
            manager.previous_value = stored.get(name, manager.previous_value)
            manager.explicit = name in row and (name not in implicit or row[name] != implicit[name])
        return managers


class VersionedModel(StoreModel):
    """A Model that changes by a conditional write on `version`. Each subclass declares these columns itself."""

    __abstract__ = True

    version: columns.BigInt
    change_id: columns.UUID


class UniqueModel(VersionedModel):
    """A Model with a unique value, such as a SKU. Each subclass declares these columns itself."""

    __abstract__ = True

    state: columns.Text
    created_at: columns.DateTime
    updated_at: columns.DateTime
    updated_by: columns.Text
    request_digest: columns.Text
