"""What all papers of a shop share: its logo and its address. Also the marks that only receipts have."""

import re
from base64 import b64decode
from io import BytesIO
from uuid import uuid4

import pytest
from PIL import Image

from store_manager.controllers.mail.bodies import convert
from store_manager.services.mail.sending import Sender
from tests.support.servers.mail_servers import mail_server, with_settings
from tests.support.shop.invoices import BUYER, GERMAN, invoicing_shop
from tests.support.shop.sale_items import new_item

MONTREAL = {"street": "12, rue Principale", "postcode": "H0H 0H0", "city": "Montréal", "country": "CA"}


@pytest.fixture
def item(database):  # noqa: ARG001
    with invoicing_shop(**MONTREAL, province="QC"):
        yield new_item("12.00", 3, on_hand=500)


def put_logo(api, file):
    return api.app.test_client().put("/shop/logo", data=file, content_type="image/png")


def png(colour):
    Image.new("RGBA", (1200, 300), colour).save(file := BytesIO(), "PNG")
    return file.getvalue()


def logo_on(page):
    found = re.search(r'class="logo" src="data:image/jpeg;base64,([^"]+)', page)
    return found and b64decode(found[1])


def receipt_of(api, order, query=""):
    return api.request("GET", f"/orders/{order['order_id']}/receipt.html?lang=en{query}").text


def invoice_of(api, order, **body):
    return api.request("GET", f"/invoices/{api.on(order, 'invoices', **body)['number']}.html").text


def test_each_paper_keeps_the_logo_that_the_shop_had(api, item):
    assert put_logo(api, b"no image").status_code == 400
    before = api.sell(item)
    assert put_logo(api, png("navy")).json["logo_id"]
    logo, sale = api.request("GET", "/shop/logo").data, api.sell(item)
    assert Image.open(BytesIO(logo)).size == (480, 120)
    user_id = api.call("POST", "/users", name="Roy")["user_id"]
    statement = api.request("GET", f"/users/{user_id}/account/statement.html").text
    quote = api.request("POST", "/orders/quote.html", {"items": [item]}).text
    assert {logo_on(page) for page in (statement, quote, invoice_of(api, sale, buyer=BUYER))} == {logo}

    put_logo(api, png("red"))
    api.request("DELETE", "/shop/logo")
    api.get("/shop/logo", status=404)
    assert {logo_on(page) for page in (receipt_of(api, sale), invoice_of(api, sale))} == {logo}
    assert [logo_on(receipt_of(api, each)) for each in (before, api.sell(item))] == [None, None]


def test_a_mail_carries_the_logo_as_a_part_of_its_own(api, item):
    put_logo(api, png("navy"))
    to, number = f"{uuid4().hex}@example.ca", api.on(api.sell(item), "invoices", buyer=BUYER)["number"]
    with mail_server() as inbox, with_settings(api.app, **inbox.settings) as settings:
        api.call("POST", f"/invoices/{number}/mails", status=202, to=to)
        Sender(settings).send_due()
        [mail] = inbox.of(to)
    [logo] = [part for part in mail.walk() if part.get_content_type() == "image/jpeg"]
    assert logo.get_content() == api.request("GET", "/shop/logo").data
    assert f'<img src="cid:{logo["Content-ID"].strip("<>")}"' in mail.get_body(["html"]).get_content()
    assert [part.get_filename() for part in mail.iter_attachments()] == [f"{number}.xml"]
    assert "base64" not in mail.get_body(["plain"]).get_content()


@pytest.mark.parametrize(
    ("buyer", "lines"),
    [
        (MONTREAL | {"city": "Laval", "province": " QC"}, "Laval QC H0H 0H0"),
        (GERMAN, "10115 Berlin\nGermany"),
        ({"city": "Bath", "postcode": "BA1 1AA", "country": "GB"}, "Bath\nBA1 1AA\nUnited Kingdom"),
    ],
)
def test_an_address_has_the_form_of_its_country_which_is_named_only_abroad(api, item, buyer, lines):
    number = api.on(api.sell(item), "invoices", buyer=BUYER | buyer)["number"]
    page = api.request("GET", f"/invoices/{number}.html?lang=en").text
    assert f"\n{lines}</p>" in page
    assert ("Montréal QC H0H 0H0\nCanada</p>" in page) == (buyer["country"] != "CA")


def test_a_statement_has_the_address_and_each_balance_and_outlasts_an_erasure(api, item):
    user_id = api.call("POST", "/users", **GERMAN)["user_id"]
    account = f"/users/{user_id}/account"
    api.call("PUT", account, limit=100)
    api.sell(item, user_id=user_id, payments=[{"method": "STORE_ACCOUNT"}])
    api.call("POST", f"{account}/payments", amount=10, method="CARD")

    def read():
        return convert(api.request("GET", f"{account}/statement.html?lang=en").text).text

    parts = ("10115 Berlin\nGermany", "$26.00 to pay", "| $36.00 | $36.00", "| \N{MINUS SIGN}$10.00 | $26.00")
    assert [part for part in (*parts, "Balance due (CAD) | $26.00") if part not in read()] == []
    assert "10115 Berlin\nAllemagne" in api.request("GET", f"{account}/statement.html?lang=fr").text
    api.call("POST", f"{account}/payments", amount=26, method="CARD")
    api.request("DELETE", f"/users/{user_id}")
    assert [part in read() for part in ("Nothing to pay", "Berlin", "Roy")] == [True, False, False]


def test_a_receipt_has_the_address_of_invoices_unless_the_shop_wrote_another(api, item):
    assert "<p>12, rue Principale\nMontréal QC H0H 0H0</p>" in receipt_of(api, api.sell(item))
    assert api.call("PATCH", "/shop", address="At the market")["printed_address"] == "At the market"
    assert "Montréal" not in receipt_of(api, api.sell(item))


def test_only_a_copy_is_marked(api, item):
    sale = api.sell(item)
    assert ["COPY" in receipt_of(api, sale, query) for query in ("", "&copy=true")] == [False, True]


def test_a_receipt_on_account_names_the_customer_and_the_debt_that_it_left(api, item):
    user_id = api.call("POST", "/users", name="Garage <Roy>")["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit=100)
    sales = [api.sell(item, user_id=user_id, payments=[{"method": "STORE_ACCOUNT"}]) for _ in range(2)]
    payment_id = api.call("POST", f"/users/{user_id}/account/payments", amount=50, method="CARD")["payment_id"]
    api.on(sales[0], "returns", items=[item])
    paths = [f"/orders/{sale['order_id']}/receipt" for sale in (*sales, api.sell(item, user_id=user_id))]
    found = [api.get(path) for path in (*paths, f"{paths[0]}?entry=2")]
    assert [each["debt"] for each in found] == ["36.00", "72.00", None, "-14.00"]
    payment = api.request("GET", f"/users/{user_id}/account/payments/{payment_id}/receipt.html").text
    assert all("Garage &lt;Roy&gt;" in page for page in (receipt_of(api, sales[1]), payment))
    assert "Now owed on the account</th><td>72.00" in receipt_of(api, sales[1])
    assert not any(text in receipt_of(api, sales[1], "&gift=true") for text in ("Roy", "72.00"))


def test_a_receipt_has_the_tax_number_once(api, item):
    api.call("PATCH", "/shop", tax_number="IE 1234567T")
    assert "Tax no. IE 1234567T" in receipt_of(api, api.sell(item))
    api.call("PATCH", "/shop", business_number="VAT ie1234567T")
    assert receipt_of(api, api.sell(item)).count("1234567T") == 1
