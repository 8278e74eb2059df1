"""Adds the cash movements and closings of tills to the list of changes. Each can be added again, without effect."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.changes import CLOSED, TILL
from store_manager.services.common import till_notes
from store_manager.services.indexes import change_log

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.models.tills import Posting, Shift


def add_movement(moved: Posting) -> None:
    """List a float, or other cash that was put in or taken out."""
    till_notes.add(moved)
    values = {"made_by": moved.made_by, "label": moved.till, "details": _describe(note=moved.note)}
    change_log.add_money(TILL, moved.change_id, moved.at, moved.kind, amount=moved.amount, **values)


def add_closing(shift: Shift, expected: Decimal) -> None:
    """List the closing of a shift, with the difference of its count."""
    till_notes.add(shift)
    details = _describe(expected=expected, counted=shift.counted, left_in_drawer=shift.left_in_drawer, note=shift.note)
    values = {"made_by": shift.closed_by, "label": shift.till, "details": details}
    change_log.add_money(TILL, shift.change_id, shift.closed_at, CLOSED, amount=shift.counted - expected, **values)


def _describe(**values: object) -> str | None:
    return "; ".join(f"{name}: {value}" for name, value in values.items() if value is not None) or None
