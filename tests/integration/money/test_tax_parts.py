"""A customer who is exempt from a part of a tax: 8 of the 13 points of Ontario's HST."""

from decimal import Decimal

import pytest
from lxml import etree

from tests.support.shop.invoices import BUYER, invoicing_shop
from tests.support.shop.sale_items import as_clerk, new_item, one, taxes_of
from tests.support.upgrades import unfinished_upgrade

RELIEF = {"tax_exemption": "Status card 12", "exempt_from": "hst:8"}


@pytest.fixture
def ontario(database):  # noqa: ARG001
    with invoicing_shop("ontario", country="CA", tax_number="123456789 RT0001"):
        yield


def new_customer(api):
    return api.call("POST", "/users", **BUYER | RELIEF)["user_id"]


def page_of(api, path):
    response = api.app.test_client().get(path)
    assert response.status_code == 200, response.text
    return response.text


def read_tax_rows(api):
    rows = api.call("GET", "/orders/reports/taxes")["taxes"]
    return {
        (row["code"], Decimal(row["percent"])): [Decimal(row[name]) for name in ("taxable", "exempt", "total")]
        for row in rows
    }


@pytest.mark.usefixtures("ontario")
def test_the_rest_of_the_tax_is_on_the_receipt_the_invoice_and_the_tax_report(api):
    item, book = new_item("100.00", 2), new_item("20.00", tax_class="reduced")
    sale = api.sell(item, book, user_id=new_customer(api))
    assert (sale["total"], taxes_of(sale)) == ("231.00", {"HST": "10.00", "HST:8": "0.00", "GST": "1.00"})

    receipt = f"/orders/{sale['order_id']}/receipt.html"
    assert all(text in page_of(api, f"{receipt}?lang=en") for text in ("HST 5", "HST 8%: exempt", "Status card 12"))
    assert "TVH 8\N{NO-BREAK SPACE}%" in page_of(api, f"{receipt}?lang=fr")
    invoice = api.on(sale, "invoices", status=201)
    assert "HST 8%: exempt" in page_of(api, f"/invoices/{invoice['number']}.html?lang=en")

    assert api.on(sale, "returns", items=[one(item)])["refunded"] == "105.00"
    rows = read_tax_rows(api)
    assert (rows["HST", 5], rows["HST:8", 8]) == ([100, 0, 5], [0, 100, 0])
    assert "HST:8" not in page_of(api, "/orders/reports/journal")


def read_xml(api, invoice):
    """Return the category, rate, base, tax and reason of each sum, and the notes."""
    xml = etree.fromstring(page_of(api, f"/invoices/{invoice['number']}.xml").encode())
    names = ("CategoryCode", "RateApplicablePercent", "BasisAmount", "CalculatedAmount", "ExemptionReason")
    sums = xml.iterfind(".//{*}ApplicableHeaderTradeSettlement/{*}ApplicableTradeTax")
    notes = [one.text for one in xml.iter("{*}Content")]
    return [tuple(one.findtext(f"{{*}}{name}") for name in names) for one in sums], notes


@pytest.mark.usefixtures("ontario")
def test_the_xml_has_the_rate_that_was_charged_and_a_note_on_the_exemption(api):
    item, loads = new_item("100.00", 2), [{"code": api.post("/gift-cards")["code"], "amount": "30.00"}]
    sale = api.sell(item, new_item("20.00", tax_class="reduced"), gift_cards=loads, user_id=new_customer(api))
    invoice, notes = api.on(sale, "invoices"), ["Tax exemption: Status card 12 (HST 8%)"]
    assert invoice["has_xml"]
    sums = [("S", "5", "220.00", "11.00", None), ("E", "0", "30.00", "0.00", "Gift card")]
    assert read_xml(api, invoice) == (sums, notes)

    api.on(sale, "returns", items=[one(item)])
    assert read_xml(api, api.on(sale, "invoices", entry=2)) == ([("S", "5", "100.00", "5.00", None)], notes)


@pytest.mark.parametrize(
    ("codes", "expected"),
    [
        ("QST", ([("S", "5", "100.00", "5.00", None)], ["Tax exemption: Status card 12 (QST)"])),
        ("GST, QST", ([("E", "0", "100.00", "0.00", "Status card 12")], [])),
    ],
)
def test_a_line_with_two_taxes_has_xml_if_it_is_exempt_from_one_or_both(api, codes, expected):
    with invoicing_shop("quebec", country="CA", language="en"):
        user_id = api.call("POST", "/users", **BUYER | RELIEF | {"exempt_from": codes})["user_id"]
        assert read_xml(api, api.on(api.sell(new_item("100.00"), user_id=user_id), "invoices")) == expected


def test_only_the_exempt_part_comes_off_a_price_that_includes_the_tax(api):
    with invoicing_shop("ontario", prices_include_tax=True):
        quote = api.call("POST", "/orders/quote", items=[new_item("113.00")], user_id=new_customer(api))
    assert (quote["total"], taxes_of(quote)) == ("105.00", {"HST": "5.00", "HST:8": "0.00"})


@pytest.mark.usefixtures("ontario")
@pytest.mark.parametrize("codes", ["HST:13", "HST:0", "HST:8,5", "HST:x", "PST:8", "HST:8, HST:2", "HST, HST:8"])
def test_a_part_must_be_one_part_of_a_known_tax(api, codes):
    refusal = api.call("POST", "/users", name="Ann", status=400, **RELIEF | {"exempt_from": codes})
    assert [error["param"] for error in refusal["errors"]] == ["exempt_from"]


@pytest.mark.usefixtures("ontario")
def test_a_part_waits_for_the_end_of_the_upgrade(api):
    with unfinished_upgrade():
        assert api.call("POST", "/users", name="Ann", status=409, **RELIEF)["code"] == "UPGRADE_UNFINISHED"


def test_further_items_of_an_order_get_its_exempt_part_while_the_customer_has_it(api, monkeypatch):
    with invoicing_shop("ontario", prices_include_tax=True):
        user_id, first, second = new_customer(api), new_item("113.00"), new_item("226.00")
        order = api.on(api.place(first, user_id=user_id), "items", "PUT", items=[first, second])
        assert (order["total"], taxes_of(order)) == ("315.00", {"HST": "15.00", "HST:8": "0.00"})
        api.call("PATCH", f"/users/{user_id}", tax_exemption=None)
        as_clerk(monkeypatch)
        api.on(order, "items", "PUT", items=[first, second | {"quantity": 2}], status=403)
