"""A supplier's electronic invoice is read as a delivery, whose amounts add up to its net total."""

import io
import random
import re
from dataclasses import replace
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager.controllers.spreadsheets.spreadsheets import LIMITS
from store_manager.errors import SpreadsheetUnreadable
from store_manager.models.products import Product
from store_manager.money import round_amount
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats import invoices
from store_manager.services.spreadsheets.options import COMMAND_LIMITS
from tests.support.shop.supplier_invoices import Billed, SupplierInvoice, pdf_with, with_scan
from tests.support.spreadsheets import read, refusal_of, store_of, values_of

MUG = Product(product_id=UUID(int=101), sku="A1", name="Mug", barcode="4006381333931", pack_size=6)
TEA = Product(product_id=UUID(int=102), sku="T", name="Tea", unit="g", price_per=1000)
STORE = store_of(MUG, TEA)
MUGS = Billed("Mug", 200, "90.00", barcode=MUG.barcode)
XML = SupplierInvoice([MUGS]).ubl()


def booked(invoice, **hints):
    return [(one["delta"], one["unit_cost"]) for one in values_of(invoice.ubl(), target=STORE, **hints)]


def question_of(content, **hints):
    with pytest.raises(SpreadsheetUnreadable) as caught:
        read(content, STORE, **hints)
    return caught.value.details["reason"], [one["goods"] for one in caught.value.details.get("choices", ())]


@pytest.mark.parametrize("remark", [b"<!-- 1 -->", b"<?print 1?>"])
def test_a_remark_between_elements_or_inside_a_value_changes_nothing(remark):
    remarked = re.sub(rb"(<[^/?][^>]*>[^<]?)", rb"\1" + remark, XML)
    assert b">2" + remark + b"00<" in remarked
    assert values_of(remarked, target=STORE) == values_of(XML, target=STORE)


def test_a_line_that_is_called_a_total_is_only_left_out():
    with read(SupplierInvoice([MUGS, Billed("Total care", 0, "5.00")]).ubl(), STORE) as sheet:
        assert (sheet.refused, sheet.total, sheet.left_out) == (0, 90, 5)


def test_a_line_that_is_called_total_is_goods():
    invoice = SupplierInvoice([MUGS, Billed("Total", 200, "5.00")])
    with read(invoice.ubl(), STORE) as sheet:
        assert [(one.name, one.status) for one in sheet.items] == [("Mug", "found"), ("Total", "open")]
    assert booked(invoice, matches={2: "A1"}) == [(200, "0.45"), (200, "0.0250")]


def test_an_invoice_against_an_order_keeps_its_cents():
    content = SupplierInvoice([Billed("Mug", 3000, "100.00", sku="A1")]).ubl()
    [line] = values_of(content, target=STORE, purchase_order="7")
    assert [(one["quantity"], one["unit_cost"]) for one in line["items"]] == [(2999, "0.0333"), (1, "0.13")]


def random_invoice(seed):
    dice = random.Random(seed)

    def cents(most):
        return Decimal(dice.choice([0, dice.randint(1, most), dice.randint(1, most)])) / 100

    lines = [replace_line(dice, cents(50_000)) for _ in range(dice.randint(0, 8))] + [MUGS._replace(amount="4000.00")]
    dice.shuffle(lines)
    return SupplierInvoice(lines, charges=str(cents(9_999)), allowances=str(cents(9_999)))


def replace_line(dice, amount):
    sign, name = dice.choice([1, 1, 1, -1]), dice.choice(["Mug", "Mug", "Pallet <é>"])
    return Billed(name, sign * dice.randint(0, 90), str(sign * amount), sku="A1" if name == "Mug" else "")


@pytest.mark.parametrize("seed", range(25))
def test_each_format_gives_the_same_lines_and_they_add_up_to_the_net_total(seed):
    invoice, digests = random_invoice(seed), set()
    left_out = {row: "" for row, one in enumerate(invoice.lines, 1) if one.name != "Mug"}
    for content in (invoice.ubl(), invoice.cii(), invoice.pdf(), invoice.ubl().decode().encode("utf-16")):
        with read(content, STORE, matches=left_out) as sheet:
            value = sum(
                round_amount(one.values["delta"] * Decimal(one.values["unit_cost"]), "CAD") for one in sheet.lines
            )
            assert (value, value + sheet.left_out) == (sheet.total, invoice.net)
            digests.add((sheet.digest, sheet.reference))
    assert len(digests) == 1


@pytest.mark.parametrize("seed", range(25))
def test_an_invoice_with_every_sign_reversed_takes_back_the_same_costs(seed):
    def read_costs(invoice):
        return [line.cost for line in invoices.find_invoice(io.BytesIO(invoice.ubl()), COMMAND_LIMITS, "CAD").lines]

    invoice = random_invoice(seed)
    lines = [line._replace(quantity=-line.quantity, amount=str(-Decimal(line.amount))) for line in invoice.lines]
    reverse = SupplierInvoice(lines, charges=invoice.allowances, allowances=invoice.charges)
    assert read_costs(reverse) == [-cost for cost in read_costs(invoice)]


@pytest.mark.parametrize("seed", range(3))
def test_a_damaged_invoice_is_refused_with_a_reason_or_still_adds_up(seed):
    dice, invoice, outcomes = random.Random(seed), random_invoice(seed), set()
    for content in [invoice.ubl(), invoice.cii(), invoice.pdf()] * 40:
        place = dice.randrange(len(content))
        damaged = content[:place] + dice.choice([b"", b"-", b"9", b"e9", b"<", b"\xff"]) + content[place + 1 :]
        try:
            found = invoices.find_invoice(io.BytesIO(damaged), COMMAND_LIMITS, "CAD")
        except Fault as fault:
            outcomes.add(bool(fault.say("en") and fault.say("fr")))
        else:
            assert found is None or sum(line.cost for line in found.lines) == found.net
    assert outcomes == {True}


def test_costs_come_from_the_amounts_in_the_units_of_the_products():
    tea, case = Billed("Tea", "2.5", "50.00", "KGM", sku="T"), MUGS._replace(quantity=2, amount="24.00", unit="XCT")
    free, back = MUGS._replace(quantity=3, amount="0.00"), MUGS._replace(quantity=4, amount="-2.00")
    lines = [(200, "0.45"), (2500, "20.00"), (12, "2.00"), (3, "0.00"), (-4, "0.50")]
    assert booked(SupplierInvoice([MUGS, tea, case, free, back])) == lines


def test_charges_and_allowances_are_spread_by_value():
    lines = [MUGS._replace(quantity=1, amount="30.00"), MUGS._replace(quantity=1, amount="10.00")]
    assert booked(SupplierInvoice(lines, charges="10.00", allowances="2.00")) == [(1, "36.00"), (1, "12.00")]


@pytest.mark.parametrize(
    "line", [Billed("Tea", 2, "50.00", sku="T"), MUGS._replace(unit="KGM"), MUGS._replace(unit="HUR")]
)
def test_a_unit_that_is_not_the_product_s_is_a_question(line):
    with read(SupplierInvoice([line]).cii(), STORE) as sheet:
        assert sheet.refused == 1
    assert booked(SupplierInvoice([line]), case_sizes={1: 250})[0][0] == line.quantity * 250


@pytest.mark.parametrize(
    "note", [SupplierInvoice([MUGS], type="381"), SupplierInvoice([MUGS._replace(quantity=-200, amount="-90.00")])]
)
def test_a_credit_note_is_never_an_arrival(note):
    assert question_of(note.ubl()) == question_of(note.cii()) == ("credit_note", ["returned"])
    assert question_of(note.ubl(), goods="new") == ("unused_option", [])
    assert booked(note, goods="returned") == [(-200, "0.45")]


def test_only_a_plain_invoice_is_booked_without_a_question():
    corrected = SupplierInvoice([MUGS], type="384")
    assert question_of(corrected.cii()) == ("other_invoice_type", ["arrived", "new"])
    assert booked(corrected, goods="new") == [(200, "0.45")]


def test_an_empty_date_that_a_program_has_written_as_the_year_1_is_refused():
    assert refusal_of(re.sub(rb"\d{4}-\d\d-\d\d", b"0001-01-01", XML)) == "invoice_incomplete"


def test_an_invoice_gives_its_costs_to_the_products():
    assert values_of(XML, target=STORE, kind="costs") == [{"sku": "A1", "cost": "0.45"}]


REFUSALS = {
    "other_currency": SupplierInvoice([MUGS], currency="DKK").ubl(),
    "other_sum": XML.replace(b"90.00", b"91.00", 1),
    "no_invoice_lines": SupplierInvoice([]).pdf(),
    "other_program": pdf_with(),
    "old_invoice": pdf_with(b"<rsm:CrossIndustryDocument xmlns:rsm='urn:ferd'></rsm:CrossIndustryDocument>"),
    "invoice_incomplete": replace(SupplierInvoice([MUGS]), number="").cii(),
    "not_a_number": XML.replace(b">200<", b">1e999999<"),
    "doctype": XML.replace(b"\n", b'<!DOCTYPE a [<!ENTITY b "c">]>').decode().encode("utf-16"),
    "invoice_damaged": XML.replace(b"<a:ID>", b"<b>" * 300 + b"</b>" * 300 + b"<a:ID>", 1),
    "invoice_too_large": XML.replace(b"<a:ID>", b"<b/>" * invoices.MAX_ELEMENTS + b"<a:ID>", 1),
}


@pytest.mark.parametrize("reason", REFUSALS)
def test_a_refusal_names_its_reason(reason):
    assert refusal_of(REFUSALS[reason]) == reason


def test_a_large_invoice_has_the_same_limit_of_depth():
    assert refusal_of(with_scan(REFUSALS["invoice_damaged"], invoices.HARMLESS_BYTES)) == "invoice_damaged"


@pytest.mark.slow
def test_the_server_parses_an_invoice_in_a_process_with_little_memory():
    attributes = b"<b " + b" ".join(b"a%d=''" % number for number in range(100)) + b"/>"
    assert refusal_of(XML.replace(b"<a:ID>", attributes * 20_000 + b"<a:ID>", 1), limits=LIMITS) == "no_memory"
