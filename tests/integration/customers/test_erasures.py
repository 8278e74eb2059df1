"""An erasure leaves a customer's words only where the list of personal data says so. A scan of all tables checks it."""

import random
import string
from decimal import Decimal
from unittest.mock import patch
from uuid import UUID

import pytest

from store_manager.dao import claims as claim_rows
from store_manager.dao import indexes as index_rows
from store_manager.dao import mails as mail_rows
from store_manager.dao import users as user_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.audit import runs as audit
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.services.customers import users
from store_manager.services.documents.intents import Intent
from store_manager.services.money import accounts
from store_manager.services.orders import lifecycle
from store_manager.services.privacy import exports, personal_data
from store_manager.services.recovery import recovery
from tests.support.database.words import find_tables_with
from tests.support.load.dying_servers import AT_ONCE
from tests.support.races import follow_once
from tests.support.servers.mail_servers import SENDER, with_settings
from tests.support.shop.invoices import invoicing_shop
from tests.support.shop.sale_items import new_item, pick


class Customer:
    """A customer with a limit of 100 and two mails. Each detail has the same rare word."""

    def __init__(self, api):
        self.api, self.word = api, "".join(random.choices(string.ascii_lowercase, k=8))
        self.email, self.item = f"{self.word}@example.ca", new_item()
        api.on(self.buy(), "mails", status=202, to=self.email.upper())  # as a guest, before becoming a customer
        details = dict.fromkeys(("name", "street", "postcode", "city", "province", "business_number"), self.word)
        self.user_id = api.call("POST", "/users", email=self.email, country="FR", **details)["user_id"]
        self.url = f"/users/{self.user_id}"
        api.call("PUT", f"{self.url}/account", limit=100)
        api.call("PUT", f"{self.url}/note", note=self.word)
        self.sale = self.buy(user_id=self.user_id)
        self.mail(to=f"{self.word}@work.example")

    def buy(self, method="CARD", **more):
        return self.api.sell(self.item, payments=[{"method": method}], **more)

    def mail(self, **body):
        return self.api.on(self.sale, "mails", status=202, **body)

    def erase(self, status=204):
        return self.api.call("DELETE", self.url, status=status)

    def get_credit(self):
        """Return the sale into store credit, and return that card."""
        self.api.on(self.sale, "returns", items=[self.item], method="STORE_CREDIT")
        return self.api.call("POST", "/gift-cards/lookup", user_id=self.user_id)

    def order(self):
        return self.api.place(self.item, user_id=self.user_id)

    def preview(self):
        return self.api.get(f"{self.url}/erasure")

    def find_tables(self, database):
        return find_tables_with(database, self.word[:6])


@pytest.fixture
def customer(api):
    with invoicing_shop(), with_settings(api.app, smtp_host="127.0.0.1", smtp_from=SENDER):
        yield Customer(api)


def recover():
    assert all(one.finished for one in recovery.recover(recovery.Limits(pending=AT_ONCE, unpaid=None)))


def repair():
    list(audit.run(audit.plan(GracePeriod(AT_ONCE)), repair=True))


def test_only_tax_records_keep_the_words_of_an_erased_customer(api, customer, database):
    word = customer.word
    api.call("POST", f"/invoices/{api.on(customer.sale, 'invoices', status=201)['number']}/mails", status=202)
    api.call("POST", "/users", name=word, email=customer.email, status=409)
    api.call("POST", "/batches/customers", lines=[{"email": customer.email, "name": f"Dr {word}son"}] * 2, status=207)
    api.call("PATCH", customer.url, name=f"Ada {word}", phone=word, tax_exemption=word, customer_group=word)
    customer.buy(user_id=customer.user_id)
    address = dict.fromkeys(("name", "street", "city", "phone"), word)
    api.on(api.place(customer.item, user_id=customer.user_id, address=address), verb="DELETE")
    listed = {table for place in personal_data.PLACES for table in place.tables}
    assert {"users", "claims", "search_terms", "mails", "order_addresses"} <= customer.find_tables(database) <= listed
    customer.erase()
    assert customer.find_tables(database) == {"invoices", "orders"}
    customer.erase(404)


def test_the_mail_of_a_similar_address_stays(api, customer):
    mail = api.on(customer.buy(), "mails", status=202, to=customer.email.replace("@", "+son@"))
    customer.erase()
    assert api.call("GET", f"/mails/{mail['mail_id']}")["to"] == mail["to"]


def test_a_sale_on_account_that_overtakes_an_erasure_keeps_the_customer_and_the_limit(api, customer, monkeypatch):
    follow_once(monkeypatch, user_rows, "change", lambda *_: customer.buy("STORE_ACCOUNT", user_id=customer.user_id))
    assert customer.erase(409)["code"] == "CUSTOMER_OWES"
    debt = api.call("GET", f"{customer.url}/account")["debt"]
    api.call("POST", f"{customer.url}/account/payments", amount=debt, method="CARD")
    recover()
    assert pick(api.call("GET", f"{customer.url}/account/statement"), "name limit") == (customer.word, "100.00")


def test_once_the_account_is_closed_no_colleague_stops_the_erasure(api, customer, database, monkeypatch):
    def meanwhile(_):
        assert customer.buy("STORE_ACCOUNT", user_id=customer.user_id, status=409)["code"] == "INSUFFICIENT_BALANCE"
        customer.mail()
        api.call("PATCH", customer.url, name=f"{customer.word}son")
        api.call("PUT", f"{customer.url}/account", limit=50)
        api.call("PUT", f"{customer.url}/note", note=f"{customer.word} again")

    follow_once(monkeypatch, accounts, "close", meanwhile)
    client = api.app.test_client()
    assert (
        client.delete(customer.url, headers={"If-Match": client.get(customer.url).headers["ETag"]}).status_code == 204
    )
    assert customer.find_tables(database) == set()
    assert api.call("GET", f"{customer.url}/account")["limit"] == "0.00"


def test_a_note_that_the_erasure_has_overtaken_is_refused(api, customer, database, monkeypatch):
    follow_once(monkeypatch, users, "get", lambda _: customer.erase())
    assert api.call("PUT", f"{customer.url}/note", note=f"{customer.word}s", status=404)["code"] == "USER_NOT_FOUND"
    assert customer.find_tables(database) == set()


def test_the_audit_finds_a_note_on_an_erased_customer(customer, database):
    customer.erase()
    assert user_rows.change(user_rows.find(UUID(customer.user_id), serial=True), {"note": customer.word})
    repair()
    assert customer.find_tables(database) == set()


def test_recovery_deletes_a_mail_that_the_erasure_has_overtaken(customer, database, monkeypatch):
    follow_once(monkeypatch, mail_rows, "add_to_listing", lambda *_: customer.erase())
    customer.mail()
    recover()
    assert customer.find_tables(database) == set()


@pytest.mark.parametrize(
    "step", [(accounts, "close"), (index_rows, "remove"), (claim_rows, "release")], ids=lambda one: one[1]
)
@pytest.mark.parametrize("finisher", ["recovery", "request", "repair"])
def test_an_interrupted_erasure_leaves_no_hidden_row(api, customer, database, monkeypatch, step, finisher):
    """The fault sweep sees neither hidden rows nor an erasure that version 1.2.0 began, which has no intent."""
    if finisher != "recovery":
        monkeypatch.setattr(Intent, "write", lambda _: None)
    with patch.object(*step, side_effect=DatabaseUnavailable("The database is down.")):
        assert api.send("DELETE", customer.url).json["code"] == "OUTCOME_UNKNOWN"
    {"recovery": recover, "request": customer.erase, "repair": repair}[finisher]()
    assert customer.find_tables(database) == set()


def name_orders(*orders):
    return [{"order_id": order["order_id"], "number": order["number"]} for order in orders]


def status_of(api, order):
    return api.on(order, verb="GET")["status"]


def test_store_credit_prevents_an_erasure_until_it_is_voided(api, customer):
    card, unpaid = customer.get_credit(), customer.order()
    assert pick(customer.preview(), "is_possible store_credit") == (False, card["balance"])
    assert f"has {card['balance']} in store credit" in customer.erase(409)["detail"]
    assert status_of(api, unpaid) == "CONFIRMED"
    api.request("POST", f"/gift-cards/{card['card_id']}/voids", {})
    customer.erase()


def test_store_credit_that_overtakes_an_erasure_keeps_the_customer_the_limit_and_the_orders(api, customer, monkeypatch):
    unpaid = customer.order()
    follow_once(monkeypatch, user_rows, "change", lambda *_: customer.get_credit())
    assert customer.erase(409)["code"] == "CUSTOMER_OWES"
    recover()
    assert pick(api.get(f"{customer.url}/account/statement"), "name limit") == (customer.word, "100.00")
    assert status_of(api, unpaid) == "CONFIRMED"


def test_the_preview_names_the_debt_and_the_paid_orders(api, customer):
    on_account = customer.buy("STORE_ACCOUNT", user_id=customer.user_id)
    assert pick(customer.preview(), "is_possible debt") == (False, on_account["total"])
    api.call("POST", f"{customer.url}/account/payments", amount=on_account["total"], method="CARD")
    paid = api.on(customer.order(), "payment", method="CARD", amount="0.50")
    assert pick(customer.preview(), "is_possible paid_orders unpaid_orders") == (False, name_orders(paid), [])


def test_an_erasure_cancels_the_unpaid_orders_that_its_preview_names(api, customer):
    unpaid, of_guest = [customer.order(), customer.order()], api.place(customer.item)
    preview = customer.preview()
    assert pick(preview, "is_possible unpaid_orders") == (True, name_orders(*unpaid))
    assert "invoices" in preview["kept"][0]
    customer.erase()
    assert [status_of(api, order) for order in (*unpaid, of_guest)] == ["CANCELLED", "CANCELLED", "CONFIRMED"]
    assert api.get(f"/stocks/{customer.item['product_id']}")["reserved"] == customer.item["quantity"]
    api.get(f"{customer.url}/erasure", status=404)


@pytest.mark.parametrize("finisher", ["recovery", "request"])
def test_an_interrupted_erasure_still_cancels_the_unpaid_orders(api, customer, finisher):
    unpaid = customer.order()
    with patch.object(lifecycle, "cancel", side_effect=DatabaseUnavailable("The database is down.")):
        assert api.send("DELETE", customer.url).json["code"] == "OUTCOME_UNKNOWN"
    {"recovery": recover, "request": customer.erase}[finisher]()
    assert status_of(api, unpaid) == "CANCELLED"


def test_an_order_that_gets_another_customer_during_the_erasure_stays(api, customer, monkeypatch):
    unpaid, other_id = customer.order(), api.call("POST", "/users", name="Bo")["user_id"]
    cancel = lifecycle.cancel

    def move_first(*arguments):
        api.on(unpaid, "customer", "PUT", user_id=other_id, replaces=customer.user_id)
        return cancel(*arguments)

    monkeypatch.setattr(lifecycle, "cancel", move_first)
    customer.erase()
    assert pick(api.on(unpaid, verb="GET"), "status user_id") == ("CONFIRMED", other_id)


def test_every_place_is_exported_and_either_erased_or_kept_for_a_reason():
    assert all(place.exported_as and bool(place.erase) != bool(place.why_kept) for place in personal_data.PLACES)


def test_the_export_has_every_part_of_a_customers_data_and_none_of_the_shops(api, customer, monkeypatch):
    monkeypatch.setattr(exports, "ROWS_PER_PAGE", 1)
    invoice = api.on(customer.sale, "invoices", status=201)
    on_account = customer.buy("STORE_ACCOUNT", user_id=customer.user_id)
    address = dict.fromkeys(("name", "street", "city"), "Elsewhere")
    delivered = api.place(new_item(cost=Decimal(4)), user_id=customer.user_id, address=address)
    quote = api.call("POST", "/quotes", items=[customer.item], user_id=customer.user_id)
    credit = customer.get_credit()

    response = api.request("GET", f"{customer.url}/export")

    data = response.json
    assert response.headers["Content-Disposition"] == f'attachment; filename="customer-{customer.user_id}.json"'
    assert (data["user"], data["note"]) == (api.get(customer.url), customer.word)
    assert {one["number"] for one in data["orders"]} == {
        one["number"] for one in (customer.sale, on_account, delivered)
    }
    assert {mail["to"].lower() for mail in data["mails"]} == {customer.email, f"{customer.word}@work.example"}
    assert [one["street"] for one in data["addresses"]] == ["Elsewhere"]
    assert invoice["number"] in [one["number"] for one in data["invoices"]]
    assert [(one["number"], "promotions" in one) for one in data["quotes"]] == [(quote["number"], False)]
    assert [one["amount"] for one in data["store_credit"]] == [credit["balance"]]
    assert (data["account"]["debt"], data["points"]) == (on_account["total"], [])
    assert {change["id"] for change in data["changes"]} == {customer.user_id}
    assert {line["unit_cost"] for order in data["orders"] for line in order["lines"]} == {None}
    assert api.on(delivered, verb="GET")["lines"][0]["unit_cost"] is not None


def test_an_erased_customer_has_no_export(api, customer):
    customer.erase()
    assert api.get(f"{customer.url}/export", status=404)["code"] == "USER_NOT_FOUND"
