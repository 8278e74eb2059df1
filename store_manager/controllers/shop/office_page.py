"""`/office`: the back office, in French or English. The browser builds it from the API's responses."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.http.html import AppPage

if TYPE_CHECKING:
    from flask import Flask

PAGE = AppPage("office")


def register(app: Flask) -> None:
    """Register the page on this application."""
    app.add_url_rule("/office", "office", PAGE.respond, methods=["GET"])
