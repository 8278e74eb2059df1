"""Lists and reports as tables in CSV, made from the same representations as the JSON.

Text that a spreadsheet program would change is written as `store_manager.services.spreadsheets.formats.escapes` says.
"""

from __future__ import annotations

import csv
import io
import sys
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

from flask import Response, request
from werkzeug.datastructures import MIMEAccept

from store_manager.database import context
from store_manager.http.column_types import MapField
from store_manager.http.fields import MoneyField, TextField
from store_manager.http.pagination import MAX_ENTRIES, NEXT, PROGRESS
from store_manager.services.spreadsheets.formats.escapes import escape

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from flask_restx import fields as restx

    from store_manager.http.representations import Fields, Representation

MEDIA_TYPE = "text/csv"

MAX_PAGES = 100
"""How many pages of `MAX_ENTRIES` one table has."""

BYTE_ORDER_MARK = "\ufeff"
"""Without it, Excel does not read UTF-8."""


def is_wanted() -> bool:
    """Tell whether the request asks for CSV rather than JSON."""
    if MEDIA_TYPE not in request.environ.get("HTTP_ACCEPT", "").lower():
        return False
    # Without parameters such as `charset=utf-8`, which would make another type of it.
    accepted = MIMEAccept((media_type.partition(";")[0], quality) for media_type, quality in request.accept_mimetypes)
    return accepted.best_match(("application/json", MEDIA_TYPE)) == MEDIA_TYPE


class Table(Response):
    """A response in CSV, and the cursor of the next page if there is one."""

    next_cursor: str | None = None


def read_whole(read_page: Callable[..., Response], query: dict[str, Any]) -> Response:
    """Return a table with the entries of all pages: nobody sees in a file that there are more.

    It ends after `MAX_PAGES`, or when half of the request's time is over. Then `Link` says where the rest is.
    A ranking has no pages, so its table is always complete.
    """
    if "cursor" not in query:
        return read_page(query={**query, "limit": sys.maxsize})
    allowed_s, parts = context.require_time(), list[bytes]()
    while True:
        page = read_page(query={**query, "limit": MAX_ENTRIES})
        parts.append(page.data.split(b"\r\n", 1)[1] if parts else page.data)  # the header row comes once
        cursor = page.next_cursor if isinstance(page, Table) else None
        if (
            cursor is None
            or len(parts) == MAX_PAGES
            or context.is_time_over()
            or context.require_time() < allowed_s / 2
        ):
            page.data = b"".join(parts)
            return page
        query = {**query, "cursor": cursor}


def respond(representation: Representation, content: dict[str, Any]) -> Table:
    """Return the response that shows the serialised content as a table, and names the next page in its `Link`."""
    text = io.StringIO()
    names = _name_columns(representation.model, representation.rows)
    last = representation.last_columns
    columns = sorted(names, key=lambda name: last.index(name) if name in last else -1)
    writer = csv.writer(text)
    writer.writerow(columns)
    is_waiting = content.get("complete") is False and content.get(NEXT)  # its zeros would pass for the totals
    for row in () if is_waiting else _list_rows(representation.model, representation.rows, content):
        writer.writerow(row.get(name) for name in columns)
    response = Table((BYTE_ORDER_MARK + text.getvalue()).encode(), content_type=f"{MEDIA_TYPE}; charset=utf-8")
    response.next_cursor = content.get(NEXT)
    if response.next_cursor is not None:
        response.headers["Link"] = f'<?{urlencode({**request.args, "cursor": response.next_cursor})}>; rel="next"'
    return response


def _name_columns(fields: Fields, rows: tuple[str, ...], prefix: str | None = None) -> Iterator[str]:
    for name, field in fields.items():
        if rows and name == rows[0]:
            yield from _name_columns(field.container.model, rows[1:], _prefix_inside(name, prefix))
        elif name not in (NEXT, PROGRESS) and getattr(field, "is_in_tables", True):
            yield (prefix or "") + name


def _prefix_inside(name: str, prefix: str | None) -> str:
    """Return the prefix of a list's columns: none for the entries of the table, `lines.` for a list inside an entry."""
    return "" if prefix is None else f"{prefix}{name}."


def _list_rows(
    fields: Fields, rows: tuple[str, ...], content: dict[str, Any], prefix: str | None = None
) -> Iterator[dict[str, Any]]:
    """Yield the cells by column for each item of the innermost list, with the values of what contains it repeated.

    The amounts of a report or an order stand only in its first row, so that the sum of their column is right.
    """
    inner, start = rows[0] if rows else "", prefix or ""
    cells = {
        start + name: _write_cell(fields[name], value)
        for name, value in content.items()
        if value is not None and name != inner
    }
    if content.get(inner):
        amounts = {start + name for name, field in fields.items() if isinstance(field, MoneyField)}
        repeated = {name: cell for name, cell in cells.items() if name not in amounts}
        for item in content[inner]:
            for row in _list_rows(fields[inner].container.model, rows[1:], item, _prefix_inside(inner, prefix)):
                yield cells | row
                cells = repeated
    elif prefix is not None or inner not in fields or any(isinstance(one, MoneyField) for one in fields.values()):
        yield cells  # an entry without lines still has a row, and so has a report with totals of its own


def _write_cell(field: restx.Raw, value: Any) -> Any:
    if isinstance(field, TextField):
        return escape(value)
    if isinstance(field, MapField):
        return escape("; ".join(f"{key}: {_join(one)}" for key, one in value.items()))
    if join := getattr(field, "join_in_tables", None):
        return escape(join(value))
    if isinstance(value, bool):
        return str(value).lower()
    return escape(_join(value)) if isinstance(value, (list, dict)) else value


def _join(value: Any) -> str:
    """Return a list or an object inside an entry as the text of one cell."""
    if isinstance(value, list):
        return "; ".join(map(_join, value))
    if isinstance(value, dict):
        return " ".join(_join(one) for one in value.values() if one is not None)
    return str(value)
