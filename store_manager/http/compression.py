"""Compresses responses and the pages' files with gzip, for callers that accept it.

Nothing is compressed unless it is passed to this module. `store_manager.http.secret_fields` says which responses of the
API must not be.
"""

from __future__ import annotations

import gzip
import hashlib
from functools import lru_cache, partial
from http import HTTPStatus
from io import BytesIO
from pathlib import Path
from typing import TYPE_CHECKING

from flask import request, send_file, send_from_directory
from werkzeug.http import parse_accept_header
from werkzeug.security import safe_join

if TYPE_CHECKING:
    from collections.abc import Callable

    from flask import Flask, Response

HEADER, GZIP = "Accept-Encoding", "gzip"

MIN_BYTES = 8_192
"""A smaller response of the API is not worth the CPU time."""

MIN_FILE_BYTES = 1_024
"""A smaller file fits into one packet anyway."""

LEVEL = 3
"""For what is compressed at each request. It is about as quick as level 1, and level 4 takes half as long again."""

CACHED_LEVEL = 6
"""For what is compressed once."""

FILE_SUFFIXES = frozenset((".css", ".js", ".json", ".svg", ".wasm", ".webmanifest"))
"""The files that shrink. Pictures and fonts are compressed already."""


def compress(response: Response) -> Response:
    """Return a response that holds no secret, compressed if it is large and the caller accepts that."""
    return _encode(response, partial(gzip.compress, compresslevel=LEVEL, mtime=0))


def compress_page(response: Response) -> Response:
    """Do as `compress`, for content that is the same for many requests. It is compressed only once."""
    return _encode(response, _compress_once)


def _encode(response: Response, encode: Callable[[bytes], bytes]) -> Response:
    if int(response.headers.get("Content-Length", 0)) < MIN_BYTES or response.is_streamed:
        return response
    if response.headers.get("ETag", "").startswith('"'):
        return response  # a strong ETag names these exact bytes, and callers send it back as `If-Match`
    response.vary.add(HEADER)  # also in a 304, and in a response that stays plain
    if response.status_code == HTTPStatus.OK and _is_accepted():
        response.set_data(encode(response.get_data()))
        response.content_encoding = GZIP
    return response


def _is_accepted() -> bool:
    """Tell whether the request asks for gzip, and does not prefer plain bytes."""
    accepted = parse_accept_header(request.environ.get("HTTP_ACCEPT_ENCODING"))
    return accepted[GZIP] > 0 and accepted[GZIP] >= accepted["identity"]


@lru_cache(maxsize=16)  # each page in each language
def _compress_once(content: bytes) -> bytes:
    return gzip.compress(content, CACHED_LEVEL, mtime=0)


def install(app: Flask) -> None:
    """Compress the static files of the application and of its blueprints, such as Swagger UI."""
    owners = {"static": app, **{f"{name}.static": blueprint for name, blueprint in app.blueprints.items()}}
    for endpoint, owner in owners.items():
        if owner.static_folder:
            app.view_functions[endpoint] = partial(_send_static_file, owner.static_folder)


def _send_static_file(folder: str, filename: str) -> Response:
    """Send a file. A `Range` is always one of the plain file. Raises NotFound."""
    path = Path(safe_join(folder, filename) or folder)
    if not _is_worth_compressing(path):
        return send_from_directory(folder, filename)
    if _is_accepted() and "Range" not in request.headers:
        response = _send_compressed_file(path)
    else:
        response = send_from_directory(folder, filename)
    response.vary.add(HEADER)
    return response


def _is_worth_compressing(path: Path) -> bool:
    try:
        return path.suffix in FILE_SUFFIXES and path.is_file() and path.stat().st_size >= MIN_FILE_BYTES
    except OSError:  # a name that is too long for the file system
        return False


def _send_compressed_file(path: Path) -> Response:
    modified_s = path.stat().st_mtime
    content, etag = _compress_file(path, modified_s)
    response = send_file(BytesIO(content), download_name=path.name, etag=etag, last_modified=modified_s)
    response.headers.remove("Accept-Ranges")  # a download must not be resumed with plain bytes
    if response.status_code != HTTPStatus.NOT_MODIFIED:
        response.content_encoding = GZIP
    return response


@lru_cache(maxsize=1000)
def _compress_file(path: Path, _modified_s: float) -> tuple[bytes, str]:
    """Return a file's compressed content, and the ETag of these bytes."""
    content = gzip.compress(path.read_bytes(), CACHED_LEVEL, mtime=0)
    return content, f"{hashlib.sha256(content).hexdigest()[:16]}-{GZIP}"
