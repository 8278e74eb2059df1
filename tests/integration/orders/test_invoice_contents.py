"""What an invoice says, and how a wrong one is cancelled."""

import re
from datetime import UTC, date, datetime, timedelta
from decimal import ROUND_HALF_UP, Decimal
from functools import partial
from hashlib import sha256
from uuid import UUID, uuid4

import pytest
from lxml import etree

from store_manager import clocks
from store_manager.dao import invoices as invoice_rows
from store_manager.errors import StoreError
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.invoices import InvoiceCheck
from store_manager.models.invoices import Invoice, InvoiceLine, InvoiceTax
from store_manager.models.parties import Party
from store_manager.services.orders import invoices, single_invoices
from tests.support.crashes import crash_in
from tests.support.shop.invoices import BUYER, GERMAN, IBAN, SELLER, failing_credit_notes, invoicing_shop
from tests.support.shop.locations import limit_caller
from tests.support.shop.sale_items import CARD, new_item, one, pick

ON_ACCOUNT = [{"method": "STORE_ACCOUNT"}]
SECOND_EDITION = {"edition": 2, "iban": IBAN, "buyer_order_number": "7", "seller_address": "A\nB", "buyer_address": "C"}


@pytest.fixture
def item(database):  # noqa: ARG001
    with invoicing_shop():
        yield new_item("12.00", 10, on_hand=500)


def issue(api, order, status=201, **body):
    return api.on(order, "invoices", status=status, **{"buyer": BUYER} | body)


def cancel(api, invoice, status=201):
    return api.call("POST", f"/invoices/{invoice['number']}/cancellation", status=status)


def text_of(api, invoice, form="html?lang=en"):
    return api.request("GET", f"/invoices/{invoice['number']}.{form}").text


def in_xml(api, invoice, *paths):
    """Return the first text at each path, such as `BuyerTradeParty/Name`."""
    root = etree.fromstring(text_of(api, invoice, "xml").encode())
    return [root.findtext(".//{*}" + path.replace("/", "/{*}")) for path in paths]


def debtor(api):
    user_id = api.call("POST", "/users", **BUYER)["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit=1000, due_days=7)
    return user_id


def offline(days_ago=0):
    return {"sold_at": (clocks.system_time() - timedelta(days=days_ago)).isoformat(), "key": str(uuid4())}


def test_a_wrong_invoice_is_cancelled_and_issued_again_without_moving_money_or_stock(api, item):
    sale = api.sell(item, user_id=(user_id := debtor(api)), payments=ON_ACCOUNT)
    books = (f"/orders/{sale['order_id']}", f"/stocks/{item['product_id']}", f"/users/{user_id}/account")
    wrong = issue(api, sale)
    before, page = [api.get(path) for path in books], text_of(api, wrong)

    note = cancel(api, wrong)
    assert pick(note, "kind total corrects is_cancellation") == ("CREDIT_NOTE", "120.00", wrong["number"], True)
    assert f"Cancels invoice {wrong['number']}" in text_of(api, note)
    assert not any(words in text_of(api, note) for words in ("Refund", "Credited to your account"))
    right = issue(api, sale, buyer=GERMAN)
    assert [each["sequence"] - wrong["sequence"] for each in (note, right)] == [1, 2]
    assert pick(right, "kind on_account corrects") == ("INVOICE", "120.00", None)
    assert (cancel(api, wrong, 200), api.on(sale, "invoices", status=200)) == (note, right)
    assert "is itself a cancellation" in cancel(api, note, 409)["detail"]
    day = date.fromisoformat(note["issued_on"])
    mark = f'<p class="stamp"><strong>CANCELLED on {day.day} {day:%B %Y} by {note["number"]}</strong></p>'
    assert ([api.get(path) for path in books], text_of(api, wrong).partition(mark)[1]) == (before, mark)
    assert text_of(api, wrong).replace(mark, "") == page
    assert "CANCELLED" not in text_of(api, right)
    assert InvoiceCheck(GracePeriod(timedelta(0))).inspect(note["series"]) == []


def test_the_credit_notes_of_an_invoice_are_cancelled_before_it_and_then_name_the_new_buyer(api, item):
    sale = api.sell(item)
    api.on(sale, "returns", items=[one(item)])
    wrong, refund = issue(api, sale), issue(api, sale, 200, entry=2)
    assert refund["number"] in cancel(api, wrong, 409)["detail"]
    assert pick(cancel(api, refund), "kind total corrects") == ("INVOICE", "12.00", refund["number"])
    cancel(api, wrong)
    assert "first issue" in api.on(sale, "invoices", status=409, entry=2)["detail"]
    right = issue(api, sale, buyer=GERMAN)
    assert pick(api.on(sale, "invoices", status=200, entry=2), "corrects buyer") == (right["number"], right["buyer"])


@pytest.mark.parametrize("cancels_first", [True, False])
def test_no_credit_note_names_an_invoice_that_a_colleague_cancels_meanwhile(api, item, monkeypatch, cancels_first):
    sale = api.sell(item)
    api.on(sale, "returns", items=[one(item)])
    with failing_credit_notes():
        wrong, pin = issue(api, sale), invoice_rows.pin

    def let_a_colleague_act(wanted, *more):
        monkeypatch.setattr(invoice_rows, "pin", pin)
        _ = invoices.cancel(wrong["number"], UTC) if cancels_first else single_invoices.issue(wanted.order_id, UTC, 2)
        return pin(wanted, *more)

    monkeypatch.setattr(invoice_rows, "pin", let_a_colleague_act)
    refusal = api.on(sale, "invoices", status=409, entry=2) if cancels_first else cancel(api, wrong, 409)
    assert wrong["number"] in refusal["detail"]
    assert len(invoices.standing(UUID(sale["order_id"]))) == (0 if cancels_first else 2)


@pytest.mark.parametrize(("year", "cancels_first"), [(2037, True), (2038, False)])
def test_nor_does_it_when_the_colleague_acts_in_the_next_month(api, item, monkeypatch, travel, year, cancels_first):
    sale = api.sell(item)
    api.on(sale, "returns", items=[one(item)])
    with failing_credit_notes():
        wrong, insert, order_id = issue(api, sale), invoice_rows.insert, UUID(sale["order_id"])
    steps = [partial(single_invoices.issue, order_id, UTC, 2), partial(invoices.cancel, wrong["number"], UTC)]

    def let_a_colleague_act(invoice):
        monkeypatch.setattr(invoice_rows, "insert", insert)
        with travel.to(datetime(year, 2, 1, 0, 1)):  # noqa: DTZ001
            steps[cancels_first]()
        return insert(invoice)

    monkeypatch.setattr(invoice_rows, "insert", let_a_colleague_act)
    with travel.to(datetime(year, 1, 31, 23, 59)), pytest.raises(StoreError, match=wrong["number"]):  # noqa: DTZ001
        steps[not cancels_first]()
    assert len(invoices.standing(order_id)) == (0 if cancels_first else 2)


def test_two_documents_of_an_order_that_are_pinned_at_once_wait_in_one_series(api, item, monkeypatch, travel):
    sale = api.sell(item)
    api.on(sale, "returns", items=[one(item)])
    with failing_credit_notes():
        wrong, pin = issue(api, sale), invoice_rows.pin

    def let_a_colleague_begin(*values):
        monkeypatch.setattr(invoice_rows, "pin", pin)
        with travel.to(datetime(2039, 2, 1, 0, 1)), crash_in(invoice_rows, "insert"):  # noqa: DTZ001
            invoices.cancel(wrong["number"], UTC)
        return pin(*values)

    monkeypatch.setattr(invoice_rows, "pin", let_a_colleague_begin)
    with travel.to(datetime(2039, 1, 31, 23, 59)):  # noqa: DTZ001
        assert single_invoices.issue(UUID(sale["order_id"]), UTC, 2)[0].series == "2039-02"


def test_a_credit_note_follows_the_corrected_method_of_its_refund(api, item):
    sale = api.sell(item, user_id=debtor(api), payments=ON_ACCOUNT)
    api.on(sale, "returns", items=[one(item)])
    for entry in (1, 2):
        api.call("PATCH", f"/orders/{sale['order_id']}/payment", method="CARD", entry=entry)
    assert [issue(api, sale, None, entry=entry)["on_account"] for entry in (1, 2)] == ["0.00", "0.00"]


@pytest.mark.parametrize(("paid", "due", "process"), [(0, "120.00", "B1"), (50, "70.00", "B1"), (120, "0.00", "B2")])
def test_an_invoice_asks_only_for_what_was_not_paid(api, item, travel, paid, due, process):
    sale = api.sell(item, user_id=(user_id := debtor(api)), payments=ON_ACCOUNT)
    travel.by(days=2)
    if paid:
        api.call("POST", f"/users/{user_id}/account/payments", amount=paid, method="CARD")
    api.on(sale, "returns", items=[one(item)])  # its credit note takes that off
    invoice = issue(api, sale)
    assert in_xml(api, invoice, "DuePayableAmount", "BusinessProcessSpecifiedDocumentContextParameter/ID") == [
        due,
        process,
    ]
    last_day = (invoice["due_on"] or invoice["issued_on"]).replace("-", "")  # or the day on which it was paid
    assert in_xml(api, invoice, "DueDateDateTime/DateTimeString") == [last_day]
    assert ("To pay by" in text_of(api, invoice)) == (paid < 120)


@pytest.mark.parametrize(
    ("payments", "amounts"),
    [
        ({"STORE_ACCOUNT": 100}, ["-20.00", "0.00", "100.00"]),
        ({"CARD": 100}, ["-20.00", "100.00", "0.00"]),
        ({"CARD": 30, "STORE_ACCOUNT": 91}, ["1.00", "30.00", "91.00"]),
        ({"STORE_ACCOUNT": 121}, ["1.00", "0.00", "121.00"]),
        ({"STORE_POINTS": 30, "STORE_ACCOUNT": 90}, ["-30.00", "0.00", "90.00"]),  # the customer has no points
    ],
)
def test_an_invoice_says_what_an_offline_till_charged(api, item, payments, amounts):
    payments, user_id = [{"method": method, "amount": amount} for method, amount in payments.items()], debtor(api)
    sale = api.sell(item | {"unit_price": "12.00"}, user_id=user_id, payments=payments, **offline())
    invoice = issue(api, sale)
    assert in_xml(api, invoice, "RoundingAmount", "TotalPrepaidAmount", "DuePayableAmount") == amounts
    page = text_of(api, invoice)
    assert f"Difference at the till</th><td>{amounts[0]}<" in page.replace("$", "").replace("\N{MINUS SIGN}", "-")
    assert re.findall(r"Paid</th><td>\$(.*?)<", page) == ([] if amounts[1] == "0.00" else [amounts[1]])
    api.on(sale, "review")
    assert api.get(f"/users/{user_id}/account")["debt"] == invoice["on_account"] == amounts[2]


@pytest.mark.parametrize(
    ("method", "points", "returned", "debt"),
    [("STORE_POINTS", 3000, 1, "86.00"), ("STORE_POINTS", 1000, 1, "90.00"), ("CARD", 1, 9, "4.00")],
)
def test_the_papers_of_an_offline_sale_that_passed_the_limit_add_up_to_its_debt(
    api, item, method, points, returned, debt
):
    line = BUYER | {"email": f"{uuid4().hex}@example.fr", "credit_limit": 50, "points": points}
    api.request("POST", "/batches/customers", {"lines": [line]})
    user_id = api.get(f"/users?email={line['email']}")["users"][0]["user_id"]
    payments = [{"method": method, "amount": 30}, *ON_ACCOUNT]
    sale = api.sell(item | {"unit_price": "12.00"}, user_id=user_id, payments=payments, **offline())

    def take_back(quantity):
        entry = len(api.get(f"/orders/{sale['order_id']}")["entries"]) + 1
        api.on(sale, "returns", items=[item | {"quantity": quantity}])
        return api.on(sale, "invoices", entry=entry)

    def add_up(invoice, *notes):
        asked = Decimal(invoice["on_account"]) - sum(Decimal(note["on_account"]) for note in notes)
        return [str(asked), api.get(f"/users/{user_id}/account")["debt"]]

    invoice, note = issue(api, sale), take_back(returned)
    api.on(sale, "review")
    assert add_up(invoice, note) == [debt] * 2
    for wrong in (note, invoice):
        cancel(api, wrong)
    papers = [issue(api, sale), issue(api, sale, 200, entry=note["entry"])]
    assert add_up(*papers) == [debt] * 2
    assert add_up(*papers, take_back(10 - returned)) == ["0.00"] * 2
    assert None not in [line["invoice_number"] for line in api.get(f"/users/{user_id}/account/statement")["lines"]]


def test_an_invoice_less_its_credit_note_is_the_debt_of_an_offline_sale_past_the_limit(api, item):
    api.call("PUT", account := f"/users/{(user_id := debtor(api))}/account", limit=100)
    sale = api.sell(item | {"unit_price": "12.00"}, user_id=user_id, payments=ON_ACCOUNT, **offline())
    invoice = issue(api, sale)
    api.on(sale, "returns", items=[one(item)])
    note = api.on(sale, "invoices", entry=3)
    api.on(sale, "review")
    assert (invoice["on_account"], note["on_account"], api.get(account)["debt"]) == ("120.00", "12.00", "108.00")
    for wrong in (note, invoice):
        cancel(api, wrong)
    assert [issue(api, sale, None, **entry)["on_account"] for entry in ({}, {"entry": 3})] == ["120.00", "12.00"]


def test_each_line_multiplies_out(api, item):
    sale = api.sell(item)
    issue(api, sale)
    api.on(sale, "returns", refund="24.00")
    found = [api.on(sale, "invoices", entry=2)]
    for units, discounts in ((5000, []), (700_001, []), (5000, [{"percent": 10, "reason": "Trade"}])):
        found.append(issue(api, api.sell(new_item("0.10", units, on_hand=units), discounts=discounts)))
    for invoice in found:
        names = ("BilledQuantity", "ChargeAmount", "BasisQuantity", "ActualAmount", "LineTotalAmount")
        quantity, price, per, discount, net = (Decimal(text or 0) for text in in_xml(api, invoice, *names))
        assert (quantity * price / per).quantize(net, ROUND_HALF_UP) - discount == net > 0
        assert price == round(price, 6)
    assert in_xml(api, found[-1], "ActualAmount") == ["41.67"]


def test_the_xml_has_the_iban_and_the_numbers_of_the_buyer(api, item):
    assert "IBAN" in api.call("PATCH", "/shop", status=400, iban=IBAN[:-1] + "0")["errors"][0]["message"]
    assert api.call("PATCH", "/shop", iban=f" {IBAN.lower()}")["iban"] == IBAN
    sale = api.sell(item, user_id=debtor(api), payments=ON_ACCOUNT)
    monaco = BUYER | {"country": "MC", "tax_number": "fr 40 303265045", "business_number": "RCI 20S08123"}
    invoice = issue(api, sale, buyer=monaco, buyer_order_number=" PO <7> ")
    paths = ("IBANID", "BuyerOrderReferencedDocument/IssuerAssignedID")
    paths += ("BuyerTradeParty/SpecifiedTaxRegistration/ID", "BuyerTradeParty/SpecifiedLegalOrganization/ID")
    assert in_xml(api, invoice, *paths) == [IBAN.replace(" ", ""), "PO <7>", "FR40303265045", "RCI 20S08123"]
    assert all(text in text_of(api, invoice) for text in (IBAN, "PO &lt;7&gt;", "Monaco"))
    assert api.on(sale, "invoices", status=409, buyer_order_number="PO 8")["code"] == "INVOICE_EXISTS"

    by_vat_number = issue(api, api.sell(item), buyer=BUYER | {"tax_number": "FR40303265045"})
    assert in_xml(api, by_vat_number, "BuyerTradeParty/SpecifiedLegalOrganization/ID") == ["303265045"]
    italian = issue(api, api.sell(item), buyer=BUYER | {"country": "IT", "tax_number": "RSSMRA80A01H501U"})
    assert in_xml(api, italian, "BuyerTradeParty/SpecifiedTaxRegistration/ID") == [None]


@pytest.mark.parametrize(
    ("kind", "category"), [(None, "E"), ("INTRA_EU", "K"), ("EXPORT", "G"), ("REVERSE_CHARGE", "AE")]
)
def test_an_exemption_has_the_kind_that_was_chosen_also_in_its_credit_note(api, item, kind, category):
    sale = api.sell(item, user_id=api.call("POST", "/users", name="Werk", tax_exemption="Art. 262")["user_id"])
    api.on(sale, "returns", items=[one(item)])
    for invoice in (issue(api, sale, buyer=GERMAN, exemption_kind=kind), api.on(sale, "invoices", entry=2)):
        assert in_xml(api, invoice, "CategoryCode") == [category]


def test_a_kind_of_exemption_is_refused_where_it_cannot_be_true(api, item):
    user_id, chosen = api.call("POST", "/users", name="Werk", tax_exemption="Art. 262")["user_id"], "INTRA_EU"
    exempt, waiting = api.sell(item, user_id=user_id), api.place(item, user_id=user_id)
    api.on(waiting, "payment", method="CARD")
    refusals = [
        issue(api, api.sell(item), 400, buyer=GERMAN, exemption_kind=chosen),
        issue(api, exempt, 400, exemption_kind=chosen),
        issue(api, waiting, 400, buyer=GERMAN, exemption_kind=chosen),
        issue(api, exempt, 422, buyer=GERMAN | {"tax_number": None}, exemption_kind=chosen),
    ]
    assert [each["errors"][0]["param"] for each in refusals] == [*["exemption_kind"] * 3, "buyer.tax_number"]


def test_the_day_of_delivery_is_that_of_the_handover_or_none(api, item, travel):
    waiting, collected = api.place(item), api.place(item)
    for order in (waiting, collected):
        api.on(order, "payment", method="CARD")
    travel.by(days=3)
    api.on(collected, "fulfilment")
    first, second = issue(api, waiting), issue(api, collected)
    days = [in_xml(api, invoice, "OccurrenceDateTime/DateTimeString")[0] for invoice in (first, second)]
    assert days == [None, second["issued_on"].replace("-", "")]


def test_france_is_told_of_services(api, item):
    repair = new_item("30.00", tracked=False, on_hand=None)
    weighed = new_item("3.00", 500, tracked=False, on_hand=None, unit="g") | {"unit": "g"}
    found = [issue(api, api.sell(*items, payments=[CARD])) for items in ([repair], [repair, item], [weighed])]
    assert [in_xml(api, each, "BusinessProcessSpecifiedDocumentContextParameter/ID")[0] for each in found] == [
        "S2",
        "M2",
        "B2",
    ]


@pytest.mark.parametrize(("edition", "digest"), [({}, "31ffb7b71a347def"), (SECOND_EDITION, "9729de76b01d36ef")])
def test_an_issued_invoice_keeps_every_byte_of_its_page_and_its_xml(api, edition, digest):
    """The first digest is of what version 1.2.0 returned. Other bytes need a new edition, not a new digest."""
    day, amount, found = date(2020, 5, 4), Decimal("100.00"), sha256()
    line = {"name": "Tea", "quantity": 5, "price_per": 1, "unit_price": Decimal(21), "discount": Decimal(5)}
    monaco = BUYER | {"country": "MC", "tax_number": "FR40303265045"}
    stories = [("INVOICE", monaco, 0, False), ("INVOICE", GERMAN, 70, True), ("CREDIT_NOTE", BUYER, 70, False)]
    for sequence, (kind, buyer, on_account, exempt) in enumerate(stories, 1 + 10 * len(edition)):
        tax = Decimal(0 if exempt else 20)
        invoice = Invoice(
            series="2020-05",
            booking="",
            sequence=sequence,
            change_id=uuid4(),
            kind=kind,
            order_id=UUID(int=sequence),
            order_number="7KQ4-M2XD",
            entry=1,
            location="main",
            issued_on=day,
            booked_on=day - timedelta(9),
            language="fr",
            currency="EUR",
            seller=Party(**SELLER),
            buyer=Party(**buyer),
            note="Merci",
            reductions=["Trade"],
            **({"corrects": "2020-04-0001", "corrects_issued_on": day} if kind == "CREDIT_NOTE" else {}),
            **edition,
            due_on=day - timedelta(2) if on_account and kind == "INVOICE" else None,
            total=amount + tax,
            on_account=Decimal(on_account),
            exemption="Art. 262" if exempt else None,
            taxes=[InvoiceTax(code="TVA", percent=Decimal(20), base=amount, amount=tax, exempt=exempt)],
            lines=[InvoiceLine(**line, sku="T", net=amount, taxes={"TVA": tax})],
        )
        assert invoice_rows.insert(invoice)
        for form in ("html", "html?lang=en", "xml"):
            found.update(text_of(api, {"number": invoice.number}, form).encode())
    assert found.hexdigest()[:16] == digest


@pytest.mark.usefixtures("chain")
def test_staff_of_another_location_cannot_reach_an_invoice_by_its_number(api, monkeypatch):
    api.call("PATCH", "/shop", **SELLER)
    invoice = issue(api, api.sell(new_item()))
    limit_caller(monkeypatch, "north")
    for form in ("", ".html", ".xml"):
        api.get(f"/invoices/{invoice['number']}{form}", status=403)
    cancel(api, invoice, 403)
    limit_caller(monkeypatch, "main")
    assert api.get(f"/invoices/{invoice['number']}") == invoice


@pytest.mark.parametrize(("edition", "of_cancellation"), [(None, None), (2, 4), (3, 4)])
def test_a_cancellation_has_the_latest_edition_unless_its_invoice_has_the_first(api, item, edition, of_cancellation):
    with pytest.MonkeyPatch.context() as planted:
        planted.setattr(invoices, "EDITION", edition)
        wrong = issue(api, api.sell(item))
    documents = [wrong, cancel(api, wrong), issue(api, api.sell(item))]
    assert [invoices.get(each["number"]).edition for each in documents] == [edition, of_cancellation, 4]


def test_a_quote_has_the_page_of_the_latest_edition(api, item):
    assert "paper-3.css" in api.request("POST", "/orders/quote.html", {"items": [item]}).text
