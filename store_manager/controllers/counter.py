"""`/counter`: the page for people who sell, in French or English. The browser makes it of the answers of the API."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.http.html import Page

if TYPE_CHECKING:
    from flask import Flask

PAGE = Page("counter")


def register(app: Flask) -> None:
    """Register the page on this application."""
    app.add_url_rule("/counter", "counter", PAGE.answer, methods=["GET"])
