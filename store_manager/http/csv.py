"""Lists and reports as tables in CSV, made from the same representations as the JSON.

Text that a spreadsheet program would change is written as `store_manager.spreadsheets.escapes` says.
"""

from __future__ import annotations

import csv
import io
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

from flask import Response, request
from flask_restx import fields as restx
from werkzeug.datastructures import MIMEAccept

from store_manager.database import context
from store_manager.http.fields import TextField
from store_manager.http.pagination import MAX_ENTRIES
from store_manager.spreadsheets.escapes import escape

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from flask_restx import Model as RestxModel

    from store_manager.http.representations import Representation

MEDIA_TYPE = "text/csv"

NEXT = "next"
"""The field with the cursor of the next page, which is a header here."""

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
    """An answer in CSV, and the cursor of the next page if there is one."""

    next_cursor: str | None = None


def read_whole(read_page: Callable[..., Response], query: dict[str, Any]) -> Response:
    """Return a table with the entries of all pages: nobody sees in a file that there are more.

    It ends after `MAX_PAGES`, or when half of the request's time is over. Then `Link` says where the rest is.
    """
    allowed_s, parts = context.require_time(), list[bytes]()
    while True:
        page = read_page(query={**query, "limit": MAX_ENTRIES})
        parts.append(page.data.split(b"\r\n", 1)[1] if parts else page.data)  # the header row comes once
        cursor = page.next_cursor if isinstance(page, Table) else None
        if cursor is None or len(parts) == MAX_PAGES or context.require_time() < allowed_s / 2:
            page.data = b"".join(parts)
            return page
        query = {**query, "cursor": cursor}


def answer(representation: Representation, content: dict[str, Any]) -> Table:
    """Return the answer that shows the serialised content as a table, and names the next page in its `Link`."""
    text = io.StringIO()
    writer = csv.writer(text)
    writer.writerow(_name_columns(representation.model, representation.rows))
    writer.writerows(_list_rows(representation.model, representation.rows, content))
    response = Table((BYTE_ORDER_MARK + text.getvalue()).encode(), content_type=f"{MEDIA_TYPE}; charset=utf-8")
    response.next_cursor = content.get(NEXT)
    if response.next_cursor is not None:
        response.headers["Link"] = f'<?{urlencode({**request.args, "cursor": response.next_cursor})}>; rel="next"'
    return response


def _name_columns(model: RestxModel, rows: tuple[str, ...], *, is_entry: bool = False) -> Iterator[str]:
    for name, field in model.items():
        if rows and name == rows[0]:
            inner = _name_columns(field.container.model, rows[1:], is_entry=True)
            yield from (f"{name}.{column}" for column in inner) if is_entry else inner
        elif name != NEXT:
            yield name


def _list_rows(model: RestxModel, rows: tuple[str, ...], content: dict[str, Any]) -> Iterator[list[Any]]:
    """Yield a row for each item of the innermost list, with the values of what contains it repeated."""
    if not rows:
        yield [_write_cell(field, content[name]) for name, field in model.items()]
        return
    for item in content[rows[0]]:
        for inner in _list_rows(model[rows[0]].container.model, rows[1:], item):
            cells = []
            for name, field in model.items():
                if name == rows[0]:
                    cells += inner
                elif name != NEXT:
                    cells.append(_write_cell(field, content[name]))
            yield cells


def _write_cell(field: restx.Raw, value: Any) -> Any:
    if isinstance(field, restx.List):
        return _join_items(value)
    if isinstance(value, bool):
        return str(value).lower()
    return escape(value) if isinstance(field, TextField) and value is not None else value


def _join_items(items: list[dict[str, Any]]) -> str:
    """Return a list inside an entry as the text of one cell."""
    return "; ".join(
        " ".join(_join_items(one) if isinstance(one, list) else str(one) for one in item.values() if one is not None)
        for item in items
    )
