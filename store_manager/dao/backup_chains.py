"""The records of the dated backups."""

from __future__ import annotations

from store_manager.database.queries import param, prepare
from store_manager.models import BackupChain
from store_manager.models.orders import INTENT_TTL_S

_FIND = prepare(BackupChain.objects.filter(file_end=param()), at_start=False)
_SAVE = prepare(BackupChain.objects.ttl(param()).insert(), at_start=False)


def find(file_end: str) -> BackupChain | None:
    """Return the record of the backup that ends with these bytes, or None.

    Consistency: the read level. Idempotent. Partition: (file_end).
    """
    return _FIND.one(file_end=file_end)


def save(chain: BackupChain) -> None:
    """Record a backup.

    Consistency: the write level. Idempotent. Partition: (file_end).
    """
    _SAVE.run(chain, ttl=INTENT_TTL_S)
