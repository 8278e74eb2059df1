"""Which tables a backup has: those of all Models, and the record of the migrations."""

from __future__ import annotations

from store_manager.dao.copies import TableCopier
from store_manager.models import MODELS, Repair
from store_manager.schema.own_tables import SchemaMigration
from store_manager.schema.tables import declared_tables

UPKEEP = frozenset({"store_facts", "recovery_marks", "sales_sums", "journal_sums", "repairs", "schema_migrations"})
"""The tables that have rows even in a store that nobody has used."""


def list_copiers() -> dict[str, TableCopier]:
    """Return the tables by name. Repairs are left out, because they belong to the cluster."""
    models = (*(model for model in MODELS if model is not Repair), SchemaMigration)
    owned = {model.table_name() for model in models if model.__written_by__}
    return {
        table.name: TableCopier(table.model, is_owned=table.model.table_name() in owned)
        for table in declared_tables(models)
    }
