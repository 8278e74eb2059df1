"""The last backup in each folder or bucket."""

from __future__ import annotations

from store_manager.database.queries import param, prepare
from store_manager.models import BackupChain

_FIND = prepare(BackupChain.objects.filter(place=param()), at_start=False)
_SAVE = prepare(BackupChain.objects.insert(), at_start=False)


def find(place: str) -> BackupChain | None:
    """Return the last backup in a place, or None.

    Consistency: the read level. Idempotent. Partition: (place).
    """
    return _FIND.one(place=place)


def save(chain: BackupChain) -> None:
    """Record the last backup in a place.

    Consistency: the write level. Idempotent. Partition: (place).
    """
    _SAVE.run(chain)
