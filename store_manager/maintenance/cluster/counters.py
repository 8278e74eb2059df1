"""Each node's counters of hints and read repairs: they show how the cluster repairs itself."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from store_manager.maintenance.cluster.management import Management


@dataclass(frozen=True)
class RepairCounters:
    """Hints that a node has stored for others, and replayed or failed to replay; rows that it repaired by reads."""

    hints_stored: int
    hints_replayed: int
    hints_failed: int
    read_repairs: int


def read(management: Management) -> RepairCounters:
    """Return the counters of a node since its start."""
    return RepairCounters(
        hints_stored=management.read_counter("Storage", "TotalHints"),
        hints_replayed=management.read_counter("HintsService", "HintsSucceeded"),
        hints_failed=management.read_counter("HintsService", "HintsFailed"),
        read_repairs=management.read_counter("ReadRepair", "RepairedBlocking"),
    )
