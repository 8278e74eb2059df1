"""Record that servers of version 1.4.0 may use this store.

Whatever they would misread then waits for `store-manager audit --finish-upgrade`. Version 1.4.0 does not know this
migration, so its `run` and `restore` refuse the store and its backups, which may have such data.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from store_manager.schema.moves import Migrating


def migrate(step: Migrating) -> None:
    """Change no row. The record of this migration is all that the servers need."""
