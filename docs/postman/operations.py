"""Reads Swagger, and lets openapi-to-postmanv2 make a request of each operation, with its texts and its parameters."""

from __future__ import annotations

import json
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from flask import Flask

from store_manager.http import apis
from tests.support.shipped import NAMESPACES

if TYPE_CHECKING:
    from collections.abc import Iterator

    from docs.postman.example import Json

CONVERTER = Path(__file__).parent / "node_modules" / ".bin" / "openapi2postmanv2"


@dataclass(frozen=True)
class Operation:
    """An operation of Swagger as a request of Postman, with the status of its usual response."""

    request: Json
    status: int


def read_swagger() -> Json:
    """Return the Swagger document of the API; no database is needed for it."""
    app = Flask("swagger")
    api = apis.register(app, NAMESPACES)
    with app.test_request_context():
        document: Json = api.__schema__
    return document


def convert(swagger: Json) -> dict[str, Operation]:
    """Return the operations by their ids."""
    operations = {}
    for request in _list_requests(_run_converter(swagger)):
        declared = find_declaration(request, swagger)
        status = next(int(code) for code in declared["responses"] if code.startswith("2"))
        operations[declared["operationId"]] = Operation(request, status)
    return operations


def find_declaration(request: Json, swagger: Json) -> Json:
    """Return what Swagger says about a request of Postman."""
    parts = ("{" + part[1:] + "}" if part.startswith(":") else part for part in request["url"]["path"])
    path = "/" + "/".join(parts).replace("{{", "{").replace("}}", "}")
    declared: Json = swagger["paths"][path][request["method"].lower()]
    return declared


def _run_converter(swagger: Json) -> Json:
    with tempfile.TemporaryDirectory() as directory:
        source = Path(directory, "swagger.json")
        target = Path(directory, "collection.json")
        source.write_text(json.dumps(swagger), encoding="utf-8")
        options = "folderStrategy=Tags,parametersResolution=Example"
        command = [str(CONVERTER), "-s", str(source), "-o", str(target), "-O", options]
        told = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - our own converter
        if not target.exists():
            raise RuntimeError(f"openapi-to-postmanv2 made no collection: {told.stdout}{told.stderr}")
        converted: Json = json.loads(target.read_text(encoding="utf-8"))
    return converted


def _list_requests(item: Json) -> Iterator[Json]:
    if "request" in item:
        yield item["request"]
    for inner in item.get("item", ()):
        yield from _list_requests(inner)
