"""Rows that are there whenever a node is, and readers that read them all the while."""

from __future__ import annotations

import threading
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from cassandra.cqlengine import columns

from store_manager.database.context import deadline
from store_manager.database.queries import param, prepare
from store_manager.errors import OutcomeUnknown
from store_manager.models.base import StoreModel
from tests.support.database.schemas import make_table
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database

KEYS = [uuid4() for _ in range(30)]
PACE_S = 0.05
"""Readers leave most of the processors to the nodes that start meanwhile."""


class Beacon(StoreModel):
    """A row that is there whenever a node is."""

    __table_name__ = "beacons"

    beacon_id = columns.UUID(partition_key=True)
    version = columns.BigInt()


ONE = Beacon.objects.filter(beacon_id=param("key"))
FIND = prepare(ONE, at_start=False)
INSERT = prepare(Beacon.objects.if_not_exists().insert(), at_start=False)
CHANGE = prepare(ONE.iff(version=param()).update(version=param()), at_start=False)


def light(database: Database) -> None:
    """Make the beacons."""
    make_table(database, Beacon)
    for key in KEYS:
        assert INSERT.run(beacon_id=key, version=0)
    assert version_of(KEYS[0]) == 0


def version_of(key: UUID) -> int:
    """Read a beacon, which is there."""
    found = FIND.one(key=key)
    assert found is not None
    return int(found.version)


@contextmanager
def readers(count: int = 4) -> Iterator[list[Any]]:
    """Read all the while, and collect each failure and each answer that took too long for a request."""
    failures: list[Any] = []
    stop, reads = threading.Event(), [0] * count

    def work(number: int) -> None:
        while not stop.wait(PACE_S):
            try:
                with deadline(5):
                    version_of(KEYS[reads[number] % len(KEYS)])
            except Exception as error:  # noqa: BLE001 - whatever it is, it is a failed read
                failures.append(error)
            reads[number] += 1

    threads = [threading.Thread(target=work, args=(number,)) for number in range(count)]
    for thread in threads:
        thread.start()
    try:
        yield failures
    finally:
        before = sum(reads)
        until(lambda: sum(reads) > before + 50, "reads go on")
        stop.set()
        for thread in threads:
            thread.join()


def settle(key: UUID) -> None:
    """Send one guarded write until its outcome is known."""
    version, unknown = version_of(key), 0
    while True:
        try:
            is_applied = CHANGE.run(key=key, version=version + 1, if_version=version)
        except OutcomeUnknown:
            unknown += 1
            assert unknown < 5
        else:
            assert is_applied or unknown, "nobody else writes this row"
            assert version_of(key) == version + 1
            return
