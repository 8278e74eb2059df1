"""Turns a quorum read into serial reads, for the seconds after two of five nodes have failed.

A coordinator sends a quorum read to three of five replicas, and then to one more. Until it considers the failed nodes
down, both may be among these four, and the read times out. Other coordinators choose the same replicas.

A serial read goes to all replicas, uses the first quorum that responds, and sees every write that a quorum read sees.
But it reads only one partition. So a read of several partitions is split, and its rows are merged here.
"""

from __future__ import annotations

import copy
import re
from itertools import product
from operator import itemgetter
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable

_ORDER = re.compile(r" ORDER BY (\w+) (ASC|DESC)( [A-Z]|$)")
_LIMIT = re.compile(r"(?<!PARTITION) LIMIT (\d+|\?)")
_PARTITION_LIMIT = re.compile(r" PER PARTITION LIMIT (\d+|\?)(?: LIMIT (\d+|\?))?$")
_SORTABLE = frozenset({"varchar", "ascii", "blob", "int", "bigint", "date", "timestamp"})
"""The types that Python sorts as Cassandra does."""


def can_split(query: Any, metadata: Any) -> bool:
    """Tell whether a read names its partitions, and their rows can be merged. A scan names none."""
    if query.routing_key is not None:
        return True
    prepared = getattr(query, "prepared_statement", None)
    if prepared is None or query.fetch_size != 0 or not _find_key_lists(prepared, metadata):
        return False
    cql = prepared.query_string
    if "(" in cql.partition(" FROM ")[0]:  # an aggregate spans the partitions
        return False
    sortable = [name for _, _, name, column_type in prepared.result_metadata if column_type.typename in _SORTABLE]
    order = _ORDER.search(cql)
    return order[1] in sortable if order else " ORDER BY " not in cql


def split(query: Any, metadata: Any, prepare: Callable[[str], Any]) -> list[Any]:
    """Return a read for each partition, in the order of their keys. It needs `can_split`."""
    if query.routing_key is not None:
        return [copy.copy(query)]
    prepared, values = query.prepared_statement, list(query.raw_values)
    positions = _find_key_lists(prepared, metadata)
    if found := _PARTITION_LIMIT.search(prepared.query_string):
        # With several replicas, Cassandra 4.1 fails a serial read that has a PER PARTITION LIMIT. A LIMIT works.
        limit = min(values.pop() if text == "?" else int(text) for text in found.groups() if text)
        prepared = prepare(f"{prepared.query_string[: found.start()]} LIMIT ?")
        values.append(limit)
    partitions = product(*(sorted(set(values[position])) for position in positions))
    chosen = (dict(zip(positions, key, strict=True)) for key in partitions)
    return [prepared.bind([[key[at]] if at in key else value for at, value in enumerate(values)]) for key in chosen]


def merge(query: Any, pages: list[list[dict[str, Any]]]) -> list[dict[str, Any]]:
    """Return what a read of several partitions returns, given the rows of each."""
    cql, rows = query.prepared_statement.query_string, [row for page in pages for row in page]
    if order := _ORDER.search(cql):
        rows.sort(key=itemgetter(order[1]), reverse=order[2] == "DESC")
    if limit := _LIMIT.search(cql):
        del rows[query.raw_values[-1] if limit[1] == "?" else int(limit[1]) :]
    return rows


def _find_key_lists(prepared: Any, metadata: Any) -> list[int]:
    """Return the positions of the values that list parts of the partition key; none unless the whole key is bound."""
    markers = prepared.column_metadata
    keyspace = metadata.keyspaces.get(markers[0].keyspace_name) if markers else None
    table = keyspace and keyspace.tables.get(markers[0].table_name)
    names = [marker.name for marker in markers]
    key = [column.name for column in table.partition_key] if table else []
    if not all(name in names or f"in({name})" in names for name in key):
        return []
    return [names.index(f"in({name})") for name in key if name not in names]
