"""Finds the Models that somebody has written and not listed in `MODELS`. A sync knows nothing of them."""

from __future__ import annotations

from importlib import import_module
from pkgutil import walk_packages
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine.models import Model

from store_manager import models
from store_manager.schema.tables import declared_tables, shape_of_model

if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import ModuleType


def list_warnings() -> Iterator[str]:
    """Yield a sentence for each Model whose table or columns `MODELS` lacks. It imports every file of `models/`."""
    for found in walk_packages(models.__path__, f"{models.__name__}.", onerror=lambda _name: None):
        try:
            module = import_module(found.name)
        except Exception as error:  # noqa: BLE001 - a file that nobody imports must not stop a deployment
            yield f"{found.name} can't be imported, so a sync ignores its Models: {type(error).__name__}: {error}"
            continue
        for model in filter(_is_missing, _list_models(module)):
            yield (
                f"A sync ignores the Model {model.__name__} of {found.name}. "
                "List it in MODELS, in store_manager/models/__init__.py"
            )


def _list_models(module: ModuleType) -> list[Any]:
    """Return the Models that a module defines for the store's keyspace."""
    classes = dict.fromkeys(one for one in vars(module).values() if isinstance(one, type) and issubclass(one, Model))
    defined: list[Any] = [model for model in classes if model.__module__ == module.__name__]
    return [model for model in defined if not model.__abstract__ and not model.__keyspace__]


def _is_missing(model: Any) -> bool:
    """Tell whether a Model needs more than the listed ones declare. It may share the table of one of them."""
    shapes = {table.name: table.shape for table in declared_tables(models.MODELS)}
    listed = shapes.get(model._raw_column_family_name(), {})  # noqa: SLF001 - without quotes
    return not shape_of_model(model).keys() <= listed.keys()
