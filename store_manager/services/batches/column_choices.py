"""Remembers which field a user has assigned to which column, for files with the same headers."""

from __future__ import annotations

import hashlib
import json
from typing import TYPE_CHECKING

from store_manager.dao import metadata

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence


def recall(headers: Sequence[str]) -> dict[int, str]:
    """Return the assigned field by column; an empty field leaves the column out."""
    return {int(column): field for column, field in json.loads(metadata.find(_name_of(headers)) or "{}").items()}


def remember(headers: Sequence[str], assigned: Mapping[int, str]) -> None:
    """Store the choices for these headers, in the place of earlier ones."""
    metadata.record(_name_of(headers), json.dumps(assigned))


def _name_of(headers: Sequence[str]) -> str:
    return "columns " + hashlib.sha256("\n".join(headers).rstrip().casefold().encode(errors="replace")).hexdigest()
