"""Invoices, credit notes and quotes."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, date, datetime, timedelta
from functools import partial
from uuid import UUID, uuid4

import pytest
from cassandra.cqlengine.connection import get_session

from benchmarks.histories.invoicers import Invoicers
from store_manager import clocks
from store_manager.dao import invoices as invoice_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.database.statements import Statement
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.invoices import InvoiceCheck
from store_manager.models.parties import Party
from store_manager.services.mail.sending import Sender
from store_manager.services.orders import single_invoices
from store_manager.services.orders.invoice_contents import ChosenDetails
from store_manager.services.system import restores
from tests.support.crashes import crash_at_each_write, crash_in
from tests.support.planted.planted_bugs import InProcess
from tests.support.servers.mail_servers import mail_server, with_settings
from tests.support.shop.invoices import BUYER, SELLER, failing_credit_notes, invoicing_shop
from tests.support.shop.locations import limit_caller
from tests.support.shop.sale_items import CARD, new_item, one, pick
from tests.support.waiting import until


@pytest.fixture
def france(database):  # noqa: ARG001
    with invoicing_shop() as till:
        yield till


@pytest.fixture
def item(france):  # noqa: ARG001
    return new_item("12.00", 3, on_hand=500, name="Thé <vert>")


def issue(api, order, status=201, **body):
    return api.on(order, "invoices", status=status, **{"buyer": BUYER} | body)


def page_of(api, invoice, query="?lang=en"):
    return api.request("GET", f"/invoices/{invoice['number']}.html{query}").text


def audit(series):
    return [finding.code for finding in InvoiceCheck(GracePeriod(timedelta(0))).inspect(series)]


def issue_directly(order):
    return single_invoices.issue(UUID(order["order_id"]), UTC, details=ChosenDetails(buyer=Party(**BUYER)))


def test_a_sale_has_one_invoice_that_never_changes(api, item):
    customer = api.call("POST", "/users", **BUYER | {"country": " fr ", "tax_number": "FR40303265045"})
    sale = api.sell(item, user_id=customer["user_id"], discounts=[{"percent": 10, "reason": "Trade"}])
    invoice = api.on(sale, "invoices", status=201)
    assert pick(invoice, "kind total on_account due_on has_xml") == ("INVOICE", "32.40", "0.00", None, True)
    page, xml = page_of(api, invoice), api.request("GET", f"/invoices/{invoice['number']}.xml").text
    for text in ("Garage &lt;Roy&gt;", "Thé &lt;vert&gt;", "FR40303265045", "Trade", "27.00", "5.40"):
        assert text in page
        assert text in xml
    assert "Facture" in page_of(api, invoice, "")

    api.call("PATCH", "/shop", city="Nice", name="Other")
    api.request("DELETE", f"/users/{customer['user_id']}")
    api.on(sale, "returns", items=[one(item)])
    assert api.on(sale, "invoices", status=200) == invoice == api.get(f"/invoices/{invoice['number']}")
    assert page_of(api, invoice) == page
    assert issue(api, sale, 409)["code"] == "INVOICE_EXISTS"


def test_missing_details_are_named_and_use_no_number(api, item):
    before, sale = issue(api, api.sell(item)), api.sell(item)
    api.call("PATCH", "/shop", city=None, tax_number=None)
    refusal = issue(api, sale, 422, buyer={"name": "Roy", "city": "Lyon", "country": "FR"})
    named = [error["param"] for error in refusal["errors"]]
    assert named == ["shop.city", "buyer.street", "buyer.postcode", "shop.tax_number"]
    api.call("PATCH", "/shop", **SELLER)
    assert issue(api, sale)["sequence"] == before["sequence"] + 1


def test_a_french_credit_note_prints_no_terms_of_payment(api, item):
    sale = api.sell(item)
    invoice = issue(api, sale)
    api.on(sale, "returns", items=[one(item)])
    note = api.on(sale, "invoices", entry=2)
    assert ["pénalités de retard" in page_of(api, each, "") for each in (invoice, note)] == [True, False]
    assert "pénalités de retard" in api.request("GET", f"/invoices/{note['number']}.xml").text


def test_each_refund_has_a_credit_note_that_names_the_invoice(api, item):
    sale = api.sell(item)
    api.on(sale, "returns", items=[one(item)])
    assert "first issue" in issue(api, sale, 409, entry=2)["detail"]
    with failing_credit_notes():
        invoice = issue(api, sale)
    issue(api, sale, 400, entry=2, buyer=BUYER | {"name": "Other"})
    note = api.on(sale, "invoices", entry=2)
    assert pick(note, "kind total corrects buyer") == ("CREDIT_NOTE", "12.00", invoice["number"], invoice["buyer"])
    exchange = api.on(sale, "exchanges", returned=[one(item)], items=[new_item("20.00")], payments=[CARD])
    assert api.on(sale, "invoices", entry=3)["total"] == "12.00"
    assert issue(api, exchange["sale"])["total"] == "20.00"
    assert [each["entry"] for each in api.get(f"/invoices?order_id={sale['order_id']}")["invoices"]] == [3, 2, 1]
    unsold = api.call("POST", "/returns", items=[one(item)], method="CARD")
    assert pick(issue(api, unsold), "kind corrects total") == ("CREDIT_NOTE", None, "12.00")
    assert audit(invoice["series"]) == []


def test_only_a_paid_order_has_an_invoice(api, item):
    order = api.place(item)
    issue(api, order, 409)
    api.on(order, "payment", method="CARD", amount="5.00")
    issue(api, order, 409)
    api.on(order, "payment", method="CARD")
    assert issue(api, order)["total"] == "36.00"


def test_gift_cards_points_promotions_and_offline_sales_keep_their_amounts(api, item):
    api.call("PATCH", "/shop", loyalty={"points": 100, "per": "1.00"})
    api.call("POST", "/promotions", name="Tea week", kind="each", percent=50, products=[item["product_id"]])
    user_id, code = api.call("POST", "/users", name="Zoé")["user_id"], api.new_card("10.00")
    loads, payments = [{"code": code, "amount": 5}], [{"gift_card": code, "amount": 4}, CARD]
    promoted = api.sell(item, user_id=user_id, apply_promotions=True, payments=payments)
    loading = api.sell(item, gift_cards=loads)
    by_points = api.sell(item, user_id=user_id, payments=[{"method": "STORE_POINTS", "amount": 1}, CARD])
    sold_at = clocks.system_time() - timedelta(days=2)
    offline = api.sell(item | {"unit_price": "12.00"}, sold_at=sold_at.isoformat(), key=str(uuid4()))
    found = [issue(api, sale) for sale in (promoted, loading, by_points, offline)]
    assert [each["total"] for each in found] == ["18.00", "41.00", "36.00", "36.00"]
    assert "Tea week" in page_of(api, found[0])
    assert found[3]["booked_on"] < found[3]["issued_on"]
    assert audit(found[0]["series"]) == []


def test_packs_and_weights_are_shown_as_they_were_sold(api, item):
    values = {"sku": uuid4().hex, "name": "Six-pack", "price": "9.60", "pack_of": item["product_id"], "pack_units": 6}
    packs = {"product_id": api.post("/products", values)["product_id"], "quantity": 2}
    weighed = new_item("24.00", 350, on_hand=999, unit="g", price_per=1000) | {"unit": "g"}
    page = " ".join(page_of(api, issue(api, api.sell(packs, weighed))).split())
    assert "<td>2</td> <td>$8.00</td> <td>$16.00</td>" in page
    assert "<td>350 g</td> <td>$20.00 / kg</td> <td>$7.00</td>" in page


@pytest.mark.usefixtures("france")
def test_the_rounding_of_a_price_without_tax_is_no_discount(api):
    invoice = issue(api, api.sell(new_item("0.05", 1000, on_hand=1000)))  # 0.0417 each, and 41.67 in all
    assert "AllowanceCharge" not in api.request("GET", f"/invoices/{invoice['number']}.xml").text


def test_what_went_on_account_is_due_after_the_days_to_pay(api, item):
    user_id = api.call("POST", "/users", **BUYER)["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit=100, due_days=45)
    sale = api.sell(item, user_id=user_id, payments=[{"method": "STORE_ACCOUNT", "amount": 30}, CARD])
    api.call("PUT", f"/users/{user_id}/account", limit=100, due_days=10)  # for later sales
    invoice = api.on(sale, "invoices")
    due_on = date.fromisoformat(invoice["booked_on"]) + timedelta(days=45)
    assert pick(invoice, "on_account due_on") == ("30.00", str(due_on))
    assert f"To pay by {due_on.day} {due_on:%B %Y}" in page_of(api, invoice)
    api.on(sale, "returns", items=[item])
    assert pick(api.on(sale, "invoices", entry=3), "total on_account due_on") == ("36.00", "30.00", None)
    api.sell(item, user_id=user_id, payments=[{"method": "STORE_ACCOUNT"}])
    numbers = [one["invoice_number"] for one in api.get(f"/users/{user_id}/account/statement")["lines"]]
    assert numbers == [invoice["number"], api.on(sale, "invoices", entry=3)["number"], None]


def test_what_an_offline_sale_charged_beyond_the_limit_is_due_until_the_customer_pays_it(api, item):
    def sell():
        user_id = api.call("POST", "/users", **BUYER)["user_id"]
        api.call("PUT", f"/users/{user_id}/account", limit=30)
        sold = {"sold_at": clocks.system_time().isoformat(), "payments": [{"method": "STORE_ACCOUNT"}]}
        return api.sell(item, user_id=user_id, key=str(uuid4()), **sold)

    unpaid, paid = sell(), sell()
    api.on(paid, "payment", "PATCH", entry=2, method="CARD")
    assert [api.on(sale, "invoices")["on_account"] for sale in (unpaid, paid)] == ["36.00", "30.00"]


def test_two_taxes_on_a_line_give_only_the_page(api):
    with invoicing_shop("quebec", country="CA"):
        invoice = issue(api, api.sell(new_item("100.00")))
        assert not invoice["has_xml"]
        assert "one VAT" in api.get(f"/invoices/{invoice['number']}.xml", status=409)["detail"]
        assert all(text in page_of(api, invoice) for text in ("QST 9.975% on $100.00", "$114.98"))


def test_callers_at_once_share_no_number_and_leave_no_gap(api, item):
    sales = [api.sell(item) for _ in range(4)]
    with ThreadPoolExecutor(8) as pool:
        results = list(pool.map(issue_directly, sales * 2))
    numbers = [invoice.number for invoice, _ in results]
    assert numbers[:4] == numbers[4:]
    assert len(set(numbers)) == sum(is_new for _, is_new in results) == 4
    assert audit(results[0][0].series) == []


def test_the_invoicers_of_chaos_keep_their_rules_when_responses_are_lost(api, item, travel):
    sales = [api.sell(item)["order_id"] for _ in range(3)]
    with travel.to(datetime(2030, 6, 5)):  # noqa: DTZ001
        invoicers = Invoicers([InProcess(api.app), InProcess(api.app, lost_every=2)], sales)
        with invoicers.working():
            until(lambda: len({each["number"] for each in invoicers.told}) == len(sales))
    assert [found for found in invoicers.check() if found[1].startswith("2030-06") or found[1] in sales] == []


def test_a_crash_at_any_write_leaves_no_gap(api, item, database, travel):
    sales = [api.sell(item) for _ in range(12)]
    with travel.to(datetime(2031, 3, 5)):  # noqa: DTZ001
        assert crash_at_each_write(database, (partial(issue_directly, sale) for sale in sales)) >= 2
        assert sorted(issue_directly(sale)[0].number for sale in sales) == [f"2031-03-{n:04}" for n in range(1, 13)]
    first = api.get("/invoices?month=2031-03&limit=3")
    rest = api.get(f"/invoices?month=2031-03&cursor={first['next']}")
    assert [each["sequence"] for each in first["invoices"] + rest["invoices"]] == list(range(12, 0, -1))


def test_an_interrupted_invoice_stays_in_its_month_but_not_after_a_restore(api, item, travel):
    interrupted, restored, later, done = (api.sell(item) for _ in range(4))
    with travel.to(datetime(2032, 1, 31, 23, 59)):  # noqa: DTZ001
        issue_directly(done)
        for sale in (interrupted, restored):
            with crash_in(invoice_rows, "insert"):
                issue_directly(sale)
    with travel.to(datetime(2032, 2, 1, 0, 1)):  # noqa: DTZ001
        assert [issue_directly(sale)[0].number for sale in (interrupted, later)] == ["2032-01-0002", "2032-02-0001"]
        restores.record()
        try:
            number = issue_directly(restored)[0].number
            assert issue_directly(done)[0].number == "2032-01-0001"
        finally:
            metadata_rows.record(restores.RESTORED, "")
    assert number.startswith("2032-02-R0201")
    assert api.get(f"/invoices/{number.lower()}")["sequence"] == 1


@pytest.mark.parametrize(
    ("year", "damage", "code"),
    [
        (2033, "DELETE FROM {keyspace}.invoices WHERE series = ? AND booking = '' AND sequence = 1", "NUMBER_WRONG"),
        (2034, "DELETE FROM {keyspace}.invoices WHERE series = ? AND booking = '' AND sequence = 2", "NUMBER_WRONG"),
        (2035, "UPDATE {keyspace}.invoices SET total = 1 WHERE series = ? AND booking = '' AND sequence = 1", "WRONG"),
    ],
)
def test_the_audit_finds_a_gap_and_a_wrong_amount(api, item, travel, year, damage, code):
    sales = [api.sell(item) for _ in range(2)]
    with travel.to(datetime(year, 1, 5)):  # noqa: DTZ001
        for sale in sales:
            issue_directly(sale)
    get_session().execute(Statement(damage + " IF EXISTS"), [f"{year}-01"])
    assert audit(f"{year}-01") == [f"INVOICE_{code}"]


def test_the_audit_finds_a_second_invoice_of_a_booking(api, item):
    invoice, _ = issue_directly(api.sell(item))
    assert invoice_rows.insert(invoice.replace(series="2036-01", sequence=1))
    assert "INVOICE_NUMBER_WRONG" in audit("2036-01")


@pytest.mark.usefixtures("chain")
def test_staff_of_another_location_neither_issue_nor_list(api, monkeypatch):
    api.call("PATCH", "/shop", **SELLER)
    sale = api.sell(new_item())
    invoice = issue(api, sale)
    limit_caller(monkeypatch, "north")
    issue(api, sale, 403)
    assert invoice not in api.get(f"/invoices?month={invoice['series']}")["invoices"]


def test_an_invoice_is_mailed_with_its_xml_and_a_quote_reserves_nothing(api, item):
    to = f"{uuid4().hex}@example.ca"
    user_id = api.call("POST", "/users", email=to, **BUYER)["user_id"]
    number, basket = issue(api, api.sell(item, user_id=user_id))["number"], {"items": [item], "user_id": user_id}
    stock = api.get(f"/stocks/{item['product_id']}")
    with mail_server() as inbox, with_settings(api.app, **inbox.settings) as settings:
        api.call("POST", f"/invoices/{number}/mails", status=202)
        api.call("POST", "/orders/quote/mails", status=202, lang="en", **basket)
        Sender(settings).send_due()
        invoice, quote = sorted(inbox.of(to), key=lambda message: message["Subject"])
    [attached] = invoice.iter_attachments()
    assert invoice["Subject"].startswith(f"Facture {number}")
    assert attached.get_content() == api.request("GET", f"/invoices/{number}.xml").data
    assert "Total (CAD) | $36.00" in quote.get_body(["plain"]).get_content()
    assert "36,00" in api.request("POST", "/orders/quote.html", basket).text
    assert api.get(f"/stocks/{item['product_id']}") == stock
