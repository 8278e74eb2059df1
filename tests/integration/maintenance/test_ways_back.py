"""What is revoked, erased or issued stays so, by whatever way the past comes back.

`yes` is checked here, on one store for each way. A number is a note: the test that checks the cell in a browser, or why
the cell makes no sense. Only copying a node's files is left to the drills `restore` and `upgrade`.
"""

from pathlib import Path
from unittest.mock import Mock, patch
from uuid import uuid4

import pytest
from click.testing import CliRunner

from store_manager import clocks, logs
from store_manager.cli import main
from store_manager.dao import metadata as metadata_rows
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.backups import lost_work, snapshots
from store_manager.maintenance.backups.errors import RestoreRefused
from store_manager.schema import syncs
from store_manager.services.access import staff
from store_manager.services.system import backup_keys, backup_records
from store_manager.services.till_records import uploads
from tests.support import backups, ways_back
from tests.support.database import keyspaces
from tests.support.increments import PUBLIC
from tests.support.shop.staff import OTHER_PIN, PIN, new_browser, sign_in
from tests.support.ways_back import ADA, BEA, TILL, Story

TABLE = """
                      restore  snapshot  rollback  resumed_machine  offline_till  parked_basket  repeated_request
key                   yes      yes       yes       yes              yes           1              yes
key_of_revoked_key    yes      yes       yes       yes              yes           1              yes
sign_in_link          yes      yes       yes       yes              2             1              yes
device_invitation     yes      yes       yes       yes              2             1              yes
device                yes      yes       yes       yes              5             1              yes
employee              yes      yes       yes       yes              6             7              yes
pin                   yes      yes       yes       yes              2             1              yes
recovery_code         yes      yes       yes       yes              2             1              yes
webhook               yes      yes       yes       yes              3             3              4
unencrypted_backups   yes      yes       10        yes              3             3              3
voided_card           yes      yes       yes       yes              yes           yes            yes
later_voided_card     yes      yes       yes       yes              yes           yes            yes
replaced_card_code    yes      yes       yes       yes              yes           yes            4
customer              yes      yes       yes       yes              yes           yes            yes
later_customer        yes      yes       yes       yes              yes           yes            yes
customer_on_the_till  9        9         9         9                8             8              9
invoice_number        yes      yes       yes       yes              3             3              yes
credit_note_number    yes      yes       yes       yes              3             3              yes
receipt_number        yes      yes       yes       yes              yes           3              yes
"""
"""A `later_` thing was made at a till after the copy of the data, so the till's records could bring it back."""

NOTES = {
    "1": "A basket holds no secret. It is paid by whoever is signed in then.",
    "2": "Only the server can check it, so it opens nothing without a connection.",
    "3": "Only the server has it or gives it.",
    "4": "Its request takes no Idempotency-Key. Each call makes a new secret, and the store keeps none to hand out.",
    "5": "tests/browser/test_till_locked.py::test_a_revoked_device_sells_no_more_and_its_waiting_sales_arrive_flagged",
    "6": "tests/integration/orders/test_locked_sales.py::test_a_sale_of_a_removed_seller_or_a_revoked_device",
    "7": "tests/browser/test_till_locked.py::test_the_first_refusal_locks_the_till_of_a_removed_manager",
    "8": "tests/browser/test_till_forgets.py::test_a_till_that_was_offline_forgets_an_erased_customer_everywhere",
    "9": "The till's own copy is no part of the store's data. The row `later_customer` shows that it can't get in.",
    "10": "tests/integration/maintenance/test_key_confirmations.py::test_a_rollback_to_version_1_5_puts_the_key",
}

ROOT = Path(__file__).parents[3]
WAYS, *ROWS = (line.split() for line in TABLE.strip().splitlines())
CELLS = {(way, thing): cell for thing, *cells in ROWS for way, cell in zip(WAYS, cells, strict=True)}


class OfOlderData:
    """The checks of a store that has gone back. Each is named after its row."""

    def __init__(self, story):
        self.story, self.office = story, story.office

    def key(self):
        self._refuses_key(self.story.key)

    def key_of_revoked_key(self):
        self._refuses_key(self.story.child_key)

    def _refuses_key(self, caller):
        caller.get("/products", status=401)

    def sign_in_link(self):
        response = new_browser(self.story.app).post("/session", json={"code": self.story.link["code"]})
        assert response.json["code"] == "SIGN_IN_LINK_SPENT"

    def device_invitation(self):
        response = new_browser(self.story.app).post("/session/device", json={"code": self.story.invitation["code"]})
        assert response.json["code"] == "SIGN_IN_LINK_SPENT"

    def device(self):
        assert self.story.device.get("/session/device").json["code"] == "DEVICE_NOT_ENROLLED"

    def employee(self):
        assert self.story.employee.get("/products").status_code == 401
        assert sign_in(self.story.new_device(), self.story.employee_id).json["code"] in (
            "PIN_LOCKED",
            "STAFF_MEMBER_NOT_FOUND",
        )

    def pin(self):
        assert sign_in(self.story.new_device(), self.story.colleague_id, PIN).json["code"] in (
            "PIN_LOCKED",
            "PIN_WRONG",
        )

    def recovery_code(self):
        body = {"code": self.story.team.recovery_code, "pin": OTHER_PIN, "device": "Thief"}
        assert new_browser(self.story.app).post("/session/recovery", json=body).json["code"] == "RECOVERY_CODE_INVALID"

    def webhook(self):
        assert self.office.get(f"/webhooks/{self.story.webhook_id}")["state"] == "PAUSED_BY_RESTORE"

    def unencrypted_backups(self):
        assert backup_keys.find_confirmed() == PUBLIC

    def voided_card(self):
        self._refuses_code(self.story.card)
        assert self.office.get(f"/gift-cards/{self.story.card['card_id']}")["balance"] == "0.00"

    def later_voided_card(self):
        self._refuses_code(self.story.later_card)

    def replaced_card_code(self):
        self._refuses_code(self.story.recoded_card)

    def _refuses_code(self, card):
        self.office.post("/gift-cards/lookup", {"code": card["code"]}, status=404)

    def customer(self):
        self._lacks_customer(self.story.customer_id)

    def later_customer(self):
        self._lacks_customer(self.story.later_customer_id)

    def _lacks_customer(self, user_id):
        self.office.get(f"/users/{user_id}", status=404)
        stored = self.story.database.raw.execute(f"SELECT JSON * FROM {self.story.database.keyspace}.users")
        assert not [row for row in stored if "Insulin" in row["[json]"] or "@example.com" in row["[json]"]]

    def invoice_number(self):
        self._issues_in_another_series(self.story.invoice)

    def credit_note_number(self):
        self._issues_in_another_series(self.story.credit_note)

    def _issues_in_another_series(self, lost_number):
        _, *numbers = self.office.issue_documents(self.story.buyer_id)
        assert lost_number.rpartition("-")[0] not in {number.rpartition("-")[0] for number in numbers}

    def receipt_number(self):
        self.office.sell_units()
        receipts = self.office.get(f"{self.office.shift()}/receipts?limit=100")["receipts"]
        numbers = [one["number"] for one in receipts]
        assert len(numbers) == len(set(numbers))
        assert [one["order_id"] for one in receipts].count(self.story.sale["order_id"]) == 1


class OfParkedBasket(OfOlderData):
    """A basket names a card or a customer that has ended since, and is paid now."""

    def _sell(self, caller, **more):
        body = {"items": self.office.items(), "payments": [{"method": "CASH"}], "till": TILL}
        return caller.send("POST", "/sales", key=str(uuid4()), **body | more)

    def _refuses_code(self, card):
        assert self._sell(self.office, payments=[{"gift_card": card["code"]}]).status_code in (404, 422)

    def _lacks_customer(self, user_id):
        assert self._sell(self.office, user_id=user_id).json["code"] == "REFERENCE_INVALID"
        super()._lacks_customer(user_id)


class OfOfflineTill(OfParkedBasket):
    """A till sends a sale that it has made without a connection."""

    def _sell(self, caller, **more):
        return super()._sell(caller, sold_at=f"{clocks.now().isoformat()}Z", **more)

    def _refuses_key(self, caller):
        assert self._sell(caller).status_code == 401

    def _refuses_code(self, card):
        before = self.office.get(f"/gift-cards/{card['card_id']}")["balance"]
        self._sell(self.office, gift_cards=[{"code": card["code"], "amount": "5.00"}])
        self._sell(self.office, payments=[{"gift_card": card["code"]}])
        assert self.office.get(f"/gift-cards/{card['card_id']}")["balance"] == before
        OfOlderData._refuses_code(self, card)

    def _lacks_customer(self, user_id):
        assert "Insulin" not in self._sell(self.office, user_id=user_id).text
        OfOlderData._lacks_customer(self, user_id)

    def receipt_number(self):
        assert self._sell(self.office).status_code == 201
        super().receipt_number()


class OfRepeatedRequest(OfOlderData):
    """The request that has made a thing, or has used its secret, comes again."""

    def _refuses_key(self, caller):
        caller.post("/sales", self.story.purchase, Idempotency_Key="purchase", status=401)

    def voided_card(self):
        self.office.post("/sales", self.story.purchase, Idempotency_Key="purchase")
        super().voided_card()

    def later_voided_card(self):
        self.story.till.send("POST", "/sales", key="load", **self.story.load)
        super().later_voided_card()

    def customer(self):
        for path, body, key in (("/users", ADA, "ada"), ("/sales", self.story.purchase, "purchase")):
            assert "Insulin" not in self.office.send("POST", path, key=key, **body).text
        super().customer()

    def later_customer(self):
        assert "Insulin" not in self.story.till.send("POST", "/users", key="bea", **BEA).text
        super().later_customer()

    def invoice_number(self):
        url = f"/orders/{self.story.invoiced['order_id']}/invoices"
        assert self.office.post(url, {}, status=200)["number"] == self.story.invoice

    def credit_note_number(self):
        order_id = self.story.invoiced["order_id"]
        self.office.take_back_once(self.story.invoiced)
        numbers = {one["number"] for one in self.office.get(f"/invoices?order_id={order_id}")["invoices"]}
        assert numbers == {self.story.invoice, self.story.credit_note}

    def receipt_number(self):
        before = self.office.get(f"{self.office.shift()}/receipts?limit=100")
        self.office.post("/sales", self.story.purchase, Idempotency_Key="purchase")
        assert self.office.get(f"{self.office.shift()}/receipts?limit=100") == before


CHECKS = {"offline_till": OfOfflineTill, "parked_basket": OfParkedBasket, "repeated_request": OfRepeatedRequest}


@pytest.fixture
def home(database, tmp_path, monkeypatch):
    """The machine's files are this test's own, and so is the store."""
    monkeypatch.setenv("LAB_HOME", str(tmp_path / "home"))
    yield tmp_path
    keyspaces.reset(database)


@pytest.mark.parametrize("way", ["restore", "snapshot", "rollback", "resumed_machine", "present"])
def test_what_has_ended_stays_so(way, settings, database, home):
    if way == "rollback" and not (ROOT / ".git").exists():
        pytest.skip("needs a clone, not an archive")
    failed = {}
    with getattr(ways_back, way)(settings, database, home) as story:
        for (column, thing), cell in CELLS.items():
            if cell == "yes" and column in (CHECKS if way == "present" else [way]):
                try:
                    getattr(CHECKS.get(column, OfOlderData)(story), thing)()
                except (AssertionError, KeyError) as error:
                    failed[column, thing] = repr(error)
    assert not failed, "\n".join(f"{cell}: {error}" for cell, error in failed.items())


def test_every_other_cell_has_its_reason_or_its_test():
    assert set(CELLS.values()) == {"yes", *NOTES}
    for file, _, name in (note.partition("::") for note in NOTES.values() if "::" in note):
        assert f"def {name}" in (ROOT / file).read_text(encoding="utf-8")


@pytest.mark.usefixtures("home")
def test_a_rollback_names_what_it_loses_and_what_the_tills_bring_back(settings, database, travel):
    story, upgraded_at = Story(settings, database), clocks.now()
    story.till.sell_units()
    _, invoice, credit_note = story.till.issue_documents(story.buyer_id)
    story.office.place(*story.office.items())
    story.office.request("PATCH", f"/products/{story.office.product_id}", {"price": "11.00"})
    assert list(lost_work.describe(upgraded_at))[:7] == [
        "Sales and orders that are new or have changed: 3",
        "  The tills bring back those of their last 3 days: 2",
        "  Lost: 1",
        "Invoices and credit notes that are lost, so print them first: 2",
        f"  {invoice} to {credit_note}",
        "Other changes: 1",
        "  of products: 1",
    ]
    with travel.by(days=4):
        assert "  Lost: 3" in lost_work.describe(upgraded_at)


@pytest.mark.usefixtures("home")
def test_no_server_starts_until_the_restore_of_a_snapshot_has_finished(settings, database, request):
    keyspaces.reset(database)
    request.addfinalizer(lambda: metadata_rows.remove_snapshot_mark(database.keyspace))
    staff.create_first_owner("Marie", PIN)
    with pytest.raises(RestoreRefused, match="restore-snapshot begin"):
        snapshots.finish_restore(database, settings, keep_keys=True)
    with ways_back.rows_put_back(database):
        snapshots.begin_restore(settings)
    with (
        patch.object(logs, "configure"),
        patch.object(syncs, "sync") as sync,
        patch.object(uploads, "await_tills", side_effect=InterruptedError),
        patch.object(connections, "connect", return_value=Mock(keyspace=database.keyspace)),
    ):
        crashed = CliRunner().invoke(main, "restore-snapshot finish --keep-keys --confirm 0001_mine")
    assert isinstance(crashed.exception, InterruptedError)
    assert sync.call_args.kwargs["options"].confirmed == ("0001_mine",)
    with pytest.raises(DatabaseUnavailable, match="restore-snapshot finish"):
        backup_records.require_finished_restore()

    told = backups.run(settings, "restore-snapshot", "finish", "--keep-keys")
    backup_records.require_finished_restore()
    assert "even if they have left: Marie (owner)" in told
    assert "No list of erased customers" in told
    assert [member.has_pin for member in staff.list_all()] == [True]
