"""The operations in Swagger with their fields. Importing this module registers the cases of all areas."""

import re
from copy import deepcopy
from importlib import import_module
from pkgutil import iter_modules
from urllib.parse import parse_qsl

from flask import Flask
from werkzeug.routing import Map, Rule

from store_manager.http import apis
from tests.support import effects
from tests.support.effects import Call, Refused
from tests.support.shipped import NAMESPACES

for module in iter_modules(effects.__path__):
    import_module(f"{effects.__name__}.{module.name}")

apis.register(_app := Flask("documented"), NAMESPACES)
DOCUMENT = _app.test_client().get("/openapi.json").json
ROUTES = Map([Rule(re.sub(r"\{(\w+)\}", r"<\1>", path), endpoint=path) for path in DOCUMENT["paths"]]).bind("")
JSON_TYPES = {"string": str, "integer": int, "number": int | float, "boolean": bool, "array": list, "object": dict}


def find_model(schema):
    """Return the named schema to which this one refers, or None."""
    reference = schema.get("allOf", schema.get("anyOf", [schema]))[0].get("$ref")
    return reference and DOCUMENT["components"]["schemas"][reference.rpartition("/")[2]]


def list_fields(schema, path=()):
    if model := find_model(schema.get("items", schema)):
        for name, inner in model["properties"].items():
            yield from list_fields(inner, (*path, name))
    elif path:
        yield ".".join(path)


def list_operations():
    """Yield the name of each operation that takes any field, with its method, its path and these fields."""
    for path, item in DOCUMENT["paths"].items():
        for method, operation in item.items():
            fields = {f"?{one['name']}" for one in operation["parameters"] if one["in"] == "query"}
            for content in operation.get("requestBody", {}).get("content", {}).values():
                fields.update(list_fields(content["schema"]))
            if fields:
                yield operation["operationId"], (method.upper(), path, fields)


OPERATIONS = dict(list_operations())


def find_fields(method, url):
    """Return the fields and query parameters that a request can have."""
    operation = DOCUMENT["paths"][ROUTES.match(url.partition("?")[0])[0]][method.lower()]
    _, _, fields = OPERATIONS.get(operation["operationId"], (method, url, set()))
    return fields


def list_areas():
    """Yield the name of each operation with its area, which is the folder of its controller."""
    for rule in _app.url_map.iter_rules():
        item = DOCUMENT["paths"].get(re.sub(r"<(?:\w+:)?(\w+)>", r"{\1}", rule.rule), {})
        for method, operation in item.items():
            if method.upper() in rule.methods:
                controller = _app.view_functions[rule.endpoint].view_class.__module__
                yield operation["operationId"], controller.split(".")[2]


AREAS = dict(list_areas())


def list_undocumented(value, schema, path="response"):
    """Yield where a value has a null, a type or a gap that a client generated from the schema does not expect."""
    if value is None:
        if not any(one.get("nullable") for one in schema.get("anyOf", [schema])):
            yield f"{path} is null"
        return
    schema = find_model(schema) or schema
    if not isinstance(value, JSON_TYPES.get(schema.get("type"), object)) or value not in schema.get("enum", [value]):
        yield f"{path} is {value!r}"
    elif isinstance(value, list):
        for item in value:
            yield from list_undocumented(item, schema["items"], path)
    elif isinstance(value, dict):
        yield from (f"{path}.{name} is missing" for name in schema.get("required", ()) if name not in value)
        for name in value.keys() & schema.get("properties", {}):
            yield from list_undocumented(value[name], schema["properties"][name], f"{path}.{name}")


def assert_documented(response):
    """Assert that a successful JSON response fits the OpenAPI document, unless a mask has narrowed it."""
    if response.is_json and response.data and "X-Fields" not in response.request.headers:
        operation = DOCUMENT["paths"][ROUTES.match(response.request.path)[0]][response.request.method.lower()]
        schema = operation["responses"][str(response.status_code)]["content"]["application/json"]["schema"]
        found = sorted(set(list_undocumented(response.json, schema)))
        assert not found, f"the document does not allow in {operation['operationId']}: {found}"


def prepare(case, shop):
    calls = case(shop)
    return [calls] if isinstance(calls, Call) else calls


def set_field(body, field, value):
    *path, last = field.split(".")
    for step in path:
        body = body.setdefault(step, {})
        body = body[0] if isinstance(body, list) else body
    body[last] = value


def send_call(client, method, call, field=None):
    """Return the response to a call, with the other value of one field if that is named."""
    path, _, query_text = call.url.partition("?")
    query, body, other = dict(parse_qsl(query_text)), deepcopy(call.body), call.vary.get(field)
    if field is not None:
        value = other.value if isinstance(other, Refused) else other
        set_field(query if field.startswith("?") else body, field.removeprefix("?"), value)
    content = {"data": body} if isinstance(body, bytes) else {"json": body}
    return client.open(path, method=method, query_string=query, headers=call.headers, **content)
