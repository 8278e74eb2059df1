"""Splits many keys into a few for each statement, so that no coordinator has to collect too many rows."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Iterator


def split[KeyT: "Hashable"](keys: Iterable[KeyT], size: int) -> Iterator[list[KeyT]]:
    """Yield the distinct keys in lists of at most `size`, in their order."""
    distinct = iter(dict.fromkeys(keys))
    while part := list(islice(distinct, size)):
        yield part
