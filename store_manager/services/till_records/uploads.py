"""After a restore, the tills upload their records. An upload books nothing; it only keeps receipt numbers free."""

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
from store_manager.models.tills import Shift
from store_manager.services.access import callers
from store_manager.services.money import bookings
from store_manager.services.shop import shop
from store_manager.services.system import restores, upgrades
from store_manager.services.till_records import lost_cards, lost_customers, lost_orders, lost_postings
from store_manager.services.till_records.records import Record
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Sequence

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
    rows = [{"position": one.position, "sealed": text, **_describe(one)} for text, one in lost.items()]
    rows += [
        {"position": hashlib.sha256(text.encode()).hexdigest(), "outcome": RecordOutcome.UNREADABLE}
        for text in unreadable
    ]
    write = partial(till_record_rows.write, restored_at)
    parallel.run_each(lambda row: write(**row), rows, at_once=PARALLEL_WRITES, pool="till records")
    if upgrades.TO_1_1.is_finished():  # a server of version 1.0.0 would not skip the numbers
        _reserve_numbers(restored_at, list(lost.values()))
    tills, sender = till_record_rows.find_tills(restored_at), (callers.caller() or callers.SERVICE).key_id
    latest_of = {row["till"] for row in rows if row.get("till") and _reaches_backups_end(row, tills.get(row["till"]))}
    for code in sorted(latest_of):
        till_record_rows.write_till(restored_at, code, latest_sender=sender)
    known = tills.get(till or "") or RestoredTill()
    is_complete = bool(known.uploaded_at or till in latest_of or known.latest_sender == sender)
    if till and is_complete and not known.uploaded_at:
        till_record_rows.write_till(restored_at, till, uploaded_at=clocks.now(), uploaded_by=callers.caller_name())
    return Upload(len(opened) - len(unreadable), len(unreadable), is_complete)


def _reaches_backups_end(row: dict[str, Any], till: RestoredTill | None) -> bool:
    """Tell whether a record has its till's last receipt in the backup, or a later one.

    Only then was its browser that till at the time of the backup or after it. An iPad has two browsers, Safari and the
    installed app, and both may have sold on the first day.
    """
    return bool((row.get("receipt_number") or row.get("last_number") or 0) >= ((till and till.last_number) or 0))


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
    """Return what the report shows of a record."""
    values: dict[str, Any] = {"at": record.at}
    values["receipts"] = {f"{one.till}/{one.number}" for one in record.postings if one.number}
    if record.customer:
        return values | {"kind": "CUSTOMER", "reference": str(record.customer.user_id)}
    if closed := record.closed:
        values |= {"till": closed.till, "reference": str(closed.shift), "last_number": closed.last_number}
        return values | {"kind": "CLOSING", "amount": closed.counted}
    own = list(record.postings)
    if order := record.order:
        values |= {"kind": "ORDER", "reference": order.number}
        latest = bookings.of_order(order)[-1] if order.latest_entries else None
        own = [one for one in own if latest and one.position == str(latest.position)]
        if latest:
            values |= {"kind": latest.kind, "amount": sum(entry.collected for entry in latest.entries)}
    elif record.card:
        values |= {"kind": "NEW_CARD", "reference": record.card.last4}
        if operation := record.operation:
            values |= {"kind": operation.kind or bookings.PAYOUT, "amount": operation.owed or None}
    for one in own:
        values |= {"kind": one.kind, "amount": one.amount, "till": one.till, "receipt_number": one.number}
    return values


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
        in_backup = (tills[till].last_number if till in tills else None) or 0
        if number > in_backup:
            before = lost_postings.reserve_numbers(till, number, record)
            if (before.reserved_until or 0) <= in_backup < before.last_number:
                till_record_rows.write_till(restored_at, till, reused_until=before.last_number)
