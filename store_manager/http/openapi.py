"""Derives the OpenAPI 3 document, which client generators need, from the Swagger 2 document of Flask-RESTX."""

from __future__ import annotations

from typing import Any

from store_manager.http import openapi_enums, problems

Json = dict[str, Any]

JSON_TYPE = "application/json"
SCHEME = "accessKey"

_OUTSIDE_SCHEMA = ("name", "in", "description", "required")
"""What describes a parameter or header itself. Everything else describes its value."""


def convert(swagger: Json, *, closes_enums: bool = False) -> Json:
    """Return the same API as OpenAPI 3.0. With `closes_enums`, a status or the like has only its known values."""
    scheme = {"type": "http", "scheme": "bearer", "description": "An access key. Not needed on a store without keys"}
    schemas = {name: _convert_schema(schema) for name, schema in swagger["definitions"].items()}
    schemas |= openapi_enums.name_types(schemas, is_closed=closes_enums)
    return {
        "openapi": "3.0.3",
        "info": swagger["info"],
        "servers": [{"url": swagger["basePath"]}],
        "tags": swagger["tags"],
        "x-tagGroups": swagger["x-tagGroups"],
        "paths": {path: _convert_path(item) for path, item in swagger["paths"].items()},
        "components": {"schemas": dict(sorted(schemas.items())), "securitySchemes": {SCHEME: scheme}},
    }


def _convert_path(item: Json) -> Json:
    shared = item.get("parameters", [])
    return {method: _convert_operation(one, shared) for method, one in item.items() if method != "parameters"}


def _convert_operation(operation: Json, shared: list[Json]) -> Json:
    converted = {word: value for word, value in operation.items() if word not in ("consumes", "produces")}
    converted["security"] = [{SCHEME: []}] if operation.get("security") else []
    converted["parameters"] = []
    for parameter in (*shared, *operation.get("parameters", ())):
        if parameter["in"] == "body":
            schema = _convert_schema(parameter["schema"])
            content = {media_type: {"schema": schema} for media_type in operation.get("consumes", [JSON_TYPE])}
            converted["requestBody"] = _pick(parameter, "description", "required") | {"content": content}
        else:
            converted["parameters"].append(_convert_parameter(parameter))
    media_types = [one for one in operation["produces"] if one != problems.MEDIA_TYPE]
    if JSON_TYPE in media_types:  # beside CSV, a generated client's type would be "a page or a string"
        media_types = [JSON_TYPE]
    converted["responses"] = {
        status: _convert_response(response, [] if status in ("204", "304", "414") else media_types)
        for status, response in operation["responses"].items()
    }
    if message := converted.pop("x-callback", None):
        converted["callbacks"] = {"events": {"{$request.body#/url}": {"post": _describe_callback(message)}}}
    return converted


def _describe_callback(model: str) -> Json:
    """Return the request that a webhook's endpoint gets."""
    headers = ("webhook-id", "webhook-timestamp", "webhook-signature")
    content = {JSON_TYPE: {"schema": {"$ref": f"#/components/schemas/{model}"}}}
    return {
        "summary": "Receive events",
        "security": [],  # the signature takes the place of a key
        "parameters": [
            {"name": name, "in": "header", "required": True, "schema": {"type": "string"}} for name in headers
        ],
        "requestBody": {"required": True, "content": content},
        "responses": {"2XX": {"description": "Delivered"}, "410": {"description": "Pauses the webhook"}},
    }


def _convert_response(response: Json, media_types: list[str]) -> Json:
    converted, schema = _pick(response, "description"), _convert_schema(response.get("schema", {}))
    if response.get("headers"):
        converted["headers"] = {name: _convert_parameter(header) for name, header in response["headers"].items()}
    if schema.get("$ref", "").endswith(f"/{problems.PROBLEM.model.name}"):
        converted["content"] = {problems.MEDIA_TYPE: {"schema": schema}}
    elif media_types:
        converted["content"] = {
            one: {"schema": schema if one == JSON_TYPE else _raw_schema(one)} for one in media_types
        }
    return converted


def _raw_schema(media_type: str) -> Json:
    return {"type": "string"} if media_type.startswith("text/") else {"type": "string", "format": "binary"}


def _convert_parameter(parameter: Json) -> Json:
    schema = {word: value for word, value in parameter.items() if word not in _OUTSIDE_SCHEMA}
    return _pick(parameter, *_OUTSIDE_SCHEMA) | {"schema": _convert_schema(schema)}


def _convert_schema(schema: Json) -> Json:
    converted: Json = {}
    for word, value in schema.items():
        if word == "$ref":
            converted[word] = value.replace("#/definitions/", "#/components/schemas/")
        elif word == "properties":
            converted[word] = {name: _convert_schema(one) for name, one in value.items()}
        elif word in ("items", "additionalProperties") and isinstance(value, dict):
            converted[word] = _convert_schema(value)
        elif word == "allOf":
            converted[word] = [_convert_schema(one) for one in value]
        else:
            converted[{"x-nullable": "nullable", "x-example": "example"}.get(word, word)] = value
    if converted.get("nullable") and "enum" in converted:  # `nullable` alone does not widen an `enum`
        converted["enum"] = [*converted["enum"], None]
    if converted.get("nullable") and "allOf" in converted:  # nor a reference
        null = {"type": converted.pop("type"), "nullable": converted.pop("nullable"), "enum": [None]}
        converted["anyOf"] = [*converted.pop("allOf"), null]
    return converted


def _pick(values: Json, *words: str) -> Json:
    return {word: values[word] for word in words if word in values}
