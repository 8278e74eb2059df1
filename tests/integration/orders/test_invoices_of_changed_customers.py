"""An invoice and a change of its sale's customer at the same time: only one of them happens."""

from datetime import UTC
from uuid import UUID

import pytest

from store_manager.dao import invoices as invoice_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import OrderStateConflict
from store_manager.services.orders import late_customers, single_invoices
from tests.support.crashes import crash_in
from tests.support.shop.invoices import BUYER, invoicing_shop
from tests.support.shop.sale_items import new_item


class Race:
    """Anna's paid sale, which is to get an invoice, and Bob as its customer."""

    def __init__(self, api):
        self.api = api
        self.ids = {name: api.call("POST", "/users", **BUYER | {"name": name})["user_id"] for name in ("Anna", "Bob")}
        self.order_id = UUID(api.sell(new_item(), user_id=self.ids["Anna"])["order_id"])

    def invoice(self):
        single_invoices.issue(self.order_id, UTC)

    def change(self):
        rights = late_customers.Rights(lambda: None, lambda: None)
        late_customers.set_customer(self.order_id, UUID(self.ids["Bob"]), None, rights, replaces=UUID(self.ids["Anna"]))

    def read_names(self):
        """Return the customer of the sale, and the buyers of its invoices."""
        invoices = self.api.get(f"/invoices?order_id={self.order_id}")["invoices"]
        return self.api.get(f"/orders/{self.order_id}")["customer_name"], [one["buyer"]["name"] for one in invoices]


@pytest.fixture
def race(api):
    with invoicing_shop():
        yield Race(api)


def before(monkeypatch, rows, write, act):
    """Let a colleague act just before the next such write."""
    original = getattr(rows, write)

    def act_first(*values, **options):
        monkeypatch.setattr(rows, write, original)
        act()
        return original(*values, **options)

    monkeypatch.setattr(rows, write, act_first)


def test_an_invoice_is_refused_if_the_customer_changes_after_its_draft(race, monkeypatch):
    before(monkeypatch, invoice_rows, "pin", race.change)
    with pytest.raises(OrderStateConflict, match="has just changed"):
        race.invoice()
    assert race.read_names() == ("Bob", [])
    race.invoice()
    assert race.read_names() == ("Bob", ["Bob"])


def test_a_change_is_refused_just_before_the_invoice_is_written(race, monkeypatch):
    def try_to_change():
        with pytest.raises(OrderStateConflict, match="was begun"):
            race.change()

    before(monkeypatch, invoice_rows, "insert", try_to_change)
    race.invoice()
    assert race.read_names() == ("Anna", ["Anna"])


@pytest.mark.parametrize(("rows", "write"), [(invoice_rows, "announce_change"), (order_rows, "set_customer")])
def test_a_change_is_refused_if_the_invoice_overtakes_it(race, monkeypatch, rows, write):
    before(monkeypatch, rows, write, race.invoice)
    with pytest.raises(OrderStateConflict, match="invoice"):
        race.change()
    assert race.read_names() == ("Anna", ["Anna"])


def test_a_change_that_died_keeps_no_invoice_out(race):
    with crash_in(order_rows, "set_customer"):
        race.change()
    race.invoice()
    assert race.read_names() == ("Anna", ["Anna"])


def test_an_undisturbed_invoice_leaves_the_version_of_its_order(race):
    race.change()
    version = order_rows.find(race.order_id).head.version
    race.invoice()
    assert order_rows.find(race.order_id).head.version == version
