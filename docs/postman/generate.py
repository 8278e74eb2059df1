"""Makes the Postman collection and its environment out of Swagger and `examples/`.

The saved responses need a store, so `make postman` writes the files through a test: `test_postman_examples.py`.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING, Any

from docs.postman import items, operations, saved_responses
from docs.postman.examples import FOLDERS, OPTIONS, daily_work, set_up
from store_manager.services.catalogue import sample_products

if TYPE_CHECKING:
    from docs.postman.example import Json

HERE = Path(__file__).parent
COLLECTION = HERE / "store-manager.postman_collection.json"
ENVIRONMENT = HERE / "store-manager.postman_environment.json"
GUARD = HERE / "guard.js"
BASE_URL = "http://127.0.0.1:5000"

USE = (
    f"*{daily_work.NAME}* needs no empty store, and its names say what books something. The other folders have an "
    f"example of every operation, for a practice store: run *{set_up.NAME}*, and then a folder from top to bottom. "
    "Made by `make postman`."
)

UNFOLDED_LEVELS = 6
"""Deeper values stand on one line, such as the URL of a request. Indented, the file would be twice as large."""


def make_collection() -> Json:
    """Return the collection, without saved responses."""
    swagger = operations.read_swagger()
    converted = operations.convert(swagger)
    descriptions = {group["name"]: group["x-description"] for group in swagger["x-tagGroups"]}
    descriptions |= {folder.NAME: folder.DESCRIPTION for folder in (daily_work, set_up)}
    folders = [
        {
            "name": name,
            "description": descriptions[name],
            "item": [items.make_item(example, converted[example.operation]) for example in examples],
        }
        for name, examples in FOLDERS.items()
    ]
    facts = _describe_for_guard(folders)
    guard = [f"const COLLECTION = {json.dumps(facts)};", *GUARD.read_text(encoding="utf-8").splitlines()]
    variables = dict.fromkeys(("access_key", "allow_writes", *OPTIONS, *sorted(facts["savedBy"])))
    return {
        "info": {
            "name": swagger["info"]["title"],
            "description": f"{swagger['info']['description']}\n{USE}\n",
            "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json",
        },
        # Empty on a store without access keys, which heeds none.
        "auth": {"type": "bearer", "bearer": [{"key": "token", "value": "{{access_key}}", "type": "string"}]},
        "event": [items.make_event("prerequest", guard)],
        "item": folders,
        "variable": [{"key": name, "value": ""} for name in variables],
    }


def save_responses(collection: Json, responses: list[saved_responses.Recorded], addresses: dict[str, str]) -> None:
    """Give each request its response, in which `addresses` are replaced by their values."""
    requests = [item for folder in collection["item"] for item in folder["item"]]
    for item, recorded in zip(requests, responses, strict=True):
        item["response"] = [saved_responses.make_saved_response(recorded, item["request"], addresses)]


def _describe_for_guard(folders: list[Json]) -> Json:
    """Return `COLLECTION` of `sandbox.d.ts`. Raises ValueError if two requests of a folder have the same name."""
    saved_by: dict[str, str] = {}
    needs: dict[str, tuple[str, ...]] = {}
    for folder in folders:
        for item, example in zip(folder["item"], FOLDERS[folder["name"]], strict=True):
            title = f"{folder['name']} > {item['name']}"
            if title in needs:
                raise ValueError(f"Two examples are called {title}: give one a `name`")
            needs[title] = example.needs
            saved_by = dict.fromkeys(example.saved_variables, title) | saved_by
    saved_by.pop("access_key")  # an open store needs none
    return {
        "dailyWork": daily_work.NAME,
        "shopName": set_up.SHOP_NAME,
        "sampleSkus": [values["sku"] for values, _ in sample_products.PRODUCTS],
        "options": OPTIONS,
        "needs": {title: names for title, names in needs.items() if names},
        "savedBy": dict(sorted(saved_by.items())),
    }


def format_files(collection: Json) -> dict[Path, str]:
    """Return the text of the collection's file, and that of the environment's."""
    values = [{"key": "baseUrl", "value": BASE_URL, "type": "default", "enabled": True}]
    environment = {"name": "Store Manager on this machine", "values": values, "_postman_variable_scope": "environment"}
    return {COLLECTION: _format_json(collection) + "\n", ENVIRONMENT: _format_json(environment) + "\n"}


def _format_json(value: Any, level: int = 0) -> str:
    if level == UNFOLDED_LEVELS or not value or not isinstance(value, dict | list):
        return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    if isinstance(value, dict):
        brackets = "{}"
        entries = [f"{json.dumps(key)}: {_format_json(inner, level + 1)}" for key, inner in value.items()]
    else:
        brackets = "[]"
        entries = [_format_json(inner, level + 1) for inner in value]
    indent = "\n" + "\t" * level
    return brackets[0] + ",".join(f"{indent}\t{entry}" for entry in entries) + indent + brackets[1]
