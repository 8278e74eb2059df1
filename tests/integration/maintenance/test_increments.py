"""A full backup with its increments has the same rows as one full backup, whatever has written them."""

from contextvars import copy_context
from datetime import UTC, timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from benchmarks.backup_comparisons import read_rows
from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.maintenance.backups import encryption, fetching, incremental_copy, saving
from store_manager.maintenance.backups.errors import BackupInvalid
from store_manager.maintenance.backups.tables import CLOSED
from store_manager.models.parties import Party
from store_manager.services.money import books, gift_cards, shifts
from store_manager.services.orders import imported_sales, invoices, lifecycle, placing, sales, single_invoices
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.invoice_contents import ChosenDetails
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.printers import drawers
from store_manager.services.privacy import erasures
from store_manager.services.shop import shop
from store_manager.services.system import backup_records, restores
from tests.support import backups, crashes
from tests.support.database.keyspaces import finish_background_work, spare_keyspace, used
from tests.support.increments import PUBLIC, SECRET, Chain
from tests.support.shop import shops
from tests.support.shop.bills import Supplier
from tests.support.shop.invoices import BUYER, ON_ACCOUNT, SELLER, invoice_together, open_account
from tests.support.shop.ledgers import balance
from tests.support.shop.sale_items import as_clerk, new_item
from tests.support.shop.stocktakes import Stocktake
from tests.support.shop.tills import TillClient, configured_shop


@pytest.fixture
def counter(database):  # noqa: ARG001
    with configured_shop(tills=[{"till": (name := uuid4().hex)}]):
        yield name


@pytest.fixture
def chain(database, settings, tmp_path):
    shops.new_product()
    return Chain(database, settings, tmp_path)


def new_product():
    return shops.new_product(20, price=Decimal("10.00"))


def sell(product, till, **more):
    return sales.sell(Basket([Item(product.product_id, 1)], "CAD", **more), [Tender("CASH")], till).head.order_id


def test_additions_changes_and_deletions_are_followed(chain, counter, app, monkeypatch):
    shop.change(SELLER)
    product, user, (_, code) = new_product(), shops.new_user(), gift_cards.issue()
    untouched, sold = sell(new_product(), counter), sell(product, counter)
    placed = placing.place(Basket([Item(product.product_id, 1)], "CAD", user_id=user.user_id)).head.order_id
    former = shops.new_user()
    moved = placing.place(Basket([Item(product.product_id, 1)], "CAD", user_id=former.user_id)).head.order_id
    item = imported_sales.PastItem(product.sku, quantity=Decimal(1), price=Decimal(1))
    past = imported_sales.PastSale(uuid4().hex, clocks.now() - timedelta(days=90), (item,))
    imported_sales.add(imported := imported_sales.find(past)[0], past, "CAD")
    assert not chain.save()

    lifecycle.cancel(placed)
    imported_sales.remove(imported)
    placing.place(Basket([Item(product.product_id, 1, note="Frame 7")], "CAD", user_id=user.user_id, reference="WEB-7"))
    TillClient(app).call("PUT", f"/orders/{sold}/customer", user_id=user.user_id)
    TillClient(app).call("PUT", f"/orders/{moved}/customer", user_id=user.user_id, replaces=former.user_id)
    invoices.cancel(single_invoices.issue(sold, UTC, details=ChosenDetails(buyer=Party(**BUYER)))[0].number, UTC)
    single_invoices.issue(sold, UTC, details=ChosenDetails(buyer=Party(**BUYER)))
    api = TillClient(app)
    on_account = {"user_id": open_account(api), "payments": ON_ACCOUNT}
    invoice_together(api, [api.sell({"product_id": product.product_id, "quantity": 1}, **on_account) for _ in range(2)])
    sell(product, counter, gift_cards=[CardLoad(code, Decimal(5))])
    offline = {"sold_at": (clocks.system_time() - timedelta(days=2)).isoformat(), "payments": [{"method": "CARD"}]}
    TillClient(app).post("/sales", {"items": [{"product_id": str(product.product_id), "quantity": 1}], **offline})
    shifts.close(counter, 1, None, counted=Decimal(500))
    TillClient(app).call("PATCH", f"/tills/{counter}/shifts/1/closing", counted=50, note="Typo")
    Stocktake(api).count({"product_id": str(product.product_id), "quantity": 9})
    shops.drain(monkeypatch, product.product_id)
    with crashes.crash_in(books, "record_booking"):
        sell(product, counter)
    assert chain.save()
    assert chain.saved.manifest.columns.keys() >= incremental_copy.INCREMENTAL - {"consignments", "batches", *CLOSED}
    assert f"orders {untouched}" not in chain.saved.manifest.editions

    gift_cards.issue()
    erasures.erase(shops.new_user().user_id, None)
    assert chain.compare() == {}


def test_only_new_and_undone_deliveries_are_copied(chain, app):
    api, item = TillClient(app), {"product_id": str(new_product().product_id), "delta": 3, "reason": "RECEIVED"}

    def deliver():
        return api.post("/batches/adjustments", {"lines": [item], "reference": uuid4().hex})["batch_id"]

    untouched, undone = deliver(), deliver()
    chain.save()
    new = deliver()
    assert api.send("DELETE", f"/batches/{undone}").json["lines"][0]["taken_back"] == "changed"
    assert chain.compare() == {}
    copied = {key for key in (untouched, undone, new) if f"batches {key}" in chain.saved.manifest.editions}
    assert copied == {undone, new}


def test_a_sale_of_a_server_whose_clock_is_behind_is_in_the_next_increment(chain, counter, database, travel):
    product, behind_s = new_product(), 20
    chain.save(margin_s=saving.MARGIN_S)
    write_time_us = database.cluster.timestamp_generator
    with pytest.MonkeyPatch.context() as patch, travel.by(seconds=-behind_s):
        patch.setattr(database.cluster, "timestamp_generator", lambda: write_time_us() - behind_s * 1_000_000)
        sell(product, counter)
        finish_background_work()
    assert chain.compare() == {}


def test_a_drawer_that_a_late_sale_has_explained_is_not_listed_again_by_a_restore(chain, counter, app, monkeypatch):
    item, sold_at = new_item(), clocks.system_time().isoformat()
    as_clerk(monkeypatch)
    drawers.account_for_pulse(counter, counter)
    drawers.record_opening(counter)
    copy_context().run(chain.save)  # recovery would make the patched caller the lasting one
    sale = TillClient(app).sell(item, payments=[{"method": "CASH"}], till=counter, sold_at=sold_at)
    monkeypatch.undo()
    drawers.account_for_late_sale(order_rows.find(UUID(sale["order_id"])))
    assert chain.compare() == {}
    with chain.fetch() as merged:
        listed = [row for row in read_rows(merged)["changes"].values() if row.get("label") == counter]
    assert [row["action"] for row in listed if row["scope"] == "TILL"] == ["DRAWER_OPENED"], "the clerk's own stays"


def test_a_change_without_an_intent_is_caught(chain, counter):
    sold = sell(new_product(), counter)
    chain.save()
    order_rows.fence(order_rows.find(sold))
    assert chain.compare().keys() == {"orders"}


def test_what_intents_do_not_tell_causes_a_full_backup(chain, database, travel):
    def lose_intents():
        database.raw.execute(f"TRUNCATE {database.session.keyspace}.order_intents")

    def upload_record():
        insert = f"INSERT INTO {database.session.keyspace}.till_records (restored_at, position, at) VALUES (1, '', 1)"
        database.raw.execute(insert)

    assert [chain.save(), chain.save()] == [False, True]
    for cause in ((chain.folder / chain.names[0]).unlink, restores.record, lose_intents, upload_record):
        cause()
        assert not chain.save()
    assert chain.save()
    database.raw.execute(f"TRUNCATE {database.session.keyspace}.till_records")
    backup_records.announce_repair(0)
    assert [chain.save(), chain.save(backup_increments="auto")] == [False, False]
    backup_records.record_duration(timedelta(minutes=6))
    assert chain.save(backup_increments="auto")
    travel.by(days=6, hours=23)
    assert chain.save()
    travel.by(hours=1)
    assert not chain.save(), "the full backup is a week old, although the last increment is new"
    assert not chain.save(backup_public_keys=(PUBLIC, encryption.create_key()[1])), "a new key can't read the chain"


def test_a_missing_or_damaged_increment_is_named_with_the_last_state(chain):
    for _ in range(4):
        chain.save()
    full, good, bad, last = chain.names
    with fetching.fetch(str(chain.folder / full), chain.settings, SECRET.encode) as named, chain.fetch() as newest:
        assert (named.later_backup, newest.later_backup) == (str(chain.folder / last), "")
    for spoil, fault in (
        (lambda path: path.write_bytes(path.read_bytes()[:-9]), "truncated"),
        (lambda path: path.unlink(), "missing"),
    ):
        spoil(chain.folder / bad)
        with pytest.raises(BackupInvalid, match=f"{bad} is {fault}.*last state.*{good}"), chain.fetch():
            pass


def test_an_empty_increment_is_named_with_the_last_state_and_a_wrong_key_denies_no_backup(chain):
    def refuse(key):
        with pytest.raises(BackupInvalid) as refusal, fetching.fetch(str(chain.folder), chain.settings, key.encode):
            pass
        return refusal.value.message

    assert [chain.save(), chain.save()] == [False, True]
    full, increment = chain.names
    unchecked = "Earlier backups can't be checked without their secret key"
    assert refuse(encryption.create_key()[0]).endswith(f"another key. Use the key file of this shop. {unchecked}")
    assert refuse(SECRET[:-1]).endswith("compare it with your copy")
    (chain.folder / increment).write_bytes(b"")
    assert refuse(SECRET).endswith(f"name {chain.folder / full}")
    assert refuse("").endswith(f"{increment} is not a backup of Store Manager. {unchecked}")


def test_an_increment_of_a_selling_store_is_restored(chain, counter, database, settings, cassandra, app):
    hot, cold = new_product(), new_product()
    acme = Supplier(api := TillClient(app))
    mug = acme.goods()
    acme.receive((mug, 10))
    bill = acme.bill("F-1", "47.15", *acme.deliveries(), tax="6.15")
    sell(cold, counter)
    chain.save()
    sell(hot, counter)
    api.call("POST", f"{acme.url_of(bill)}/payment")
    acme.credit("C-1", "5.00", acme.send_back({"product_id": mug, "quantity": 2}))
    bought = (acme.deliveries(), acme.balance(), api.call("GET", acme.url_of(bill)))

    steps = {"journal", "shifts", "stocks", "orders", "recent changes, round 1"}

    def keep_selling(step, _rows):
        if step == "orders" and step in steps:  # the copy has its stocks already
            acme.receive((mug, 5))
            acme.bill("F-2", "20.50", acme.deliveries()[0])
        if step in steps:
            steps.remove(step)
            sell(hot, counter)
            sell(cold, counter)

    assert chain.save(keep_selling)
    (key := chain.folder / "key").write_text(SECRET)
    with spare_keyspace(database, settings, cassandra) as target:
        assert "Audit: 0 wrong" in backups.run(target, "restore", chain.folder, "--key", key, "--yes")
        with used(target):
            assert (balance(hot.product_id), balance(cold.product_id)) == ((14, 0), (14, 0))
            assert shifts.current(counter).last_number == 12
            assert balance(UUID(mug)) == (8, 0)
            assert (acme.deliveries(), acme.balance(), api.call("GET", acme.url_of(bill))) == bought
            assert acme.bill("F-1", "1.00", status=409)["code"] == "BILL_EXISTS"
