"""Until an upgrade is finished, a backup has only what the release before knows. The drill `releases` asks those."""

from pathlib import Path

import pytest

from store_manager.dao import metadata as metadata_rows
from store_manager.maintenance.backups import files, restoring, tables
from store_manager.models import StockMovement
from store_manager.models.invoices import SALE_FIELDS
from store_manager.models.quotes import QuotedLine, QuotedSaving, SavedQuote
from store_manager.schema.packaged import PACKAGED
from store_manager.services.system import backup_records, upgrades
from store_manager.services.system.upgrades import TO_1_4, TO_1_5
from tests.support import unfinished_shop
from tests.support.database import keyspaces
from tests.support.increments import Chain
from tests.support.upgrades import unfinished_upgrade


def read_schema(file_name):
    lines = Path(__file__).with_name(file_name).read_text().splitlines()[1:]
    return {name: set(columns) for name, *columns in map(str.split, lines)}


SCHEMA_BEFORE = {TO_1_4: read_schema("schema_of_1_3.txt"), TO_1_5: read_schema("schema_of_1_4.txt")}

WAITING_FOR_1_4 = {
    "order_search_terms": {"digest", "key", "position", "year"},
    "orders": {"customer_set_at", "deposit_totals", "has_late_points", "indexes_payments", "line_note", "reference"},
    "products": {"asks_for_note"},
    "shifts": {"recount", "recounts"},
    "shop_versions": {"payment_methods"},
    "stock_ledger": {"sold_ahead"},
    "supplier_matches": {"accepted_cost"},
    "type:payment_method": {"method", "name"},
    "type:recount": {"closed_shift", "more_counted", "more_left", "next_counted_shift"},
}
WAITING_FOR_1_5 = {
    "invoices": {"order_reference"},
    "type:invoice_line": {"sale"},
    "type:sale_of_line": set(SALE_FIELDS),
    "order_addresses": {
        *("order_id", "address_id", "order_version", "created_at"),
        *("name", "street", "postcode", "city", "province", "country", "phone"),
    },
    "orders": {
        "address_id",
        "quote_id",
        "web_shop",
        "booked_by_web_shop",
        "customer_changes",
        "customer_group",
        "has_cleared_notes",
        "promises",
    },
    "type:customer_change": {"at", "former_id", "made_by", "moves_points"},
    "type:promotion": {"barcode", "customer_groups", "steps"},
    "type:promotion_step": {"percent", "pieces", "price"},
    "quote_listing": {"scope", "day", "shard", "position", "key"},
    "quote_listing_directory": {"scope", "day", "shard"},
    "quotes": set(SavedQuote.columns_except()),
    "type:quoted_line": set(QuotedLine._fields),
    "type:quoted_saving": set(QuotedSaving._fields),
    "gift_cards": {"due_from_month_end", "payment_reference"},
    "group_members": {"customer_group", "shard", "position", "key"},
    "payment_references": {"term", "user_id"},
    "products": {"former_skus"},
    "shop_versions": {"quote_days", "set_up_until", "methods_keeping_excess"},
    "users": {"customer_group", "web_shop", "note", "note_version"},
}
"""The new columns and fields, by table or user type. Each gets no value while the gate is closed."""

each_upgrade = pytest.mark.parametrize("additions", tables.ADDITIONS, ids=lambda additions: additions.upgrade.release)


@pytest.fixture
def new_store(database):
    """A store with other gates would not have stored what an earlier test has left."""
    keyspaces.reset(database)


def select_new(columns, upgrade):
    released = SCHEMA_BEFORE[upgrade]
    return {table: new for table, names in columns.items() if (new := set(names) - released.get(table, set()))}


def leave_out_indexes(columns):
    return {table: names for table, names in columns.items() if table not in tables.NEW_INDEXES}


def list_user_types(columns):
    for column in columns:
        if hasattr(column, "user_type"):
            yield f"type:{column.user_type.type_name()}", [field.db_field_name for field in column.sub_types]
        yield from list_user_types(column.sub_types)


def test_all_that_is_new_waits_for_the_gate_or_is_rebuilt_by_a_restore():
    assert select_new(leave_out_indexes(SCHEMA_BEFORE[TO_1_5]), TO_1_4) == WAITING_FOR_1_4
    saved = leave_out_indexes({name: one.columns for name, one in tables.list_copiers().items()})
    types = dict(list_user_types(column for columns in saved.values() for column in columns.values()))
    assert select_new(saved | types, TO_1_5) == WAITING_FOR_1_5, "Let a new column wait for `TO_1_5`, then list it here"


def test_each_new_migration_belongs_to_an_upgrade():
    listed = [name for additions in tables.ADDITIONS for name in additions.migrations]
    assert listed == list(PACKAGED[12:]), "A restore must be able to run it again. Then list it in `tables.ADDITIONS`"


@each_upgrade
@pytest.mark.usefixtures("new_store")
def test_a_backup_has_the_form_of_the_release_before_and_is_restored_whole(
    app, database, settings, tmp_path, additions
):
    client, chain, upgrade = app.test_client(), Chain(database, settings, tmp_path), additions.upgrade
    with unfinished_upgrade(upgrade):
        chain.save()
        shown = unfinished_shop.fill(client)
        assert chain.save()
        if upgrade == TO_1_4:
            moved = [one for one in StockMovement.objects.all() if one.reason]
            assert {one.sold_ahead or None for one in moved} == {None}, "it would be archived into a new column"
        with chain.fetch() as backup:
            manifest = files.verify(backup)
            partitions = files.read(backup, manifest)
            recorded = [row[0]["name"] for name, rows in partitions if name == "schema_migrations" for row in rows]
            assert select_new(manifest.columns, upgrade) == {}
            assert recorded == list(manifest.migrations) == list(PACKAGED[: PACKAGED.index(upgrade.migration)])

            metadata_rows.record(backup_records.RESTORING, "interrupted")  # so that the restore empties this keyspace
            assert restoring.Restore(database, settings, backup).run(lambda *_: None).wrong == []
        assert {path: client.get(path).json for path in shown} == shown
        assert upgrades.list_unfinished()[0] == upgrade


@each_upgrade
@pytest.mark.usefixtures("new_store")
def test_a_backup_during_which_another_server_opens_the_gates_has_everything(
    app, database, settings, tmp_path, additions
):
    def open_gates(step, _rows):
        if step == "products":
            for upgrade in SCHEMA_BEFORE:
                metadata_rows.record(upgrade.fact, "2026-01-01")

    with unfinished_upgrade(additions.upgrade):
        unfinished_shop.fill(app.test_client())
        chain = Chain(database, settings, tmp_path)
        chain.save()
        assert chain.save(open_gates)
        with chain.fetch() as backup:
            manifest = files.verify(backup)
        assert tuple(manifest.migrations) == PACKAGED
        assert manifest.columns.keys() >= tables.NEW_INDEXES
        assert chain.compare() == {}
