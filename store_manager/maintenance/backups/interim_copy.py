"""Copies an interim increment, whose cost follows the changes and not the size of the shop (ADR 021).

It differs from a regular increment in the tables that the regular one copies whole:

| table | is copied |
|---|---|
| products and customers | if an intent names them, with index rows and claims that replace their earlier ones |
| photos, former costs, low stocks, addresses | for the changed products, stocks and orders |
| the small tables that a sale may write without a note | whole |
| any other | whole, if it has a note since the last backup (`work_notes`) |

What it overlooks, such as a deleted photo, is in the next regular backup, which never builds on an interim one.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING, Any

from store_manager.dao import low_stock as low_stock_rows
from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.dao.indexes import microseconds_of
from store_manager.dao.table_copies import RowCopy
from store_manager.database import work_notes
from store_manager.maintenance.audit.claims import PRODUCTS, USERS
from store_manager.maintenance.backups.incremental_copy import INCREMENTAL, IncrementCopy
from store_manager.models.intents import Scope
from store_manager.services.catalogue import low_stock
from store_manager.services.shop import shop
from store_manager.services.system import upgrades
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import datetime
    from uuid import UUID

    from store_manager.dao.indexes import IndexRow
    from store_manager.maintenance.audit.claims import Holders
    from store_manager.models import StoreModel

RESOURCES = {PRODUCTS.table: (PRODUCTS, Scope.PRODUCT), USERS.table: (USERS, Scope.CUSTOMER)}
CLAIMS, LOW_STOCK = "claims", low_stock_rows.TABLE.name

OWNER_COLUMNS = {CLAIMS: "holder_id"} | {
    index.table.name: index.table.model.column(index.table.columns[-1]).db_field_name
    for holders, _ in RESOURCES.values()
    for index in holders.resource.indexed.indexes
    if index.table is not product_lookup_rows.FACET_NAMES
}
"""The tables whose rows each belong to one product or customer, and the column that has its id."""

ALWAYS_WHOLE = frozenset({"schema_migrations", "month_closings"})
"""The copy of other tables depends on these."""


def was_written_since(table: str, moment: datetime) -> bool:
    """Tell whether a table has a note since this time (naive UTC)."""
    end = work_notes.find_end(table)
    return end is not None and end >= moment


class InterimCopy(IncrementCopy):
    """One interim increment in progress."""

    max_delay_of_changes = timedelta(minutes=5)

    def run(self) -> None:
        """Copy what has changed. Raises `FullBackupNeeded`."""
        self._has_notes = upgrades.read()  # servers of the previous release write none
        self._stocked: set[UUID] = set()
        self._photos: set[UUID | None] = set()
        self._products: set[UUID] = set()
        # A kit has the claims of its codes, and no intent.
        self._has_all_claims = self._was_written("shop_versions")
        super().run()
        self._replace_each("former_costs", self._products)
        self._replace_each("order_addresses", self._list_subjects("orders"))
        self._copy_photos()
        self._copy_low_stocks()

    def _was_written(self, table: str) -> bool:
        return not self._has_notes or was_written_since(table, self._base.complete_until)

    def _list_drafts(self) -> Iterator[UUID]:
        """Yield none: without its intent, the copy has no draft."""
        yield from ()

    def _plan_by_write_time(self, model: type[StoreModel], key: str, column: str) -> None:
        if self._was_written(model.__table_name__):
            super()._plan_by_write_time(model, key, column)

    def _plan_stocks_at(self, product_ids: Iterable[UUID], locations: Iterable[str]) -> None:
        planned = set(product_ids)
        self._stocked |= planned
        super()._plan_stocks_at(planned, locations)

    def _copy_table(self, table: str) -> None:
        if table in INCREMENTAL or self._is_copied_whole(table):
            super()._copy_table(table)
            return
        self._writer.manifest.kept_tables.append(table)
        if table in RESOURCES:
            self._copy_resources(*RESOURCES[table])

    def _is_copied_whole(self, table: str) -> bool:
        if table == CLAIMS:
            return self._has_all_claims
        if table in {*RESOURCES, *OWNER_COLUMNS, LOW_STOCK, "former_costs", "order_addresses", "product_photos"}:
            return False
        return table in ALWAYS_WHOLE | work_notes.NEVER_NOTED | work_notes.DEFERRABLE or self._was_written(table)

    def _copy_resources(self, holders: Holders, scope: Scope) -> None:
        resource, claims = holders.resource, set[tuple[str, str]]()
        keys = {(intent["key"],) for intent in self._list_intents(scope)}
        for done, (key, rows) in enumerate(parallel.read_each(self._tables[holders.table].find, keys)):
            self._on_progress(holders.table, done)
            self._add(holders.table, key, rows, replaces=True)
            for copied in rows:
                row = copied.read_as(resource.model)
                claims.update(resource.possible_claims_of(row), filter(None, [resource.pending_claim_of(row)]))
                if resource.indexed.can_check(row):
                    written_us = min(copied.written_us, microseconds_of(row.updated_at))
                    owned = (one for one in resource.indexed.rows_of(row) if one.table.name in OWNER_COLUMNS)
                    self._add_index_rows(owned, written_us)
                if holders is PRODUCTS:
                    self._products.add(key[0])
                    self._photos.add(row.photo_id)
        # Also where the table is copied whole: that may have been before the resource got its claim.
        self._replace_partitions(CLAIMS, claims)

    def _add_index_rows(self, rows: Iterable[IndexRow], written_us: int) -> None:
        for table, values in dict.fromkeys(rows):
            names = [table.model.column(name).db_field_name for name in table.columns]
            partition = values[: len(table.model.partition_key_names())]
            self._writer.add(table.name, partition, [RowCopy(dict(zip(names, values, strict=True)), written_us, None)])

    def _replace_each(self, table: str, ids: Iterable[UUID]) -> None:
        self._replace_partitions(table, [(one,) for one in ids] if self._was_written(table) else [])

    def _replace_partitions(self, table: str, keys: Iterable[tuple[Any, ...]]) -> None:
        for key, rows in parallel.read_each(self._tables[table].find, keys):
            self._add(table, key, rows, replaces=True)

    def _copy_photos(self) -> None:
        if not self._was_written("product_photos"):
            return
        keys = [(one,) for one in self._photos | {shop.read().logo_id} if one]
        for key, rows in parallel.read_each(self._tables["product_photos"].find, keys):
            if any(map(self._is_new, rows)):
                self._add("product_photos", key, rows, replaces=True)

    def _copy_low_stocks(self) -> None:
        """Add the rows that the changed products need. Their outdated rows may stay, as they do in the store."""
        for stocked in low_stock.INDEXED.find_many(self._stocked | self._products).values():
            self._add_index_rows(low_stock.INDEXED.rows_of(stocked), self._since_us)
