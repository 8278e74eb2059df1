"""The one step of every way back in time. A restore, a snapshot, a rollback and a resumed machine run it.

Older data do not know what was revoked, erased or issued after them. The step keeps all that from being undone.

Its caller keeps the servers away until it has ended, and runs it again after a crash. A restore and a snapshot leave a
mark for that (`backup_records.require_finished_restore`), a resumed machine has a file, and a rollback works on a copy.

A rollback to version 1.5.0 runs this file with that version's package. So it may use only what that version has, and
what `store_manager.hosting.upgrade.step_in_1_5` provides.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.maintenance.backups import ending_lists
from store_manager.models.access_keys import LASTING
from store_manager.services.access import callers, keys, staff
from store_manager.services.system import restores
from store_manager.services.till_records import uploads

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from datetime import datetime

    from store_manager.settings import Settings


def make_safe(
    settings: Settings,
    data_from: datetime | None,
    *,
    keep_keys: bool,
    places: Sequence[str] = (),
    repair: Callable[[], object] = lambda: None,
) -> list[str]:
    """Prepare data of an earlier time (naive UTC, if known) for serving. Return what to tell the operator. Repeatable.

    `places` may have further lists of erased customers and voided cards. `repair` runs when those have been applied.
    """
    told = list(_describe_access(settings, keep_keys=keep_keys))
    if not keep_keys:
        _end_access()
    found = ending_lists.read(settings, places)
    told += ending_lists.describe(found, ending_lists.apply(found))
    repair()
    restores.record(data_from)  # this begins a new series of invoices, and pauses e-mail and webhooks
    uploads.await_tills()
    return [
        *told,
        "Invoices and credit notes continue in a new series",
        "E-mail and webhooks are paused, until an owner resumes them in the back office",
        "Sign in at each till, then apply the tills' records in the back office, under After a restore",
    ]


def _end_access() -> None:
    """End all keys, devices, links and sessions, and every PIN with its approvals and its recovery code."""
    with callers.as_service():
        for key in keys.list_all():
            if key.kind in LASTING or key.ends_at > clocks.now():  # a key may only seem ended, by a wrong clock
                keys.revoke(key)
        staff.clear_secrets()


def _describe_access(settings: Settings, *, keep_keys: bool) -> Iterator[str]:
    """Yield who has access in these data, what becomes of that, and how the owner gets in."""
    all_keys = keys.list_all()
    valid = (key for key in all_keys if key.revoked_at is None and key.ends_at > clocks.now())
    names = ", ".join(sorted({f"{key.name} ({key.role or 'device'})" for key in valid}))
    people = ", ".join(f"{member.name} ({member.role})" for member in staff.list_all() if member.has_pin)
    if keep_keys:
        if names:
            yield f"These access keys are valid, even if they were revoked later: {names}"
        if people:
            yield f"These people have their former PINs and recovery codes, even if they have left: {people}"
        return
    if names:
        is_shop = bool(settings.store_address)
        how = "in the back office, under Staff and devices" if is_shop else "with `store-manager keys create`"
        yield f"These access keys were revoked: {names}. Create new ones {how}"
    if people:
        yield f"These people have no PIN now: {people}. An owner sets new ones"
    if all_keys:
        yield "An owner signs in with `store-manager keys link NAME --role owner`"
