"""Which tables a backup has: those of all Models, and the record of the migrations."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao.table_copies import StockCopier, StocktakeCopier, TableCopier
from store_manager.models import (
    MODELS,
    BackupChain,
    ClosedStockSum,
    Lease,
    PlannedChange,
    ProductDigest,
    Repair,
    Valuation,
)
from store_manager.schema.own_tables import SchemaMigration
from store_manager.schema.packaged import PACKAGED, RETIRED_TABLES
from store_manager.schema.tables import declared_tables
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from store_manager.database.connections import Database
    from store_manager.models import StoreModel

SUMS = frozenset({"sales_sums", "large_sales_sums", "location_sums", "journal_sums"})
"""An increment leaves these out. The restored store makes the missing and the outdated sums again."""

MAINTENANCE = SUMS | {"store_facts", "recovery_marks", "repairs", "schema_migrations"}
"""The tables that have rows even in a store that nobody has used."""

CLOSED = ("closed_stock", "closed_money")
"""The figures of closings. They count only with their row of `month_closings`, and never change afterwards."""

LEFT_OUT = (Repair, Lease, BackupChain, PlannedChange, Valuation, ClosedStockSum, ProductDigest)
"""These describe the cluster, its servers and their running calls, or are made again from the restored stocks."""

NEW_MIGRATIONS = frozenset(PACKAGED[PACKAGED.index(upgrades.MIGRATION) :])
NEW_INDEXES: frozenset[str] = frozenset()
"""The migrations of this release, and the index tables that they fill.

The previous release refuses a backup that has them, so a backup leaves them out until the upgrade is finished.
A restore then runs the migrations again. All other new tables and columns stay empty while the gate is closed.
"""

_COPIERS: dict[str, type[TableCopier]] = {"stocks": StockCopier, "stocktakes": StocktakeCopier}


def list_copiers(present: dict[str, set[str]] | None = None) -> dict[str, TableCopier]:
    """Return the tables by name, limited to the `present` columns if they are given."""
    models: tuple[type[StoreModel], ...] = (*(model for model in MODELS if model not in LEFT_OUT), SchemaMigration)
    owned = {model.table_name() for model in models if model.__written_by__}
    return {
        table.name: _COPIERS.get(table.name, TableCopier)(
            table.model, names, is_owned=table.model.table_name() in owned
        )
        for table in declared_tables(models)
        if (names := set(table.shape) if present is None else present.get(table.name))
    }


def list_present(database: Database) -> dict[str, set[str]]:
    """Return the columns of each table in the keyspace that is not retired. Before an upgrade, Models declare more."""
    keyspace = database.cluster.metadata.keyspaces.get(database.session.keyspace)
    found = keyspace.tables if keyspace else {}
    return {name: set(table.columns) for name, table in found.items() if name not in RETIRED_TABLES}
