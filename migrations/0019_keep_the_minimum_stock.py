"""Keep the minimum of 10 that products without their own have had. A new store has none, until its owner sets one."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from store_manager.schema.moves import Migrating


def migrate(_step: Migrating) -> None:
    """Change nothing: a store keeps that minimum unless it was created without needing this migration."""
