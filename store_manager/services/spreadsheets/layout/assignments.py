"""Finds the columns to which the user has given a field, now or for an earlier file with these headers."""

from __future__ import annotations

import re
from dataclasses import replace
from types import MappingProxyType
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout.names import letter_of

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.layout.headers import HeaderRow


def assign(layout: Layout, named: Mapping[str, str], earlier: Mapping[int, str]) -> Layout:
    """Return the layout with the user's choices. `named` gives fields by header, and `earlier` by column.

    An earlier choice holds, unless the user now names its column or its field. An empty field leaves a column out.
    Raises Fault if a name fits no column, or gives a field to several.
    """
    chosen = _find_chosen(layout.header, named)
    chosen_fields = set(chosen.values()) - {""}
    recalled = {
        column: field for column, field in earlier.items() if column not in chosen and field not in chosen_fields
    }
    if recalled:
        layout = layout.with_notes(Fault("remembered", columns=layout.header.describe(*recalled)))
    return replace(layout, assigned=MappingProxyType(recalled | chosen))


def _find_chosen(header: HeaderRow, named: Mapping[str, str]) -> dict[int, str]:
    """Return the field of each column that the user names now. Raises Fault."""
    chosen: dict[int, str] = {}
    for name, field in named.items():
        columns = _find_columns_called(header, name)
        if not columns:
            raise Fault("no_such_column", name=name)
        if len(columns) > 1 and field:
            raise Fault("same_column", columns=header.describe(*columns), field=field)
        chosen |= dict.fromkeys(columns, field)
    return chosen


def _find_columns_called(header: HeaderRow, name: str) -> list[int]:
    """Return the columns that a name fits best.

    The header `Price (EUR)` in column B is fitted best by `Price (EUR)` and `@B`, then by `price eur`, then by `price`.
    """
    headers = list(enumerate(header.names))
    if exact := [column for column, text in headers if name in (text, f"@{letter_of(column)}")]:
        return exact
    folded = fold_name(name)
    if alike := [column for column, text in headers if fold_name(text) == folded]:
        return alike
    return [column for column, text in headers if fold_name(_cut_at_bracket(text)) == folded]


def _cut_at_bracket(text: str) -> str:
    return re.split(r"[(\[]", text)[0]
