"""How many statements a test sends, and who answers them."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

from store_manager.database import context
from store_manager.database.stats import StatementStats

if TYPE_CHECKING:
    from collections.abc import Iterator


@contextmanager
def counted() -> Iterator[StatementStats]:
    """Count every statement that is sent inside."""
    stats = StatementStats()
    with context.statements(stats=stats):
        yield stats
