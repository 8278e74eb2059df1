"""A supplier's invoice books its goods once: in any format, and before or after their delivery note."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from uuid import UUID

import click
import orjson
import pytest

from store_manager.http import access
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.models.consignments import StepAction
from store_manager.models.stocks import stock_id_of
from store_manager.services.access.callers import AccessKeys, Caller
from store_manager.services.batches import purchase_lines
from store_manager.services.spreadsheets import imports
from store_manager.services.spreadsheets.options import Target
from store_manager.services.spreadsheets.sending import Sender
from tests.support.shop import shops
from tests.support.shop.bills import Supplier
from tests.support.shop.invoices import BUYER, SELLER, invoicing_shop
from tests.support.shop.purchasing import held, item, purchase
from tests.support.shop.sale_items import new_item
from tests.support.shop.supplier_invoices import Billed, SupplierInvoice, pdf_with

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def book(command, tmp_path):
    def run(content, *options, status=0):
        (tmp_path / "invoice").write_bytes(content)
        return command("import", "--yes", *options, str(tmp_path / "invoice"), status=status)

    return run


@pytest.fixture
def mug():
    product = shops.new_product(0, name="Mug")
    yield product
    assert StockCheck(GracePeriod(timedelta(0))).inspect(stock_id_of(product.product_id, "main")) == []


def invoice_of(product, units=10, amount="25.00", **head):
    return SupplierInvoice([Billed("Mug", units, amount, sku=product.sku)], shops.new_key(), **head)


def note_of(product, units=10):
    return f"SKU,Delivered,Unit cost\n{product.sku},{units},2.00\n".encode()


def test_an_invoice_books_once_in_any_format_and_another_seller_has_its_own_numbers(book, mug, undo):
    invoice = invoice_of(mug, charges="5.00")
    book(invoice.pdf())
    assert "imported before" in book(invoice.ubl())
    assert "imported before" in book(replace(invoice, seller="ACME & CO ").cii())
    assert "was booked as" in book(invoice.cii(), "--case-size", "1=6", status=1)
    assert held(mug.product_id) == (10, "30.00")
    book(replace(invoice_of(shops.new_product(0)), seller="Coil", number=invoice.number).ubl())
    assert "Are these the same goods?" in book(replace(invoice, seller="Acme and Co Ltd").ubl(), status=1)
    book(replace(invoice, seller="Bolt").ubl(), "--goods", "new")
    assert held(mug.product_id) == (20, "60.00")
    undo(ago=2)
    assert held(mug.product_id) == (10, "30.00")


def test_a_delivery_counts_for_the_supplier_that_its_file_names(book, api):
    usual, other = Supplier(api), Supplier(api)
    mug, jug = (shops.new_product(0, name="Mug", supplier=usual.name) for _ in range(2))
    options = ("--reference", shops.new_key(), "--supplier", other.name.upper(), "--column", "SKU=sku")
    book(note_of(mug), *options)
    assert "imported before" in book(note_of(mug), *options)
    book(invoice_of(mug, seller=other.name).ubl(), "--goods", "arrived")
    book(invoice_of(jug, amount="30.00", seller=shops.new_key()).ubl())  # a seller that the store doesn't know
    assert [[one["value"] for one in supplier.deliveries()] for supplier in (usual, other)] == [["30.00"], ["25.00"]]


def test_a_delivery_that_was_booked_under_the_bare_number_is_a_question_until_it_is_undone(book, mug, undo):
    invoice, other = invoice_of(mug), shops.new_product(0)
    book(note_of(other), "--reference", invoice.number)
    assert "a number that this invoice has too" in book(invoice.cii(), status=1)
    undo()
    book(invoice.cii())
    assert (held(mug.product_id), held(other.product_id)[0]) == ((10, "25.00"), 0)


def test_an_invoice_after_its_delivery_note_only_corrects_the_costs(api, book, mug, monkeypatch, undo):
    book(note_of(mug, 3), "--reference", shops.new_key())
    book(note_of(mug), "--reference", number := shops.new_key())
    api.sell(item(str(mug.product_id), 1))
    invoice, before = invoice_of(mug, 12, "39.60", delivery=number), held(mug.product_id)
    invoice.lines.append(Billed("Cup", 1, "2.00", sku=shops.new_product(0).sku))
    assert "--goods arrived" in book(invoice.ubl(), status=1)
    said = book(invoice.ubl(), "--goods", "arrived")
    assert ("bills 12 units, but 10 have arrived" in said, "no delivery of it" in said) == (True, True)
    assert (before, held(mug.product_id)) == ((12, "24.00"), (12, "36.00"))  # 13 units cost 39.00, and one is sold
    assert "was booked as" in book(invoice.pdf(), status=1)

    batch_id = api.call("GET", "/batches?limit=1")["batches"][0]["batch_id"]
    assert api.call("GET", f"/batches/{batch_id}")["lines"][0]["from"] == {"cost": "2.00", "value": "20.00"}
    undo()
    assert held(mug.product_id) == before
    monkeypatch.setattr(AccessKeys, "are_needed", property(lambda _: True, lambda *_: None), raising=False)
    monkeypatch.setattr(access, "_identify", lambda _: Caller("Marie", "clerk", UUID(int=1)))
    assert api.call("GET", f"/batches/{batch_id}")["lines"][0]["from"] == {"cost": None, "value": None}


def test_a_delivery_note_after_its_invoice_is_a_question(book, mug):
    book(invoice_of(mug).ubl())
    assert "An invoice has added these products" in book(note_of(mug), "--reference", shops.new_key(), status=1)
    assert held(mug.product_id) == (10, "25.00")
    book(note_of(mug), "--reference", shops.new_key(), "--goods", "new")
    assert held(mug.product_id) == (20, "45.00")


def test_an_invoice_receives_its_order_or_corrects_what_has_arrived_of_it(api, book, mug, undo):
    cup = shops.new_product(0)
    goods = [item(str(one.product_id), 20, unit_cost="2.00") for one in (mug, cup)]
    order = purchase(api, *goods).sent()
    first, second = (invoice_of(mug, order=order.draft["number"]) for _ in range(2))
    book(first.ubl())
    assert "imported before" in book(first.pdf())
    assert "An invoice has added" in book(note_of(mug), "--reference", "1", "--purchase-order", first.order, status=1)

    order.post("arrivals", item(str(mug.product_id), 10), item(str(cup.product_id), 20, free=5))
    second.lines.append(Billed("Cup", 25, "60.00", sku=cup.sku))
    assert order.draft["number"] in book(second.cii(), status=1)
    book(second.cii(), "--goods", "arrived")
    assert [held(one.product_id) for one in (mug, cup)] == [(20, "50.00"), (25, "60.00")]
    undo()
    assert [held(one.product_id) for one in (mug, cup)] == [(20, "45.00"), (25, "40.00")]
    assert order.audit(timedelta(0)) == []


def test_a_corrected_invoice_corrects_the_goods_of_the_first_and_a_final_one_asks_after_a_proforma(book, mug):
    book(invoice_of(mug).ubl())
    book(invoice_of(mug, amount="22.00", type="384").ubl(), "--goods", "arrived")
    assert held(mug.product_id) == (10, "22.00")
    book(invoice_of(mug, type="325").ubl(), "--goods", "new")
    assert "Are these the same goods?" in book(invoice_of(mug).ubl(), status=1)


def test_a_late_invoice_finds_the_order_or_the_delivery_that_it_names(api, book, mug, travel):
    cup = shops.new_product(0)
    order = purchase(api, item(str(mug.product_id), 10, unit_cost="2.00")).sent()
    order.post("arrivals", item(str(mug.product_id), 10))
    book(note_of(cup), "--reference", number := shops.new_key())
    travel.by(days=60)
    for invoice in (invoice_of(mug, order=order.draft["number"]), invoice_of(cup, delivery=number)):
        assert "Are these the same goods?" in book(invoice.ubl(), status=1)
        book(invoice.ubl(), "--goods", "arrived")
    assert [held(one.product_id) for one in (mug, cup)] == [(10, "25.00")] * 2


def test_the_costs_of_an_arrival_are_corrected_by_one_step_and_undone_by_one(api, book, undo):
    goods = [shops.new_product(0) for _ in range(3)]
    order = purchase(api, *(item(str(one.product_id), 10, unit_cost="2.00") for one in goods)).sent()
    order.post("arrivals", *(item(str(one.product_id), 10) for one in goods))
    lines = [Billed("Mug", 10, "25.00", sku=one.sku) for one in goods]
    invoice = SupplierInvoice(lines, shops.new_key(), order=order.draft["number"]).ubl()
    book(invoice, "--goods", "arrived")
    assert "3 rows undone" in undo()
    assert [held(one.product_id) for one in goods] == [(10, "20.00")] * 3
    steps = purchase_lines.find_order(order.draft["number"]).steps  # an order has room for only so many
    assert [one.row.action for one in steps].count(StepAction.COST) == 2


def test_an_invoice_that_a_colleague_books_during_the_preview_is_not_booked_again(
    book, command, mug, monkeypatch, tmp_path
):
    invoice = invoice_of(mug).ubl()
    (tmp_path / "mine").write_bytes(invoice)
    monkeypatch.setattr(click, "confirm", lambda *_, **__: book(invoice))
    assert "was booked as" in command("import", "--case-size", "1=6", str(tmp_path / "mine"), status=1)
    assert held(mug.product_id) == (10, "25.00")


def confirm(api, sheet):
    """Send the first batch of a file, as the page does."""
    body = {"reference": sheet["reference"], "lines": [one["values"] for one in sheet["lines"]]}
    headers = {"Idempotency-Key": f"{sheet['key']}-0"}
    return api.app.test_client().post(f"/batches/{sheet['batch']}", json=body, headers=headers).status_code


@pytest.mark.parametrize("other", ["case_sizes", "purchase_order"])
def test_of_two_people_who_have_both_passed_the_check_only_one_books_the_invoice(api, book, mug, other, undo):
    order = purchase(api, item(str(mug.product_id), 10, unit_cost="2.00")).sent()
    invoice, choices = invoice_of(mug).ubl(), {"case_sizes": '{"1": 6}', "purchase_order": order.draft["number"]}
    sheets = [
        api.app.test_client().post("/spreadsheets", data=invoice, query_string=one).json
        for one in ({}, {other: choices[other]})
    ]
    assert [confirm(api, one) for one in (*sheets, sheets[0])] == [207, 422, 207]
    assert held(mug.product_id) == (10, "25.00")
    undo()
    book(invoice, "--case-size", "1=6")
    assert held(mug.product_id) == (60, "25.00")


def test_the_command_says_that_a_colleague_was_faster_after_its_last_check(api, book, mug, monkeypatch):
    invoice, run = invoice_of(mug).ubl(), Sender.run
    sheet = api.app.test_client().post("/spreadsheets", data=invoice).json
    monkeypatch.setattr(Sender, "run", lambda *given: (confirm(api, sheet), run(*given)))
    assert "has just booked" in book(invoice, "--case-size", "1=6", status=1)
    assert held(mug.product_id) == (10, "25.00")


def test_a_delivery_that_version_1_2_has_booked_is_not_booked_again(book, mug, monkeypatch):
    reference = shops.new_key()
    with monkeypatch.context() as before:
        before.setattr(imports, "_find_shared_key", lambda *_: None)  # its key depended on the lines
        book(note_of(mug), "--reference", reference)
    assert "imported before" in book(note_of(mug), "--reference", reference)
    assert "was booked as" in book(note_of(mug, 3), "--reference", reference, status=1)
    assert held(mug.product_id) == (10, "20.00")


def test_goods_that_have_arrived_get_the_amounts_of_their_invoice_to_the_cent(api, book, mug, undo):
    cup, nail = shops.new_product(0), shops.new_product(0, price=Decimal(50))
    order = purchase(api, item(str(cup.product_id), 3000, unit_cost="0.02")).sent()
    order.post("arrivals", item(str(cup.product_id), 3000, free=100))
    for product, units in ((mug, 3000), (nail, 1), (nail, 1), (nail, 1)):
        book(note_of(product, units), "--reference", shops.new_key())
    lines = [Billed("Mug", units, "100.00", sku=one.sku) for one, units in ((mug, 3000), (cup, 3100), (nail, 3))]
    book(SupplierInvoice(lines, shops.new_key()).ubl(), "--goods", "arrived")
    assert [held(one.product_id)[1] for one in (mug, cup, nail)] == ["100.00"] * 3
    shown = api.call("GET", f"/purchase-orders/{order.draft['purchase_order_id']}")
    assert ("'0.0333'" in str(shown), order.audit(timedelta(0))) == (True, [])
    undo()
    assert [held(one.product_id)[1] for one in (mug, cup, nail)] == ["6000.00", "60.00", "6.00"]


def test_more_answers_than_a_url_holds_come_before_the_file(api, mug):
    rows = range(2, 502)
    answers = orjson.dumps({"matches": {str(row): mug.sku for row in rows}, "case_sizes": {"2": 6}})
    content = "Supplier SKU,Delivered" + "".join(f"\n{shops.new_key()},1" for _ in rows)
    url = f"/spreadsheets?reference={shops.new_key()}&answers_bytes="
    sheet = api.app.test_client().post(f"{url}{len(answers)}", data=answers + content.encode()).json
    assert [one["values"]["delta"] for one in sheet["lines"]] == [6] + [1] * 499
    assert (
        api.app.test_client().post(f"{url}9", data=answers + content.encode()).json["errors"][0]["param"]
        == "answers_bytes"
    )


def test_the_command_unpacks_a_pdf_in_a_process_with_little_memory(book, mug):
    attributes = b"<b " + b" ".join(b"a%d=''" % number for number in range(100)) + b"/>"
    swollen = invoice_of(mug).cii().replace(b"<a:ID>", attributes * 20_000 + b"<a:ID>", 1)
    assert "needs more memory" in book(pdf_with(swollen), status=1)


def test_a_manager_adds_the_costs_of_an_invoice_that_a_clerk_has_booked(book, mug, monkeypatch, undo):
    book(note_of(mug), "--reference", shops.new_key())
    invoice = invoice_of(mug).ubl()
    with monkeypatch.context() as as_clerk:
        as_clerk.setattr(Target, "shows_costs", False)
        book(invoice, "--goods", "new")
    assert held(mug.product_id) == (20, "40.00")
    book(invoice, "--goods", "arrived")
    assert held(mug.product_id) == (20, "45.00")
    undo()
    assert held(mug.product_id) == (20, "40.00")
    undo(ago=1)
    assert held(mug.product_id) == (10, "20.00")


@pytest.mark.usefixtures("chain")
def test_an_invoice_without_a_location_finds_the_goods_that_a_branch_has_booked(api, book, mug, undo):
    book(note_of(mug), "--reference", shops.new_key(), "--location", "north")
    invoice = invoice_of(mug).ubl()
    assert ", North, " in " ".join(book(invoice, status=1).split())
    book(invoice, "--goods", "arrived")
    assert (held(mug.product_id, "north"), held(mug.product_id)[0]) == ((10, "25.00"), 0)

    cup = shops.new_product(0)
    order = purchase(api, item(str(cup.product_id), 10, unit_cost="2.00"), location="north").sent()
    invoice = invoice_of(cup, order=order.draft["number"]).ubl()
    book(invoice)
    undo()  # the order stays closed
    book(invoice)
    assert (held(cup.product_id, "north"), held(cup.product_id)[0]) == ((10, "25.00"), 0)


def test_a_credit_note_returns_goods_at_their_cost_and_is_no_loss(api, book, mug, undo):
    def read_books():
        books = api.call("GET", f"/stocks/reports/roll-forward?product_id={mug.product_id}")
        return books["supplier_returns"], books["cost_of_sales"], books["losses"]

    book(invoice_of(mug).ubl())
    note = invoice_of(mug, 4, "8.00", type="381")
    assert "--goods returned" in book(note.ubl(), status=1)
    book(note.ubl(), "--goods", "returned")
    assert held(mug.product_id) == (6, "15.00"), "they leave at the average of 2.50"
    assert read_books() == ("-8.00", "-2.00", "0.00")
    undo()
    assert (held(mug.product_id), read_books()) == ((10, "25.00"), ("0.00", "0.00", "0.00"))


def test_an_invoice_that_one_store_issues_comes_into_another(api, book, mug):
    with invoicing_shop():
        sold = (
            new_item("12.00", 3, on_hand=9),
            new_item("24.00", 350, on_hand=999, unit="g", price_per=1000) | {"unit": "g"},
        )
        number = api.on(api.sell(*sold, discounts=[{"percent": 10, "reason": "Trade"}]), "invoices", buyer=BUYER)[
            "number"
        ]
        xml = api.request("GET", f"/invoices/{number}.xml").data
    tea = shops.new_product(0, unit="g", price_per=1000)
    said = book(xml, "--match", f"1={mug.sku}", "--match", f"2={tea.sku}")
    assert f"invoice {number} of {SELLER['name']}, 33.30 without tax" in said
    assert [held(one.product_id) for one in (mug, tea)] == [(3, "27.00"), (350, "6.30")]


@pytest.mark.parametrize("form", ["ubl", "pdf"])
def test_the_preview_of_a_credit_note_has_its_heading_and_its_lines_as_billed(app, form):
    def read(total):
        note = SupplierInvoice([Billed("=Brie", "2.5", "50.00", "KGM")], "C-1", type="381", charges="5", total=total)
        return (
            app.test_client()
            .post("/spreadsheets?goods=returned", data=getattr(note, form)(), content_type="application/octet-stream")
            .json["invoice"]
        )

    shown = read("63.24")
    heading = {"seller": "Acme & Co", "number": "C-1", "is_credit": True, "net": "-55.00", "total": "-63.24"}
    assert shown.items() >= heading.items()
    assert shown["lines"] == [
        {"row": 1, "name": "=Brie", "quantity": -2.5, "unit": "kg", "amount": "-50.00", "cost": "-55.00"}
    ]
    assert read("see below")["total"] is None
