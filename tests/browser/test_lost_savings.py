"""The till and the back office say why the cancellation of a part refunds less."""

from tests.support.browser.order_pages import scan

QUESTION = "The shop can’t deliver these items"  # noqa: RUF001 - the page's apostrophe
KEPT = "$11.50 is kept, because the remaining items no longer get their offer."


def test_the_till_asks_whether_the_shop_can_deliver_only_if_the_rest_would_lose_its_offer(page, site, seller):
    wine, mug = site.product(price="10.00"), site.product(price="30.00")
    steps = [{"from": 6, "percent": 25}]
    site.post("/promotions", {"name": "Case", "kind": "tiers", "products": [wine["product_id"]], "steps": steps})
    order = seller.place(wine, 6, {"method": "CARD"}, apply_promotions=True)
    page.open(f"/counter#/orders/{order['order_id']}", width=1024)
    page.click("Cancel the order")
    page.see("To refund: $51.74")
    page.see_no(QUESTION)

    page.fill(wine["name"], "2")
    page.see(KEPT, QUESTION)
    page.screenshot("cancel-part-of-offer")
    page.click(QUESTION)
    page.see("To refund: $17.25", "so the remaining items keep their saving of $11.50.")
    page.click("Keep the order")

    page.click("Swap")
    page.fill(wine["name"], "2")
    page.field("Scan the new items").click()
    scan(page, mug["barcode"])
    page.see("To pay: $28.74", KEPT, QUESTION)
    page.screenshot("swap-part-of-offer")
    page.click(QUESTION)
    page.see("To pay: $17.24")
    page.click("Save the swap")
    page.see("The swap is recorded.")
    assert seller.read(order)["returns"][0]["lost_saving"] == {"amount": "11.50", "is_waived": True}

    page.open(f"/office#/sales/{order['order_id']}")
    page.click("History")
    page.see("Items cancelled for $17.25 · The shop can")
    page.screenshot("history-of-waived-saving")


def test_the_till_keeps_no_saving_from_a_swap_for_goods_of_the_same_offer(page, site, seller):
    red, white = site.product(price="10.00"), site.product(price="10.00")
    products, steps = [red["product_id"], white["product_id"]], [{"from": 6, "percent": 25}]
    site.post("/promotions", {"name": "Case", "kind": "tiers", "products": products, "steps": steps})
    order = seller.place(red, 6, {"method": "CARD"}, apply_promotions=True)
    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Swap")
    page.fill(red["name"], "1")
    page.field("Scan the new items").click()
    scan(page, white["barcode"])
    page.see("To pay: $2.8")
    page.see_no(QUESTION)
    page.click("Save the swap")
    page.see("The swap is recorded.")
    assert seller.read(order)["returns"][0]["lost_saving"] is None
