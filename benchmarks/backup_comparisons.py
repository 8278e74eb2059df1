"""Compares a chain of increments with one full backup of the same quiet moment, table by table."""

from __future__ import annotations

from collections import defaultdict
from typing import Any

import orjson

from store_manager import clocks
from store_manager.maintenance.backups import files, tables

NOT_COMPARED = tables.SUMS | {"store_facts"}
"""A restore has the sums made again, and each backup records itself among the facts."""

EXPIRING_S = 60

Rows = dict[bytes, dict[str, Any]]


def read_rows(backup: files.Source) -> dict[str, Rows]:
    """Return the rows that a restore would leave, by table and primary key."""
    copiers = tables.list_copiers()
    found: defaultdict[str, Rows] = defaultdict(dict)
    copies = [(table, row) for table, rows in files.read(backup, files.verify(backup)) for row in rows]
    for table, (values, _, expires_s) in copies:
        if not expires_s or expires_s > clocks.system_time().timestamp() + EXPIRING_S:
            key = orjson.dumps([values.get(name) for name in copiers[table].key_names])
            found[table][key] = {"twice": values} if key in found[table] else values
    return found


def compare(merged: files.Source, full: files.Source) -> dict[str, list[str]]:
    """Return the rows that differ, by table."""
    ours, theirs = read_rows(merged), read_rows(full)
    differences = {
        table: [
            f"{ours[table].get(key)} instead of {theirs[table].get(key)}"
            for key in ours[table].keys() | theirs[table].keys()
            if ours[table].get(key) != theirs[table].get(key)
        ]
        for table in (ours.keys() | theirs.keys()) - NOT_COMPARED
    }
    return {table: rows for table, rows in differences.items() if rows}
