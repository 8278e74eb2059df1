"""Records of the last repairs of the cluster. The services decide when the next one is due."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.database.queries import param, prepare
from store_manager.models.repairs import Repair

if TYPE_CHECKING:
    from datetime import datetime

_FIND = prepare(Repair.objects.filter(kind=param()))
_NOTE = prepare(Repair.objects.insert())


def find_repair(kind: str) -> Repair | None:
    """Return the last complete repair of this kind, or None.

    Consistency: the read level. Idempotent. Partition: (kind).
    """
    return _FIND.one(kind=kind)


def note_repair(kind: str, *, started_at: datetime, finished_at: datetime, nodes: int) -> None:
    """Record a complete repair.

    Consistency: the write level. Idempotent. Partition: (kind).
    """
    _NOTE.run(Repair(kind=kind, started_at=started_at, finished_at=finished_at, nodes=nodes))
