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
            others = _list_other_values(is_closed=is_closed, is_nullable=text.pop("nullable", False))
            text["anyOf"] = [{"$ref": f"#/components/schemas/{name}"}, *others]
    return types


def _list_other_values(*, is_closed: bool, is_nullable: bool) -> list[Json]:
    """Return the schemas of what a field may have beside its known values."""
    if is_closed:
        return [{"type": "string", "nullable": True, "enum": [None]}] if is_nullable else []
    return [{"type": "string", "nullable": True}] if is_nullable else [{"type": "string"}]
