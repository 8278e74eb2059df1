"""Reads a request strictly: its JSON body, its query, the ids of its path, its headers.

Everything that is wrong is added to a list of errors, which names it; nothing is guessed, clamped or ignored.
"""

from __future__ import annotations

import codecs
import hashlib
import json
import re
from collections import Counter
from datetime import timedelta
from decimal import Decimal, InvalidOperation
from typing import TYPE_CHECKING, Any
from urllib.parse import unquote_to_bytes

from flask import request

from store_manager.errors import FieldError
from store_manager.http import hints
from store_manager.http.contexts import store
from store_manager.http.fields import IdField, make_printable
from store_manager.http.problems import BodyIncomplete, BodySizeError, HttpError, MediaTypeError
from store_manager.http.representations import MAX_ERRORS, MAX_NAME_LENGTH
from store_manager.services.access import callers
from store_manager.services.requests.idempotency_keys import IdempotencyKey, derive_id, owner_of
from store_manager.services.requests.optimistic_locking import ABSENT, EXISTING, UNKNOWN_VERSION

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable
    from uuid import UUID

    from store_manager.http.fields import ColumnField
    from store_manager.http.representations import Input, Query

MAX_URL_BYTES, MAX_URL_BYTES_PER_CHARACTER = 65_534, 12
"""The limit of granian, and the length of an encoded emoji such as `%F0%9F%9B%92`."""

LEVEL_HEADER = "Consistency-Level"
LEVELS = ("ONE", "LOCAL_ONE", "TWO", "THREE", "QUORUM", "LOCAL_QUORUM", "ALL")
KEY_HEADER = "Idempotency-Key"
MAX_KEY_LENGTH = 255
_JSON_TYPES = ("application/json", "application/merge-patch+json")
_WHOLE_NUMBER = re.compile(r"\s*-?[0-9]{1,19}\s*")
_UNESCAPED_PLUS = re.compile(r"(?<=\S) (?=\S)")
_UNESCAPED_OFFSET = re.compile(r"(:[0-9.]+) (?=[0-9]{2}:[0-9]{2}$)")
_ESCAPED = re.compile("%[89A-Fa-f][0-9A-Fa-f]")
_QUOTED = re.compile(r'"((?:[^"\\]|\\["\\])*)"')
_CURLY_QUOTES = ("\u201c", "\u201d", "\u201e", "\u00ab")
_ID = IdField()
_BODY = "store_manager.body"

MAX_LEASE_S = 2.0
"""How long an unfinished call keeps its key. Then a repeated call takes over, which is safe even if both still run."""

MAX_DIGITS = 40
"""Longer whole numbers of a body are kept as decimals."""

PRECONDITIONS = {
    "HTTP_IF_MATCH": "If-Match",
    "HTTP_IF_NONE_MATCH": "If-None-Match",
    "HTTP_IF_UNMODIFIED_SINCE": "If-Unmodified-Since",
    "HTTP_IF_MODIFIED_SINCE": "If-Modified-Since",
}
"""The headers that make a change depend on a condition, by their names in the WSGI environment."""


def read_body(expected: Input, errors: list[FieldError], *, is_optional: bool) -> dict[str, Any]:
    """Return the body's values; an absent one reads as empty if it is optional.

    Raises BodySizeError and MediaTypeError.
    """
    text = _read_body_text(errors)
    if text is None:
        return {}
    if is_optional and _is_empty(text):
        return expected.read({}, errors)
    if request.mimetype not in _JSON_TYPES:
        mimetype = make_printable(request.mimetype, MAX_NAME_LENGTH)
        declared = f"declared as {mimetype}" if mimetype else "not declared"
        raise MediaTypeError(f"The body is {declared}; declare JSON with `Content-Type: application/json`.")
    repeated: list[FieldError] = []
    try:
        given = json.loads(
            text,
            parse_int=_parse_whole,
            parse_float=_parse_decimal,
            object_pairs_hook=lambda pairs: _build_object(pairs, repeated),
        )
    except RecursionError:
        errors.append(FieldError("body", "is nested too deeply"))
    except json.JSONDecodeError as error:
        where = f"{error.msg} at line {error.lineno}, column {error.colno}"
        if text[error.pos : error.pos + 1] in _CURLY_QUOTES:
            where += f', where it has {text[error.pos]} instead of "'
        errors.append(FieldError("body", f"is not JSON: {where}" if text.strip() else "is missing"))
    else:
        if not repeated:
            return expected.read(given, errors)
        errors += repeated
    return {}


def refuse_body(errors: list[FieldError]) -> None:
    """Add an error if the request has a body, other than an empty object, although the operation takes none.

    It may say something that the operation would not heed, such as which part of an order to hand over.
    """
    try:
        is_empty = _is_empty(_read_body_text(errors) or "")
    except HttpError:
        is_empty = False
    if not is_empty:
        errors.append(FieldError("body", "must be left out: this endpoint takes none"))


def _is_empty(text: str) -> bool:
    return "".join(text.split()) in ("", "{}")


def has_body(environ: dict[str, Any]) -> bool:
    """Tell whether a request announces a body."""
    return environ.get("CONTENT_LENGTH", "0") not in ("0", "") or "HTTP_TRANSFER_ENCODING" in environ


def _read_body_text(errors: list[FieldError]) -> str | None:
    body = read_bytes(store().settings.max_body_bytes)
    try:
        return body.removeprefix(codecs.BOM_UTF8).decode("utf-8")
    except UnicodeDecodeError:
        errors.append(FieldError("body", "must be UTF-8"))
        return None


def read_bytes(limit: int) -> bytes:
    """Return the bytes of the body. Raises BodySizeError, BodyIncomplete and MediaTypeError."""
    encoding = request.environ.get("HTTP_CONTENT_ENCODING", "identity")
    if encoding.lower() not in ("identity", ""):
        encoding = make_printable(encoding, MAX_NAME_LENGTH)
        raise MediaTypeError(f"The body's encoding is {encoding}, but it must not be compressed.")
    if not has_body(request.environ):
        return b""
    if _BODY in request.environ:  # an approval has checked it
        return bytes(request.environ[_BODY])
    length = request.content_length
    if length is None:  # sent in chunks: one byte more than allowed tells a body that is too large
        try:
            body: bytes = request.environ["wsgi.input"].read(limit + 1)
        except TimeoutError:
            raise BodyIncomplete("The end of the body did not arrive in time.") from None
    else:
        body = request.environ["wsgi.input"].read(length) if length <= limit else b""
    if max(length or 0, len(body)) > limit:
        raise BodySizeError(f"The body is larger than {limit} bytes.")
    if length is not None and len(body) < length:
        raise BodyIncomplete(f"Only {len(body)} of the body's {length} bytes arrived in time.")
    request.environ[_BODY] = body
    return body


def _parse_whole(text: str) -> int | Decimal | float:
    # Python refuses to read very long ones; every column's limit refuses them as a decimal, too.
    return int(text) if len(text) <= MAX_DIGITS else _parse_decimal(text)


def _parse_decimal(text: str) -> Decimal | float:
    try:
        return Decimal(text)
    except InvalidOperation:
        return float("nan")  # as what JSON's NaN and Infinity are read: a float, which no field accepts


def _build_object(pairs: list[tuple[str, Any]], repeated: list[FieldError]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) < len(pairs) and not repeated:
        repeated += _find_repeated(name for name, _ in pairs)
    return members


def _find_repeated(names: Iterable[str]) -> list[FieldError]:
    repeated = [name for name, count in Counter(names).items() if count > 1]
    return [
        FieldError(make_printable(name, MAX_NAME_LENGTH), "is given more than once") for name in repeated[:MAX_ERRORS]
    ]


def read_query(expected: Query, errors: list[FieldError]) -> dict[str, Any]:
    """Return the values of the query's parameters, defaults filled in."""
    wrong = _find_repeated(name for name, _ in request.args.items(multi=True)) + _find_unreadable()
    for name in expected.model if wrong else ():
        plural = f"{name}es" if name.endswith("s") else f"{name}s"
        if plural in expected.model and len(request.args.getlist(name)) > 1:
            wrong.append(FieldError(plural, "takes several values, separated by commas"))
    if wrong:
        errors += wrong
        return {}
    fields = expected.model
    given = {
        name: _read_parameter(fields[name], text) if name in fields else text for name, text in request.args.items()
    }
    return expected.read(given, errors)


def _find_unreadable() -> list[FieldError]:
    """Return an error for each parameter that is no UTF-8, such as `caf%E9`: Werkzeug leaves its bytes escaped."""
    if not any(_ESCAPED.search(text) for text in request.args.values()):
        return []
    try:
        unquote_to_bytes(request.environ["QUERY_STRING"]).decode()
    except UnicodeDecodeError:
        return [FieldError(name, "must be UTF-8") for name, text in request.args.items() if _ESCAPED.search(text)]
    return []


def _read_parameter(field: ColumnField, text: str) -> bool | int | str:
    """Return the JSON value that a parameter stands for."""
    if field.__schema_type__ == "boolean":
        return {"true": True, "false": False}.get(text.strip().lower(), text)
    if field.__schema_type__ == "integer" and _WHOLE_NUMBER.fullmatch(text):
        return int(text)
    if field.limits.get("format") == "email":  # an address has no space: this one was a plus that is not escaped
        name, *domain = text.split("@")
        return "@".join([_UNESCAPED_PLUS.sub("+", name), *domain])
    if field.__schema_format__ == "date-time":  # so was a space before the offset
        return _UNESCAPED_OFFSET.sub(r"\1+", text)
    return text


def read_id(name: str, text: str, errors: list[FieldError]) -> UUID | None:
    """Return the id that the path has under this name."""
    try:
        return _ID.convert(text)
    except ValueError as error:
        errors.append(FieldError(name, f"{error}{hints.explain_id(name, text)}"))
        return None


def read_precondition(errors: list[FieldError], heeded: Collection[str]) -> int | None:
    """Return the version that a resource must have to be changed, or `EXISTING` or `ABSENT`; None for any.

    A precondition that the operation does not heed is refused, because it must never get lost. A tag that is none of
    ours is returned as `UNKNOWN_VERSION`.
    """
    environ = request.environ
    given = [name for key, name in PRECONDITIONS.items() if key in environ]
    if not given:
        return None
    refused = [FieldError(name, "is not supported by this endpoint") for name in given if name not in heeded]
    if len(given) > 1 and not refused:
        refused.append(FieldError(given[1], f"can't be combined with {given[0]}"))
    if refused:
        errors += refused
        return None
    # An empty header is refused as well: granian empties one with bytes beyond ASCII.
    header = request.headers[given[0]].strip()
    if given[0] == "If-None-Match":
        if header != "*":
            errors.append(FieldError("If-None-Match", "must be *, so that only what does not exist yet is created"))
        return ABSENT
    if header == "*":
        return EXISTING
    tag = re.fullmatch(r'(W/)?"([\x21\x23-\x7e]*)"', header)
    if tag is None:
        errors.append(FieldError("If-Match", 'must be one entity tag such as "17", or *'))
        return None
    ours = re.fullmatch(r"([0-9]{1,18})(-[0-9a-f]{8})?", tag[2])  # the ETag of a masked response has a suffix
    return int(ours[1]) if ours and tag[1] is None else UNKNOWN_VERSION


def read_key(body: dict[str, Any] | None, errors: list[FieldError]) -> IdempotencyKey | None:
    """Return the request's idempotency key, None if it has none.

    The id that it gives follows from the key, the method and the path, in which an id may be written in capitals or
    with spaces around it; the digest from the body's values. The key may be in quotes, as a string of RFC 9651.
    """
    given = request.headers.get(KEY_HEADER)
    if given is None:
        return None
    quoted = _QUOTED.fullmatch(given)
    key = re.sub(r"\\(.)", r"\1", quoted[1]) if quoted else given
    if not re.fullmatch(rf"[\x21-\x7e]{{1,{MAX_KEY_LENGTH}}}", key):
        errors.append(FieldError(KEY_HEADER, f"must be 1 to {MAX_KEY_LENGTH} printable characters without spaces"))
        return None
    lease = timedelta(seconds=min(store().settings.request_timeout_s, MAX_LEASE_S))
    caller = callers.caller()
    former_id = _derive_id(given) if quoted else None
    owner = owner_of(key, caller and caller.name, callers.web_shop())
    return IdempotencyKey(_derive_id(key), digest_of(body), lease, former_id=former_id, owner=owner)


def digest_of(body: dict[str, Any] | None) -> str:
    """Return what identifies a request beside its key."""
    return hashlib.sha256(json.dumps(_make_plain(body), sort_keys=True, default=str).encode()).hexdigest()


def _make_plain(value: Any) -> Any:
    """Return a value with texts as the keys of its maps, and with its sets in the same order in every process."""
    if hasattr(value, "items"):  # a dict, or a user type
        return {str(_make_plain(key)): _make_plain(one) for key, one in value.items()}
    if isinstance(value, set):
        return sorted(str(_make_plain(one)) for one in value)
    return list(map(_make_plain, value)) if isinstance(value, list | tuple) else value


def _derive_id(key: str) -> UUID:
    path = "".join(request.path.lower().split()).rstrip("/")
    return derive_id(f"{request.method} {path}", key)


def read_level(errors: list[FieldError], *, is_allowed: bool) -> str | None:
    """Return the consistency level that the request asks for."""
    level = request.headers[LEVEL_HEADER]
    if not is_allowed:
        errors.append(FieldError(LEVEL_HEADER, "can only be chosen for a GET of what is stored"))
    elif level not in LEVELS:
        errors.append(FieldError(LEVEL_HEADER, f"must be one of {', '.join(LEVELS)}"))
    return level
