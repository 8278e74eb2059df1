"""Makes an item of the collection out of an example and its operation."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

from docs.postman.examples import OPTIONS

if TYPE_CHECKING:
    from docs.postman.example import Example, Json
    from docs.postman.operations import Operation

ALWAYS_SENT = ("Accept", "Content-Type")
"""The other headers of Swagger are switched off, unless the example gives them a value."""


def make_item(example: Example, operation: Operation) -> Json:
    """Return the request with its scripts. Raises ValueError if the example does not fit the operation."""
    converted = operation.request
    request: Json = {"method": converted["method"], "header": _make_headers(example, converted["header"])}
    if example.as_browser:
        request["auth"] = {"type": "noauth"}
    if body := _make_body(example, converted):
        request["body"] = body
    request["url"] = _make_url(example, converted["url"])
    paragraphs = (example.note, *(OPTIONS[name] for name in example.needs), converted["description"].get("content"))
    request["description"] = "\n\n".join(filter(None, paragraphs))
    events = [make_event("prerequest", [example.before])] if example.before else []
    events.append(make_event("test", _write_tests(example, example.status or operation.status)))
    return {"name": example.name or converted["name"], "request": request, "event": events}


def make_event(moment: str, lines: list[str]) -> Json:
    """Return a script that runs at `prerequest` or at `test`."""
    return {"listen": moment, "script": {"type": "text/javascript", "exec": lines}}


def _make_headers(example: Example, declared: list[Json]) -> list[Json]:
    usual = {header["key"]: header["value"] if header["key"] in ALWAYS_SENT else "" for header in declared}
    usual.pop("Store-Id", None)  # the collection runs against any store
    origin = {"Origin": "{{baseUrl}}"} if example.as_browser else {}
    return [_make_entry(key, value) for key, value in (usual | origin | example.headers).items()]


def _make_entry(key: str, value: str) -> Json:
    return {"key": key, "value": value} if value else {"key": key, "value": "", "disabled": True}


def _make_body(example: Example, converted: Json) -> Json:
    if isinstance(example.body, str):
        return {"mode": "raw", "raw": example.body, "options": {"raw": {"language": "text"}}}
    of_swagger = converted.get("body", {}).get("raw")
    if of_swagger is None:
        return {}
    body = json.loads(of_swagger) if example.body is None else example.body
    text = json.dumps(body, indent=2, ensure_ascii=False)
    return {"mode": "raw", "raw": text, "options": {"raw": {"language": "json"}}}


def _make_url(example: Example, converted: Json) -> Json:
    descriptions = {parameter["key"]: parameter["description"]["content"] for parameter in converted["query"]}
    if unknown := example.query.keys() - descriptions.keys():
        raise ValueError(f"{example.operation} has no query parameter {', '.join(sorted(unknown))}")
    query = "&".join(f"{key}={example.query[key]}" for key in descriptions if key in example.query)
    raw = "/".join(("{{baseUrl}}", *converted["path"])) + (f"?{query}" if query else "")
    url: Json = {"raw": raw, "host": converted["host"], "path": converted["path"]}
    if descriptions:
        url["query"] = [
            _make_entry(key, example.query.get(key, "")) | {"description": text} for key, text in descriptions.items()
        ]
    if converted["variable"]:
        url["variable"] = _make_path_variables(example, converted)
    return url


def _make_path_variables(example: Example, converted: Json) -> list[Json]:
    names = [part[1:] for part in converted["path"] if part.startswith(":")]
    given = [example.path] if isinstance(example.path, str) else list(example.path)
    values = given + ["{{" + name + "}}" for name in names[len(given) :]]
    descriptions = {parameter["key"]: parameter["description"]["content"] for parameter in converted["variable"]}
    return [
        {"key": name, "value": value, "description": descriptions[name]}
        for name, value in zip(names, values, strict=True)
    ]


def _write_tests(example: Example, status: int) -> list[str]:
    lines = [f"pm.test('answers {status}', () => pm.response.to.have.status({status}));"]
    if not (example.saves or example.checks):
        return lines
    # After a refusal, the variables keep their values.
    lines += [f"if (pm.response.code === {status}) {{", "  const answer = pm.response.json();"]
    lines += [f"  pm.collectionVariables.set('{name}', {value});" for name, value in example.saved_variables.items()]
    lines += [f"  pm.test({json.dumps(check)}, () => pm.expect({check}).to.be.true);" for check in example.checks]
    return [*lines, "}"]
