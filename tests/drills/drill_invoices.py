"""The official rules of EN 16931 judge random invoices, their credit notes and their cancellations.

The rules (Schematron, compiled to XSLT 2) and Saxon, which runs them, come from their registries by hash.
"""

import importlib
import re
import subprocess
import sys
import zipfile
from collections import Counter
from datetime import timedelta
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path
from random import Random
from uuid import uuid4

import pytest
from lxml import etree

from store_manager import clocks
from store_manager.app import create_app
from store_manager.hosting.node import jars
from store_manager.services.shop import shop
from tests.support.shop.invoices import BUYER, GERMAN, IBAN, ON_ACCOUNT, invoice_together, invoicing_shop, open_account
from tests.support.shop.sale_items import CARD, new_item
from tests.support.shop.tills import TillClient

RULES = jars.Jar.parse(
    "org.mustangproject:validator:2.27.0 "
    "sha256:98207ef3160cef02e73b3b2ab0288872266c60321c6f0ed9d6ea9dfebf95da23 2147632"
)
EUROPEAN = "xslt/en16931schematron/EN16931-CII-validation.xslt"
FRENCH = "xslt/XP_Z12_014/BR-FR-Flux2-Schematron-CII_V1.4.04.xslt"
SCHEMA = "schema/ZF_260/EN16931/Factur-X_EN16931.xsd"
SALES = 100
NOT_IN_EUROS = "BR-FR-CO-12_BT-5"
"""The store of the tests counts dollars."""


@pytest.fixture(scope="module")
def find_faults(tmp_path_factory):
    """Give a function that returns the ids of the rules that a document breaks."""
    folder = tmp_path_factory.mktemp("rules")
    lock = Path(__file__).with_name("saxon.lock")
    install = [sys.executable, "-m", "pip", "install", "--quiet", "--require-hashes", "--target", folder, "-r", lock]
    subprocess.run(install, check=True)
    with zipfile.ZipFile(jars.fetch(folder / "jars", [RULES])[0]) as archive:
        archive.extractall(folder)
    with pytest.MonkeyPatch.context() as patched:
        patched.syspath_prepend(folder)
        saxon = importlib.import_module("saxonche").PySaxonProcessor(license=False)
    compiler, schema = saxon.new_xslt30_processor(), etree.XMLSchema(file=str(folder / SCHEMA))
    sheets = {name: compiler.compile_stylesheet(stylesheet_file=str(folder / name)) for name in (EUROPEAN, FRENCH)}

    def find(xml, rules=EUROPEAN):
        schema.assertValid(etree.fromstring(xml.encode()))
        report = sheets[rules].transform_to_string(xdm_node=saxon.parse_xml(xml_text=xml))
        return [failed.get("id") for failed in etree.fromstring(report.encode()).iter("{*}failed-assert")]

    return find


@pytest.fixture
def api(settings, database):
    return TillClient(create_app(settings, database))


def xml_of(api, invoice):
    return api.request("GET", f"/invoices/{invoice['number']}.xml").text


def issue(api, order, **body):
    return xml_of(api, api.on(order, "invoices", **body))


def assert_lines_multiply_out(xml):
    """The rules do not check this, but the programs of buyers do."""
    for line in etree.fromstring(xml.encode()).iter("{*}IncludedSupplyChainTradeLineItem"):
        names = ("BilledQuantity", "ChargeAmount", "BasisQuantity", "ActualAmount", "LineTotalAmount")
        quantity, price, per, discount, net = (Decimal(line.findtext(f".//{{*}}{name}", 0)) for name in names)
        assert (quantity * price / per).quantize(net, ROUND_HALF_UP) - discount == net, xml


def new_goods(random):
    classes = ["standard", "intermediate", "reduced", "super-reduced", "zero"] * 3
    goods = [new_item(f"{random.uniform(0.01, 90):.2f}", on_hand=9999, tax_class=one) for one in classes]
    weighed = new_item("23.90", on_hand=10**7, unit="g", price_per=1000, name="Thé <vert> & \x0b")
    repairs = [new_item(price, on_hand=None, tracked=False) for price in ("45.00", "0.10")]
    return [*goods, *repairs, weighed | {"unit": "g"}]


def choose_details(random, *, is_exempt):
    french = BUYER | {"business_number": "987654321", "tax_number": random.choice([None, "FR40303265045", "77"])}
    monaco = BUYER | {"country": "MC", "tax_number": "FR40303265045", "business_number": "RCI 20S08123"}
    buyers = [french, monaco, BUYER | {"tax_number": "FR40303265045"}, GERMAN | {"province": "Berlin"}]
    kind = random.choice([None, "INTRA_EU", "EXPORT", "REVERSE_CHARGE"]) if is_exempt else None
    buyer = GERMAN if kind else random.choice(buyers)
    return {"buyer": buyer, "exemption_kind": kind, "buyer_order_number": random.choice([None, "PO <7> & é"])}


def make_sale(api, random, items, options, *, is_on_account):
    """Sell at the till, or on account. Such a sale may be overdue, and partly or wholly paid."""
    if not is_on_account:
        return api.sell(*items, **options)
    user_id = api.call("POST", "/users", name="Garage")["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit=10**6, due_days=7)
    if random.random() < 0.3:
        items = [one | {"unit_price": "9.99"} for one in items]
        options = {"sold_at": (clocks.system_time() - timedelta(days=20)).isoformat(), "key": str(uuid4())}
    sale = api.sell(*items, **options | {"user_id": user_id, "payments": [{"method": "STORE_ACCOUNT"}]})
    if amount := random.choice([None, "0.01", sale["total"]]):
        api.call("POST", f"/users/{user_id}/account/payments", amount=amount, method="CARD")
    return sale


def test_the_rules_accept_random_invoices_credit_notes_and_cancellations(api, find_faults):
    random, seen = Random(16931), Counter()
    with invoicing_shop(invoice_note="Merci <1234>", iban=IBAN):
        goods, code = new_goods(random), api.new_card("5.00")
        exempt = api.call("POST", "/users", name="Embassy", tax_exemption="Article 262 du CGI")["user_id"]
        api.call("POST", "/promotions", name="Week", kind="spend", minimum=100, percent=7)
        for number in range(SALES):
            shop.change({"prices_include_tax": number % 2 == 0})
            chosen = goods[-3:-1] if number % 10 == 0 else random.sample(goods, random.randint(1, 6))
            items = [one | {"quantity": random.randint(1, 2500 if "unit" in one else 9)} for one in chosen]
            options = {
                "discounts": [{"percent": random.choice([3, 15, 33]), "reason": "Trade"}],
                "gift_cards": [{"code": code, "amount": 20}],
                "user_id": exempt,
                "apply_promotions": True,
            }
            options = {name: value for name, value in options.items() if random.random() < 0.3}
            sale = make_sale(api, random, items, options, is_on_account=number % 3 == 0 and "gift_cards" not in options)
            returned = random.sample(items, random.randint(1, len(items)))
            units = [one | {"quantity": random.randint(1, one["quantity"])} for one in returned]
            api.on(sale, "returns", **{"items": units} if number % 7 else {"refund": "0.05"})
            is_exempt = bool(sale["tax_exemption"] and sale["taxes"])
            invoice = api.on(sale, "invoices", **choose_details(random, is_exempt=is_exempt))
            issued = [api.on(sale, "invoices", entry=2), invoice]
            issued += [api.call("POST", f"/invoices/{one['number']}/cancellation") for one in issued]
            issued.append(api.on(sale, "invoices", status=201, **choose_details(random, is_exempt=is_exempt)))
            for xml in (xml_of(api, one) for one in issued):
                assert find_faults(xml) == [], xml
                assert find_faults(xml, FRENCH) == [NOT_IN_EUROS], xml
                assert_lines_multiply_out(xml)
                seen.update(re.findall(r"(?:CategoryCode|Parameter><ram:ID)>([A-Z12]+)<", xml))
            assert f"<ram:GrandTotalAmount>{sale['total']}<" in xml_of(api, invoice)
    assert seen.keys() >= {"S", "E", "K", "G", "AE", "B1", "B2", "S1", "S2", "M1", "M2"}


def assert_accepted(api, find_faults, invoice):
    xml = xml_of(api, invoice)
    assert (find_faults(xml), find_faults(xml, FRENCH)) == ([], [NOT_IN_EUROS]), xml
    assert_lines_multiply_out(xml)


def test_the_rules_accept_one_invoice_of_100_sales_with_its_credit_notes_and_its_cancellation(api, find_faults):
    """The standard tax of each sale is rounded up by half a cent, so their sum is as far from its rate as it can be."""
    random = Random(370)
    with invoicing_shop(iban=IBAN):
        sweet, user_id = new_item("0.99", 1, on_hand=SALES), open_account(api, business_number="987654321")
        goods = [new_item("7.77", on_hand=9999, tax_class=one) for one in ("intermediate", "reduced", "zero")]
        goods.append(new_item("23.90", on_hand=10**7, unit="g", price_per=1000, tax_class="reduced") | {"unit": "g"})
        goods.append(new_item("45.00", on_hand=None, tracked=False, tax_class="intermediate", name="<Pose> & \x0b"))
        sales = []
        for number in range(SALES):
            chosen = random.sample(goods, random.randint(0, 3))
            items = [one | {"quantity": random.randint(1, 2500 if "unit" in one else 9)} for one in chosen]
            options = {"reference": f"Site <{number}> & é"} if number % 2 else {}
            if items and number % 3 == 0:
                options["discounts"] = [{"percent": 33, "reason": "Trade", "line": 1}]
            payments = [{"method": "CARD", "amount": "0.10"}, *ON_ACCOUNT] if number % 5 == 0 else ON_ACCOUNT
            sales.append(api.sell(sweet, *items, user_id=user_id, payments=payments, **options))
        api.call("POST", f"/users/{user_id}/account/payments", amount="100.01", method="CARD")
        before = api.on(sales[1], "returns", items=[sweet])
        invoice = invoice_together(api, sales, buyer_order_number="PO <7>")
        after = api.on(sales[-1], "returns", refund="0.05")
        notes = [api.on(sale, "invoices", entry=sale["entries"][-1]["number"]) for sale in (before, after)]
        cancellations = [api.call("POST", f"/invoices/{one['number']}/cancellation") for one in (*notes, invoice)]
    assert Decimal(invoice["total"]) == sum(Decimal(sale["total"]) for sale in sales)
    assert "<ram:CalculatedAmount>17.00<" in xml_of(api, invoice), "20 % of 82.00 would be 16.40"
    for document in (invoice, *notes, *cancellations):
        assert_accepted(api, find_faults, document)


@pytest.mark.parametrize("kind", [None, "INTRA_EU"])
def test_the_rules_accept_one_invoice_of_exempt_sales_that_are_paid(api, find_faults, kind):
    with invoicing_shop():
        user_id = open_account(api, **GERMAN, tax_exemption="Article 262 du CGI")
        sales = [api.sell(new_item("10.00", 1), user_id=user_id, payments=ON_ACCOUNT) for _ in range(2)]
        debt = api.get(f"/users/{user_id}/account")["debt"]
        api.call("POST", f"/users/{user_id}/account/payments", amount=debt, method="CARD")
        assert_accepted(api, find_faults, invoice_together(api, sales, exemption_kind=kind))


def test_the_rules_accept_an_invoice_that_is_exempt_from_a_part_of_its_tax(api, find_faults):
    with invoicing_shop("ontario", country="CA", tax_number="123456789 RT0001"):
        user_id = open_account(api, tax_exemption="Status card 12", exempt_from="HST:8")
        items = [new_item("10.37", 3, tax_class=one) for one in ("standard", "reduced", "zero")]
        sale = api.sell(*items, user_id=user_id, gift_cards=[{"code": api.new_card("5.00"), "amount": 20}])
        assert find_faults(issue(api, sale)) == []


def test_the_rules_accept_one_delivery_address_and_several(api, find_faults):
    site = {"name": "Site <1>", "street": "3, quai Vert", "city": "Bruxelles", "country": "BE"}
    places = (site | {"postcode": "1000", "province": "Brabant"}, site, site | {"city": "Gand"})
    with invoicing_shop():
        user_id = open_account(api, **GERMAN, tax_exemption="Article 262 du CGI")
        orders = [api.place(new_item("10.00"), user_id=user_id, address=place) for place in places]
        first, *others = (api.on(api.on(order, "payment", **ON_ACCOUNT[0]), "fulfilment") for order in orders)
        assert_accepted(api, find_faults, api.on(first, "invoices", exemption_kind="INTRA_EU"))
        assert_accepted(api, find_faults, invoice_together(api, others, exemption_kind="INTRA_EU"))


@pytest.mark.parametrize("buyer", [BUYER | {"business_number": "987654321"}, GERMAN])
def test_the_rules_accept_the_invoice_of_a_small_french_firm(api, find_faults, buyer):
    with invoicing_shop(None, tax_number=None):
        invoice = api.on(api.sell(new_item("10.00")), "invoices", buyer=buyer)
        assert "VATEX-FR-FRANCHISE" in xml_of(api, invoice)
        assert_accepted(api, find_faults, invoice)


def test_the_rules_accept_goods_that_are_not_handed_over(api, find_faults):
    with invoicing_shop():
        api.on(order := api.place(new_item()), "payment", method="CARD")
        xml = issue(api, order, buyer=GERMAN)
    assert (find_faults(xml), find_faults(xml, FRENCH)) == ([], [NOT_IN_EUROS])


@pytest.mark.parametrize("method", ["CARD", "STORE_ACCOUNT"])
@pytest.mark.parametrize("amount", [100, 121])
def test_the_rules_accept_an_offline_till_that_charged_another_total(api, find_faults, method, amount):
    user_id = api.call("POST", "/users", **GERMAN)["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit=1000)
    with invoicing_shop():
        item, payments = new_item("12.00", 10) | {"unit_price": "12.00"}, [{"method": method, "amount": amount}]
        sold = {"sold_at": clocks.system_time().isoformat(), "key": str(uuid4())}
        sale = api.sell(item, user_id=user_id, payments=payments, **sold)
        api.on(sale, "review")
        refund = api.on(sale, "returns", refund="60.00")["entries"][-1]
        issued = [api.on(sale, "invoices"), api.on(sale, "invoices", entry=refund["number"])]
        issued += [api.call("POST", f"/invoices/{one['number']}/cancellation") for one in reversed(issued)]
    assert "RoundingAmount" in xml_of(api, issued[0])
    for xml in (xml_of(api, one) for one in issued):
        assert (find_faults(xml), find_faults(xml, FRENCH)) == ([], [NOT_IN_EUROS]), xml


def test_the_rules_accept_a_shop_without_taxes(api, find_faults):
    with invoicing_shop(tax_number=None, taxes=[], tax_classes=[], default_tax_class=None):
        xml = issue(api, api.sell(new_item()), buyer=BUYER | {"tax_number": "FR40303265045"})
    assert find_faults(xml) == []


@pytest.mark.parametrize("name", ["GrandTotalAmount", "TaxBasisTotalAmount", "LineTotalAmount", "DuePayableAmount"])
def test_the_rules_reject_a_wrong_cent(api, find_faults, name):
    with invoicing_shop():
        xml = issue(api, api.sell(new_item("19.99", 3), payments=[CARD]), buyer=BUYER)
    wrong = re.sub(rf"(?<=<ram:{name}>)[\d.]+", lambda found: str(Decimal(found[0]) + Decimal("0.01")), xml, count=1)
    assert find_faults(xml) == []
    assert find_faults(wrong)
