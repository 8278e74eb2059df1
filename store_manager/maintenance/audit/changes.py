"""Audit of the list of changes: whether it has the last change of each product and user.

Those of orders are listed before they are made, and readers leave out what was not: rows too many expire by themselves.
"""

from __future__ import annotations

from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager import clocks
from store_manager.dao import changes as change_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding, GracePeriod, inspect_unchanged
from store_manager.models import Product
from store_manager.models.changes import KEPT_DAYS
from store_manager.models.claims import ResourceState
from store_manager.services.indexes import change_log

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage
    from store_manager.models.base import UniqueModel
    from store_manager.services.unique_values.resources import UniqueResource


class ChangeCheck(Check[Any, UUID]):
    """Checks that the last change of every product, or every user, is listed if it has a name."""

    def __init__(self, grace: GracePeriod, resource: UniqueResource[Any]) -> None:
        super().__init__(grace)
        self.name = f"changes of {resource.noun}s"
        self._resource = resource

    def pages(self) -> Iterator[ScanPage[Any]]:
        """Yield the rows, in any state."""
        return scanned_rows.scan_products() if self._resource.model is Product else scanned_rows.scan_users()

    def select_suspects(self, items: list[UniqueModel]) -> Iterator[UUID]:
        """Return the rows whose last change is not listed."""
        since = clocks.now() - timedelta(days=KEPT_DAYS)
        named = [
            self._resource.last_change_of(row)
            for row in items
            if row.updated_by
            and row.state not in (ResourceState.DRAFT, ResourceState.REFUSED)
            and row.updated_at > since
        ]
        yield from (change.key for change in change_rows.find_missing(named))

    def inspect(self, key: UUID) -> list[Finding]:
        """Return a finding if the last change of a row is not listed."""
        return inspect_unchanged(
            partial(self._resource.rows.find, key, serial=True), lambda row: row.version, partial(self._judge, key)
        )

    def _judge(self, key: UUID, row: UniqueModel) -> list[Finding]:
        if not list(self.select_suspects([row])):
            return []
        return [
            Finding(
                Code.CHANGE_MISSING,
                f"The list of changes lacks what {row.updated_by} did last",
                f"changes of {self._resource.noun} {key}",
                self.grace.judge_severity(row.updated_at),
                repair=partial(change_log.add, self._resource.last_change_of(row)),
            )
        ]
