"""What the till says about one sale or order, and how a mistyped detail of it is put right."""

from tests.support.browser.order_pages import items_of


def open_order(page, order):
    page.open(f"/counter#/orders/{order['order_id']}", width=1024)
    page.see(order["number"])


def test_a_mistyped_voucher_gets_its_face_value(page, site, seller):
    site.patch("/shop", {"payment_methods": [{"method": "VOUCHER", "name": "Voucher", "keeps_excess": True}]})
    sale = {"items": items_of(site.product(price="10.00")), "till": seller.till}
    open_order(page, site.post("/sales", sale | {"payments": [{"method": "VOUCHER", "amount": "150.00"}]}))
    page.click("Correct the payment method")
    page.see("Payment · $150.00 · Voucher")
    page.fill("Face value", "15")
    page.check("order-face-value")
    page.click("Save the correction")
    page.see("The payment now counts as: $15.00 · Voucher.", "No change for the excess of $3.50.")
    page.check("order-corrected-face-value")
    assert seller.shift()["excess"] == "3.50"


def test_a_discount_names_its_item_and_a_price_by_weight_its_unit(page, site, seller):
    cheese = site.product(5000, price="23.90", unit="g")
    items = [{"product_id": cheese["product_id"], "quantity": grams, "unit": "g"} for grams in (250, 400)]
    sale = {"items": items, "discounts": [{"percent": 10, "reason": "Rind", "line": 1}], "till": seller.till}
    open_order(page, site.post("/sales", sale | {"payments": [{"method": "CARD"}]}))
    page.see(f"Discount (Rind) · {cheese['name']}")
    page.check("order-line-discount")
    page.click("Return items")
    page.see("sold at $23.90/kg")


def test_a_late_order_keeps_its_pick_up_day_but_gets_no_other_past_one(page, site, seller):
    order = seller.place(site.product())
    site.patch(f"/orders/{order['order_id']}", {"pickup_at": "2020-05-04T12:00:00Z"})
    open_order(page, order)
    page.click("Note and pick-up")
    page.fill("Pick-up day", "2020-05-05")
    page.click("Save")
    page.see("This day is over.")
    page.fill("Pick-up day", "2020-05-04")
    page.fill("Note", "Called twice")
    page.click("Save")
    page.see_no("Pick-up day")
    assert seller.read(order)["note"] == "Called twice"
