"""The upgrades from one release to the next. Each is a gate for data that older servers would misread or erase.

A gate is open in a store that was created by its release or a later one. In an older store, and in one that was
restored from its backup, the gate is closed until `store-manager audit --finish-upgrade`. Each process remembers the
state, and a background job reads it again. So for a few seconds, some servers may see a gate open and others closed.

Gates open from the oldest to the newest, so an open gate implies that all older ones are open.

These shims let older servers run beside this one. The release that removes a shim must refuse a store whose upgrade is
not finished, and its restore must finish the upgrade. Code that only reads what a release has stored is never removed.

servers of  removed in  shim
0.1.0       2.0.0       the former search index, gated by two metadata entries: `services/indexes/legacy_search.py`,
                        `dao/words.py`, `models/words.py`, `services/indexes/busy_days.py`
0.1.0       2.0.0       SKUs and categories are also stored as typed: `services/catalogue/products.py`
0.1.0       2.0.0       payments and items keep their former form: `dao/orders.py`, `models/handovers.py`
1.0.0       2.0.0       every use of `TO_1_1`, such as the sale that reserves: `services/orders/sold_units.py`
1.0.0       2.0.0       a product's details are also written as JSON: `models/product_details.py`,
                        `dao/product_details.py`
1.0.0       2.0.0       sums are kept apart from theirs: `dao/sales_sums.py`, `services/indexes/sales_sums.py`,
                        `models/sales.py`, `models/journal.py`
1.0.0       2.0.0       a currency that they have changed is taken over: `services/upkeep/currency_changes.py`
1.0.0       2.0.0       the till omits fields that they refuse: `web/static/till/basket/basket.js`,
                        `web/static/till/till.js`
1.1.0       2.0.0       every use of `TO_1_2`
1.1.0       2.0.0       a late change is noted for each of their sums: `services/indexes/sales_sums.py`
1.1.0       2.0.0       reports accept their cursors: `services/reports/stock_value.py`,
                        `services/reports/write_offs.py`
1.1.0       2.0.0       the till omits `for_sale` if they refuse it: `web/static/till/shortages.js`
1.1.0       2.0.0       the dashboard omits `counted` if they refuse it: `web/static/office/home/tasks.js`
1.2.0       2.0.0       every use of `TO_1_3`
1.2.0       2.0.0       a reprint omits `copy` if they refuse it: `web/static/shared/orders/printing.js`
1.3.0       2.0.0       every use of `TO_1_4`
1.3.0       2.0.0       every use of `needsUpgrade` in the pages: `web/static/shared/upgrades.js`
1.3.0       2.0.0       they take an upgrade back with the link `setup/switches.py`
1.4.0       2.0.0       Home omits `paid` if they refuse it: `web/static/office/reports/unpaid.js`
1.4.0       2.0.0       their unverified backups are known by intents: `maintenance/backups/unverified_files.py`
1.4.0       2.0.0       every use of `TO_1_5`, apart from its `find_finish_time`
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from itertools import takewhile

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao.caches import StoreCache
from store_manager.errors import UpgradeUnfinished

REFRESH_S = 5.0


@dataclass(frozen=True)
class Upgrade:
    """The upgrade to a release, from any older one."""

    release: str
    migration: str
    """The first migration of the release. A store that did not need it has never had an older server."""
    fact: str
    """The name of the metadata entry that opens the gate, as the release's servers read it. Its value is the time."""

    def is_finished(self) -> bool:
        """Tell whether all older servers have stopped for good. Only a process's first call may send statements."""
        return self not in list_unfinished()

    def is_finished_by_now(self) -> bool:
        """As `is_finished`, but read a closed gate again: the operator may have finished the upgrade a moment ago."""
        if not self.is_finished():
            read()
        return self.is_finished()

    def require_finished(self, what: str) -> None:
        """Raise `UpgradeUnfinished` while the gate is closed. `what` begins the message, as in "An opening balance"."""
        if not self.is_finished_by_now():
            raise unfinished_error(what)

    def was_unfinished_at(self, moment: datetime) -> bool:
        """Tell whether older servers may have run at this time (naive UTC)."""
        return moment <= self.find_finish_time()

    def find_finish_time(self) -> datetime:
        """Return when the gate opened (naive UTC): the earliest time if it was never closed, the latest if it is."""
        if finished_at := metadata_rows.find(self.fact):
            return datetime.fromisoformat(finished_at)
        return datetime.min if self.is_finished() else datetime.max  # noqa: DTZ901 - naive UTC


UPGRADES = (
    TO_1_1 := Upgrade("1.1.0", "0009_give_product_details_columns", "upgrade_from_1_0_finished"),
    TO_1_2 := Upgrade("1.2.0", "0010_begin_the_upgrade_to_1_2", "upgrade_from_1_1_finished"),
    TO_1_3 := Upgrade("1.3.0", "0012_begin_the_upgrade_to_1_3", "upgrade_from_1_2_finished"),
    TO_1_4 := Upgrade("1.4.0", "0013_begin_the_upgrade_to_1_4", "upgrade_from_1_3_finished"),
    TO_1_5 := Upgrade("1.5.0", "0015_begin_the_upgrade_to_1_5", "upgrade_from_1_4_finished"),
)
"""One for each release, oldest first."""

_unfinished = StoreCache[list[Upgrade] | None](lambda: None)
"""The state as this process last read it."""


def unfinished_error(what: str) -> UpgradeUnfinished:
    """Return the refusal of something that waits for a gate. `what` begins the message."""
    # Not only those before this release: the command opens the gates of later releases too.
    return UpgradeUnfinished(
        f"{what} is not possible until the upgrade is finished: stop all servers of older versions, then "
        "run `store-manager audit --finish-upgrade`"
    )


def list_unfinished() -> list[Upgrade]:
    """Return the upgrades whose gates are closed, oldest first. Only a process's first call may send statements."""
    if _unfinished.value is None:
        read()
    return _unfinished.value or []


def read() -> bool:
    """Read the state from the database, remember it, and return whether all upgrades are finished."""
    unfinished = list(takewhile(_is_closed, reversed(UPGRADES)))[::-1]
    _unfinished.value = unfinished
    return not unfinished


def _is_closed(upgrade: Upgrade) -> bool:
    return not (metadata_rows.find(upgrade.fact) or metadata_rows.was_created_after(upgrade.migration))


def finish() -> None:
    """Open all gates. No older server may run from now on. After a crash, the next call opens the rest.

    An open gate keeps its time, because the audit excuses what older servers booked before it.
    """
    read()
    for upgrade in list_unfinished():
        metadata_rows.record(upgrade.fact, clocks.now().isoformat())
    _unfinished.value = []
