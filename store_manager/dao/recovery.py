"""The checkpoints of recovery: the positions up to which every intent is finished."""

from __future__ import annotations

from datetime import datetime

from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.database.queries import param, prepare
from store_manager.models.orders import RecoveryCheckpoint

PENDING = "pending"
"""The purpose of the checkpoints before which no order is PENDING."""

WATERMARK = "events"
"""The purpose of the checkpoint up to which no call can change anything more."""

_FIND = prepare(RecoveryCheckpoint.objects.filter(purpose=param(), shard=param()))
_FIND_ALL = prepare(RecoveryCheckpoint.objects.filter(purpose=param(), shard__in=param("shards")).only(["position"]))
_FIND_MANY = prepare(RecoveryCheckpoint.objects.filter(purpose__in=param("purposes"), shard__in=param("shards")))
_SCAN = prepare(RecoveryCheckpoint.objects.all(), at_start=False)
_SAVE = prepare(RecoveryCheckpoint.objects.insert("purpose", "shard", "position"))


def find_checkpoint(purpose: str, shard: int) -> str:
    """Return the position up to which every intent is finished, or "" if there is none.

    Consistency: the read level. Idempotent. Partition: (purpose, shard).
    """
    found = _FIND.one(purpose=purpose, shard=shard)
    return "" if found is None else str(found.position)


def find_checkpoints(purposes: list[str]) -> dict[tuple[str, int], str]:
    """Return the checkpoints that these purposes have, by purpose and shard.

    Consistency: the read level. Idempotent. Partitions: each (purpose, shard).
    """
    found = _FIND_MANY.all(purposes=purposes, shards=range(intent_rows.INTENTS.shards))
    return {(row.purpose, row.shard): row.position for row in found}


def find_finished_until(purpose: str) -> datetime:
    """Return the time (naive UTC) up to which every intent of all shards is finished; without one, the earliest.

    Consistency: the read level. Idempotent. Partition: (purpose, shard) of each shard.
    """
    shards = range(intent_rows.INTENTS.shards)
    found = [row.position for row in _FIND_ALL.all(purpose=purpose, shards=shards)]
    return listing_rows.moment_of(min(found)) if len(found) == len(shards) else datetime.min  # noqa: DTZ901 - naive UTC


def save_checkpoint(purpose: str, shard: int, position: str) -> None:
    """Save the position up to which every intent is finished.

    Consistency: the write level. Idempotent. If an older position overwrites a newer one, recovery only works twice.
    Partition: (purpose, shard).
    """
    _SAVE.run(purpose=purpose, shard=shard, position=position)


def move_back_to(position: str) -> None:
    """Replace every later checkpoint by this position.

    Consistency: the read level, then the write level. Idempotent. Partitions: all of the table, some dozen rows.
    """
    for row in _SCAN.all():
        if row.position > position:
            save_checkpoint(row.purpose, row.shard, position)
