"""What the fourth edition of an invoice adds: the delivery address, and the exemption of a small French firm."""

import pytest
from lxml import etree

from store_manager.controllers.mail import bodies
from store_manager.services.orders import invoices
from tests.support.shop.invoices import BUYER, GERMAN, ON_ACCOUNT, invoice_together, invoicing_shop, open_account
from tests.support.shop.sale_items import CARD, new_item, one
from tests.support.upgrades import unfinished_upgrade

SITE = {"name": "Chantier <Nord>", "street": "3, quai Vert", "postcode": "1000", "city": "Bruxelles", "country": "BE"}
LILLE = SITE | {"postcode": "59000", "city": "Lille", "country": None}
SHIP_TO = [f"ShipToTradeParty/{part}" for part in ("Name", "*/CityName", "*/CountryID")]


@pytest.fixture
def item(database):  # noqa: ARG001
    with invoicing_shop():
        yield new_item("12.00", 2, on_hand=500)


def deliver(api, item, address, payment=CARD, **more):
    return api.on(api.on(api.place(item, address=address, **more), "payment", **payment), "fulfilment")


def issue(api, sale, status=201, **body):
    return api.on(sale, "invoices", status=status, **body)


def text_of(api, invoice, language="en"):
    page = api.request("GET", f"/invoices/{invoice['number']}.html?lang={language}").text
    return bodies.convert(page).text.replace("\N{NO-BREAK SPACE}", " ")


def in_xml(api, invoice, *paths):
    root = etree.fromstring(api.request("GET", f"/invoices/{invoice['number']}.xml").data)
    return [root.findtext(".//{*}" + path.replace("/", "/{*}")) for path in paths]


def test_an_invoice_and_its_credit_note_keep_the_delivery_address_after_the_order_has_lost_it(api, item):
    user_id = open_account(api, **GERMAN, tax_exemption="Art. 262 ter")
    sale = deliver(api, item, SITE, user_id=user_id)
    invoice = issue(api, sale, exemption_kind="INTRA_EU")
    api.on(sale, "address", "DELETE")
    api.on(sale, "returns", items=[one(item)])
    for document in (invoice, api.on(sale, "invoices", entry=2)):
        assert in_xml(api, document, *SHIP_TO) == ["Chantier <Nord>", "Bruxelles", "BE"]
        assert "Adresse de livraison\nChantier <Nord>\n3, quai Vert\n1000 Bruxelles\nBelgique" in text_of(
            api, document, "fr"
        )


def test_the_buyers_own_address_is_not_repeated(api, item):
    same = {name: BUYER[name].upper() for name in ("name", "street", "postcode", "city")}
    invoice = issue(api, deliver(api, item, same), buyer=BUYER)
    assert ("Delivery address" in text_of(api, invoice), *in_xml(api, invoice, SHIP_TO[0])) == (False, None)


def test_goods_that_stay_in_the_country_or_go_to_two_are_not_one_supply_within_the_eu(api, item):
    user_id = open_account(api, **GERMAN, tax_exemption="Art. 262 ter")
    home, *abroad = (deliver(api, item, place, ON_ACCOUNT[0], user_id=user_id) for place in (LILLE, SITE, None))
    assert "shop's country" in issue(api, home, 400, exemption_kind="INTRA_EU")["errors"][0]["message"]
    assert "country of delivery" in invoice_together(api, abroad, 409, exemption_kind="INTRA_EU")["detail"]


@pytest.mark.parametrize(("second", "in_header"), [(LILLE, "Lille"), (SITE, None)])
def test_a_collective_invoice_names_one_destination_once_and_several_by_their_sales(api, item, second, in_header):
    user_id = open_account(api)
    invoice = invoice_together(
        api, [deliver(api, item, place, ON_ACCOUNT[0], user_id=user_id) for place in (LILLE, second)]
    )
    city, note = in_xml(api, invoice, SHIP_TO[1], "AssociatedDocumentLineDocument/*/Content")
    text = text_of(api, invoice)
    assert (city, "59000 Lille" in note, text.count("59000 Lille")) == (in_header, not in_header, 1)
    assert ("Delivered to Chantier <Nord>, 3, quai Vert, 1000 Bruxelles, Belgium" in text) == (not in_header)
    assert "VAT 20% on $40.00, rounded for each sale | $8.00" in text


def test_a_reference_can_not_reverse_the_amount_beside_it(api, item):
    sale = api.sell(item, user_id=open_account(api), payments=ON_ACCOUNT, reference="a\N{RIGHT-TO-LEFT OVERRIDE}123")
    assert "a123 · $24.00 including taxes" in text_of(api, invoice_together(api, [sale]))


def test_while_older_servers_may_run_an_invoice_has_their_edition(api, item):
    sale = deliver(api, item, SITE)
    with unfinished_upgrade():
        invoice = invoices.get(issue(api, sale, buyer=BUYER)["number"])
    assert (invoice.edition, invoice.destination) == (3, None)


@pytest.mark.usefixtures("database")
@pytest.mark.parametrize(
    ("country", "expected"), [("FR", ["E", "VATEX-FR-FRANCHISE", "123456789"]), ("BE", ["O", None, None])]
)
def test_a_french_shop_without_a_vat_number_cites_its_exemption(api, country, expected):
    with invoicing_shop(None, tax_number=None, country=country):
        invoice = issue(api, api.sell(new_item("12.00")), buyer=BUYER)
    taxes = "ApplicableHeaderTradeSettlement/ApplicableTradeTax"
    paths = f"{taxes}/CategoryCode", f"{taxes}/ExemptionReasonCode", "SellerTradeParty/SpecifiedTaxRegistration/ID"
    assert in_xml(api, invoice, *paths) == expected
    assert ("art. 293 B du CGI" in text_of(api, invoice, "fr")) == (country == "FR")
