"""The owner of everything that this process remembers of a store. One process may open several stores in turn.

Source code keeps what it remembers in a `StoreCache`, so that the tests can empty it for each new store.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from weakref import WeakSet

from cassandra.cqlengine import CQLEngineException
from cassandra.cqlengine.connection import get_session

if TYPE_CHECKING:
    from collections.abc import Callable


_caches: WeakSet[StoreCache[Any]] = WeakSet()


class StoreCache[T]:
    """Holds one value for each keyspace. `make_empty` returns the value of a store that was not seen yet."""

    def __init__(self, make_empty: Callable[[], T]) -> None:
        self._make_empty = make_empty
        self.by_keyspace: dict[str | None, T] = {}
        _caches.add(self)

    @property
    def value(self) -> T:
        """The value for the keyspace that the DAOs use. It needs no connection."""
        keyspace = _find_keyspace()
        try:
            return self.by_keyspace[keyspace]
        except KeyError:
            return self.by_keyspace.setdefault(keyspace, self._make_empty())

    @value.setter
    def value(self, value: T) -> None:
        self.by_keyspace[_find_keyspace()] = value


def forget() -> None:
    """Forget all that this process knows of the store that the DAOs use."""
    keyspace = _find_keyspace()
    for cache in list(_caches):
        cache.by_keyspace.pop(keyspace, None)


def _find_keyspace() -> str | None:
    try:
        session = get_session()
    except CQLEngineException:
        return None
    return None if session is None else str(session.keyspace)
