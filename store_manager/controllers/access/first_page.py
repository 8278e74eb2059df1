"""The page that helps a new device to trust the store. Plain HTTP serves it, so it has no secret and loads no file."""

from __future__ import annotations

import base64
import hashlib
from pathlib import Path
from typing import TYPE_CHECKING

from flask import Response

from store_manager.http.html import Page

if TYPE_CHECKING:
    from flask import Flask

STATIC = Path(__file__).resolve().parents[2] / "web" / "static"
PAGE = Page("first-page")

TRUST_PATH = "/trusted"
"""The page can fetch this over HTTPS only once the device trusts the shop's root."""


def respond(store_url: str, *, leads_to_till: bool = False) -> Response:
    """Return the whole page for the store at this HTTPS address. It needs no database.

    With `leads_to_till`, a device that trusts the store already goes on to the till.
    """
    style = "".join((STATIC / name).read_text("utf-8") for name in ("shop/shop.css", "first-page/first-page.css"))
    script = (STATIC / "first-page" / "first-page.js").read_text("utf-8")
    till_url = f"{store_url}/counter" if leads_to_till else ""
    page = PAGE.respond(
        style=style, script=script, store_url=store_url, trust_url=store_url + TRUST_PATH, till_url=till_url
    )
    page.headers["Content-Security-Policy"] = (
        f"default-src 'none'; script-src {_name_hash(script)}; style-src {_name_hash(style)}; img-src data:; "
        f"connect-src {store_url}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    )
    return page


def _name_hash(text: str) -> str:
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"


def register(app: Flask) -> None:
    """Register the empty response that the page fetches. No other response may be loaded by another origin."""
    headers = {"Cross-Origin-Resource-Policy": "cross-origin"}
    app.add_url_rule(TRUST_PATH, "trusted", lambda: Response(status=204, headers=headers), methods=["GET"])
