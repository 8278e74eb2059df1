"""Reads the intents since a moment. They tell a backup what may have changed."""

from __future__ import annotations

from datetime import timedelta
from itertools import product
from typing import TYPE_CHECKING, Any

from store_manager import clocks
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import date, datetime

    from store_manager.dao.table_copies import RowCopy, TableCopier


def list_days_since(moment: datetime) -> list[date]:
    """Return the days in which rows may have been written since then, also by a server whose clock is ahead."""
    first, last = moment.date(), (clocks.now() + timedelta(hours=1)).date()
    return [first + timedelta(days=number) for number in range((last - first).days + 1)]


def read(
    copier: TableCopier, scopes: Iterable[str], since: datetime
) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
    """Yield the intents of these scopes since a moment, by partition."""
    keys = product(scopes, list_days_since(since), range(intent_rows.INTENTS.shards))
    return parallel.read_each(lambda key: list(copier.read(key, start=listing_rows.time_of(since))), keys)
