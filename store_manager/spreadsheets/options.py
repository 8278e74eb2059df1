"""What the reader is told beside the file: limits, the user's choices, and facts about the store."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, tzinfo
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from store_manager.models.products import Product

Check = Callable[[str, dict[str, Any]], Iterable[tuple[str, str]]]
"""Given a kind of batch and the values of a line, yields the name of each value that the batch refuses, and why."""


@dataclass(frozen=True)
class Limits:
    """How large a file may be. `elements` counts the XML of a workbook: one for an empty cell, two for most others."""

    rows: int
    file_bytes: int
    unpacked_bytes: int
    elements: int = 12_000_000


COMMAND_LIMITS = Limits(rows=200_000, file_bytes=100 << 20, unpacked_bytes=400 << 20)


@dataclass(frozen=True)
class Hints:
    """What the user says of a file. `named` gives the field of a column by its header, or by `@` and its letters."""

    kind: str | None = None
    encoding: str | None = None
    decimal_sign: str | None = None
    sheet: str | None = None
    named: Mapping[str, str] = field(default_factory=dict)
    replace_stock: bool = False
    negative_as_zero: bool = False
    counted_at: datetime | None = None


@dataclass(frozen=True)
class Target:
    """The store that a file is read for."""

    currency: str
    timezone: tzinfo = UTC
    prices_include_tax: bool | None = None
    """None if the store has no taxes."""
    tax_classes: Sequence[str] = ()
    untaxed_class: str | None = None
    recall: Callable[[list[str]], dict[int, str]] = lambda _headers: {}
    """Returns the fields that a user has assigned to these headers before, by column."""
    may: Callable[[str], bool] = lambda _operation: True
    """Tells whether the person who imports has this permission."""
    check: Check = lambda _batch, _values: ()
    find_unit: Callable[[dict[str, str]], str | None] = lambda _name: None
    """Returns the unit of the product with this `sku` or `barcode`; None if it is sold in pieces, or unknown."""
    find_product: Callable[[str], Product | None] = lambda _sku: None
