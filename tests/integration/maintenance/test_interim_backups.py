"""Work that no till brings back is backed up soon, by an increment that has only what has changed."""

import threading
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from unittest.mock import Mock
from uuid import uuid4

import pytest

from benchmarks import backup_comparisons
from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao.table_copies import TableCopier
from store_manager.database import connections, work_notes
from store_manager.maintenance.backups import dated_backups, ending_lists, fetching, interims, saving, schedules, tables
from store_manager.maintenance.backups.errors import BackupInvalid, StorageFailed
from store_manager.maintenance.backups.targets import Target
from store_manager.services.orders import placing
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.privacy import endings
from store_manager.services.shop import shop
from store_manager.services.system import backup_records
from tests.support import backups
from tests.support.database.keyspaces import finish_background_work, spare_keyspace, used
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.shop import shops
from tests.support.shop.invoices import BUYER, SELLER
from tests.support.shop.tills import TillClient
from tests.support.waiting import until

FROM_A_TILL = {"Till-Records": "customers"}
PAUSE = timedelta(minutes=2)


def quiet(*_):
    """Ignore the progress."""


class Place:
    """A folder of backups without a margin, so that an increment has only what it follows."""

    def __init__(self, database, settings, folder, travel):
        self.database, self.settings, self.folder, self.travel = database, settings, folder, travel
        self.target, self.follower = Target.at(str(folder), settings), interims.Follower()

    def save_regular(self):
        finish_background_work()
        self.travel.by(seconds=PAUSE.seconds)
        advance_feed()
        return saving.save(self.database, self.target, on_progress=quiet)

    def look(self, seconds=0):
        self.travel.by(seconds=seconds)
        return self.follower.save_if_due(self.database, self.target, quiet)

    def follow(self):
        """Look now and after a pause, and return the interim increment that this makes, if any."""
        finish_background_work()
        return self.look() or self.look(PAUSE.seconds)

    def fetch(self):
        return fetching.fetch(str(self.folder), self.settings, bytes)


@pytest.fixture
def place(database, settings, tmp_path, monkeypatch, travel):
    monkeypatch.setattr(work_notes, "is_enabled", True)
    monkeypatch.setattr(database.session, "work_notes", work_notes.WorkNotes(database.session.execute_batch))
    monkeypatch.setattr(saving, "MARGIN_S", 0)
    shops.new_product()
    return Place(database, settings, tmp_path, travel)


@pytest.fixture
def client(app):
    return app.test_client()


def sell(client, product, headers):
    sale = {"items": [{"product_id": str(product.product_id), "quantity": 1}], "payments": [{"method": "CARD"}]}
    response = client.post("/sales", json=sale, headers=headers)
    assert response.status_code == 201, response.json
    return response.json["order_id"]


def test_only_work_that_no_till_brings_back_is_followed(place, client):
    shop.change(SELLER)
    product = shops.new_product(20, price=Decimal(10))
    place.save_regular()
    noted = work_notes.find_end()
    order_id = sell(client, product, FROM_A_TILL)
    assert (place.follow(), work_notes.find_end()) == (None, noted)

    count = {"delta": 3, "reason": "RECEIVED"}
    for work in (
        lambda: client.post(f"/orders/{order_id}/invoices", json={"buyer": BUYER}, headers=FROM_A_TILL).status_code,
        lambda: client.post(f"/stocks/{product.product_id}/adjustments", json=count, headers=FROM_A_TILL).status_code,
        lambda: sell(client, product, {}) and 201,
        lambda: shops.new_user() and 201,
    ):
        assert work() in (200, 201)
        assert place.follow().manifest.previous
        assert place.follow() is None


def test_work_that_a_wrong_clock_has_dated_in_the_future_is_backed_up(place):
    place.save_regular()
    user = shops.new_user()
    finish_background_work()
    name, next_year = work_notes._name_of(work_notes.ANY_TABLE), clocks.now() + timedelta(days=365)
    metadata_rows.record(name, next_year.isoformat())
    assert f"users {user.user_id}" in place.follow().manifest.editions


def test_backups_keep_their_distance_also_across_a_restart(place):
    place.save_regular()
    place.travel.by(seconds=PAUSE.seconds)
    shops.new_user()
    assert [bool(place.look(seconds)) for seconds in (0, 21)] == [False, True], "the work has time to end"
    shops.new_user()
    place.follower = interims.Follower()
    assert [bool(place.look(seconds)) for seconds in (0, 30, 61)] == [False, False, True]


def test_an_interim_increment_has_only_the_changes_and_restores_as_a_full_backup(place, app, database, cassandra):
    api = TillClient(app)
    untouched, renamed, retired = (shops.new_product(20, category="Tea") for _ in range(3))
    erased, moved = shops.new_user(), shops.new_user()
    place.save_regular()

    api.call("PATCH", f"/products/{renamed.product_id}", name="Oolong", sku=uuid4().hex, category="Green tea")
    api.call("PATCH", f"/users/{moved.user_id}", email=f"{uuid4().hex}@example.com")
    first = place.follow().manifest
    assert {f"products {renamed.product_id}", f"users {moved.user_id}"} < first.editions.keys()
    assert f"products {untouched.product_id}" not in first.editions
    assert {"products", "search_terms", "claims", "product_photos", "quotes"} < set(first.kept_tables)

    api.call("PATCH", f"/products/{renamed.product_id}", name="Sencha")
    assert api.send("DELETE", f"/users/{erased.user_id}").status_code < 300
    assert api.send("DELETE", f"/products/{retired.product_id}").status_code < 300
    api.post("/suppliers", {"name": uuid4().hex})
    placing.place(Basket([Item(shops.new_product(3).product_id, 1)], "CAD"))
    assert place.follow().manifest.previous_began_at == first.began_at

    full = place.folder / "full"
    saving.save(database, replace(Target.at(str(full), place.settings), is_recorded=False), on_progress=quiet)
    with place.fetch() as merged:
        differences = backup_comparisons.compare(merged, full)
    differences.pop("low_stock", None)  # either side may have outdated rows, and the audit finds missing ones
    assert differences == {}
    with spare_keyspace(database, place.settings, cassandra) as target:
        assert "Audit: 0 wrong" in backups.run(target, "restore", place.folder, "--yes")


def test_dates_and_labels_are_restored_and_the_till_brings_back_what_they_have_sold(place, client, cassandra, today):
    milk, day = str(shops.new_product(0, price=Decimal(10)).product_id), str(today + timedelta(days=3))
    place.save_regular()
    for dated in ({"expires_on": day}, {}):
        client.post(f"/stocks/{milk}/adjustments", json={"delta": 5, "reason": "RECEIVED", **dated})
    wanted = {"product_id": milk, "price": "4", "quantity": 2, "valid_until": day}
    item = {
        "product_id": milk,
        "quantity": 1,
        "reduced_label": client.post("/reduced-labels", json=wanted).json["code"],
    }
    sale = {"items": [item], "payments": [{"method": "CARD"}]}
    client.post("/sales", json=sale)
    assert place.follow().manifest.previous
    records = client.post("/sales", json=sale, headers=FROM_A_TILL).json["till_records"]
    assert place.follow() is None

    with spare_keyspace(place.database, place.settings, cassandra) as target, used(target):
        assert "Audit: 0 wrong" in backups.run(target, "restore", place.folder, "--yes")
        client.post("/restore/uploads", json={"records": records})
        client.post("/restore/applications", json={})
        goods = client.get("/expiring-goods").json["goods"]
        assert [(one["expires_on"], one["quantity"]) for one in goods] == [(day, 3)]
        assert client.get("/changes?kind=PROMOTION").json["changes"][0]["action"] == "REDUCED"
        flags = client.post("/sales", json=sale).json["flags"]
        assert [(one["kind"], one["actual"]) for one in flags] == [("LABEL_OVERUSED", "3")]


def test_no_regular_backup_builds_on_an_interim_one_and_a_damaged_one_is_passed_over(place):
    place.target = replace(place.target, increments="always")
    regular = Path(place.save_regular().address).name
    shops.new_user()
    damaged = Path(place.follow().address)
    damaged.write_bytes(damaged.read_bytes()[:-9])
    with pytest.raises(BackupInvalid, match=f"last state.*{regular}"), place.fetch():
        pass
    shops.new_user()
    assert place.follow().manifest.previous == regular
    with place.fetch() as merged:
        assert dated_backups.interim_number_of(Path(merged.address).name) == 2
    assert place.save_regular().manifest.previous == regular


def test_work_waits_for_a_place_that_is_unreachable(place, tmp_path_factory):
    place.save_regular()
    shops.new_user()
    away = place.folder.rename(tmp_path_factory.mktemp("away") / "disk")
    with pytest.raises(StorageFailed):
        place.follow()
    assert backup_records.find_file_and_failure()[1].startswith(interims.FAILURE)
    away.rename(place.folder)
    assert place.follow()
    assert backup_records.find_file_and_failure()[1] is None


@pytest.fixture
def schedule(place, database, monkeypatch):
    monkeypatch.setattr(connections, "connect", lambda _: database)
    monkeypatch.setattr(database, "close", Mock())
    monkeypatch.setattr(schedules, "POLL_S", 0.01)
    return schedules.Schedule(place.settings, place.target, timedelta(hours=1), place.follower)


def test_work_is_followed_while_a_full_backup_runs(place, schedule, monkeypatch):
    earlier = Path(place.save_regular().address).name
    place.travel.by(hours=1)
    monkeypatch.setattr(interims, "SETTLING", timedelta(0))

    def work_and_wait(step, rows):
        if (step, rows) == ("orders", 0):
            worker = threading.Thread(target=shops.new_user)
            worker.start()
            worker.join()
            until(lambda: dated_backups.list_interims(earlier, place.target.storage.list_names()), "an increment")

    assert not schedule.save_if_due(work_and_wait).manifest.previous
    assert len(dated_backups.list_interims(earlier, place.target.storage.list_names())) == 1


def test_work_after_a_repair_brings_the_regular_backup_forward_once(place, schedule, monkeypatch):
    place.save_regular()
    backup_records.announce_repair(0)
    shops.new_user()
    place.travel.by(minutes=10)
    monkeypatch.setattr(interims, "SETTLING", timedelta(0))
    assert schedule.save_if_due(quiet) is None
    schedule.follow_work(threading.Event())
    assert schedule.save_if_due(quiet)
    metadata_rows.record(backup_records.REPAIRED, (clocks.now() - timedelta(days=1)).isoformat())
    place.travel.by(minutes=10)
    assert schedule.save_if_due(quiet) is None


def test_a_stock_with_many_deleted_rows_is_read_in_ranges_at_one_version(database, monkeypatch):  # noqa: ARG001
    hot = shops.new_product(50)
    shops.new_product(1)

    def order():
        placing.place(Basket([Item(hot.product_id, 1)], "CAD"))

    for _ in range(12):
        order()
    shops.drain(monkeypatch, hot.product_id)
    monkeypatch.setattr(scanned_rows, "MAX_DELETED_PER_SLICE", 1)
    copier, key = tables.list_copiers()["stocks"], (hot.product_id,)
    read, sales = copier.read, [order, order]

    def read_and_sell(*arguments, **more):
        rows = list(read(*arguments, **more))
        if "start" in more and sales:
            sales.pop()()
        return iter(rows)

    with monkeypatch.context() as selling:
        selling.setattr(copier, "read", read_and_sell)
        sliced = copier.find(key)
    assert (sales, [row.values for row in sliced]) == ([], [row.values for row in TableCopier.find(copier, key)])
    assert [key for key, _ in copier.scan()] == [key for key, _ in TableCopier.scan(copier)]


def test_each_ending_is_listed_without_waiting_for_a_backup(app, place, schedule, monkeypatch):
    monkeypatch.setattr(interims, "SETTLING", timedelta(days=1))
    office, stopping = TillClient(app), threading.Event()
    user, voided, replaced = shops.new_user(), office.post("/gift-cards"), office.post("/gift-cards")
    follower = threading.Thread(target=schedule.follow_work, args=(stopping,))

    def await_line(line):
        until(lambda: line in endings.write_lines(ending_lists.read(place.settings, [str(place.folder)]).endings), line)

    follower.start()
    try:
        office.request("DELETE", f"/users/{user.user_id}")
        await_line(f"customer {user.user_id}")
        office.post(f"/gift-cards/{voided['card_id']}/voids")
        await_line(f"card {voided['card_id']}")
        office.post(f"/gift-cards/{replaced['card_id']}/code")
        await_line(f"code {replaced['card_id']}")
    finally:
        stopping.set()
        follower.join()
    assert dated_backups.list_keyspaces(place.target.storage.list_names()) == []
