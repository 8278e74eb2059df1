"""Converts the values for which the driver has a type of its own into those that a Model has."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any
from uuid import UUID

from cassandra.cqlengine import columns

Convert = Callable[[Any], Any]


def converter_of(column: columns.Column) -> Convert | None:
    """Return what converts a value of this column, even null; None if the driver's value is right as it is."""
    inner = [converter_of(one) for one in column.sub_types]
    if isinstance(column, columns.BaseContainerColumn):
        return _converter_of_collection(column, inner)
    if isinstance(column, columns.UserDefinedType):
        if column.user_type.__hash__ is None:
            column.user_type.__hash__ = _hash_fields  # without it, a set or the key of a map can't hold the type
        return partial(_convert_fields, column.user_type, inner)
    if isinstance(column, columns.Tuple) and any(inner):
        return lambda items: items and tuple(map(_apply, inner, items, strict=False))
    if isinstance(column, columns.Date):
        return lambda day: None if day is None else day.date()
    return (lambda count: count or 0) if isinstance(column, columns.Counter) else None


def _converter_of_collection(column: columns.Column, inner: list[Convert | None]) -> Convert:
    if isinstance(column, columns.Map):
        if any(inner):
            return lambda items: dict(map(_apply, inner, pair, strict=False) for pair in _list_pairs(items))  # type: ignore[misc]
        return lambda items: dict(_list_pairs(items))
    collect, convert = set if isinstance(column, columns.Set) else list, inner[0]
    return lambda items: collect(map(convert, items or ()) if convert else items or ())


def _list_pairs(items: Any) -> Any:
    """Return the pairs of a map. Each look-up in the driver's would serialise the key; a user type has a dict."""
    return items.items() if isinstance(items, dict) else getattr(items, "_items", ())


def _apply(convert: Convert | None, value: Any) -> Any:
    return value if convert is None else convert(value)


def _convert_fields(user_type: Any, inner: list[Convert | None], value: Any) -> Any:
    """Return a named tuple as an instance. Fields go by name, because Cassandra adds a new one at the end."""
    if value is None:
        return None
    fields = zip(user_type._fields.items(), inner, strict=True)
    return user_type(**{name: _apply(one, getattr(value, field.db_field_name, None)) for (name, field), one in fields})


def _hash_fields(value: Any) -> int:
    return hash(tuple(one for one in value.values() if isinstance(one, str | int | UUID)))
