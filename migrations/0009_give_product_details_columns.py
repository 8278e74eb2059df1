"""Begin the upgrade from version 1.0.0.

What servers of that version would misread waits for `store-manager audit --finish-upgrade`.
"""

from store_manager.schema.moves import Migrating


def migrate(step: Migrating) -> None:
    """Change no row: the record of this migration tells the servers that the store is older."""
