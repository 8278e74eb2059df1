"""What a step of a plan means for the stored values, and what the operator can do next."""

from __future__ import annotations

from dataclasses import replace
from itertools import islice
from typing import TYPE_CHECKING

from cassandra.cqlengine import columns
from cassandra.metadata import protect_name

from store_manager.dao import scans as scanned_rows
from store_manager.schema import fills
from store_manager.schema.backfills import PAGE_ROWS, execute
from store_manager.schema.errors import TRANSIENT_ERRORS

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.database.connections import Database
    from store_manager.schema.steps import Step
    from store_manager.schema.tables import ColumnDifference, Shape, Table

MAX_ROWS = 20_000
"""How many rows of a table are searched for a value."""

MOVE_ROWS = "Revert the change, or move the rows as docs/how-to/deploy-a-schema-change.md shows."


def on_addition(table: Table, name: str, *, was_dropped: bool) -> Iterator[str]:
    """Yield what old rows will show in a new column, if its declaration lets one expect a value."""
    column = table.column(name)
    if was_dropped:
        yield "A column of this name was dropped. Its values do not come back."
    has_default = column.has_default and column.default not in (list, set, dict)  # cqlengine's for each collection
    if has_default or column.required:
        yield f"Old rows will show null: {'the default' if has_default else '`required`'} applies only to new rows."
        yield fills.find_obstacle(table, name) or f"To fill them: {_fill_command(table, name)}"


def on_difference(table: Table, difference: ColumnDifference) -> Iterator[str]:
    """Yield the way to a column that no ALTER can make."""
    old, existing, declared = difference.name, difference.existing, difference.declared
    if not existing or not declared or existing.role != declared.role or fills.find_obstacle(table, old):
        yield MOVE_ROWS
        return
    new = f"{old}_{declared.type.partition('<')[0]}"
    yield f"Cassandra can't change a type. Store it in a new column: {_declare(table, old, stored_as=new)}"
    yield f"Old rows will show null until you copy their values: {_fill_command(table, new)} --from {old}"


def on_drop(table: Table, name: str, existing: Shape) -> Iterator[str]:
    """Yield a question for each new column that has the type of the one that goes."""
    for new, column in table.shape.items():
        if new not in existing and column == existing[name]:
            yield f"Is {new} a rename of {name}? Then keep the values: {_declare(table, new, stored_as=name)}"


def _declare(table: Table, name: str, *, stored_as: str) -> str:
    column = table.column(name)
    kind = type(column).__name__
    return f'{column.column_name} = {"columns." if hasattr(columns, kind) else ""}{kind}(…, db_field="{stored_as}")'


def _fill_command(table: Table, name: str) -> str:
    return f'store-manager schema new "Fill {name}" --fill {table.name}.{name}'


def look_for_values(database: Database, steps: Iterable[Step]) -> tuple[Step, ...]:
    """Return the steps, in which each drop of a column or table says whether it holds values."""
    examined = list(steps)
    for index, step in enumerate(examined):
        kind, _, name = (step.destroys or "").partition(":")
        if kind in {"column", "table"}:
            has_values, sentence = _search(database, *name.split(".", 1))
            examined[index] = replace(step, has_values=has_values, advice=(sentence, *step.advice))
    return tuple(examined)


def _search(database: Database, table: str, column: str = "") -> tuple[bool | None, str]:
    """Return whether a column or a table holds values, None if that is unknown, and the same as a sentence.

    Consistency: the read level. Idempotent. Partitions: those before the first value, up to `MAX_ROWS` rows.
    """
    selected, size = (protect_name(column), scanned_rows.limit_page(table, PAGE_ROWS)) if column else ("*", 1)
    cql = f"SELECT {selected} FROM {{keyspace}}.{protect_name(table)}"  # noqa: S608 - the schema's names
    try:
        rows = iter(execute(database, cql, {}, fetch_size=size))
        if any(not column or row[column] is not None for row in islice(rows, MAX_ROWS)):
            return True, "It holds values, and new backups leave them out."
        if next(rows, None):
            return None, f"It may hold values: the first {MAX_ROWS:,} rows have none, and the others were not read."
    except TRANSIENT_ERRORS as error:
        return None, f"It may hold values: it could not be read ({error.message})."
    return False, "It holds no values."
