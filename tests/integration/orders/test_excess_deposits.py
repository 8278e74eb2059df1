"""An order with a deposit shrinks. With Quebec's taxes, a lamp of 60.00 costs 68.99, and a desk of 140.00 160.97."""

from datetime import timedelta
from decimal import Decimal

import pytest

from store_manager.controllers.mail.bodies import convert
from store_manager.models.shop import LoyaltyRule
from store_manager.services.orders import items as order_items
from tests.support import audits
from tests.support.shop.invoices import BUYER, SELLER
from tests.support.shop.sale_items import balance_of, new_item, stock_of
from tests.support.shop.tills import TillClient, configured_shop, pick

CASH = {"tendered": "100.00"}


@pytest.fixture(scope="module")
def shop(app):
    with configured_shop(loyalty=LoyaltyRule(points=2, per=Decimal(1))) as till:
        client = TillClient(app, till)
        client.request("PATCH", "/shop", SELLER | {"language": "en"})
        yield client
        assert audits.find_wrong() == []


def order_both(shop, *deposits, **more):
    """Return an order of a lamp and a desk after these deposits, and both items."""
    lamp, desk = new_item("60.00"), new_item("140.00")
    order = shop.place(lamp, desk, **more)
    for deposit in deposits:
        order = shop.on(order, "payment", **deposit)
    return order, lamp, desk


def new_customer(shop):
    return shop.post("/users", {"name": "Zoé Roy"})["user_id"]


def list_refunds(order):
    return [pick(one, "method amount") for one in order["entries"] if one["kind"] == "REFUND"]


def test_a_dropped_item_refunds_the_excess_and_the_rest_is_an_ordinary_sale(shop):
    order, lamp, desk = order_both(shop, CASH | {"till": shop.till}, user_id=new_customer(shop))

    changed = shop.on(order, "changes", items=[lamp], refund="31.01", till=shop.till, status=201)

    assert pick(changed, "status total paid paid_back refunded due") == [
        *("PAID", "68.99", "100.00", "31.01", "0.00", "0.00")
    ]
    assert (changed["returns"], changed["payment_method"], changed["points"]["earned"]) == ([], "CASH", 120)
    assert (stock_of(lamp), stock_of(desk)) == ((50, 1), (50, 0))
    assert order["order_id"] in [one["order_id"] for one in shop.get("/orders?status=PAID")["orders"]]
    receipt = shop.on(order, "receipt", "GET")
    assert pick(receipt, "kind number total rounding due") == ["SALE", 2, "68.99", "0.01", "0.00"]
    assert [one["amount"] for one in receipt["payments"]] == ["100.00", "-31.01"]
    assert shop.on(order, "receipt?entry=1", "GET")["total"] == order["total"]
    printed = convert(shop.request("GET", f"/orders/{order['order_id']}/receipt.html").text).text
    assert "Refunded (Cash) | -31.00" in " ".join(printed.split())
    shift = shop.get(shop.shift())
    assert pick(shift, "sales returns deposits rounding expected") == ["60.00", "0.00", "0.00", "0.01", "69.00"]
    assert [pick(one, "method payments paid refunded") for one in shift["methods"]] == [["CASH", 1, "100.00", "31.00"]]
    changes = shop.get(f"/changes?id={order['order_id']}")["changes"]
    assert [pick(one, "action amount") for one in changes[:2]] == [["PAID", "68.99"], ["CHANGED", "-31.00"]]

    shop.on(order, "fulfilment")
    returned = shop.on(order, "returns", items=[lamp], till=shop.till)
    assert pick(returned, "paid paid_back refunded") == ["100.00", "100.00", "68.99"]
    assert (returned["points"]["taken_back"], shop.get(shop.shift())["expected"]) == (120, "0.00")


def test_only_the_expected_refund_is_made_and_only_once(shop):
    order, lamp, _ = order_both(shop, CASH)
    url, body = f"/orders/{order['order_id']}", {"items": [lamp], "refund": "31.01"}
    version = shop.request("GET", url).headers["ETag"]

    refusal = shop.on(order, "items", "PUT", items=[lamp], status=409)
    assert "POST /orders/{order_id}/changes with a `refund` of 31.01" in refusal["detail"]
    for wrong in ({}, {"refund": "40.00"}):
        refusal = shop.on(order, "changes", items=[lamp], **wrong, status=409)
        assert pick(refusal, "code total refund") == ["TOTAL_CHANGED", "68.99", "31.01"]
    shop.on(order, "changes", **body, gift_card="7KQ4-M2XD-1Y7T-TPYS", status=404)
    first, again = (shop.post(f"{url}/changes", body, Idempotency_Key=url, If_Match=version) for _ in range(2))

    assert (again, list_refunds(again)) == (first, [["CASH", "31.01"]])
    assert shop.on(order, "changes", **body, status=409)["order_status"] == "PAID"


def test_a_deposit_that_does_not_cover_the_total_stays_and_a_late_repeat_undoes_nothing(shop, monkeypatch):
    order, lamp, desk = order_both(shop, CASH)
    key = order["order_id"]

    changed = shop.on(order, "changes", items=[desk], key=key)
    assert pick(changed, "status due entries") == ["CONFIRMED", "60.97", order["entries"]]
    shop.on(order, "items", "PUT", items=[lamp, desk])
    assert shop.on(order, "changes", items=[desk], key=key)["total"] == order["total"]
    monkeypatch.setattr(order_items, "MAX_KEYED_CHANGES", 1)
    assert "Use PUT" in shop.on(order, "changes", items=[desk], key=f"{key}-2", status=409)["detail"]


def test_a_deposit_that_equals_the_total_pays_it_and_its_method_can_be_corrected(shop):
    order, lamp, _ = order_both(shop, {"method": "CARD", "amount": "68.99", "reference": "slip 7"})

    changed = shop.on(order, "changes", items=[lamp])

    assert pick(changed, "status paid_back payment_method payment_reference") == ["PAID", "0.00", "CARD", "slip 7"]
    assert shop.on(order, "payment", "PATCH", method="CHEQUE")["payment_method"] == "CHEQUE"
    shop.on(order, "payment", "PATCH", method="CASH", entry=2, status=400)


def test_the_newest_deposits_go_back_first_and_a_cancellation_refunds_only_the_rest(shop):
    code, other = shop.new_card(20), new_item("60.00")
    order, lamp, _ = order_both(shop, {"method": "CARD", "amount": "80.00"}, {"gift_card": code})

    changed = shop.on(order, "changes", items=[other], refund="31.01")
    assert list_refunds(changed) == [["GIFT_CARD", "20.00"], ["CARD", "11.01"]]
    assert (changed["payment_method"], balance_of(code)) == ("CARD", 20)
    assert (stock_of(lamp), stock_of(other)) == ((50, 0), (50, 1))

    cancelled = shop.on(order, "cancellations")
    assert (list_refunds(cancelled)[2:], balance_of(code)) == ([["CARD", "68.99"]], 20)
    assert shop.get(f"/changes?id={order['order_id']}")["changes"][0]["amount"] == "-68.99"


def test_points_go_back_as_points_and_only_the_money_that_stays_earns_any(shop):
    user_id = new_customer(shop)
    shop.sell(new_item("500.00"), user_id=user_id)
    deposits = {"method": "STORE_POINTS"}, {"method": "CARD", "amount": "90.00"}
    order, lamp, _ = order_both(shop, *deposits, user_id=user_id)

    changed = shop.on(order, "changes", items=[lamp], refund="31.01", method="STORE_CREDIT")

    assert list_refunds(changed) == [["STORE_POINTS", "10.00"], ["STORE_CREDIT", "21.01"]]
    assert shop.get(f"/users/{user_id}/points")["points"] == 1000 + 120
    assert shop.post("/gift-cards/lookup", {"user_id": user_id})["balance"] == "21.01"


def test_a_deposit_on_account_goes_back_there_and_the_invoice_asks_for_the_new_total(shop):
    user_id = new_customer(shop)
    shop.call("PUT", f"/users/{user_id}/account", limit=500)
    order, lamp, _ = order_both(shop, {"method": "STORE_ACCOUNT", "amount": "100.00"}, user_id=user_id)

    shop.on(order, "changes", items=[lamp], refund="31.01", method="CASH", status=400)
    shop.on(order, "changes", items=[lamp], refund="31.01")
    invoice = shop.on(order, "invoices", buyer=BUYER)

    assert shop.get(f"/users/{user_id}/account")["debt"] == "68.99"
    assert pick(invoice, "kind total on_account") == ["INVOICE", "68.99", "68.99"]
    assert shop.on(order, "invoices", entry=2)["number"] == invoice["number"]


def test_a_kept_fee_is_revenue_in_both_reports(shop, today):
    def read_books():
        period = shop.get(f"/journal/period?from={today - timedelta(days=1)}&to={today + timedelta(days=1)}")
        assert period["revenues_agree"]
        return [Decimal(period[name]) for name in ("revenue", "sales_report_revenue", "customer_deposits")]

    before = read_books()
    order, lamp, _ = order_both(shop, CASH)
    read_books()
    fee = new_item("0.00", on_hand=None, open_price=True, tracked=False) | {"unit_price": "20.00"}

    shop.on(order, "changes", items=[fee], refund="77.00")

    assert shop.on(order, "fulfilment")["status"] == "FULFILLED"
    assert [now - then for now, then in zip(read_books(), before, strict=True)] == [20, 20, 0]
    assert stock_of(lamp) == (50, 0)
