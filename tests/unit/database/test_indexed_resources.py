"""The audit and the migrations know an index only if its resource is listed."""

import pkgutil
from importlib import import_module

from store_manager import services
from store_manager.services.indexes.indexed_resources import IndexedResource
from store_manager.services.upkeep.indexed import INDEXED_RESOURCES


def test_every_indexed_resource_of_the_services_is_listed():
    modules = [import_module(one.name) for one in pkgutil.walk_packages(services.__path__, f"{services.__name__}.")]
    declared = {one.name for module in modules for one in vars(module).values() if isinstance(one, IndexedResource)}
    assert sorted(one.name for one in INDEXED_RESOURCES) == sorted(declared)
