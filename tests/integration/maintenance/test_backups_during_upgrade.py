"""Until the upgrade is finished, a backup has only what version 1.3.0 knows. The drill `releases` asks that version."""

from pathlib import Path

import pytest

from store_manager.dao import metadata as metadata_rows
from store_manager.maintenance.backups import files, restoring, tables
from store_manager.models import StockMovement
from store_manager.schema.packaged import PACKAGED
from store_manager.services.system import backup_records, upgrades
from store_manager.services.system.upgrades import TO_1_4
from tests.support import unfinished_shop
from tests.support.increments import Chain

pytestmark = pytest.mark.usefixtures("during_upgrade_to_1_4")

_LINES = Path(__file__).with_name("schema_of_1_3.txt").read_text().splitlines()[1:]
RELEASED = {name: set(columns) for name, *columns in map(str.split, _LINES)}

WAITING = {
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
"""The new columns and fields, by table or user type. Each gets no value while the gate is closed."""


def select_new(columns):
    return {table: new for table, names in columns.items() if (new := set(names) - RELEASED.get(table, set()))}


def list_user_types(columns):
    for column in columns:
        if hasattr(column, "user_type"):
            yield f"type:{column.user_type.type_name()}", [field.db_field_name for field in column.sub_types]
        yield from list_user_types(column.sub_types)


def test_all_that_is_new_waits_for_the_gate_or_is_rebuilt_by_a_restore():
    saved = {name: one.columns for name, one in tables.list_copiers().items() if name not in tables.NEW_INDEXES}
    types = dict(list_user_types(column for columns in saved.values() for column in columns.values()))
    assert select_new(saved | types) == WAITING, "Let a new column wait for `TO_1_4`, then list it in WAITING"
    assert [name[:4] for name in tables.NEW_MIGRATIONS] == ["0013", "0014"], "A restore must be able to run it again"


def test_a_backup_has_the_form_of_version_1_3_and_is_restored_whole(app, database, settings, tmp_path):
    client, chain = app.test_client(), Chain(database, settings, tmp_path)
    chain.save()
    shown = unfinished_shop.fill(client)
    assert chain.save()
    moved = [one for one in StockMovement.objects.all() if one.reason]
    assert {one.sold_ahead or None for one in moved} == {None}, "it would be archived into a new column"
    with chain.fetch() as backup:
        manifest = files.verify(backup)
        recorded = [
            row[0]["name"] for name, rows in files.read(backup, manifest) if name == "schema_migrations" for row in rows
        ]
        assert select_new(manifest.columns) == {}
        assert recorded == list(manifest.migrations) == list(PACKAGED[:12])

        metadata_rows.record(backup_records.RESTORING, "interrupted")  # so that the restore empties this keyspace
        assert restoring.Restore(database, settings, backup).run(lambda *_: None).wrong == []
    assert {path: client.get(path).json for path in shown} == shown
    assert upgrades.list_unfinished() == [TO_1_4]


def test_a_backup_during_which_another_server_opens_the_gate_has_everything(app, database, settings, tmp_path):
    def open_gate(step, _rows):
        if step == "products":
            metadata_rows.record(TO_1_4.fact, "2026-01-01")

    unfinished_shop.fill(app.test_client())
    chain = Chain(database, settings, tmp_path)
    chain.save()
    assert chain.save(open_gate)
    with chain.fetch() as backup:
        manifest = files.verify(backup)
    assert (tuple(manifest.migrations), set(select_new(manifest.columns))) == (PACKAGED, set(tables.NEW_INDEXES))
    assert chain.compare() == {}
