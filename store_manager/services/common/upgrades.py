"""The gate for data that servers of version 1.0.0 would misread or erase.

The gate is open in a store that was created by a later version. In an older store, and in one that was restored from
its backup, the gate is closed until `store-manager audit --finish-upgrade`. Each process remembers the state, and a
background job reads it again. So for a few seconds, some servers may see the gate open and others closed.
"""

from __future__ import annotations

from datetime import datetime

from store_manager import clocks
from store_manager.dao import metadata
from store_manager.dao.keyspaces import current_keyspace
from store_manager.errors import UpgradeUnfinished

MIGRATION = "0009_give_product_details_columns"
"""The first migration after version 1.0.0. A store that did not need it has never had a server of that version."""

FINISHED = "upgrade_from_1_0_finished"
"""The name of the fact that opens the gate."""

REFRESH_S = 5.0

_is_finished: dict[str, bool] = {}
"""The state of each keyspace, as this process last read it."""


def is_finished() -> bool:
    """Tell whether all servers of 1.0.0 have stopped for good. Only the first call of a process may send statements."""
    known = _is_finished.get(current_keyspace())
    return read() if known is None else known


def require_finished(what: str) -> None:
    """Raise `UpgradeUnfinished` while the gate is closed. `what` begins the message, as in "An opening balance"."""
    if not (is_finished() or read()):  # the operator may have finished the upgrade a moment ago
        raise UpgradeUnfinished(
            f"{what} is not possible until the upgrade is finished: stop all servers before version 1.1.0, then "
            "run `store-manager audit --finish-upgrade`"
        )


def was_unfinished_at(moment: datetime) -> bool:
    """Tell whether servers of 1.0.0 may have run at this time (naive UTC)."""
    finished_at = metadata.find(FINISHED)
    return moment <= datetime.fromisoformat(finished_at) if finished_at else not is_finished()


def read() -> bool:
    """Read the state from the database, remember it, and return whether the upgrade is finished."""
    keyspace = current_keyspace()
    _is_finished[keyspace] = bool(metadata.find(FINISHED)) or metadata.was_created_after(MIGRATION)
    return _is_finished[keyspace]


def finish() -> None:
    """Open the gate. No server of 1.0.0 may run from now on. Idempotent."""
    metadata.record(FINISHED, clocks.now().isoformat())
    _is_finished[current_keyspace()] = True
