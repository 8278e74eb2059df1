"""The request fields that take a number or an amount, according to the OpenAPI document."""

from tests.support.effect_operations import DOCUMENT, find_model


def _list_numbers(schema, path):
    """Yield the name and the schema of each number in a value. A list or a map of numbers counts as one field."""
    inner = schema.get("items") or schema
    inner = find_model(inner) or inner
    if isinstance(inner.get("additionalProperties"), dict):
        inner = inner["additionalProperties"]
    if inner.get("type") in ("integer", "number") or inner.get("format") == "decimal":
        yield ".".join(path), inner
    for name, member in inner.get("properties", {}).items():
        yield from _list_numbers(member, (*path, name))


def _list_numbers_of(operation):
    for parameter in operation["parameters"]:
        if parameter["in"] == "query":
            yield from _list_numbers(parameter["schema"], (f"?{parameter['name']}",))
    for content in operation.get("requestBody", {}).get("content", {}).values():
        yield from _list_numbers(content["schema"], ())


def _group_by_operation(is_wanted):
    operations = (operation for item in DOCUMENT["paths"].values() for operation in item.values())
    fields = {
        operation["operationId"]: [name for name, schema in _list_numbers_of(operation) if is_wanted(schema)]
        for operation in operations
    }
    return {operation: names for operation, names in fields.items() if names}


ABOVE_ZERO = _group_by_operation(lambda schema: schema.get("minimum", 0) > 0)
"""By operation, the fields whose documented minimum excludes zero."""

MAYBE_ZERO = _group_by_operation(lambda schema: schema.get("minimum", 0) <= 0)
"""By operation, all its other numbers and amounts."""
