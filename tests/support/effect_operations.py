"""The operations in Swagger with their fields. Importing this module registers the cases of all areas."""

from importlib import import_module
from pkgutil import iter_modules

from flask import Flask

from store_manager.http import apis
from tests.support import effects
from tests.support.effects import Call
from tests.support.shipped import NAMESPACES

for module in iter_modules(effects.__path__):
    import_module(f"{effects.__name__}.{module.name}")


def list_fields(schema, schemas, path=()):
    schema = schema.get("items", schema)
    schema = schema.get("allOf", [schema])[0]
    if "$ref" in schema:
        for name, inner in schemas[schema["$ref"].rpartition("/")[2]]["properties"].items():
            yield from list_fields(inner, schemas, (*path, name))
    elif path:
        yield ".".join(path)


def list_operations():
    """Yield the name of each operation that takes any field, with its method, its path and these fields."""
    apis.register(app := Flask("documented"), NAMESPACES)
    document = app.test_client().get("/openapi.json").json
    for path, item in document["paths"].items():
        for method, operation in item.items():
            fields = {f"?{one['name']}" for one in operation["parameters"] if one["in"] == "query"}
            for content in operation.get("requestBody", {}).get("content", {}).values():
                fields.update(list_fields(content["schema"], document["components"]["schemas"]))
            if fields:
                yield operation["operationId"], (method.upper(), path, fields)


OPERATIONS = dict(list_operations())


def prepare(case, shop):
    calls = case(shop)
    return [calls] if isinstance(calls, Call) else calls
