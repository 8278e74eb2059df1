"""A supplier's page in a real browser: its products, deliveries, returns and bills."""

from datetime import timedelta

from selenium.webdriver import Keys

from tests.support.browser.sites import unique_word


def scan(page, product):
    page.field("Scan a barcode").send_keys(product["barcode"] + Keys.ENTER)


def test_goods_come_and_go_back_and_their_bill_is_matched_and_paid(page, site, today):  # noqa: PLR0915 - one journey
    name = f"Maison {unique_word()}"
    supplier_id = site.post("/suppliers", {"name": name, "contact": "Mei Lin", "payment_days": 14})["supplier_id"]
    tea, mug = (site.product(quantity=None, supplier=name, purchase_cost="4.00") for _ in range(2))
    lamp = site.product(quantity=None)
    teas = [{"product_id": tea["product_id"], "quantity": 10}]
    order = site.post("/purchase-orders", {"supplier_id": supplier_id, "items": teas})
    order_url = f"/purchase-orders/{order['purchase_order_id']}"
    site.post(f"{order_url}/dispatch", {})
    site.post(f"{order_url}/arrivals", {"items": [teas[0] | {"unit_cost": "4.50"}]})

    page.open("/office#/delivery")
    scan(page, lamp)
    page.fill(f"Unit cost of {lamp['name']}", "20")
    page.fill("Supplier", name)
    page.check("delivery-with-supplier")
    page.click("Save the delivery")
    page.see("1 product was received")
    site.post("/orders", {"items": [{"product_id": lamp["product_id"], "quantity": 1}]})

    page.open(f"/office#/suppliers/{supplier_id}")
    page.see(tea["name"], mug["name"], "$45.00", "Without an order", "$20.00")
    page.see_no("Matched items")
    page.click("Send goods back")
    scan(page, lamp)
    page.fill(f"Unit cost of {lamp['name']}", "20")
    page.check("supplier-return-new")
    page.click("Save the return")
    page.click("Take them anyway")
    page.see("$20.00 expected")
    page.check("supplier-return")
    page.click("Enter a credit note")
    page.fill("Number", "C-1")
    page.fill("Total with tax", "15")
    page.see("It credits $5.00 less than is expected")
    page.click("Save")
    page.see("Credit note C-1", "$5.00 expected")

    page.open(f"/office#/suppliers/{supplier_id}")
    page.click("Enter a bill")
    page.fill("Number", "F-1041")
    page.fill("Date", str(today - timedelta(20)))
    page.fill("Total with tax", "80,50")
    page.fill("Tax in it", "10,50")
    page.click("Delivery of", row=order["number"])
    page.click("Delivery of", row="Without an order")
    page.see("the bill is $5.00 more than its deliveries")
    page.check("bill-new")
    page.click("Save")
    page.see("Bill F-1041", "Overdue", "the bill is $5.00 more")
    page.check("bill")
    page.open(f"/office#/suppliers/{supplier_id}")
    page.see("$65.50", "$80.50 overdue", "Credit expected", tea["name"], "Billed")
    page.check("supplier")
    page.resize(390)
    page.check("supplier-phone")

    page.click("Delivery of", row="Without an order")
    page.click("Correct its costs")
    page.fill(f"1 \u00d7 {lamp['name']}", "18")
    page.check("delivery-costs")
    page.click("Save")
    page.see("$18.00")
    page.see_no("Change what was wrong")

    page.open(f"/office#/purchases/{order['purchase_order_id']}")
    page.see("$4.50", "Bill F-1041")
    page.check("purchase-order-delivery")
    page.click("Correct its costs")
    assert page.field(f"Right unit cost of {tea['name']}").get_attribute("value") == "4.50"
    page.fill(f"Right unit cost of {tea['name']}", "5.20")
    page.click("Save")
    page.see("Correction of costs")

    page.open("/office#/home")
    page.click("Bills of $65.50 are due")
    page.check("home-bills")
    page.open("/office#/suppliers/bills")
    page.see("$65.50 to pay")
    page.check("bills-to-pay")
    page.click(name, row="F-1041")
    page.see("The bill agrees with its deliveries")
    page.click("Mark as paid")
    page.click("Save")
    page.see("Paid on")
    page.see_no("Overdue")
    assert site.get(f"/suppliers/{supplier_id}/balance")["owed"] == "-15.00"
