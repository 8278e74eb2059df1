"""Copies dataclasses quickly. `dataclasses.replace` sets each field of a frozen one by a call of its own."""

from __future__ import annotations

import dataclasses
from typing import TYPE_CHECKING, Any

__all__ = ["replace"]


def _replace(record: Any, /, **changes: Any) -> Any:
    """Do as `dataclasses.replace`. It does not fit a class with slots."""
    values = vars(record) | changes
    if values.keys() != record.__dataclass_fields__.keys():  # an unknown name, or a cached property
        return dataclasses.replace(record, **changes)
    copy = object.__new__(type(record))
    object.__setattr__(copy, "__dict__", values)
    if hasattr(copy, "__post_init__"):
        copy.__post_init__()
    return copy


if TYPE_CHECKING:
    from dataclasses import replace  # mypy checks the names and types of the changes only for this function
else:
    replace = _replace
