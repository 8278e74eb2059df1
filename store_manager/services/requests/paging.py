"""Pages of a listing: reads its keys in time order, then the rows of these keys, and leaves out what does not match."""

from __future__ import annotations

import base64
import binascii
import re
from dataclasses import dataclass
from datetime import date
from itertools import count
from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.database import context
from store_manager.errors import FieldError, RequestInvalid

if TYPE_CHECKING:
    from collections.abc import Callable
    from datetime import datetime
    from uuid import UUID


MAX_EXAMINED = 500
"""About how many keys are examined for one page. Where few rows match, the page is short and has a `next`.

Nobody is told that there is nothing before everything was examined, unless the request's time is nearly over.
"""

MAX_PORTION = 200
"""How many keys are read together."""

POSITION = re.compile(
    r"\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d\.\d{3}Z/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})?"
)
_DAY = re.compile(r"\d{4}-\d\d-\d\d")


@dataclass(frozen=True)
class Page[T]:
    """A page of a collection; `next` is the cursor of the next page, or None on the last one."""

    items: list[T]
    next: str | None


def encode_cursor(position: str) -> str:
    """Return an opaque cursor for a position in a listing."""
    return base64.urlsafe_b64encode(position.encode()).decode().rstrip("=")


def decode_cursor(cursor: str | None, pattern: re.Pattern[str] = POSITION) -> str | None:
    """Return the position that a cursor encodes, None for None. Raises `RequestInvalid` unless it matches `pattern`."""
    if cursor is None:
        return None
    try:
        position = base64.b64decode(cursor + "=" * (-len(cursor) % 4), altchars=b"-_", validate=True).decode("ascii")
    except binascii.Error, ValueError:
        position = ""
    if not pattern.fullmatch(position) or not _has_valid_day(position):
        problem = FieldError("cursor", "is not a valid cursor; use the `next` value of the previous page")
        raise RequestInvalid("The cursor is not valid.", [problem])
    return position


def _has_valid_day(position: str) -> bool:
    if not _DAY.match(position):  # such as the version of a stock
        return True
    try:
        date.fromisoformat(position[:10])
    except ValueError:
        return False
    return True


def read_page[T](
    walk: Callable[..., listing_rows.Walk],
    read_many: Callable[[list[UUID]], dict[UUID, T]],
    *,
    cursor: str | None,
    limit: int,
    keep: Callable[[T], bool],
    between: tuple[datetime, datetime] | None = None,
    oldest_first: bool = False,
    position_of: Callable[[T], str] | None = None,
) -> Page[T]:
    """Return a page of the rows in a listing that `keep` accepts, newest first or oldest first, as `walk` goes.

    `between` limits it to the rows that were created from one time on and before another (naive UTC). If a row may
    be listed several times, `position_of` says which of its entries counts.
    """
    after, before = map(listing_rows.time_of, between) if between else (listing_rows.BEFORE_ALL, listing_rows.AFTER_ALL)
    position, items, examined, allowed_s = decode_cursor(cursor), list[T](), 0, context.require_time()
    for number in count():
        if position is not None:
            after, before = (max(position, after), before) if oldest_first else (after, min(position, before))
        portion = min((limit - len(items)) * 4**number, MAX_PORTION)  # where few match, many are read together
        part = walk(after=after, before=before, limit=portion)
        found = read_many([entry.key for entry in part.entries])
        for entry in part.entries:
            row = found.get(entry.key)
            if row is not None and keep(row) and (position_of is None or position_of(row) == entry.position):
                items.append(row)
            if len(items) == limit:
                has_more = part.next is not None or entry is not part.entries[-1]
                return Page(items, encode_cursor(entry.position) if has_more else None)
        position, examined = part.next, examined + portion
        is_late = context.require_time() < allowed_s / 4
        if position is None or is_late or (items and examined >= MAX_EXAMINED):
            break
    return Page(items, None if position is None else encode_cursor(position))
