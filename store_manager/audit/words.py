"""Audit of the index of words: each product and user against its words, and each row against what it names."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, TypeAlias
from uuid import UUID

from store_manager.audit.findings import Check, Code, Finding, GracePeriod, inspect_unchanged
from store_manager.dao import scans, words
from store_manager.dao.words import WordRow
from store_manager.models import Product
from store_manager.models.claims import ACTIVE
from store_manager.services.common import clocks
from store_manager.services.indexes.search import INDEXES, Index, beginnings_of

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage

MAX_REMEMBERED = 50_000
"""Of how many things the words are kept in memory: each has many rows in the index, far from each other."""

_Named: TypeAlias = "tuple[str, UUID | None]"
_Words: TypeAlias = "tuple[words.Indexed | None, list[str]]"


def _name(kind: str, key: UUID | None) -> str:
    return f"words of {kind} {key}"  # without the words: they may be the name of a deleted user


class MissingWordCheck(Check[Any, UUID]):
    """Checks that every product, or every user, is found by all of its words."""

    def __init__(self, grace: GracePeriod, index: Index[Any]) -> None:
        super().__init__(grace)
        self.name = f"words of {index.kind}s"
        self._index = index

    def pages(self) -> Iterator[ScanPage[Any]]:
        """Yield the rows, in any state."""
        return scans.scan_products() if self._index.model is Product else scans.scan_users()

    def select_suspects(self, items: list[Any]) -> Iterator[UUID]:
        """Return the rows that lack a word."""
        yield from (thing.key for thing in self._find_missing(items))

    def _find_missing(self, rows: list[Any]) -> dict[words.Indexed, list[str]]:
        # Nothing is in flight here: words are added before their row becomes active or changes.
        complete = [row for row in rows if row.state == ACTIVE and None not in (row.created_at, row.updated_at)]
        return words.find_missing({self._index.place_of(row): self._index.entries_of(row) for row in complete})

    def inspect(self, key: UUID) -> list[Finding]:
        """Return a finding if the index lacks a word."""
        return inspect_unchanged(
            partial(self._index.rows.find, key, serial=True), lambda row: row.version, lambda row: self._judge(key, row)
        )

    def _judge(self, key: UUID, row: Any) -> list[Finding]:
        if not self._find_missing([row]):
            return []
        text = "The index lacks some of its words, so searches miss it"
        repair = partial(self._index.add, row, as_of=clocks.now())
        return [Finding(Code.WORD_MISSING, text, _name(self._index.kind, key), repair=repair)]


class WordCheck(Check[WordRow, WordRow]):
    """Checks every row of the index."""

    name = "words"

    def __init__(self, grace: GracePeriod) -> None:
        super().__init__(grace)
        self._indexes = {index.kind: index for index in INDEXES}
        self._remembered: dict[_Named, _Words] = {}

    def pages(self) -> Iterator[ScanPage[WordRow]]:
        """Yield the rows."""
        return scans.scan_words()

    def select_suspects(self, items: list[WordRow]) -> Iterator[WordRow]:
        """Return the rows whose thing has no such word."""
        if len(self._remembered) > MAX_REMEMBERED:
            self._remembered = {}
        remembered = self._remembered  # other threads may begin a new one
        for kind, index in self._indexes.items():
            new = {row.key for row in items if row.kind == kind and row.key and (kind, row.key) not in remembered}
            found = index.rows.find_many(new)
            remembered.update({(kind, key): _words_of(index, found.get(key)) for key in new})
        for row in items:
            if not _belongs(row, remembered.get((row.kind, row.key))):
                yield row

    def inspect(self, key: WordRow) -> list[Finding]:
        """Return a finding if the thing of a row has no such word."""
        written_at, index = words.find_time(key), self._indexes.get(key.kind)
        thing = index.rows.find(key.key, serial=True) if index and key.key else None
        if written_at is None or (index and _belongs(key, _words_of(index, thing))):
            return []
        return [
            Finding(
                Code.WORD_DEAD,
                "A row of the index names what does not exist, has ended, or no longer has the word",
                _name(key.kind, key.key),
                self.grace.judge_severity(written_at),
                repair=partial(words.delete_row, key, written_before=self.grace.start()),
            )
        ]


def _words_of(index: Index[Any], thing: Any) -> _Words:
    """Return where the index has to name a thing, and the words that it has."""
    if thing is None or thing.created_at is None:
        return None, []
    return index.place_of(thing), index.words_of(thing)


def _belongs(row: WordRow, expected: _Words | None) -> bool:
    place, of_thing = expected or (None, [])
    return (
        place is not None
        and (row.shard, row.position) == (place.shard, place.position)
        and any(row.beginning in beginnings_of(word) for word in of_thing)
    )
