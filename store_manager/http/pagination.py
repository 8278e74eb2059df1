"""The parameters and the representation that all lists share."""

from __future__ import annotations

from copy import copy
from typing import Any

from flask_restx import fields as restx

from store_manager.http.fields import ColumnField, TextField, WholeField
from store_manager.http.representations import Fields, Query, Representation
from store_manager.services.text import normalization

MAX_ENTRIES = 100
DEFAULT_ENTRIES = 20

NEXT = "next"
"""The field with the cursor of the next page."""
PROGRESS = "progress"


def limit_field(entries: str = "entries on a page; a page can have fewer without being the last") -> Fields:
    """Return the parameter for the maximum number of entries."""
    description = f"Maximum number of {entries}"
    limits = {"minimum": 1, "maximum": MAX_ENTRIES}
    return {
        "limit": WholeField(description=description, limits=limits, default=DEFAULT_ENTRIES, example=DEFAULT_ENTRIES)
    }


def search_field(searched: str) -> TextField:
    """Return the parameter of a search in these fields."""
    description = (
        f"Beginnings of words in the {searched}, in any order; capitals, accents and punctuation make no difference"
    )
    return TextField(description=description, limits={"minLength": 1, "maxLength": 100})


class CommaList(ColumnField):
    """A query parameter with several values, which are separated by commas."""

    def __init__(self, item: ColumnField, description: str) -> None:
        super().__init__(description=description, limits={"minLength": 1})
        self._item = item

    def convert(self, given: Any) -> list[Any]:
        """Return the values, without spaces around them."""
        texts = list(filter(None, map(normalization.trim, given.split(","))))
        if not 1 <= len(texts) <= MAX_ENTRIES:
            raise ValueError(f"must have 1 to {MAX_ENTRIES} values, separated by commas")
        return [self._item.read(text) for text in texts]


def named_entries(item: ColumnField, what: str) -> CommaList:
    """Return the parameter that limits a list to the entries which it names."""
    return CommaList(
        item, f"Up to {MAX_ENTRIES} {what}, separated by commas. All that are found come on one page, in this order"
    )


def page_query(name: str, filters: Fields | None = None, *, last: tuple[str, ...] = ()) -> Query:
    """Return the query of a list: `limit`, `cursor` and these filters. `Query` explains `last`."""
    cursor = TextField(description="The `next` value of the previous page", limits={"minLength": 1, "maxLength": 500})
    return Query(name, {**limit_field(), "cursor": cursor, **(filters or {})}, last=last)


def page_of(
    name: str, collection: str, entry: Representation, *, lines: str | None = None, totals: Fields | None = None
) -> Representation:
    """Return the representation of a page, with its entries under the name `collection`.

    In a table, an entry has a row for each item of its list `lines`, if it has one. `totals` are further fields of
    the page. A table leaves them out, because it joins several pages and would repeat them.
    """
    totals = {key: copy(field) for key, field in (totals or {}).items()}
    for field in totals.values():
        field.is_in_tables = False
    return Representation(
        name,
        {
            collection: restx.List(
                restx.Nested(entry.model), attribute="items", required=True, description="The entries of this page"
            ),
            **totals,
            NEXT: TextField(
                description="The cursor of the next page; null on the last page", required=True, nullable=True
            ),
        },
        rows=(collection, lines) if lines else (collection,),
    )
