"""Promotions and loyalty points at the till, with and without the server."""

from datetime import timedelta
from decimal import Decimal

import pytest
from selenium.webdriver import Keys

from store_manager import clocks
from store_manager.models.shop import LoyaltyRule
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import (
    booked,
    choose_customer,
    choose_more,
    items,
    open_counter,
    orders_of,
    pay,
    scan,
    total_is,
)
from tests.support.shop.tills import configured_shop


@pytest.fixture
def tea(site):
    """Costs 10.00, or 11.50 with taxes."""
    with configured_shop(loyalty=LoyaltyRule(points=5, per=Decimal("1.00"))):
        yield site.product(50, price="10.00")


def promote(site, product, name, **terms):
    promotion = site.post("/promotions", {"name": name, "kind": "each", "products": [product["product_id"]]} | terms)
    return f"/promotions/{promotion['promotion_id']}"


def test_the_till_applies_promotions_and_codes_and_tells_when_they_change(page, site, tea):
    wine = site.product(50, price="20.00")
    promote(site, wine, "Case", kind="tiers", steps=[{"from": 6, "percent": 15}])
    promote(site, wine, "Trade price", kind="tiers", steps=[{"from": 1, "percent": 10}], customer_groups=["trade"])
    week = promote(site, tea, "Tea week", percent=10)
    promote(site, tea, "Welcome", kind="spend", minimum="15.00", amount="3.00", code="HELLO-3")
    open_counter(page)
    scan(page, tea["barcode"])
    page.see("Tea week -$1.00")
    choose_more(page, "Promotion code")
    page.type("nope", Keys.ENTER)
    page.see("No promotion has the code nope.")
    page.click("Cancel")
    scan(page, "hello-3")
    page.see("HELLO-3 saves nothing on this basket yet")
    scan(page, tea["barcode"])
    page.see("Tea week -$2.00", "Welcome (HELLO-3)")
    total_is(page, "$17.25")
    page.check("till-promotions")

    page.hold_requests(but="/promotions")  # so they change while the till still waits for the prices
    site.patch(week, {"percent": 20})
    page.click("Pay")
    page.release_requests()
    page.see("The promotions have changed. The total went from $17.25 to $14.95.")
    page.check("till-promotions-changed")
    page.click("Pay")
    total_is(page, "$14.95", "due")
    site.patch(week, {"percent": 10})
    page.click("Card")
    total_is(page, "$2.30", "due")
    page.see("$14.95 of $17.25 paid")
    page.click("Card")
    page.see("Sale complete", "$20.00 Tea week -$2.00 Welcome -$3.00")
    page.check("till-promotions-sold")
    sale = booked(site, tea)
    assert (sale["total"], sale["discounts"]) == ("17.25", [])
    sell_at_trade_prices(page, site, wine)


def sell_at_trade_prices(page, site, wine):
    """Four bottles cost 91.98 with taxes, and 82.78 for the trade."""
    name = unique_word()
    user = f"/users/{site.post('/users', {'name': name, 'customer_group': 'Trade'})['user_id']}"
    scan(page, f"4*{wine['barcode']}")
    page.see("2 more for 15% off")
    total_is(page, "$91.98")
    choose_customer(page, name)
    page.see(f"{name} Trade", "$80.00 -$8.00 Trade price", "Trade price -$8.00")
    page.check("till-trade")
    page.click("Park")
    page.click("Resume")
    total_is(page, "$82.78")

    site.patch(user, {"customer_group": None})
    page.click("Pay")
    page.see(f"{name} is no longer in a group. The total went from $82.78 to $91.98.")
    page.click("Pay")
    total_is(page, "$91.98", "due")
    site.patch(user, {"customer_group": "Trade"})
    page.click("Card")
    page.see("Nothing was sold", f"{name} is now in the group Trade.", "$9.20 too much was charged")
    page.click("Remove Card")
    page.click("Give back $91.98")
    total_is(page, "$82.78", "due")
    assert "Nothing was sold" not in page.text()

    site.line.is_cut = True
    page.click("Card")
    page.see("Sale complete, saved offline", f"Customer: {name}", "Trade price -$8.00")
    page.reconnect()
    sale = booked(site, wine)
    assert (sale["total"], sale["customer_group"], sale["flags"]) == ("82.78", "Trade", [])

    page.see_no("saved offline")
    page.click("Orders")
    page.click("Return without a receipt")
    page.field("Scan what comes back")
    choose_customer(page, name)
    scan(page, wine["barcode"])
    page.see("To refund, with taxes $20.70")
    page.click("Cash")
    page.click("Save the return")
    page.see("Refund $20.70?")
    page.click("Save the return")
    page.see("Give back $20.70 in cash.")


def test_pick_ups_and_exchanges_get_promotions(page, site, tea):
    sale = site.post("/sales", {"items": items(tea), "payments": [{"method": "CARD"}]})
    week = promote(site, tea, "Tea week", percent=10)
    open_counter(page)
    scan(page, tea["barcode"])
    page.see("Tea week")
    choose_more(page, "Customer order")
    page.click("Save the order")
    page.see("Order saved")
    order = orders_of(site, tea)[-1]
    assert (order["total"], [one["name"] for one in order["promotions"]]) == ("10.35", ["Tea week"])

    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Change the items")
    total_is(page, "$10.35")
    scan(page, tea["barcode"])
    total_is(page, "$20.70")
    page.click("Save")
    page.see("$20.70", "Change the items")

    page.open(f"/counter#/orders/{sale['order_id']}")
    page.click("Exchange")
    page.field("Scan the new items").send_keys(f"3*{tea['barcode']}", Keys.ENTER)
    page.see("Tea week -$3.00")
    page.fill(tea["name"], "1")
    site.patch(week, {"percent": 50})
    page.click("Continue to payment")
    page.click("Card")
    page.see("Tea week -$15.00")
    page.see("is not finished. The customer has paid: Card $19.54")
    page.click("Continue to payment")
    page.click("Remove Card")
    page.click("Give back $19.54")
    page.click("Card")
    page.see("The exchange is recorded")
    assert orders_of(site, tea)[-1]["total"] == "17.25"


def test_an_offline_till_gives_promotions_and_points_and_follows_the_end_of_a_promotion(page, site, tea):
    promote(site, tea, "Tea week", percent=10, ends_at=(clocks.system_time() + timedelta(hours=1)).isoformat())
    name = f"Zoé {unique_word()}"
    user_id = site.post("/users", {"name": name, "email": f"{unique_word()}@example.com"})["user_id"]
    open_counter(page)

    def begin_sale():
        scan(page, f"2*{tea['barcode']}")
        choose_customer(page, name)

    begin_sale()
    page.see(f"{name} has 0 points", "This sale earns 90 points.")
    site.line.is_cut = True
    pay(page)
    page.see("Sale complete, saved offline", "Tea week -$2.00", "Points earned 90")
    page.check("till-rewards-slip")
    page.reconnect()
    page.see("Sale complete")
    sale = booked(site, tea)
    assert (sale["total"], sale.get("flags") or [], sale["points"]["earned"]) == ("20.70", [], 90)

    begin_sale()
    page.see(f"{name} has 90 points ($0.90).")
    page.check("till-points")
    pay(page, "Points $0.90")
    total_is(page, "$19.80", "due")
    page.click("Card")
    page.see("Sale complete", "Points earned 85")
    assert site.get(f"/users/{user_id}/points")["points"] == 85

    scan(page, f"3*{tea['barcode']}")
    page.click("Park")
    scan(page, tea["barcode"])
    total_is(page, "$10.35")
    site.line.is_cut = True
    page.driver.execute_script("const { now } = window.Date; window.Date.now = () => now() + 3600 * 1000")
    page.see("The total went from $10.35 to $11.50.")
    page.click("Resume")
    page.see("This basket was parked at $31.04", "$34.49")
    page.click("Customer")
    page.fill("Customer\u2019s name", name)
    page.see("Choosing a customer needs the connection", "discount by hand")


def test_points_belong_to_the_customer_who_offered_them_and_a_pick_up_has_earned_none(page, site, tea):
    first, second = (
        site.post("/users", {"name": unique_word(), "email": f"{unique_word()}@example.com"}) for _ in "12"
    )
    for user in (first, second):
        site.post("/sales", {"items": items(tea), "user_id": user["user_id"], "payments": [{"method": "CARD"}]})
    open_counter(page)
    scan(page, tea["barcode"])
    choose_customer(page, first["name"])
    pay(page, "Points $0.50")
    total_is(page, "$11.00", "due")

    page.click(first["name"])
    page.click(f"Remove {first['name']}")
    page.fill("Customer\u2019s name", second["name"])
    page.click(second["name"])
    page.click("Done")
    total_is(page, "$11.50", "due")

    page.click("Back")
    choose_more(page, "Customer order")
    page.click("Save the order")
    page.see("Order saved")
    assert "Points earned" not in page.text()


def test_the_till_says_what_follows_when_points_were_spent_elsewhere(page, site, tea):
    user = site.post("/users", {"name": unique_word()})

    def sell(quantity, *payments):
        return site.post("/sales", {"items": items(tea, quantity), "user_id": user["user_id"], "payments": payments})

    earning = sell(4, {"method": "CARD"})
    open_counter(page)
    scan(page, tea["barcode"])
    choose_customer(page, user["name"])
    pay(page, "Points $2.00")
    sell(1, {"method": "STORE_POINTS", "amount": "1.90"}, {"method": "CARD"})  # leaves 10 points, and earns 40
    page.click("Card")
    page.see("Nothing was recorded. The points, the gift card or the credit have only $0.50 left.", "has 50 points")
    page.click("Remove Points")
    page.see("Points $0.50")
    total_is(page, "$2.00", "due")  # the card's part has stayed

    page.open(f"/counter#/orders/{earning['order_id']}")
    page.click("Return items")
    page.fill(tea["name"], "1")  # takes back 50 points, which the customer has
    page.see("To refund: $11.50 (Card)")
    assert "kept" not in page.text()
    page.fill(tea["name"], "3")
    page.see("To refund: $33.49 (Card)", "$1.00 is kept for points")
    page.click("All")
    page.see("To refund: $44.49 (Card)", "$1.50 is kept for points")
    page.click("Save the return")
    page.see("$1.50 is kept for points that the customer has already spent.", "$44.49")
    assert "went back into" not in page.text()


def test_an_even_swap_keeps_the_saving_of_a_three_for_two(page, site, tea):
    parts = [{"count": 3, "products": [tea["product_id"]]}]
    site.post("/promotions", {"name": "3 for 2", "kind": "group", "parts": parts, "percent": 100, "discounted": 1})
    sale = site.post("/sales", {"items": items(tea, 3), "apply_promotions": True, "payments": [{"method": "CARD"}]})
    page.open(f"/counter#/orders/{sale['order_id']}")
    page.click("Exchange")
    page.field("Scan the new items").send_keys(f"2*{tea['barcode']}", Keys.ENTER)
    page.fill(tea["name"], "2")
    page.click("Keep the discount of $6.67")
    page.see("Nothing to refund.")
    page.fill(tea["name"], "1")  # the saving leaves with the units that had it
    page.see("To pay: $15.33", "Keep the discount of $3.33")

    page.click("Discount")
    page.type("10")
    page.fill("Reason", "Late")
    page.click("Apply")
    page.see("Discount: Late", "To pay: $13.03")
    page.click("Remove Discount: Late")

    page.fill(tea["name"], "2")
    page.click("Keep the discount of $6.67")
    page.see("Discount: As on the returned items")
    page.check("exchange-saving")
    page.click("Save the exchange")
    page.see("The exchange is recorded")
    new = orders_of(site, tea)[-1]
    assert (new["total"], [one["method"] for one in new["entries"]]) == ("15.33", ["STORE_CREDIT"])
    assert site.get(f"/orders/{sale['order_id']}")["paid_back"] == "15.33"


def test_an_owner_makes_a_kit_which_the_till_sells_offline_and_takes_back(page, site, tea):
    kettle = site.product(7, price="25.00", asks_for_note=True)
    page.open("/office#/promotions/kit")
    page.fill("Name", "Starter set")
    page.click("Add products")
    for count, product in ((1, tea), (2, tea), (1, kettle)):
        page.fill("Scan a barcode, or type a name", product["barcode"] + Keys.ENTER)
        page.see(f"{count} \u00d7 {product['name']}")
    page.click("Done")
    page.fill("Price of the kit", "46")
    page.click("Create the promotion")
    page.see("Parts together $45.00", "Kits in stock 7", "The parts cost only 45.00. Lower the price")
    page.fill("Price of the kit", "39")
    page.check("kit")
    page.click("Create the promotion")
    page.row("Starter set")
    [kit] = site.get("/promotions")["promotions"]

    open_counter(page)
    page.see("Kits")
    site.line.is_cut = True
    for serial in ("SN-A", "SN-B"):
        scan(page, kit["barcode"])
        page.fill("Note or serial number", serial + Keys.ENTER)
    page.see("2 \u00d7 Starter set for $78.00")
    page.click("Remove one Starter set")
    total_is(page, "$44.84")
    page.see_no("SN-B")
    pay(page)
    page.see("Sale complete, saved offline", "$20.00 Starter set -$2.67", "$25.00 Starter set -$3.33")
    page.reconnect()
    page.see_no("saved offline")
    sale = booked(site, tea)
    assert (sale["total"], sale.get("flags") or []) == ("44.84", [])

    page.open(f"/counter#/orders/{sale['order_id']}")
    page.click("Return")
    page.see("+ 1 Starter set")
    page.type(kit["barcode"], Keys.ENTER)
    page.wait(lambda: "$44.84" in page.dialog(), "the refund of the whole kit")
