"""`/ring`: the page that shows people their data on the ring, in French or English.

The browser draws it from the responses of the API.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.http.html import Page

if TYPE_CHECKING:
    from flask import Flask

PAGE = Page("ring")


def register(app: Flask) -> None:
    """Register the page on this application."""
    app.add_url_rule("/ring", "ring", PAGE.respond, methods=["GET"])
