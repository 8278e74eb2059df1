"""Keeps search working while servers of version 0.1.0, which know only the table `words`, run beside this one.

From the migration until the operator finishes the upgrade, this version also writes `words`. A background job polls
the list of changes, and adds to the new index what those servers wrote. A new store does neither.
"""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any

from store_manager import clocks
from store_manager.dao import indexes as index_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import words as word_rows
from store_manager.dao.caches import StoreCache
from store_manager.services.indexes import change_log
from store_manager.services.indexes.search import LENGTHS
from store_manager.services.text import normalization
from store_manager.services.text.words import UNSPACED

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.indexes import IndexRow
    from store_manager.services.indexes.search import Search

COPIED_UNTIL, FINISHED = metadata_rows.UPGRADE_BEGUN, metadata_rows.UPGRADE_FINISHED
"""The names of two metadata entries. They are separate, so that a late write of the first can't reopen the upgrade."""

INTERVAL_S = 5.0
PAGE_SIZE = 200

_RUN = re.compile(r"[^\W_]+")
_PART = re.compile(rf"\d+|(?=\w)[{UNSPACED}]|[^\W\d_{UNSPACED}]+")

_upgrading = StoreCache(bool)
_searches: list[Search[Any]] = []
_copied = StoreCache(set[str])
"""The recent changes that this process has checked."""


def keep_for(search: Search[Any]) -> None:
    """Declare the former index of products or users."""

    def rows_of(row: Any) -> list[IndexRow]:
        if not _upgrading.value:
            return []
        return word_rows.former_rows_of(
            search.kind, *search.indexed.position_of(row), set(_beginnings_of(search.kind, row))
        )

    search.indexed.index(word_rows.FORMER_TABLE, rows_of, is_exact=False)
    _searches.append(search)


def _beginnings_of(kind: str, row: Any) -> Iterator[str]:
    """Yield exactly what version 0.1.0 writes, so that each release removes the rows of the other."""
    found = []
    if kind == "product":
        given = [row.sku, row.name, row.category, row.barcode]
        exact = [
            normalization.normalize_code(row.sku or ""),
            normalization.normalize_code(row.name or ""),
            normalization.normalize_barcode(row.barcode or ""),
        ]
    else:
        given, exact = [row.name, row.email, row.phone], [normalization.clean_email(row.email or "").casefold()]
        digits = "".join(_RUN.findall(normalization.fold(row.phone or "")))
        found += [digits, *(digits[-length:] for length in (4, 7, 9, 10))]
        found += [f"0{digits[-9:]}"] if (row.phone or "").strip().startswith("+") else []
    for typed in normalization.fold(" ".join(filter(None, given))).split():
        found += [*_PART.findall(typed), *_RUN.findall(typed), "".join(_RUN.findall(typed))]
    yield from (word[:length] for word in found for length in LENGTHS if length <= len(word))
    yield from (f"{value}\n" for value in exact if value)


def read_state() -> datetime | None:
    """Learn whether an upgrade is open. If so, return until when (naive UTC) the changes of 0.1.0 are copied."""
    copied_until = metadata_rows.find(COPIED_UNTIL)
    if copied_until is None or metadata_rows.find(FINISHED):
        _upgrading.value = False
        return None
    _upgrading.value = True
    return datetime.fromisoformat(copied_until)


def catch_up() -> None:
    """Add what 0.1.0 has written to the new index. After a crash, the next call repeats the same changes."""
    copied_until, now, seen = read_state(), clocks.now(), set[str]()
    if copied_until is None:
        return
    since = copied_until - timedelta(seconds=index_rows.SETTLED_S)  # a change may be listed late
    for search in _searches:
        indexed, cursor = search.indexed, None
        while True:
            page = change_log.find_page(kind=search.kind.upper(), since=since, cursor=cursor, limit=PAGE_SIZE)
            found = indexed.find_many(change.key for change in page.items if change.position not in _copied.value)
            missing = index_rows.find_missing(
                row for one in found.values() for row in indexed.rows_of(one, word_rows.TABLE)
            )
            for key in {row.key for row in missing}:
                indexed.add(found[key], word_rows.TABLE)
            seen.update(change.position for change in page.items)
            if (cursor := page.next) is None:
                break
    _copied.value = seen
    metadata_rows.record(COPIED_UNTIL, now.isoformat())


def finish() -> None:
    """Stop writing the former index, and empty it. No server of 0.1.0 may run any more. Idempotent."""
    metadata_rows.record(FINISHED, clocks.now().isoformat())
    _upgrading.value = False
    for search in _searches:
        word_rows.clear_former(search.kind)
