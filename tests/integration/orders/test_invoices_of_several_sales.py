"""One invoice for several sales on account."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from itertools import takewhile
from uuid import UUID, uuid4

import pytest
from cassandra.cqlengine.connection import get_session
from lxml import etree

from store_manager.controllers.mail import bodies
from store_manager.controllers.mail.documents import compose_invoice
from store_manager.dao import invoices as invoice_rows
from store_manager.database.statements import Statement
from store_manager.errors import InvoiceExists
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.invoices import InvoiceCheck
from store_manager.services.mail.sending import Sender
from store_manager.services.orders import collective_invoices, single_invoices
from store_manager.services.orders.invoice_contents import ChosenDetails
from tests.support.crashes import crash_in
from tests.support.servers.mail_servers import mail_server, with_settings
from tests.support.shop.invoices import (
    BUYER,
    ON_ACCOUNT,
    SELLER,
    failing_credit_notes,
    invoice_together,
    invoicing_shop,
    open_account,
)
from tests.support.shop.locations import add_till, limit_caller
from tests.support.shop.sale_items import new_item, one, pick


@pytest.fixture
def item(database):  # noqa: ARG001
    with invoicing_shop():
        yield new_item("12.00", 3, on_hand=500, name="Thé <vert>")


@pytest.fixture
def user_id(api, item):  # noqa: ARG001
    return open_account(api)


@pytest.fixture
def sell(api, item, user_id):
    """Give a function that sells on the customer's account, by default for 36.00."""
    return lambda *items, **more: api.sell(*items or [item], **{"user_id": user_id, "payments": ON_ACCOUNT} | more)


def list_uninvoiced(api, user_id, query=""):
    return api.get(f"/users/{user_id}/account/uninvoiced-sales{query}")


def ids_of(sales):
    return [sale["order_id"] for sale in sales]


def cancel(api, invoice, status=201):
    return api.call("POST", f"/invoices/{invoice['number']}/cancellation", status=status)


def lines_of(api, invoice, language="en"):
    page = api.request("GET", f"/invoices/{invoice['number']}.html?lang={language}").text
    return bodies.convert(page).text.replace("\N{NO-BREAK SPACE}", " ").splitlines()


def audit(series):
    return [finding.code for finding in InvoiceCheck(GracePeriod(timedelta(0))).inspect(series)]


def issue_directly(sales):
    order_ids = list(map(UUID, ids_of(sales)))
    return collective_invoices.issue(UUID(sales[0]["user_id"]), order_ids, UTC, ChosenDetails())[0]


def day_of(year, month, day):
    return datetime(year, month, day, 12)  # noqa: DTZ001


def test_a_month_on_account_has_one_invoice_with_the_taxes_that_were_booked(api, sell, user_id, travel):
    sweet = new_item("0.99", 1, on_hand=9, name="Bonbon")  # its tax is 0.165, and each sale has rounded that up
    sales = []
    for day in (4, 5, 6):
        with travel.to(day_of(2041, 3, day)):
            sales.append(sell(sweet, reference=f"Site <{day}>"))
    with travel.to(day_of(2041, 3, 20)):
        sales.append(sell(discounts=[{"percent": 10, "reason": "Trade"}]))
        api.call("POST", f"/users/{user_id}/account/payments", amount="1.50", method="CARD")
        assert ids_of(list_uninvoiced(api, user_id)["sales"]) == ids_of(sales[::-1])
        invoice = invoice_together(api, sales[::-1], buyer_order_number=" PO  7 ")
    assert pick(invoice, "number total on_account due_on") == ("2041-03-0001", "35.37", "33.87", "2041-03-27")
    assert (invoice["is_collective"], ids_of(invoice["sales"])) == (True, ids_of(sales))
    assert [sale["total"] for sale in invoice["sales"]] == ["0.99", "0.99", "0.99", "32.40"]

    expected = [
        *("Due date | 27 March 2041", "Period | 4 March 2041 to 20 March 2041", "Your order | PO 7"),
        f"Sale {sales[0]['number']} of 4 March 2041, Site <4> · $0.99 including taxes",
        f"Sale {sales[3]['number']} of 20 March 2041, $32.40 including taxes",
        *(
            "Total before tax | $29.46",
            "VAT 20% on $29.46, rounded for each sale | $5.91",
            "Total (CAD) | $35.37",
        ),  # 20 % would be 5.89
        *("Paid | $1.50", "Amount due | $33.87", "Discounts: Trade"),
    ]
    assert [line for line in lines_of(api, invoice) if line in expected] == expected
    xml = etree.fromstring(api.request("GET", f"/invoices/{invoice['number']}.xml").data)
    period = xml.find(".//{*}ApplicableHeaderTradeSettlement/{*}BillingSpecifiedPeriod")
    assert "".join(period.itertext()) == "2041030420410320"
    on_lines = [one.text for one in xml.iterfind(".//{*}AdditionalReferencedDocument/{*}IssuerAssignedID")]
    assert on_lines == invoice["order_numbers"] == [sale["number"] for sale in sales]
    assert xml.findtext(".//{*}CalculatedAmount") == "5.91"

    assert api.on(sales[2], "invoices", status=200)["number"] == invoice["number"]
    assert invoice_together(api, sales, 200)["number"] == invoice["number"]
    assert [each["total"] for each in api.get(f"/invoices?order_id={sales[3]['order_id']}")["invoices"]] == ["35.37"]
    statement = api.get(f"/users/{user_id}/account/statement?to=2041-12-31")["lines"]
    assert [line["invoice_number"] for line in statement if line["order_id"]] == [invoice["number"]] * 4
    assert list_uninvoiced(api, user_id)["sales"] == []
    table = api.app.test_client().get("/invoices?month=2041-03", headers={"Accept": "text/csv"}).text
    assert len(table.splitlines()) == 2
    assert "; ".join(invoice["order_numbers"]) in table
    assert audit("2041-03") == []


@pytest.mark.parametrize("is_collective", [True, False])
def test_after_a_return_the_paper_and_the_mail_ask_for_what_remains(api, sell, item, user_id, travel, is_collective):
    def bring_back():
        api.on(sale, "returns", items=[one(item)])

    def sums():
        lines = lines_of(api, invoice)
        start = lines.index("Total (CAD) | $36.00")
        return list(takewhile(bool, lines[start + 1 :]))

    with travel.to(day_of(2043, 3, 4)):
        sale = sell()
        bring_back()
        with failing_credit_notes():
            invoice = invoice_together(api, [sale]) if is_collective else api.on(sale, "invoices")
        assert sums()[1:3] == ["Returns without a credit note yet | \u2212$12.00", "Still due on 4 March 2043 | $24.00"]
        note = api.on(sale, "invoices", entry=2)
        api.call("POST", f"/users/{user_id}/account/payments", amount=5, method="CARD")
        api.call("POST", f"/users/{user_id}/account/write-offs", amount=1)
        assert sums()[:4] == [
            "Amount invoiced to your account | $36.00",
            f"Credit note {note['number']} of 4 March 2043 | \u2212$12.00",
            "Payments and other changes to your account | \u2212$5.00",
            "Still due on 4 March 2043 | $19.00",
        ]
        with api.app.test_request_context():
            mail = compose_invoice(invoice["number"], "roy@example.com", "en")
        assert "$19.00 due by 11 March 2043" in " ".join(mail["text_body"].split())
        api.call("POST", f"/users/{user_id}/account/payments", amount=19, method="CARD")
        text = "\n".join(lines_of(api, invoice))
        assert ("Nothing remains to pay" in text, "To pay by" in text) == (True, False)
        cancel(api, note)
        cancel(api, invoice)
        assert sums()[0] == "Amount due | $36.00"


def test_sales_that_were_paid_partly_in_rounded_cash_add_up(api):
    with invoicing_shop(cash_step=Decimal("0.05")) as till:
        payments = [{"method": "STORE_ACCOUNT", "amount": 4}, {"method": "CASH", "tendered": 10}]
        item, user_id = new_item("10.02", 1, on_hand=9), open_account(api)
        sales = [api.sell(item, user_id=user_id, till=till, payments=payments) for _ in range(3)]
        assert sales[0]["entries"][1]["rounding"] == "-0.02"
        invoice = invoice_together(api, sales)
    assert pick(invoice, "total on_account") == ("30.06", "12.00")
    assert "Paid | $18.06" in lines_of(api, invoice)


def test_refunds_before_and_after_have_credit_notes_that_name_their_own_invoice(api, item, sell, user_id):
    early, late, elsewhere = sell(), sell(), sell()
    cancelled = api.place(item, user_id=user_id)
    api.on(cancelled, "payment", method="STORE_ACCOUNT")
    api.on(cancelled, "cancellations")
    for sale in (early, elsewhere):
        api.on(sale, "returns", items=[one(item)])
    offered = {sale["order_id"]: sale for sale in list_uninvoiced(api, user_id)["sales"]}
    assert offered.keys() == set(ids_of([early, late, elsewhere]))
    assert pick(offered[early["order_id"]], "total refunded refund_entries") == ("36.00", "12.00", [2])

    invoice, other = invoice_together(api, [early, late, cancelled]), invoice_together(api, [elsewhere])
    api.on(late, "returns", items=[one(item)])
    notes = [api.on(sale, "invoices", entry=2) for sale in (early, late, cancelled, elsewhere)]
    assert invoice["total"] == "108.00"
    assert [pick(note, "corrects total is_collective") for note in notes] == [
        *[(invoice["number"], "12.00", False)] * 2,
        (invoice["number"], "36.00", False),
        (other["number"], "12.00", False),
    ]
    detail = cancel(api, invoice, 409)["detail"]
    assert [note["number"] in detail for note in notes] == [True, True, True, False]


def test_its_cancellation_frees_all_its_sales(api, item, sell, user_id):
    first, second, third = sales = [sell() for _ in range(3)]
    cancel(api, api.on(second, "invoices"))  # so that the sales have had different numbers of documents
    wrong = invoice_together(api, sales)
    cancellation = cancel(api, wrong)
    assert pick(cancellation, "kind corrects total sales") == ("CREDIT_NOTE", wrong["number"], "108.00", wrong["sales"])
    assert cancel(api, wrong, 200)["number"] == cancellation["number"]
    assert any(line.startswith("CANCELLED") for line in lines_of(api, wrong))
    assert len(list_uninvoiced(api, user_id)["sales"]) == 3

    single, together = api.on(first, "invoices", status=201), invoice_together(api, [second, third])
    assert (single["total"], together["total"]) == ("36.00", "72.00")
    api.on(third, "returns", items=[one(item)])
    assert api.on(third, "invoices", entry=2)["corrects"] == together["number"]
    assert len(api.get(f"/invoices?order_id={second['order_id']}")["invoices"]) == 5
    assert audit(wrong["series"]) == []


def test_an_order_that_was_changed_after_a_deposit_has_its_last_goods(api, item, sell, user_id):
    order = api.place(item, user_id=user_id)
    api.on(order, "payment", method="STORE_ACCOUNT", amount=10)
    assert list_uninvoiced(api, user_id)["sales"] == []
    assert invoice_together(api, [order], 409)["reason"] == "NOT_PAID"
    api.on(order, "items", "PUT", items=[one(item)])
    api.on(order, "payment", method="CARD")
    invoice = invoice_together(api, [order, sell()])
    assert pick(invoice, "total on_account delivered_on") == ("48.00", "46.00", None)
    assert sorted(sale["entry"] for sale in invoice["sales"]) == [1, 2]
    assert api.on(order, "invoices", status=200)["number"] == invoice["number"]


def test_a_refusal_names_the_sale_and_the_reason_and_uses_no_number(api, item, sell, user_id, travel, monkeypatch):
    with travel.to(day_of(2042, 5, 31)):
        with travel.by(minutes=-1):  # a refusal names the later of two sales
            good = sell()
        invoiced, corrected = sell(), sell()
        single = api.on(invoiced, "invoices")
        api.on(corrected, "payment", "PATCH", entry=1, method="CARD")
        strangers = sell(user_id=open_account(api))
        api.call("PATCH", f"/users/{user_id}", tax_exemption="Embassy")
        exempt = sell()
        api.call("PATCH", f"/users/{user_id}", tax_exemption=None)
        long = sell(item, new_item())
    with travel.to(day_of(2042, 6, 1)):
        late = sell()
    monkeypatch.setattr(collective_invoices, "MAX_LINES", 2)
    misfits = [(corrected, "NOT_ON_ACCOUNT"), (strangers, "NOT_ON_ACCOUNT"), (exempt, "OTHER_TAXES")]
    with travel.to(day_of(2042, 5, 31)):
        for sale, reason in [*misfits, (late, "OTHER_MONTH"), (long, "TOO_MANY_LINES")]:
            refusal = invoice_together(api, [good, sale], 409)
            assert pick(refusal, "code order_id reason") == ("SALE_DOES_NOT_FIT", sale["order_id"], reason)
            assert refusal["order_number"] == sale["number"] in refusal["detail"]
        refusal = invoice_together(api, [good, invoiced], 409)
        assert pick(refusal, "code order_id invoice_number") == ("INVOICE_EXISTS", invoiced["order_id"], "2042-05-0001")
        assert invoice_together(api, [good, good], 400)["errors"][0]["param"] == "order_ids[1]"
        assert "100" in invoice_together(api, [good] * 101, 400)["errors"][0]["message"]
        assert invoice_together(api, [good, {"order_id": str(uuid4())}], 404)["code"] == "ORDER_NOT_FOUND"
        assert invoice_together(api, [good], 422, buyer={"name": "Roy"})["code"] == "INVOICE_DETAILS_MISSING"
        assert invoice_together(api, [good])["sequence"] == single["sequence"] + 1


@pytest.mark.usefixtures("chain")
def test_sales_of_two_locations_need_two_invoices_and_staff_see_only_their_own(api, monkeypatch):
    api.call("PATCH", "/shop", **SELLER)
    item, user_id = new_item(on_hand=None, tracked=False), open_account(api)
    main, north = (api.sell(item, user_id=user_id, payments=ON_ACCOUNT, location=one) for one in ("main", "north"))
    assert invoice_together(api, [main, north], 409)["reason"] == "OTHER_LOCATION"
    limit_caller(monkeypatch, "north")
    assert ids_of(list_uninvoiced(api, user_id)["sales"]) == [north["order_id"]]
    invoice_together(api, [main], 403)


@pytest.mark.usefixtures("chain")
def test_one_order_of_a_location_lets_its_staff_read_an_invoice_but_not_cancel_it(api, monkeypatch):
    api.call("PATCH", "/shop", **SELLER)
    item, user_id = new_item(on_hand=None, tracked=False), open_account(api)
    main = api.sell(item, user_id=user_id, payments=ON_ACCOUNT)
    north = api.place(item, user_id=user_id, location="north")
    api.on(north, "payment", **ON_ACCOUNT[0], till=add_till("main"))
    invoice = invoice_together(api, [main, north])
    limit_caller(monkeypatch, "north")
    assert api.get(f"/invoices/{invoice['number']}") == invoice
    cancel(api, invoice, 403)


def test_the_sales_without_an_invoice_come_in_pages(api, sell, user_id, travel, monkeypatch):
    sales = []
    for month in range(1, 6):
        with travel.to(day_of(2043, month, 9)):
            sales.append(sell())
    api.on(sales[3], "invoices")
    monkeypatch.setattr(collective_invoices, "MAX_EXAMINED", 3)
    for limit, sizes in [(1, [1, 1, 1, 1]), (9, [2, 2])]:
        pages = [list_uninvoiced(api, user_id, f"?limit={limit}")]
        while cursor := pages[-1]["next"]:
            pages.append(list_uninvoiced(api, user_id, f"?limit={limit}&cursor={cursor}"))
        assert [len(page["sales"]) for page in pages] == sizes
        assert [sale["booked_on"][5:7] for page in pages for sale in page["sales"]] == ["05", "03", "02", "01"]
    assert ids_of(list_uninvoiced(api, user_id, "?month=2043-03")["sales"]) == ids_of(sales[2:3])
    assert list_uninvoiced(api, user_id, "?month=2044-06")["next"] is None, "older years are not examined"


def test_a_key_finds_its_invoice_even_after_the_cancellation_and_serves_no_other(api, sell):
    sales, key = [sell(), sell()], str(uuid4())
    invoice = invoice_together(api, sales, key=key)
    cancel(api, invoice)
    assert invoice_together(api, sales, key=key)["number"] == invoice["number"]
    assert invoice_together(api, [sell()], 422, key=key)["code"] == "IDEMPOTENCY_KEY_REUSED"
    assert invoice_together(api, sales, key=str(uuid4()))["sequence"] == invoice["sequence"] + 2


@pytest.mark.parametrize("collective_wins", [True, False])
def test_of_a_single_and_a_collective_invoice_at_once_only_one_is_issued(api, sell, monkeypatch, collective_wins):
    sales, insert, issued = [sell(), sell()], invoice_rows.insert, []

    def let_a_colleague_be_first(invoice):
        monkeypatch.setattr(invoice_rows, "insert", insert)
        issued.append(
            issue_directly(sales) if collective_wins else single_invoices.issue(UUID(sales[1]["order_id"]), UTC)[0]
        )
        return insert(invoice.replace(sequence=invoice.sequence + 1))  # only the mark of the sale can refuse this

    monkeypatch.setattr(invoice_rows, "insert", let_a_colleague_be_first)
    if collective_wins:
        assert api.on(sales[1], "invoices", status=200)["number"] == issued[0].number
    else:
        refusal = invoice_together(api, sales, 409)
        assert pick(refusal, "order_id invoice_number") == (sales[1]["order_id"], issued[0].number)
        assert api.on(sales[0], "invoices", status=201)["sequence"] == issued[0].sequence + 1
    assert audit(issued[0].series) == []


def test_overlapping_invoices_at_once_share_no_sale_and_leave_no_gap(sell, travel):
    def try_to_issue(chosen):
        try:
            return issue_directly(chosen)
        except InvoiceExists:
            return None

    with travel.to(day_of(2044, 7, 9)):
        sales = [sell() for _ in range(5)]
        with ThreadPoolExecutor(4) as pool:
            issued = list(filter(None, pool.map(try_to_issue, [sales[start : start + 2] for start in range(4)])))
    invoiced = [sale.order_id for invoice in issued for sale in invoice.sales]
    assert len(invoiced) == len(set(invoiced)) == 4
    assert sorted(invoice.number for invoice in issued) == ["2044-07-0001", "2044-07-0002"]
    assert audit("2044-07") == []


def test_no_credit_note_of_a_later_sale_slips_in_before_the_cancellation(api, item, sell, monkeypatch):
    sales, insert = [sell(), sell()], invoice_rows.insert
    api.on(sales[1], "returns", items=[one(item)])
    with failing_credit_notes():
        invoice = invoice_together(api, sales)

    def let_a_colleague_be_first(cancellation):
        monkeypatch.setattr(invoice_rows, "insert", insert)
        single_invoices.issue(UUID(sales[1]["order_id"]), UTC, 2)
        return insert(cancellation)

    monkeypatch.setattr(invoice_rows, "insert", let_a_colleague_be_first)
    assert "First cancel the credit notes" in cancel(api, invoice, 409)["detail"]


def test_an_interrupted_invoice_is_finished_in_its_series(api, sell, travel):
    with travel.to(day_of(2045, 1, 29)):
        fresh = sell()
    with travel.to(day_of(2045, 1, 30)):
        of_january = sell()
    with travel.to(day_of(2045, 1, 31)):
        of_february = sell()
        with crash_in(invoice_rows, "insert"):
            issue_directly([of_january])
    with travel.to(day_of(2045, 2, 1)):
        with crash_in(invoice_rows, "insert"):
            issue_directly([of_february])
        refusal = invoice_together(api, [fresh, of_january, of_february], 409)
        assert pick(refusal, "order_id reason") == (of_february["order_id"], "INTERRUPTED")
        numbers = [invoice_together(api, sales)["number"] for sales in ([fresh, of_january], [of_february])]
    assert numbers == ["2045-01-0001", "2045-02-0001"]


def test_the_audit_finds_a_later_sale_that_has_lost_its_invoice(sell, travel):
    with travel.to(day_of(2046, 1, 5)):
        sales = [sell(), sell()]
        issue_directly(sales)
    damage = "DELETE FROM {keyspace}.invoices WHERE series = '2046-01' AND booking = ? AND sequence = 0 IF EXISTS"
    get_session().execute(Statement(damage), [f"{sales[1]['order_id']}/1"])
    assert audit("2046-01") == ["INVOICE_NUMBER_WRONG"]


def test_it_is_mailed_with_its_xml_and_outlasts_the_erasure_of_its_customer(api, sell):
    user_id = open_account(api, email=(to := f"{uuid4().hex}@example.ca"))
    sales = [sell(user_id=user_id) for _ in range(3)]
    invoice = invoice_together(api, sales[:2])
    with mail_server() as inbox, with_settings(api.app, **inbox.settings) as settings:
        api.call("POST", f"/invoices/{invoice['number']}/mails", status=202)
        Sender(settings).send_due()
        [mail] = inbox.of(to)
    assert [sale["number"] in mail.get_body(["plain"]).get_content() for sale in sales] == [True, True, False]
    assert [one.get_filename() for one in mail.iter_attachments()] == [f"{invoice['number']}.xml"]

    printed = lines_of(api, invoice)
    api.call("POST", f"/users/{user_id}/account/payments", amount="108.00", method="CARD")
    assert api.request("DELETE", f"/users/{user_id}").status_code == 204
    assert lines_of(api, invoice) == printed
    assert invoice_together(api, sales[2:], 422)["errors"][0]["param"] == "buyer.name"
    assert pick(invoice_together(api, sales[2:], buyer=BUYER), "on_account due_on") == ("0.00", None)
