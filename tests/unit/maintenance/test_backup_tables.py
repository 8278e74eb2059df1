"""Which tables a backup has."""

from store_manager.maintenance.backups.tables import list_copiers
from store_manager.models import MODELS
from store_manager.schema.tables import declared_tables


def test_a_backup_leaves_out_only_the_tables_that_describe_the_cluster():
    assert {table.name for table in declared_tables(MODELS)} - set(list_copiers()) == {
        "leases",
        "planned_changes",
        "repairs",
        "backup_chains",
    }
