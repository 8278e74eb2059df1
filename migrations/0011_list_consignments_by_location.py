"""List the open and the closed consignments of each location, so that its reports read no others.

What servers of the previous version write meanwhile is missing until `store-manager audit --finish-upgrade`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from store_manager.schema.moves import Migrating


def migrate(step: Migrating) -> None:
    """Read every transfer and purchase order, and write its rows."""
    step.rebuild("consignment_listing")
