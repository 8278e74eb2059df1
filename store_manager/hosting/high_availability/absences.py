"""Which nodes have missed writes. Every machine keeps these records, and merges them with the others' (ADR 052).

Invariant: a node has every deletion that was acknowledged before its `since_s`, or all of them if it is not behind.

Without a quorum nothing is recorded, so a closed shop puts no machine behind. An absence of under about 15 s is not
recorded either, nor a write that an overloaded node drops. Hints and the scheduled repair deliver those writes. If all
machines are off for ten days before that, a row that was deleted just then may return.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.hosting.high_availability import rosters
from store_manager.schema.table_options import DEFAULT_GC_GRACE_S

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

MAX_BEHIND_S = DEFAULT_GC_GRACE_S - 24 * 3600
"""Cassandra forgets a deletion after its grace period. A node that still lacks it would then bring the row back."""


@dataclass(frozen=True)
class Absence:
    """When the shop has sold without a node, and when that node's last successful repair began. All are Unix times."""

    serial: int
    since_s: float = 0
    until_s: float = 0
    repaired_s: float = 0

    @property
    def is_behind(self) -> bool:
        """Whether the node may lack writes."""
        return self.until_s > self.repaired_s

    def is_late(self, time_s: float) -> bool:
        """Tell whether it is too late for a repair, so that the machine needs an empty node."""
        return self.is_behind and time_s - self.since_s > MAX_BEHIND_S


def parse(values: Mapping[str, Any]) -> tuple[Absence, ...]:
    """Return the records in the JSON of a status or a membership. A membership that 1.3.0 has saved has none."""
    return tuple(rosters.parse(Absence, one) for one in values.get("absences", ()))


def merge(member: rosters.Member, records: Iterable[Absence]) -> Absence:
    """Return what these records and the roster together say of a member's node."""
    own = [one for one in records if one.serial == member.serial]
    if member.absent_since_s:
        own.append(Absence(member.serial, member.absent_since_s, member.absent_since_s))
    repaired_s = max((one.repaired_s for one in own), default=0)
    if not (unrepaired := [one for one in own if one.until_s > repaired_s]):
        return Absence(member.serial, repaired_s=repaired_s)
    since_s = max(repaired_s, min(one.since_s for one in unrepaired))
    return Absence(member.serial, since_s, max(one.until_s for one in unrepaired), repaired_s)
