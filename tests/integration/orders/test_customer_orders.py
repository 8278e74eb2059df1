"""At the counter: notes on lines, deposits and their papers, a customer who is named afterwards, and an even swap."""

from decimal import Decimal

import pytest

from store_manager import clocks
from store_manager.controllers.mail.bodies import convert
from store_manager.models.order_search import OrderSearchTerm
from store_manager.models.shop import LoyaltyRule
from tests.support import audits
from tests.support.shop.invoices import BUYER, SELLER
from tests.support.shop.sale_items import CARD, new_item, one, stock_of
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import TillClient, configured_shop, pick


@pytest.fixture
def counter(app):
    with configured_shop(loyalty=LoyaltyRule(points=2, per=Decimal(1))) as till:
        client = TillClient(app, till)
        client.request("PATCH", "/shop", SELLER | {"language": "en", "timezone": "America/Toronto"})
        yield client


def paper(api, order, name):
    return " ".join(convert(api.request("GET", f"/orders/{order['order_id']}/{name}").text).text.split())


def numbers(api, query):
    return [order["number"] for order in api.get(f"/orders?{query}")["orders"]]


def new_customer(api, **more):
    return api.post("/users", {"name": "Zoé Roy"} | more)["user_id"]


def test_a_note_is_printed_as_text_and_found_by_its_words(counter):
    note = "S/N:WTU-123456 <b>Vélo</b> & co"
    sale = counter.sell(new_item() | {"note": f" {note}\n"})
    invoice = counter.on(sale, "invoices", buyer=BUYER)
    counter.on(sale, "returns", items=[one(sale["lines"][0])])
    assert sale["lines"][0]["note"] == counter.on(sale, "receipt", "GET")["lines"][0]["note"] == note
    for query in ("", "?gift=true", "?entry=2"):
        assert note in paper(counter, sale, f"receipt.html{query}")
    assert note in convert(counter.request("GET", f"/invoices/{invoice['number']}.html").text).text
    for typed in ("wtu-123456", "WTU123456", "123456", "VELO wtu"):
        assert numbers(counter, f"search={typed}") == [sale["number"]], typed
    assert numbers(counter, "search=abc-123456") == []


def test_the_notes_of_a_sales_lines_are_cleared_with_their_search_rows(api):
    item = new_item()
    sale = api.sell(item | {"note": "Ludivine"}, item | {"note": "Gaspard"}, reference="KEPT1")
    assert api.on(sale, verb="PATCH", note=None)["lines"] == sale["lines"]
    rows = OrderSearchTerm.objects.count()
    cleared = api.on(sale, verb="PATCH", clear_line_notes=True)
    assert api.get(f"/changes?id={sale['order_id']}")["changes"][0]["details"] == "clear_line_notes"
    assert cleared["lines"] == api.on(sale, verb="GET")["lines"] == [line | {"note": None} for line in sale["lines"]]
    assert OrderSearchTerm.objects.count() == rows - 2
    assert (numbers(api, "search=Ludivine"), numbers(api, "search=KEPT1")) == ([], [sale["number"]])


def test_the_receipt_of_a_cash_deposit_shows_what_is_paid_and_due(counter):
    order = counter.place(new_item("100.00", tax_class="zero"))
    counter.on(order, "payment", method="CASH", amount="30.00", tendered="50.00", till=counter.till)
    assert "Already paid | 30.00 Balance due | 70.00" in paper(counter, order, "receipt.html")


def test_notes_have_limits_and_are_never_required(api):
    item = new_item(on_hand=99)
    api.request("PATCH", f"/products/{item['product_id']}", {"asks_for_note": True})
    assert [one["product_id"] for one in api.get("/catalogue")["products"] if one.get("asks_for_note")] == [
        item["product_id"]
    ]
    assert [line["note"] for line in api.sell(item, item | {"note": " "})["lines"]] == [None, None]
    api.sell(item | {"note": "x" * 201}, status=400)
    full = [item | {"note": " ".join(f"n{line:02}x{word:015}" for word in range(10))} for line in range(51)]
    api.sell(*full, status=400)
    assert [api.sell(*full[:50])["number"]] == numbers(api, f"search=n49x{9:015}")


def test_lines_with_different_notes_stay_apart_and_keep_their_price(api):
    item = new_item("10.00", quantity=2)
    order = api.place(item)
    api.request("PATCH", f"/products/{item['product_id']}", {"price": "12.00"})

    def change(*items):
        api.on(order, "items", "PUT", items=items)
        return [(line["note"], line["total"]) for line in api.on(order, verb="GET")["lines"]]

    first, second, third, fourth = (one(item, note=f"frame{letter}") for letter in "ABCD")
    assert change(first, second) == change(item) == [("frameA", "10.00"), ("frameB", "10.00")]
    assert change(third, fourth, second, first)[2:] == [("frameC", "12.00"), ("frameD", "12.00")]
    assert change(fourth, one(item, note=None)) == [(None, "10.00"), ("frameD", "12.00")]
    assert (numbers(api, "search=frameB"), numbers(api, "search=frameD")) == ([], [order["number"]])
    assert stock_of(item) == (50, 2)


def test_one_paper_shows_the_order_and_a_reprint_keeps_its_amounts(counter):
    repair, part = (
        new_item("100.00", name="Repair", tax_class="zero"),
        new_item("20.00", name="Chain", tax_class="zero"),
    )
    order = counter.place(repair, user_id=new_customer(counter), note="Call <first>", pickup_at="2099-01-05T15:00:00Z")
    details = "Customer: Zoé Roy Pick-up: 2099-01-05 10:00 Call <first> Repair"
    assert details in paper(counter, order, "slip.html")
    counter.on(order, "payment", method="CARD", amount="40.00", till=counter.till)
    counter.on(order, "items", "PUT", items=[repair, one(part, quantity=51)], status=409)
    assert details in paper(counter, order, "receipt.html")
    receipt = counter.on(order, "receipt", "GET")

    assert (
        counter.on(order, "items", "PUT", items=[one(part, quantity=2)], status=409)["code"] == "ORDER_STATE_CONFLICT"
    )
    for quantity in (2, 1):
        changed = counter.on(order, "items", "PUT", items=[repair, one(part, quantity=quantity)])
    assert pick(changed, "total paid due") == ["120.00", "40.00", "80.00"]
    assert all(text in paper(counter, order, "slip.html") for text in ("Chain", "120.00", "40.00", "80.00"))
    counter.on(order, "payment", method="CARD")
    assert counter.on(order, "receipt?entry=1", "GET") == receipt
    reprint = paper(counter, order, "receipt.html?entry=1")
    assert [text in reprint for text in ("100.00", "60.00", "Chain")] == [True, True, False]
    assert details in paper(counter, order, "receipt.html")
    counter.on(counter.on(order, "fulfilment"), "slip.html", "GET", status=409)


def test_a_customer_who_is_named_afterwards_gets_the_points_of_that_time(counter):
    item, user_id = new_item("10.00"), new_customer(counter, tax_exemption="Diplomat")
    sale, unpaid, paid, fulfilled = counter.sell(item, till=counter.till), *(counter.place(item) for _ in range(3))
    counter.on(paid, "payment")
    counter.on(counter.on(fulfilled, "payment"), "fulfilment")
    receipt = counter.on(sale, "receipt", "GET")
    counter.request("PATCH", "/shop", {"loyalty": {"points": 9, "per": "1.00"}})
    for order in (sale, sale, unpaid, paid, fulfilled):
        named = counter.on(order, "customer", "PUT", user_id=user_id)
        assert pick(named, "user_id total taxes") == [user_id, "11.50", order["taxes"]]
    assert counter.get(f"/users/{user_id}/points")["points"] == 3 * 20
    assert (counter.on(sale, "receipt", "GET"), len(numbers(counter, f"user_id={user_id}"))) == (receipt, 4)
    assert audits.find_wrong() == []
    counter.on(unpaid, "payment")
    counter.on(sale, "returns", items=[item])
    counter.on(paid, verb="DELETE")
    assert (counter.get(f"/users/{user_id}/points")["points"], stock_of(item)) == (2 * 20, (49, 1))
    assert audits.find_wrong() == []


def test_an_order_with_a_customer_a_refund_or_an_invoice_gets_no_customer(counter):
    item, user_id = new_item(), new_customer(counter)
    counter.on(invoiced := counter.sell(item), "invoices", buyer=BUYER)
    for order, reason in (
        (counter.sell(item, user_id=new_customer(counter)), "another customer"),
        (counter.on(counter.sell(item), "returns", refund="1.00"), "a refund"),
        (invoiced, "an invoice"),
        (counter.on(counter.place(item), verb="DELETE"), "CANCELLED"),
    ):
        assert reason in counter.on(order, "customer", "PUT", user_id=user_id, status=409)["detail"]
    counter.request("DELETE", f"/users/{user_id}")
    counter.on(counter.sell(item), "customer", "PUT", user_id=user_id, status=422)


def test_a_clerk_needs_one_approval_for_a_customer_after_payment_and_for_an_even_swap(app):
    def approved(method, url, body):
        wanted = {"request": ada.open(url, method=method, json=body).json["approval_request"]}
        approval = ada.post("/session/approvals", json=wanted | {"staff_id": team.owner_id, "pin": PIN}).json
        return ada.open(url, method=method, json=body, headers={"Approval": approval["approval_id"]}).json

    customer = {"user_id": new_customer(TillClient(app))}
    medium, large = new_item("100.00", sale_price=Decimal(70)), new_item("100.00")
    try:
        team = Team(app)
        ada = team.till_of(team.add("Ada"))
        order = ada.post("/orders", json={"items": [medium]}).headers["Location"]
        sale = ada.post("/sales", json={"items": [medium], "payments": [CARD]}).headers["Location"]
        assert ada.put(f"{order}/customer", json=customer).headers["ETag"] == ada.get(order).headers["ETag"]
        assert approved("PUT", f"{sale}/customer", customer)["user_id"] == customer["user_id"]
        swap = {"returned": [medium], "items": [large], "discounts": [{"amount": "30.00", "reason": "Other size"}]}
        assert pick(approved("POST", f"{sale}/exchanges", swap)["sale"], "total due") == ["70.00", "0.00"]
    finally:
        reopen(app)


def test_an_offline_sale_is_found_by_the_note_of_an_item(api):
    sale = api.sell(new_item() | {"note": "frameZ"}, sold_at=f"{clocks.now().isoformat()}Z")
    assert numbers(api, "search=frameZ") == [sale["number"]]


def test_a_paid_order_has_a_slip_with_its_address_and_the_goods_that_are_left(counter):
    lamp, shade = new_item(name="Lamp", quantity=5), new_item(name="Shade")
    address = {"name": "Zoé <Roy>", "street": "Torstraße 8", "postcode": "10115", "city": "Berlin", "country": "DE"}
    order = counter.place(lamp, shade, address=address | {"phone": "030 4711"}, pickup_at="2099-01-05T15:00:00Z")
    printed = "Delivery: 2099-01-05 10:00 Deliver to: Zoé <Roy> Torstraße 8 10115 Berlin Germany 030 4711 Lamp"
    assert printed in paper(counter, order, "slip.html")
    counter.on(order, "payment", method="CARD")
    counter.on(order, "fulfilment", items=[one(lamp), one(shade)])
    counter.on(order, "cancellations", items=[one(lamp)])
    assert f"{printed} | 3 Nothing left to pay" in paper(counter, order, "slip.html")
    assert "Berlin Allemagne 030" in paper(counter, order, "slip.html?lang=fr")
    assert "Berlin" not in paper(counter, order, "receipt.html")


def test_every_paper_prints_the_reference(counter):
    item = new_item(tax_class="zero")
    order = counter.place(item, reference="WEB-1001")
    assert "Reference: WEB-1001" in paper(counter, order, "slip.html")
    counter.on(order, "payment", method="CARD")
    counter.on(order, "fulfilment")
    counter.on(order, "returns", items=[item])
    for query in ("", "?entry=2"):
        assert "Reference: WEB-1001" in paper(counter, order, f"receipt.html{query}")
    issued = [counter.on(order, "invoices", buyer=BUYER), counter.on(order, "invoices", entry=2)]
    counter.on(order, verb="PATCH", reference="WEB-1002")
    for url in (f"/invoices/{invoice['number']}" for invoice in issued):
        assert "Order reference | WEB-1001" in convert(counter.request("GET", f"{url}.html").text).text
        assert (
            "<ram:BuyerOrderReferencedDocument><ram:IssuerAssignedID>WEB-1001<"
            in counter.request("GET", f"{url}.xml").text
        )


def test_an_order_is_found_by_its_present_note_until_its_customer_is_erased(api):
    user_id = api.post("/users", {"name": "Ada"})["user_id"]
    guest = api.place(new_item(), note="For Mme Lefèvre-Quint, call first")
    sale = api.sell(new_item(), note="Lefèvre's gift", user_id=user_id, reference="KEPT2")
    assert numbers(api, "search=lefevre") == [sale["number"], guest["number"]]
    assert numbers(api, "search=QUINT mme") == [guest["number"]]
    api.on(guest, verb="PATCH", note="For Ogunleye")
    api.request("DELETE", f"/users/{user_id}")
    found = [numbers(api, f"search={typed}") for typed in ("lefevre", "ogunleye", "KEPT2")]
    assert found == [[], [guest["number"]], [sale["number"]]]
