"""Convert the data of releases before 1.5.0, and record that servers of version 1.5.0 may use this store.

A store whose upgrade to 1.5.0 is finished has nothing to convert. Whatever its servers would misread waits for
`store-manager audit --finish-upgrade`. Version 1.5.0 does not know this migration, so its `run` and `restore` refuse
the store and its backups, which may have such data.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.schema.conversion import convert

if TYPE_CHECKING:
    from store_manager.schema.moves import Migrating


def migrate(step: Migrating) -> None:
    """Convert the store, if it has an older format."""
    convert(step.runner)
