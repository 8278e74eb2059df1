"""Every operation of Swagger, by the requests of the Postman examples in their order.

The examples add their own goods and customers to the shop, and end by giving it access keys. Their lists and reports
cover the whole shop, with pages of the usual length.
"""

from __future__ import annotations

import base64
import json
import re
from functools import reduce
from http.cookies import SimpleCookie
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import quote
from uuid import uuid4

from benchmarks.width.clients import Request
from benchmarks.width.measurements import Measurement
from benchmarks.width.shops import TILLS
from docs.postman.examples import FOLDERS, WITHOUT_SUCCESS

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from urllib3 import BaseHTTPResponse

    from benchmarks.width.clients import Client
    from docs.postman.example import Example, Json

NOT_TIMED = {
    **WITHOUT_SUCCESS,
    "download_backup": "The subject `backup` has it.",
    "retry_mail": "It needs a mail that has failed.",
    **dict.fromkeys(
        ("close_month", "get_month_closing", "reopen_month"),
        "The example's month is older than the shop. The subject `writes` closes and reopens a real one.",
    ),
}
"""The operations whose examples are not sent, and why."""

_VARIABLE = re.compile(r"\{\{(\$?\w+)\}\}")
_PICTURE = re.compile(r"pm\.variables\.set\('(\w+)', atob\('(.+)'\)\);")
_FIELD = re.compile(r"answer((?:\.at\(-1\)|\??\.\w+|\[\d+\])+)(?: \?\? '')?")
_HEADER = re.compile(r"pm\.response\.headers\.get\('(.+)'\)")
_OPTIONS = {"allow_keys": "yes", "is_open": "yes", "failed_mail_id": ""}
"""The variables that the examples would find out, and that are known here."""


class Operation(NamedTuple):
    """An operation of Swagger, with its query parameters by name, and the examples of its body's required fields."""

    method: str
    path: str
    query: dict[str, Json]
    least_body: Json | None


def list_operations(swagger: Json) -> dict[str, Operation]:
    """Return the operations by their ids."""
    return {
        declared["operationId"]: Operation(
            method.upper(),
            path,
            {one["name"]: one for one in declared.get("parameters", ()) if one["in"] == "query"},
            _find_least_body(declared, swagger),
        )
        for path, methods in swagger["paths"].items()
        for method, declared in methods.items()
        if method != "parameters"
    }


def _find_least_body(declared: Json, swagger: Json) -> Json | None:
    schema = next((one["schema"] for one in declared.get("parameters", ()) if one["in"] == "body"), None)
    if schema is None:
        return None
    model = swagger["definitions"].get(schema.get("$ref", "").rpartition("/")[2], {})
    return {name: model["properties"][name].get("example") for name in model.get("required", ())}


def list_examples() -> Iterator[tuple[str, Example]]:
    """Yield the examples that are sent, each with the name of its case."""
    for folder, examples in FOLDERS.items():
        for example in examples:
            if example.operation not in NOT_TIMED:
                yield f"{example.operation} ({folder}{example.name and f': {example.name}'})", example


def locate_saved(expression: str) -> str | list[str | int]:
    """Return the header that an expression of `saves` reads, or the steps to its field. Raises `ValueError`."""
    if header := _HEADER.fullmatch(expression):
        return header[1]
    if field := _FIELD.fullmatch(expression):
        steps = re.findall(r"-?\w+", field[1].replace(".at(", "("))
        return [int(step) if step.lstrip("-").isdigit() else step for step in steps]
    raise ValueError(f"`{expression}` is neither a header nor a field of the response")


def list_saved(example: Example) -> dict[str, str | list[str | int]]:
    """Return where the response has each variable that an example saves."""
    return {name: locate_saved(text) for name, text in example.saved_variables.items() if name not in _OPTIONS}


class Examples:
    """Sends the examples as Postman would. `variables` has the addresses of a mailbox, a printer and a receiver."""

    def __init__(self, client: Client, operations: Mapping[str, Operation], variables: Mapping[str, str]) -> None:
        self._client, self._operations = client, operations
        self._variables = {**_OPTIONS, **variables}
        self._cookies = SimpleCookie()

    def measure(self) -> Iterator[Measurement]:
        """Send each example whose operation this version has."""
        for case, example in list_examples():
            if example.operation not in self._operations:
                continue
            try:
                request = self._make_request(example)
            except KeyError as missing:
                yield Measurement(case, 0, None, failure=f"no earlier example has saved {missing}")
                continue
            measurement, response = self._client.measure(case, request)
            if response:
                self._note(example, response)
            yield measurement

    def _make_request(self, example: Example) -> Request:
        operation = self._operations[example.operation]
        if picture := _PICTURE.fullmatch(example.before):
            self._variables[picture[1]] = base64.b64decode(picture[2]).decode("ascii")
        given = iter([example.path] if isinstance(example.path, str) else example.path)
        path = re.sub(r"\{\w+\}", lambda name: quote(self._fill(next(given, f"{{{name[0]}}}"))), operation.path)
        query = {name: self._fill(value) for name, value in example.query.items() if name != "limit"}
        as_browser = {
            "Origin": self._client.url,
            "Cookie": "; ".join(f"{name}={one.value}" for name, one in self._cookies.items() if one.value),
        }
        headers = (as_browser if example.as_browser else self._client.key_headers) | self._fill(example.headers)
        if isinstance(example.body, str):
            headers["Content-Type"] = "application/octet-stream"
        body = self._fill(_choose_body(example, operation))
        return Request(operation.method, path, query, body, headers, example.status)

    def _fill(self, value: Any) -> Any:
        """Return a value with its variables replaced. Raises `KeyError` for one that is not set."""
        variables = self._variables | {"$guid": str(uuid4())}
        return json.loads(_VARIABLE.sub(lambda name: json.dumps(variables[name[1]])[1:-1], json.dumps(value)))

    def _note(self, example: Example, response: BaseHTTPResponse) -> None:
        for cookie in response.headers.getlist("Set-Cookie"):
            self._cookies.load(cookie)
        for name, place in list_saved(example).items():
            if isinstance(place, str):
                self._variables[name] = response.headers[place]
            else:
                self._variables[name] = str(reduce(lambda value, step: value[step], place, response.json()))
        self._client.access_key = self._variables.get("access_key", "")


def _choose_body(example: Example, operation: Operation) -> Json | str | None:
    """Return the example's body, as far as it fits a shop that has sold already."""
    if example.body is None:
        return {"price": "24.99"} if example.operation == "change_product" else operation.least_body
    if isinstance(example.body, dict) and "tills" in example.body:
        return example.body | {"tills": [{"till": till, "location": code} for code, till in TILLS.items()]}
    return example.body
