"""Resets derived data after a clock rollback, and flags the sales made under a wrong clock. It deletes no booking."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import journal as journal_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import recovery as checkpoint_rows
from store_manager.dao import webhooks as webhook_rows
from store_manager.models import LargeSalesSum, LocationSum, ProductDigest, SalesSum, Valuation
from store_manager.models.access_keys import ENROLMENT, LINK
from store_manager.services.access import callers, keys
from store_manager.services.catalogue import supplier_names
from store_manager.services.events import webhooks
from store_manager.services.money.journal import FIRST_TIME
from store_manager.services.orders import corrections
from store_manager.services.recovery import recovery
from store_manager.services.reports import month_closings
from store_manager.services.system import backup_records

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.database.connections import Database


def reset_derived_data(database: Database, latest: datetime) -> None:
    """Reset the derived data after a clock rollback from `latest` (naive UTC). Idempotent.

    No server may run, and no write time may be in the future.
    """
    latest += 2 * clocks.USUAL_SKEW
    clock_reset_rows.record(latest)
    now = clocks.now()
    # Recovery would reach the intents of the future only when their time has come.
    list(recovery.recover(recovery.Limits(pending=now - latest - clocks.WORST_SKEW, unpaid=None)))
    position = listing_rows.time_of(now - clocks.USUAL_SKEW)
    checkpoint_rows.move_back_to(position)
    for row in webhook_rows.list_all():
        webhook_rows.change(row, position=position, has_gap=True, **webhooks.HEALTHY)
    for model in (LocationSum, LargeSalesSum, SalesSum, Valuation, ProductDigest):
        database.raw.execute(f"TRUNCATE {model.table_name().format(keyspace=database.keyspace)}")
    journal_rows.forget_sums(FIRST_TIME, latest)
    supplier_names.read_again()
    backup_records.announce_repair(0)
    with callers.as_service():
        month_closings.reopen_premature()
        for key in keys.list_all():
            if key.kind in (LINK, ENROLMENT) and key.created_at > now:
                keys.revoke(key)


def flag_sales(first: datetime, last: datetime) -> None:
    """Put the sales between two times (naive UTC) on the list of sales to review. Idempotent."""
    after: str | None = listing_rows.time_of(first)
    while after:
        entries, after = listing_rows.walk(
            listing_rows.ORDERS,
            listing_rows.ALL,
            after=after,
            before=listing_rows.time_of(last),
            limit=100,
            oldest_first=True,
        )
        with callers.as_service():
            for entry in entries:
                corrections.flag_wrong_clock(entry.key)
