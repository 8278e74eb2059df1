"""Which tables a backup has."""

from store_manager.maintenance.backups.tables import list_copiers
from store_manager.models import MODELS
from store_manager.schema.tables import declared_tables


def test_a_backup_leaves_out_only_the_tables_that_describe_the_cluster_and_the_valuations():
    assert {table.name for table in declared_tables(MODELS)} - set(list_copiers()) == {
        "leases",
        "planned_changes",
        "repairs",
        "backup_chains",
        "valuations",
        "product_digests",
        "closed_stock_sums",
    }


def test_a_backup_before_an_upgrade_has_only_the_declared_tables_and_columns_that_exist():
    copiers = list_copiers({"products": {"product_id", "name", "undeclared"}, "undeclared": {"id"}})
    assert {name: set(one.columns) for name, one in copiers.items()} == {"products": {"product_id", "name"}}
