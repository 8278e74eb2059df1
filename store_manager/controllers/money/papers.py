"""The papers that leave a shop on a sheet: invoices, credit notes, quotes, statements and purchase orders.

Each has a template in `web/templates/papers`, which extends `layout.html` there.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask import Response, render_template

from store_manager.controllers.money import receipts
from store_manager.http.html import read_texts

if TYPE_CHECKING:
    from store_manager.controllers.money.paper_formats import Formats

_SHARED_TEXTS = read_texts("paper")
_POLICY = f"{receipts.POLICY}; font-src 'self'"


def render(name: str, formats: Formats, texts: dict[str, str], paper: str | None = None, /, **values: Any) -> str:
    """Return a page. Its `texts` are added to those that all papers share. Without a `paper`, it fits any sheet."""
    return render_template(
        f"papers/{name}.html",
        write=formats,
        texts=texts | _SHARED_TEXTS[formats.language],
        paper=paper or "any",
        **values,
    )


def respond(page: str, language: str) -> Response:
    """Return a page as a response that the store's own pages may put into a frame, to print it."""
    headers = {"Content-Language": language, "Content-Security-Policy": _POLICY, "X-Frame-Options": "SAMEORIGIN"}
    return Response(page, headers=headers, mimetype="text/html")
