"""A shop that revokes, erases and issues one of each thing, and the ways by which it then goes back in time."""

import json
import os
import subprocess
import sys
from contextlib import contextmanager
from dataclasses import replace
from uuid import uuid4

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import caches
from store_manager.dao import metadata as metadata_rows
from store_manager.hosting.run import resumed_data
from store_manager.hosting.upgrade import self_rollback
from store_manager.http.contexts import EXTENSION
from store_manager.maintenance.backups import ending_lists, key_confirmations, saving, snapshots, storages
from store_manager.models import MODELS
from store_manager.services.access import keys
from store_manager.services.shop import presets, shop
from store_manager.services.system import upgrades
from store_manager.services.till_records import seals
from tests.support import backups
from tests.support.database import keyspaces
from tests.support.formats.old_servers import as_application, environment_of, previous_release
from tests.support.increments import PUBLIC
from tests.support.shop.invoices import BUYER, SELLER
from tests.support.shop.staff import PIN, Team, new_browser
from tests.support.shop.tills import TillClient
from tests.support.upgrades import unfinished_upgrade
from tests.support.waiting import until

TILL, LOOPBACK = "front", "127.0.0.1"
ADA = {"name": "Ada Insulin", "email": "ada@example.com"}
BEA = {"name": "Bea Insulin", "email": "bea@example.com"}

RUN_STEP_IN_1_5 = """\
import json, runpy, sys
from store_manager.settings import load
runpy.run_path(sys.argv[1])["load_former_step"]()["make_safe"](load(), json.loads(sys.argv[2]))
"""


class Caller(TillClient):
    """Calls with a key. As a till, it keeps the records of its responses."""

    def __init__(self, app, secret, product_id=None):
        super().__init__(app, TILL)
        self.secret, self.records, self.product_id = secret, [], product_id

    def _open(self, method, path, body, **headers):
        own = {"Authorization": f"Bearer {self.secret}", "Till_Records": "customers"}
        response = super()._open(method, path, body, **own | headers)
        self.records += (response.json or {}).get("till_records", []) if response.is_json else []
        return response

    def with_new_key(self, name, role="owner"):
        made = self.post("/keys", {"name": name, "role": role})
        caller = Caller(self.app, made["secret"], self.product_id)
        caller.key_id = made["key_id"]
        return caller

    def take_back_once(self, sale):
        body = {"items": self.items(), "till": TILL}
        self.post(f"/orders/{sale['order_id']}/returns", body, Idempotency_Key=sale["order_id"])

    def issue_documents(self, buyer_id):
        """Return a sale, with the numbers of its invoice and of the credit note of its return."""
        sale = self.sell_units(2, user_id=buyer_id)
        url = f"/orders/{sale['order_id']}/invoices"
        invoice = self.post(url, {})["number"]
        self.take_back_once(sale)
        return sale, invoice, self.post(url, {"entry": 2})["number"]  # version 1.5.0 issues it only when asked


class Story:
    """Its construction makes the things, and `end_everything` ends them. Only the records of `till` are kept."""

    def __init__(self, settings, database):
        keyspaces.clear(database)
        self.database = database
        self.app = create_app(replace(settings, webhook_private_hosts=(LOOPBACK,)), database)
        shop.change(presets.expand({"preset": "france", "tills": [{"till": TILL}], **SELLER}, "CAD"))
        seals.read_key()  # as a server's start does
        self.team = team = Team(self.app)
        secret = team.owner.post("/keys", json={"name": "Office", "role": "owner"}).json["secret"]
        self.office = office = Caller(self.app, secret, team.product(99, price="10.00"))
        self.till = office.with_new_key("Till")

        self.key = office.with_new_key("Leaked")
        self.child_key = self.key.with_new_key("Made by the thief")
        self.link = office.post("/keys/links", {"name": "Phone", "role": "clerk"})
        self.invitation = office.post("/devices", {"name": "Invited"})
        self.device = team.enrol("Lost tablet")
        self.employee_id, self.colleague_id = team.add("Max", "manager"), team.add("Lea")
        self.employee = team.till_of(self.employee_id)
        self.webhook_id = office.post("/webhooks", {"url": f"http://{LOOPBACK}:9/never-called"})["webhook_id"]

        self.card, self.recoded_card = office.sell_card("50.00"), office.sell_card("50.00")
        self.customer_id = office.post("/users", ADA, Idempotency_Key="ada")["user_id"]
        self.purchase = {"items": office.items(), "user_id": self.customer_id, "till": TILL}
        self.purchase["payments"] = [{"gift_card": self.card["code"]}]
        office.post("/sales", self.purchase, Idempotency_Key="purchase")
        self.buyer_id = office.post("/users", BUYER)["user_id"]
        office.issue_documents(self.buyer_id)

    def end_everything(self):
        office, till = self.office, self.till
        self.sale = till.sell_units()
        self.later_card = till.post("/gift-cards")
        loads = [{"code": self.later_card["code"], "amount": "20.00"}]
        self.load = {"gift_cards": loads, "payments": [{"method": "CASH"}], "till": TILL}
        till.post("/sales", self.load, Idempotency_Key="load")
        self.later_customer_id = till.post("/users", BEA, Idempotency_Key="bea")["user_id"]
        self.invoiced, self.invoice, self.credit_note = office.issue_documents(self.buyer_id)

        for card in (self.card, self.later_card):
            office.post(f"/gift-cards/{card['card_id']}/voids", {})
        office.post(f"/gift-cards/{self.recoded_card['card_id']}/code")
        devices = {one["name"]: one["device_id"] for one in office.get("/devices")["devices"]}
        phone = next(key.key_id for key in keys.list_all() if key.name == "Phone")
        for path in (
            *(f"/users/{user_id}" for user_id in (self.customer_id, self.later_customer_id)),
            *(f"/keys/{key_id}" for key_id in (self.key.key_id, self.child_key.key_id, phone)),
            *(f"/devices/{devices[name]}" for name in ("Lost tablet", "Invited")),
            f"/staff/{self.employee_id}",
            f"/webhooks/{self.webhook_id}",
        ):
            office.request("DELETE", path)
        key_confirmations.confirm(PUBLIC)
        office.request("PATCH", f"/staff/{self.colleague_id}", {"pin": "1470"})
        assert self.team.owner.post("/session/recovery-code", json={"pin": PIN}).status_code == 201

    def reopen(self):
        """Let an owner in as `keys create` does, and let the till bring back its records."""
        caches.forget()
        self.office = Caller(self.app, keys.create("Back again", "owner").secret, self.office.product_id)
        self.app.extensions[EXTENSION].keys.read()
        self.office.post("/restore/uploads", {"records": self.till.records, "till": TILL})
        self.office.post("/restore/waivers", {"till": TILL})
        until(lambda: not self.office.post("/restore/applications")["waiting"], "the records are applied")

    def new_device(self):
        browser = new_browser(self.app)
        code = self.office.post("/devices", {"name": uuid4().hex})["code"]
        assert browser.post("/session/device", json={"code": code}).status_code == 201
        return browser


@contextmanager
def rows_put_back(database):
    """Give every table the rows that it had before the block, as a copy of the node's files does."""
    tables = {f"{database.keyspace}.{model.__table_name__}" for model in MODELS}
    keyspaces.finish_background_work()
    rows = [(table, row["[json]"]) for table in tables for row in database.raw.execute(f"SELECT JSON * FROM {table}")]
    yield
    keyspaces.clear(database)
    for table, row in rows:
        database.raw.execute(f"INSERT INTO {table} JSON %s DEFAULT UNSET", [row])


@contextmanager
def restore(settings, database, folder):
    story, settings = Story(settings, database), replace(settings, backup_to=str(folder))
    saving.save(database, folder / "shop.backup", on_progress=lambda *_: None)
    story.end_everything()
    assert ending_lists.update(settings) == []
    keyspaces.clear(database)
    backups.run(replace(settings, backup_to=""), "restore", folder / "shop.backup", "--yes")
    story.reopen()
    yield story


@contextmanager
def snapshot(settings, database, _folder):
    story = Story(settings, database)
    try:
        with rows_put_back(database):
            story.end_everything()
            snapshots.begin_restore(settings)
        snapshots.finish_restore(database, settings, keep_keys=False)
    finally:
        metadata_rows.remove_snapshot_mark(database.keyspace)
    story.reopen()
    yield story


@contextmanager
def rollback(settings, database, folder):
    """Version 1.5.0 runs the step, and then serves."""
    with unfinished_upgrade(), previous_release(database, settings, folder) as former:
        story = Story(settings, database)
        with rows_put_back(database):
            upgraded_at = clocks.now()
            upgrades.record_finish(upgraded_at)
            story.end_everything()
            ending_lists.write(storages.Folder(folder), ending_lists.read_store())
        request = {"data_from": upgraded_at.isoformat(), "keep_keys": False, "place": str(folder)}
        command = [sys.executable, "-P", "-c", RUN_STEP_IN_1_5, self_rollback.STEP_IN_1_5, json.dumps(request)]
        subprocess.run(command, env=environment_of(settings) | {"PYTHONPATH": os.fspath(former.folder)}, check=True)
        with former.serving():
            story.app.wsgi_app = as_application(former)
            story.reopen()
            yield story


@contextmanager
def resumed_machine(settings, database, folder):
    """The rows that are put back stand for the old machine. It shares only the backups' place with the restored one."""
    story, settings = Story(settings, database), replace(settings, backup_to=str(folder))
    with rows_put_back(database):
        story.end_everything()
        assert ending_lists.update(settings) == []
    (folder / "home/store-1").mkdir(parents=True)
    resumed_data.mark(keep_keys=False)
    resumed_data.make_safe(settings, 1)
    story.reopen()
    yield story


@contextmanager
def present(settings, database, _folder):
    """The store stays as it is. Only its callers come from the past."""
    story = Story(settings, database)
    story.end_everything()
    yield story
