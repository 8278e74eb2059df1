"""What a backup has and the Models no longer declare.

Each has a name, such as `table:ratings`, `column:products.net_weight_g` or `field:address.floor`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import orjson
from cassandra.cqlengine import columns

from store_manager.maintenance.backups import files
from store_manager.schema.packaged import RETIRED_TABLES

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.dao.table_copies import TableCopier


def find(path: files.Source, manifest: files.Manifest, tables: Mapping[str, TableCopier]) -> set[str]:
    """Return the names of the tables, columns and fields of user types that have values, and no declaration."""
    found = {f"table:{table}" for table in manifest.columns.keys() - tables.keys() - RETIRED_TABLES}
    known = {table: tables[table] for table in manifest.columns if table in tables}
    for table, copier in known.items():
        found |= {f"column:{table}.{name}" for name in manifest.columns[table] if name not in copier.columns}
    if with_fields := {table for table, copier in known.items() if copier.with_user_types}:
        for table, rows in files.read(path, manifest, with_fields):  # the manifest does not list fields
            for values, _, _ in rows:
                remove(values, known[table], found)
    return found


def remove(values: dict[str, Any], table: TableCopier, found: set[str]) -> dict[str, Any]:
    """Return the declared values of a row, and add the names of its other fields to `found`."""
    kept = {name: value for name, value in values.items() if name in table.columns}
    for name in table.with_user_types & kept.keys():
        kept[name] = _remove_fields(table.columns[name], kept[name], found)
    return kept


def _remove_fields(column: columns.Column, value: Any, found: set[str]) -> Any:
    inner = column.sub_types
    if value is None or not inner:
        return value
    if isinstance(column, columns.UserDefinedType):
        fields = {field.cql: field for field in inner}
        found.update(f"field:{column.user_type.type_name()}.{name[1:-1]}" for name in value if name not in fields)
        return {name: _remove_fields(fields[name], one, found) for name, one in value.items() if name in fields}
    if isinstance(column, columns.Map):
        return {_remove_from_key(inner[0], key, found): _remove_fields(inner[1], value[key], found) for key in value}
    types = inner if isinstance(column, columns.Tuple) else inner * len(value)
    return [_remove_fields(one, item, found) for one, item in zip(types, value, strict=True)]


def _remove_from_key(column: columns.Column, key: str, found: set[str]) -> str:
    return orjson.dumps(_remove_fields(column, orjson.loads(key), found)).decode() if column.sub_types else key
