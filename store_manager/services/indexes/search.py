"""Search: finds products and users by the beginnings of their words, newest first.

The index names the things for each beginning of a word. A row is written before the change that makes it true, and
removed after the change that makes it false. So nothing is ever missing, and a reader checks each thing itself.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass
from datetime import date
from functools import cache, partial
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeAlias, TypeVar

from store_manager.dao import products, users, words
from store_manager.errors import DatabaseUnavailable, FieldError, OutcomeUnknown, RequestInvalid
from store_manager.models import Product, User
from store_manager.models.base import StoreModel
from store_manager.models.claims import ACTIVE, DRAFT
from store_manager.services.common import parallel
from store_manager.services.common.pages import POSITION, Page, decode_cursor, encode_cursor
from store_manager.services.common.texts import (
    identity_of,
    identity_of_barcode,
    identity_of_email,
    readings_of,
    readings_of_person,
    readings_of_product,
    words_of,
    words_of_phone,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping
    from datetime import datetime
    from uuid import UUID

RowT = TypeVar("RowT", bound=StoreModel)
_Walk: TypeAlias = "Callable[..., words.Walk]"
"""`words.walk` for one kind of things, which remembers what it has read."""

LENGTHS = (*range(1, 14), *range(16, 65, 4))
"""How many letters the beginnings in the index have: any number up to that of a barcode, then every fourth."""

WHOLE = "\n"
"""Ends a SKU or e-mail address that is in the index as a whole; no word and no identity contains it."""

MAX_COMPARED = 3
"""How many words of a search are looked up, the longest first; the others are looked for in the things themselves."""

FIRST_COMPARED = 500
MAX_READ = 4_000
"""How many things of each word are read at first, and at most, by one statement to find those that have them all."""

MAX_CHECKED = 100
"""Up to how many things are read themselves, where comparing them with a frequent word would take longer."""

READ_TOGETHER = 50
"""How many things are read by one statement where some may not fit."""

MAX_EXAMINED = 500
"""About how many things one page reads once it has any."""

NEWEST = date.max.isoformat()
"""A position before all others."""

_CURSOR = re.compile(rf"{POSITION.pattern}/\d")
"""A position, and by which reading of the typed text it was found."""


class Rows(Protocol[RowT]):
    """The functions that the DAO of products, or of users, offers."""

    def find(self, key: UUID, /, *, serial: bool = False) -> RowT | None:
        """Return a row in any state, or None."""

    def find_many(self, keys: Iterable[UUID], /) -> dict[UUID, RowT]:
        """Return those that exist, in any state, by id."""

    def insert(self, row: RowT, /) -> bool:
        """Write a new row; return whether the row under this id is the new one."""

    def change(self, row: RowT, values: dict[str, Any], /) -> bool:
        """Change a row if it still has the version that was read; return whether it had."""


class Index(Generic[RowT]):
    """The words of the rows of one table.

    `fields` are the columns that are searched, each with the function that returns its words. `codes` are those whose
    whole value finds its owner first, each with the function by which two values are compared: `Vase 1` finds that
    product before `Vase 12` and the many others that begin so. `read` returns the ways to understand what somebody
    types.
    """

    def __init__(
        self,
        kind: str,
        model: type[RowT],
        rows: Rows[RowT],
        *,
        fields: Mapping[str, Callable[[str], list[str]]],
        codes: Mapping[str, Callable[[str], str]],
        read: Callable[[str], list[list[str]]] = readings_of,
    ) -> None:
        self.kind, self.model, self.rows = kind, model, rows
        self._fields, self._codes, self._read_typed = fields, codes, read
        self._id_column = str(model._pk_name)  # noqa: SLF001 - cqlengine has no public way

    def entries_of(self, row: RowT) -> set[str]:
        """Return the beginnings by which the index has to name a row."""
        return {beginning for word in self.words_of(row) for beginning in beginnings_of(word)}

    def words_of(self, row: RowT) -> list[str]:
        """Return the words by which a row is found, and its codes: none, once it has ended."""
        if row.state not in (DRAFT, ACTIVE):  # a draft is listed before it becomes active
            return []
        given = {name: value for name in self._fields if (value := getattr(row, name, None))}
        found = [word for name, value in given.items() for word in self._fields[name](value)]
        return found + [compared(given[name]) + WHOLE for name, compared in self._codes.items() if name in given]

    def place_of(self, row: RowT) -> words.Indexed:
        """Return where the index has the words of a row."""
        return words.Indexed(self.kind, getattr(row, self._id_column), row.created_at)

    def add(self, row: RowT, *, as_of: datetime | None = None) -> None:
        """Add all words of a row, as of its last change or of a later time. Idempotent."""
        words.add(self.place_of(row), self.entries_of(row), as_of=as_of or row.updated_at)

    def change(self, row: RowT, values: dict[str, Any]) -> bool:
        """Change a row, and its words, if it still has the version that was read; return whether it had.

        `values` must have a new `updated_at`: what is added and removed here counts as of that time.
        """
        at = values["updated_at"]
        changed = type(row)(**(vars(row) | values))
        before, after = self.entries_of(row), self.entries_of(changed)
        words.add(self.place_of(row), after - before, as_of=at)
        if not self.rows.change(row, values):
            return False
        with suppress(DatabaseUnavailable, OutcomeUnknown):  # readers skip what is left, and the audit removes it
            words.remove(self.place_of(row), before - after, as_of=at)
        return True

    def find_page(
        self, typed: str, *, cursor: str | None, limit: int, keep: Callable[[RowT], bool], narrowed_by: str = ""
    ) -> Page[RowT]:
        """Return a page of the rows with all typed words that `keep` accepts: whole codes first, then the newest.

        `narrowed_by` is a text whose words every row has that `keep` accepts. Raises `RequestInvalid` if nothing typed
        is a letter or a digit.
        """
        codes = [[code] for code in dict.fromkeys(compared(typed) + WHOLE for compared in self._codes.values())]
        readings = codes + self._read_typed(typed)
        if readings == codes:
            message = "must contain a letter or a digit"
            raise RequestInvalid("There is nothing to search for.", [FieldError("search", message)])
        position, _, number_text = (decode_cursor(cursor, _CURSOR) or f"{NEWEST}/0").rpartition("/")
        number, rows = min(int(number_text), len(readings) - 1), list[RowT]()
        walk = cache(partial(words.walk, self.kind))  # readings have words in common
        while True:
            found, until = self._find(
                readings[number],
                walk,
                before=position,
                limit=limit - len(rows),
                keep=keep,
                shown=codes[:number],
                narrowed_by=narrowed_by,
            )
            rows += found
            if until is not None:
                return Page(rows, encode_cursor(f"{until}/{number}"))
            # A looser reading counts only where no page of a stricter one has anything.
            if number >= len(codes) and (rows or cursor or number == len(readings) - 1):
                return Page(rows, None)
            position, number = NEWEST, number + 1
            if len(rows) == limit:
                return Page(rows, encode_cursor(f"{position}/{number}"))

    def _find(
        self,
        reading: list[str],
        walk: _Walk,
        *,
        before: str,
        limit: int,
        keep: Callable[[RowT], bool],
        shown: list[list[str]],
        narrowed_by: str,
    ) -> tuple[list[RowT], str | None]:
        """Return up to `limit` rows that fit a reading, and the position to go on from, None at the end.

        Rows that fit a reading of `shown` are left out: they stand on an earlier page, or earlier on this one.
        """
        typed = sorted([*reading, *words_of(narrowed_by)[-1:]], key=len, reverse=True)
        beginnings = list(dict.fromkeys(beginnings_of(word)[-1] for word in typed))[:MAX_COMPARED]
        rows, examined = list[RowT](), 0
        while True:
            common = _find_common(walk, beginnings, before=before, wanted=limit - len(rows) + 1)
            for position, row in self._read(common.positions, limit - len(rows)):
                if row is not None and keep(row):
                    of_row = self.words_of(row)
                    if _has_all(of_row, reading) and not any(_has_all(of_row, other) for other in shown):
                        rows.append(row)
                if len(rows) == limit:
                    is_end = common.until is None and position == common.positions[-1]
                    return rows, None if is_end else position
            examined += len(common.positions)
            if common.until is None or (rows and examined >= MAX_EXAMINED):
                return rows, common.until
            before = common.until

    def _read(self, positions: list[str], wanted: int) -> Iterator[tuple[str, RowT | None]]:
        """Yield each position with its row, if that exists; at first, only as many are read as are wanted."""
        start, size = 0, wanted
        while start < len(positions):
            some = positions[start : start + size]
            found = self.rows.find_many(map(words.key_at, some))
            yield from ((position, found.get(words.key_at(position))) for position in some)
            start, size = start + size, max(wanted, READ_TOGETHER)


def _has_all(of_row: list[str], typed: list[str]) -> bool:
    return all(any(word.startswith(one) for word in of_row) for one in typed)


def beginnings_of(word: str) -> list[str]:
    """Return the beginnings of a word that the index has, the longest last."""
    return [word] if word.endswith(WHOLE) else [word[:length] for length in LENGTHS if length <= len(word)]


@dataclass
class _Read:
    """What is read of one beginning: all of its positions down to `until`, or all of them."""

    positions: set[str]
    until: str | None

    def may_have(self, position: str) -> bool:
        """Tell whether a position is among them, or may be among those that are not read yet."""
        return position in self.positions or (self.until is not None and position < self.until)


def _find_common(walk: _Walk, beginnings: list[str], *, before: str, wanted: int) -> words.Walk:
    """Return the newest positions that all beginnings have, at least `wanted` unless there are fewer.

    Where one beginning has few, it returns all of them that the others may have.
    """
    size = wanted if len(beginnings) == 1 else max(wanted, FIRST_COMPARED)
    newest: tuple[words.Walk, ...] = parallel.run(
        *(partial(walk, one, before=before, wanted=size) for one in beginnings)
    )
    if len(newest) == 1:
        return newest[0]
    read = {name: _Read(set(one.positions), one.until) for name, one in zip(beginnings, newest, strict=True)}
    while True:
        known_until = max((one.until for one in read.values() if one.until is not None), default=None)
        common = set.intersection(*(one.positions for one in read.values()))
        known = [position for position in common if known_until is None or position >= known_until]
        if known_until is None or len(known) >= wanted:
            return words.Walk(sorted(known, reverse=True), known_until)
        rarest = min((one.positions for one in read.values() if one.until is None), key=len, default=None)
        if rarest is not None and len(rarest) <= MAX_CHECKED:
            possible = [position for position in rarest if all(one.may_have(position) for one in read.values())]
            return words.Walk(sorted(possible, reverse=True), None)
        size = min(4 * size, MAX_READ)
        for beginning, one in read.items():
            if one.until == known_until:
                more = walk(beginning, before=known_until, wanted=size)
                one.positions.update(more.positions)
                one.until = more.until


def _compared_as_barcode(typed: str) -> str:
    """Return the identity of a barcode, and that of a SKU for what can't be one: it needs no search of its own."""
    barcode = identity_of_barcode(typed)
    return barcode if barcode.isdecimal() else identity_of(typed)


PRODUCT_INDEX = Index(
    "product",
    Product,
    products,
    fields={"sku": words_of, "name": words_of, "category": words_of, "barcode": words_of},
    codes={"sku": identity_of, "name": identity_of, "barcode": _compared_as_barcode},
    read=readings_of_product,
)
USER_INDEX = Index(
    "user",
    User,
    users,
    fields={"name": words_of, "email": words_of, "phone": words_of_phone},
    codes={"email": identity_of_email},
    read=readings_of_person,
)

INDEXES: tuple[Index[Any], ...] = (PRODUCT_INDEX, USER_INDEX)


def find_users(typed: str, limit: int) -> list[User]:
    """Return the users that this text finds, at most `limit`, newest first. Raises `RequestInvalid` as `find_page`."""
    found, cursor = list[User](), None
    while True:  # a page may be short although more follow
        page = USER_INDEX.find_page(
            typed, cursor=cursor, limit=limit - len(found), keep=lambda user: bool(user.state == ACTIVE)
        )
        found += page.items
        cursor = page.next
        if cursor is None or len(found) == limit:
            return found
