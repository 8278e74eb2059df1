"""The one gate: what servers of the previous release would misread or erase waits until the upgrade is finished.

The gate is open in a store that this release has created or restored. In a store of the previous release, it is closed
until `store_manager.schema.fences` finishes the upgrade. Each process remembers the state, and a background job reads
it again. So for a few seconds, some servers may see the gate open and others closed.

Older releases have no gate. Their stores are converted while no server runs (`store_manager.schema.conversion`). The
next release takes this gate over: it deletes each use, and adds this upgrade to `past_upgrades`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import metadata as metadata_rows
from store_manager.dao.caches import StoreCache
from store_manager.errors import SchemaBehind, UpgradeUnfinished
from store_manager.services.system import past_upgrades

if TYPE_CHECKING:
    from datetime import datetime

RELEASE = "2.0.0"
MIGRATION = "0017_begin_the_upgrade_to_2_0"
"""The first migration of this release. A store that did not need it has never had an older server."""

FINISHED_AT = "upgrade_from_1_5_finished"
OLDEST_RELEASE = "oldest_release"
"""The names of two metadata entries: when the gate opened, and the oldest release that may serve the store."""

REFRESH_S = 5.0


class _State(NamedTuple):
    is_finished: bool
    oldest_release: str | None


_state = StoreCache[_State | None](lambda: None)
"""The state as this process last read it."""


def is_finished() -> bool:
    """Tell whether all older servers have stopped for good. Only a process's first call may send statements."""
    return _state.value.is_finished if _state.value else read()


def is_finished_now() -> bool:
    """Tell the same, but read a closed gate again: the operator may have finished the upgrade a moment ago."""
    return is_finished() or read()


def require_finished(what: str) -> None:
    """Raise `UpgradeUnfinished` while the gate is closed. `what` begins the message, as in "An opening balance"."""
    if not is_finished_now():
        raise UpgradeUnfinished(
            f"{what} is not possible until the upgrade is finished: stop all servers of older versions, then "
            "run `store-manager audit --finish-upgrade`"
        )


def read() -> bool:
    """Read the state from the database, remember it, and return whether the upgrade is finished."""
    oldest = metadata_rows.find(OLDEST_RELEASE)
    has_fence = bool(oldest) and _parse(str(oldest)) >= _parse(RELEASE)
    _state.value = state = _State(has_fence or metadata_rows.was_created_after(MIGRATION), oldest)
    return state.is_finished


def record_finish(moment: datetime) -> None:
    """Open the gate at this time (naive UTC). The servers of the previous release must be fenced off."""
    metadata_rows.record_together({FINISHED_AT: moment.isoformat(), OLDEST_RELEASE: RELEASE})
    read()


def require_servable() -> None:
    """Read the state. Raises `SchemaBehind` if the store is too old or too new for this release."""
    if past_upgrades.list_unrecorded():
        raise SchemaBehind(
            "This store is older than version 1.5.0, or its upgrade to 1.5.0 is not finished. Make a backup, stop "
            "every server, and run `store-manager schema sync --servers-stopped`"
        )
    read()
    require_not_fenced_off()


def require_not_fenced_off() -> None:
    """Raise `SchemaBehind` if a later release had finished its upgrade at the last reading. It sends no statement."""
    oldest = _state.value and _state.value.oldest_release
    if oldest and _parse(oldest) > _parse(RELEASE):
        raise SchemaBehind(f"This store was upgraded, and needs servers of version {oldest} or later: replace this one")


def _parse(release: str) -> list[int]:
    return [int(number) for number in release.split(".")]
