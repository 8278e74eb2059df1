"""When each past upgrade was finished. These times are data: they tell by which release's rules a row was written.

Audits and the valuation choose their rules by them. Nothing waits for them, because every store that is served
has passed all these upgrades. `store_manager.schema.conversion` records the times that a store lacks.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from itertools import takewhile

from store_manager.dao import metadata as metadata_rows


@dataclass(frozen=True)
class PastUpgrade:
    """The upgrade to a release, from any older one."""

    migration: str
    """The first migration of the release. A store that did not need it has never had an older server."""
    fact: str
    """The name of the metadata entry with the time."""

    def find_finish_time(self) -> datetime:
        """Return when the last older server had stopped (naive UTC), or the earliest time if the store had none."""
        finished_at = metadata_rows.find(self.fact)
        return datetime.fromisoformat(finished_at) if finished_at else datetime.min  # noqa: DTZ901 - naive UTC

    def was_unfinished_at(self, moment: datetime) -> bool:
        """Tell whether older servers may have run at this time (naive UTC)."""
        return moment <= self.find_finish_time()


PAST_UPGRADES = (
    TO_1_1 := PastUpgrade("0009_give_product_details_columns", "upgrade_from_1_0_finished"),
    TO_1_2 := PastUpgrade("0010_begin_the_upgrade_to_1_2", "upgrade_from_1_1_finished"),
    TO_1_3 := PastUpgrade("0012_begin_the_upgrade_to_1_3", "upgrade_from_1_2_finished"),
    TO_1_4 := PastUpgrade("0013_begin_the_upgrade_to_1_4", "upgrade_from_1_3_finished"),
    TO_1_5 := PastUpgrade("0015_begin_the_upgrade_to_1_5", "upgrade_from_1_4_finished"),
)
"""Oldest first."""


def list_unrecorded() -> list[PastUpgrade]:
    """Return the upgrades that the store has not passed, oldest first. Unless there is none, it has an older format."""
    return list(takewhile(_is_unrecorded, reversed(PAST_UPGRADES)))[::-1]


def _is_unrecorded(upgrade: PastUpgrade) -> bool:
    return not (metadata_rows.find(upgrade.fact) or metadata_rows.was_created_after(upgrade.migration))
