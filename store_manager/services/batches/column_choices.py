"""Remembers what users have said about a file, for files with the same headers.

A confirmation holds for one kind of file. A column that was assigned without one holds for any kind.
"""

from __future__ import annotations

import hashlib
import json
from typing import TYPE_CHECKING

from store_manager.dao import confirmed_layouts as confirmed_layout_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.models.imports import ConfirmedLayout

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence


def recall(headers: Sequence[str]) -> dict[int, str]:
    """Return the assigned field by column; an empty field leaves the column out."""
    return _find(headers) or {}


def remember(headers: Sequence[str], assigned: Mapping[int, str]) -> None:
    """Store the choices for these headers, in the place of earlier ones."""
    metadata_rows.record(_name_of(headers), json.dumps(assigned))


def recall_codes(headers: Sequence[str], supplier: str) -> dict[int, str] | None:
    """Return the columns of codes that were assigned for a supplier, or for none; None if nothing is recorded."""
    return _find(_with_supplier(headers, supplier))


def remember_codes(headers: Sequence[str], supplier: str, codes: Mapping[int, str]) -> None:
    """Store whose codes these columns have in a supplier's files. It will not hold for files that name no supplier."""
    if supplier and recall_codes(headers, "") is None:
        remember(_with_supplier(headers, ""), {})
    remember(_with_supplier(headers, supplier), codes)


def find_confirmed(headers: Sequence[str]) -> dict[str, dict[int, str]]:
    """Return the assigned fields of each kind that was confirmed for these headers."""
    return {one.kind: dict(one.assigned or {}) for one in confirmed_layout_rows.list_for(_digest_of(headers))}


def confirm(headers: Sequence[str], kind: str, assigned: Mapping[int, str]) -> None:
    """Store that a file with these headers is of this kind, with these choices."""
    confirmed_layout_rows.save(ConfirmedLayout(headers_digest=_digest_of(headers), kind=kind, assigned=dict(assigned)))


def _find(headers: Sequence[str]) -> dict[int, str] | None:
    stored = metadata_rows.find(_name_of(headers))
    return {int(column): field for column, field in json.loads(stored).items()} if stored else None


def _with_supplier(headers: Sequence[str], supplier: str) -> list[str]:
    return [f"codes of {supplier}", *headers]


def _name_of(headers: Sequence[str]) -> str:
    return f"columns {_digest_of(headers)}"


def _digest_of(headers: Sequence[str]) -> str:
    return hashlib.sha256("\n".join(headers).rstrip().casefold().encode(errors="replace")).hexdigest()
