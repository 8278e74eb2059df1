"""Makes a saved response out of a real one: short, without secrets, and the same on every machine.

Ids, times and cursors need no change, because the store that responds has a set clock and seeded ids.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from http import HTTPStatus
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from docs.postman.example import Json

MAX_LIST_LENGTH = 2
KEPT_HEADERS = ("Content-Type", "Location", "ETag", "Idempotency-Replayed")
KEPT_METRIC = "store_writable"

SECRETS = {
    re.compile(r"\b(smk_|whsec_)[\w+/=]+"): r"\1…",
    re.compile(r"(?<![\w-])[0-9A-Z]{4}(-[0-9A-Z]{4}){2,}(?![\w-])"): "XXXX-XXXX-…",  # of gift cards, links and recovery
}

STAND_INS: Json = {"request_id": "0" * 32, "qr": "data:image/svg+xml;charset=utf-8,…"}
"""The values of these fields, in every response."""

_ADDRESS = "127.0.0.1"
_NODE: Json = {"address": _ADDRESS, "datacenter": "dc1", "schema_version": "00000000-0000-3000-8000-000000000000"}
_READINESS: Json = {"status": "ready", "reasons": []}
_HEALTH = _NODE | _READINESS | {"version": "…", "build": "…", "clock_skew_s": 0.001, "events_lag_s": 35.0}
_HEALTH["backup_downloaded_at"] = None  # by the real clock of the process that makes the backup
_TOKEN = str(-(2**63))

OF_THE_MACHINE: dict[str, Json] = {
    "get_readiness": _READINESS,
    "get_health": _HEALTH,
    "get_health_check": _HEALTH,
    "get_cluster": {
        **_NODE,
        "name": "…",
        "keyspace": "store",
        "count": 1,
        "rack": "rack1",
        "release": "…",
        "seen_by": [],
        "answer_ms": 2.5,
        "load_bytes": 400_000,
        "share": 1.0,
        "tokens": [_TOKEN],
        "after": _TOKEN,
        "until": _TOKEN,
        "owner": _ADDRESS,
        "replicas": [_ADDRESS],
    },
    "trace_product": {
        "asked": [_ADDRESS],
        "coordinator": _ADDRESS,
        "took_ms": 9.0,
        "coordinated_ms": 3.0,
        "complete": True,
        "replicas": [{"address": _ADDRESS, "up": True, "asked": True, "answered_ms": 2.0}],
        "events": [{"node": _ADDRESS, "elapsed_ms": 1.0, "activity": "Executing single-partition query on products"}],
    },
}
"""The operations that describe the machine, with the values that stand in for its own. Their lists keep one entry."""


@dataclass(frozen=True)
class Recorded:
    """What the store has responded to an example."""

    operation: str
    status: int
    headers: dict[str, str]
    body: bytes


def make_saved_response(recorded: Recorded, request: Json, addresses: dict[str, str]) -> Json:
    """Return the response as Postman saves it beside its request. `addresses` are replaced by their values."""
    media_type = recorded.headers.get("Content-Type", "")
    language = next((name for name in ("json", "html", "xml") if name in media_type), "text")
    body, remark = _shorten_json(recorded) if language == "json" else _shorten_file(recorded, media_type)
    for form, stand_in in SECRETS.items():
        body = form.sub(stand_in, body)
    for address, stand_in in addresses.items():
        body = body.replace(address, stand_in)
    phrase = HTTPStatus(recorded.status).phrase
    return {
        "name": f"{recorded.status} {phrase}" + (f" ({remark})" if remark else ""),
        "originalRequest": _keep_what_is_sent(request),
        "status": phrase,
        "code": recorded.status,
        "_postman_previewlanguage": language,
        "header": [{"key": key, "value": value} for key, value in recorded.headers.items() if _is_kept(key, value)],
        "body": body,
    }


def _is_kept(header: str, value: str) -> bool:
    is_hash_of_process = value.startswith("W/")
    return header in KEPT_HEADERS and not is_hash_of_process


def _shorten_json(recorded: Recorded) -> tuple[str, str]:
    """Return the body, and what was done to it."""
    whole = json.loads(recorded.body)
    if recorded.operation in OF_THE_MACHINE:
        shown = _replace_fields(_cut_lists(whole, 1), OF_THE_MACHINE[recorded.operation])
        remark = "with the values of a made-up machine"
    else:
        shown = _cut_lists(whole, MAX_LIST_LENGTH)
        remark = "" if shown == whole else "long lists are cut"
    return json.dumps(_replace_fields(shown, STAND_INS), ensure_ascii=False), remark  # Postman indents it


def _shorten_file(recorded: Recorded, media_type: str) -> tuple[str, str]:
    """Return the body, and what was done to it."""
    if recorded.body and not re.search("text|xml", media_type):
        return "", "the file is left out"
    text = recorded.body.decode()
    if recorded.operation == "get_metrics":
        return "".join(line for line in text.splitlines(keepends=True) if KEPT_METRIC in line), "one of the metrics"
    return text, ""


def _cut_lists(value: Any, length: int) -> Any:
    if isinstance(value, list):
        return [_cut_lists(entry, length) for entry in value[:length]]
    if isinstance(value, dict):
        return {key: _cut_lists(inner, length) for key, inner in value.items()}
    return value


def _replace_fields(value: Any, stand_ins: Json) -> Any:
    if isinstance(value, list):
        return [_replace_fields(entry, stand_ins) for entry in value]
    if isinstance(value, dict):
        return {key: stand_ins.get(key, _replace_fields(inner, stand_ins)) for key, inner in value.items()}
    return value


def _keep_what_is_sent(request: Json) -> Json:
    url = dict(request["url"])
    for part in url.keys() & {"query", "variable"}:
        url[part] = _list_sent(url[part])
    sent = {key: value for key, value in request.items() if key != "description"}
    return sent | {"header": _list_sent(request["header"]), "url": url}


def _list_sent(entries: list[Json]) -> list[Json]:
    return [{"key": entry["key"], "value": entry["value"]} for entry in entries if not entry.get("disabled")]
