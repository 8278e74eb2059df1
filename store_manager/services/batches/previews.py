"""Keeps a line from replacing a value that its preview did not show.

A line may carry the `before` of its preview as `expected`. It is compared with the plan, and the write is conditioned
on the plan. So no change of a colleague between the preview and the write is lost.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.errors import VersionStale
from store_manager.models.batches import ARRIVALS, CUSTOMERS, PRICES, PRODUCTS, SUPPLIERS

if TYPE_CHECKING:
    from store_manager.services.batches.lines import Line

EXPECTED = "expected"
"""The field of a line that has what its preview saw: values by name, or None if the preview found nothing."""

COMPARED_KINDS = (PRODUCTS, PRICES, CUSTOMERS, SUPPLIERS, ARRIVALS)
"""The batches whose lines take that field."""

HIDDEN = object()
"""Stands for a value that the caller may not see. It matches any."""


def require_as_previewed(line: Line) -> None:
    """Raise `VersionStale` if a planned line would replace other values than its preview saw, or create what it saw.

    Call it before the stock is planned: every sale changes that.
    """
    if not line.was_previewed:
        return
    if line.before is None:
        if line.expected is not None:
            raise VersionStale("Somebody has removed this since the preview; nothing was changed.")
        return
    seen = line.expected or {}
    if names := [name for name, value in line.before.items() if name not in seen or not _is_same(value, seen[name])]:
        what = "created this" if line.expected is None else f"changed {', '.join(names)}"
        raise VersionStale(f"Somebody has {what} since the preview; nothing was changed.")


def _is_same(stored: Any, seen: Any) -> bool:
    """Compare a value with one that may have been through JSON."""
    if isinstance(stored, dict) and isinstance(seen, dict):
        return stored.keys() == seen.keys() and all(_is_same(value, seen[key]) for key, value in stored.items())
    with suppress(ArithmeticError, ValueError):
        if isinstance(stored, Decimal) and isinstance(seen, str):
            return stored == Decimal(seen)
        if isinstance(stored, datetime) and isinstance(seen, str):
            return stored.replace(tzinfo=UTC) == datetime.fromisoformat(seen)
    return seen is HIDDEN or bool(stored == seen)
