"""The tab is closed while a step has no response. The step is whole or absent, and the till says which."""

from functools import partial
from unittest.mock import Mock

import pytest

from store_manager.errors import DatabaseUnavailable, InsufficientBalance
from store_manager.services.orders import sales, swap_endings
from tests.support.browser.order_pages import scan
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import open_counter, open_line

ARRIVES = pytest.mark.parametrize("arrives", [True, False], ids=["recorded", "lost"])

LOSE_REQUEST = """
const [path, fetchNow] = [arguments[0], window.fetch];
window.fetch = (address, options) =>
  String(address).endsWith(path) ? Promise.reject(new TypeError("lost")) : fetchNow(address, options);
"""


def open_order(page, order):
    page.open(f"/counter#/orders/{order['order_id']}")
    page.see(order["number"])


def wait_for_failure(page):
    """Only a visible one counts: each page has a hidden notice for browsers that are too old."""
    find = partial(page.driver.find_elements, "css selector", ".notice.bad, .failure")
    page.wait(lambda: any(one.is_displayed() for one in find()), "a failure")


def send_and_close(page, site, button, path, *, arrives):
    """Press a button whose request or response is lost. Then leave the page, and open the till anew."""
    if arrives:
        site.line.is_cut_by = path
    else:
        page.driver.execute_script(LOSE_REQUEST, path)  # the reads before it still arrive
    page.click(button)
    wait_for_failure(page)
    page.driver.get("about:blank")
    site.line.mend()
    page.open("/counter")


@ARRIVES
def test_a_fee_ends_the_order_or_leaves_it_as_it_was(page, site, seller, arrives):
    bike = site.product(price="100.00")
    order = seller.place(bike, 1, {"method": "CARD", "amount": "30.00"})
    open_order(page, order)
    page.click("More")
    page.click("Cancel the order")
    page.fill("Fee to keep", "11.50")
    page.see("To refund: $18.50 (Card)")

    send_and_close(page, site, "Yes, cancel the order", f"/orders/{order['order_id']}/cancellations", arrives=arrives)

    page.see(f"closed during “Cancel the order” of {order['number']}")
    page.see("It was recorded. Refund $18.50 (Card)." if arrives else "It was not recorded.")
    stored = seller.read(order)
    figures = [stored["status"], stored["lines"][0]["sku"], stored["paid_back"]]
    assert figures == (["FULFILLED", "CANCELLATION-FEE", "18.50"] if arrives else ["CONFIRMED", bike["sku"], "0.00"])
    assert site.get(f"/stocks/{bike['product_id']}")["reserved"] == (0 if arrives else 1)


@ARRIVES
def test_order_again_places_one_order_or_none(page, site, seller, arrives):
    tea = site.product()
    sale = seller.sell(tea)
    open_order(page, sale)
    page.click("More")
    page.click("Order again")
    page.see("Former total")

    send_and_close(page, site, "Save the order", f"/orders/{sale['order_id']}/repeat", arrives=arrives)

    page.see("“Order again”", "It was recorded. The new order is" if arrives else "It was not recorded.")
    assert site.get(f"/stocks/{tea['product_id']}")["reserved"] == (1 if arrives else 0)
    page.click("Open the order")
    page.see("Take payment of" if arrives else "Return items")


@ARRIVES
def test_a_return_has_its_refund_and_its_units_or_neither(page, site, seller, arrives):
    tea = site.product(price="10.00")
    sale = seller.sell(tea)
    on_hand = seller.on_hand(tea)
    open_order(page, sale)
    page.click("Return items")
    page.click("All")
    page.see("To refund: $11.50 (Cash)")

    send_and_close(page, site, "Save the return", f"/orders/{sale['order_id']}/returns", arrives=arrives)

    page.see("“Return items”", "It was recorded. Give back $11.50 in cash." if arrives else "It was not recorded.")
    assert (seller.read(sale)["paid_back"], seller.on_hand(tea)) == (
        ("11.50", on_hand + 1) if arrives else ("0.00", on_hand)
    )
    page.check("till-interrupted-step")
    page.click("Close")
    page.reload()
    page.wait(lambda: page.driver.find_element("id", "code"), "the scan field")
    page.see_no("The till was closed")


@ARRIVES
def test_a_swap_has_its_paid_new_order_or_leaves_the_old_one_as_it_was(page, site, seller, arrives):
    tea, mug = site.product(price="100.00"), site.product(price="15.23")
    order = seller.place(tea, 1, {"tendered": "120.00"})
    open_order(page, order)
    page.click("Swap")
    page.field("Scan the new items")
    scan(page, mug["barcode"])
    page.see("To refund: $97.45 (Cash)")

    send_and_close(page, site, "Save the swap", f"/orders/{order['order_id']}/swaps", arrives=arrives)

    page.see(f"closed during “Swap” of {order['number']}")
    page.see(
        *(["It was recorded. The new order is", "Give back $97.45 in cash."] if arrives else ["It was not recorded."])
    )
    reserved = [site.get(f"/stocks/{product['product_id']}")["reserved"] for product in (tea, mug)]
    assert (seller.read(order)["status"], reserved) == (("CANCELLED", [0, 1]) if arrives else ("PAID", [1, 0]))
    page.click("Open the order")
    page.see("Hand over", mug["name"] if arrives else tea["name"])
    if arrives:
        page.open("/counter#/shift")
        page.see("Swap no. 2", "Old items", "Swap no. 3", "New items")
        page.check("shift-with-swap")


@ARRIVES
def test_an_amount_is_refunded_or_not(page, site, seller, arrives):
    sale = seller.sell(site.product(price="10.00"))
    open_order(page, sale)
    page.click("Refund an amount")
    page.fill("Amount", "2")
    page.see("To refund: $2.00 (Cash)")

    send_and_close(page, site, "Save the refund", f"/orders/{sale['order_id']}/returns", arrives=arrives)

    page.see("“Refund an amount”", "It was recorded. Give back $2.00 in cash." if arrives else "It was not recorded.")
    assert seller.read(sale)["paid_back"] == ("2.00" if arrives else "0.00")


@ARRIVES
def test_a_payment_is_corrected_or_not(page, site, seller, arrives):
    sale = seller.sell(site.product(price="10.00"))
    open_order(page, sale)
    page.click("Correct the payment method")

    send_and_close(page, site, "Save the correction", f"/orders/{sale['order_id']}/payment", arrives=arrives)

    page.see("“Correct the payment method”", "It was recorded." if arrives else "It was not recorded.")
    assert seller.read(sale)["payment_method"] == ("CARD" if arrives else "CASH")


@ARRIVES
def test_a_change_of_the_items_has_its_refund_or_leaves_the_order_as_it_was(page, site, seller, arrives):
    bike, bell = site.product(price="100.00"), site.product(price="10.00")
    items = [{"product_id": one["product_id"], "quantity": 1} for one in (bike, bell)]
    order = seller.place(bike, 1, {"method": "CARD", "amount": "30.00"}, items=items)
    open_order(page, order)
    page.click("Change the items")
    open_line(page, bike)
    page.click(f"Remove {bike['name']}")
    page.click("Save the order")
    page.see("To refund: $18.50 (Card)")

    send_and_close(page, site, "Save and refund", f"/orders/{order['order_id']}/changes", arrives=arrives)

    page.see("“Change the items”", "It was recorded. Refund $18.50 (Card)." if arrives else "It was not recorded.")
    stored = seller.read(order)
    assert (len(stored["lines"]), stored["paid_back"]) == ((1, "18.50") if arrives else (2, "0.00"))


def begin_exchange(page, site, seller):
    """Fill in the exchange of a sale of 11.50 for goods of 4.60. Return the sale and the new product."""
    tea, mug = site.product(price="10.00"), site.product(price="4.00")
    sale = seller.sell(tea)
    open_order(page, sale)
    page.click("Exchange")
    page.fill(tea["name"], "1")
    scan(page, mug["barcode"])
    page.see("To refund: $6.90 (Cash)")
    return sale, mug


@ARRIVES
def test_an_exchange_has_its_return_and_its_sale_or_neither(page, site, seller, arrives):
    sale, mug = begin_exchange(page, site, seller)
    on_hand = seller.on_hand(mug)

    send_and_close(page, site, "Save the exchange", f"/orders/{sale['order_id']}/exchanges", arrives=arrives)

    page.see(f"closed during “Exchange” of {sale['number']}")
    page.see(
        *(["It was recorded. The new order is", "Give back $6.90 in cash."] if arrives else ["It was not recorded."])
    )
    figures = (seller.read(sale)["paid_back"], seller.on_hand(mug))
    assert figures == (("11.50", on_hand - 1) if arrives else ("0.00", on_hand))


@pytest.mark.usefixtures("during_upgrade")
def test_the_sale_of_an_exchange_is_found_without_a_link(page, site, seller):
    sale, mug = begin_exchange(page, site, seller)

    send_and_close(page, site, "Save the exchange", f"/orders/{sale['order_id']}/exchanges", arrives=True)

    page.see("It was recorded. The new order is", "Give back $6.90 in cash.")
    page.click("Open the order")
    page.see(mug["name"])


def test_an_exchange_that_recovery_has_yet_to_finish_counts_as_recorded(page, site, seller, monkeypatch):
    sale, _ = begin_exchange(page, site, seller)
    monkeypatch.setattr(swap_endings, "complete", Mock(side_effect=DatabaseUnavailable("No response")))

    send_and_close(page, site, "Save the exchange", f"/orders/{sale['order_id']}/exchanges", arrives=True)

    number = seller.read(sale)["entries"][1]["linked_order_number"]
    page.see(f"It was recorded. The new order is {number}. Give back $6.90 in cash.")


@pytest.mark.usefixtures("during_upgrade")
def test_a_refused_sale_leaves_the_return_of_an_exchange_during_the_upgrade(page, site, seller, monkeypatch):
    begin_exchange(page, site, seller)
    monkeypatch.setattr(sales, "sell", Mock(side_effect=InsufficientBalance("The balance is 0.")))
    page.click("Save the exchange")
    page.see("The return is recorded as store credit, but the new items are not sold.")


@pytest.mark.usefixtures("during_upgrade")
def test_half_an_exchange_does_not_pass_for_a_whole_one(page, site, seller, monkeypatch):
    sale, _ = begin_exchange(page, site, seller)
    monkeypatch.setattr(sales, "sell", Mock(side_effect=DatabaseUnavailable("No response")))

    send_and_close(page, site, "Save the exchange", f"/orders/{sale['order_id']}/exchanges", arrives=True)

    page.see("The return is recorded as store credit, but the new items are not sold.", "Give back $6.90 in cash.")
    page.see_no("It was recorded.")


@ARRIVES
def test_a_return_without_a_receipt_has_its_refund_and_its_units_or_neither(page, site, seller, arrives):
    tea = site.product(price="10.00")
    on_hand = seller.on_hand(tea)
    page.open("/counter#/orders")
    page.click("Return without a receipt")
    page.field("Scan what comes back")
    scan(page, tea["barcode"])
    page.see("To refund, with taxes $11.50")
    page.click("Cash")
    page.click("Save the return")
    page.see("Refund $11.50?")

    send_and_close(page, site, "Save the return", "/returns", arrives=arrives)

    page.see("closed during “Return without a receipt” (")
    page.see("It was recorded. Give back $11.50 in cash." if arrives else "It was not recorded.")
    assert seller.on_hand(tea) == (on_hand + 1 if arrives else on_hand)


@ARRIVES
def test_a_debt_is_paid_or_not(page, site, seller, arrives):
    name = f"Garage {unique_word()}"
    user_id = site.post("/users", {"name": name})["user_id"]
    site.call("PUT", f"/users/{user_id}/account", {"limit": 100})
    seller.sell(site.product(price="10.00"), method="STORE_ACCOUNT", user_id=user_id)
    open_counter(page)
    page.click("Customer")
    page.type(name)
    page.click(name)
    page.see("Owes $11.50")
    page.click("Take a payment")
    page.fill("Amount", "5")

    send_and_close(page, site, "Save the payment", f"/users/{user_id}/account/payments", arrives=arrives)

    page.see("“Take a payment · $5.00”", "It was recorded." if arrives else "It was not recorded.")
    assert site.get(f"/users/{user_id}/account")["debt"] == ("6.50" if arrives else "11.50")


@ARRIVES
def test_a_float_is_added_or_not(page, site, seller, arrives):
    page.open("/counter#/shift")
    page.click("Add a float")
    page.fill("Amount", "100")
    path = f"/tills/{seller.till}/shifts/{seller.shift()['shift']}/cash-movements"

    send_and_close(page, site, "Record", path, arrives=arrives)

    page.see("“Add a float · $100.00”", "It was recorded." if arrives else "It was not recorded.")
    assert seller.shift()["expected"] == ("100.00" if arrives else "0.00")


def see_verdict(page, step, *, arrives):
    page.see(f"closed during “{step}”", "It was recorded." if arrives else "It was not recorded.")


@ARRIVES
def test_a_shift_is_closed_or_not(page, site, seller, arrives):
    page.open("/counter#/shift")
    page.click("Count and close")
    page.fill("Cash counted", "5")
    page.click("Compare the count")

    send_and_close(page, site, "Close the shift", f"/tills/{seller.till}/shifts/1/closing", arrives=arrives)

    see_verdict(page, "Count and close", arrives=arrives)
    assert seller.shift()["counted"] == ("5.00" if arrives else None)


@ARRIVES
def test_the_count_of_a_shift_is_corrected_or_not(page, site, seller, arrives):
    path = f"/tills/{seller.till}/shifts/{seller.shift()['shift']}/closing"
    site.post(path, {"counted": "50.00"})
    page.open("/counter#/shift/1")
    page.click("Correct the count")
    page.fill("Cash counted", "5")

    send_and_close(page, site, "Save", path, arrives=arrives)

    see_verdict(page, "Correct the count", arrives=arrives)
    assert seller.shift()["counted"] == ("5.00" if arrives else "50.00")


def open_sold_card(page, site):
    """Open the sale of a gift card of 50.00, and return the card's path."""
    card = site.post("/gift-cards")
    body = {"gift_cards": [{"code": card["code"], "amount": "50.00"}], "payments": [{"method": "CARD"}]}
    open_order(page, site.post("/sales", body))
    return f"/gift-cards/{card['card_id']}"


@ARRIVES
@pytest.mark.usefixtures("seller")
def test_a_gift_card_is_voided_or_not(page, site, arrives):
    path = open_sold_card(page, site)
    page.click("Void the card")
    page.see("nobody gets the money")

    send_and_close(page, site, "Void the card", f"{path}/voids", arrives=arrives)

    see_verdict(page, "Void the card", arrives=arrives)
    assert site.get(path)["balance"] == ("0.00" if arrives else "50.00")


@ARRIVES
@pytest.mark.usefixtures("seller")
def test_a_code_that_nobody_has_seen_must_be_replaced_again(page, site, arrives):
    path = open_sold_card(page, site)
    page.click("Replace the code")
    page.see("The old code stops working")

    send_and_close(page, site, "Replace the code", f"{path}/code", arrives=arrives)

    see_verdict(page, "Replace the code", arrives=arrives)
    (page.see if arrives else page.see_no)("the new one was not shown. Replace the code again.")


@ARRIVES
def test_goods_are_handed_over_or_not(page, site, seller, arrives):
    order = seller.place(site.product(price="10.00"), 1, {"method": "CARD"})
    open_order(page, order)
    page.click("Hand over")

    send_and_close(page, site, "Confirm the hand-over", f"/orders/{order['order_id']}/fulfilment", arrives=arrives)

    see_verdict(page, "Hand over", arrives=arrives)
    assert seller.read(order)["status"] == ("FULFILLED" if arrives else "PAID")


@ARRIVES
def test_the_items_of_an_unpaid_order_are_changed_or_not(page, site, seller, arrives):
    bike, bell = site.product(), site.product()
    order = seller.place(bike)
    open_order(page, order)
    page.click("Change the items")
    page.see("Save the order")
    scan(page, bell["barcode"])
    page.see(bell["name"])

    send_and_close(page, site, "Save the order", f"/orders/{order['order_id']}/items", arrives=arrives)

    see_verdict(page, "Change the items", arrives=arrives)
    assert len(seller.read(order)["lines"]) == (2 if arrives else 1)


@ARRIVES
def test_a_sale_gets_its_customer_or_not(page, site, seller, arrives):
    name = f"Zoé {unique_word()}"
    user_id = site.post("/users", {"name": name})["user_id"]
    sale = seller.sell(site.product())
    open_order(page, sale)
    page.click("More")
    page.click("Add the customer")
    page.fill("Customer\u2019s name", name)
    page.click(name)

    send_and_close(page, site, "Save", f"/orders/{sale['order_id']}/customer", arrives=arrives)

    see_verdict(page, "Add the customer", arrives=arrives)
    assert seller.read(sale)["user_id"] == (user_id if arrives else None)


@ARRIVES
@pytest.mark.parametrize(
    ("step", "path", "after"), [("Receive", "/stocks/{}/adjustments", 14), ("Recount", "/stocks", 4)]
)
def test_a_stock_is_changed_or_not_whatever_was_sold_since(page, site, seller, step, path, after, arrives):
    tea = site.product(quantity=10)
    page.open(f"/counter#/stock/{tea['product_id']}")
    page.click(step)
    page.driver.find_element("id", "amount").send_keys("4")

    send_and_close(page, site, "Save", path.format(tea["product_id"]), arrives=arrives)
    seller.sell(tea)
    page.reload()

    see_verdict(page, f"{step} · 4 · {tea['name']}", arrives=arrives)
    assert seller.on_hand(tea) == (after if arrives else 10) - 1


STORE_FORMER_SWAP = """
const [swap, done] = arguments;
indexedDB.open("/till/swaps").onsuccess = ({ target }) => {
  const writing = target.result.transaction("swaps", "readwrite");
  writing.objectStore("swaps").put(swap, swap.id);
  writing.oncomplete = () => done();
};
"""


@pytest.mark.parametrize("is_decided", [True, False], ids=["finished", "dropped"])
def test_a_swap_that_a_till_of_the_previous_release_has_stored_is_ended(page, site, seller, is_decided):
    tea = site.product(price="10.00")
    old = seller.place(tea, 1, {"method": "CARD"})
    new = site.post("/orders", {"items": [{"product_id": tea["product_id"], "quantity": 1}]})
    if is_decided:
        site.post(f"/orders/{old['order_id']}/cancellations", {"swap_to": new["order_id"]})
    open_order(page, old)
    swap = {"id": new["order_id"], "orderId": old["order_id"], "number": old["number"], "newNumber": new["number"]}
    page.driver.execute_async_script(STORE_FORMER_SWAP, swap | {"entryCount": 1})
    page.reload()
    page.click("Finish or drop the swap")
    page.see("The swap is recorded." if is_decided else "Nothing was swapped.")
    statuses = [seller.read(order)["status"] for order in (old, new)]
    assert statuses == (["CANCELLED", "PAID"] if is_decided else ["PAID", "CANCELLED"])
    page.reload()
    page.see(old["number"])
    page.see_no("was interrupted")


@pytest.mark.usefixtures("during_upgrade")
def test_the_swap_of_a_colleague_does_not_pass_for_the_stored_one(page, site, seller):
    tea = site.product(price="10.00")
    old = seller.place(tea, 1, {"method": "CARD"})
    own, other = (site.post("/orders", {"items": [{"product_id": tea["product_id"], "quantity": 1}]}) for _ in range(2))
    site.post(f"/orders/{old['order_id']}/cancellations", {"swap_to": other["order_id"]})
    open_order(page, old)
    swap = {"id": own["order_id"], "orderId": old["order_id"], "number": old["number"], "newNumber": own["number"]}
    page.driver.execute_async_script(STORE_FORMER_SWAP, swap | {"entryCount": 1})
    page.reload()
    page.click("Finish or drop the swap")
    page.see("Nothing was swapped.")
    assert seller.read(own)["status"] == "CANCELLED"


ANSWER_AS_FORMER_SERVER = """
const fetchNow = window.fetch;
window.formerParts = arguments[0];
window.fetch = async (address, options) => {
  if (window.formerParts === "previews" && String(address).endsWith("/preview")) {
    return Response.json({ code: "NOT_FOUND", title: "No such path" }, { status: 404 });
  }
  const response = await fetchNow(address, options);
  if (window.formerParts !== "actions" || !/orders.[0-9a-f-]{36}$/.test(String(address))) {
    return response;
  }
  const { actions, refundable, correctable_entries, carried_over, ...order } = await response.json();
  return Response.json(order, { headers: response.headers });
};
"""


def test_an_order_from_a_server_of_the_previous_release_says_why_it_has_no_buttons(page, site, seller):
    tea = site.product()
    first, second = seller.sell(tea), seller.sell(tea)
    open_order(page, first)
    page.driver.execute_script(ANSWER_AS_FORMER_SERVER, "actions")
    page.driver.execute_script("location.hash = arguments[0]", f"#/orders/{second['order_id']}")
    page.see(second["number"], "A server of the previous version has answered")
    page.see_no("Return items")
    page.check("till-order-from-former-server")
    page.driver.execute_script("window.formerParts = null")
    page.click("Try again")
    page.see("Return items")


def test_no_refund_is_sent_whose_figures_no_server_has_shown(page, site, seller):
    sale = seller.sell(site.product(price="10.00"))
    open_order(page, sale)
    page.driver.execute_script(ANSWER_AS_FORMER_SERVER, "previews")
    page.click("Return items")
    page.click("All")
    page.click("Save the return")
    wait_for_failure(page)
    assert seller.read(sale)["paid_back"] == "0.00"
