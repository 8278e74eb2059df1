"""The migrations that ship with the store, and the tables that it has retired. Other ones are an operator's own.

A list is needed because a checkout keeps both kinds in `migrations/`, and an applied file can't be renamed.
"""

from store_manager.models import MODELS

PACKAGED: tuple[str, ...] = (
    "0001_find_by_words",
    "0002_compare_by_identity",
    "0003_find_orders_by_status_and_number",
    "0004_find_rejected_orders_by_status",
    "0005_find_products_with_low_stock",
    "0006_spread_the_search_index",
    "0007_write_the_journal",
    "0008_find_low_stock_by_weight",
    "0009_give_product_details_columns",
    "0010_begin_the_upgrade_to_1_2",
    "0011_list_consignments_by_location",
    "0012_begin_the_upgrade_to_1_3",
    "0013_begin_the_upgrade_to_1_4",
    "0014_find_products_by_more_values",
    "0015_begin_the_upgrade_to_1_5",
    "0016_list_the_accounts",
    "0017_begin_the_upgrade_to_2_0",
    "0018_list_products_by_supplier",
    "0019_keep_the_minimum_stock",
)

RETIRED_TABLES = frozenset({"words"}).difference(model.__table_name__ for model in MODELS)
"""Older releases have these tables, and no Model does. Plans and backups ignore them, until the upgrade drops them."""
