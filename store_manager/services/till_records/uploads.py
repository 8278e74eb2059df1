"""After a restore, the tills upload their records. An upload books nothing; it only keeps receipt numbers free.

Only the device that sent a till's latest receipts can report that till as complete.
"""

from __future__ import annotations

import hashlib
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager import clocks
from store_manager.dao import scans as scanned_rows
from store_manager.dao import shifts as shift_rows
from store_manager.dao import till_records as till_record_rows
from store_manager.errors import Conflict
from store_manager.models.till_records import RecordOutcome, RestoredTill
from store_manager.models.tills import Posting, Shift
from store_manager.services.access import callers
from store_manager.services.money import bookings
from store_manager.services.shop import shop
from store_manager.services.system import restores
from store_manager.services.till_records import lost_cards, lost_customers, lost_orders, lost_postings
from store_manager.services.till_records.records import Record
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.models.orders import Order

PARALLEL_WRITES = 8


class Upload(NamedTuple):
    """How many records of an upload the store has sealed, how many not, and whether its till is complete."""

    accepted: int
    unreadable: int
    is_complete: bool


def require_restored() -> datetime:
    """Return the time of the last restore. Raises `Conflict` if there was none."""
    restored_at = restores.find_time()
    if restored_at is None:
        raise Conflict("This store was never restored from a backup, so it lacks nothing that a till has.")
    return restored_at


def await_tills() -> None:
    """Note the last receipt number of each till in a store that was just restored. No server may run yet."""
    restored_at, last = require_restored(), dict[str, int]()
    for page in scanned_rows.scan_keys(Shift):
        for key in page.items:
            last[key.till] = max(key.shift, last.get(key.till, 0))
    for till, number in last.items():
        if shift := shift_rows.find(till, number):
            till_record_rows.write_till(restored_at, till, last_number=shift.last_number)


def upload(texts: Sequence[str], till: str | None = None) -> Upload:
    """Keep these records until an owner applies them. With `till`, that till has no more. Idempotent.

    That claim counts only from the caller who has sent the till's latest records. It is no error from another caller,
    because a till of version 1.2.0 makes it from every browser.

    Raises `Conflict`, and `RequestInvalid` for a till that the shop does not have.
    """
    restored_at = require_restored()
    shop.current(till=till)
    opened = {text: Record.unseal(text) for text in texts}
    moved_at = _find_end_of_move(restored_at)
    lost = {text: record for text, record in opened.items() if record and _may_be_lost(record, restored_at, moved_at)}
    unreadable = [text for text, record in opened.items() if record is None]
    rows = _store_records(restored_at, lost, unreadable)
    _reserve_numbers(restored_at, list(lost.values()))
    is_complete = _note_progress(restored_at, rows, till)
    return Upload(len(opened) - len(unreadable), len(unreadable), is_complete)


def _store_records(restored_at: datetime, lost: dict[str, Record], unreadable: list[str]) -> list[dict[str, Any]]:
    """Write a row for each record that may be lost, by its sealed text, and for each unreadable text. Return them."""
    rows = [{"position": record.position, "sealed": text, **_describe(record)} for text, record in lost.items()]
    for text in unreadable:
        digest = hashlib.sha256(text.encode()).hexdigest()
        rows.append({"position": digest, "outcome": RecordOutcome.UNREADABLE})
    write = partial(till_record_rows.write, restored_at)
    parallel.run_each(lambda row: write(**row), rows, at_once=PARALLEL_WRITES, pool="till records")
    return rows


def _note_progress(restored_at: datetime, rows: list[dict[str, Any]], finished_till: str | None) -> bool:
    """Note the caller as the sender of the tills' latest records. Tell whether the `finished_till` is complete.

    A till is complete if it was before, or if this caller has sent its latest records, now or in an earlier upload.
    """
    tills = till_record_rows.find_tills(restored_at)
    sender = (callers.caller() or callers.SERVICE).key_id
    with_latest_records = {row["till"] for row in rows if _reaches_backups_end(row, tills)}
    for till in sorted(with_latest_records):
        till_record_rows.write_till(restored_at, till, latest_sender=sender)
    before = tills.get(finished_till or "") or RestoredTill()
    if before.uploaded_at:
        return True
    has_sent_latest = finished_till in with_latest_records or before.latest_sender == sender
    if finished_till and has_sent_latest:
        uploaded_by = callers.caller_name()
        till_record_rows.write_till(restored_at, finished_till, uploaded_at=clocks.now(), uploaded_by=uploaded_by)
    return bool(has_sent_latest)


def _reaches_backups_end(row: dict[str, Any], tills: dict[str, RestoredTill]) -> bool:
    """Tell whether a record has its till's last receipt in the backup, or a later one.

    Only then was its browser that till at the time of the backup or after it. An iPad has two browsers, Safari and the
    installed app, and both may have sold on the first day.
    """
    if not row.get("till"):
        return False
    number: int = row.get("receipt_number") or row.get("last_number") or 0
    return number >= _last_number_in_backup(row["till"], tills)


def _last_number_in_backup(till: str, tills: dict[str, RestoredTill]) -> int:
    """Return the number of a till's last receipt in the backup, or 0 if it has none there."""
    if till not in tills:
        return 0
    return tills[till].last_number or 0


def _may_be_lost(record: Record, restored_at: datetime, moved_at: datetime) -> bool:
    # The details of a customer are stored only if they are needed: the store may have erased them.
    if record.at < restored_at and not record.customer:
        return True
    was_clock_ahead = record.at > clocks.now() + clocks.USUAL_SKEW
    return (was_clock_ahead or record.at < max(restored_at, moved_at)) and not is_present(record)


def _find_end_of_move(restored_at: datetime) -> datetime:
    """Return when the last till reached this store. Until then, the old store may have sold, as in a planned move.

    What this store lacks of a later time is from a trial copy, which has the same key.
    """
    rows = till_record_rows.find_tills(restored_at)
    times = {till: row.uploaded_at or row.waived_at for till, row in rows.items()}
    return max((times.get(one.till) or datetime.max for one in shop.current().tills), default=datetime.max)  # noqa: DTZ901


def is_present(record: Record) -> bool:
    """Tell whether the store has the booking of a record."""
    if record.order:
        return lost_orders.is_present(record.order)
    if record.card:
        return lost_cards.is_present(record.card, record.operation)
    if record.closed:
        return lost_postings.has_closing(record.closed)
    if record.customer:
        return lost_customers.is_present(record.customer)
    return lost_postings.has_movement(record.postings[0])


def waive(till: str) -> None:
    """Stop waiting for a till. It may still upload. Raises as `upload`."""
    restored_at = require_restored()
    shop.current(till=till)
    till_record_rows.write_till(restored_at, till, waived_at=clocks.now())


def _describe(record: Record) -> dict[str, Any]:
    """Return the columns that the report shows of a record. If a till has posted its booking, that posting counts."""
    receipts = {f"{posting.till}/{posting.number}" for posting in record.postings if posting.number}
    values: dict[str, Any] = {"at": record.at, "receipts": receipts}
    if record.customer:
        return values | {"kind": "CUSTOMER", "reference": str(record.customer.user_id)}
    if closed := record.closed:
        values |= {"till": closed.till, "reference": str(closed.shift), "last_number": closed.last_number}
        return values | {"kind": "CLOSING", "amount": closed.counted}
    if record.order:
        return values | _describe_order(record.order, record.postings)
    if record.card:
        values |= {"kind": "NEW_CARD", "reference": record.card.last4}
        if operation := record.operation:
            values |= {"kind": operation.kind or bookings.PAYOUT, "amount": operation.owed or None}
    return values | _describe_last_posting(record.postings)


def _describe_order(order: Order, postings: Sequence[Posting]) -> dict[str, Any]:
    """Return the columns for the last change of an order. The postings of its earlier bookings do not count."""
    if not order.latest_entries:
        return {"kind": "ORDER", "reference": order.number}
    booking = bookings.of_order(order)[-1]
    amount = sum(entry.collected for entry in booking.entries)
    of_booking = [posting for posting in postings if posting.position == str(booking.position)]
    return {"kind": booking.kind, "reference": order.number, "amount": amount} | _describe_last_posting(of_booking)


def _describe_last_posting(postings: Sequence[Posting]) -> dict[str, Any]:
    if not postings:
        return {}
    last = postings[-1]
    return {"kind": last.kind, "amount": last.amount, "till": last.till, "receipt_number": last.number}


def _reserve_numbers(restored_at: datetime, lost: Sequence[Record]) -> None:
    """Let the new receipts of each till continue above those of these records."""
    highest: dict[str, tuple[int, Record]] = {}
    for record in lost:
        used = [(one.till, one.number or 0) for one in record.postings]
        for till, number in [(record.closed.till, record.closed.last_number)] if record.closed else used:
            if till not in highest or number > highest[till][0]:
                highest[till] = number, record
    tills = till_record_rows.find_tills(restored_at)
    for till, (number, record) in highest.items():
        in_backup = _last_number_in_backup(till, tills)
        if number > in_backup:
            before = lost_postings.reserve_numbers(till, number, record)
            if (before.reserved_until or 0) <= in_backup < before.last_number:
                till_record_rows.write_till(restored_at, till, reused_until=before.last_number)
