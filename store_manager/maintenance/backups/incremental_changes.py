"""Finds the rows that the list of changes has gained since the last backup.

A change is listed among all of its kind, by its person, and by its thing. The changes of orders and stocks are many,
and they are read by time. The other kinds are read whole, because a row may be added long after its time.

Only the pulse of a drawer can leave the list again, so the partitions that may have lost one are copied whole.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING, Any

from store_manager import clocks
from store_manager.dao import changes as change_rows
from store_manager.dao import listings as listing_rows
from store_manager.models.changes import KEPT_DAYS, KINDS, ORDER, STOCK, TILL
from store_manager.models.orders import OrderStatus
from store_manager.services.access import callers, keys, staff
from store_manager.services.batches import records
from store_manager.services.indexes import change_log
from store_manager.services.printers import drawers
from store_manager.services.shop import shop
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.dao.table_copies import RowCopy, TableCopier
    from store_manager.models import BackupChain
    from store_manager.models.orders import Order

LATE_REPEAT = timedelta(days=1)
"""If a call dies before it has listed the change of a stock, its repeat adds the row, at the time of the change."""


class IncrementChanges:
    """The changes of one increment."""

    def __init__(self, copier: TableCopier, base: BackupChain, max_delay: timedelta | None = None) -> None:
        """With `max_delay`, it does not look for rows that were added longer than that after their time."""
        self._copier, self._base = copier, base
        self._start = listing_rows.time_of(base.complete_until)
        self._start_of_stocks = listing_rows.time_of(base.complete_until - (max_delay or LATE_REPEAT))
        oldest = base.complete_until - max_delay if max_delay else clocks.now() - timedelta(days=KEPT_DAYS)
        self._start_of_rare = listing_rows.time_of(oldest)
        self._names: set[str | None] = {callers.SERVICE.name, callers.LOCKED_TILL}
        self._starts: dict[tuple[Any, ...], str | None] = {}
        """What is to be read: a partition from a position on, or a single row."""

    def note_order(self, order: Order) -> None:
        """Take note of an order that may have changed. An offline sale is listed at the time that it was made."""
        head = order.head
        self._names |= {
            *head.reached_by.values(),
            *(one.by for one in order.entries),
            *(one.by for one in order.handovers),
        }
        if (position := listing_rows.position_of(head.order_id, head.created_at)) < self._start:
            for key in change_rows.list_partitions_of(
                change_log.scopes_of(ORDER, order.name_for(OrderStatus.PENDING)), head.order_id, position
            ):
                self._starts[*key, position] = None

    def note_batch(self, head: dict[str, Any]) -> None:
        """Take note of a batch that has changed. The first counts of its products are listed at its time."""
        self._start_of_stocks = min(self._start_of_stocks, listing_rows.time_of(head["created_at"]))
        position = listing_rows.position_of(head["batch_id"], head["created_at"])
        scopes = records.list_scopes(head["batch_id"], head.get("reference"), head.get("action_id"))
        self._want(scopes[1:], head["batch_id"], position)

    def _want(self, scopes: Iterable[str], key: UUID, position: str) -> None:
        for partition in change_rows.list_partitions_of(scopes, key, position):
            self._starts[partition] = min(self._starts.get(partition) or position, position)

    def read(self) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
        """Yield the new rows, by partition."""
        self._names |= {*(one.name for one in keys.list_all()), *(one.name for one in staff.list_all())}
        until = listing_rows.time_of(clocks.now() + timedelta(hours=1))
        of_orders = {scope for name in self._names for scope in change_log.scopes_of(ORDER, name)}
        rare = {*KINDS, records.SCOPE} - {ORDER, STOCK}
        for scopes, start in ((of_orders, self._start), ({STOCK}, self._start_of_stocks), (rare, self._start_of_rare)):
            for partition in change_rows.list_partitions(sorted(scopes), after=start, before=until):
                rows = self._read_new(partition, start)
                for one in (row.values for row in rows if "kind" in row.values):
                    others = {*change_log.scopes_of(one["kind"], one.get("made_by")), str(one["key"])} - scopes
                    self._want(others, one["key"], one["position"])
                yield partition, rows
        for key, rows in parallel.read_each(lambda key: self._read_new(key, self._starts[key]), self._starts):
            yield key[:3], rows

    def read_partitions_of_pulses(self) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
        """Yield each partition from which a late sale may have removed its pulse, with all rows. Call `read` first."""
        scopes = {scope for name in self._names for scope in change_log.scopes_of(TILL, name)}
        scopes |= {str(drawers.key_of_pulses(till)) for till in shop.list_all_tills()}
        oldest = listing_rows.time_of(self._base.complete_until - drawers.MAX_DELAY - drawers.EXPLAINS_FOR)
        until = listing_rows.time_of(clocks.now() + timedelta(hours=1))
        partitions = change_rows.list_partitions(sorted(scopes), after=oldest, before=until)
        return parallel.read_each(lambda partition: list(self._copier.read(partition)), partitions)

    def _read_new(self, key: tuple[Any, ...], start: str | None) -> list[RowCopy]:
        return [row for row in self._copier.read(key, start=start) if row.written_us >= self._base.complete_until_us]
