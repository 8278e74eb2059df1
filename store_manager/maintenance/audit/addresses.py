"""Audit of the delivery addresses: none is kept that no order needs."""

from __future__ import annotations

from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import order_addresses as address_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import write_times as write_time_rows
from store_manager.maintenance.audit.findings import Check, Code, Finding
from store_manager.models.order_addresses import OrderAddress
from store_manager.models.orders import OrderRow
from store_manager.services.orders import address_expiry

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage

MAX_DELAY = timedelta(days=2)
"""How long an expired or unused address may wait for the daily pass."""


class AddressCheck(Check[OrderAddress, UUID]):
    """Checks every address against its order."""

    name = "addresses"

    def pages(self) -> Iterator[ScanPage[OrderAddress]]:
        """Yield the addresses."""
        return scanned_rows.scan_table(OrderAddress)

    def select_suspects(self, items: list[OrderAddress]) -> set[UUID]:
        """Return the orders with an address that should have been deleted."""
        due_at = clocks.now() - MAX_DELAY
        return address_expiry.select_due([address for address in items if address.created_at < due_at], due_at)

    def inspect(self, key: UUID) -> list[Finding]:
        """Return a finding if an order still has such an address."""
        if not self.select_suspects(address_rows.list_all(key)):
            return []
        changed_at = write_time_rows.read_write_time(OrderRow, "version", {"order_id": key})
        severity = self.grace.with_recovery().judge_severity(changed_at)
        text = "The address has expired, or its order does not use it"
        repair = partial(address_expiry.delete_due, key)
        return [Finding(Code.PERSONAL_DATA_LEFT, text, f"order_addresses {key}", severity, repair)]
