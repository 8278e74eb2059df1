"""Audit of the suppliers' bills: each has its copies, and no two have one number or charge one delivery."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import bills as bill_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding, inspect_unchanged
from store_manager.models.bills import Bill, Section
from store_manager.services.purchasing import bill_rules

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage


class BillCheck(Check[Bill, UUID]):
    """Checks the bills of every supplier."""

    name = "bills"

    def pages(self) -> Iterator[ScanPage[Bill]]:
        """Yield the ids of the suppliers that have bills."""
        return scanned_rows.scan_keys(Bill)

    def select_suspects(self, items: list[Bill]) -> list[UUID]:
        """Return the suppliers whose bills seem wrong."""
        return [row.supplier_id for row in items if _judge(bill_rows.list_all(row.supplier_id))]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with the bills of a supplier."""
        return inspect_unchanged(
            lambda: bill_rows.list_all(key, serial=True) or None, lambda rows: rows[0].version, _judge
        )


def _judge(rows: list[Bill]) -> list[Finding]:
    stored = [row for row in rows if row.section != Section.HEAD]
    needed = [copy for row in stored if row.section == Section.ANY for copy in bill_rules.list_copies(row)]
    differing = set(map(_describe, stored)) ^ set(map(_describe, needed))
    faults = {f"The rows of bill {bill_id} differ" for bill_id, *_ in differing}
    taken = Counter(row.position for row in needed if row.section in (Section.NUMBER, Section.DELIVERY))
    faults |= {f"{count} bills have {position}" for position, count in taken.items() if count > 1}
    return [Finding(Code.BILL_WRONG, "; ".join(sorted(faults)), f"bills {rows[0].supplier_id}")] if faults else []


def _describe(row: Bill) -> tuple[object, ...]:
    return row.bill_id, str(row.section), row.position, row.revision, row.total, row.tax
