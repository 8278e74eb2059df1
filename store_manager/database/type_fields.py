"""Finds the fields of user types that a prepared statement would drop.

The driver writes only the fields that a type had when the statement was prepared, and says nothing about the others.
"""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine.columns import resolve_udts
from cassandra.cqltypes import UserType

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator


def list_missing(model: Any, prepared: Any) -> list[str]:
    """Return each `type.field` that a Model declares, and that its prepared statement neither writes nor reads."""
    declared = _find_declared(model) if model else {}
    if not declared:
        return []
    # Of a column that is bound and of one that is read, the fourth part is the type.
    used = _walk(column[3] for column in (*(prepared.column_metadata or ()), *(prepared.result_metadata or ())))
    lacking = ((one.typename, declared.get(one.typename, set()).difference(one.fieldnames)) for one in used)
    return sorted({f"{name}.{field}" for name, fields in lacking for field in fields})


@cache
def _find_declared(model: Any) -> dict[str, set[str]]:
    """Return the fields of each user type in a Model's columns."""
    used: list[Any] = []
    for column in model._columns.values():
        resolve_udts(column, used)
    return {one.type_name(): {field.db_field_name for field in one._fields.values()} for one in used}


def _walk(types: Iterable[Any]) -> Iterator[Any]:
    """Yield the user types among the driver's types, and within them."""
    for one in types:
        if issubclass(one, UserType):
            yield one
        yield from _walk(one.subtypes)
