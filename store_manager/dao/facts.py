"""Facts about the whole store, which the services hold against the settings."""

from __future__ import annotations

from store_manager.database.queries import param, prepare
from store_manager.models.facts import StoreFact

UPGRADE_BEGUN, UPGRADE_FINISHED = "words_copied_until", "words_finished"
"""While only the first of these facts is recorded, servers of version 0.1.0 may still run."""

_FIND = prepare(StoreFact.objects.filter(name=param()))
_RECORD = prepare(StoreFact.objects.insert("name", "value"))


def find(name: str) -> str | None:
    """Return the value of a fact, or None.

    Consistency: the read level. Idempotent. Partition: (name).
    """
    fact = _FIND.one(name=name)
    return None if fact is None else fact.value


def record(name: str, value: str) -> None:
    """Record a fact, in the place of what was recorded under its name.

    Consistency: the write level. Idempotent. Partition: (name).
    """
    _RECORD.run(name=name, value=value)
