"""How the documents describe a text of a response that has one of some known values.

A generated client refuses a value outside an `enum`, and a later release may add one. So a response lists its values
in another way:

    document                     a status is
    /swagger.json                any text, with the known values in `x-extensible-enum`
    /openapi.json                `OrderStatus`, or any text
    /openapi.json?enums=closed   `OrderStatus`

The last one is for TypeScript, where "or any text" would let a typo compile. It checks no response at run time.
"""

from __future__ import annotations

from typing import Any

Json = dict[str, Any]

KNOWN_VALUES = "x-extensible-enum"

TYPE_NAME = "x-type-name"
"""The name of the values' type. By default it follows from the schema and the field, as `EventKind` does."""

MAX_DESCRIBED = 30
"""Up to how many values a description lists."""


def make_extensible(field: Json) -> Json:
    """Return the schema of a response's field, with its `enum` of texts as known values."""
    if "items" in field:
        return field | {"items": make_extensible(field["items"])}
    if "enum" not in field or field["type"] != "string":
        return field
    values, description = field["enum"], field.get("description", "")
    if len(values) <= MAX_DESCRIBED and not all(value in description for value in values):
        description = ". ".join(filter(None, (description, f"Known values: {', '.join(values)}")))
    others = {word: value for word, value in field.items() if word != "enum"}
    return {"example": values[0], **others, "description": description, KNOWN_VALUES: values}


def name_types(schemas: Json, *, is_closed: bool) -> Json:
    """Make each field with known values refer to a type, and return these types by name. It changes `schemas`."""
    types: Json = {}
    for schema_name, schema in schemas.items():
        for field_name, field in schema.get("properties", {}).items():
            text = field.get("items", field)
            if KNOWN_VALUES not in text:
                continue
            usual_name = schema_name + field_name.title().replace("_", "") + ("" if text is field else "Item")
            name = text.pop(TYPE_NAME, usual_name)
            declared = {"type": text.pop("type"), "description": "The known values", "enum": text.pop(KNOWN_VALUES)}
            if name in schemas or types.setdefault(name, declared) != declared:
                raise ValueError(f"{schema_name}.{field_name} needs another `{TYPE_NAME}`: {name} is taken")
            refer = _refer_to_type if is_closed else _refer_to_type_or_text
            text |= refer(name, is_nullable=text.pop("nullable", False))
    return types


def _refer_to_type(name: str, *, is_nullable: bool) -> Json:
    null = [{"type": "string", "nullable": True, "enum": [None]}] if is_nullable else []
    return {"anyOf": [{"$ref": f"#/components/schemas/{name}"}, *null]}


def _refer_to_type_or_text(name: str, *, is_nullable: bool) -> Json:
    """Return the schema of a known value or any text.

    For Java and Go, openapi-generator makes a class of it. Without a `title`, the class for the `status` of an `Order`
    would be `OrderStatus`, and contain itself. The class takes null only if the whole schema is `nullable`.
    """
    known = {"$ref": f"#/components/schemas/{name}"}
    if not is_nullable:
        return {"title": f"{name}OrText", "anyOf": [known, {"type": "string"}]}
    text_or_null = {"type": "string", "nullable": True}
    return {"title": f"{name}OrTextOrNull", **text_or_null, "anyOf": [known, text_or_null]}
