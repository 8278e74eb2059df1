"""What the list of changes says of a product or a user."""

from __future__ import annotations

from textwrap import shorten
from typing import TYPE_CHECKING, Any

from store_manager.dao import listings as listing_rows
from store_manager.models.changes import CHANGED, CREATED, Change
from store_manager.models.claims import ResourceState

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable
    from uuid import UUID

    from store_manager.models.base import UniqueModel

MAX_SHOWN = 80
"""How many characters of a value the list of changes shows."""


def describe(row: UniqueModel, row_id: UUID, *, kind: str, label: str | None, details: str | None) -> Change:
    """Return the entry for the last change of a row."""
    return Change(
        kind=kind,
        key=row_id,
        position=listing_rows.position_of(row_id, row.updated_at),
        action=_action_of(row),
        made_by=row.updated_by,
        label=label,
        details=details,
    )


def _action_of(row: UniqueModel) -> str:
    if row.state not in (ResourceState.DRAFT, ResourceState.ACTIVE):
        return str(row.state)
    return CREATED if row.updated_at == row.created_at else CHANGED


def compare(before: UniqueModel, after: UniqueModel, names: Iterable[str], *, secret: Collection[str]) -> str | None:
    """Return which of these columns differ, as in `price: 2.00 -> 2.50; cost`. The `secret` ones show no values."""
    differences = []
    for name in names:
        old = getattr(before, name)
        new = getattr(after, name)
        if old != new:
            differences.append(name if name in secret else f"{name}: {_shorten(old)} -> {_shorten(new)}")
    return "; ".join(differences) or None


def _shorten(value: Any) -> str:
    return "null" if value is None else shorten(str(value), MAX_SHOWN)
