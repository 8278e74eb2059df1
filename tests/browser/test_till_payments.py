"""The payment step: no stray click books a payment, and money that was taken is neither forgotten nor booked twice."""

import json
from contextlib import contextmanager

import pytest
from selenium.webdriver import Keys

from store_manager import clocks
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import (
    booked,
    choose_customer,
    items,
    open_counter,
    orders_of,
    pay,
    scan,
    total_is,
)

SOLD = "Sale complete"
OFFER = "is not finished"
LOSE_PAYMENT = """const [send, arrives] = [fetch, arguments[0]];
window.fetch = async (url, options) => {
  if (!url.endsWith("/payment")) return send(url, options);
  window.isLost = arrives && await send(url, options);
  return new Promise(() => {});
};"""


def click_at(page, point, at_s, count=1):
    for kind in ("mousePressed", "mouseReleased"):
        event = {"type": kind, "button": "left", "clickCount": count, "timestamp": at_s}
        page.driver.execute_cdp_cmd("Input.dispatchMouseEvent", event | point)


def take_10_of_30(page, site):
    tea = site.product(price="30.00")
    open_counter(page)
    scan(page, tea["barcode"])
    pay(page, "Cash", "10")
    total_is(page, "$20.00", "due")
    return tea


def reopen_with(page, state):
    """Open the till in a tab that remembers only this, as after a crash of the browser."""
    page.open("/static/shop/icon.svg")
    page.driver.execute_script("sessionStorage.setItem('/till', arguments[0])", state)
    page.open("/counter")


def state_of_tab(page):
    return page.driver.execute_script("return sessionStorage.getItem('/till')")


@contextmanager
def second_tab(page):
    first = page.driver.current_window_handle
    page.wait_for_disk()
    page.driver.switch_to.new_window("tab")
    try:
        yield
    finally:
        page.driver.close()
        page.driver.switch_to.window(first)


def test_a_second_click_on_pay_or_where_a_dialog_was_books_no_payment(page, site):
    tea, sold_out = site.product(), site.product(0)
    open_counter(page)
    scan(page, tea["barcode"])
    button = page.wait(lambda: page.find("button", "Pay"), "Pay").rect
    point, at_s = (
        {"x": button["x"] + button["width"] - 20, "y": button["y"] + button["height"] / 2},
        clocks.system_time().timestamp(),
    )
    click_at(page, point, at_s)
    page.see("To pay")
    assert (
        page.driver.execute_script("return document.elementFromPoint(...arguments).id", *point.values()) == "pay-card"
    )
    click_at(page, point, at_s + 0.2)
    page.driver.execute_script("document.getElementById('pay-cash')?.click()")
    page.see(SOLD)
    assert booked(site, tea)["payment_method"] == "CASH"

    scan(page, sold_out["barcode"])
    page.see_no(SOLD)
    page.click("Pay")
    button = page.wait(lambda: page.find("button", "Sell anyway"), "the question").rect
    point, at_s = {"x": button["x"] + 9, "y": button["y"] + 9}, clocks.system_time().timestamp()
    click_at(page, point, at_s)
    page.see("To pay")
    place = "Object.assign(arguments[0].style, {position: 'fixed', zIndex: 9, left: arguments[1], top: arguments[2]})"
    page.driver.execute_script(place, page.find("button", "Card"), f"{button['x']}px", f"{button['y']}px")
    click_at(page, point, at_s + 0.2)  # a mouse that has slipped a little counts it as a first click
    click_at(page, point, at_s + 0.3, count=2)
    page.driver.execute_script("document.getElementById('pay-cash')?.click()")
    page.see(SOLD)
    assert booked(site, sold_out)["payment_method"] == "CASH"


def test_a_half_paid_sale_outlives_its_tab_and_does_not_come_back_once_it_is_paid(page, site):
    tea = take_10_of_30(page, site)
    half_paid = state_of_tab(page)
    reopen_with(page, "null")
    page.see(OFFER, "Cash $10.00")
    page.check("till-half-paid")
    page.click("Resume the payment")
    total_is(page, "$20.00", "due")
    page.click("Card")
    page.see(SOLD)
    assert [(one["method"], one["amount"]) for one in booked(site, tea)["entries"]] == [
        ("CASH", "10.00"),
        ("CARD", "20.00"),
    ]
    reopen_with(page, half_paid)
    page.see(SOLD)
    assert OFFER not in page.text()


@pytest.mark.parametrize("is_told", [True, False])
def test_only_one_tab_finishes_a_half_paid_sale(page, site, is_told):
    tea = take_10_of_30(page, site)
    if not is_told:
        page.driver.execute_script("IDBObjectStore.prototype.getAll = () => ({})")  # its reads never end
    with second_tab(page):
        open_counter(page)
        page.click("Resume the payment")
        page.click("Card")
        page.see(SOLD)
    if not is_told:
        page.click("Cash")
    page.see("Another tab has taken this payment over")
    page.see_no("Still to pay")
    assert len(orders_of(site, tea)) == 1


def test_a_half_paid_sale_that_an_earlier_release_left_in_the_tab_is_taken_over(page, site):
    tea = site.product(price="30.00")
    open_counter(page)
    scan(page, tea["barcode"])
    total_is(page, "$30.00")
    basket = json.loads(state_of_tab(page))["basket"]
    tenders = [{"method": "CARD", "offered": "1200"}]
    reopen_with(page, json.dumps({"basket": basket, "tenders": tenders, "lastSaleId": ""}))
    total_is(page, "$18.00", "due")
    reopen_with(page, "null")
    page.see(OFFER, "Card $12.00")


def test_a_half_paid_order_outlives_a_reload(page, site):
    order = site.post("/orders", {"items": items(site.product(price="30.00"))})
    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Take payment")
    page.fill("Amount given", "10")
    page.click("Cash")
    total_is(page, "$20.00", "due")
    page.open("/counter")
    page.see(f"order {order['number']} {OFFER}")
    page.click("Open the order")
    page.click("Take payment of $20.00")
    total_is(page, "$20.00", "due")
    page.click("Card")
    page.see("Hand over")
    assert [one["amount"] for one in site.get(f"/orders/{order['order_id']}")["entries"]] == ["10.00", "20.00"]
    assert OFFER not in page.text()


def test_an_interrupted_exchange_is_called_so_and_keeps_its_goods_and_its_card_part(page, site):
    small, large = site.product(price="20.00"), site.product(price="50.00")
    sale = site.post("/sales", {"items": items(small), "payments": [{"method": "CARD"}]})
    page.open(f"/counter#/orders/{sale['order_id']}")
    page.click("Exchange")
    page.field("Scan the new items").send_keys(large["barcode"], Keys.ENTER)
    page.see("Choose what comes back.")
    page.see_no("Continue to payment")
    page.fill(small["name"], "1")
    page.see("To pay: $30.00")
    page.click("Continue to payment")
    page.fill("Amount given", "10")
    page.click("Card")
    total_is(page, "$20.00", "due")
    page.open("/counter")
    page.see(f"The exchange of order {sale['number']} {OFFER}", "Card $10.00. To finish it, open the order")
    page.click("Open the order")
    main = page.wait(lambda: page.driver.find_elements("css selector", ".next-steps .large"), "the main button")
    assert [button.text for button in main] == ["Exchange"]
    page.check("till-interrupted-exchange")
    page.click("Exchange")
    page.see(large["name"], "To pay: $30.00")
    page.click("Continue to payment")
    total_is(page, "$20.00", "due")
    page.click("Card")
    page.see("The exchange is recorded")
    assert amounts_of(site, booked(site, large))[-2:] == [("CARD", "10.00"), ("CARD", "20.00")]
    page.see_no(OFFER)


def send_10_in_cash_and_20_by_card(page, site, *, arrives):
    """The response to the payment of this order of 30.00 never comes."""
    order = site.post("/orders", {"items": items(site.product(price="30.00"))})
    page.sign_in("clerk")
    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Take payment")
    page.fill("Amount given", "10")
    page.click("Cash")
    total_is(page, "$20.00", "due")
    page.driver.execute_script(LOSE_PAYMENT, arrives)
    page.click("Card")
    page.wait(lambda: page.driver.execute_script("return 'isLost' in window"), "the request")
    return order


def amounts_of(site, order):
    return [(one["method"], one["amount"]) for one in site.get(f"/orders/{order['order_id']}")["entries"]]


@pytest.mark.parametrize("arrives", [False, True])
def test_an_orders_payment_is_recorded_once_and_whole_if_its_tab_closes_during_the_request(page, site, arrives):
    order = send_10_in_cash_and_20_by_card(page, site, arrives=arrives)
    page.sign_in("clerk", "Another clerk")
    page.open(f"/counter#/orders/{order['order_id']}")
    page.see(f"The payment of order {order['number']} was recorded: Cash $10.00, Card $20.00.", "Hand over")
    assert (OFFER in page.text(), amounts_of(site, order)) == (False, [("CASH", "10.00"), ("CARD", "20.00")])


def test_an_orders_payment_during_an_outage_is_neither_given_back_nor_taken_again(page, site):
    order = site.post("/orders", {"items": items(site.product(price="30.00"))})
    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Take payment")
    total_is(page, "$30.00", "due")
    site.line.is_cut = True
    page.click("Card")
    page.see("has not confirmed the payment", "Card $30.00. Do not take it again.")
    assert "Cancel the payment" not in page.text()
    page.reconnect()
    page.see("was recorded: Card $30.00.", "Hand over")
    assert amounts_of(site, order) == [("CARD", "30.00")]


def test_parts_that_a_colleagues_payment_has_overtaken_are_to_be_given_back(page, site):
    order = send_10_in_cash_and_20_by_card(page, site, arrives=False)
    site.post(f"/orders/{order['order_id']}/payment", {"method": "CARD"})
    page.open("/counter")
    page.click("Cancel the payment")
    page.click("Give back $30.00")
    page.see_no(OFFER)


@pytest.mark.usefixtures("seller")
def test_a_shift_does_not_close_on_the_money_of_a_half_paid_sale_and_loads_after_an_outage(page, site):
    open_counter(page)
    scan(page, site.product(price="30.00")["barcode"])
    pay(page, "Cash", "10")
    page.see("Still to pay")
    site.line.is_cut = True
    page.click("Shift")
    page.see("The server does not answer")
    page.reconnect()
    page.click("Count and close")
    page.see("no shift has its money yet: Cash $10.00")
    page.fill("Cash counted", "10")
    page.click("Compare the count")
    page.see("Finish or cancel that payment before you count.")


def test_leaving_a_half_paid_sale_names_what_each_button_does(page, site):
    take_10_of_30(page, site)
    page.click("Back")
    page.click("Keep the payment")
    total_is(page, "$20.00", "due")
    page.click("Back")
    page.see("Cancel this payment?")
    page.check("till-give-back")
    page.click("Give back $10.00")
    page.see_no("Still to pay")
    reopen_with(page, "null")
    page.see("Basket")
    assert OFFER not in page.text()


def test_points_pay_a_part_and_come_back_as_points(page, site, seller):
    site.patch("/shop", {"loyalty": {"points": 2, "per": "1.00"}})
    customer = site.post("/users", {"name": unique_word()})
    seller.sell(site.product(price="100.00"), user_id=customer["user_id"])
    tea = site.product(price="10.00")
    open_counter(page, width=1024)
    scan(page, tea["barcode"])
    page.click("Customer")
    page.fill("Customer", customer["name"])
    page.click(customer["name"])
    page.click("Done")
    page.click("Pay")
    page.fill("Amount given", "3")
    page.click("Points $2.00")
    page.see("Points can pay at most $2.00.")
    page.fill("Amount given", "1.50")
    page.click("Points $2.00")
    page.see("$0.50 in points remains.", "Still to pay $10.00 $1.50 of $11.50 paid")
    page.check("payment-points")
    page.click("Card")
    page.see(SOLD)
    order = booked(site, tea)
    assert [(one["method"], one["amount"]) for one in order["entries"]] == [("STORE_POINTS", "1.50"), ("CARD", "10.00")]

    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Return items")
    page.click("All")
    page.fill("Refund by", "Cash")
    page.see("To refund: $1.50 (Points)", "To refund: $10.00 (Cash)")
    page.click("Save the return")
    page.see("$1.50 went back into the customer", "Give back $10.00 in cash.")


@pytest.mark.usefixtures("seller")
def test_three_friends_split_a_sale_and_no_part_pays_everything_by_mistake(page, site):
    tea = site.product(price="30.00")
    open_counter(page, width=1024)
    scan(page, tea["barcode"])
    pay(page, "Split")
    page.click("Card")
    page.wait(lambda: page.find("[role=alert]", "Enter this part"), "the refusal")
    page.click("1/3 $11.50")
    page.see("$22.99 will be left to pay.")
    page.check("payment-split")
    page.click("Cash")
    page.see("Still to pay $22.99 $11.50 of $34.49 paid")
    for name in ("Split", "1/2 $11.50", "Card"):
        page.click(name)
    total_is(page, "$11.49", "due")
    page.click("$20.00")
    total_is(page, "$8.50", "change")
    assert [(one["method"], one["amount"]) for one in booked(site, tea)["entries"]] == [
        ("CASH", "11.50"),
        ("CARD", "11.50"),
        ("CASH", "11.49"),
    ]


def test_a_usual_sale_takes_two_taps_or_at_most_four_keys(page, site):
    tea = site.product(price="4.00")
    open_counter(page)
    ways = [
        (["Pay", "Card"], [], "Card $4.00"),
        (["Pay", "Cash"], [], "Cash $4.00"),
        (["Pay", "$5.00"], [], "Cash $5.00"),
        ([], [Keys.ENTER, Keys.ENTER, Keys.ENTER], "Cash $4.00"),
        ([], [Keys.ENTER, "5", Keys.ENTER], "Cash $5.00"),
        ([], [Keys.ENTER, Keys.ENTER, Keys.TAB, Keys.ENTER], "Card $4.00"),
    ]
    for taps, keys, paid in ways:
        scan(page, tea["barcode"])
        page.see_no(SOLD)
        total_is(page, "$4.00")
        for name in taps:
            page.click(name)
        if keys:
            page.type(keys[0])
            page.wait(lambda: page.driver.switch_to.active_element.get_attribute("id") == "tendered", "the payment")
            page.type(*keys[1:])
        page.see(SOLD, f"Total $4.00 {paid}")
    assert len(orders_of(site, tea)) == len(ways)


def test_points_that_pay_everything_can_be_removed_before_the_sale_is_finished(page, site, seller):
    site.patch("/shop", {"loyalty": {"points": 2, "per": "1.00"}})
    customer = site.post("/users", {"name": unique_word()})
    seller.sell(site.product(price="100.00"), user_id=customer["user_id"])
    tea = site.product(price="1.00")
    open_counter(page, width=1024)
    scan(page, tea["barcode"])
    choose_customer(page, customer["name"])
    pay(page, "Points $1.15")
    page.click("Remove Points")
    total_is(page, "$1.15", "due")
    page.click("Points $1.15")
    page.click("Finish")
    page.see(SOLD)
    assert [(one["method"], one["amount"]) for one in booked(site, tea)["entries"]] == [("STORE_POINTS", "1.15")]
