"""Late columns: new columns that can damage a node of Cassandra (CASSANDRA-21216).

A read names all columns of its table, in Cassandra's order. A replica that does not know a new one yet gives up there.
If it has parsed 32 columns by then, it keeps them, and mixes them into its next message, of any table. If that message
deletes a partition, it reaches the commit log, and after a crash the node does not start again.

So a late column is added only on one node, or if every node has the fix, or while nothing reads the table.
"""

from __future__ import annotations

import re
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from store_manager.schema.errors import ServersMustStop
from store_manager.schema.steps import Safety
from store_manager.schema.tables import Column, shape_of_table

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping

    from store_manager.schema.steps import Step
    from store_manager.schema.tables import Shape

MAX_SAFE_POSITION = 32

_FIXED = "4.1.12, 5.0.9 or later"
_ADDITION = re.compile(
    r'ALTER TABLE \S+\."?(?P<table>\w+)"? ADD IF NOT EXISTS "?(?P<column>\w+)"? (?P<type>.+?)(?P<static> (?i:static))?'
    r"(?: (?i:masked with) .*)?"
)
_ONE_CELL = re.compile(
    r"(frozen|tuple|vector) ?<.*|'.*'|ascii|bigint|blob|boolean|counter|date|decimal|double|duration|float|inet|int"
    r"|smallint|text|time|timestamp|timeuuid|tinyint|uuid|varchar|varint",
    re.IGNORECASE,
)
"""Every type except the collections and user types that are not frozen."""


def find_position(name: str, shape: Shape) -> int:
    """Return the position of a column that is not in the key, from 1: by name, with collections last.

    Static and regular columns count apart.
    """
    peers = [other for other, column in shape.items() if column.role == shape[name].role]
    return sorted(peers, key=lambda one: (not _ONE_CELL.fullmatch(shape[one].type), one.encode())).index(name) + 1


def has_fix(version: str | None) -> bool:
    """Tell whether a version of Cassandra is known to have the fix. A snapshot or a vendor's build is not."""
    if not re.fullmatch(r"\d+\.\d+\.\d+", version or ""):
        return False
    numbers = tuple(map(int, str(version).split(".")))
    return (4, 1, 12) <= numbers < (4, 2) or numbers >= (5, 0, 9)


def list_nodes_at_risk(hosts: Collection[Any]) -> list[str]:
    """Return each of the driver's hosts that a late column can damage, with its version. A lone node is safe."""
    unfixed = [host for host in hosts if not has_fix(host.release_version)] if len(hosts) > 1 else []
    return sorted(f"{host.address} ({host.release_version or 'version unknown'})" for host in unfixed)


def adds_column(step: Step) -> bool:
    """Tell whether a step adds a column to a table that exists."""
    return _ADDITION.fullmatch(step.cql) is not None


def mark(steps: Iterable[Step], tables: Mapping[str, Any], hosts: Collection[Any]) -> list[Step]:
    """Return the steps, in which those that add a late column say so; `tables` is the driver's metadata, by name.

    A column counts at the position that it has when it is added: among the table's columns and those of earlier steps.
    """
    shapes: dict[str, Shape] = {}
    marked = []
    for step in steps:
        added = _ADDITION.fullmatch(step.cql)
        position = 0
        if added and added["table"] in tables:
            shape = shapes.setdefault(added["table"], shape_of_table(tables[added["table"]]))
            name = added["column"] if f'"{added["column"]}"' in step.cql else added["column"].lower()
            if name not in shape:
                shape[name] = Column(added["type"], "static" if added["static"] else "plain")
                position = find_position(name, shape)
        marked.append(_mark_as_late(step, position, hosts) if position > MAX_SAFE_POSITION else step)
    return marked


def _mark_as_late(step: Step, position: int, hosts: Collection[Any]) -> Step:
    why = f"{step.why}; it sorts to place {position}, so a read meanwhile can damage"
    if list_nodes_at_risk(hosts):
        return replace(step, why=f"{why} a node of this cluster (CASSANDRA-21216)", safety=Safety.STOPPED)
    return replace(step, why=f"{why} a cluster of several nodes without the fix of CASSANDRA-21216, but not this one")


def explain(steps: Iterable[Step], hosts: Collection[Any]) -> str | None:
    """Return which of the marked steps need stopped servers, why, and what to do; None if none does."""
    late = [step.what for step in steps if step.safety is Safety.STOPPED]
    if not late:
        return None
    return (
        f"While the store is in use, these steps can leave a node unable to start: {', '.join(late)}. These nodes are "
        f"not known to have the fix of CASSANDRA-21216: {', '.join(list_nodes_at_risk(hosts))}. If the column is your "
        "own, give it a name that sorts earlier, or put it into a new table. A shop that `setup` has installed on "
        "three machines has no other way. With `make run NODES=3`, stop it and any other server, and start it again: "
        "it adds the column before it serves. Other clusters have two ways. Upgrade Cassandra to "
        f"{_FIXED} on every node first. Or stop every server and whatever else reads the keyspace, and run "
        "`store-manager schema sync --servers-stopped`"
    )


def refuse(steps: Iterable[Step], hosts: Collection[Any], outcome: str) -> None:
    """Raise ServersMustStop if one of the marked steps needs stopped servers; the message begins with `outcome`."""
    if explanation := explain(steps, hosts):
        raise ServersMustStop(f"{outcome}. {explanation}")
