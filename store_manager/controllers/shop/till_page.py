"""`/counter`: the till, the customer's display, and the service worker that lets them open without the server."""

from __future__ import annotations

import base64
import hashlib
import json
import re
from functools import lru_cache, partial
from pathlib import Path
from typing import TYPE_CHECKING

from flask import Response

from store_manager.http import compression
from store_manager.http.html import AppPage

if TYPE_CHECKING:
    from flask import Flask

WEB = Path(__file__).resolve().parents[2] / "web"
STATIC = WEB / "static"
WORKER = STATIC / "till" / "worker.js"
TEMPLATES = tuple(WEB / "templates" / f"{name}.html" for name in ("app", "counter", "display"))
PAGE, DISPLAY = AppPage("counter"), AppPage("display")

_LINK = re.compile(r"filename='([^']+)'\)")
_IMPORT = re.compile(r'^(?:import|export|\})(?: [^\n"]*from| from)? "(\.[^"]+)";', re.MULTILINE)
_LOADED_LATER = re.compile(r'new URL\("(\.[^"]+\.(?:js|wasm))", import\.meta\.url\)')
_IMPORTED_LATER = re.compile(r'await import\("(\.[^"]+)"\)')
_FONT = re.compile(r'url\("(\.[^"]+\.woff2)"\)')


def register(app: Flask) -> None:
    """Register the pages and their service worker on this application."""
    app.add_url_rule("/counter", "counter", partial(_send_page, PAGE), methods=["GET"])
    app.add_url_rule("/counter/display", "display", partial(_send_page, DISPLAY), methods=["GET"])
    app.add_url_rule("/counter-worker.js", "counter_worker", _send_worker, methods=["GET"])


def _send_page(page: AppPage) -> Response:
    response = page.respond()
    response.headers["X-Page-Release"] = describe_release()[0]
    return response


def _send_worker() -> Response:
    name, files = describe_release()
    queries = ["", *(f"?lang={language}" for language in PAGE.texts)]
    pages = [path + query for path in ("counter", "counter/display") for query in queries]
    script = f"self.RELEASE = {json.dumps({'name': name, 'pages': pages, 'files': files})};\n"
    headers = {"Content-Security-Policy": "default-src 'none'; connect-src 'self'"}
    response = Response(script + WORKER.read_text("utf-8"), mimetype="text/javascript", headers=headers)
    return compression.compress_page(response)


def describe_release() -> tuple[str, dict[str, str]]:
    """Return a name that changes with anything that the page consists of, and the hash of each file that it loads."""
    linked = [STATIC / name for template in TEMPLATES for name in _LINK.findall(template.read_text("utf-8"))]
    loaded = [*linked, *STATIC.glob("till/*.webmanifest")]
    known = set(loaded)
    for module in loaded:  # the list grows by what each module imports
        imported = [path for path in _examine(module)[1] if path not in known and path.is_file()]
        known.update(imported)
        loaded += imported
    files = {path.relative_to(WEB).as_posix(): _examine(path)[0] for path in sorted(loaded)}
    others = [_examine(path)[0] for path in (WORKER, *TEMPLATES)]
    return hashlib.sha256(json.dumps([files, others, PAGE.texts]).encode()).hexdigest()[:16], files


def _examine(path: Path) -> tuple[str, tuple[Path, ...]]:
    """Return a file's hash for subresource integrity, and the files that it imports or loads later."""
    return _examine_version(path, path.stat().st_mtime_ns)


@lru_cache(maxsize=1000)
def _examine_version(path: Path, _modified_ns: int) -> tuple[str, tuple[Path, ...]]:
    content = path.read_bytes()
    code = content.decode() if path.suffix in (".js", ".css") else ""
    patterns = (_IMPORT, _IMPORTED_LATER, _LOADED_LATER, _FONT)
    names = dict.fromkeys(name for pattern in patterns for name in pattern.findall(code))
    digest = base64.b64encode(hashlib.sha256(content).digest()).decode()
    return f"sha256-{digest}", tuple((path.parent / name).resolve() for name in names)
